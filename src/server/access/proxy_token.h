// SPDX-License-Identifier: Apache-2.0
/* A server checks a call before it forwards it to a node, and it keeps the caller's token, with
 * which root on that node could act as the caller.
 *
 * Our client agents trust the calls of their servers. Nomad's check each token again with
 * ACL.WhoAmI, so a forwarded call carries a proxy token instead. The gate does not accept that
 * token. ACL.WhoAmI reports full rights for it, but only over the node's own connection, so it is
 * of no use at another node. */
#pragma once
#include "rpc/rpc.h"

struct server;

/* Returns the token to send to the node with this call, in the call's arena, or NULL. */
const char *proxy_token_for(struct server *s, struct rpc_call *call, const struct uuid *node_id);

/* Returns whether the call carries the proxy token of a node, and writes that node's ID. */
bool proxy_token_verify(struct server *s, struct rpc_call *call, struct uuid *ret_node_id);
