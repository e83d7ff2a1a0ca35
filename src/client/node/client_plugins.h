// SPDX-License-Identifier: Apache-2.0
/* Finds the secret provider plugins on this node, and provides their node attributes. It runs on
 * the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* These three fingerprint the secret provider plugins. `changed` is called when
 * their attributes change. client_plugins_add() returns 0 or -ENOMEM. */
void client_plugins_start(struct client *c, void (*changed)(struct client *c));
void client_plugins_end(struct client *c);
int client_plugins_add(const struct client *c, struct arena *a, struct smap *attributes);
