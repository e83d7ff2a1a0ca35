// SPDX-License-Identifier: Apache-2.0
/* Fingerprints the node's Consul agent and Vault clusters, called "peers" here, and provides their
 * node attributes and metrics. The last known attributes are stored on disk and stay in effect
 * while a peer is unreachable. It runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->peers and the HTTP clients for Consul and for each vault_config in `vaults`. `changed`
 * is called when a peer's attributes change. Returns 0 or -ENOMEM. */
int client_peers_create(struct client *c, const struct objs *vaults,
                        void (*changed)(struct client *c));
/* Starts probing each peer periodically. */
void client_peers_start(struct client *c);
void client_peers_free(struct client *c);
/* Adds the peers' node attributes, such as "consul.version", copied to `a`. Returns 0 or
 * -ENOMEM. */
int client_peers_add(const struct client *c, struct arena *a, struct smap *attributes);
/* Passes the gauges nomad.client.consul.up and nomad.client.vault.up to `cb`. */
void client_peers_metrics(const struct client *c, metric_cb cb, void *ctx);
