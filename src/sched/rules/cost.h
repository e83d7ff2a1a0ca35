// SPDX-License-Identifier: Apache-2.0
/* Defines the limits (base/budget.h) on the work and memory for scheduling one job. One thread
 * places the allocations of all namespaces, so an expensive job must not occupy it. Work is limited
 * for each call into the scheduler, and memory for each evaluation. */
#pragma once
#include "model/constraint.h"

/* Returns the budget for one call that examines `n_nodes` nodes and has `n_allocs` allocations to
 * handle. Everything in the evaluation's arena counts, including the results of earlier calls. */
static inline struct budget sched_budget(size_t n_nodes, size_t n_allocs, const struct arena *a)
{
    enum { BASE_BYTES = 512 << 20, BYTES_PER_ALLOC = 1024 };
    const struct budget_limits limits = {"scheduling the job",
                                         .steps = constraint_budget(n_nodes).max.steps,
                                         .bytes = BASE_BYTES + BYTES_PER_ALLOC * n_allocs};
    struct budget b = budget_make(limits, a);
    b.arena_base = 0;
    return b;
}
