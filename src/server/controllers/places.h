// SPDX-License-Identifier: Apache-2.0
/* How many allocations of a system job its nodes can have at most, with no regard to room. Of
 * several distinct properties each is counted alone. */
#pragma once
#include "base/budget.h"
#include "state/state.h"

/* 1: fewer of the group than the deployment wants. 0, -ENOMEM. `allocs` are the group's.
 * Beyond the budget there are assumed to be enough. */
int places_too_few(const struct snap *snap, const struct deployment *d, const struct job *j,
                   const struct task_group *g, struct objs allocs, int64_t wanted,
                   struct budget *budget);
