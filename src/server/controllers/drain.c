// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/drain.h"

#include <errno.h>

#include "model/migration.h"
#include "sched/rules/csi_claims.h"
#include "sched/reconcile/reconcile.h"
#include "server/controllers/drain_capacity.h"
#include "server/controllers/drain_pass.h"
#include "server/controllers/drain_volumes.h"
#include "state/instances.h"

/* --- one node --- */

/* Returns whether the allocation must end before the drain is complete. */
static bool must_leave(const struct drain_pass *p, const struct node *n, const struct allocation *x)
{
    return !alloc_client_terminal(x) && !csi_plugin_stays(p->snap, n->drain, x) &&
           !(x->job->type == JOB_SYSTEM && n->drain->ignore_system_jobs);
}

/* A CSI plugin does not count, because it may be waiting for system jobs to stop. */
static bool has_non_system_allocs(struct drain_pass *p, const struct node *n)
{
    struct state_iter it;
    const struct allocation *x;
    state_allocs_by_node(&it, p->snap, &n->id);
    while ((x = state_next(&it)))
        if (!alloc_client_terminal(x) && x->job->type != JOB_SYSTEM &&
            !csi_find_drain_holder(p->snap, n, x, p->now))
            return true;
    return false;
}

static int drain_alloc(struct drain_pass *p, const struct allocation *x, bool over, bool others)
{
    const struct job *j = state_get_job(p->snap, x->ns, x->job_id);
    bool fresh;
    if (alloc_terminal(x) || (alloc_should_migrate(x) && alloc_migrate_mode(x) == MIGRATE_NOW))
        return 0;
    if (over || (x->job->type == JOB_SYSTEM && (!others || drain_volume_waits_for(p->snap, x))))
        return drain_mark(p, x, MIGRATE_NOW);
    return x->job->type == JOB_SERVICE && j
               ? drain_add_job(p, &p->services, j->ns, j->id, j, &fresh)
               : 0;
}

/* Returns whether a replacement that needs this allocation's data has yet to be placed. */
static bool awaits_replacement(const struct drain_pass *p, const struct allocation *x)
{
    const struct job *j = state_get_job(p->snap, x->ns, x->job_id);
    return alloc_wants_data(x) && j && !j->stop && state_job_awaits_placement(p->snap, j);
}

/* Returns whether a replacement still has to read a disk of the node. A node that is away can hold
 * up the drain only until its deadline. */
static bool has_data_to_migrate(const struct drain_pass *p, const struct node *n, bool over)
{
    struct state_iter it;
    state_instances_by_node(&it, p->snap, &n->id);
    for (const struct instance *i; (i = state_next(&it));) {
        const enum disk_transfer t = state_disk_transfer(p->snap, i);
        if (t == TRANSFER_PENDING ? !over || !node_is_away(n) : t == TRANSFER_UNPLACED && !over)
            return true;
    }
    return false;
}

/* A failed allocation's disk can leave only with its replacement, so that does not wait for the
 * reschedule delay. */
static bool must_reschedule_now(const struct drain_pass *p, const struct allocation *x)
{
    nsec_t at;
    return x->client_status == ALLOC_FAILED && x->desired_status == ALLOC_RUN &&
           uuid_is_zero(&x->next_allocation) && !alloc_is_forced(x) && awaits_replacement(p, x) &&
           reschedule_time(x, &at);
}

static int force_reschedule(struct drain_pass *p, const struct allocation *x)
{
    const int r = drain_evaluate(p, p->reschedule, x);
    return r < 0 ? r : uuids_add(p->a, &p->reschedule->alloc_transition.ids, &x->id);
}

/* Completes the drain with a separate command, which lists the volumes that stay behind. */
static int finish_with_volumes(struct drain_pass *p, const struct node *n, const struct smap *left)
{
    struct command *c = command_new(p->a, CMD_NODE_DRAINED);
    if (!c)
        return -ENOMEM;
    c->node_drained.seen_index = snap_index(p->snap);
    c->node_drained.left = *left;
    return uuids_add(p->a, &c->node_drained.ids, &n->id) < 0 ? -ENOMEM
                                                             : objs_add(p->a, &p->out->commands, c);
}

static void wake_at(struct drain_pass *p, nsec_t at)
{
    if (!p->out->next || at < p->out->next)
        p->out->next = at;
}

static int reconcile_node(struct drain_pass *p, const struct node *n)
{
    struct state_iter it;
    const struct allocation *x;
    const struct drain_strategy *d = n->drain;
    bool over = drain_is_expired(d, p->now), others = has_non_system_allocs(p, n), empty = true;
    /* On a region's only node, it is useless to wait for replacements. */
    const bool replaces =
        !over && (d->allows_downtime != 1 || snap_count(p->snap, TABLE_NODES) > 1);
    struct drained_volumes volumes = {0};
    int r = 0;
    p->out->busy = true;
    state_allocs_by_node(&it, p->snap, &n->id);
    while (r == 0 && (x = state_next(&it))) {
        if (replaces && must_reschedule_now(p, x)) {
            empty = false;
            r = force_reschedule(p, x);
        }
        if (!must_leave(p, n, x))
            continue;
        empty = false;
        if (!csi_find_drain_holder(p->snap, n, x, p->now))
            r = drain_alloc(p, x, x->job->type == JOB_SERVICE ? !replaces : over, others);
    }
    if (r == 0) /* Unused volumes can move without waiting for the other allocations. */
        r = drain_volumes(p->a, p->snap, n, p->now, &p->out->commands, &volumes);
    const bool has_claims = csi_find_drain_holder(p->snap, n, NULL, p->now);
    if (has_claims && over)
        wake_at(p, p->now + CSI_DRAIN_GRACE / 10);
    empty = empty && !volumes.moving && !has_claims && !has_data_to_migrate(p, n, !replaces);
    if (r == 0 && empty)
        return volumes.left_behind.n ? finish_with_volumes(p, n, &volumes.left_behind)
                                     : uuids_add(p->a, &p->done->node_drained.ids, &n->id);
    if (!over && d->force_deadline)
        wake_at(p, d->force_deadline);
    return r;
}

/* A drain in a restored snapshot may have ended long ago. If it has no time left, it would stop all
 * that runs on the node at once. */
static bool is_outdated_by_restore(const struct drain_pass *p, const struct node *n)
{
    const nsec_t restored = state_restore_time(p->snap, p->now);
    return n->last_drain && n->last_drain->updated_at < restored &&
           drain_is_expired(n->drain, restored + CLIENT_REPORT_TIME);
}

static int cancel_drain(struct drain_pass *p, const struct node *n)
{
    struct command *c = command_new(p->a, CMD_NODE_DRAIN);
    if (!c || smap_set(p->a, &c->node_drain.meta, "cancel_message",
                       "A snapshot was restored when the drain had no time left") < 0)
        return -ENOMEM;
    c->node_drain.id = n->id;
    c->node_drain.mark_eligible = n->until_start;
    return objs_add(p->a, &p->out->commands, c);
}

/* --- all nodes --- */

static int add_transition(struct drain_pass *p, struct command *c)
{
    return c->alloc_transition.ids.n ? objs_add(p->a, &p->out->commands, c) : 0;
}

static int run_drain_pass(struct drain_pass *p)
{
    struct state_iter it;
    const struct node *n;
    int r = 0;
    if (!p->done || !(p->end = controller_new_migration(p->a, MIGRATE_NOW)) ||
        !(p->reschedule = controller_new_migration(p->a, MIGRATE_NOW)))
        return -ENOMEM;
    p->reschedule->alloc_transition.transition->migrate = TRI_UNSET;
    p->reschedule->alloc_transition.transition->force_reschedule = 1;
    for (size_t mode = 0; mode < ARRAY_LEN(p->move); mode++)
        if (!(p->move[mode] = controller_new_migration(p->a, (enum migrate_mode)mode)))
            return -ENOMEM;
    p->end->alloc_transition.transition->migrate_disable_placement = 1;
    p->done->node_drained.seen_index = snap_index(p->snap);
    state_iter_all(&it, p->snap, TABLE_NODES);
    while (r == 0 && (n = state_next(&it)))
        if (n->drain)
            r = is_outdated_by_restore(p, n) ? cancel_drain(p, n) : reconcile_node(p, n);
    if (r == 0)
        r = drain_begin_rebalancing(p);
    if (r == 0)
        r = drain_mark_services(p);
    if (r == 0)
        r = drain_end_rebalancing(p);
    for (size_t mode = 0; r == 0 && mode < ARRAY_LEN(p->move); mode++)
        r = add_transition(p, p->move[mode]);
    if (r == 0)
        r = add_transition(p, p->end);
    if (r == 0)
        r = add_transition(p, p->reschedule);
    if (r == 0 && p->done->node_drained.ids.n)
        r = objs_add(p->a, &p->out->commands, p->done);
    return r;
}

static int reconcile_drains(void *ctx, struct arena *a, const struct snap *snap, nsec_t now,
                            uint64_t seed[2], struct controller_result *ret)
{
    struct drain_pass p = {
        .a = a,
        .snap = snap,
        .now = now,
        .seed = seed,
        .out = ret,
        .supports_modes = snap_entry_version(snap) >= 6,
        .done = command_new(a, CMD_NODE_DRAINED),
    };
    int r = run_drain_pass(&p);
    map_free(&p.services);
    map_free(&p.previews);
    map_free(&p.rebalancing.targets);
    map_free(&p.rebalancing.progressing);
    map_free(&p.rebalancing.arrivals);
    map_free(&p.follower_ids);
    for (size_t mode = 0; mode < ARRAY_LEN(p.evaluated); mode++)
        map_free(&p.evaluated[mode]);
    return r;
}

/* Watches draining nodes and planned moves. Meanwhile it watches all allocations, because
 * replacements have to become healthy. */
static bool is_relevant_change(const struct store_change *c, bool busy)
{
    const struct node *n = c->table == TABLE_NODES ? state_data(c->now) : NULL;
    const struct job_stats *s = c->table == TABLE_JOB_STATS ? state_data(c->now) : NULL;
    return (n && n->drain) || (s && s->rebalancing) ||
           (busy &&
            (c->table == TABLE_NODES || c->table == TABLE_ALLOCS || c->table == TABLE_JOBS ||
             c->table == TABLE_INSTANCES || c->table == TABLE_VOLUMES ||
             c->table == TABLE_CSI_CLAIMS || c->table == TABLE_EVALS));
}

const struct controller_ops drain_controller = {is_relevant_change, reconcile_drains};
