// SPDX-License-Identifier: Apache-2.0
/* The provider "nomad": it keeps this node's services registered with the servers. */
#pragma once
#include "client/service/alloc_services.h"

struct registry;

/* Nothing is sent before registry_resume(). Returns NULL when memory is short. */
struct registry *registry_new(struct allocs *allocs);
/* The calls to the servers must have been dropped. Accepts NULL and returns NULL. */
struct registry *registry_free(struct registry *r);
struct service_provider *registry_provider(struct registry *r);

/* The node is not registered, so the servers would refuse its services. */
void registry_pause(struct registry *r);
/* Sends everything again, because the servers may have lost it or restored an older state. */
void registry_resume(struct registry *r);
/* The allocation is about to be freed. */
void registry_forget(struct registry *r, const struct alloc_runner *ar);
/* Lists the IDs whose deregistration the servers have not confirmed, for the allocation's record.
 * Returns 0 or -ENOMEM. */
int registry_list_dropped(const struct registry *r, const struct alloc_runner *ar, struct arena *a,
                          struct strs *ret);
