// SPDX-License-Identifier: Apache-2.0
/* Measures the node's dynamic host volumes and reports their sizes as node attributes
 * (model/volume_size.h), so that a drain chooses a target with enough disk space. It measures
 * periodically, and at once when a blocking query shows that a drain has begun. A node without
 * such volumes neither measures nor queries. The functions run on the event loop, and the
 * measurement runs on a thread of its own. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->volume_sizes. Returns false if memory is short. */
bool client_volume_sizes_new(struct client *c);
void client_volume_sizes_free(struct client *c);
/* Calls `measured` after each measurement. Call this before the functions below. */
void client_volume_sizes_subscribe(struct client *c, void (*measured)(struct client *c));

/* Starts the periodic measurements unless they run. Call it when the volumes have changed. */
void client_volume_sizes_start(struct client *c);
/* Measures now, and checks again which file system holds the volumes. */
void client_volume_sizes_refresh(struct client *c);
/* Adds the attributes to a node that has its volumes already. Returns 0 or -ENOMEM. */
int client_volume_sizes_add(struct client *c, struct arena *a, struct node *n);
