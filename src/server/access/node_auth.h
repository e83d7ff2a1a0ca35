// SPDX-License-Identifier: Apache-2.0
/* How a node proves to this server which one it is: by its secret, or by an identity that the
 * region's servers have signed for it. Any thread. */
#pragma once
#include "server/server_internal.h"

/* It shows something that was signed, here or by servers of Nomad, and not its secret. */
bool node_shows_identity(const struct rpc_call *call);
/* Returns whether the node may register as it describes itself. A new node, and one that changes
 * its name or pool, may need an introduction. If this returns false, the call has failed. */
bool server_welcomes_node(struct server *s, struct rpc_call *call, const struct snap *snap,
                          const struct node *n);
/* What it is to show from now on; NULL: what it does. `anyway`: also if that is good for long. */
const char *server_node_identity(struct server *s, struct rpc_call *call, const struct snap *snap,
                                 const struct node *n, bool anyway);
