// SPDX-License-Identifier: Apache-2.0
#include "drivers/docker/http.h"

#include <errno.h>
#include <stdio.h>

/* True once a->line is a whole line, without its end. */
static bool take_line(struct http_answer *a, struct str *in)
{
    while (in->n > 0) {
        char c = *in->p;
        *in = str_n(in->p + 1, in->n - 1);
        if (c == '\n') {
            if (a->n_line > 0 && a->line[a->n_line - 1] == '\r')
                a->n_line--;
            a->line[a->n_line] = '\0';
            a->n_line = 0;
            return true;
        }
        if (a->n_line < sizeof(a->line) - 1)
            a->line[a->n_line++] = c;
    }
    return false;
}

static int on_status(struct http_answer *a)
{
    int end = 0;
    if (sscanf(a->line, "HTTP/1.%*1[01] %3d%n", &a->status, &end) != 1 || end < 12 ||
        a->status < 100)
        return -EBADMSG;
    a->state = HTTP_HEADER;
    return 0;
}

static void begin_body(struct http_answer *a)
{
    if (a->status / 100 == 1 && a->status != 101) /* the real answer is still to come */
        *a = (struct http_answer){.state = HTTP_STATUS};
    else if (a->status == 204 || a->status == 304)
        a->state = HTTP_DONE;
    else if (a->chunked)
        a->state = HTTP_CHUNK_SIZE;
    else if (a->sized)
        a->state = a->left > 0 ? HTTP_BODY : HTTP_DONE;
    else
        a->state = HTTP_UNTIL_END;
}

static const char *value_of(const char *line, const char *name)
{
    size_t n = strlen(name);
    if (strncasecmp(line, name, n) != 0 || line[n] != ':')
        return NULL;
    return line + n + 1 + strspn(line + n + 1, " \t");
}

static int on_header(struct http_answer *a)
{
    const char *v;
    if (!*a->line) {
        begin_body(a);
        return 0;
    }
    for (size_t n = strlen(a->line); n && strchr(" \t", a->line[n - 1]); n--)
        a->line[n - 1] = '\0';
    if ((v = value_of(a->line, "Content-Length"))) {
        a->sized = true;
        return parse_u64(str_of(v), &a->left) < 0 ? -EBADMSG : 0;
    }
    if ((v = value_of(a->line, "Transfer-Encoding")))
        a->chunked = strcasecmp(v, "chunked") == 0;
    if ((v = value_of(a->line, "Api-Version")))
        snprintf(a->api_version, sizeof(a->api_version), "%s", v);
    if ((v = value_of(a->line, "Libpod-Api-Version")))
        snprintf(a->podman_version, sizeof(a->podman_version), "%s", v);
    if ((v = value_of(a->line, "X-Docker-Container-Path-Stat")))
        snprintf(a->path_stat, sizeof(a->path_stat), "%s", v);
    return 0;
}

static int on_chunk_size(struct http_answer *a)
{
    size_t digits = strspn(a->line, "0123456789abcdefABCDEF");
    if (digits == 0 || digits > 15 || (a->line[digits] && !strchr("; \t", a->line[digits])))
        return -EBADMSG;
    a->left = strtoull(a->line, NULL, 16);
    a->state = a->left > 0 ? HTTP_CHUNK : HTTP_TRAILER;
    return 0;
}

static int on_line(struct http_answer *a)
{
    switch (a->state) {
    case HTTP_STATUS:
        return on_status(a);
    case HTTP_HEADER:
        return on_header(a);
    case HTTP_CHUNK_SIZE:
        return on_chunk_size(a);
    case HTTP_CHUNK_END:
        a->state = HTTP_CHUNK_SIZE;
        return *a->line ? -EBADMSG : 0;
    default: /* HTTP_TRAILER */
        if (!*a->line)
            a->state = HTTP_DONE;
        return 0;
    }
}

static struct str take_body(struct http_answer *a, struct str *in)
{
    size_t n = a->state == HTTP_UNTIL_END ? in->n : (size_t)MIN(a->left, in->n);
    struct str piece = str_n(in->p, n);
    *in = str_n(in->p + n, in->n - n);
    if (a->state != HTTP_UNTIL_END && (a->left -= n) == 0)
        a->state = a->state == HTTP_CHUNK ? HTTP_CHUNK_END : HTTP_DONE;
    return piece;
}

int http_feed(struct http_answer *a, struct str *in, struct str *ret_body)
{
    while (in->n > 0 && a->state != HTTP_DONE) {
        if (a->state == HTTP_BODY || a->state == HTTP_UNTIL_END || a->state == HTTP_CHUNK) {
            *ret_body = take_body(a, in);
            return 1;
        }
        int r = take_line(a, in) ? on_line(a) : 0;
        if (r < 0)
            return r;
    }
    return 0;
}
