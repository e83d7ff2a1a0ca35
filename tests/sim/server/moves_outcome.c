// SPDX-License-Identifier: Apache-2.0
/* Checks how the moves of server_moves end, and whether the dry run has predicted that. */
#include "model/deployment.h"
#include "model/migration.h"
#include "server/methods/drain_plan.h"
#include "state/moves.h"
#include "sched/place/volumes.h"
#include "tests/sim/server/moves.h"
#include "tests/sim/server/moves_hosts.h"

/* A transfer may fail for five minutes on each of the other hosts. Moves that need the same room do
 * so in turns and begin again after an hour, so the hosts are repaired at some point. */
#define REPAIR_TIME (30 * NSEC_MIN)
#define LONGEST_SETTLING (REPAIR_TIME + 15 * NSEC_MIN)
#define QUIET_TIME (30 * NSEC_SEC)

void moves_count_serving(struct world *w, struct imap *counts)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    for (const struct allocation *x; (x = state_next(&it));)
        if (x->job->type == JOB_SERVICE && check_serves(snap, x))
            imap_add(w->arena, counts, arena_strdup(w->arena, x->job_id), 1);
}

/* --- every move ends --- */

/* If the volumes cannot return either, only the repair of a connection ends the outage. */
static bool is_parted_from_disk(const struct allocation *x)
{
    return !alloc_terminal(x) && alloc_transfer_error(x) && alloc_volume_requests(x)->n;
}

static bool is_moving(const struct world *w)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_MOVES);
    for (const struct move *m; (m = state_next(&it));)
        if (move_is_under_way(m) ||
            (m->wait == MOVE_WAIT_TURN && state_move_awaits_deletion(snap, m) &&
             w->v.now < m->step_time + MOVE_RETRY_TIME) ||
            w->v.now < MAX(m->step_time, m->turned_back_at + REST_TIME) + QUIET_TIME)
            return true;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    for (const struct allocation *x; (x = state_next(&it));)
        if (w->v.now < x->modify_time + QUIET_TIME || is_parted_from_disk(x))
            return true;
    state_iter_all(&it, snap, TABLE_DEPLOYMENTS);
    for (const struct deployment *d; (d = state_next(&it));)
        if (deployment_runs(d) &&
            ((struct deployment_state *)omap_get(&d->task_groups, "g"))->require_progress_by >
                w->v.now)
            return true;
    state_iter_all(&it, snap, TABLE_NODES);
    for (const struct node *n; (n = state_next(&it));)
        if (n->drain && n->drain->force_deadline + QUIET_TIME > w->v.now)
            return true;
    return false;
}

/* Once a handover has begun, the place in the group's count belongs to the replacement. */
static bool is_group_complete(const struct snap *snap, const struct move *m,
                              const struct move_instance *i)
{
    const struct job *j = state_get_job(snap, m->ns, i->job_id);
    int64_t missing = j && j->type == JOB_SERVICE ? job_find_group(j, i->task_group)->count : 0;
    struct state_iter it;
    state_allocs_by_job(&it, snap, m->ns, i->job_id);
    for (const struct allocation *x; (x = state_next(&it));)
        missing -= check_serves(snap, x) && !alloc_handover_has_begun(x);
    return missing <= 0;
}

/* Returns whether something that only a user can change holds the move up. */
static bool may_wait(const struct snap *snap, const struct move *m)
{
    OBJS_FOR (const struct move_instance, i, m->instances)
        if (!is_group_complete(snap, m, i))
            return true;
    OBJS_FOR (const struct move_volume, each, m->volumes) {
        const struct volume *v = state_get_volume(snap, &each->id);
        if (m->wait == MOVE_WAIT_VOLUME && v &&
            (!isempty(v->conflict) || strstr(nonull(v->failure), "already exists")))
            return true;
    }
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_MOVES);
    for (const struct move *other; (other = state_next(&it));)
        if (other != m && other->step == MOVE_PLANNED &&
            (m->cause == MOVE_REBALANCE
                 ? other->wait != MOVE_WAIT_TURN
                 : m->wait == MOVE_WAIT_USERS && other->wait != MOVE_WAIT_USERS &&
                       uuid_eq(&other->source_id, &m->source_id)))
            return true;
    return move_is_stuck(m);
}

void moves_settle(struct world *w)
{
    const nsec_t repair = w->v.now + REPAIR_TIME, end = w->v.now + LONGEST_SETTLING;
    uint64_t entries;
    do {
        entries = w->counts[CMD_ALLOC_TRANSITION];
        if (w->v.now > repair)
            w->broken_receivers = host_facts.broken_disks = host_facts.broken_starts = 0;
        people_release_awaited_disks(w);
        world_run(w, QUIET_TIME);
    } while (!w->failure[0] && w->v.now < end && is_moving(w));
    if (w->counts[CMD_ALLOC_TRANSITION] > entries + QUIET_TIME / NSEC_SEC)
        world_fail(w, "at rest: the moves are stored again and again");
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    struct state_iter it;
    rest_moves(w, snap);
    state_iter_all(&it, snap, TABLE_MOVES);
    for (const struct move *m; (m = state_next(&it));)
        if (!move_has_ended(m) && !may_wait(snap, m))
            world_fail(w, "moves: %.8s waits for ever (%s)", UUID_Z(&m->id),
                       enum_text(&move_wait_texts, m->wait));
    if (w->v.now >= end)
        world_fail(w, "moves: the cluster does not come to rest");
}

/* --- the dry run --- */

static const struct allocation *find_instance(const struct snap *snap,
                                              const struct drain_plan_entry *e)
{
    const struct allocation *newest = NULL;
    struct state_iter it;
    state_allocs_by_job(&it, snap, e->ns, e->job_id);
    for (const struct allocation *x; (x = state_next(&it));)
        if (!alloc_terminal(x) && streq(x->name, e->name) &&
            (!newest || x->create_index > newest->create_index))
            newest = x;
    return newest;
}

/* An instance that has a target may still wait for its group's limit, if others are missing. */
static bool awaits_group(const struct snap *snap, const struct uuid *node, const struct uuid *id)
{
    struct state_iter it;
    state_moves_by_source(&it, snap, node);
    for (const struct move *m; (m = state_next(&it));)
        if ((move_has_alloc(m, id) || move_has_volume(m, id)) && m->step == MOVE_PLANNED)
            return m->wait == MOVE_WAIT_LIMIT || m->wait == MOVE_WAIT_USERS;
    return false;
}

static void compare(struct world *w, const struct snap *snap, const struct host *h,
                    const struct drain_plan_entry *e, const struct uuid *found, bool is_exact)
{
    const struct node *n = found ? state_get_node(snap, found) : NULL;
    const bool has_moved = n && !uuid_eq(found, &h->id);
    const bool matches = e->action != DRAIN_ACTION_MOVE ? !has_moved
                         : has_moved                    ? !is_exact || uuid_eq(found, &e->node_id)
                                                        : awaits_group(snap, &h->id, &e->id);
    if (!n || !matches)
        world_fail(w, "dry run: it said \"%s\" %s for %s, which is now on %s",
                   enum_text(&drain_action_texts, e->action), nonull(e->node_name), e->name,
                   n ? n->name : "no node");
}

static void trace_plan(const struct world *w, struct objs entries)
{
    OBJS_FOR (const struct drain_plan_entry, e, entries)
        world_trace_event(w, "the dry run says \"%s\" %s for %.8s %s: %s%s",
                          enum_text(&drain_action_texts, e->action), nonull(e->node_name),
                          UUID_Z(&e->id), e->name, nonull(e->reason),
                          e->metrics && e->metrics->quota_exhausted.n ? " (quota)" : "");
}

/* The drain evaluates system jobs, and the arrival of a volume can let a job start on a node. The
 * dry run does not know of the room that such work takes. */
static bool has_newcomer(const struct snap *before, const struct snap *after, struct objs entries)
{
    struct state_iter it;
    state_iter_all(&it, after, TABLE_ALLOCS);
    for (const struct allocation *x; (x = state_next(&it));) {
        bool is_new = x->create_index > snap_index(before);
        OBJS_FOR (const struct drain_plan_entry, e, entries)
            is_new &= !streq(e->name, x->name) ||
                      (x->job->type == JOB_SYSTEM && !alloc_volume_requests(x)->n);
        if (is_new)
            return true;
    }
    return false;
}

/* An instance that takes another of two equally good nodes can take the room of a later one. */
static bool has_other_target(const struct snap *after, const struct host *h, struct objs entries)
{
    OBJS_FOR (const struct drain_plan_entry, e, entries) {
        const struct allocation *x =
            e->action == DRAIN_ACTION_MOVE ? find_instance(after, e) : NULL;
        if (x && !uuid_eq(&x->node_id, &h->id) && !uuid_eq(&x->node_id, &e->node_id))
            return true;
    }
    return false;
}

size_t moves_check_dry_run(struct world *w, const struct host *h, bool compares_targets)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_snap struct snap *before = state_pin(w->v.state);
    const struct drain_plan_input in = {before, state_get_node(before, &h->id), .now = w->v.now};
    struct drain_plan_reply plan = {0};
    size_t n = 0;
    if (w->failure[0])
        return 0;
    if (drain_plan(a, &in, &plan) < 0)
        world_fail(w, "the dry run has failed");
    trace_plan(w, plan.allocs);
    trace_plan(w, plan.volumes);
    moves_set_drain(w, h, &in.strategy);
    moves_settle(w);
    if (w->failure[0])
        return 0;
    cleanup_snap struct snap *after = state_pin(w->v.state);
    if (has_newcomer(before, after, plan.allocs) ||
        (!compares_targets && has_other_target(after, h, plan.allocs)))
        return 0;
    OBJS_FOR (const struct drain_plan_entry, e, plan.allocs) {
        const struct allocation *old = state_get_alloc(before, &e->id),
                                *x = find_instance(after, e);
        if (old->job->type != JOB_SERVICE)
            continue;
        compare(w, after, h, e, x ? &x->node_id : NULL, compares_targets);
        n++;
    }
    /* A system job stops without a reservation, so it loses its share of an exceeded quota. */
    if (state_quota_of(before, "default"))
        return n;
    /* A volume that its services leave gets its target later, when free disk space has changed. */
    OBJS_FOR (const struct drain_plan_entry, e, plan.allocs)
        compares_targets &= !strstr(nonull(e->reason), "another volume of the same name");
    OBJS_FOR (const struct drain_plan_entry, e, plan.volumes)
        compare(w, after, h, e, &state_get_volume(after, &e->id)->node_id, compares_targets);
    return n + plan.volumes.n;
}
