// SPDX-License-Identifier: Apache-2.0
/* The lists that reconcile builds: allocations, stops, placements and later evaluations. */
#include "model/deployment.h"
#include "model/migration.h"
#include "sched/reconcile/reconcile_impl.h"

int arena_grow(struct arena *a, void **items, size_t n, size_t *cap, size_t size)
{
    if (n < *cap)
        return 0;
    size_t fresh = MAX(*cap * 2, (size_t)16);
    void *p = arena_calloc(a, fresh, size);
    if (!p)
        return -ENOMEM;
    if (n)
        memcpy(p, *items, n * size);
    *items = p;
    *cap = fresh;
    return 0;
}

int alloc_list_add(struct arena *a, struct alloc_list *l, const struct allocation *x)
{
    return arena_push(a, l->items, l->n, l->cap, x);
}

size_t group_index(struct reconciler *r, const char *name, size_t hint)
{
    struct reconcile_result *out = r->out;
    if (hint < out->n_groups && streq(out->groups[hint].name, name))
        return hint;
    size_t i = 0;
    while (i < out->n_groups && !streq(out->groups[i].name, name))
        i++;
    if (i == out->n_groups)
        (void)arena_push(r->a, out->groups, out->n_groups, r->cap_groups,
                         (struct reconcile_group){.name = name});
    return i;
}

static int by_index(const void *pa, const void *pb)
{
    const struct allocation *a = *(const struct allocation *const *)pa,
                            *b = *(const struct allocation *const *)pb;
    int64_t ia = alloc_name_index(a->name), ib = alloc_name_index(b->name);
    if (ia != ib)
        return ia < ib ? -1 : 1;
    return uuid_cmp(&a->id, &b->id);
}

void alloc_list_sort(struct alloc_list *l)
{
    if (l->n > 1)
        qsort(l->items, l->n, sizeof(*l->items), by_index);
}

int alloc_list_sort_by_standing(struct reconciler *r, struct alloc_list *l)
{
    struct alloc_list by[STANDING_SERVING + 1] = {0};
    for (size_t i = 0; i < l->n; i++)
        if (alloc_list_add(r->a, &by[standing_of(r, l->items[i])], l->items[i]) < 0)
            return -ENOMEM;
    l->n = 0;
    for (size_t s = 0; s < ARRAY_LEN(by); s++)
        for (size_t i = 0; i < by[s].n; i++)
            l->items[l->n++] = by[s].items[i];
    return 0;
}

void take_names(struct name_index *names, const struct alloc_list *l)
{
    for (size_t i = 0; i < l->n; i++)
        name_index_set(names, alloc_name_index(l->items[i]->name));
}

bool node_lost(const struct reconciler *r, const struct allocation *x)
{
    return node_is_lost(r->in->node_cb(r->in->ctx, &x->node_id));
}

/* --- stops, updates and placements --- */

int add_stop(struct reconciler *r, const struct allocation *x, enum stop_reason why, int32_t client)
{
    struct stop_request s = {.alloc = x, .reason = why, .client_status = client};
    bool asked = alloc_should_migrate(x);
    if (is_frozen(r) && why == STOP_NOT_NEEDED && !asked && !alloc_is_canary(x) &&
        !is_of_purged_job(r->in->job, x))
        return 0; /* The new version may not be deployed yet. */
    return arena_push(r->a, r->out->stop, r->out->n_stop, r->cap_stop, s);
}

int add_later(struct reconciler *r, struct group_sets *s, const struct allocation *x, nsec_t at)
{
    struct later l = {x, at};
    return arena_push(r->a, s->later, s->n_later, s->cap_later, l);
}

const char *member_name(struct reconciler *r, const struct task_group *g, int64_t index)
{
    if (!budget_fits(&r->budget, 0))
        return NULL;
    return arena_printf(r->a, "%s.%s[%lld]", r->in->job->id, g->name, (long long)index);
}

struct place_request reschedule_of(const struct reconciler *r, struct task_group *g,
                                   const struct allocation *x)
{
    return (struct place_request){
        .name = x->name,
        .group = g,
        .previous = x,
        .stop_reason = STOP_RESCHEDULED,
        .tracker = tracker_next(r->a, x, r->in->now),
    };
}

bool awaits_promotion(const struct reconciler *r, const struct allocation *x)
{
    if (!rollout_has(r, x) || r->deployment->status == DEPLOYMENT_FAILED)
        return false;
    const struct deployment_state *s = omap_get(&r->deployment->task_groups, x->task_group);
    return s && !s->promoted;
}

int take_update(struct reconciler *r, const struct allocation *x, enum change c,
                struct alloc_list *destructive, struct reconcile_group *out)
{
    if (c == CHG_DESTROY)
        return alloc_list_add(r->a, destructive, x);
    if (c != CHG_INPLACE) {
        out->updates.ignore++;
        return 0;
    }
    out->updates.in_place++;
    if (resize_commit(r, x, out) < 0)
        return -ENOMEM;
    return arena_push(r->a, r->out->inplace, r->out->n_inplace, r->cap_inplace, x);
}

int add_request(struct reconciler *r, struct place_request p, struct reconcile_group *out)
{
    out->queued++;
    return arena_push(r->a, r->out->place, r->out->n_place, r->cap_place, p);
}

int add_place(struct reconciler *r, struct place_request p, struct reconcile_group *out)
{
    const struct place_request newest = p;
    versions_choose(r, &p);
    /* The newest version may be the only one that suits a node which joins. */
    if (is_everywhere(r) && p.job && !p.previous &&
        !(p.fallback = arena_memdup(r->a, &newest, sizeof(newest))))
        return -ENOMEM;
    /* A system job's earlier version returns only to a node that was meant to keep it. */
    if ((!is_everywhere(r) || was_wanted(p.previous)) && versions_add_fallback(r, &p, &p) < 0)
        return -ENOMEM;
    return add_request(r, p, out);
}

/* Scaling down leaves a gap in the indexes if it stops a failed allocation. This closes it. */
const char *name_of_replacement(struct reconciler *r, const struct task_group *g,
                                struct group_sets *s, const struct allocation *x)
{
    if (is_everywhere(r) || is_batch(r) || alloc_name_index(x->name) < g->count ||
        group_is_indexed(g))
        return x->name;
    const int64_t index = name_index_next(&s->names);
    return index >= 0 && index < g->count ? member_name(r, g, index) : x->name;
}

struct evaluation *new_followup(struct reconciler *r, nsec_t at, const char *trigger,
                                const char *description)
{
    const struct job *j = r->in->job;
    struct evaluation *e = model_new(&evaluation_schema, r->a);
    if (!e)
        return NULL;
    uuid_from_seed(r->seed, &e->id);
    e->ns = j->ns;
    e->priority = j->priority;
    e->type = j->type;
    e->triggered_by = trigger;
    e->job_id = j->id;
    e->job_modify_index = j->modify_index;
    e->status = EVAL_PENDING;
    e->status_description = description;
    e->previous_eval = r->in->eval->id;
    e->wait_until = at;
    return e;
}
