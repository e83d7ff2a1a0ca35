// SPDX-License-Identifier: Apache-2.0
/* What one task group needs: how many to stop, update and place, and under which names. */
#include "model/deployment.h"
#include "model/migration.h"
#include "sched/rules/feasible.h"
#include "sched/reconcile/reconcile_impl.h"

static int stop_lost(struct reconciler *r, const struct group_sets *s, struct reconcile_group *out)
{
    for (size_t i = 0; i < s->lost.n; i++)
        if (add_stop(r, s->lost.items[i], STOP_LOST, ALLOC_LOST) < 0)
            return -ENOMEM;
    out->updates.stop += (int64_t)s->lost.n;
    return 0;
}

static size_t names_end(const struct alloc_list *l, size_t end)
{
    for (size_t i = 0; i < l->n; i++)
        end = MAX(end, (size_t)(alloc_name_index(l->items[i]->name) + 1));
    return end;
}

/* Those whose name is free have no replacement now. They get one as absent ones do. */
static int replace_handing_over(struct reconciler *r, struct group_sets *s, bool has_successor)
{
    for (size_t i = 0; i < s->handing_over.n; i++) {
        const struct allocation *x = s->handing_over.items[i];
        if (uuid_is_zero(&x->next_allocation) == has_successor ||
            name_index_has(&s->names, alloc_name_index(x->name)))
            continue;
        name_index_set(&s->names, alloc_name_index(x->name));
        if (alloc_list_add(r->a, &s->absent, x) < 0)
            return -ENOMEM;
    }
    return 0;
}

static int index_names(struct reconciler *r, const struct task_group *g, struct group_sets *s)
{
    const size_t end = names_end(&s->handing_over, (size_t)MAX(g->count, (int64_t)0));
    if (name_index_init(r->a, &s->names, end) < 0)
        return -ENOMEM;
    OBJS_FOR (const struct instance, i, s->over)
        name_index_set(&s->names, alloc_name_index(i->name));
    take_names(&s->names, &s->keep);
    take_names(&s->names, &s->migrate);
    take_names(&s->names, &s->failed);
    take_names(&s->names, &s->lost);
    take_names(&s->names, &s->absent);
    /* A successor can be handing over too. It is the one to replace, or it would be replaced again
     * at its drain's deadline. */
    const int e = replace_handing_over(r, s, false);
    return e < 0 ? e : replace_handing_over(r, s, true);
}

/* Splits `keep`: in-place updates go to the result, destructive ones to the list. */
static int split_updates(struct reconciler *r, const struct task_group *g, struct group_sets *s,
                         struct alloc_list *destructive, struct reconcile_group *out)
{
    bool distinct = asks_distinct(r->in->job, g);
    if (distinct)
        alloc_list_sort(&s->keep);
    for (size_t i = 0; i < s->keep.n; i++) {
        const struct allocation *x = s->keep.items[i];
        enum change c = update_class(r, g, x);
        bool stays = true;
        if (resize_reserve(r, g, x, &c) < 0)
            return -ENOMEM;
        if (distinct && c == CHG_INPLACE && keep_distinct(r, g, x, &stays) < 0)
            return -ENOMEM;
        if ((stays && c == CHG_INPLACE && needs_recheck(r, g, x->job)
                 ? alloc_list_add(r->a, &s->rechecks, x)
                 : take_update(r, x, stays ? c : CHG_DESTROY, destructive, out)) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* Adds the allocations that the newest version would replace, although they are about to be
 * replaced anyway. They need canaries like any others, unless they have a replacement already. */
static int add_outdated(struct reconciler *r, const struct task_group *g,
                        const struct alloc_list *from, struct alloc_list *to)
{
    for (size_t i = 0; i < from->n; i++)
        if (uuid_is_zero(&from->items[i]->next_allocation) &&
            update_class(r, g, from->items[i]) == CHG_DESTROY &&
            alloc_list_add(r->a, to, from->items[i]) < 0)
            return -ENOMEM;
    return 0;
}

static int place_lost(struct reconciler *r, struct task_group *g, struct alloc_list *l,
                      int64_t *existing, struct reconcile_group *out)
{
    alloc_list_sort(l);
    for (size_t i = 0; i < l->n && *existing < g->count; i++, (*existing)++) {
        if (add_place(r, replacement_of(g, l->items[i], STOP_NONE), out) < 0)
            return -ENOMEM;
        out->updates.place++;
    }
    return 0;
}

/* An allocation that migrates, is lost or is preempted stops even if its replacement has to wait
 * for a place. The allocation that takes its name later waits for its end, and gets its version. */
static const struct allocation *find_predecessor(struct reconciler *r, const char *name)
{
    const struct instance *i = find_instance(r, name, NULL, false);
    const struct allocation *x = last_alloc_of(r, i);
    if (x && r->is_outgoing && i->stop_reason == STOP_UPDATING)
        return x; /* It has made way for another group. */
    return x && instance_awaits_successor(i) && uuid_is_zero(&x->next_allocation) ? x : NULL;
}

static int place_new(struct reconciler *r, struct task_group *g, struct name_index *names,
                     int64_t existing, struct reconcile_group *out)
{
    for (; existing < g->count; existing++) {
        int64_t i = name_index_next(names);
        if (i < 0)
            break; /* only after duplicate names; the next evaluation finds a free one */
        struct place_request p = {.name = member_name(r, g, i), .group = g};
        p.previous = find_predecessor(r, p.name);
        if (!p.name || add_place(r, p, out) < 0)
            return -ENOMEM;
        out->updates.place++;
    }
    return 0;
}

/* Fills the places that are lost or were never filled. */
static int place_missing(struct reconciler *r, struct task_group *g, struct group_sets *s,
                         struct reconcile_group *out)
{
    int64_t existing = (int64_t)(s->over.n + s->keep.n + s->migrate.n + s->failed.n);
    if (place_lost(r, g, &s->lost, &existing, out) < 0 ||
        place_lost(r, g, &s->absent, &existing, out) < 0)
        return -ENOMEM;
    if (existing >= g->count || !versions_may_fill(r, g))
        return 0;
    if (is_frozen(r)) /* The newest version's count is not in force yet. */
        existing += MAX(g->count - job_find_group(r->versions.working, g->name)->count, (int64_t)0);
    return place_new(r, g, &s->names, existing, out);
}

struct availability count_available(struct reconciler *r, const struct group_sets *s,
                                    const struct alloc_list *outdated, int64_t count)
{
    struct availability v = {.count = count};
    /* `outdated` is a part of `keep`, in the same order. */
    for (size_t i = 0, k = 0; i < s->keep.n; i++) {
        const bool is_outdated = k < outdated->n && outdated->items[k] == s->keep.items[i];
        availability_add(&v, standing_of(r, s->keep.items[i]), is_outdated);
        k += is_outdated;
    }
    for (size_t i = 0; i < s->migrate.n; i++) {
        const struct allocation *x = s->migrate.items[i];
        if (alloc_migrate_mode(x) != MIGRATE_NOW)
            availability_add(&v, standing_of(r, x), true);
    }
    return v;
}

/* A node without room for the new version of a system job must not hold up the others, so each
 * evaluation begins with another one. */
static int order_outdated(struct reconciler *r, struct alloc_list *l)
{
    alloc_list_sort(l);
    const struct allocation **sorted = arena_memdup(r->a, l->items, l->n * sizeof(*sorted));
    if (!sorted)
        return -ENOMEM;
    for (size_t i = 0; is_everywhere(r) && i < l->n; i++)
        l->items[i] = sorted[(r->in->seed[0] % l->n + i) % l->n];
    return alloc_list_sort_by_standing(r, l);
}

int place_destructive(struct reconciler *r, struct task_group *g, struct group_sets *s,
                      struct alloc_list *outdated, struct availability *v, int64_t max_parallel,
                      size_t most, struct reconcile_group *out)
{
    size_t n = 0;
    if (!max_parallel)
        most = 0;
    if (most && outdated->n && order_outdated(r, outdated) < 0)
        return -ENOMEM;
    for (; n < MIN(outdated->n, most); n++) {
        const struct allocation *x = outdated->items[n];
        if (!availability_take(v, standing_of(r, x), max_parallel))
            break;
        struct place_request p = replacement_of(g, x, STOP_UPDATING);
        p.node = is_everywhere(r) ? r->in->node_cb(r->in->ctx, &x->node_id) : NULL;
        out->queued++;
        if (!(p.name = name_of_replacement(r, g, s, x)) ||
            arena_push(r->a, r->destructive, r->n_destructive, r->cap_destructive, p) < 0)
            return -ENOMEM;
    }
    out->updates.destructive += (int64_t)n;
    out->updates.ignore += (int64_t)(outdated->n - n);
    out->rolling_left = outdated->n - n;
    return 0;
}

/* Drains and updates share one limit. Drains come first, because they have a deadline. */
static int replace_running(struct reconciler *r, struct task_group *g, struct group_sets *s,
                           struct alloc_list *outdated, const struct rollout *ro,
                           struct reconcile_group *out)
{
    if (!outdated->n && !s->migrate.n)
        return 0;
    struct availability v = count_available(r, s, outdated, g->count);
    if (migrate_marked(r, g, s, &v, out) < 0)
        return -ENOMEM;
    return place_destructive(r, g, s, outdated, &v, rollout_max_parallel(r, g, s, ro), SIZE_MAX,
                             out);
}

/* A canary that has found no room must not get the place of an allocation that has just left it. It
 * does come before allocations that are new to the count. */
static int put_replacements_first(struct reconciler *r, size_t first)
{
    const size_t n = r->out->n_place - first;
    if (!n || !r->out->place[first].canary)
        return 0;
    struct place_request *own = r->out->place + first;
    const struct place_request *copy = arena_memdup(r->a, own, n * sizeof(*own));
    if (!copy)
        return -ENOMEM;
    for (int pass = 0; pass < 2; pass++)
        for (size_t i = 0; i < n; i++)
            if ((copy[i].previous && !copy[i].canary) == (pass == 0))
                *own++ = copy[i];
    return 0;
}

int reconcile_group(struct reconciler *r, struct task_group *g, struct group_sets *s,
                    struct reconcile_group *out)
{
    struct alloc_list outdated = {0}, all_outdated = {0};
    struct rollout ro;
    const size_t first_request = r->out->n_place;
    out->updates.ignore += (int64_t)(s->ignored + s->over.n);
    s->progress.wanted = g->count;
    if (stop_lost(r, s, out) < 0 || stop_surplus(r, g, s, out) < 0 ||
        migrate_finish_handovers(r, g, s, out) < 0 || split_updates(r, g, s, &outdated, out) < 0 ||
        add_outdated(r, g, &outdated, &all_outdated) < 0 ||
        add_outdated(r, g, &s->failed, &all_outdated) < 0 ||
        add_outdated(r, g, &s->migrate, &all_outdated) < 0 ||
        add_outdated(r, g, &s->handing_over, &all_outdated) < 0)
        return -ENOMEM;
    const int64_t unchanged =
        (int64_t)(s->keep.n - outdated.n - s->rechecks.n) - out->updates.in_place;
    const bool needs_names = all_outdated.n || (int64_t)s->keep.n < g->count;
    if ((needs_names && index_names(r, g, s) < 0) ||
        rollout_begin(r, g, s, &all_outdated, &ro, out) < 0 || replace_failed(r, g, s, out) < 0 ||
        place_missing(r, g, s, out) < 0 || replace_running(r, g, s, &outdated, &ro, out) < 0 ||
        replace_stuck(r, g, s, out) < 0 || put_replacements_first(r, first_request) < 0 ||
        recheck_some(r, g, s, outdated.n ? 0 : rollout_max_parallel(r, g, s, &ro), out) < 0)
        return -ENOMEM;
    return rollout_end(r, g, s, all_outdated.n + s->rechecks.n, g->count - unchanged, &ro, out);
}
