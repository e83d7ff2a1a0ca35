// SPDX-License-Identifier: Apache-2.0
/* One stream of a session: its window, its queue and its end. */
#include <errno.h>

#include "net/yamux_impl.h"

static struct yamux_stream *of(struct net_stream *s)
{
    return container_of(s, struct yamux_stream, s);
}

static struct str key_of(const struct yamux_stream *s)
{
    return str_n((const char *)&s->id, sizeof(s->id));
}

struct yamux_stream *yamux_stream_new(struct yamux *y, uint32_t id)
{
    struct yamux_stream *s = calloc(1, sizeof(*s));
    if (!s)
        return NULL;
    s->s.layer = &yamux_layer;
    s->s.peer = y->peer;
    s->y = y;
    s->id = id;
    s->send_window = s->recv_window = YAMUX_WINDOW;
    s->waits_from = y->now;
    list_init(&s->ready);
    if (map_put(&y->by_id, key_of(s), s, NULL) < 0) {
        free(s);
        return NULL;
    }
    list_add_tail(&y->streams, &s->link);
    return s;
}

static bool is_own(const struct yamux *y, const struct yamux_stream *s)
{
    return (s->id & 1) == y->dialled;
}

void yamux_stream_answered(struct yamux_stream *s)
{
    struct yamux *y = s->y;
    if (!s->unanswered)
        return;
    s->unanswered = false;
    y->unanswered--;
    if (list_empty(&y->unopened))
        return;
    struct yamux_stream *next = list_item(y->unopened.next, struct yamux_stream, ready);
    list_del(&next->ready);
    yamux_stream_ready(next);
}

static void leave_session(struct yamux_stream *s)
{
    struct yamux *y = s->y;
    yamux_stream_answered(s);
    y->accepted -= !is_own(y, s);
    if (y->into == s)
        y->into = NULL;
    map_del(&y->by_id, key_of(s));
    list_del(&s->link);
    list_del(&s->ready);
    s->y = NULL;
    buf_free(&s->out);
}

/* Its memory may be in use further up the stack. */
static void free_later(struct yamux *y, struct yamux_stream *s)
{
    list_add_tail(&y->gone, &s->link);
}

void yamux_stream_finish(struct yamux_stream *s)
{
    struct yamux *y = s->y;
    leave_session(s);
    free_later(y, s);
}

void yamux_stream_break(struct yamux_stream *s, const struct err *why)
{
    struct yamux *y = s->y;
    bool told = s->peer_ended;
    leave_session(s);
    if (s->closed)
        free_later(y, s);
    else if (!told)
        s->s.user->ended(&s->s, why);
}

bool yamux_stream_has_output(const struct yamux_stream *s)
{
    bool data = s->out.n > s->sent && s->send_window > 0;
    bool fin = s->due & Y_FIN && s->out.n == s->sent;
    return data || fin || s->due & (Y_SYN | Y_ACK) || s->taken >= YAMUX_WINDOW / 2;
}

void yamux_stream_ready(struct yamux_stream *s)
{
    struct yamux *y = s->y;
    if (!list_empty(&s->ready) || !yamux_stream_has_output(s))
        return;
    if (s->due & Y_SYN && y->unanswered >= YAMUX_BACKLOG) {
        list_add_tail(&y->unopened, &s->ready);
        return;
    }
    if (s->due & Y_SYN) {
        y->unanswered++;
        s->unanswered = true;
    }
    list_add_tail(&y->ready, &s->ready);
    yamux_wake(y);
}

static void emit_data(struct yamux_stream *s, struct buf *out)
{
    size_t n = MIN(MIN(s->out.n - s->sent, (size_t)s->send_window), (size_t)YAMUX_CHUNK);
    if (n == 0)
        return;
    yamux_emit(out, Y_DATA, 0, s->id, (uint32_t)n);
    buf_add(out, s->out.p + s->sent, n);
    s->sent += n;
    s->send_window -= (uint32_t)n;
    s->s.unsent = s->out.n - s->sent;
    if (s->s.unsent == 0) {
        buf_free(&s->out);
        s->sent = 0;
    } else if (s->sent >= MAX((size_t)NET_HIGH, s->s.unsent)) { /* This keeps the moves linear. */
        buf_consume(&s->out, s->sent);
        s->sent = 0;
    }
}

void yamux_stream_emit(struct yamux_stream *s, struct buf *out)
{
    unsigned first = s->due & (Y_SYN | Y_ACK);
    uint32_t grant = s->taken >= YAMUX_WINDOW / 2 ? s->taken : 0;
    if (first || grant) {
        yamux_emit(out, Y_WINDOW, first, s->id, grant);
        s->recv_window += grant;
        s->taken -= grant;
        s->due &= ~(Y_SYN | Y_ACK);
    }
    emit_data(s, out);
    if (s->due & Y_FIN && s->out.n == s->sent) {
        yamux_emit(out, Y_WINDOW, Y_FIN, s->id, 0);
        s->due = 0;
        if (s->peer_ended) {
            yamux_stream_finish(s);
            return;
        }
    }
    if (s->full && s->s.unsent < NET_LOW) {
        s->full = false;
        if (!s->closed && s->s.user->drained)
            s->s.user->drained(&s->s);
    }
}

void yamux_stream_granted(struct yamux_stream *s, uint32_t more)
{
    s->send_window = more > UINT32_MAX - s->send_window ? UINT32_MAX : s->send_window + more;
    yamux_stream_ready(s);
}

void yamux_stream_peer_ended(struct yamux_stream *s)
{
    if (s->peer_ended)
        return;
    s->peer_ended = true;
    if (!s->closed)
        s->s.user->ended(&s->s, NULL);
    else if (!(s->due & Y_FIN))
        yamux_stream_finish(s);
}

void yamux_stream_data(struct yamux_stream *s, const void *p, size_t n)
{
    s->recv_window -= (uint32_t)n;
    if (!s->closed && !s->peer_ended) {
        s->s.user->data(&s->s, p, n);
        return;
    }
    s->taken += (uint32_t)n;
    yamux_stream_ready(s);
}

static void tell_reset(struct yamux_stream *s)
{
    if (!(s->due & Y_SYN))
        yamux_emit(&s->y->answers, Y_WINDOW, Y_RST, s->id, 0);
    yamux_wake(s->y);
}

void yamux_stream_reset(struct yamux_stream *s)
{
    tell_reset(s);
    yamux_stream_finish(s);
}

/* ---- the owner's side ---- */

static void stream_write(struct net_stream *base, const void *p, size_t n)
{
    struct yamux_stream *s = of(base);
    if (!s->y || s->closed || n == 0)
        return;
    buf_add(&s->out, p, n);
    if (s->out.failed) {
        struct err why;
        err_set(&why, -ENOMEM, "out of memory");
        tell_reset(s);
        yamux_stream_break(s, &why);
        return;
    }
    base->unsent = s->out.n - s->sent;
    s->full |= base->unsent >= NET_HIGH;
    yamux_stream_ready(s);
}

static void stream_took(struct net_stream *base, size_t n)
{
    struct yamux_stream *s = of(base);
    if (!s->y)
        return;
    s->taken += (uint32_t)n;
    assert(s->taken + s->recv_window <= YAMUX_WINDOW);
    if (!s->peer_ended)
        yamux_stream_ready(s);
}

static void stream_close(struct net_stream *base, bool now)
{
    struct yamux_stream *s = of(base);
    struct yamux *y = s->y;
    if (!y) {
        buf_free(&s->out);
        free(s);
        return;
    }
    assert(!s->closed);
    yamux_enter(y);
    s->closed = true;
    s->waits_from = y->now;
    if (now || (s->due & Y_SYN && s->out.n == 0)) {
        yamux_stream_reset(s);
    } else {
        s->due |= Y_FIN;
        /* What the peer still sends goes nowhere, and must not stop it before its own end. */
        s->taken = YAMUX_WINDOW - s->recv_window;
        yamux_stream_ready(s);
    }
    yamux_exit(y);
}

const struct net_layer yamux_layer = {stream_write, stream_took, stream_close};
