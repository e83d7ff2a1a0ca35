// SPDX-License-Identifier: Apache-2.0
/* Authenticates client nodes and renews their identities. A node presents either its secret ID or a
 * node identity, which is a JWT that the region's servers have signed.
 * Any thread may call these functions. */
#pragma once
#include "server/server_internal.h"

/* Returns whether the call carries a signed token, from these servers or Nomad's, rather than a
 * secret ID. */
bool node_sends_identity(const struct rpc_call *call);
/* Returns whether the node may register as it describes itself. A node that is new, or that changes
 * its name or pool, may need an introduction token (node_claims.h). If this returns false, the call
 * has failed. */
bool server_accepts_node(struct server *s, struct rpc_call *call, const struct snap *snap,
                         const struct node *n);
/* Returns whether the node, as `n` describes it, should get a new credential. */
bool node_needs_credential(struct server *s, struct rpc_call *call, const struct snap *snap,
                           const struct node *n);
/* Returns the credential that the node should use from now on, or NULL if it should keep its
 * secret. This signs a token, so handlers use identity_queue.h instead. */
const char *server_node_identity(struct server *s, struct rpc_call *call, const struct snap *snap,
                                 const struct node *n);

/* Returns whether the call carries the node's secret or identity. A call without a token is
 * accepted if legacy_clients is set, because old agents send none. */
bool server_is_node(struct server *s, struct rpc_call *call, const struct node *n);
