// SPDX-License-Identifier: Apache-2.0
/* A new or changed check is an in-place update, but a wrong one takes its allocation out of service
 * discovery. A deployment therefore applies it in steps, under the safety rule of docs/updates.md.
 */
#include "model/deployment.h"
#include "sched/reconcile/reconcile_impl.h"

static bool has_same_checks(const struct service *a, const struct service *b)
{
    bool same = a->checks.n == b->checks.n && streq(a->port_label, b->port_label) &&
                streq(a->address, b->address) && streq(a->address_mode, b->address_mode) &&
                streq(a->provider, b->provider);
    for (size_t i = 0; same && i < a->checks.n; i++)
        same = model_equal(&service_check_schema, a->checks.items[i], b->checks.items[i], false);
    return same;
}

static bool adds_checks(const struct objs *old, const struct objs *fresh)
{
    for (size_t i = 0; i < fresh->n; i++) {
        const struct service *s = fresh->items[i];
        if (s->checks.n && (i >= old->n || !has_same_checks(old->items[i], s)))
            return true;
    }
    return false;
}

bool needs_recheck(const struct reconciler *r, const struct task_group *g, const struct job *old)
{
    if (r->in->job->type != JOB_SERVICE || r->in->format < DEPLOYMENT_FORMAT ||
        !rollout_has_steps(r, g->update) || !streq(g->update->health_check, "checks"))
        return false;
    const struct task_group *was = job_find_group(old, g->name);
    bool any = adds_checks(&was->services, &g->services);
    for (size_t i = 0; !any && i < MIN(was->tasks.n, g->tasks.n); i++) {
        const struct task *t = g->tasks.items[i], *before = task_in_version(was, t, i);
        any = before && adds_checks(&before->services, &t->services);
    }
    return any;
}

/* An allocation that has the new checks serves only once they have passed in this deployment. */
static struct availability count_checked(struct reconciler *r, const struct group_state *s)
{
    struct availability v = {.count = s->group->count};
    /* `rechecks` is a part of `keep`, in the same order. */
    for (size_t i = 0, k = 0; i < s->keep.n; i++) {
        const struct allocation *x = s->keep.items[i];
        const bool is_candidate = k < s->rechecks.n && s->rechecks.items[k] == x;
        const bool is_judged = !older(r->in->job, x) && deployment_health_of(x) == 1;
        const enum standing standing = standing_of(r, x);
        availability_add(&v,
                         is_candidate || is_judged ? standing : MIN(standing, STANDING_UNPROVEN),
                         is_candidate);
        k += is_candidate;
    }
    return v;
}

void recheck_some(struct reconciler *r, struct group_state *s, int64_t max_parallel)
{
    if (!s->rechecks.n)
        return;
    struct availability v = count_checked(r, s);
    allocs_sort_by_standing(r, &s->rechecks, 0);
    OBJS_FOR (const struct allocation, x, s->rechecks) {
        const bool is_due = max_parallel && availability_take(&v, standing_of(r, x), max_parallel);
        take_update(r, s, x, is_due ? CHG_INPLACE : CHG_NONE);
    }
}
