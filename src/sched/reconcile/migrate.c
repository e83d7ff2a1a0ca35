// SPDX-License-Identifier: Apache-2.0
/* Moves the allocations that a drain or `alloc stop` has marked for migration, under the condition
 * that each mark states (enum migrate_mode). */
#include "model/migration.h"
#include "model/rebalance.h"
#include "sched/reconcile/reconcile_impl.h"
#include "state/moves.h"

/* The controller of moves has marked only what the limit allowed, but an update or a failure may
 * have taken other allocations down since. Unless its volumes have to go first, an allocation stops
 * in the same entry that places its replacement. */
static void migrate_alloc(struct reconciler *r, struct group_state *s, const struct allocation *x,
                          const struct reservation *room, struct availability *v)
{
    const int64_t limit = group_max_migrations(s->group);
    if (alloc_migrate_mode(x) != MIGRATE_NOW &&
        ((alloc_rebalance_target(x) && !room) || !availability_take(v, standing_of(r, x), limit))) {
        s->out->updates.ignore++;
        return;
    }
    s->out->updates.migrate++;
    const bool needs_room = alloc_migrate_mode(x) == MIGRATE_WITH_ROOM;
    if (needs_room && !state_reservation_allows_stop(r->in->snap, room)) {
        add_place(r, s, replacement_of(r, s->group, x, STOP_MIGRATING));
        return;
    }
    const bool ends = is_dropped(r->in->job, x);
    add_stop(r, x, ends && node_lost(r, x) ? STOP_LOST : STOP_MIGRATING);
    if (!has_aborted(r))
        r->out->stop[r->out->n_stop - 1].needs_reservation = needs_room;
    if (!ends)
        add_place(r, s, replacement_of(r, s->group, x, STOP_NONE));
}

/* Allocations without a target come last, so that they cannot use up the limit in vain. */
void migrate_marked(struct reconciler *r, struct group_state *s, struct availability *v)
{
    allocs_sort_by_standing(r, &s->migrate, 0);
    for (int pass = 0; pass < 2; pass++)
        OBJS_FOR (const struct allocation, x, s->migrate) {
            const struct move *m = state_get_move(r->in->snap, &x->id);
            const struct reservation *room = state_reservation_of(r->in->snap, x->job, x);
            const bool has_target = room || (m && m->preempts && !m->wait);
            if (has_target == (pass == 0))
                migrate_alloc(r, s, x, room, v);
        }
}

void migrate_finish_handovers(struct reconciler *r, struct group_state *s)
{
    cleanup_map struct map serving_keys = {0}; /* It has names that stay, and IDs that hand over. */
    struct objs all = s->handing_over;
    int64_t serving = 0;
    if (!all.n)
        return;
    OBJS_FOR (const struct allocation, x, s->keep) {
        if (standing_of(r, x) != STANDING_SERVING)
            continue;
        serving++;
        add_entry(r, &serving_keys, str_of(x->name), x);
    }
    OBJS_FOR (const struct allocation, x, all)
        if (standing_of(r, x) == STANDING_SERVING)
            add_entry(r, &serving_keys, uuid_key(&x->id), x);
    allocs_sort_by_standing(r, &all, 0);
    s->handing_over = (struct objs){0};
    for (size_t i = all.n; i-- > 0;) {
        const struct allocation *x = all.items[i];
        const bool is_relieved = map_get(&serving_keys, str_of(x->name)) ||
                                 map_get(&serving_keys, uuid_key(&x->next_allocation));
        const bool is_needed =
            (!is_relieved && serving + (int64_t)s->handing_over.n < s->group->count) ||
            is_needed_plugin(r, x);
        s->out->updates.stop += !is_needed;
        if (is_needed)
            add_object(r, &s->handing_over, x);
        else
            add_stop(r, x, STOP_MIGRATING);
    }
}
