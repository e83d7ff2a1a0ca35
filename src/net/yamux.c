// SPDX-License-Identifier: Apache-2.0
/* The session: frames in, frames out, pings. */
#include "net/yamux.h"

#include <errno.h>

#include "net/yamux_impl.h"

void yamux_emit(struct buf *b, enum yamux_type type, unsigned flags, uint32_t id, uint32_t length)
{
    buf_addc(b, 0);
    buf_addc(b, (char)type);
    buf_add_be16(b, (uint16_t)flags);
    buf_add_be32(b, id);
    buf_add_be32(b, length);
}

void yamux_wake(struct yamux *y)
{
    if (y->told)
        return;
    y->told = true;
    y->user->output(y->ctx);
}

void yamux_enter(struct yamux *y)
{
    y->depth++;
}

void yamux_exit(struct yamux *y)
{
    if (--y->depth > 0)
        return;
    list_for_each_safe (it, &y->gone)
        free(list_item(it, struct yamux_stream, link));
    list_init(&y->gone);
}

struct yamux *yamux_new(bool dialled, const struct net_peer *peer, const struct yamux_user *user,
                        void *ctx, nsec_t now)
{
    struct yamux *y = calloc(1, sizeof(*y));
    if (!y)
        return NULL;
    y->dialled = dialled;
    y->peer = peer;
    y->user = user;
    y->ctx = ctx;
    y->now = y->ping_at = now;
    y->next_id = dialled ? 1 : 2;
    list_init(&y->streams);
    list_init(&y->ready);
    list_init(&y->unopened);
    list_init(&y->gone);
    return y;
}

struct yamux *yamux_free(struct yamux *y, const struct err *why)
{
    if (!y)
        return NULL;
    assert(y->depth == 0);
    y->broken = y->told = true;
    yamux_enter(y);
    while (!list_empty(&y->streams))
        yamux_stream_break(list_item(y->streams.next, struct yamux_stream, link), why);
    yamux_exit(y);
    map_free(&y->by_id);
    buf_free(&y->answers);
    free(y);
    return NULL;
}

struct net_stream *yamux_open(struct yamux *y)
{
    if (y->broken || y->peer_leaving || y->next_id > UINT32_MAX - 2)
        return NULL;
    struct yamux_stream *s = yamux_stream_new(y, y->next_id);
    if (!s)
        return NULL;
    y->next_id += 2;
    s->due = Y_SYN;
    yamux_stream_ready(s);
    return &s->s;
}

void yamux_leave(struct yamux *y)
{
    if (y->leaving)
        return;
    y->leaving = true;
    yamux_emit(&y->answers, Y_GO_AWAY, 0, 0, Y_NORMAL);
    yamux_wake(y);
}

size_t yamux_unsent(const struct yamux *y)
{
    size_t bytes = 0;
    list_for_each (it, &y->streams)
        bytes += list_item(it, struct yamux_stream, link)->s.unsent;
    return bytes;
}

size_t yamux_n_streams(const struct yamux *y)
{
    return y->by_id.n;
}

size_t yamux_n_own_streams(const struct yamux *y)
{
    return y->by_id.n - y->accepted;
}

/* ---- in ---- */

static int broken(struct yamux *y, struct err *err, const char *what)
{
    y->broken = true;
    yamux_emit(&y->answers, Y_GO_AWAY, 0, 0, Y_PROTOCOL_ERROR);
    return err_set(err, -EPROTO, "yamux: %s", what);
}

static struct yamux_stream *find(const struct yamux *y, uint32_t id)
{
    return map_get(&y->by_id, str_n((const char *)&id, sizeof(id)));
}

static int opened(struct yamux *y, const struct yamux_header *h, struct yamux_stream **ret,
                  struct err *err)
{
    if (h->id == 0 || (h->id & 1) == y->dialled || *ret)
        return broken(y, err, "the peer opened a stream that is not its own");
    if (y->leaving || y->accepted >= YAMUX_MAX_STREAMS) {
        yamux_emit(&y->answers, Y_WINDOW, Y_RST, h->id, 0);
        yamux_wake(y);
        return 0;
    }
    struct yamux_stream *s = yamux_stream_new(y, h->id);
    if (!s)
        return err_set(err, -ENOMEM, "yamux: out of memory");
    y->accepted++;
    s->due = Y_ACK;
    yamux_stream_ready(s);
    y->user->opened(y->ctx, &s->s);
    assert(s->closed || s->s.user);
    *ret = find(y, h->id);
    return 0;
}

static int stream_frame(struct yamux *y, const struct yamux_header *h, struct err *err)
{
    struct yamux_stream *s = find(y, h->id);
    int r = h->flags & Y_SYN ? opened(y, h, &s, err) : 0;
    if (r < 0)
        return r;
    if (h->type == Y_DATA && h->length > (s ? s->recv_window : YAMUX_WINDOW))
        return broken(y, err, "the peer sent more than its window allows");
    if (h->type == Y_DATA) {
        y->left = h->length;
        y->into = s;
    }
    if (!s)
        return 0;
    if (h->flags & Y_ACK)
        yamux_stream_answered(s);
    if (h->type == Y_WINDOW)
        yamux_stream_granted(s, h->length);
    return 0;
}

/* After the payload, which may come with it. */
static void stream_flags(struct yamux *y, const struct yamux_header *h)
{
    struct yamux_stream *s = h->flags & (Y_FIN | Y_RST) ? find(y, h->id) : NULL;
    struct err why;
    if (!s)
        return;
    if (h->flags & Y_RST) {
        err_set(&why, -ECONNRESET, "stream reset by the peer");
        yamux_stream_break(s, &why);
    } else {
        yamux_stream_peer_ended(s);
    }
}

static void ping(struct yamux *y, const struct yamux_header *h)
{
    if (h->flags & Y_SYN) {
        yamux_emit(&y->answers, Y_PING, Y_ACK, 0, h->length);
        yamux_wake(y);
    } else if (y->ping_out && h->length == y->ping) {
        y->ping_out = false;
        y->ping_at = y->now;
        y->ping++;
    }
}

static int on_header(struct yamux *y, const struct yamux_header *h, struct err *err)
{
    if (h->version != 0 || h->type > Y_GO_AWAY)
        return broken(y, err, "no frame of this protocol");
    if (y->answers.n > YAMUX_MAX_ANSWERS)
        return broken(y, err, "the peer asks and does not read");
    if (h->type == Y_PING)
        ping(y, h);
    else if (h->type != Y_GO_AWAY)
        return stream_frame(y, h, err);
    else if (h->length == Y_NORMAL)
        y->peer_leaving = true;
    else {
        y->broken = true;
        return err_set(err, -EPROTO, "yamux: the peer ended the session with error %u", h->length);
    }
    return 0;
}

static struct yamux_header parse(const uint8_t *p)
{
    struct reader r = reader_of(p, YAMUX_HEADER);
    struct yamux_header h = {0};
    reader_u8(&r, &h.version);
    reader_u8(&r, &h.type);
    reader_be16(&r, &h.flags);
    reader_be32(&r, &h.id);
    reader_be32(&r, &h.length);
    return h;
}

/* As much of a frame as is there. Returns the bytes used. */
static size_t step(struct yamux *y, const uint8_t *p, size_t n, int *ret_code, struct err *err)
{
    size_t used;
    if (y->left == 0) {
        used = MIN(n, YAMUX_HEADER - y->head_n);
        memcpy(y->head + y->head_n, p, used);
        y->head_n += used;
        if (y->head_n < YAMUX_HEADER)
            return used;
        struct yamux_header h = parse(y->head);
        *ret_code = on_header(y, &h, err);
    } else {
        used = MIN(n, (size_t)y->left);
        y->left -= (uint32_t)used;
        if (y->into)
            yamux_stream_data(y->into, p, used);
    }
    if (*ret_code == 0 && y->left == 0) {
        struct yamux_header h = parse(y->head);
        y->head_n = 0;
        y->into = NULL;
        stream_flags(y, &h);
    }
    return used;
}

int yamux_input(struct yamux *y, const void *p, size_t n, struct err *err)
{
    const uint8_t *at = p, *end = at + n;
    int r = 0;
    yamux_enter(y);
    while (at < end && r == 0)
        at += step(y, at, (size_t)(end - at), &r, err);
    yamux_exit(y);
    return r;
}

/* ---- out ---- */

bool yamux_pull(struct yamux *y, struct buf *out, size_t max)
{
    size_t start = out->n;
    buf_add(out, y->answers.p, y->answers.n);
    buf_free(&y->answers);
    yamux_enter(y);
    while (!y->broken && !list_empty(&y->ready) && out->n - start < max && !out->failed) {
        struct yamux_stream *s = list_item(y->ready.next, struct yamux_stream, ready);
        list_del(&s->ready);
        yamux_stream_emit(s, out);
        if (s->y)
            yamux_stream_ready(s);
    }
    yamux_exit(y);
    bool more = !y->broken && (!list_empty(&y->ready) || y->answers.n);
    y->told = more;
    return more;
}

/* ---- time ---- */

/* Streams that wait too long for the peer. */
static int check_streams(struct yamux *y, struct err *err)
{
    list_for_each_safe (it, &y->streams) {
        struct yamux_stream *s = list_item(it, struct yamux_stream, link);
        nsec_t waited = y->now - s->waits_from;
        if (s->unanswered && waited > YAMUX_OPEN_S * NSEC_SEC)
            return err_set(err, -ETIMEDOUT, "yamux: the peer does not take a new stream");
        if (s->closed && waited > YAMUX_HALF_CLOSED_S * NSEC_SEC)
            yamux_stream_reset(s);
    }
    return 0;
}

int yamux_tick(struct yamux *y, nsec_t now, struct err *err)
{
    int r = 0;
    y->now = now;
    if (y->ping_out && now - y->ping_at > YAMUX_ANSWER_S * NSEC_SEC)
        return err_set(err, -ETIMEDOUT, "yamux: the peer does not answer");
    if (!y->ping_out && now - y->ping_at >= YAMUX_KEEPALIVE_S * NSEC_SEC) {
        yamux_enter(y);
        r = check_streams(y, err);
        yamux_exit(y);
        y->ping_out = true;
        y->ping_at = now;
        yamux_emit(&y->answers, Y_PING, Y_SYN, 0, y->ping);
        yamux_wake(y);
    }
    return r;
}
