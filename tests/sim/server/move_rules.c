// SPDX-License-Identifier: Apache-2.0
/* The rules of moves (docs/drains.md) that all simulators check. */
#include "model/csi.h"
#include "model/migration.h"
#include "state/homes.h"
#include "tests/sim/server/world.h"

static bool is_wanted_service(const struct snap *snap, const struct allocation *x)
{
    const struct job *j = state_get_job(snap, x->ns, x->job_id);
    return j && j->type == JOB_SERVICE && !j->stop && j->create_index == x->job_create_index &&
           !alloc_client_terminal(x);
}

static bool has_reservation(const struct snap *snap, const struct allocation *x)
{
    return state_reservation_of(snap, x->job, x);
}

static bool is_drains_mark(const struct command *c)
{
    OBJS_FOR (const struct evaluation, e, c->evals)
        if (streq(e->triggered_by, TRIGGER_NODE_DRAIN))
            return true;
    return false;
}

/* The controller may have read the node, the job or its canaries before their last change. */
static bool allows_downtime(const struct snap *snap, nsec_t now, const struct allocation *x)
{
    const struct node *n = state_get_node(snap, &x->node_id);
    const struct job *j = state_get_job(snap, x->ns, x->job_id);
    const nsec_t recently = now - 5 * NSEC_SEC;
    const struct deployment *d = state_latest_deployment(snap, x->ns, x->job_id);
    const struct deployment_state *s = d ? omap_get(&d->task_groups, x->task_group) : NULL;
    if (!n || !n->drain || n->last_drain->updated_at > recently || j->submit_time > recently ||
        (s && s->promoted && d->modify_time > recently))
        return true;
    return drain_is_expired(n->drain, now) || n->drain->allows_downtime == 1;
}

/* These marks stop an allocation whether or not it can be replaced. */
static void check_marks(struct world *w, const struct snap *snap, const struct command *c)
{
    for (size_t i = 0; is_drains_mark(c) && i < c->alloc_transition.ids.n; i++) {
        const struct allocation *x = state_get_alloc(snap, &c->alloc_transition.ids.items[i]);
        if (x && x->job->type == JOB_SYSTEM)
            uuids_add(w->arena, &w->drained, &x->id);
        if (x && !alloc_terminal(x) && alloc_should_migrate(x) &&
            c->alloc_transition.transition->migrate_mode <= MIGRATE_WITHIN_LIMIT &&
            alloc_migrate_mode(x) <= MIGRATE_WITHIN_LIMIT && is_wanted_service(snap, x) &&
            !alloc_is_canary(x) && !has_reservation(snap, x) && !allows_downtime(snap, c->now, x))
            world_fail(w, "moves: %s is marked to stop without a reservation", x->name);
    }
}

/* Records until which entry each allocation has had a mark that needs no replacement. */
static void note_weak_marks(struct world *w, const struct snap *snap, const struct command *c)
{
    const struct desired_transition *t = c->alloc_transition.transition;
    for (size_t i = 0; t && t->migrate != TRI_UNSET && i < c->alloc_transition.ids.n; i++) {
        const struct str key = uuid_key(
            arena_memdup(w->arena, &c->alloc_transition.ids.items[i], sizeof(struct uuid)));
        uint64_t *until = map_get(&w->may_stop_until, key);
        if (t->migrate_mode == MIGRATE_WITHIN_LIMIT)
            map_put(&w->may_stop_until, key,
                    arena_memdup(w->arena, &(uint64_t){UINT64_MAX}, sizeof(uint64_t)), NULL);
        else if (until)
            *until = MIN(*until, snap_index(snap));
    }
}

/* In a handover, an instance has two allocations. */
static bool has_other_allocation(const struct snap *snap, const struct allocation *x)
{
    struct state_iter it;
    state_allocs_by_job(&it, snap, x->ns, x->job_id);
    for (const struct allocation *other; (other = state_next(&it));)
        if (!alloc_terminal(other) && streq(other->name, x->name))
            return true;
    return !uuid_is_zero(&x->next_allocation);
}

/* The scheduler also gives a move as the reason if it scales the group down by that instance. */
static bool is_surplus(const struct snap *snap, const struct allocation *x)
{
    const struct task_group *g =
        job_find_group(state_get_job(snap, x->ns, x->job_id), x->task_group);
    int64_t missing = g ? g->count : 0;
    struct state_iter it;
    state_allocs_by_job(&it, snap, x->ns, x->job_id);
    for (const struct allocation *other; (other = state_next(&it));)
        missing -= !alloc_terminal(other) && !alloc_is_canary(other) &&
                   uuid_is_zero(&other->next_allocation) && streq(other->task_group, x->task_group);
    return missing <= 0;
}

/* Such an allocation has used up the way back of an earlier move. */
static bool has_come_home(const struct snap *snap, const struct allocation *x)
{
    struct state_iter it;
    state_moves_by_source(&it, snap, &x->node_id);
    for (const struct move *m; (m = state_next(&it));)
        if (move_has_instance(m, x->job_create_index, x->name))
            return true;
    return false;
}

/* Whatever has found the new node, a service that a move stops there keeps its old place. */
static void check_way_back(struct world *w, const struct snap *snap, const struct allocation *x)
{
    const struct allocation *next = state_get_alloc(snap, &x->next_allocation);
    const struct move *m = state_move_of_alloc(snap, x);
    if (next && next->create_index == snap_index(snap) && !uuid_eq(&next->node_id, &x->node_id) &&
        m && m->keeps_home && m->cause == MOVE_DRAIN && !alloc_client_terminal(x) &&
        alloc_migrate_mode(x) == MIGRATE_WITH_ROOM && !state_has_way_back(snap, next) &&
        !has_come_home(snap, next))
        world_fail(w, "moves: %s leaves its node without a way back", x->name);
}

/* A mark gets stricter if the allocation can start first by now, or its drain no longer allows
 * downtime. A plan that was made for the earlier mark may be applied after that. */
static void check_stops(struct world *w, const struct snap *snap, const struct command *c)
{
    OBJS_FOR (const struct stop_record, s, c->plan.stops) {
        const struct allocation *x = state_get_alloc(snap, &s->id);
        const uint64_t *weak_until = map_get(&w->may_stop_until, uuid_key(&s->id));
        if (x && x->modify_index == snap_index(snap) && x->desired_status != ALLOC_RUN &&
            stop_record_reason(s) == STOP_MIGRATING && is_wanted_service(snap, x) &&
            alloc_should_migrate(x) && alloc_migrate_mode(x) > MIGRATE_WITHIN_LIMIT &&
            !has_other_allocation(snap, x) && !is_surplus(snap, x) && !has_reservation(snap, x) &&
            !(weak_until && c->plan.snapshot_index < *weak_until))
            world_fail(w, "moves: %s stops without a replacement or a reservation", x->name);
        if (x && x->modify_index == snap_index(snap) && stop_record_reason(s) == STOP_MIGRATING)
            check_way_back(w, snap, x);
    }
}

/* A system job that shares a volume stops for its move. A drain that is set again may have other
 * terms, and a restore revives what had stopped. A failed service that a quota has kept out may fit
 * only once the system jobs have stopped. A job that was purged and run again had no home. */
static void check_system_jobs_stop_last(struct world *w, const struct snap *snap,
                                        const struct allocation *placed)
{
    const struct allocation *x = state_get_alloc(snap, &placed->id);
    const struct node *n = x ? state_get_node(snap, &x->node_id) : NULL;
    const struct allocation *old = x ? state_get_alloc(snap, &x->previous_allocation) : NULL;
    if (!n || !n->drain || x->job->type != JOB_SERVICE ||
        (uuid_is_zero(&x->previous_allocation) && x->job->submit_time > n->drain->started_at) ||
        (old && old->client_status == ALLOC_FAILED && state_quota_of(snap, x->ns)) ||
        group_has_csi_plugin(job_find_group(x->job, x->task_group)) ||
        !node_takes_work_back(n, x->create_time))
        return;
    for (size_t i = 0; i < w->drained.n; i++) {
        const struct allocation *other = state_get_alloc(snap, &w->drained.items[i]);
        if (other && uuid_eq(&other->node_id, &n->id) && alloc_stop_reason(other) != STOP_LOST &&
            other->stop_time > n->last_drain->updated_at + 5 * NSEC_SEC &&
            other->create_index > snap_restored(snap) &&
            !(old && old->create_time > other->stop_time) && /* Its predecessor was judged. */
            !job_find_group(other->job, other->task_group)->volumes.n)
            world_fail(w, "moves: %s starts on a node whose drain has stopped %s", x->name,
                       other->name);
    }
}

/* Volumes that have arrived stay, even if their target has begun to drain meanwhile. */
static bool follows_volumes(const struct snap *snap, const struct allocation *x)
{
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_MOVES);
    for (const struct move *m; !alloc_terminal(x) && (m = state_next(&it));)
        if (move_is_under_way(m) && m->volumes.n && m->cause == MOVE_DRAIN &&
            move_find_instance(m, x->job) && uuid_eq(&m->target_id, &x->node_id) &&
            !uuid_eq(&m->source_id, &x->node_id))
            return true;
    return false;
}

/* A user's stop does not wait for a move. A drain marks only canaries and returns in that way. */
static bool was_stopped_by_user(const struct snap *snap, const struct uuid *alloc_id)
{
    const struct allocation *x = state_get_alloc(snap, alloc_id);
    const struct move *m = x ? state_move_of_alloc(snap, x) : NULL;
    return x && !m && !alloc_is_canary(x) && alloc_migrate_mode(x) == MIGRATE_NOW;
}

/* A snapshot may hold the mark of a forced drain that had just been given other terms. The move has
 * no home until the controller's next pass, which a plan can precede after the restore. */
static bool is_forced_before_restore(const struct snap *snap, const struct uuid *alloc_id,
                                     nsec_t now)
{
    const struct allocation *x = state_get_alloc(snap, alloc_id);
    return x && alloc_migrate_mode(x) == MIGRATE_NOW &&
           state_restore_time(snap, now) > now - 5 * NSEC_SEC;
}

/* The controller cancels such a drain and drops its moves. A plan may come between the two. */
static bool is_outdated_by_restore(const struct snap *snap, const struct node *n, nsec_t now)
{
    const nsec_t restored = state_restore_time(snap, now);
    return n->last_drain->updated_at < restored &&
           drain_is_expired(n->drain, restored + CLIENT_REPORT_TIME);
}

/* A drain that keeps services stops and starts one on its node only while that is a home. */
static void check_home(struct world *w, const struct snap *snap, nsec_t now,
                       const struct uuid *alloc_id, const char *verb)
{
    const struct allocation *x = state_get_alloc(snap, alloc_id);
    const struct node *n = x ? state_get_node(snap, &x->node_id) : NULL;
    if (n && n->drain && x->modify_index == snap_index(snap) && is_wanted_service(snap, x) &&
        !group_has_csi_plugin(job_find_group(x->job, x->task_group)) &&
        !allows_downtime(snap, now, x) && !is_outdated_by_restore(snap, n, now) &&
        node_takes_work_back(n, now) && !state_node_is_home(snap, n, NULL, now) &&
        !follows_volumes(snap, x))
        world_fail(w, "moves: %s %s on a draining node that is no home", x->name, verb);
}

static bool has_arrived(const struct volume *v, const struct move *m)
{
    return uuid_eq(&v->node_id, &m->target_id) && isempty(v->unfinished);
}

/* Only the end of a transfer counts. After a restore, the nodes confirm the volumes one by one,
 * wherever each has got to. */
static void check_volumes_together(struct world *w, const struct snap *snap,
                                   const struct command *c)
{
    const struct volume *changed = state_get_volume(snap, &c->volume.object->id);
    struct state_iter it;
    if (c->volume.op != VOLUME_OP_SET || !changed || changed->modify_index != snap_index(snap))
        return;
    state_iter_all(&it, snap, TABLE_MOVES);
    for (const struct move *m; (m = state_next(&it));) {
        if (m->step != MOVE_COPYING || !move_has_volume(m, &changed->id) ||
            !has_arrived(changed, m))
            continue;
        OBJS_FOR (const struct move_volume, each, m->volumes) {
            const struct volume *v = state_get_volume(snap, &each->id);
            if (v && !streq(v->unfinished, VOLUME_DELETE) && !has_arrived(v, m))
                world_fail(w, "moves: only some volumes of %.8s have arrived", UUID_Z(&m->id));
        }
    }
}

/* Any entry can be the last one of its leader. Several moves can give way to the same return. The
 * record of such a move is stored again when it gives up its claim on its volumes. */
static void check_returns(struct world *w, const struct command *c)
{
    const nsec_t last = w->gave_way_at;
    bool has_return = false;
    OBJS_FOR (const struct move, m, c->alloc_transition.moves) {
        if (m->step == MOVE_ABANDONED && m->failed_at == m->step_time &&
            streq(m->reason, m->failure))
            w->gave_way_at = MAX(w->gave_way_at, m->failed_at);
        has_return |= m->cause == MOVE_RETURN;
    }
    if (w->gave_way_at > last && !has_return)
        world_fail(w, "moves: a move gives way to a return that its entry does not store");
}

/* The state keeps one reservation for an instance, so a second one has counted room in vain. */
static void check_reserved_once(struct world *w, const struct command *c)
{
    OBJS_FOR (const struct reservation, r, c->alloc_transition.reserved)
        OBJS_FOR (const struct reservation, other, c->alloc_transition.reserved)
            if (other_i < r_i && uuid_eq(&other->owner_id, &r->owner_id) &&
                streq(other->name, r->name) && other->job_create_index == r->job_create_index &&
                other->is_canary == r->is_canary)
                world_fail(w, "moves: room is reserved twice for %s", r->name);
}

void check_moves(struct world *w, const struct snap *snap, const struct command *c)
{
    if (c->type == CMD_ALLOC_TRANSITION) {
        note_weak_marks(w, snap, c);
        check_marks(w, snap, c);
        check_returns(w, c);
        check_reserved_once(w, c);
    }
    if (c->type == CMD_VOLUME && c->volume.object)
        check_volumes_together(w, snap, c);
    if (c->type != CMD_PLAN)
        return;
    check_stops(w, snap, c);
    OBJS_FOR (const struct stop_record, s, c->plan.stops)
        if (stop_record_reason(s) == STOP_MIGRATING && !was_stopped_by_user(snap, &s->id) &&
            !is_forced_before_restore(snap, &s->id, c->now))
            check_home(w, snap, c->now, &s->id, "stops");
    OBJS_FOR (const struct allocation, x, c->plan.placed) {
        check_system_jobs_stop_last(w, snap, x);
        check_home(w, snap, c->now, &x->id, "starts");
    }
}

/* A replacement that fits nowhere is awaited for minutes, which is longer than some rests. */
void rest_moves(struct world *w, const struct snap *snap)
{
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_RESERVATIONS);
    for (const struct reservation *r; (r = state_next(&it));)
        world_fail(w, "at rest: room is still reserved for %s", r->name);
    state_iter_all(&it, snap, TABLE_MOVES);
    for (const struct move *m; (m = state_next(&it));)
        if (move_is_under_way(m) &&
            (m->step != MOVE_STARTING || w->v.now - m->step_time > RESERVATION_TIME + NSEC_MIN))
            world_fail(w, "at rest: move %.8s is still %s", UUID_Z(&m->id),
                       enum_text(&move_step_texts, m->step));
}
