// SPDX-License-Identifier: Apache-2.0
/* Registers the services of allocations with the node's Consul agent. It runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates the Consul service provider. It calls `reprobe` when Consul has stopped
 * or begun to respond. */
int client_consul_create(struct client *c, void (*reprobe)(struct client *c));
void client_consul_free(struct client *c);
/* Sets whether the node has Consul. If not, the checks of Consul services are skipped. */
void client_consul_set_present(struct client *c, bool is_present);
/* Call this after each deferred pass. */
void client_consul_pass_done(struct client *c);
