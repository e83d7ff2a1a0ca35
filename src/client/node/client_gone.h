// SPDX-License-Identifier: Apache-2.0
/* Remembers the allocations that this node has garbage-collected while the servers still list them,
 * so that client_poll.c does not fetch them again at every poll. Each entry holds the allocation's
 * alloc_modify_index; the allocation is fetched again only once the servers list a higher one. It
 * runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->gone. Returns false if memory is short. */
bool client_gone_new(struct client *c);
void client_gone_free(struct client *c);

/* Remembers an allocation. `index` is its alloc_modify_index. */
void client_gone_add(struct client *c, const struct uuid *id, uint64_t index);
/* Returns the remembered alloc_modify_index, or 0 if the allocation has no entry. */
uint64_t client_gone_index(const struct client *c, const struct uuid *id);
/* Forgets the allocations whose IDs are not keys of `listed`, the servers' latest list. If `listed`
 * is NULL, it forgets all of them. */
void client_gone_keep(struct client *c, const struct imap *listed);
