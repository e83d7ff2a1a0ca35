// SPDX-License-Identifier: Apache-2.0
/* The volumes of this node. */
#pragma once
#include "client/env/env.h"

/* By the name that jobs call `source`: configured here or made here alike, as the node tells the
 * servers of them. Borrowed until the node is looked at again; NULL: it has none of that name. */
const struct host_volume *client_volume_find(const struct client_env *env, const char *name);

/* env.config.volumes are these from now on, and `arena` has them. -ENOMEM: they are not. */
int volumes_configure(struct client_env *env, struct arena **arena, const struct omap *from);

/* The same by the ID that the servers know. */
const struct host_volume *client_volume_of_id(const struct client_env *env, const struct uuid *id);

/* Those of the agent's configuration. -ENOMEM. */
int volumes_add_configured(const struct client_env *env, struct arena *a, struct node *n);

/* Its directory for volume_open(). NULL: memory. */
const char *client_volume_source(const struct client_env *env, struct arena *a,
                                 const struct host_volume *v);
