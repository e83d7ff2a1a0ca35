// SPDX-License-Identifier: Apache-2.0
/* Moves the allocations that a drain or `alloc stop` has marked for migration, under the condition
 * that each mark states (enum migrate_mode). */
#include "model/migration.h"
#include "model/rebalance.h"
#include "sched/reconcile/reconcile_impl.h"
#include "state/moves.h"

static int move_now(struct reconciler *r, struct task_group *g, const struct allocation *x,
                    struct reconcile_group *out)
{
    const bool ends = is_dropped(r->in->job, x), lost = ends && node_lost(r, x);
    if (add_stop(r, x, lost ? STOP_LOST : STOP_MIGRATING, lost ? ALLOC_LOST : -1) < 0)
        return -ENOMEM;
    return ends ? 0 : add_place(r, replacement_of(g, x, STOP_NONE), out);
}

static const struct reservation *reservation_of(const struct reconciler *r,
                                                const struct allocation *x)
{
    return r->in->snap ? state_reservation_of(r->in->snap, x->job, x) : NULL;
}

/* The controller of moves has marked only what the limit allowed, but an update or a failure may
 * have taken other allocations down since. Unless its volumes have to go first, an allocation stops
 * in the same entry that places its replacement. */
static int move_within_limit(struct reconciler *r, struct task_group *g, const struct allocation *x,
                             struct availability *v, struct reconcile_group *out)
{
    const struct reservation *room = reservation_of(r, x);
    if ((alloc_rebalance_target(x) && !room) ||
        !availability_take(v, standing_of(r, x), g->migrate ? g->migrate->max_parallel : 1)) {
        out->updates.ignore++;
        return 0;
    }
    out->updates.migrate++;
    const bool needs_room = alloc_migrate_mode(x) == MIGRATE_WITH_ROOM;
    if (needs_room && !(room && room->has_volumes))
        return add_place(r, replacement_of(g, x, STOP_MIGRATING), out);
    if (move_now(r, g, x, out) < 0)
        return -ENOMEM;
    r->out->stop[r->out->n_stop - 1].needs_reservation = needs_room;
    return 0;
}

/* Allocations without a reservation come last, so that they cannot use up the limit in vain. */
int migrate_marked(struct reconciler *r, struct task_group *g, struct group_sets *s,
                   struct availability *v, struct reconcile_group *out)
{
    alloc_list_sort(&s->migrate);
    if (alloc_list_sort_by_standing(r, &s->migrate) < 0)
        return -ENOMEM;
    for (size_t i = 0; i < 2 * s->migrate.n; i++) {
        const struct allocation *x = s->migrate.items[i % s->migrate.n];
        const bool is_unconditional = alloc_migrate_mode(x) == MIGRATE_NOW;
        if ((reservation_of(r, x) != NULL) != (i < s->migrate.n))
            continue;
        out->updates.migrate += is_unconditional;
        if ((is_unconditional ? move_now(r, g, x, out) : move_within_limit(r, g, x, v, out)) < 0)
            return -ENOMEM;
    }
    return 0;
}

int migrate_finish_handovers(struct reconciler *r, const struct task_group *g, struct group_sets *s,
                             struct reconcile_group *out)
{
    cleanup_map struct map serving_names = {0};
    int64_t serving = 0;
    for (size_t i = 0; s->handing_over.n && i < s->keep.n; i++) {
        const struct allocation *x = s->keep.items[i];
        if (standing_of(r, x) != STANDING_SERVING)
            continue;
        serving++;
        if (map_put(&serving_names, str_of(x->name), (void *)x, NULL) < 0)
            return -ENOMEM;
    }
    struct alloc_list all = s->handing_over;
    alloc_list_sort(&all);
    if (alloc_list_sort_by_standing(r, &all) < 0)
        return -ENOMEM;
    s->handing_over = (struct alloc_list){0};
    for (size_t i = all.n; i-- > 0;) {
        const struct allocation *x = all.items[i];
        const bool is_needed = !map_get(&serving_names, str_of(x->name)) &&
                               serving + (int64_t)s->handing_over.n < g->count;
        out->updates.stop += !is_needed;
        if ((is_needed ? alloc_list_add(r->a, &s->handing_over, x)
                       : add_stop(r, x, STOP_MIGRATING, -1)) < 0)
            return -ENOMEM;
    }
    return 0;
}
