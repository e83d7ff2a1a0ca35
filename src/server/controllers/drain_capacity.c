// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/drain_capacity.h"

#include <errno.h>

#include "model/device.h"
#include "model/migration.h"
#include "server/apply/fsm_volumes.h"

bool job_has_pending_evaluation(const struct snap *snap, const struct job *j)
{
    struct state_iter it;
    const struct evaluation *e;
    state_evals_by_job(&it, snap, j->ns, j->id);
    while ((e = state_next(&it)) && (e->status != EVAL_PENDING || e->wait_until))
        ;
    return e;
}

/* An allocation that needs no volume move stops counting once the scheduler has failed to place it.
 * Otherwise it would hold up the others until the deadline. */
static bool is_in_transit(const struct snap *snap, const struct allocation *x)
{
    if (!alloc_should_migrate(x) || !uuid_is_zero(&x->next_allocation))
        return false;
    const struct job *j = state_get_job(snap, x->ns, x->job_id);
    if (!j || j->stop || j->type != JOB_SERVICE || j->create_index != x->job_create_index)
        return false;
    if (alloc_migrate_mode(x) == MIGRATE_WITHIN_LIMIT)
        return !alloc_terminal(x) || state_job_awaits_placement(snap, j);
    return job_has_pending_evaluation(snap, j);
}

int transit_add(struct arena *a, struct transit *t, const struct allocation *x)
{
    capacity_add_compute(&t->needed, alloc_needs(x));
    return objs_add(a, &t->allocs, (void *)x);
}

int transit_find(struct arena *a, const struct snap *snap, struct transit *ret)
{
    struct state_iter nodes, allocs;
    state_iter_all(&nodes, snap, TABLE_NODES);
    for (const struct node *n; (n = state_next(&nodes));) {
        if (!n->drain)
            continue;
        state_allocs_by_node(&allocs, snap, &n->id);
        for (const struct allocation *x; (x = state_next(&allocs));)
            if (is_in_transit(snap, x) && transit_add(a, ret, x) < 0)
                return -ENOMEM;
    }
    return 0;
}

bool alloc_awaits_volume(const struct snap *snap, const struct allocation *x)
{
    const struct task_group *g = alloc_migrate_mode(x) == MIGRATE_WITHIN_LIMIT
                                     ? job_find_group(x->job, x->task_group)
                                     : NULL;
    return group_has_host_volume(g) && is_in_transit(snap, x);
}

static bool requests_devices(const struct allocation *x)
{
    const struct task_group *g = job_find_group(x->job, x->task_group);
    return g && group_count_device_blocks(g);
}

bool drain_hits_reservation(const struct snap *snap, struct objs reservations,
                            const struct allocation *x, const struct transit *t)
{
    struct capacity in_transit = t->needed;
    for (size_t i = 0; reservations.n && i < t->allocs.n; i++)
        if ((allocs_may_collide(x, t->allocs.items[i]) ||
             (requests_devices(x) && requests_devices(t->allocs.items[i]))) &&
            alloc_awaits_volume(snap, t->allocs.items[i]))
            return true;
    OBJS_FOR (const struct set_aside, r, reservations) {
        in_transit.cpu -= r->needed.cpu;
        in_transit.memory_mb -= r->needed.memory_mb;
    }
    OBJS_FOR (const struct set_aside, r, reservations) {
        struct capacity sum = r->needed;
        capacity_add_compute(&sum, in_transit);
        capacity_add_compute(&sum, alloc_needs(x));
        if (node_has_capacity(snap, r->node, r->needed) &&
            node_has_capacity(snap, r->node, alloc_needs(x)) &&
            !node_has_capacity(snap, r->node, sum))
            return true;
    }
    return false;
}

/* The target's free devices are known only once the other allocation has been placed. */
static bool competes_for_devices(const struct move_set *p, const struct allocation *x)
{
    bool needs_devices = false;
    for (size_t i = 0, n = requests_devices(x) ? p->members.n : 0; i < n; i++) {
        const struct move_member *m = p->members.items[i];
        if (m->alloc == x)
            return false;
        needs_devices |= requests_devices(m->alloc);
    }
    return needs_devices;
}

bool drain_target_fits(const struct snap *snap, const struct move_set *p, const struct transit *t)
{
    struct capacity sum = t->needed;
    OBJS_FOR (const struct allocation, x, t->allocs)
        if (competes_for_devices(p, x))
            return false;
    OBJS_FOR (const struct move_member, m, p->members) {
        if (!is_in_transit(snap, m->alloc))
            capacity_add_compute(&sum, alloc_needs(m->alloc));
        OBJS_FOR (const struct allocation, x, t->allocs)
            if (m->alloc->job->type == JOB_SERVICE && allocs_may_collide(m->alloc, x))
                return false;
    }
    return node_has_capacity(snap, p->target, sum);
}

static bool uses_volume(const struct allocation *x, const struct volume *v)
{
    return alloc_mounts(x, v->ns, v->name);
}

static bool uses_any_volume(const struct allocation *x, const struct move_set *p)
{
    OBJS_FOR (const struct volume, v, p->volumes)
        if (uses_volume(x, v))
            return true;
    return false;
}

bool move_set_held_by_batch(const struct snap *snap, const struct move_set *p,
                            const struct node *from)
{
    struct state_iter it;
    state_allocs_by_node(&it, snap, &from->id);
    for (const struct allocation *x; (x = state_next(&it));)
        if (!alloc_terminal(x) && (x->job->type == JOB_BATCH || x->job->type == JOB_SYSBATCH) &&
            uses_any_volume(x, p))
            return true;
    return false;
}

bool move_set_held_by_service(const struct snap *snap, const struct move_set *p,
                              const struct node *from, const struct map *stopping)
{
    struct state_iter it;
    state_allocs_by_node(&it, snap, &from->id);
    for (const struct allocation *x; (x = state_next(&it));) {
        const bool stops = alloc_should_migrate(x) && alloc_migrate_mode(x) <= MIGRATE_WITHIN_LIMIT;
        if (!alloc_terminal(x) && x->job->type == JOB_SERVICE && !stops &&
            !map_get(stopping, uuid_key(&x->id)) && uses_any_volume(x, p))
            return true;
    }
    return false;
}

static bool has_stopped_user(const struct snap *snap, const struct volume *v)
{
    struct state_iter it;
    state_allocs_by_node(&it, snap, &v->node_id);
    for (const struct allocation *x; (x = state_next(&it));)
        if (alloc_client_terminal(x) && alloc_migrate_mode(x) == MIGRATE_WITHIN_LIMIT &&
            uses_volume(x, v) && is_in_transit(snap, x))
            return true;
    return false;
}

bool drain_volume_waits_for(const struct snap *snap, const struct allocation *x)
{
    struct state_iter it;
    state_volumes_by_node(&it, snap, &x->node_id);
    for (const struct volume *v; (v = state_next(&it));)
        if (uses_volume(x, v) && has_stopped_user(snap, v))
            return true;
    return false;
}
