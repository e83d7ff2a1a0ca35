// SPDX-License-Identifier: Apache-2.0
/* Decides which running allocations may stay when a job gains a distinct_hosts or distinct_property
 * constraint. Allocations that the update does not affect are counted first. Each of the others
 * stays only if it still satisfies the constraints. */
#include "model/migration.h"
#include "sched/rules/distinct.h"
#include "sched/reconcile/reconcile_impl.h"

/* Returns whether one more allocation on the node satisfies all constraints of the group. */
static bool check_node(struct reconciler *r, const struct task_group *g, const struct node *n,
                       bool counts)
{
    const struct feasible *f = check_oom(r, group_checker(r, g));
    return f && distinct_count(&r->taken, f, n, counts) > 0;
}

/* On a node that may not be used, a system job's allocation stays as it is. */
static bool is_out_of_reach(const struct reconciler *r, const struct allocation *x,
                            const struct node *n)
{
    bool moves = alloc_should_migrate(x);
    return is_everywhere(r) && !node_is_ready(n) && !node_is_lost(n) && !moves;
}

static int compare_groups(const void *left, const void *right)
{
    const struct allocation *a = *(void *const *)left, *b = *(void *const *)right;
    return strcmp(nonull(a->task_group), nonull(b->task_group));
}

/* This goes group by group, because only one group's constraints are compiled at a time. */
static void count_unchanged(struct reconciler *r)
{
    void **sorted =
        check_oom(r, arena_memdup(r->a, r->allocs.items, r->allocs.n * sizeof(*sorted)));
    if (sorted)
        qsort(sorted, r->allocs.n, sizeof(*sorted), compare_groups);
    for (size_t i = 0; i < r->allocs.n && !has_aborted(r); i++) {
        const struct allocation *x = sorted[i];
        const struct task_group *g = job_find_group(r->in->job, x->task_group);
        const struct node *n = alloc_terminal(x) ? NULL : node_of(r, x);
        if (g && n && (update_class(r, g, x) == 0 || is_out_of_reach(r, x, n)))
            check_node(r, g, n, true);
    }
    r->taken_known = true;
}

bool keep_distinct(struct reconciler *r, const struct task_group *g, const struct allocation *x)
{
    const struct node *n = node_of(r, x);
    if (!r->taken_known)
        count_unchanged(r);
    return n && check_node(r, g, n, false) && check_node(r, g, n, true);
}
