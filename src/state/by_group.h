// SPDX-License-Identifier: Apache-2.0
/* This module sorts the allocations of one job by task group. Code that looks at every group uses
 * it, because a pass over all allocations for each of 10,000 groups would take seconds. */
#pragma once
#include "base/hash.h"
#include "state/state.h"

/* Consumes an iterator over allocations and fills `ret` with one list per group name. The lists are
 * allocated in `a` and keep the iterator's order; the caller frees the map. Returns 0 or
 * -ENOMEM. */
int allocs_by_group(struct state_iter *it, struct arena *a, struct map *ret);
/* Returns an empty list for a group without allocations. */
struct objs allocs_of_group(const struct map *by_group, const char *group);
