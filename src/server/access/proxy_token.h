// SPDX-License-Identifier: Apache-2.0
/* Creates and verifies proxy tokens, which replace the caller's token in calls that a server
 * forwards to a node. The server authorizes the call itself and withholds the real token, because
 * root on the node could use it to act as the caller.
 *
 * Our clients trust the calls of their servers, but Nomad's clients check each token with
 * ACL.WhoAmI. That method reports full permissions for a proxy token, but only over the node's own
 * connection, so the token is useless on another node. The normal authorization check never accepts
 * it. */
#pragma once
#include "rpc/rpc.h"

struct server;

/* Returns the token to send to the node with this call, in the call's arena, or NULL. */
const char *proxy_token_for(struct server *s, struct rpc_call *call, const struct uuid *node_id);

/* Returns whether the call carries the proxy token of a node, and writes that node's ID. */
bool proxy_token_verify(struct server *s, struct rpc_call *call, struct uuid *ret_node_id);
