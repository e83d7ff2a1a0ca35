// SPDX-License-Identifier: Apache-2.0
/* Looks up the host volumes that this node advertises, both static and dynamic, and applies the
 * configuration of the static ones. Use it only on the event loop. */
#pragma once
#include "client/env/env.h"

/* Returns the volume with the name that a job gives as `source`, or NULL. The result is valid until
 * the node is fingerprinted again. */
const struct host_volume *client_volume_find(const struct client_env *env, const char *name);

/* Replaces `env->config.volumes` with a copy of `from`, and `*arena` with the arena that owns the
 * copy. On -ENOMEM nothing changes. */
int volumes_configure(struct client_env *env, struct arena **arena, const struct omap *from);

/* Works like client_volume_find(), by the ID of a dynamic volume. */
const struct host_volume *client_volume_of_id(const struct client_env *env, const struct uuid *id);

/* Adds the static volumes whose directories are not missing to a node. Returns 0 or -ENOMEM. */
int volumes_add_configured(const struct client_env *env, struct arena *a, struct node *n);

/* Returns the volume's path in the form that volume_open() takes, or NULL if memory is short. */
const char *client_volume_source(const struct client_env *env, struct arena *a,
                                 const struct host_volume *v);
