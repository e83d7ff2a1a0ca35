// SPDX-License-Identifier: Apache-2.0
/* What one task group needs: how many to stop, update and place, and under which names. */
#include "model/migration.h"
#include "sched/rules/distinct.h"
#include "sched/reconcile/reconcile_impl.h"
#include "state/instances.h"

/* Those whose name is free have no replacement now. They get one as absent ones do. */
static void replace_handing_over(struct reconciler *r, struct group_state *s, bool has_successor)
{
    OBJS_FOR (const struct allocation, x, s->handing_over)
        if (uuid_is_zero(&x->next_allocation) != has_successor &&
            name_index_take(&s->names, alloc_name_index(x->name)))
            add_object(r, &s->absent, x);
}

static void index_names(struct reconciler *r, struct group_state *s)
{
    s->names = name_index_new(r, names_end(&s->handing_over, s->group->count));
    OBJS_FOR (const struct instance, i, s->over)
        name_index_take(&s->names, alloc_name_index(i->name));
    const struct objs lists[] = {s->keep, s->migrate, s->failed, s->lost, s->absent, s->in_transit};
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        take_names(&s->names, &lists[i]);
    /* A successor can be handing over too. It is the one to replace, or it would be replaced again
     * at its drain's deadline. */
    replace_handing_over(r, s, false);
    replace_handing_over(r, s, true);
}

/* Splits `keep`: in-place updates go to the result or to `rechecks`, and others to `outdated`. */
static void split_updates(struct reconciler *r, struct group_state *s)
{
    const struct task_group *g = s->group;
    bool distinct = asks_distinct(r->in->job, g);
    if (distinct)
        allocs_sort_by_index(s->keep);
    for (size_t i = 0; i < s->keep.n && !has_aborted(r); i++) {
        const struct allocation *x = s->keep.items[i];
        enum change c = update_class(r, g, x);
        if (c == CHG_DESTROY && resize_reserve(r, g, x))
            c = CHG_INPLACE;
        if (c == CHG_INPLACE && distinct && !keep_distinct(r, g, x))
            c = CHG_DESTROY;
        if (c == CHG_INPLACE && needs_recheck(r, g, x->job))
            add_object(r, &s->rechecks, x);
        else
            take_update(r, s, x, c);
    }
}

/* One that runs gives its name away only in a handover, though it may name a surplus duplicate. */
static bool has_replacement(const struct reconciler *r, const struct allocation *x, bool hands_over)
{
    const struct allocation *next = hands_over ? state_live_successor(r->in->snap, x) : NULL;
    return alloc_terminal(x) ? !uuid_is_zero(&x->next_allocation) : next && !node_lost(r, next);
}

/* Returns the allocations that the newest version would replace, with those that are about to be
 * replaced anyway. They need canaries like any others, unless they have a replacement already. */
static struct objs find_all_outdated(struct reconciler *r, const struct group_state *s)
{
    const struct objs *lists[] = {&s->outdated, &s->failed, &s->migrate, &s->handing_over,
                                  &s->in_transit};
    struct objs all = {0};
    for (size_t i = 0; i < ARRAY_LEN(lists) && !has_aborted(r); i++)
        OBJS_FOR (const struct allocation, x, *lists[i])
            if (!has_replacement(r, x, lists[i] == &s->handing_over) &&
                update_class(r, s->group, x) == CHG_DESTROY)
                add_object(r, &all, x);
    return all;
}

/* Replaces at most `missing` allocations of the list. Returns how many are missing after that. */
static int64_t place_lost(struct reconciler *r, struct group_state *s, struct objs *l,
                          int64_t missing)
{
    allocs_sort_by_index(*l);
    for (size_t i = 0; i < l->n && missing > 0 && !is_scaled_away(s->group, l->items[i]);
         i++, missing--) {
        add_place(r, s, replacement_of(r, s->group, l->items[i], STOP_NONE));
        s->out->updates.place++;
    }
    return missing;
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

static void place_new(struct reconciler *r, struct group_state *s, int64_t missing)
{
    for (; missing > 0 && !has_aborted(r); missing--) {
        int64_t i = name_index_next(&s->names);
        if (i < 0)
            break; /* only after duplicate names; the next evaluation finds a free one */
        struct place_request p = {.name = member_name(r, s->group, i), .group = s->group};
        p.previous = find_predecessor(r, p.name);
        add_place(r, s, p);
        s->out->updates.place++;
    }
}

/* Fills the places that are lost or were never filled. */
static void place_missing(struct reconciler *r, struct group_state *s)
{
    const struct task_group *g = s->group;
    int64_t missing = g->count - (int64_t)(s->over.n + s->keep.n + s->migrate.n + s->failed.n);
    missing = place_lost(r, s, &s->in_transit, missing);
    missing = place_lost(r, s, &s->lost, missing);
    missing = place_lost(r, s, &s->absent, missing);
    if (missing <= 0 || !versions_may_fill(r, s))
        return;
    if (is_frozen(r)) /* The newest version's count is not in force yet. */
        missing -= MAX(g->count - job_find_group(s->versions.working, g->name)->count, (int64_t)0);
    place_new(r, s, missing);
}

struct availability count_available(struct reconciler *r, const struct group_state *s,
                                    int64_t count)
{
    struct availability v = {.count = count};
    size_t k = 0;
    /* `outdated` is a part of `keep`, in the same order. A drain marks its candidates in turns. */
    OBJS_FOR (const struct allocation, x, s->keep) {
        const bool is_outdated = k < s->outdated.n && s->outdated.items[k] == x;
        const struct node *n = node_of(r, x);
        availability_add(&v, standing_of(r, x), is_outdated || (n && n->drain));
        k += is_outdated;
    }
    OBJS_FOR (const struct allocation, x, s->migrate)
        if (alloc_migrate_mode(x) != MIGRATE_NOW)
            availability_add(&v, standing_of(r, x), true);
    return v;
}

void place_destructive(struct reconciler *r, struct group_state *s, struct availability *v,
                       int64_t max_parallel, size_t most)
{
    struct objs *l = &s->outdated;
    size_t n = 0;
    if (!max_parallel)
        most = 0;
    /* A node without room for the new version of a system job must not hold up the others, so each
     * evaluation begins with another one. */
    if (most && l->n)
        allocs_sort_by_standing(r, l, is_everywhere(r) ? r->in->seed[0] % l->n : 0);
    for (; n < MIN(l->n, most); n++) {
        const struct allocation *x = l->items[n];
        if (!availability_take(v, standing_of(r, x), max_parallel))
            break;
        struct place_request p = replacement_of(r, s->group, x, STOP_UPDATING);
        p.name = name_of_replacement(r, s, x);
        add_destructive(r, s->out, p);
    }
    s->out->updates.destructive += (int64_t)n;
    s->out->updates.ignore += (int64_t)(l->n - n);
    s->out->rolling_left = l->n - n;
}

/* Drains and updates share one limit. Drains come first, because they have a deadline. */
static void replace_running(struct reconciler *r, struct group_state *s)
{
    if (!s->outdated.n && !s->migrate.n)
        return;
    struct availability v = count_available(r, s, s->group->count);
    migrate_marked(r, s, &v);
    place_destructive(r, s, &v, rollout_max_parallel(r, s), SIZE_MAX);
}

/* A canary that has found no room must not get the place of an allocation that has just left it. It
 * does come before allocations that are new to the count. */
static void put_replacements_first(struct reconciler *r, size_t first)
{
    const size_t n = r->out->n_place - first;
    if (!n || !r->out->place[first].canary)
        return;
    struct place_request *own = r->out->place + first;
    const struct place_request *copy = check_oom(r, arena_memdup(r->a, own, n * sizeof(*own)));
    for (int pass = 0; copy && pass < 2; pass++)
        for (size_t i = 0; i < n; i++)
            if ((copy[i].previous && !copy[i].canary) == (pass == 0))
                *own++ = copy[i];
}

void reconcile_group(struct reconciler *r, struct group_state *s)
{
    struct desired_updates *u = &s->out->updates;
    const int64_t count = s->group->count;
    const size_t first_request = r->out->n_place;
    s->progress.wanted = count;
    u->ignore += (int64_t)s->over.n;
    u->stop += (int64_t)s->lost.n;
    OBJS_FOR (const struct allocation, x, s->lost)
        add_stop(r, x, STOP_LOST);
    stop_surplus(r, s);
    migrate_finish_handovers(r, s);
    split_updates(r, s);

    struct objs all_outdated = find_all_outdated(r, s);
    const int64_t unchanged = (int64_t)(s->keep.n - s->outdated.n - s->rechecks.n) - u->in_place;
    if (all_outdated.n || (int64_t)s->keep.n < count)
        index_names(r, s);
    if (has_aborted(r))
        return;
    rollout_begin(r, s, &all_outdated);
    replace_failed(r, s);
    place_missing(r, s);
    replace_running(r, s);
    replace_stuck(r, s);
    put_replacements_first(r, first_request);
    recheck_some(r, s, s->outdated.n ? 0 : rollout_max_parallel(r, s));
    rollout_end(r, s, all_outdated.n + s->rechecks.n, count - unchanged);
}
