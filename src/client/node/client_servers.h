// SPDX-License-Identifier: Apache-2.0
/* Registers the node with the servers and keeps it alive with heartbeats. At most one of these
 * calls is in flight, so they arrive in order. It runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->servers. Returns false if memory is short. */
bool client_servers_new(struct client *c);

/* Registers the node and starts the heartbeats. */
void client_servers_start(struct client *c);
/* Returns the delay before a failed call is retried. It grows and has jitter, so that clients do
 * not overload a server that comes back. */
uint64_t client_retry_ms(struct client *c);
/* Sends the changed node to the servers at once. */
void client_register_again(struct client *c);
void client_on_heartbeat_timer(void *user);
/* Returns whether the node is registered and its last heartbeat has succeeded. */
bool client_has_servers(const struct client *c);
