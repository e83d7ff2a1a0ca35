// SPDX-License-Identifier: Apache-2.0
/* Answers without a known end: bytes go from the producer on the loop through a bounded buffer to
 * the library's thread. With nothing to send the connection is suspended; with too much the
 * producer pauses until the reader has caught up. */
#include <fcntl.h>

#include "http/digest.h"
#include "http/exchange.h"

static struct http_exchange *exchange_of(struct rpc_stream *s)
{
    return container_of(s, struct http_exchange, stream);
}

/* When the reader is gone the producer pauses, and `cancel` follows. */
static int stream_write(struct rpc_stream *s, const void *p, size_t n)
{
    struct http_exchange *x = exchange_of(s);
    pthread_mutex_lock(&x->server->lock);
    if (!x->gone)
        buf_add(&x->data, p, n);
    bool failed = x->data.failed && !x->gone;
    x->gone = x->gone || failed;
    x->paused = x->gone || x->data.n - x->data_sent > STREAM_HIGH;
    if (x->finished)
        exchange_resume(x);
    int r = x->paused ? 0 : 1;
    pthread_mutex_unlock(&x->server->lock);
    if (failed)
        exchange_post(x, exchange_gone_posted);
    return r;
}

static void stream_end(struct rpc_stream *s, const struct err *err)
{
    struct http_exchange *x = exchange_of(s);
    pthread_mutex_lock(&x->server->lock);
    x->ended = true;
    x->broken = err != NULL;
    if (x->finished)
        exchange_resume(x);
    pthread_mutex_unlock(&x->server->lock);
    exchange_unref(x);
}

void stream_prepare(struct http_exchange *x)
{
    x->is_stream = true;
    x->stream.write = stream_write;
    x->stream.end = stream_end;
    x->stream.ctx = x;
    x->call->stream = &x->stream;
}

void stream_cancel(struct http_exchange *x)
{
    pthread_mutex_lock(&x->server->lock);
    bool tell = x->is_stream && x->finished && x->call->code == 0 && !x->ended;
    x->ended = x->ended || tell;
    pthread_mutex_unlock(&x->server->lock);
    if (!tell)
        return;
    x->stream.cancel(&x->stream);
    exchange_unref(x);
}

static void resume_posted(void *arg)
{
    struct http_exchange *x = arg;
    pthread_mutex_lock(&x->server->lock);
    bool tell = x->paused && !x->ended && !x->gone;
    if (tell)
        x->paused = false;
    pthread_mutex_unlock(&x->server->lock);
    if (tell)
        x->stream.resume(&x->stream);
    exchange_unref(x);
}

/* With the lock held. */
static ssize_t take_bytes(struct http_exchange *x, char *to, size_t max, bool *ret_low)
{
    size_t n = MIN(max, x->data.n - x->data_sent);
    memcpy(to, x->data.p + x->data_sent, n);
    x->data_sent += n;
    if (x->data_sent >= x->data.n / 2) { /* Moving the rest for every part would be quadratic. */
        buf_consume(&x->data, x->data_sent);
        x->data_sent = 0;
    }
    *ret_low = x->paused && x->data.n - x->data_sent < STREAM_LOW;
    return (ssize_t)n;
}

static ssize_t read_cb(void *cls, uint64_t pos, char *to, size_t max)
{
    struct http_exchange *x = cls;
    ssize_t r = MHD_CONTENT_READER_END_WITH_ERROR;
    bool low = false;
    pthread_mutex_lock(&x->server->lock);
    if (x->data.n)
        r = take_bytes(x, to, max, &low);
    else if (x->server->stopping && x->route->flags & ROUTE_ENDLESS)
        r = MHD_CONTENT_READER_END_OF_STREAM;
    else if (x->ended)
        r = x->broken || x->gone ? MHD_CONTENT_READER_END_WITH_ERROR
                                 : MHD_CONTENT_READER_END_OF_STREAM;
    else if (!x->gone && exchange_suspend(x))
        r = 0;
    pthread_mutex_unlock(&x->server->lock);
    if (low)
        exchange_post(x, resume_posted);
    return r;
}

static const char *content_type(const struct http_exchange *x)
{
    bool plain = x->route->flags & ROUTE_PLAIN;
    const char *z = uri_param(&x->req.uri, "plain");
    if (!isempty(z))
        (void)parse_bool(str_of(z), &plain);
    return plain ? "text/plain; charset=utf-8" : "application/json";
}

/* A reader may stop reading for a while (a terminal on hold). */
#define READER_TIMEOUT_S 3600u

enum MHD_Result stream_answer(struct http_exchange *x)
{
    pthread_mutex_lock(&x->server->lock);
    x->deadline = INT64_MAX;
    pthread_mutex_unlock(&x->server->lock);
    struct MHD_Response *m =
        MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, 32 * 1024, read_cb, x, NULL);
    if (!m)
        return MHD_NO;
    MHD_add_response_header(m, "Content-Type", content_type(x));
    MHD_add_response_header(m, "X-Content-Type-Options", "nosniff");
    exchange_add_headers(x, m);
    MHD_set_connection_option(x->conn, MHD_CONNECTION_OPTION_TIMEOUT, READER_TIMEOUT_S);
    enum MHD_Result ok = MHD_queue_response(x->conn, 200, m);
    MHD_destroy_response(m);
    return ok;
}

/* ---- with a checksum before it: kept in a file without a name until it has ended; the library's
 * thread does it, so the loop waits for no disk ---- */

/* What came since the last look. False: nothing more for now, and the connection is suspended. */
static bool next_part(struct http_exchange *x, struct buf *ret, bool *ret_ended)
{
    pthread_mutex_lock(&x->server->lock);
    *ret = x->data;
    x->data = (struct buf){0};
    *ret_ended = x->ended || x->gone || x->server->stopping;
    x->deadline = INT64_MAX;
    bool waits = !ret->n && !*ret_ended && exchange_suspend(x);
    pthread_mutex_unlock(&x->server->lock);
    if (ret->n)
        exchange_post(x, resume_posted);
    return !waits;
}

static int keep_part(struct http_exchange *x, const struct buf *part)
{
    int r = x->upload.fd < 0 ? upload_open(&x->upload, x->server->upload_dir) : 0;
    return r < 0 ? r : upload_add(&x->upload, part->p, part->n);
}

static enum MHD_Result send_file(struct http_exchange *x)
{
    char digest[HTTP_DIGEST_MAX];
    int r = digest_text(&x->upload, digest);
    int fd = r < 0 ? r : fcntl(x->upload.fd, F_DUPFD_CLOEXEC, 3);
    struct MHD_Response *m = fd < 0 ? NULL : MHD_create_response_from_fd64(x->upload.n, fd);
    if (!m)
        return exchange_refuse(x, 500, "the answer cannot be kept to add up its checksum");
    MHD_add_response_header(m, "Content-Type", "text/plain; charset=utf-8");
    MHD_add_response_header(m, "Digest", digest);
    exchange_add_headers(x, m);
    enum MHD_Result ok = MHD_queue_response(x->conn, 200, m);
    MHD_destroy_response(m);
    return ok;
}

enum MHD_Result digest_answer(struct http_exchange *x)
{
    bool ended = false;
    while (!ended) {
        cleanup_buf struct buf part = {0};
        if (!next_part(x, &part, &ended))
            return MHD_YES;
        if (part.n && keep_part(x, &part) < 0)
            return exchange_refuse(x, 500, "the answer cannot be kept to add up its checksum");
        ended = ended && !part.n; /* look again for what came meanwhile */
    }
    pthread_mutex_lock(&x->server->lock);
    bool whole = x->ended && !x->broken;
    pthread_mutex_unlock(&x->server->lock);
    return whole ? send_file(x) : exchange_refuse(x, 500, "the answer broke off");
}
