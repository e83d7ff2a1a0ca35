// SPDX-License-Identifier: Apache-2.0
/* Tracks the allocation networks that could not be removed. Their host ports may still be mapped,
 * so those are denied to other namespaces. An entry outlives its allocation's runner. The
 * allocation's record stays, so a restarted agent tries the removal again.
 *
 * `stale` is always an initialized list, normally allocs.stale_networks, and owns its entries. Use
 * it on the event loop. */
#pragma once
#include "client/env/network.h"

/* Adds an entry with the allocation's ports, unless it has one. Returns 0 or -ENOMEM. */
int stale_networks_add(struct list *stale, const struct client_config *cf,
                       const struct allocation *alloc);
void stale_networks_remove(struct list *stale, const struct uuid *alloc);
/* Removes all entries except those of `allocs`. */
void stale_networks_retain(struct list *stale, const struct uuids *allocs);
/* Returns the allocation's namespace, or NULL if it has no entry. */
const char *stale_networks_namespace(const struct list *stale, const struct uuid *alloc);
/* Returns a port in `sorted` (see network_ports_sort()) that a stale network of another namespace
 * holds, or 0. */
int64_t stale_networks_find_port(const struct list *stale, const char *ns,
                                 const struct objs *sorted);
