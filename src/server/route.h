// SPDX-License-Identifier: Apache-2.0
/* Decides who handles a call that has reached this server: the server itself, the leader, another
 * region or a client. It tracks the connection that each client keeps to this server.
 * server_route() in server.h installs it. */
#pragma once
#include "server/server_internal.h"

/* The client agent keeps a connection to this server, or is this process. */
bool server_has_node(struct server *s, const struct uuid *id);
/* Returns whether a node presents its own proxy token (server/access/proxy_token.h) over its
 * connection.
 */
bool server_is_proxy_check(struct server *s, struct rpc_call *call);
/* Forgets over which connections client agents are reached. */
void server_forget_nodes(struct server *s);

/* Allocates the state that the server keeps for this module. Returns NULL without memory. */
struct routing *routing_new(struct arena *a);
