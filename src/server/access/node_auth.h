// SPDX-License-Identifier: Apache-2.0
/* How a node proves to this server which one it is: by its secret, or by an identity that the
 * region's servers have signed for it. Any thread. */
#pragma once
#include "server/server_internal.h"

struct node_auth_cache;

/* It shows something that was signed, here or by servers of Nomad, and not its secret. */
bool node_shows_identity(const struct rpc_call *call);
/* Returns whether the node may register as it describes itself. A new node, and one that changes
 * its name or pool, may need an introduction. If this returns false, the call has failed. */
bool server_welcomes_node(struct server *s, struct rpc_call *call, const struct snap *snap,
                          const struct node *n);
/* What it is to show from now on; NULL: what it does. `anyway`: also if that is good for long. */
const char *server_node_identity(struct server *s, struct rpc_call *call, const struct snap *snap,
                                 const struct node *n, bool anyway);

/* access/node_auth.c. The call carries the node's secret or its identity, or comes from an agent
 * too old to send one and such are let in. */
bool server_is_node(struct server *s, struct rpc_call *call, const struct node *n);
/* Frees the cached identities. The cache itself belongs to the arena. */
void node_auth_cache_clear(struct node_auth_cache *c);

/* Allocates the state that the server keeps for this module. Returns NULL without memory. */
struct node_auth_cache *node_auth_cache_new(struct arena *a);
