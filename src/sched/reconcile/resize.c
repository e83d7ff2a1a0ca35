// SPDX-License-Identifier: Apache-2.0
/* Decides which allocations are resized in place (model/resize.h). All others stay destructive
 * updates, so the group's update strategy applies to their replacement. */
#include "model/resize.h"

#include "sched/reconcile/reconcile_impl.h"

struct resize_memo {
    struct map versions;    /* It has a version_result for each earlier version and new group. */
    struct map requests;    /* It has the reserved resize_request for an allocation ID. */
    struct map node_growth; /* It has the reserved capacity for a node ID. */
    struct quota_use quota_growth;
};

struct version_result {
    const void *key[2];
    bool suffices;
};

void resize_memo_clear(struct resize_memo *m)
{
    if (!m)
        return;
    map_free(&m->versions);
    map_free(&m->requests);
    map_free(&m->node_growth);
}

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
    if (!r->in->may_resize || r->is_outgoing || !old ||
        old->create_index != r->in->job->create_index)
        return false;
    if (!r->resizes && !(r->resizes = arena_new_of(r->a, struct resize_memo)))
        return false;
    struct version_result now = {.key = {old, g}};
    struct version_result *v =
        map_get(&r->resizes->versions, str_n((char *)now.key, sizeof(now.key)));
    if (v)
        return v->suffices;
    now.suffices = differs_only_in_sizes(r, old, g);
    if ((v = arena_memdup(r->a, &now, sizeof(now))))
        (void)map_put(&r->resizes->versions, str_n((char *)v->key, sizeof(v->key)), v, NULL);
    return now.suffices;
}

/* Once a deployment has canaries, they stand for the allocations that could not be resized at
 * first. */
static bool is_held_by_deployment(const struct reconciler *r, const struct task_group *g)
{
    const struct deployment *d = r->deployment;
    const struct deployment_state *s = d ? omap_get(&d->task_groups, g->name) : NULL;
    return r->hold == HOLD_PAUSED || (d && !deployment_runs(d)) || (s && s->desired_canaries);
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

/* What a resize gives back is not counted, because the plan check may refuse that resize. */
static struct resize_request measure_growth(const struct quota *quota, const struct allocation *x,
                                            const struct allocation *resized)
{
    struct resize_request q = {.alloc = x,
                               .growth = resources_growth(x->resources, resized->resources)};
    if (!quota)
        return q;
    const struct quota_use before = quota_use_of(quota, x), after = quota_use_of(quota, resized);
    for (size_t i = 0; i < QUOTA_COUNTERS; i++)
        q.quota_growth.of[i] = MAX(after.of[i] - before.of[i], (int64_t)0);
    return q;
}

static struct capacity *growth_on_node(struct reconciler *r, const struct node *n)
{
    struct capacity *sum = map_get(&r->resizes->node_growth, uuid_key(&n->id));
    if (sum)
        return sum;
    sum = arena_new_of(r->a, struct capacity);
    return sum && map_put(&r->resizes->node_growth, uuid_key(&n->id), sum, NULL) == 0 ? sum : NULL;
}

/* Returns 1 if the node and the quota have the capacity, 0 if not, or -ENOMEM. */
static int reserve_growth(struct reconciler *r, const struct node *n, const struct allocation *x,
                          const struct allocation *resized)
{
    struct quota_use used = {{0}};
    const struct quota *quota = r->in->quota_cb ? r->in->quota_cb(r->in->ctx, &used) : NULL;
    struct resize_request q = measure_growth(quota, x, resized);
    struct capacity left = r->in->free_cb(r->in->ctx, n), *reserved = growth_on_node(r, n);
    if (!reserved)
        return -ENOMEM;
    left.cpu -= reserved->cpu;
    left.memory_mb -= reserved->memory_mb;
    quota_use_add(&used, &r->resizes->quota_growth, 1);
    if (!growth_fits(q.growth, left) ||
        (quota && !quota_allows(quota_limits(quota, r->in->job->region), &used, &q.quota_growth)))
        return 0;
    reserved->cpu += q.growth.cpu;
    reserved->memory_mb += q.growth.memory_mb;
    quota_use_add(&r->resizes->quota_growth, &q.quota_growth, 1);
    if (resources_hold_memory(x->resources) &&
        !(q.planned = model_copy(&allocated_resources_schema, r->a, resized->resources)))
        return -ENOMEM;
    void *kept = arena_memdup(r->a, &q, sizeof(q));
    return kept && map_put(&r->resizes->requests, uuid_key(&x->id), kept, NULL) == 0 ? 1 : -ENOMEM;
}

int resize_reserve(struct reconciler *r, const struct task_group *g, const struct allocation *x,
                   enum change *c)
{
    if (*c != CHG_DESTROY || alloc_terminal(x) || !x->resources || !resize_suffices(r, x->job, g) ||
        is_held_by_deployment(r, g))
        return 0;
    const struct node *n = r->in->node_cb(r->in->ctx, &x->node_id);
    const struct task_group *was = job_find_group(x->job, g->name);
    if (!n || !client_can_resize(n, was, g) || !group_fits(r, g, n))
        return 0;
    cleanup_arena struct arena *scratch = arena_new(0);
    struct allocation resized = *x;
    resized.resources =
        scratch ? model_copy(&allocated_resources_schema, scratch, x->resources) : NULL;
    if (!resized.resources)
        return -ENOMEM;
    const int fits =
        resources_resize(resized.resources, was, g, 0) ? reserve_growth(r, n, x, &resized) : 0;
    if (fits > 0)
        *c = CHG_INPLACE;
    return MIN(fits, 0);
}

int resize_commit(struct reconciler *r, const struct allocation *x, struct reconcile_group *out)
{
    struct resize_request *q = r->resizes ? map_get(&r->resizes->requests, uuid_key(&x->id)) : NULL;
    out->updates.resize += q != NULL;
    return q ? objs_add(r->a, &r->out->resizes, q) : 0;
}
