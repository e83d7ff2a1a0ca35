// SPDX-License-Identifier: Apache-2.0
/* Remembers the allocations that this node has garbage-collected while the servers still list them.
 * It runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->gone. Returns false if memory is short. */
bool client_gone_new(struct client *c);
void client_gone_free(struct client *c);

/* These three remember the allocations that have been removed here, so that they are not fetched
 * again up to `index`. client_gone_index() returns 0 for any other.
 * client_gone_keep() retains only those in `listed`, or none if it is NULL. */
void client_gone_add(struct client *c, const struct uuid *id, uint64_t index);
uint64_t client_gone_index(const struct client *c, const struct uuid *id);
void client_gone_keep(struct client *c, const struct imap *listed);
