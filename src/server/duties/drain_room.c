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
    if (!j || j->stop || j->type != JOB_SERVICE || j->create_index != x->job_create_index)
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

static bool uses(const struct allocation *x, const struct volume *v)
{
    return streq(x->ns, v->ns) && volume_use_of(x, v->name);
}

bool drain_volume_is_held(const struct snap *snap, const struct volume *v)
{
    struct state_iter it;
    state_allocs_by_node(&it, snap, &v->node_id);
    for (const struct allocation *x; (x = state_next(&it));)
        if (!alloc_terminal(x) && (x->job->type == JOB_BATCH || x->job->type == JOB_SYSBATCH) &&
            uses(x, v))
            return true;
    return false;
}

bool drain_volume_has_other_service(const struct snap *snap, const struct volume *v,
                                    const struct map *stopping)
{
    struct state_iter it;
    state_allocs_by_node(&it, snap, &v->node_id);
    for (const struct allocation *x; (x = state_next(&it));) {
        const bool stops =
            alloc_is_told_to_migrate(x) && alloc_migrate_mode(x) <= MIGRATE_WITHIN_LIMIT;
        if (!alloc_terminal(x) && x->job->type == JOB_SERVICE && !stops &&
            !map_get(stopping, uuid_key(&x->id)) && uses(x, v))
            return true;
    }
    return false;
}

static bool has_ended_for(const struct snap *snap, const struct volume *v)
{
    struct state_iter it;
    state_allocs_by_node(&it, snap, &v->node_id);
    for (const struct allocation *x; (x = state_next(&it));)
        if (alloc_client_terminal(x) && alloc_migrate_mode(x) == MIGRATE_WITHIN_LIMIT &&
            uses(x, v) && is_in_transit(snap, x))
            return true;
    return false;
}

bool drain_volume_waits_for(const struct snap *snap, const struct allocation *x)
{
    struct state_iter it;
    state_volumes_by_node(&it, snap, &x->node_id);
    for (const struct volume *v; (v = state_next(&it));)
        if (uses(x, v) && has_ended_for(snap, v))
            return true;
    return false;
}
