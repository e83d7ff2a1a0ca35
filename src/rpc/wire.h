// SPDX-License-Identifier: Apache-2.0
/* The method table on connections. What other agents call becomes a struct rpc_call like any other;
 * a struct rpc_call for another agent becomes a request, and its answer fills the call. Calls go
 * both ways over one connection, whoever opened it. Loop's thread only. */
#pragma once
#include "net/dispatch.h"
#include "rpc/rpc.h"

struct rpc_wire;
struct rpc_peer; /* a connection to another agent */

struct rpc_wire_options {
    struct net *net;
    struct rpc_table *table;
    struct tls_config *tls;      /* NULL: plain text */
    bool verify_server_hostname; /* whom we dial shows a certificate for server.<region>.nomad */
    const char *region;          /* of this agent, for the names in certificates; borrowed */
};

struct rpc_wire *rpc_wire_new(const struct rpc_wire_options *o);
/* Ends every connection; calls under way fail first. Accepts NULL; returns NULL. */
struct rpc_wire *rpc_wire_free(struct rpc_wire *w);
/* Answers calls on connections that the dispatcher accepts. */
void rpc_wire_serve(struct rpc_wire *w, struct net_dispatcher *d);

/* ---- calling ---- */

/* r 0: the other side answered, and reply or error is in the call. Otherwise call->err says why it
 * did not: -ENOTCONN, the request never left; -EPIPE, it may have been carried out. Never from
 * within the function that was given the callback. */
typedef void (*rpc_answered_cb)(void *ctx, int r);
struct rpc_ask;

/* To a server: "host:port" and its region. Connections are made when needed and kept. NULL: memory,
 * and no callback follows. */
struct rpc_ask *rpc_wire_ask(struct rpc_wire *w, const char *address, const char *region,
                             struct rpc_call *call, rpc_answered_cb cb, void *ctx);
/* A connection carries a limited number of calls. Blocking queries and streams leave room for short
 * calls, and those leave room for a node's heartbeats and for rpc_wire_ask(). */
bool rpc_peer_has_room(const struct rpc_peer *p, const struct rpc_call *call);
/* Returns whether the call is large, and the connection already has more to send than the other end
 * accepts at a time. */
bool rpc_peer_is_backed_up(const struct rpc_peer *p, const struct rpc_call *call);
/* Returns a connection to the server for rpc_peer_ask(), and opens a further one if none has room
 * for the call. At the limit of connections it returns a full one. NULL: memory is short. */
struct rpc_peer *rpc_wire_connect(struct rpc_wire *w, const char *address, const char *region,
                                  const struct rpc_call *call);
/* To the other end of a connection. NULL: memory, or it is gone. */
struct rpc_ask *rpc_peer_ask(struct rpc_peer *p, struct rpc_call *call, rpc_answered_cb cb,
                             void *ctx);
/* A connection of its own to a server, for what `selector` stands for; may be written to at once.
 * NULL: memory. */
struct net_stream *rpc_wire_dial(struct rpc_wire *w, const char *address, const char *region,
                                 enum net_selector selector);
/* Closes the connections to a server of this region. Calls in progress fail, and the next one dials
 * again. */
void rpc_wire_hang_up(struct rpc_wire *w, const char *address);
/* No callback follows; the other side is told that nobody waits. */
void rpc_ask_cancel(struct rpc_ask *a);

/* ---- who calls ---- */

/* The other end may pass for a server of the region: it has the certificate, or none is wanted.
 * NULL: it may not. */
bool rpc_wire_is_server(const struct rpc_wire *w, const struct net_peer *peer, const char *region);

/* Stricter, for what nobody else may see: where there is TLS, only the certificate counts. */
bool rpc_wire_proves_server(const struct rpc_wire *w, const struct net_peer *peer,
                            const char *region);
/* Who answers there, on a connection that rpc_wire_ask() has made for this region; NULL: there is
 * none now. */
const struct net_peer *rpc_wire_peer_at(const struct rpc_wire *w, const char *address);

struct rpc_peer *rpc_peer_ref(struct rpc_peer *p); /* NULL allowed in all four */
struct rpc_peer *rpc_peer_unref(struct rpc_peer *p);
bool rpc_peer_alive(const struct rpc_peer *p);
const struct net_peer *rpc_peer_net(const struct rpc_peer *p); /* NULL once it is gone */
