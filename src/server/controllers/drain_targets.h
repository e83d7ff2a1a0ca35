// SPDX-License-Identifier: Apache-2.0
/* Chooses the new nodes of the volumes that leave one drained node. For each volume, call
 * drain_targets_find_set() and then drain_targets_choose(); call drain_targets_clear() at the end.
 * All volumes of a move set (drain_set.h) get the same node. These functions are pure. */
#pragma once
#include "base/err.h"
#include "server/controllers/drain_set.h"

/* The caller sets the first four fields and zeroes the rest. */
struct drain_targets {
    struct arena *a;
    const struct snap *snap;
    const struct node *from;
    bool reserves; /* Each choice reduces the capacity that is left for the next set. */

    bool has_read_moves;
    struct map underway; /* The volumes that are leaving, by name. */
    struct map sets;     /* The move sets, by volume name. */
    struct objs all_sets;
    struct map claims; /* The capacity that the sets need on their targets, by node ID. */
    /* Work limits by namespace. Volumes over the limit move after the others. */
    struct map budgets;
};

/* Finds the move set of `v`. `user` is the allocation that waits for the volume, or NULL. *ret is
 * valid as long as the arena is. Returns 0, -EINVAL with a message, or -ENOMEM. */
int drain_targets_find_set(struct drain_targets *t, const struct volume *v,
                           const struct allocation *user, struct err *err, struct move_set **ret);
/* Changes the node of `v` to one, other than `avoid`, that suits its move set and the replacement
 * of `user`. Returns 0, -EINVAL with a message, or -ENOMEM. */
int drain_targets_choose(struct drain_targets *t, struct move_set *p, struct volume *v,
                         const struct allocation *user, const struct uuid *avoid, struct err *err);
void drain_targets_clear(struct drain_targets *t);
