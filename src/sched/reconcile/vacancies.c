// SPDX-License-Identifier: Apache-2.0
/* Offers the resources of some allocations to the placement requests of another group (struct
 * vacancy). The placer takes an offer only if the request fits nowhere else, and then stops the
 * allocation in the same plan entry. So no allocation stops needlessly, and no other job gets the
 * capacity in between. */
#include "model/migration.h"
#include "sched/reconcile/reconcile_impl.h"

/* --- vacancies that combine several allocations --- */

static void append_map(struct reconciler *r, struct omap *to, const struct omap *from,
                       const char *prefix)
{
    for (size_t i = 0; i < from->n; i++) {
        const char *key = arena_printf(r->a, "%s/%s", prefix, from->items[i].key);
        r->is_out_of_memory |= !key || omap_push(r->a, to, key, from->items[i].value) < 0;
    }
    r->is_out_of_memory |= map_sort(r->a, to) < 0;
}

static void add_resources(struct reconciler *r, struct allocated_resources *sum,
                          const struct allocation *x)
{
    const struct allocated_resources *own = x->resources;
    append_map(r, &sum->tasks, &own->tasks, x->task_group);
    append_map(r, &sum->task_lifecycles, &own->task_lifecycles, x->task_group);
    if (!own->shared)
        return;
    sum->shared->disk_mb += own->shared->disk_mb;
    OBJS_FOR (const struct port_mapping, p, own->shared->ports)
        add_object(r, &sum->shared->ports, p);
    OBJS_FOR (const struct network_resource, w, own->shared->networks)
        add_object(r, &sum->shared->networks, w);
}

/* Makes the first allocation represent the resources of all of them, for an update that merges
 * groups. */
static void merge_vacancy(struct reconciler *r, struct vacancy *v)
{
    struct allocation *all = check_oom(r, arena_memdup(r->a, v->alloc, sizeof(*all)));
    struct allocated_resources *sum = check_oom(r, arena_new_of(r->a, struct allocated_resources));
    if (!all || !sum || !(sum->shared = check_oom(r, arena_new_of(r->a, struct allocated_shared))))
        return;
    add_resources(r, sum, v->alloc);
    OBJS_FOR (const struct allocation, x, v->others)
        add_resources(r, sum, x);
    all->resources = sum;
    v->alloc = all;
}

static bool has_group(const struct vacancy *v, const char *name)
{
    bool has = streq(v->alloc->task_group, name);
    OBJS_FOR (const struct allocation, x, v->others)
        has |= streq(x->task_group, name);
    return has;
}

/* Adds a combined vacancy for each node in the list, with one allocation of every group there. */
static void add_merged_vacancies(struct reconciler *r, struct objs *l)
{
    cleanup_map struct map by_node = {0};
    struct objs joint = {0};
    OBJS_FOR (const struct vacancy, single, *l) {
        const struct allocation *x = single->alloc;
        struct vacancy *v = map_get(&by_node, uuid_key(&x->node_id));
        if (!v && (v = check_oom(r, arena_memdup(r->a, single, sizeof(*v))))) {
            add_entry(r, &by_node, uuid_key(&x->node_id), v);
            add_object(r, &joint, v);
        }
        if (!v || !budget_step(&r->budget, v->others.n))
            return;
        if (!has_group(v, x->task_group))
            add_object(r, &v->others, x);
    }
    OBJS_FOR (struct vacancy, v, joint)
        if (v->others.n) {
            merge_vacancy(r, v);
            add_object(r, l, v);
        }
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

static void index_vacancies(struct reconciler *r, const struct task_group *g, struct objs *allocs,
                            struct map *ret)
{
    allocs_sort_by_standing(r, allocs, 0);
    OBJS_FOR (const struct allocation, x, *allocs) {
        const struct vacancy v = {.alloc = x, .node = node_of(r, x)};
        const struct str key = key_of(r, g, x->name, &x->node_id);
        struct vacancy *copy = check_oom(r, arena_memdup(r->a, &v, sizeof(v)));
        if (v.node && x->resources && copy)
            r->is_out_of_memory |= objs_add_by_key(r->a, ret, key, copy) < 0;
    }
    struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(ret, &i));)
        add_merged_vacancies(r, slot->value);
}

static void offer_to(const struct reconciler *r, const struct task_group *g,
                     const struct map *places, struct vacancy_terms *terms, struct place_request *p)
{
    if (!streq(p->group->name, g->name) || p->canary || (is_everywhere(r) && !p->node))
        return;
    /* An allocation that moves must stay the predecessor, for its disk and as a single writer. */
    if (p->previous && alloc_should_migrate(p->previous) && !alloc_client_terminal(p->previous))
        return;
    const struct objs *l = map_get(places, key_of(r, g, p->name, p->node ? &p->node->id : NULL));
    p->vacancies = l ? *l : (struct objs){0};
    p->terms = terms;
}

void offer_vacancies(struct reconciler *r, const struct task_group *g, struct objs *allocs,
                     struct vacancy_terms terms)
{
    cleanup_map struct map places = {0};
    if (!allocs->n || terms.most <= 0 ||
        !budget_step(&r->budget, r->n_destructive + r->out->n_place))
        return;
    struct vacancy_terms *shared = check_oom(r, arena_memdup(r->a, &terms, sizeof(terms)));
    index_vacancies(r, g, allocs, &places);
    for (size_t i = 0; i < r->n_destructive; i++)
        offer_to(r, g, &places, shared, &r->destructive[i]);
    for (size_t i = 0; i < r->out->n_place; i++)
        offer_to(r, g, &places, shared, &r->out->place[i]);
}
