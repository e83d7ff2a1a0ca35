// SPDX-License-Identifier: Apache-2.0
/* Decides which allocations are resized in place (model/resize.h). All others stay destructive
 * updates, so the group's update strategy applies to their replacement. */
#include "model/resize.h"

#include "sched/place/probe.h"
#include "sched/reconcile/reconcile_impl.h"

/* Returns a shallow copy of the task with the size of `old`, or NULL if memory is short. */
static struct task *copy_with_size(struct arena *a, const struct task *t, const struct task *old)
{
    struct task *copy = arena_memdup(a, t, sizeof(*t));
    if (!copy || !(copy->resources = arena_memdup(a, t->resources, sizeof(*t->resources))))
        return NULL;
    copy->resources->cpu = old->resources->cpu;
    copy->resources->memory_mb = old->resources->memory_mb;
    copy->resources->memory_max_mb = old->resources->memory_max_mb;
    return copy;
}

static bool differs_only_in_sizes(struct reconciler *r, const struct job *old,
                                  const struct task_group *g)
{
    const struct task_group *was = job_find_group(old, g->name);
    struct task_group *same = was ? arena_memdup(r->a, g, sizeof(*g)) : NULL;
    bool any = false;
    if (!same)
        return false;
    same->tasks = (struct objs){0};
    for (size_t i = 0; i < g->tasks.n; i++) {
        struct task *t = g->tasks.items[i];
        const struct task *before =
            task_resizes_in_place(r->in->job, t) ? task_in_version(was, t, i) : NULL;
        if (before && task_size_differs(before, t)) {
            t = copy_with_size(r->a, t, before);
            any = true;
        }
        if (!t || objs_add(r->a, &same->tasks, t) < 0)
            return false;
    }
    return any && version_change(r, old, r->in->job, same) != CHG_DESTROY;
}

/* Returns whether only sizes that may change in place make the update destructive. */
static bool resize_suffices(struct reconciler *r, const struct job *old, const struct task_group *g)
{
    if (r->in->format < RESIZE_FORMAT || r->is_outgoing || !old ||
        old->create_index != r->in->job->create_index)
        return false;
    enum change *c = cached_change(r, g, old) ?: &(enum change){0};
    *c = *c ?: differs_only_in_sizes(r, old, g) ? CHG_INPLACE : CHG_DESTROY;
    return *c == CHG_INPLACE;
}

/* Once a deployment has canaries, they stand for the allocations that could not be resized at
 * first. */
static bool is_held_by_deployment(const struct reconciler *r, const struct task_group *g)
{
    const struct deployment *d = r->deployment;
    const struct deployment_state *s = d ? omap_get(&d->task_groups, g->name) : NULL;
    return rollout_is_held(r) || (s && s->desired_canaries);
}

static bool client_can_resize(const struct node *n, const struct task_group *was,
                              const struct task_group *g)
{
    const char *drivers = nonull(smap_get(&n->attributes, RESIZE_DRIVERS_ATTRIBUTE));
    OBJS_FOR (const struct task, t, g->tasks)
        if (task_size_differs(task_in_version(was, t, t_i), t) && !list_has(drivers, t->driver))
            return false;
    return true;
}

/* Returns whether the node and the quota have the capacity. */
static bool reserve_growth(struct reconciler *r, const struct task_group *g, const struct node *n,
                           const struct allocation *x, const struct allocation *resized)
{
    const struct probe_terms terms = {r->in->snap, &r->budget, r->in->job, g, ""};
    struct probe *p = r->growth = r->growth ?: probe_new(r->a, &terms);
    const struct quota *quota = state_quota_of(r->in->snap, x->ns);
    const struct quota_use before = quota_use_of(quota, x), after = quota_use_of(quota, resized);
    /* What a resize gives back is not counted, because the plan check may refuse that resize. */
    struct resize_request q = {x, resources_growth(x->resources, resized->resources)};
    for (size_t i = 0; quota && i < QUOTA_COUNTERS; i++)
        q.quota_growth.of[i] = MAX(after.of[i] - before.of[i], (int64_t)0);
    const int fits = check_oom(r, p) ? probe_claim_growth(p, n, &q, resized) : 0;
    r->is_out_of_memory |= fits < 0;
    if (fits <= 0)
        return false;
    if (resources_hold_memory(x->resources))
        q.planned = check_oom(r, model_copy(&allocated_resources_schema, r->a, resized->resources));
    const struct resize_request *kept = check_oom(r, arena_memdup(r->a, &q, sizeof(q)));
    if (kept)
        add_entry(r, &r->resizes, uuid_key(&x->id), kept);
    return true;
}

bool resize_reserve(struct reconciler *r, const struct task_group *g, const struct allocation *x)
{
    if (alloc_terminal(x) || !x->resources || !resize_suffices(r, x->job, g) ||
        is_held_by_deployment(r, g))
        return false;
    const struct node *n = node_of(r, x);
    const struct task_group *was = job_find_group(x->job, g->name);
    if (!n || !client_can_resize(n, was, g) || !group_fits(r, g, n))
        return false;
    cleanup_arena struct arena *scratch = arena_new(0);
    struct allocation resized = *x;
    resized.resources =
        scratch ? model_copy(&allocated_resources_schema, scratch, x->resources) : NULL;
    return check_oom(r, resized.resources) && resources_resize(resized.resources, was, g, 0) &&
           reserve_growth(r, g, n, x, &resized);
}
