// SPDX-License-Identifier: Apache-2.0
/* Chooses the server that receives the client's calls, and fails over to the next one. It runs on
 * the event loop. */
#pragma once
#include "client/node/client_internal.h"
#include "rpc/messages_node.h"

/* Creates c->route. Returns false if memory is short. */
bool client_route_new(struct client *c);
void client_route_free(struct client *c);

/* Installs the router that forwards RPC calls to a server. Does nothing if the agent is a server
 * itself. Returns 0 or -ENOMEM. */
int client_route(struct client *c, struct err *err);
/* Call this before each call to the servers. It starts a timeout for a heartbeat or registration.
 * If that expires, the client closes its connections to the server, and all calls move to the next
 * server. */
void client_route_sent(struct client *c, const struct rpc_call *call);
/* Call this when a call has ended. It stops the call's timeout. */
void client_route_responded(struct client *c, const struct rpc_call *call);
/* Updates the list of known servers from the response to a heartbeat. */
void client_learn_servers(struct client *c, const struct node_update_reply *reply);
