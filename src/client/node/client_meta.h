// SPDX-License-Identifier: Apache-2.0
/* Manages the node's dynamic metadata, which `nomad node meta apply` sets. It is stored in the
 * state directory, and merged with the configured metadata into facts.meta. It runs on the event
 * loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->meta. Returns false if memory is short. */
bool client_meta_new(struct client *c);
void client_meta_free(struct client *c);

/* Loads the dynamic metadata from the state directory, at startup. */
int client_meta_load(struct client *c, struct err *err);
/* Merges the configured metadata, `fixed`, and the map `dynamic` into `ret`. A dynamic value
 * overrides a configured one, and null removes the key. It is pure, and returns 0 or -ENOMEM. */
int client_meta_merge(struct arena *a, const struct smap *fixed, struct val dynamic,
                      struct smap *ret);
