// SPDX-License-Identifier: Apache-2.0
#include "net/mux.h"

#include <errno.h>

#include "net/yamux.h"

struct net_mux {
    struct net *net;
    struct net_stream *below;
    struct yamux *y; /* NULL: over */
    const struct net_mux_user *user;
    void *ctx;
    struct net_soon output;
    struct net_tick tick;
    bool heard; /* the peer said anything */
    int depth;  /* of callbacks under way: it cannot be freed below them */
    bool freed; /* the owner has left */
};

static void write_out(struct net_mux *m)
{
    cleanup_buf struct buf out = {0};
    bool more = true;
    while (more && m->below->unsent < NET_HIGH) {
        buf_reset(&out);
        more = yamux_pull(m->y, &out, NET_LOW);
        net_write(m->below, out.p, out.n);
    }
}

static void destroy(struct net_mux *m)
{
    struct err why;
    net_soon_cancel(&m->output);
    net_tick_remove(&m->tick);
    if (m->y) {
        write_out(m);
        err_set(&why, -ESHUTDOWN, "connection closed");
        m->depth++; /* the streams' owners may want it freed again */
        yamux_free(m->y, &why);
    }
    net_close(m->below);
    free(m);
}

static void leave(struct net_mux *m)
{
    if (--m->depth == 0 && m->freed)
        destroy(m);
}

struct net_mux *net_mux_free(struct net_mux *m)
{
    if (!m)
        return NULL;
    m->freed = true;
    if (m->depth == 0)
        destroy(m);
    return NULL;
}

static void fail(struct net_mux *m, const struct err *why)
{
    if (!m->y)
        return;
    write_out(m); /* the other side is told too */
    m->y = yamux_free(m->y, why);
    if (!m->freed)
        m->user->ended(m->ctx, why);
}

static void on_output(struct net_soon *s)
{
    struct net_mux *m = container_of(s, struct net_mux, output);
    m->depth++;
    if (m->y)
        write_out(m);
    leave(m);
}

static void on_tick(struct net_tick *t, nsec_t now)
{
    struct net_mux *m = container_of(t, struct net_mux, tick);
    struct err why;
    m->depth++;
    if (m->y && yamux_tick(m->y, now, &why) < 0)
        fail(m, &why);
    leave(m);
}

void net_mux_input(struct net_mux *m, const void *p, size_t n)
{
    struct err why;
    m->heard = true;
    m->depth++;
    if (m->y && yamux_input(m->y, p, n, &why) < 0)
        fail(m, &why);
    net_took(m->below, n); /* the streams' windows bound what waits */
    leave(m);
}

/* ---- the layer below ---- */

static void on_data(struct net_stream *below, const void *p, size_t n)
{
    net_mux_input(below->ctx, p, n);
}

static void on_drained(struct net_stream *below)
{
    struct net_mux *m = below->ctx;
    net_soon(m->net, &m->output);
}

static void on_ended(struct net_stream *below, const struct err *why)
{
    struct net_mux *m = below->ctx;
    struct err eof;
    err_set(&eof, -EPIPE, "%s: the peer hung up%s", below->peer->text,
            m->heard || below->peer->tls ? "" : "; does it want TLS (tls.rpc)?");
    m->depth++;
    fail(m, why ? why : &eof);
    leave(m);
}

static const struct net_user below_user = {on_data, on_drained, on_ended};

/* ---- the session ---- */

static void on_opened(void *ctx, struct net_stream *s)
{
    struct net_mux *m = ctx;
    if (m->freed)
        net_reset(s);
    else
        m->user->opened(m->ctx, s);
}

static void wants_output(void *ctx)
{
    struct net_mux *m = ctx;
    if (!m->freed)
        net_soon(m->net, &m->output);
}

static const struct yamux_user session_user = {on_opened, wants_output};

struct net_mux *net_mux_new(struct net *n, struct net_stream *below, bool dialled,
                            const struct net_mux_user *user, void *ctx)
{
    struct net_mux *m = calloc(1, sizeof(*m));
    if (!m || !(m->y = yamux_new(dialled, below->peer, &session_user, m, now_mono()))) {
        free(m);
        net_reset(below);
        return NULL;
    }
    m->net = n;
    m->below = below;
    m->user = user;
    m->ctx = ctx;
    m->output.run = on_output;
    m->tick.tick = on_tick;
    net_tick_add(n, &m->tick);
    net_hand_over(below, &below_user, m);
    return m;
}

struct net_stream *net_mux_open(struct net_mux *m)
{
    return m->y && !m->freed ? yamux_open(m->y) : NULL;
}

size_t net_mux_room(const struct net_mux *m)
{
    const size_t open = m->y ? yamux_n_own_streams(m->y) : 0;
    return open < YAMUX_MAX_STREAMS ? YAMUX_MAX_STREAMS - open : 0;
}

size_t net_mux_unsent(const struct net_mux *m)
{
    return m->y ? yamux_unsent(m->y) : 0;
}
