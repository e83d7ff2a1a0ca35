// SPDX-License-Identifier: Apache-2.0
/* Chooses the server that receives the client's calls, and fails over to the next one. It runs on
 * the event loop. */
#pragma once
#include "client/node/client_internal.h"
#include "rpc/messages_node.h"

/* Creates c->route. Returns false if memory is short. */
bool client_route_new(struct client *c);
void client_route_free(struct client *c);

/* Sets up the forwarding of RPC calls for an agent that is not a server. */
int client_route(struct client *c, struct err *err);
/* Call these two before and after every call to the servers. If a heartbeat gets no response, the
 * client closes its connections to that server, and all calls move to the next one. */
void client_route_sent(struct client *c, const struct rpc_call *call);
void client_route_responded(struct client *c, const struct rpc_call *call);
void client_learn_servers(struct client *c, const struct node_update_reply *reply);
