// SPDX-License-Identifier: Apache-2.0
/* Drains a node. Its services and volumes get moves. Batch allocations run until the deadline, and
 * are then stopped without a replacement. System allocations stop once all others have ended. The
 * drain is complete when the client has reported the end of every allocation that had to stop, and
 * their data have arrived. */
#include "model/move_text.h"
#include "sched/reconcile/reconcile.h"
#include "sched/rules/csi_claims.h"
#include "server/controllers/moves/features.h"
#include "server/controllers/moves/limits.h"

/* --- allocations --- */

/* Returns whether the allocation must end before the drain is complete. */
static bool must_leave(const struct move_pass *p, const struct node *n, const struct allocation *x)
{
    return !alloc_client_terminal(x) && !csi_plugin_stays(p->snap, n->drain, x) &&
           !(x->job->type == JOB_SYSTEM && n->drain->ignore_system_jobs);
}

/* A CSI plugin does not count, because it may be waiting for system jobs to stop. */
static bool has_non_system_allocs(struct move_pass *p, const struct node *n)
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

/* If the allocation has come back during the drain, its move continues the one that returned. */
struct active_move *drain_want_alloc_move(struct move_pass *p, const struct allocation *x)
{
    struct active_move *am = pass_want(p, move_of_alloc(p->a, x, MOVE_DRAIN));
    struct state_iter it;
    if (!am || am->stored || !am->source->drain || x->create_time <= am->source->drain->started_at)
        return am;
    state_moves_by_source(&it, p->snap, &x->node_id);
    for (const struct move *m; (m = state_next(&it));) {
        const struct move_instance *i = m->volumes.n ? NULL : move_find_instance(m, x->job);
        if (i && streq(i->name, x->name) && m->turned_back_at > am->m.turned_back_at)
            move_copy_failures(&am->m, m);
    }
    return am;
}

static void drain_alloc(struct move_pass *p, struct drained_node *d, const struct allocation *x,
                        bool has_others)
{
    const struct node *n = d->node;
    if (x->job->type == JOB_SERVICE && pass_job(p, x->ns, x->job_id, x->job_create_index)) {
        if (!map_get(&p->owners, uuid_key(&x->id)))
            drain_want_alloc_move(p, x);
        return;
    }
    const bool is_due =
        drain_is_expired(n->drain, p->now) || (x->job->type == JOB_SYSTEM && !has_others);
    const bool is_marked = alloc_should_migrate(x) && alloc_migrate_mode(x) == MIGRATE_NOW;
    if (is_due && !is_marked && !csi_find_drain_holder(p->snap, n, x, p->now))
        pass_append(p, &d->to_stop, (void *)x);
}

/* A failed allocation's disk can leave only with its replacement, so that does not wait for the
 * reschedule delay. One that has come back does, and may not have had a move yet. Returns whether
 * the drain has to wait for a replacement. */
static bool drain_failed_alloc(struct move_pass *p, const struct node *n,
                               const struct allocation *x)
{
    nsec_t at;
    const bool has_failed = x->client_status == ALLOC_FAILED && alloc_has_gone_wrong(x);
    const struct job *j = has_failed ? pass_job(p, x->ns, x->job_id, x->job_create_index) : NULL;
    if (!j || !job_facts_of(p, j)->is_waiting)
        return false;
    if (x->create_time > n->drain->started_at) {
        if (j->type == JOB_SERVICE && !map_get(&p->owners, uuid_key(&x->id)) &&
            !state_get_move(p->snap, &x->id))
            drain_want_alloc_move(p, x);
        return false;
    }
    if (pass_is_forced(p, n) || alloc_is_forced(x) || !alloc_wants_data(x) ||
        !reschedule_time(x, &at))
        return false;
    pass_mark(p, MARK_RESCHEDULE, x, TRIGGER_NODE_DRAIN);
    return true;
}

void drain_want_moves(struct move_pass *p, struct drained_node *d)
{
    const struct node *n = d->node;
    const bool has_others = has_non_system_allocs(p, n);
    const bool has_claims = csi_find_drain_holder(p->snap, n, NULL, p->now);
    struct state_iter it;
    d->is_empty = !has_claims;
    state_allocs_by_node(&it, p->snap, &n->id);
    for (const struct allocation *x; (x = state_next(&it)); p->allocs_read++) {
        if (state_alloc_has_left_volumes(p->snap, x) && !map_get(&p->owners, uuid_key(&x->id)))
            drain_want_alloc_move(p, x); /* It needs a way back too. */
        if (!drain_failed_alloc(p, n, x) && !must_leave(p, n, x))
            continue;
        d->is_empty = false;
        if (!alloc_terminal(x))
            drain_alloc(p, d, x, has_others);
    }
    d->is_empty = d->is_empty && !state_node_owes_disk(p->snap, n, pass_is_forced(p, n));
    pass_wake_at(p, has_claims && drain_is_expired(n->drain, p->now) ? p->now + CSI_DRAIN_GRACE / 10
                                                                     : n->drain->force_deadline);
}

/* --- the end of the drain --- */

/* Returns whether the drain of an empty node ends without this move of volumes. */
static bool is_left_behind(const struct move_pass *p, const struct active_move *am)
{
    if (am->m.step != MOVE_PLANNED || am->is_deferred)
        return false;
    if (am->m.wait == MOVE_WAIT_VOLUME)
        return !drain_awaits_node(am->source, p->now);
    return move_is_stuck(&am->m) || am->m.wait == MOVE_WAIT_USERS;
}

/* Returns false if the drain still waits for a volume. */
static bool list_left_volumes(struct move_pass *p, const struct drained_node *d,
                              struct drain_leftover_list *left)
{
    const struct node *n = d->node;
    const nsec_t adopted_by = state_restore_time(p->snap, p->now) + 2 * CLIENT_REPORT_TIME;
    if (state_node_may_hold_other_volumes(p->snap, n, !pass_has_come(p, adopted_by)))
        return false;
    for (size_t i = 0; i < n->host_volumes.n; i++) {
        const struct host_volume *offer = n->host_volumes.items[i].value;
        const struct volume *v = state_get_volume(p->snap, &offer->id);
        const struct node *own = v ? pass_node(p, &v->node_id) : NULL;
        pass_check(p, drain_note_other_copy(p->a, n, offer, v, own, left));
    }
    OBJS_FOR (const struct volume_outlook, o, d->volumes) {
        const struct active_move *am =
            o->move ? container_of(o->move, struct active_move, m) : NULL;
        if (am && (am->source != n || !is_left_behind(p, am)))
            return false;
        const bool has_failed = am && (am->m.wait == MOVE_WAIT_TRANSFER || am->m.claims_volumes);
        pass_check(p, drain_note_left_volume(p->a, n, o->volume, nonull(am ? am->m.reason : o->why),
                                             has_failed, left));
    }
    return true;
}

/* A home that this pass gives up counts until that is stored. A reservation can also bring a CSI
 * plugin to the node. */
void drain_finish(struct move_pass *p, const struct drained_node *d)
{
    struct drain_leftover_list left = {0};
    struct state_iter it;
    if ((!d->is_empty && !d->to_stop.n) || state_node_is_home(p->snap, d->node, NULL, p->now) ||
        (map_get(&p->receiving, uuid_key(&d->node->id)) && node_may_be_home(d->node, NULL, p->now)))
        return;
    OBJS_FOR (const struct allocation, x, d->to_stop)
        pass_mark(p, x->job->type == JOB_BATCH ? MARK_END : MIGRATE_NOW, x, TRIGGER_NODE_DRAIN);
    state_reservations_by_node(&it, p->snap, &d->node->id);
    if (!d->is_empty || state_next(&it) || !list_left_volumes(p, d, &left))
        return;
    struct command *c = pass_propose(p, CMD_NODE_DRAINED);
    if (!c || !pass_check(p, uuids_add(p->a, &c->node_drained.ids, &d->node->id)))
        return;
    c->node_drained.seen_index = snap_index(p->snap);
    c->node_drained.left = left.details;
}
