// SPDX-License-Identifier: Apache-2.0
/* Counts allocations against distinct_hosts and distinct_property, without a ledger. */
#pragma once
#include "base/hash.h"
#include "sched/rules/feasible.h"

/* Returns whether the job, the group or one of its tasks has such a constraint. */
bool asks_distinct(const struct job *j, const struct task_group *g);

/* Counts `more` allocations of the group on the node, and returns how many the constraints allowed
 * there before that. A lack of memory is recorded in the group's budget. `counts` begins empty and
 * serves all groups of one job. The caller frees it with map_free_with_values(). */
int64_t distinct_count(struct map *counts, const struct feasible *f, const struct node *n,
                       int64_t more);
