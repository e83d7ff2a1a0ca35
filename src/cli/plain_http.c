// SPDX-License-Identifier: Apache-2.0
#include "cli/plain_http.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "base/address.h"
#include "base/clock.h"
#include "drivers/docker/dial.h"
#include "drivers/docker/http.h"

#define SCHEME "http://"
enum { CONNECT_MS = 200, BODY_MAX = 64 << 10, HEAD_MAX = 100 << 10 };

static bool is_visible_ascii(const char *text)
{
    while (*text > ' ' && *text <= '~')
        text++;
    return !*text;
}

/* libcurl would remove a fragment or a dot segment, and encode or refuse other characters. */
static bool is_simple(const struct plain_request *q)
{
    return has_prefix(q->url, SCHEME) && strchr(q->url + strlen(SCHEME), '/') &&
           is_visible_ascii(q->url) && !strchr(q->url, '#') && !strstr(q->url, "/.") &&
           is_visible_ascii(nonull(q->token)) && q->body.n <= BODY_MAX;
}

static int connect_to_agent(const char *socket_path, struct str authority)
{
    char address[64], host[DIAL_HOST_MAX];
    uint64_t port;
    if (socket_path)
        return *socket_path == '/' && is_visible_ascii(socket_path) &&
                       strlen(socket_path) < sizeof((struct sockaddr_un){0}.sun_path)
                   ? dial(socket_path, CONNECT_MS)
                   : -ENOTSUP;
    snprintf(address, sizeof(address), "%.*s", (int)authority.n, authority.p);
    if (authority.n >= sizeof(address) || parse_u64(address_split(address).port, &port) < 0 ||
        port > UINT16_MAX)
        return -ENOTSUP;
    dial_split(address, host);
    if (streq(host, "localhost"))
        snprintf(address, sizeof(address), "127.0.0.1:%u", (unsigned)port);
    else if (!address_is_ip(host))
        return -ENOTSUP;
    return dial_tcp(address, CONNECT_MS);
}

static void format_request(const struct plain_request *q, struct str authority, struct buf *out)
{
    buf_printf(out, "%s %s HTTP/1.1\r\nHost: %.*s\r\nAccept: */*\r\n", q->method,
               authority.p + authority.n, (int)authority.n, authority.p);
    if (!isempty(q->token))
        buf_printf(out, "X-Nomad-Token: %s\r\n", q->token);
    if (q->body.p)
        buf_printf(out,
                   "Content-Length: %zu\r\nContent-Type: application/x-www-form-urlencoded\r\n",
                   q->body.n);
    buf_addz(out, "\r\n");
    buf_add_str(out, q->body);
}

/* The head is passed byte by byte, because the parser does not say where it ends. */
static int parse_input(struct http_answer *parser, struct str in, struct plain_response *response)
{
    struct str piece;
    int r = 0;
    for (; r >= 0 && in.n && !http_has_head(parser); in = str_n(in.p + 1, in.n - 1)) {
        buf_addc(&response->head, *in.p);
        r = http_feed(parser, &(struct str){in.p, 1}, &piece);
    }
    while (r >= 0 && (r = http_feed(parser, &in, &piece)) > 0)
        buf_add_str(&response->body, piece);
    if (response->head.failed || response->body.failed)
        return -ENOMEM;
    const size_t known = MIN(response->head.n, strlen("HTTP/"));
    return response->head.n > HEAD_MAX || memcmp(response->head.p, "HTTP/", known) != 0 ? -EBADMSG
                                                                                        : r;
}

/* An agent may respond and close before it has read the body, so a failed send is no error. */
static void send_some(int fd, struct str *unsent)
{
    const ssize_t n = unsent->n ? send(fd, unsent->p, unsent->n, MSG_NOSIGNAL) : 0;
    if (n >= 0)
        *unsent = str_n(unsent->p + n, unsent->n - (size_t)n);
    else if (errno != EAGAIN)
        unsent->n = 0;
}

static int exchange(int fd, struct str unsent, nsec_t deadline, struct plain_response *response)
{
    struct http_answer parser = {0};
    char input[64 << 10];
    int r = 0;
    while (r == 0 && !http_is_done(&parser)) {
        send_some(fd, &unsent);
        struct pollfd socket = {.fd = fd, .events = POLLIN | (unsent.n ? POLLOUT : 0)};
        const nsec_t left_ms = deadline ? MAX((deadline - now_mono()) / NSEC_MSEC, 0) : -1;
        if (left_ms == 0 || poll(&socket, 1, (int)MIN(left_ms, INT32_MAX)) == 0)
            return -ETIMEDOUT;
        const ssize_t n = recv(fd, input, sizeof(input), 0);
        if (n > 0)
            r = parse_input(&parser, str_n(input, (size_t)n), response);
        else if (n == 0 && parser.state == HTTP_UNTIL_END)
            break;
        else if (n == 0 || errno != EAGAIN)
            r = response->head.n ? -ENODATA : -ECONNRESET;
    }
    response->status = r == 0 ? parser.status : 0;
    return r;
}

int plain_http_send(const struct plain_request *q, struct plain_response *response)
{
    const nsec_t deadline = q->timeout_ms ? now_mono() + q->timeout_ms * NSEC_MSEC : 0;
    cleanup_buf struct buf request = {0};
    /* A distant agent would otherwise cost CONNECT_MS more for each request of a command. */
    static _Atomic bool is_agent_distant;
    if (is_agent_distant || !is_simple(q))
        return -ENOTSUP;
    const char *host = q->url + strlen(SCHEME);
    const struct str authority = str_n(host, strcspn(host, "/"));
    cleanup_fd int fd = connect_to_agent(q->socket_path, authority);
    if (fd == -ETIMEDOUT)
        is_agent_distant = true;
    if (fd < 0)
        return -ENOTSUP;
    format_request(q, authority, &request);
    return request.failed ? -ENOMEM : exchange(fd, buf_str(&request), deadline, response);
}
