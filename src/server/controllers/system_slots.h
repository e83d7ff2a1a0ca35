// SPDX-License-Identifier: Apache-2.0
/* Computes an upper bound for the number of allocations ("slots") that a system job can have on the
 * current nodes. The deployment controller uses it to detect a target that has become unreachable.
 * Free capacity is ignored, and each distinct_property is counted separately. The function is
 * pure. */
#pragma once
#include "base/budget.h"
#include "state/state.h"

/* Returns 1 if the group has fewer than `wanted` slots, 0 if it has enough, or -ENOMEM. `allocs`
 * are the group's allocations. Returns 0 if the work limit `budget` is exhausted. */
int system_slots_too_few(const struct snap *snap, const struct deployment *d, const struct job *j,
                         const struct task_group *g, struct objs allocs, int64_t wanted,
                         struct budget *budget);
