// SPDX-License-Identifier: Apache-2.0
/* Moves the allocations that a drain or `alloc stop` has marked for migration, under the condition
 * that each mark states (enum migrate_mode). */
#include "model/migration.h"
#include "model/rebalance.h"
#include "sched/reconcile/reconcile_impl.h"

static int move_now(struct reconciler *r, struct task_group *g, const struct allocation *x,
                    struct reconcile_group *out)
{
    const bool ends = is_dropped(r->in->job, x), lost = ends && node_lost(r, x);
    if (add_stop(r, x, lost ? STOP_LOST : STOP_MIGRATING, lost ? ALLOC_LOST : -1) < 0)
        return -ENOMEM;
    return ends ? 0 : add_place(r, replacement_of(g, x, STOP_NONE), out);
}

/* The drain controller has marked only what the limit allowed, but an update or a failure may have
 * taken other allocations down since. */
static int move_within_limit(struct reconciler *r, struct task_group *g, const struct allocation *x,
                             bool others_live, struct availability *v, struct reconcile_group *out)
{
    const enum standing s = standing_of(r, x);
    if (!availability_take(v, s, g->migrate ? g->migrate->max_parallel : 1)) {
        out->updates.ignore++;
        return 0;
    }
    out->updates.migrate++;
    const bool is_last = !v->serving && (s >= STANDING_RELAPSED || !others_live);
    if ((is_last && alloc_migrate_mode(x) == MIGRATE_KEEP_LAST) || alloc_rebalance_target(x))
        return add_place(r, replacement_of(g, x, STOP_MIGRATING), out);
    return move_now(r, g, x, out);
}

int migrate_marked(struct reconciler *r, struct task_group *g, struct group_sets *s,
                   struct availability *v, struct reconcile_group *out)
{
    alloc_list_sort(&s->migrate);
    if (alloc_list_sort_by_standing(r, &s->migrate) < 0)
        return -ENOMEM;
    for (size_t i = 0; i < s->migrate.n; i++) {
        const struct allocation *x = s->migrate.items[i];
        const bool is_unconditional = alloc_migrate_mode(x) == MIGRATE_NOW;
        const bool others_live = s->keep.n || i + 1 < s->migrate.n;
        out->updates.migrate += is_unconditional;
        if ((is_unconditional ? move_now(r, g, x, out)
                              : move_within_limit(r, g, x, others_live, v, out)) < 0)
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
