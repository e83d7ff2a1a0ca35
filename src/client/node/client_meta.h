// SPDX-License-Identifier: Apache-2.0
/* Manages the node's dynamic metadata, which `nomad node meta apply` sets. It is stored in the
 * state directory, and merged with the configured metadata into facts.meta. It runs on the event
 * loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->meta. Returns false if memory is short. */
bool client_meta_new(struct client *c);
void client_meta_free(struct client *c);

/* Loads the node's dynamic metadata. */
int client_meta_load(struct client *c, struct err *err);
/* Applies the `dynamic` metadata over the configured `fixed`. It is pure. */
int client_meta_merge(struct arena *a, const struct smap *fixed, struct val dynamic,
                      struct smap *ret);
