// SPDX-License-Identifier: Apache-2.0
/* The service provider "nomad" (see alloc_services.h). It keeps this node's services registered
 * with the servers, sends changes in batches and retries failures. The client owns one registry and
 * uses it on the event loop. */
#pragma once
#include "client/service/alloc_services.h"

struct registry;

/* Nothing is sent before registry_resume(). Returns NULL when memory is short. */
struct registry *registry_new(struct allocs *allocs);
/* The pending RPC calls must have been abandoned first. Accepts NULL and returns NULL. */
struct registry *registry_free(struct registry *r);
struct service_provider *registry_provider(struct registry *r);

/* Stops sending. Call it while the node is not registered, as the servers would refuse its
 * services. */
void registry_pause(struct registry *r);
/* Starts sending, and sends all services again because the servers may have lost them or restored
 * an older state. */
void registry_resume(struct registry *r);
/* Drops the references to an allocation. Call it before the runner is freed. */
void registry_forget(struct registry *r, const struct alloc_runner *ar);
/* Lists the IDs whose deregistration the servers have not confirmed, for the allocation's record.
 * Returns 0 or -ENOMEM. */
int registry_list_dropped(const struct registry *r, const struct alloc_runner *ar, struct arena *a,
                          struct strs *ret);
