// SPDX-License-Identifier: Apache-2.0
/* Connections to other agents. */
#include "rpc/wire.h"

#include <errno.h>
#include <stdio.h>

#include "base/log.h"
#include "rpc/table.h"
#include "rpc/wire_impl.h"

/* A server accepts 100 connections from one address by default, and Raft needs some of them. */
enum { CONNECTIONS_PER_SERVER = 32, RESERVED_STREAMS = 512 };

/* ---- one connection ---- */

struct rpc_peer *rpc_peer_ref(struct rpc_peer *p)
{
    if (p)
        p->refs++;
    return p;
}

struct rpc_peer *rpc_peer_unref(struct rpc_peer *p)
{
    if (p && --p->refs == 0) {
        free(p->address);
        free(p);
    }
    return NULL;
}

bool rpc_peer_alive(const struct rpc_peer *p)
{
    return p && p->mux;
}

const struct net_peer *rpc_peer_net(const struct rpc_peer *p)
{
    return rpc_peer_alive(p) ? p->below->peer : NULL;
}

static void forget(struct rpc_peer *p)
{
    list_del(&p->link);
    if (p->address)
        map_del(&p->w->by_address, str_of(p->address));
    rpc_lines_drop(p);
    p->mux = net_mux_free(p->mux);
    rpc_peer_unref(p);
}

static void on_opened(void *ctx, struct net_stream *s)
{
    struct rpc_peer *p = ctx;
    rpc_answer_calls(p->w, p, s, p->plain_streams);
}

static void on_ended(void *ctx, const struct err *why)
{
    struct rpc_peer *p = ctx;
    log_debug("rpc", "connection ended: %s", why->text);
    forget(p);
}

static const struct net_mux_user peer_user = {on_opened, on_ended};

static struct rpc_peer *peer_new(struct rpc_wire *w, struct net_stream *s, bool dialled)
{
    struct rpc_peer *p = calloc(1, sizeof(*p));
    if (!p) {
        net_reset(s);
        return NULL;
    }
    p->w = w;
    p->refs = 1;
    p->below = s;
    list_init(&p->idle);
    p->mux = net_mux_new(w->o.net, s, dialled, &peer_user, p);
    if (!p->mux) {
        free(p);
        return NULL;
    }
    list_add_tail(&w->peers, &p->link);
    return p;
}

/* ---- calling ---- */

struct rpc_ask *rpc_peer_ask(struct rpc_peer *p, struct rpc_call *call, rpc_answered_cb cb,
                             void *ctx)
{
    if (!rpc_peer_alive(p))
        return NULL;
    return call->method->flags & RPC_STREAM ? rpc_ask_stream_new(p, call, cb, ctx)
                                            : rpc_ask_new(p, call, cb, ctx);
}

void rpc_ask_cancel(struct rpc_ask *a)
{
    a->cancel(a);
}

struct net_stream *rpc_wire_dial(struct rpc_wire *w, const char *address, const char *region,
                                 enum net_selector selector)
{
    char name[256];
    struct net_stream *s = net_dial(w->o.net, address);
    if (s && w->o.tls) {
        snprintf(name, sizeof(name), "server.%s.nomad", region);
        net_write(s, &(char){NET_TLS}, 1);
        s = tls_connect(w->o.net, s, w->o.tls, w->o.verify_server_hostname ? name : NULL);
    }
    if (s)
        net_write(s, &(char){(char)selector}, 1);
    return s;
}

/* A connection serves only the region for which its certificate is verified. Returns the allocated
 * key, or NULL if memory is short. */
static char *connection_key(const char *address, const char *region, unsigned number)
{
    char *key;
    return asprintf(&key, "%u %zu %s %s", number, strlen(address), address, nonull(region)) < 0
               ? NULL
               : key;
}

static struct rpc_peer *find_peer(const struct rpc_wire *w, const char *address, const char *region,
                                  unsigned number)
{
    cleanup_free char *key = connection_key(address, region, number);
    return key ? map_get(&w->by_address, str_of(key)) : NULL;
}

static struct rpc_peer *peer_at(struct rpc_wire *w, const char *address, const char *region,
                                unsigned number)
{
    cleanup_free char *key = connection_key(address, region, number);
    struct rpc_peer *p = key ? map_get(&w->by_address, str_of(key)) : NULL;
    if (p || !key)
        return p;
    struct net_stream *s = rpc_wire_dial(w, address, region, NET_MUX);
    if (!s || !(p = peer_new(w, s, true)))
        return NULL;
    p->address = take_ptr(key);
    p->is_other_region = !streq(region, w->o.region);
    if (map_put(&w->by_address, str_of(p->address), p, NULL) < 0) {
        free(take_ptr(p->address));
        forget(p);
        return NULL;
    }
    return p;
}

struct rpc_ask *rpc_wire_ask(struct rpc_wire *w, const char *address, const char *region,
                             struct rpc_call *call, rpc_answered_cb cb, void *ctx)
{
    struct rpc_peer *p = peer_at(w, address, region, 0);
    return p ? rpc_peer_ask(p, call, cb, ctx) : NULL;
}

bool rpc_peer_has_room(const struct rpc_peer *p, const struct rpc_call *call)
{
    const struct rpc_common *c = call->args;
    const bool lasts = call->method->flags & RPC_STREAM || c->min_query_index;
    /* A server calls a node back over the connection that carries the node's session. */
    if (!p->mux || (call->method->subject.kind == SUBJECT_NODE_SESSION && !call->from))
        return true;
    return net_mux_room(p->mux) > (lasts ? 2 * RESERVED_STREAMS : RESERVED_STREAMS);
}

bool rpc_peer_is_backed_up(const struct rpc_peer *p, const struct rpc_call *call)
{
    const size_t size = arena_used(call->arena);
    return p->mux && size > NET_HIGH &&
           rpc_is_crowded(size, net_mux_unsent(p->mux), RPC_MESSAGE_MAX);
}

struct rpc_peer *rpc_wire_connect(struct rpc_wire *w, const char *address, const char *region,
                                  const struct rpc_call *call)
{
    struct rpc_peer *p = peer_at(w, address, region, 0);
    for (unsigned i = 1; p && i < CONNECTIONS_PER_SERVER && !rpc_peer_has_room(p, call); i++)
        p = peer_at(w, address, region, i);
    return p;
}

void rpc_wire_hang_up(struct rpc_wire *w, const char *address)
{
    /* A call that fails here may own `address`. */
    cleanup_free char *copy = strdup(address);
    for (unsigned i = 0; copy && i < CONNECTIONS_PER_SERVER; i++) {
        struct rpc_peer *p = find_peer(w, copy, w->o.region, i);
        if (p)
            forget(p);
    }
}

const struct net_peer *rpc_wire_peer_at(const struct rpc_wire *w, const char *address)
{
    return rpc_peer_net(find_peer(w, address, w->o.region, 0));
}

/* ---- being called ---- */

static void take_session(struct rpc_wire *w, struct net_stream *s, bool plain, const void *early,
                         size_t n)
{
    struct rpc_peer *p = peer_new(w, s, false);
    if (!p)
        return;
    p->plain_streams = plain;
    if (n)
        net_mux_input(p->mux, early, n);
}

static void take_mux(void *ctx, struct net_stream *s, const void *p, size_t n)
{
    take_session(ctx, s, false, p, n);
}

static void take_plain_mux(void *ctx, struct net_stream *s, const void *p, size_t n)
{
    take_session(ctx, s, true, p, n);
}

static void take_calls(void *ctx, struct net_stream *s, const void *p, size_t n)
{
    rpc_answer_calls(ctx, NULL, s, true);
    if (n)
        s->user->data(s, p, n);
}

static void take_streaming(void *ctx, struct net_stream *s, const void *p, size_t n)
{
    rpc_answer_stream(ctx, NULL, s);
    if (n)
        s->user->data(s, p, n);
}

void rpc_wire_serve(struct rpc_wire *w, struct net_dispatcher *d)
{
    net_dispatcher_add(d, NET_MUX, take_mux, w);
    net_dispatcher_add(d, NET_MUX_RPC, take_plain_mux, w);
    net_dispatcher_add(d, NET_RPC, take_calls, w);
    net_dispatcher_add(d, NET_STREAMING, take_streaming, w);
}

/* ---- life ---- */

static void run_urgent_calls(struct net_soon *s)
{
    rpc_drain_urgent(container_of(s, struct rpc_wire, urgent)->o.table);
}

struct rpc_wire *rpc_wire_new(const struct rpc_wire_options *o)
{
    struct rpc_wire *w = calloc(1, sizeof(*w));
    if (!w)
        return NULL;
    w->o = *o;
    w->urgent.run = run_urgent_calls;
    list_init(&w->peers);
    list_init(&w->answers);
    return w;
}

struct rpc_wire *rpc_wire_free(struct rpc_wire *w)
{
    if (!w)
        return NULL;
    while (!list_empty(&w->peers))
        forget(list_item(w->peers.next, struct rpc_peer, link));
    while (!list_empty(&w->answers)) {
        struct rpc_answer *a = list_item(w->answers.next, struct rpc_answer, link);
        list_del(&a->link);
        a->end(a);
    }
    net_soon_cancel(&w->urgent);
    map_free(&w->by_address);
    free(w);
    return NULL;
}
