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

/* Additional requirements that a drain has for a volume's new node. */
struct volume_needs {
    struct objs companions; /* Volumes that must get the same node. */
    struct feasible *user;  /* The constraints of the group that waits for the volume, or NULL. */
    bool (*has_capacity)(const void *ctx, const struct node *n);
    const void *ctx;
};

/* Assigns a node to the volume, unless it names one. The node with the most free disk space wins
 * among those that have the plugin, meet the constraints and have no volume of that name. `needs`
 * may be NULL. On the event loop, pass NULL as `budget` to get a small work limit. Returns 0,
 * -EINVAL with a message, or -ENOMEM. */
int volume_place(struct arena *a, const struct snap *snap, struct volume *v,
                 const struct volume_needs *needs, struct budget *budget, struct err *err);
/* Checks that the node may get another volume of the namespace, after `pending` that are not stored
 * yet. Returns 0 or -EINVAL. */
int volume_check_count(const struct snap *snap, const struct uuid *node, const char *ns,
                       size_t pending, struct err *err);
