// SPDX-License-Identifier: Apache-2.0
#include "net/dispatch.h"

#include "base/log.h"

#define HANDSHAKE_TIMEOUT (5 * NSEC_SEC)

struct net_dispatcher {
    struct net_dispatch_options o;
    struct {
        net_take_cb take;
        void *ctx;
    } takers[256];
    struct list waiting;
};

/* A connection whose selector is awaited. */
struct newcomer {
    struct list link;
    struct net_dispatcher *d;
    struct net_stream *s;
    struct net_tick tick;
    nsec_t deadline;
};

static struct net_stream *forget(struct newcomer *w)
{
    struct net_stream *s = w->s;
    net_tick_remove(&w->tick);
    list_del(&w->link);
    free(w);
    return s;
}

static void refuse(struct newcomer *w, const char *why, unsigned byte)
{
    log_warn("rpc", "%s: remote_addr=%s byte=0x%02x", why, w->s->peer->text, byte);
    net_reset(forget(w));
}

static void on_tick(struct net_tick *t, nsec_t now)
{
    struct newcomer *w = container_of(t, struct newcomer, tick);
    if (now < w->deadline)
        return;
    log_debug("rpc", "no first byte in time: remote_addr=%s", w->s->peer->text);
    net_reset(forget(w));
}

static void on_ended(struct net_stream *s, const struct err *why)
{
    if (why && s->peer->tls)
        log_warn("rpc", "failed TLS handshake: %s", why->text);
    net_close(forget(s->ctx)); /* the alert tells the other side why */
}

static void on_data(struct net_stream *s, const void *p, size_t n);

static const struct net_user newcomer_user = {.data = on_data, .ended = on_ended};

static void start_tls(struct newcomer *w, const char *rest, size_t n)
{
    struct net_stream *below = w->s;
    struct net_stream *s = tls_accept(w->d->o.net, below, w->d->o.tls, true);
    if (!s) {
        w->s = NULL;
        forget(w);
        return;
    }
    w->s = s;
    net_hand_over(s, &newcomer_user, w);
    if (n)
        below->user->data(below, rest, n);
}

/* NULL: the byte is welcome. */
static const char *objection(const struct newcomer *w, uint8_t byte)
{
    const struct net_dispatch_options *o = &w->d->o;
    const struct net_peer *peer = w->s->peer;
    if (byte == NET_TLS && peer->tls)
        return "TLS connection attempting to establish inner TLS connection";
    if (byte == NET_TLS)
        return o->tls ? NULL : "TLS connection attempted, server not configured for TLS";
    if (o->tls && !peer->tls && !o->plain_too)
        return "non-TLS connection attempted with RequireTLS set";
    if (peer->tls && o->client_name && !tls_peer_is(peer, o->client_name) &&
        !tls_peer_is_server(peer))
        return "invalid role or region for certificate: it is neither a server's nor that of a "
               "client of this region";
    if (byte == NET_RAFT_FOREIGN)
        return "a server of another Nomad wants to share its log; that is not possible";
    if (!w->d->takers[byte].take)
        return "unrecognized RPC byte";
    if (byte == NET_STREAMING && o->max_streaming && peer->siblings &&
        *peer->siblings > o->max_streaming)
        return "rejecting client for exceeding maximum streaming RPC connections";
    return NULL;
}

static void on_data(struct net_stream *s, const void *p, size_t n)
{
    struct newcomer *w = s->ctx;
    struct net_dispatcher *d = w->d;
    uint8_t byte = *(const uint8_t *)p;
    const char *rest = (const char *)p + 1, *why = objection(w, byte);
    if (why) {
        refuse(w, why, byte);
        return;
    }
    net_took(s, 1);
    if (byte == NET_TLS) {
        start_tls(w, rest, n - 1);
        return;
    }
    forget(w);
    d->takers[byte].take(d->takers[byte].ctx, s, rest, n - 1);
}

void net_dispatch(void *dispatcher, struct net_stream *s)
{
    struct net_dispatcher *d = dispatcher;
    struct newcomer *w = calloc(1, sizeof(*w));
    if (!w) {
        net_reset(s);
        return;
    }
    w->d = d;
    w->s = s;
    w->deadline = now_mono() + d->o.handshake_timeout;
    w->tick.tick = on_tick;
    list_add_tail(&d->waiting, &w->link);
    net_tick_add(d->o.net, &w->tick);
    net_hand_over(s, &newcomer_user, w);
}

struct net_dispatcher *net_dispatcher_new(const struct net_dispatch_options *o)
{
    struct net_dispatcher *d = calloc(1, sizeof(*d));
    if (!d)
        return NULL;
    d->o = *o;
    if (!d->o.handshake_timeout)
        d->o.handshake_timeout = HANDSHAKE_TIMEOUT;
    list_init(&d->waiting);
    return d;
}

struct net_dispatcher *net_dispatcher_free(struct net_dispatcher *d)
{
    if (!d)
        return NULL;
    list_for_each_safe (it, &d->waiting)
        net_reset(forget(list_item(it, struct newcomer, link)));
    free(d);
    return NULL;
}

void net_dispatcher_add(struct net_dispatcher *d, enum net_selector selector, net_take_cb take,
                        void *ctx)
{
    d->takers[selector].take = take;
    d->takers[selector].ctx = ctx;
}
