// SPDX-License-Identifier: Apache-2.0
#include "server/duties/drain_room.h"

#include "model/moving.h"
#include "server/apply/fsm_volumes.h"

static bool has_pending_evaluation(const struct snap *snap, const struct job *j)
{
    struct state_iter it;
    const struct evaluation *e;
    state_evals_by_job(&it, snap, j->ns, j->id);
    while ((e = state_next(&it)) && (e->status != EVAL_PENDING || e->wait_until))
        ;
    return e;
}

/* Once the scheduler has found no place for an allocation that needs no volume to move, that one
 * does not count, or it would hold up the others until the deadline. */
static bool is_in_transit(const struct snap *snap, const struct allocation *x)
{
    if (!alloc_is_told_to_migrate(x) || !uuid_is_zero(&x->next_allocation))
        return false;
    const struct job *j = state_get_job(snap, x->ns, x->job_id);
    if (!j || j->stop || j->type != JOB_SERVICE)
        return false;
    if (alloc_migrate_mode(x) == MIGRATE_WITHIN_LIMIT)
        return !alloc_terminal(x) || state_job_awaits_placement(snap, j);
    return has_pending_evaluation(snap, j);
}

void drain_room_add(struct capacity *sum, const struct allocation *x)
{
    const struct capacity own = x->resources ? alloc_usage(x->resources) : (struct capacity){0};
    sum->cpu += own.cpu;
    sum->memory_mb += own.memory_mb;
}

struct capacity drain_room_in_transit(const struct snap *snap)
{
    struct capacity sum = {0};
    struct state_iter nodes, allocs;
    state_iter_all(&nodes, snap, TABLE_NODES);
    for (const struct node *n; (n = state_next(&nodes));) {
        if (!n->drain)
            continue;
        state_allocs_by_node(&allocs, snap, &n->id);
        for (const struct allocation *x; (x = state_next(&allocs));)
            if (is_in_transit(snap, x))
                drain_room_add(&sum, x);
    }
    return sum;
}

bool drain_room_suffices(const struct snap *snap, const struct node *n, const struct allocation *x,
                         struct capacity in_transit)
{
    const struct capacity all = node_capacity(n);
    const struct node_usage used = state_node_usage(snap, &n->id);
    if (!is_in_transit(snap, x))
        drain_room_add(&in_transit, x);
    return used.cpu + in_transit.cpu <= all.cpu &&
           used.memory_mb + in_transit.memory_mb <= all.memory_mb;
}

bool drain_volume_is_held(const struct snap *snap, const struct volume *v)
{
    struct state_iter it;
    state_allocs_by_node(&it, snap, &v->node_id);
    for (const struct allocation *x; (x = state_next(&it));)
        if (!alloc_terminal(x) && (x->job->type == JOB_BATCH || x->job->type == JOB_SYSBATCH) &&
            streq(x->ns, v->ns) && volume_use_of(x, v->name))
            return true;
    return false;
}
