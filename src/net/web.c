// SPDX-License-Identifier: Apache-2.0
#include "net/web.h"

#include <errno.h>

#include "base/buf.h"

enum { BODY_MAX = 1 << 20, REDIRECTS_MAX = 3 };
#define TIMEOUT_MS 10000L

struct web {
    CURL *h;
    struct curl_slist *headers;
    struct curl_transfer *transfer;
    char error[CURL_ERROR_SIZE], *url;
    struct buf body;
    bool too_long;
    web_done_cb done;
    void *ctx;
};

static size_t on_body(char *p, size_t size, size_t n, void *ctx)
{
    struct web *w = ctx;
    if (w->body.n + size * n > BODY_MAX) {
        w->too_long = true;
        return 0;
    }
    buf_add(&w->body, p, size * n);
    return w->body.failed ? 0 : size * n;
}

static void web_free(struct web *w)
{
    curl_easy_cleanup(w->h);
    curl_slist_free_all(w->headers);
    buf_free(&w->body);
    free(w->url);
    free(w);
}

static void on_done(void *user, CURL *h, CURLcode code)
{
    struct web *w = user;
    struct err err = {{0}};
    long status = 0;
    int r = 0;
    w->transfer = NULL;
    curl_easy_getinfo(h, CURLINFO_RESPONSE_CODE, &status);
    if (w->too_long)
        r = err_set(&err, -EMSGSIZE, "%s: the answer is longer than 1 MiB", w->url);
    else if (code != CURLE_OK)
        r = err_set(&err, code == CURLE_OPERATION_TIMEDOUT ? -ETIMEDOUT : -EIO, "%s: %s", w->url,
                    *w->error ? w->error : curl_easy_strerror(code));
    else if (status != 200)
        r = err_set(&err, -EPROTO, "%s: HTTP status %ld", w->url, status);
    w->done(w->ctx, r, str_n(nonull(w->body.p), w->body.n), &err);
    web_free(w);
}

static void set_ca(struct curl_loop *l, CURL *h, const char *ca)
{
    struct curl_blob blob = {(void *)ca, strlen(nonull(ca)), CURL_BLOB_COPY};
    if (!blob.len) {
        system_ca_use(curl_loop_system_ca(l), h);
        return;
    }
    curl_easy_setopt(h, CURLOPT_CAINFO_BLOB, &blob);
    curl_easy_setopt(h, CURLOPT_CAPATH, NULL); /* has the system's */
}

static void set_options(struct web *w, const struct web_request *q)
{
    curl_easy_setopt(w->h, CURLOPT_URL, q->url);
    curl_easy_setopt(w->h, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(w->h, CURLOPT_REDIR_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(w->h, CURLOPT_FOLLOWLOCATION, q->form || q->header ? 0L : 1L);
    curl_easy_setopt(w->h, CURLOPT_MAXREDIRS, (long)REDIRECTS_MAX);
    curl_easy_setopt(w->h, CURLOPT_TIMEOUT_MS, TIMEOUT_MS);
    curl_easy_setopt(w->h, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(w->h, CURLOPT_ACCEPT_ENCODING, "");
    curl_easy_setopt(w->h, CURLOPT_ERRORBUFFER, w->error);
    curl_easy_setopt(w->h, CURLOPT_WRITEFUNCTION, on_body);
    curl_easy_setopt(w->h, CURLOPT_WRITEDATA, w);
    curl_easy_setopt(w->h, CURLOPT_HTTPHEADER, w->headers);
    if (q->form)
        curl_easy_setopt(w->h, CURLOPT_COPYPOSTFIELDS, q->form);
}

struct web *web_start(struct curl_loop *l, const struct web_request *q, web_done_cb done, void *ctx)
{
    struct web *w = calloc(1, sizeof(*w));
    if (!w)
        return NULL;
    w->done = done;
    w->ctx = ctx;
    w->h = curl_easy_init();
    w->url = strdup(q->url);
    w->headers = curl_slist_append(NULL, "Accept: application/json");
    if (w->headers && q->header && !curl_slist_append(w->headers, q->header)) {
        curl_slist_free_all(w->headers);
        w->headers = NULL;
    }
    if (w->h && w->url && w->headers) {
        set_options(w, q);
        set_ca(l, w->h, q->ca);
        if (curl_loop_start(l, w->h, on_done, w, &w->transfer) == 0)
            return w;
    }
    web_free(w);
    return NULL;
}

struct web *web_cancel(struct web *w)
{
    if (w) {
        curl_transfer_cancel(w->transfer);
        web_free(w);
    }
    return NULL;
}
