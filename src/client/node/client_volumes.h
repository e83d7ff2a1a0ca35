// SPDX-License-Identifier: Apache-2.0
/* Connects the volume manager (client/volume/volume_manager.h) to the node's allocations. It runs
 * on the event loop. */
#pragma once
#include "client/node/client_internal.h"

/* Creates c->volumes. Returns false if memory is short. */
bool client_volumes_new(struct client *c);
void client_volumes_free(struct client *c);

/* Creates the volume manager. */
int client_volumes_create(struct client *c, struct err *err);
/* Returns -EBUSY if an allocation on this node uses the volume. After a restore or a loss of their
 * state, the servers may not know that allocation. */
int client_volume_check_unused(struct client *c, const struct uuid *id, struct err *err);
/* Wakes the tasks that wait for the volumes of an allocation that may just have ended. */
void client_volumes_alloc_ended(struct alloc_runner *ar);
