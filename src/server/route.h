// SPDX-License-Identifier: Apache-2.0
/* Routes each RPC call that reaches this server: to the server itself, the leader, another region
 * or a client. The module also tracks the connection that each client keeps to this server.
 * server_route() in server.h installs the router. */
#pragma once
#include "server/server_internal.h"

/* Returns whether the client is connected to this server or runs in this process. */
bool server_has_node(struct server *s, const struct uuid *id);
/* Returns the size of the table of client connections, which may include some closed ones. */
size_t server_count_node_conns(const struct server *s);
/* Returns whether a node presents its own proxy token (server/access/proxy_token.h) over its
 * connection.
 */
bool server_is_proxy_check(struct server *s, struct rpc_call *call);
/* Clears the table of client connections. */
void server_forget_nodes(struct server *s);

/* Allocates this module's state in `a`. Returns NULL if out of memory. */
struct routing *routing_new(struct arena *a);
