// SPDX-License-Identifier: Apache-2.0
/* The allocations that have to follow a volume to its new node: its users, and the users of every
 * other volume that those services mount. The drain moves a volume only to a node that suits them
 * all. That is an estimate, because the placer considers a node only once it has the volume. */
#pragma once
#include "base/budget.h"
#include "state/state.h"

struct volume_followers {
    struct objs all;
    struct strs fixed; /* They mount these volumes too, which do not move. */
    struct capacity needed;
};

/* `user` waits for the volume or runs with it. If it is NULL or stands for a job without an
 * allocation, there are no followers. Clear the result even after an error. Returns 0, -ENOMEM, or
 * the error of feasible_new(). */
int volume_followers_find(struct arena *a, const struct snap *snap, const struct volume *v,
                          const struct allocation *user, struct budget *budget,
                          struct volume_followers *ret);
/* Returns whether the node has the CPU, the memory, the static ports and the other volumes for
 * them, and whether their constraints allow it. The caller checks the constraints of `user`. */
bool volume_followers_fit(const struct snap *snap, const struct volume_followers *f,
                          const struct node *n);
void volume_followers_clear(struct volume_followers *f);
