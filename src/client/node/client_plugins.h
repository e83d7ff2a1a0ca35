// SPDX-License-Identifier: Apache-2.0
/* Fingerprints this node's secret provider plugins (client/template/plugin.h), so that the node can
 * advertise them in its attributes. It runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->plugins and starts scanning the plugin directory once a minute. `changed` is called
 * when the attributes may have changed. */
void client_plugins_start(struct client *c, void (*changed)(struct client *c));
/* Stops the scans and frees c->plugins. */
void client_plugins_end(struct client *c);
/* Adds "plugins.secrets.NAME.version" for each plugin, and for the built-in providers "nomad" and
 * "vault". Returns 0 or -ENOMEM. */
int client_plugins_add(const struct client *c, struct arena *a, struct smap *attributes);
