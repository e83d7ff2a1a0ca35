// SPDX-License-Identifier: Apache-2.0
/* The networks that could not be removed. Their ports may still be mapped, so no other namespace
 * gets those. An entry outlives its allocation's runner. A new agent tries the removal again,
 * because the allocation's record stays. */
#pragma once
#include "client/env/network.h"

/* `stale` is an initialized list in all of these. Returns 0 or -ENOMEM. */
int stale_networks_add(struct list *stale, const struct client_config *cf,
                       const struct allocation *alloc);
void stale_networks_remove(struct list *stale, const struct uuid *alloc);
/* Removes the entries of all allocations but these. */
void stale_networks_retain(struct list *stale, const struct uuids *allocs);
/* Returns the allocation's namespace, or NULL if it has no entry. */
const char *stale_networks_namespace(const struct list *stale, const struct uuid *alloc);
/* Returns one of the sorted ports that a network outside the namespace has, or 0. */
int64_t stale_networks_find_port(const struct list *stale, const char *ns,
                                 const struct objs *sorted);
