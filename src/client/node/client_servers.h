// SPDX-License-Identifier: Apache-2.0
/* Registers the node with the servers (Node.Register) and keeps it alive with heartbeats
 * (Node.UpdateStatus). At most one registration or heartbeat is in flight at a time, so the servers
 * cannot apply them out of order. It runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->servers. Returns false if memory is short. */
bool client_servers_new(struct client *c);

/* Registers the node and starts the heartbeats. */
void client_servers_start(struct client *c);
/* Counts a failed call to the servers and returns the delay before its retry. The delay grows until
 * the next successful heartbeat and has jitter, so that clients do not overload a server that comes
 * back. */
uint64_t client_retry_ms(struct client *c);
/* Registers the node again as soon as possible. Call it when c->env.node has changed. */
void client_register_again(struct client *c);
/* Applies the stop_on_client_after of allocations that have just arrived. */
void client_adapt_heartbeats(struct client *c);
/* The timer callback: sends a heartbeat, or a registration if one is due. `user` is the client. */
void client_on_heartbeat_timer(void *user);
