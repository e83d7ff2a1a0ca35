// SPDX-License-Identifier: Apache-2.0
/* The other servers of the region, without gossip: each asks the others who they are, at addresses
 * from the configuration, from the log and from each other. Loop only. */
#pragma once
#include "net/net.h"
#include "rpc/messages.h"
#include "rpc/messages_cluster.h"
#include "rpc/wire.h"
#include "server/controllers/env.h"

struct peers;

struct peers_options {
    struct server_env *env;
    struct net *net;
    struct rpc_wire *wire;
    struct rpc_table *rpc;
    const char *region;
    /* What this server says of itself now, in `a`. NULL: memory. */
    struct server_intro *(*self)(void *ctx, struct arena *a);
    /* After each look at the others. */
    void (*looked)(void *ctx);
    void *ctx;
};

/* What another server said when it was asked last, at the address it wants to be asked at. */
struct peer {
    const struct server_intro *said; /* valid until the loop goes on */
    nsec_t heard;                    /* monotonic: when that question was sent */
    bool is_pruned; /* An operator has removed it from the list of members since then. */
};

struct peers *peers_new(const struct peers_options *o); /* NULL: memory */
struct peers *peers_free(struct peers *p);              /* accepts NULL; returns NULL */
/* Asks there for ever; "host" or "host:port", a name stands for all its addresses. */
int peers_add(struct peers *p, const char *address);
/* The same where it is not known what listens there, at "host:port", as long as `wanted`. */
void peers_guess(struct peers *p, const char *address, bool wanted);
/* The last question there was answered by a server of this region. */
bool peers_answers(const struct peers *p, const char *address);
/* Somebody may be there, at "host:port". */
void peers_hint(struct peers *p, const char *address);
/* Asks there once and says what came of it: NULL when a server of the region was reached. */
typedef void (*peers_joined_cb)(void *ctx, const char *address, const char *why);
int peers_join(struct peers *p, const char *address, peers_joined_cb cb, void *ctx);
/* The others, each once. */
size_t peers_all(const struct peers *p, struct peer *ret, size_t max);
/* It has taken that KEK, which it says itself the next time it is asked. */
void peers_note_key(struct peers *p, const struct uuid *id, const struct uuid *outer_key);
void peers_note_leaving(struct peers *p, const struct uuid *id);
void peers_note_pruned(struct peers *p, const struct uuid *id);
/* Server.Hello. */
void peers_take_hello(struct peers *p, struct rpc_call *call);
