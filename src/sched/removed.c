// SPDX-License-Identifier: Apache-2.0
/* Stops the allocations of groups that the job no longer has. An update that also adds a group may
 * be a renaming, so the safety rule applies to it: the old allocations run until the new group
 * serves. Only those that keep it from being placed stop earlier, max_parallel at a time. */
#include "model/moving.h"
#include "sched/feasible.h"
#include "sched/reconcile_impl.h"

int stop_needless(struct reconciler *r, const struct allocation *x, struct reconcile_group *out)
{
    /* A failed one that nobody replaced keeps its place; who runs the job again means a new one. */
    if (x->desired_status == ALLOC_RUN && x->client_status == ALLOC_FAILED)
        return add_stop(r, x, STOP_NOT_NEEDED, -1);
    if (alloc_terminal(x))
        return 0;
    out->updates.stop++;
    return node_lost(r, x) ? add_stop(r, x, STOP_LOST, ALLOC_LOST)
                           : add_stop(r, x, STOP_NOT_NEEDED, -1);
}

bool may_outlive_group(const struct reconciler *r, const struct allocation *x)
{
    return !alloc_terminal(x) && x->job && !node_lost(r, x) && !alloc_is_told_to_migrate(x) &&
           !alloc_is_canary(x);
}

static bool has_fixed_claims(const struct job *j, const struct task_group *g)
{
    OBJS_FOR (const struct network_resource, n, g->networks)
        if (n->reserved_ports.n)
            return true;
    OBJS_FOR (const struct task, t, g->tasks)
        if (t->resources && (t->resources->networks.n || t->resources->cores))
            return true;
    return g->volumes.n || asks_distinct(j, g);
}

/* Returns whether the new group could run on the allocation's node, but only in its place. */
static bool is_in_the_way(struct reconciler *r, const struct task_group *g,
                          const struct allocation *x)
{
    const struct node *n = r->in->node_cb(r->in->ctx, &x->node_id);
    const struct task_group *old = job_find_group(x->job, x->task_group);
    return node_is_ready(n) && job_targets(r->in->job, n) && group_fits(r, g, n) &&
           group_has_capacity(r, g, n, x) &&
           (!group_has_capacity(r, g, n, NULL) ||
            (has_fixed_claims(r->in->job, g) && old && has_fixed_claims(x->job, old)));
}

/* Returns the index of a group that was added after the allocation's version and does not serve
 * yet, or the number of groups. */
static size_t find_successor(const struct reconciler *r, const struct group_sets *sets,
                             const struct allocation *x)
{
    const struct objs *groups = &r->in->job->task_groups;
    size_t i = 0;
    while (i < groups->n &&
           (!sets[i].progress.is_unproven ||
            job_find_group(x->job, ((const struct task_group *)groups->items[i])->name)))
        i++;
    return i;
}

int stop_removed_groups(struct reconciler *r, struct group_sets *sets, const size_t *of,
                        size_t n_living)
{
    int64_t serving = 0;
    for (size_t i = 0; i < r->removed.n; i++)
        serving += standing_of(r, r->removed.items[i]) == STANDING_SERVING;
    for (size_t i = 0; r->out->n_groups > n_living && i < r->in->n_allocs; i++) {
        const struct allocation *x = r->in->allocs[i];
        if (of[i] < n_living)
            continue;
        if (!budget_step(&r->budget, n_living))
            return -E2BIG;
        const size_t next =
            n_living && may_outlive_group(r, x) ? find_successor(r, sets, x) : n_living;
        const bool serves = next < n_living && standing_of(r, x) == STANDING_SERVING;
        if (next < n_living) {
            const struct group_progress *p = &sets[next].progress;
            struct availability v = {.count = p->wanted, .serving = p->serving + serving};
            if (!p->lacks_places || !p->max_parallel ||
                !is_in_the_way(r, r->in->job->task_groups.items[next], x) ||
                (serves && !availability_take(&v, STANDING_SERVING, p->max_parallel)))
                continue;
        }
        serving -= serves;
        if (stop_needless(r, x, &r->out->groups[of[i]]) < 0)
            return -ENOMEM;
    }
    return 0;
}
