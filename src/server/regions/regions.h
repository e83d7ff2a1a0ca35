// SPDX-License-Identifier: Apache-2.0
/* The servers of all regions, as gossip knows them. Those of this server's own region are pointed
 * out to peers.h, which asks them who they are; to those of others, calls are sent on. Loop only.
 */
#pragma once
#include "gossip/gossip.h"
#include "server/membership/peers.h"

struct server;
struct regions;

/* Without gossip in the server's options: nothing, and the server knows its own region only. */
int regions_start(struct server *s, struct err *err);
void regions_stop(struct server *s);
/* Tells all that this server goes for good. False: there is no gossip, and left is not called. */
bool regions_leave(struct server *s, void (*left)(void *ctx), void *ctx);

/* "host:port" of some server there that is alive, another one each time; NULL: none is. Until the
 * next call. */
const char *regions_server(struct regions *r, const char *region);
/* Their names, sorted. -ENOMEM. */
int regions_all(const struct server *s, struct arena *a, struct strs *ret);
/* Adds the other regions that copy from this one, and those that do not say from where they copy. A
 * region counts until all its servers have left. Returns 0 or -ENOMEM. */
int regions_copying(const struct server *s, struct arena *a, struct strs *ret);
/* Everybody gossip knows; NULL without gossip. */
const struct pool *regions_pool(const struct server *s);
struct gossip *regions_gossip(const struct server *s);
/* "host:port" where this server gossips; NULL: it does not. */
const char *regions_address(const struct server *s);

/* What a server says of itself in gossip, and `server members` shows. -ENOMEM. */
int regions_tags(struct arena *a, const struct server_intro *i, struct smap *ret);

/* Joins who is at "host" or "host:port": by gossip, unless the port is that of RPC, and if nobody
 * gossips there by asking over RPC, unless the port is that of gossip. Like peers_join(). */
int regions_join(struct server *s, const char *address, peers_joined_cb cb, void *ctx);
/* An address of the configuration with a port that may be for gossip: it is tried so first. */
bool regions_first(const struct server *s, const char *address);
