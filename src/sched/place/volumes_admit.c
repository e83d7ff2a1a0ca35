// SPDX-License-Identifier: Apache-2.0
/* Checks the volumes of a placement when its plan is applied. Applying cannot fail, so a lack of
 * memory ends the process. */
#include "sched/place/volumes.h"

const char *volume_source_or_abort(struct arena *a, const struct volume_request *q,
                                   const char *alloc_name)
{
    const char *name = volume_source(a, q, alloc_name);
    if (!name)
        abort();
    return name;
}

/* The volumes that an allocation writes to, by name; a value is the strictest request. */
struct writes {
    struct map by_name;
    bool any_exclusive;
};

static void add_write(struct writes *w, const char *name, const struct volume_request *q)
{
    const bool exclusive = volume_is_exclusive(q);
    w->any_exclusive |= exclusive;
    if ((exclusive || !map_get(&w->by_name, str_of(name))) &&
        map_put(&w->by_name, str_of(name), (void *)q, NULL) < 0)
        abort();
}

/* Two allocations may write to a volume only if neither requests exclusive access. */
static bool writes_collide(struct arena *scratch, const struct writes *w,
                           const struct allocation *x)
{
    const struct omap *all = alloc_volume_requests(x);
    for (size_t i = 0; i < all->n; i++) {
        const struct volume_request *other = all->items[i].value;
        const bool exclusive = volume_is_exclusive(other);
        if (other->read_only || !(exclusive || w->any_exclusive) || !streq(other->type, "host"))
            continue;
        const struct volume_request *q =
            map_get(&w->by_name, str_of(volume_source_or_abort(scratch, other, x->name)));
        if (q && (exclusive || volume_is_exclusive(q)))
            return true;
    }
    return false;
}

/* The allocation that is replaced does not count, because it ends first. */
static bool has_other_writer(const struct admission *check, const struct writes *w)
{
    cleanup_arena struct arena *scratch = arena_new(0);
    struct state_iter it;
    const struct allocation *x;
    if (!scratch)
        abort();
    state_allocs_by_node(&it, check->snap, &check->node->id);
    while ((x = state_next(&it)))
        if (volumes_are_used_by(x) && !uuid_eq(&x->id, &check->alloc->previous_allocation) &&
            writes_collide(scratch, w, x))
            return true;
    return false;
}

bool volumes_admit(const struct admission *check)
{
    const struct allocation *a = check->alloc;
    const struct task_group *g = job_find_group(check->job, a->task_group);
    struct writes w = {0};
    bool fit = true;
    for (size_t i = 0; fit && g && check->format >= 5 && i < g->volumes.n; i++) {
        const struct volume_request *q = g->volumes.items[i].value;
        if (!streq(q->type, "host"))
            continue;
        const char *name = volume_source_or_abort(check->arena, q, a->name);
        struct volume_demand d = volume_demand_of(check->snap, check->job, a->name, q, name);
        d.claimed = d.tie.volume && check->format < MOVE_FORMAT ? NULL : d.claimed;
        fit = !volumes_refusal(check->snap, check->node, check->job->ns, &d);
        if (!q->read_only)
            add_write(&w, name, q);
    }
    fit = fit && !(w.by_name.n && has_other_writer(check, &w));
    map_free(&w.by_name);
    return fit;
}
