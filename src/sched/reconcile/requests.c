// SPDX-License-Identifier: Apache-2.0
/* The lists that reconcile builds: allocations, stops, placements and later evaluations. */
#include "model/migration.h"
#include "sched/reconcile/reconcile_impl.h"
#include "state/volume_ties.h"

size_t group_index(struct reconciler *r, const char *name, size_t hint)
{
    struct reconcile_result *out = r->out;
    if (hint < out->n_groups && streq(out->groups[hint].name, name))
        return hint;
    size_t i = 0;
    while (i < out->n_groups && !streq(out->groups[i].name, name))
        i++;
    if (i == out->n_groups)
        array_push(r, out->groups, out->n_groups, (struct reconcile_group){.name = name});
    return i;
}

static int by_index(const void *pa, const void *pb)
{
    const struct allocation *a = *(void *const *)pa, *b = *(void *const *)pb;
    const int64_t ia = alloc_name_index(a->name), ib = alloc_name_index(b->name);
    return COMPARE(ia, ib) ?: uuid_cmp(&a->id, &b->id);
}

void allocs_sort_by_index(struct objs allocs)
{
    objs_sort(allocs, by_index);
}

void allocs_sort_by_standing(struct reconciler *r, struct objs *l, size_t first)
{
    struct objs by[STANDING_SERVING + 1] = {0};
    allocs_sort_by_index(*l);
    for (size_t i = 0; i < l->n; i++) {
        const struct allocation *x = l->items[(first + i) % l->n];
        add_object(r, &by[standing_of(r, x)], x);
    }
    l->n = 0;
    for (size_t s = 0; s < ARRAY_LEN(by); s++)
        OBJS_FOR (const struct allocation, x, by[s])
            l->items[l->n++] = (void *)x;
}

size_t names_end(const struct objs *l, int64_t count)
{
    int64_t end = MAX(count, (int64_t)0);
    OBJS_FOR (const struct allocation, x, *l)
        end = MAX(end, alloc_name_index(x->name) + 1);
    return (size_t)end;
}

struct name_index name_index_new(struct reconciler *r, size_t size)
{
    uint64_t *words = check_oom(r, arena_array(r->a, uint64_t, BITS_WORDS(size) + 1));
    return (struct name_index){words, words ? size : 0};
}

bool name_index_take(struct name_index *names, int64_t index)
{
    const bool was_free = !bits_has(names->words, names->size, index);
    bits_set(names->words, names->size, index, true);
    return was_free;
}

int64_t name_index_next(struct name_index *names)
{
    while (names->cursor < names->size)
        if (name_index_take(names, (int64_t)names->cursor++))
            return (int64_t)names->cursor - 1;
    return -1;
}

void take_names(struct name_index *names, const struct objs *l)
{
    OBJS_FOR (const struct allocation, x, *l)
        name_index_take(names, alloc_name_index(x->name));
}

bool node_lost(const struct reconciler *r, const struct allocation *x)
{
    return node_is_lost(node_of(r, x));
}

/* --- stops, updates and placements --- */

void add_stop(struct reconciler *r, const struct allocation *x, enum stop_reason why)
{
    const struct stop_request s = {x, why};
    if (is_frozen(r) && why == STOP_NOT_NEEDED && !alloc_should_migrate(x) && !alloc_is_canary(x) &&
        !is_of_purged_job(r->in->job, x))
        return; /* The new version may not be deployed yet. */
    array_push(r, r->out->stop, r->out->n_stop, s);
}

const char *member_name(struct reconciler *r, const struct task_group *g, int64_t index)
{
    if (r->is_out_of_memory || !budget_fits(&r->budget, 0))
        return NULL;
    return check_oom(r, alloc_name_of(r->a, r->in->job->id, g->name, index));
}

struct place_request replacement_of(const struct reconciler *r, struct task_group *g,
                                    const struct allocation *x, enum stop_reason stop_reason)
{
    const struct node *n = is_everywhere(r) ? node_of(r, x) : NULL;
    return (struct place_request){
        .name = x->name, .group = g, .node = n, .previous = x, .stop_reason = stop_reason};
}

struct place_request reschedule_of(struct reconciler *r, struct task_group *g,
                                   const struct allocation *x)
{
    struct place_request p = replacement_of(r, g, x, STOP_RESCHEDULED);
    p.tracker = check_oom(r, tracker_next(r->a, x, r->in->now));
    return p;
}

void take_update(struct reconciler *r, struct group_state *s, const struct allocation *x,
                 enum change c)
{
    if (c == CHG_DESTROY) {
        add_object(r, &s->outdated, x);
    } else if (c == CHG_INPLACE) {
        const void *resize = map_get(&r->resizes, uuid_key(&x->id));
        s->out->updates.in_place++;
        s->out->updates.resize += resize != NULL;
        add_object(r, resize ? &r->out->resizes : &r->out->inplace, resize ?: x);
    } else {
        s->out->updates.ignore++;
    }
}

void add_request(struct reconciler *r, struct reconcile_group *out, struct place_request p)
{
    out->queued++;
    array_push(r, r->out->place, r->out->n_place, p);
}

void add_destructive(struct reconciler *r, struct reconcile_group *out, struct place_request p)
{
    out->queued++;
    array_push(r, r->destructive, r->n_destructive, p);
}

void add_place(struct reconciler *r, struct group_state *s, struct place_request p)
{
    const struct place_request newest = p;
    versions_choose(r, s, &p);
    /* The newest version may be the only one that suits a node which joins. */
    if (is_everywhere(r) && p.job && !p.previous)
        p.fallback = check_oom(r, arena_memdup(r->a, &newest, sizeof(newest)));
    /* A system job's earlier version returns only to a node that was meant to keep it. */
    if (!is_everywhere(r) || was_wanted(p.previous))
        versions_add_fallback(r, s, &p, &p);
    add_request(r, s->out, p);
}

/* Scaling down leaves a gap in the indexes if it stops a failed allocation. This closes it. */
const char *name_of_replacement(struct reconciler *r, struct group_state *s,
                                const struct allocation *x)
{
    const struct task_group *g = s->group;
    if (is_everywhere(r) || is_batch(r) || alloc_name_index(x->name) < g->count ||
        group_is_indexed(g) || state_move_keeps_name(r->in->snap, x, g))
        return x->name;
    const int64_t index = name_index_next(&s->names);
    const char *name = index >= 0 && index < g->count ? member_name(r, g, index) : NULL;
    return name ? name : x->name;
}

struct evaluation *add_followup(struct reconciler *r, nsec_t at, const char *trigger,
                                const char *description)
{
    const struct job *j = r->in->job;
    struct evaluation *e =
        check_oom(r, eval_new(r->a, j->ns, j->id, j->type, j->priority, trigger));
    if (!e)
        return NULL;
    uuid_from_seed(r->seed, &e->id);
    e->job_modify_index = j->modify_index;
    e->status_description = description;
    e->previous_eval = r->in->eval->id;
    e->wait_until = at;
    add_object(r, &r->out->followups, e);
    return e;
}
