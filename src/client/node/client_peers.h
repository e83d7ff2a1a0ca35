// SPDX-License-Identifier: Apache-2.0
/* Fingerprints the node's Consul and Vault, called peers here, and provides their node attributes
 * and metrics. It runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* `changed` is
 * called when their attributes change. Functions that return an int return 0 or -ENOMEM. */
int client_peers_create(struct client *c, const struct objs *vaults,
                        void (*changed)(struct client *c));
void client_peers_start(struct client *c);
void client_peers_free(struct client *c);
int client_peers_add(const struct client *c, struct arena *a, struct smap *attributes);
void client_peers_metrics(const struct client *c, metric_cb cb, void *ctx);
