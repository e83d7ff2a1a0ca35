// SPDX-License-Identifier: Apache-2.0
/* Implements the service provider "consul" (client/service/alloc_services.h), which registers the
 * services of allocations with the node's Consul agent. client_peers.c creates it and detects
 * whether Consul is present. It runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->consul and c->env.consul, unless no Consul address is configured. `reprobe` is called
 * when Consul has stopped or begun to respond. Returns 0 or -ENOMEM. */
int client_consul_create(struct client *c, void (*reprobe)(struct client *c));
void client_consul_free(struct client *c);
/* Sets whether the node has Consul. If not, the checks of Consul services are skipped. */
void client_consul_set_present(struct client *c, bool is_present);
/* Starts synchronizing with Consul once the previous agent's units are known. Call this after each
 * deferred pass (client/alloc/alloc_runner.h). */
void client_consul_pass_done(struct client *c);
