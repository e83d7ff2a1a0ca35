// SPDX-License-Identifier: Apache-2.0
/* Sets up the node's host volumes, and tells the volume manager (client/volume/volume_manager.h)
 * which allocations use them. It runs on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->volumes. Returns false if memory is short. */
bool client_volumes_new(struct client *c);
void client_volumes_free(struct client *c);

/* Applies the configuration of the static volumes, and creates the manager, c->env.volumes. */
int client_volumes_create(struct client *c, struct err *err);
/* Returns -EBUSY if an allocation on this node uses the volume. After a restore or a loss of their
 * state, the servers may not know that allocation. */
int client_volume_check_unused(struct client *c, const struct uuid *id, struct err *err);
/* Call this when an allocation may just have ended. If the servers have forgotten it, other tasks
 * may be waiting for its volumes, and are woken. */
void client_volumes_alloc_ended(struct alloc_runner *ar);
