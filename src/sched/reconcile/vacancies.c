// SPDX-License-Identifier: Apache-2.0
/* Offers the resources of some allocations to the placement requests of another group (struct
 * vacancy). The placer takes an offer only if the request fits nowhere else, and then stops the
 * allocation in the same plan entry. So no allocation stops needlessly, and no other job gets the
 * capacity in between. */
#include "model/migration.h"
#include "sched/place/placer.h"
#include "sched/reconcile/reconcile_impl.h"

struct vacancy_list {
    struct vacancy *items;
    size_t n, cap;
};

/* --- vacancies that combine several allocations --- */

static int append_map(struct arena *a, struct omap *to, const struct omap *from, const char *prefix)
{
    for (size_t i = 0; i < from->n; i++) {
        const char *key = arena_printf(a, "%s/%s", prefix, from->items[i].key);
        if (!key || omap_push(a, to, key, from->items[i].value) < 0)
            return -ENOMEM;
    }
    return map_sort(a, to);
}

static int append_list(struct arena *a, struct objs *to, struct objs from)
{
    OBJS_FOR (void, x, from)
        if (objs_add(a, to, x) < 0)
            return -ENOMEM;
    return 0;
}

static int add_resources(struct arena *a, struct allocated_resources *sum,
                         const struct allocation *x)
{
    const struct allocated_resources *own = x->resources;
    if (append_map(a, &sum->tasks, &own->tasks, x->task_group) < 0 ||
        append_map(a, &sum->task_lifecycles, &own->task_lifecycles, x->task_group) < 0)
        return -ENOMEM;
    if (!own->shared)
        return 0;
    sum->shared->disk_mb += own->shared->disk_mb;
    return append_list(a, &sum->shared->ports, own->shared->ports) < 0
               ? -ENOMEM
               : append_list(a, &sum->shared->networks, own->shared->networks);
}

/* Makes the first allocation represent the resources of all of them, for an update that merges
 * groups. */
static int merge_vacancy(struct arena *a, struct vacancy *v)
{
    struct allocation *all = arena_memdup(a, v->alloc, sizeof(*all));
    struct allocated_resources *sum = arena_new_of(a, struct allocated_resources);
    if (!all || !sum || !(sum->shared = arena_new_of(a, struct allocated_shared)))
        return -ENOMEM;
    int e = add_resources(a, sum, v->alloc);
    OBJS_FOR (const struct allocation, x, v->others)
        e = e < 0 ? e : add_resources(a, sum, x);
    all->resources = sum;
    v->alloc = all;
    return e;
}

static bool has_group(const struct vacancy *v, const char *name)
{
    bool has = streq(v->alloc->task_group, name);
    OBJS_FOR (const struct allocation, x, v->others)
        has |= streq(x->task_group, name);
    return has;
}

/* Adds a combined vacancy for each node in the list, with one allocation of every group there. */
static int add_merged_vacancies(struct reconciler *r, struct vacancy_list *l)
{
    cleanup_map struct map by_node = {0};
    struct objs joint = {0};
    for (size_t i = 0; i < l->n; i++) {
        const struct allocation *x = l->items[i].alloc;
        struct vacancy *v = map_get(&by_node, uuid_key(&x->node_id));
        if (!v && (!(v = arena_memdup(r->a, &l->items[i], sizeof(*v))) ||
                   map_put(&by_node, uuid_key(&x->node_id), v, NULL) < 0 ||
                   objs_add(r->a, &joint, v) < 0))
            return -ENOMEM;
        if (!budget_step(&r->budget, v->others.n) ||
            (!has_group(v, x->task_group) && objs_add(r->a, &v->others, (void *)(uintptr_t)x) < 0))
            return -ENOMEM;
    }
    OBJS_FOR (struct vacancy, v, joint)
        if (v->others.n &&
            (merge_vacancy(r->a, v) < 0 || arena_push(r->a, l->items, l->n, l->cap, *v) < 0))
            return -ENOMEM;
    return 0;
}

/* --- which request gets which offers --- */

/* A system job's request can only use its own node, and an index that selects volumes only the
 * allocation with that index. All other requests share one list. */
static struct str key_of(const struct reconciler *r, const struct task_group *g, const char *name,
                         const struct uuid *node_id)
{
    if (is_everywhere(r))
        return uuid_key(node_id);
    return str_of(group_is_indexed(g) ? nonull(strrchr(name, '[')) : "");
}

static int index_vacancies(struct reconciler *r, const struct task_group *g,
                           struct alloc_list *allocs, struct map *ret)
{
    struct objs lists = {0};
    alloc_list_sort(allocs);
    if (alloc_list_sort_by_standing(r, allocs) < 0)
        return -ENOMEM;
    for (size_t i = 0; i < allocs->n; i++) {
        const struct allocation *x = allocs->items[i];
        const struct vacancy v = {.alloc = x, .node = r->in->node_cb(r->in->ctx, &x->node_id)};
        const struct str key = key_of(r, g, x->name, &x->node_id);
        struct vacancy_list *l = map_get(ret, key);
        if (!v.node || !x->resources)
            continue;
        if (!l && (!(l = arena_new_of(r->a, struct vacancy_list)) ||
                   map_put(ret, key, l, NULL) < 0 || objs_add(r->a, &lists, l) < 0))
            return -ENOMEM;
        if (arena_push(r->a, l->items, l->n, l->cap, v) < 0)
            return -ENOMEM;
    }
    OBJS_FOR (struct vacancy_list, l, lists)
        if (add_merged_vacancies(r, l) < 0)
            return -ENOMEM;
    return 0;
}

static void offer_to(const struct reconciler *r, const struct task_group *g,
                     const struct map *places, struct vacancy_terms *terms, struct place_request *p)
{
    if (!streq(p->group->name, g->name) || p->canary || (is_everywhere(r) && !p->node))
        return;
    /* An allocation that moves must stay the predecessor, for its disk and as a single writer. */
    if (p->previous && alloc_should_migrate(p->previous) && !alloc_client_terminal(p->previous))
        return;
    const struct vacancy_list *l =
        map_get(places, key_of(r, g, p->name, p->node ? &p->node->id : NULL));
    p->vacancies = l ? l->items : NULL;
    p->n_vacancies = l ? l->n : 0;
    p->terms = terms;
}

int offer_vacancies(struct reconciler *r, const struct task_group *g, struct alloc_list *allocs,
                    struct vacancy_terms terms)
{
    cleanup_map struct map places = {0};
    if (!allocs->n || terms.most <= 0)
        return 0;
    struct vacancy_terms *shared = arena_memdup(r->a, &terms, sizeof(terms));
    if (!shared || index_vacancies(r, g, allocs, &places) < 0 ||
        !budget_step(&r->budget, r->n_destructive + r->out->n_place))
        return -ENOMEM;
    for (size_t i = 0; i < r->n_destructive; i++)
        offer_to(r, g, &places, shared, &r->destructive[i]);
    for (size_t i = 0; i < r->out->n_place; i++)
        offer_to(r, g, &places, shared, &r->out->place[i]);
    return 0;
}

static void count_stop(struct reconcile_result *r, const struct allocation *x)
{
    for (size_t i = 0; i < r->n_groups; i++)
        r->groups[i].updates.stop += streq(r->groups[i].name, x->task_group);
}

void reconcile_take_displaced(struct reconcile_result *r, const struct place_result *placed)
{
    size_t k = 0;
    OBJS_FOR (const struct allocation, fresh, placed->allocs) {
        const struct allocation *x = k < placed->stops.n ? placed->stops.items[k] : NULL;
        if (!x || !uuid_eq(&x->id, &fresh->previous_allocation))
            continue;
        if (!streq(x->task_group, fresh->task_group))
            count_stop(r, x);
        k++;
    }
    OBJS_FOR (const struct stop_request, s, placed->further_stops)
        if (!alloc_terminal(s->alloc))
            count_stop(r, s->alloc);
}
