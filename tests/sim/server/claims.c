// SPDX-License-Identifier: Apache-2.0
/* Checks that no single-writer volume has two writers, and that every claim has its job and
 * volume. */
#include "tests/sim/server/world.h"

static bool is_exclusive_writer(const struct allocation *x)
{
    const struct task_group *g = job_find_group(x->job, x->task_group);
    const struct volume_request *q = g ? omap_get(&g->volumes, "data") : NULL;
    return q && volume_is_exclusive(q) && !alloc_terminal(x);
}

static void check_writers(struct world *w, const struct snap *snap, const struct node *n)
{
    struct state_iter it;
    const struct allocation *x, *first = NULL;
    state_allocs_by_node(&it, snap, &n->id);
    while ((x = state_next(&it))) {
        if (!is_exclusive_writer(x))
            continue;
        if (first)
            world_fail(w, "%s and %s write to one volume of %s", first->name, x->name, n->name);
        first = x;
    }
}

void check_volumes(struct world *w, const struct snap *snap)
{
    struct state_iter it;
    const struct node *n;
    const struct volume_claim *c;
    state_iter_all(&it, snap, TABLE_VOLUME_CLAIMS);
    while ((c = state_next(&it)))
        if (!state_get_job(snap, c->ns, c->job_id) || !state_get_volume(snap, &c->volume_id))
            world_fail(w, "the claim of %s on volume %s has no owner or no volume", c->alloc_name,
                       UUID_Z(&c->volume_id));
    state_iter_all(&it, snap, TABLE_NODES);
    while ((n = state_next(&it)))
        check_writers(w, snap, n);
}
