// SPDX-License-Identifier: Apache-2.0
/* Scaling makes a new version of the job, but it is no reason to resume an update or to try it
 * again. These functions look through the scaled versions at the update before them. */
#include "model/deployment.h"
#include "sched/reconcile/reconcile_impl.h"

static bool has_outdated_allocs(struct reconciler *r)
{
    OBJS_FOR (const struct allocation, x, r->in->allocs) {
        if (alloc_terminal(x) || is_of_purged_job(r->in->job, x))
            continue;
        const struct task_group *g = job_find_group(r->in->job, x->task_group);
        const enum change c = g ? update_class(r, g, x) : CHG_DESTROY;
        if (c == CHG_DESTROY || (c == CHG_INPLACE && needs_recheck(r, g, x->job)))
            return true;
    }
    return false;
}

/* Returns the earliest version from which the job has only been scaled. */
static uint64_t first_rescaled_version(struct reconciler *r)
{
    const struct job *j = r->in->job;
    if (!r->first_rescaled) {
        r->first_rescaled = 1;
        for (const struct job *v = j; v && job_is_rescaled(v, j); v = version_before(r, v->version))
            r->first_rescaled = v->version + 1;
    }
    return r->first_rescaled - 1;
}

/* Returns whether the deployment has changed a group of which nothing has been healthy since, or
 * nothing is left. If memory is short, every group counts as unproven. */
static bool has_unproven_group(struct reconciler *r, const struct deployment *d)
{
    const struct job *stable = versions_milestone(r);
    cleanup_map struct map proven = {0};
    if (!stable || stable->stop)
        return false;
    OBJS_FOR (const struct allocation, x, r->in->allocs)
        if (!alloc_terminal(x) && !alloc_is_canary(x) && alloc_was_healthy(x))
            (void)map_put(&proven, str_of(x->task_group), r, NULL);
    OBJS_FOR (const struct task_group, g, r->in->job->task_groups)
        if (omap_get(&d->task_groups, g->name) && !map_get(&proven, str_of(g->name)) &&
            (version_change(r, stable, r->in->job, g) == CHG_DESTROY ||
             needs_recheck(r, g, stable)))
            return true;
    return false;
}

bool is_scaled_since(struct reconciler *r, const struct deployment *d)
{
    const struct job *j = r->in->job;
    if (d->job_create_index != j->create_index || !d->task_groups.n ||
        r->in->format < OLD_VERSION_FORMAT)
        return false;
    return first_rescaled_version(r) <= d->job_version &&
           (has_outdated_allocs(r) || has_unproven_group(r, d));
}

bool has_only_failed_trials(struct reconciler *r, const struct group_state *s)
{
    uint64_t newest_bad = 0, newest_good = 0;
    OBJS_FOR (const struct allocation, x, s->older)
        if (!is_of_purged_job(r->in->job, x) && !alloc_is_canary(x) &&
            health_is_bad(x->deployment_status))
            newest_bad = MAX(newest_bad, x->job_version);
    OBJS_FOR (const struct instance, i, r->in->instances)
        if (!i->is_canary && i->unhealthy_version < r->in->job->version &&
            streq(i->task_group, s->group->name))
            newest_bad = MAX(newest_bad, i->unhealthy_version);
    OBJS_FOR (const struct allocation, x, s->keep)
        if (newest_bad && alloc_was_healthy(x))
            newest_good = MAX(newest_good, x->job_version);
    return newest_bad > newest_good && newest_bad >= first_rescaled_version(r) &&
           newest_good < first_rescaled_version(r);
}
