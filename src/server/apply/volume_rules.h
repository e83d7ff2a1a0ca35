// SPDX-License-Identifier: Apache-2.0
/* Validates dynamic host volumes and chooses their nodes, for the volume RPC methods and for
 * drains. The rules and error messages follow Nomad's. The functions are pure. */
#pragma once
#include "base/budget.h"
#include "base/err.h"
#include "state/state.h"

/* Validates a submitted volume. `old` is the volume that it updates, or NULL for a new one. Omitted
 * fields are filled in from `old` or from the defaults. Returns 0, -EINVAL with a message, or
 * -ENOMEM. */
int volume_check(struct arena *a, const struct snap *snap, struct volume *v,
                 const struct volume *old, struct err *err);

/* Assigns a node to the volume, unless it names one. The node with the most free disk space wins
 * among those that have the plugin, meet the constraints and have no volume of that name. Returns
 * 0, -EINVAL with a message, or -ENOMEM. */
int volume_place(struct arena *a, const struct snap *snap, struct volume *v, struct err *err);
/* Appends the nodes to which all these volumes could move, by the same rules and with the best one
 * first. A node is left out if its disk is known to be too small for their data, after those of the
 * `moves` that are under way. The results are those of volume_place(). */
int volume_find_nodes(struct arena *a, const struct snap *snap, struct objs volumes,
                      struct uuids avoided, struct objs moves, struct budget *budget,
                      struct err *err, struct objs *ret);

/* Checks that the node may get another volume of the namespace, after `pending` that are not stored
 * yet. Returns 0 or -EINVAL. */
int volume_check_count(const struct snap *snap, const struct uuid *node, const char *ns,
                       size_t pending, struct err *err);
