// SPDX-License-Identifier: Apache-2.0
/* Advances one move by the table of transitions. Each condition reads only the snapshot, so a new
 * leader continues where the last one stopped. */
#include "model/move_text.h"
#include "model/volume_size.h"
#include "sched/place/placer.h"
#include "sched/rules/csi_claims.h"
#include "sched/rules/distinct.h"
#include "server/apply/fsm_volumes.h"
#include "server/controllers/moves/limits.h"
#include "server/controllers/moves/targets.h"

/* A node to which a transfer has failed is not tried for this long. */
#define AVOID_TIME NSEC_HOUR

/* --- facts --- */

/* A lost allocation may run on until its node reports. */
static void read_users(struct move_pass *p, struct active_move *am, const struct volume *v)
{
    struct objs users = {0};
    pass_check(p, volume_users(p->a, p->snap, v, &users));
    p->out->visited += (size_t)state_node_usage(p->snap, &v->node_id).allocs;
    am->volumes.is_used |= users.n;
    OBJS_FOR (const struct allocation, x, users)
        if (x->client_status == ALLOC_LOST ||
            (!alloc_terminal(x) && !pass_is_forced(p, am->source) &&
             (job_type_is_batch(x->job->type) || !move_has_alloc(&am->m, &x->id))))
            am->volumes.holder = x;
}

static void read_volume(struct move_pass *p, struct active_move *am, const struct volume *v)
{
    struct volume_facts *f = &am->volumes;
    const struct node *target = pass_node(p, &am->m.target_id);
    const bool is_settled = !streq(v->unfinished, VOLUME_MOVE);
    const bool needs_copy = !volume_is_unchanged_on(v, &am->m.target_id);
    if (!is_settled && uuid_eq(&v->from_node, &am->m.source_id)) {
        f->in_transit++;
        f->conflict = isempty(v->conflict) ? f->conflict : v->conflict;
        if (v->failing_since && pass_has_come(p, v->failing_since + MOVE_RETRY_TIME))
            f->failed = v;
        return;
    }
    if (needs_copy && volume_is_busy(v) && (!f->busy || isempty(f->busy->conflict)))
        f->busy = v;
    f->is_being_located |= volume_is_being_located(v);
    f->is_unusable |= volume_is_unusable(v);
    if (is_settled && uuid_eq(&v->node_id, &am->m.source_id)) {
        f->at_source++;
        f->is_name_taken |= target && omap_get(&target->host_volumes, v->name) &&
                            !volume_is_kept_on(v, &target->id) &&
                            !(am->m.cause == MOVE_RETURN && node_has_volume(target, v));
        f->is_unreachable |= needs_copy && !node_is_up(am->source);
        f->is_unmeasured |= needs_copy && am->source && !p->preview &&
                            volume_awaits_measurement(am->source, v, p->now);
        read_users(p, am, v);
    } else if (is_settled && uuid_eq(&v->node_id, &am->m.target_id)) {
        f->arrived++;
        f->has_old_copy |= volume_has_copy_on(v, &am->m.source_id);
    }
}

static void read_volumes(struct move_pass *p, struct active_move *am)
{
    const struct volume *v;
    am->volumes = (struct volume_facts){0};
    OBJS_FOR (const struct move_volume, each, am->m.volumes)
        if ((v = state_get_volume(p->snap, &each->id)))
            read_volume(p, am, v);
}

/* Returns whether a volume is nowhere on the move's way, as after a deletion or a restore. */
static bool misses_volume(const struct active_move *am)
{
    const struct volume_facts *f = &am->volumes;
    const size_t on_way = am->m.step == MOVE_STARTING ? 0 : f->at_source + f->in_transit;
    return on_way + (move_has_returned(&am->m) ? f->at_source : f->arrived) < am->m.volumes.n;
}

enum liveness { STOPPED, RUNNING };

static bool has_service(const struct active_move *am, enum liveness wanted)
{
    FOR_EACH_MEMBER (x, am)
        if (member_is_service(x) && member_runs(x) == (wanted == RUNNING))
            return true;
    return false;
}

/* Returns the allocation of a move without volumes, or NULL. */
static const struct allocation *lone_alloc(const struct active_move *am)
{
    return am->m.volumes.n ? NULL : am->members->alloc;
}

/* Sets the reason for the next step, and returns true. */
static bool because(struct active_move *am, const char *reason)
{
    am->m.reason = reason;
    return true;
}

/* The room was reserved for these volumes and all their users. */
static bool has_other_members(struct move_pass *p, struct active_move *am)
{
    if (misses_volume(am))
        return because(am, "one of its volumes was deleted, or is on another node");
    if (am->m.step == MOVE_STARTING)
        return false;
    if (am->has_grown)
        return because(am, "one of its jobs needs another volume now");
    if (am->volumes.busy && !isempty(am->volumes.busy->conflict))
        return because(am, am->volumes.busy->conflict);
    FOR_EACH_MEMBER (x, am) {
        const struct job *j = x->job ? NULL : state_get_job(p->snap, am->m.ns, x->instance->job_id);
        if (j && !j->stop)
            return because(am, "one of its jobs was purged and registered again");
    }
    return (am->volumes.holder || (am->volumes.is_unreachable && am->m.step != MOVE_COPYING)) &&
           because(am, "one of its volumes may still be in use");
}

/* --- leaving the planned step --- */

static enum move_wait check_volumes(struct move_pass *p, struct active_move *am, const char **why)
{
    const bool is_forced = pass_is_forced(p, am->source);
    const struct allocation *holder = am->volumes.holder;
    const struct volume *busy = am->volumes.busy;
    if (busy || am->volumes.at_source < am->m.volumes.n || am->volumes.is_unreachable)
        return *why = pass_require(p, node_is_up(am->source) ? volume_why_busy(p->a, busy)
                                                             : "its node is down"),
               MOVE_WAIT_VOLUME;
    if (am->volumes.is_unmeasured) {
        pass_wake_at(p, volume_measurement_deadline(am->source));
        return *why = "its node is measuring it", MOVE_WAIT_VOLUME;
    }
    if (am->m.failed_nodes.n && is_forced)
        return *why = am->m.failure, MOVE_WAIT_TRANSFER;
    FOR_EACH_MEMBER (x, am) {
        if (!member_runs(x) || x->alloc->job->type != JOB_SYSTEM)
            continue;
        if (am->source->drain && am->source->drain->ignore_system_jobs)
            return *why = pass_require(p, move_explain_ignored_job(p->a, x->alloc->job_id)),
                   MOVE_WAIT_BLOCKED;
        if (!has_service(am, RUNNING) && am->m.instances.n == 1 && !is_forced)
            holder = x->alloc; /* No service needs the volume, so the system job stops last. */
    }
    if (holder)
        *why = pass_printf(p, "an allocation of job \"%s\" uses it", holder->job_id);
    return holder ? MOVE_WAIT_USERS : MOVE_WAIT_NONE;
}

/* Returns what keeps the move from beginning, apart from a lack of room. */
static enum move_wait find_obstacle(struct move_pass *p, struct active_move *am, const char **why)
{
    const bool is_drain = am->m.cause == MOVE_DRAIN, is_forced = pass_is_forced(p, am->source);
    const enum move_wait wait = am->m.volumes.n ? check_volumes(p, am, why) : MOVE_WAIT_NONE;
    FOR_EACH_MEMBER (x, am)
        if (is_drain && member_is_service(x) && member_runs(x) && !am->leads_users &&
            csi_plugin_is_held(p->snap, am->source, x->alloc, p->now))
            return *why = NULL, MOVE_WAIT_CLAIMS;
    const char *excess = wait < MOVE_WAIT_VOLUME ? limit_find_excess(p, am, false) : NULL;
    if (excess)
        return *why = excess, MOVE_WAIT_TOGETHER;
    FOR_EACH_MEMBER (x, am) /* An instance has one reservation, and its way back comes first. */
        if (!wait && !move_is_repair(&am->m) && state_has_way_back(p->snap, x->alloc))
            return *why = "it has no verdict yet after its last move", MOVE_WAIT_TURN;
    if (wait || is_forced)
        return wait;
    if (is_drain && state_home_keeps_volumes(p->snap, &am->m))
        return *why = "an instance that has left it may still return", MOVE_WAIT_TURN;
    if (!am->m.volumes.n && am->m.failed_nodes.n)
        return *why = am->m.failure, MOVE_WAIT_TRANSFER;
    if (!limit_take(p, am, false))
        return MOVE_WAIT_LIMIT;
    if (!drain_is_newer(am->source, am->m.turned_back_at) && !has_service(am, STOPPED) &&
        !pass_has_come(p, am->m.turned_back_at + REST_TIME))
        return *why =
                   pass_printf(p, "it pauses for a minute after this: %s", nonull(am->m.failure)),
               MOVE_WAIT_TURN;
    return am->awaits_turn ? MOVE_WAIT_TURN : MOVE_WAIT_NONE;
}

/* A drain asks for a target before the move may begin, so that it can tell at once what is stuck.
 * While something is, it asks again for the node's other moves, so that their room is not given to
 * a move that the plan has rejected. */
static bool wants_forecast(const struct move_pass *p, const struct active_move *am)
{
    return am->m.cause == MOVE_DRAIN && (uuid_is_zero(&am->m.target_id) || p->preview ||
                                         map_get(&p->with_stuck_move, uuid_key(&am->m.source_id)));
}

/* The way back of another instance holds a distinct place, which is about to become free. */
static bool awaits_distinct_place(struct move_pass *p, const struct active_move *am)
{
    bool awaits = false;
    FOR_EACH_MEMBER (x, am)
        awaits |= x->job && job_facts_of(p, x->job)->lends_place;
    return awaits && am->m.cause == MOVE_DRAIN && !pass_is_forced(p, am->source);
}

static bool reserves_target(struct move_pass *p, struct active_move *am)
{
    struct move *m = &am->m;
    const char *why = NULL;
    if (!am->is_wanted || !am->source || (am->turned_back && has_other_members(p, am)) ||
        ((move_is_stuck(m) || m->leaves_volumes) &&
         map_get(&p->with_open_answer, uuid_key(&m->source_id))))
        return false;
    if (m->failed_nodes.n && node_is_up(am->source) &&
        (drain_is_newer(am->source, m->failed_at) || pass_has_come(p, m->failed_at + AVOID_TIME)))
        m->failed_nodes = (struct uuids){0};
    enum move_wait wait = find_obstacle(p, am, &why);
    const bool is_possible = wait < MOVE_WAIT_VOLUME;
    const struct node *target = is_possible ? state_get_node(p->snap, &m->target_id) : NULL;
    if (is_possible && (!wait || wants_forecast(p, am))) {
        const bool chooses = m->cause == MOVE_DRAIN && !am->leads_users;
        const struct node *found = target_find(p, am, chooses ? NULL : target);
        if (am->is_deferred ||
            ((!found || (target && found != target)) && awaits_distinct_place(p, am))) {
            if (!move_is_stuck(m))
                move_set_wait(m, wait ?: MOVE_WAIT_TURN, why);
            if (!move_is_stuck(m) && !am->is_deferred)
                pass_add_id(p, &p->with_open_answer, &m->source_id, am);
            return false;
        }
        target = chooses ? found : target;
        if (!found && !am->needs_no_reservation && wait != MOVE_WAIT_CLAIMS) {
            const char *excess = limit_find_excess(p, am, true);
            wait = m->failed_nodes.n ? MOVE_WAIT_TRANSFER : MOVE_WAIT_ROOM;
            wait = excess ? MOVE_WAIT_TOGETHER : wait;
            why = excess ?: m->failed_nodes.n ? m->failure : m->reason;
            if (wait == MOVE_WAIT_ROOM && state_move_awaits_deletion(p->snap, m) &&
                !pass_has_come(p, m->step_time + MOVE_RETRY_TIME))
                wait = MOVE_WAIT_TURN, why = "another node has yet to delete its old copy";
        }
    }
    if (!wait && target && target->is_overdue && !pass_is_forced(p, am->source))
        wait = MOVE_WAIT_TURN, why = "its target is not responding";
    move_set_target(&am->m, target);
    move_set_wait(m, wait, why);
    if (wait || !limit_take(p, am, true) || am->needs_no_reservation)
        return false;
    target_reserve(p, am);
    return true;
}

/* Without volumes, the scheduler has looked for another node already. */
static bool is_left_without_node(struct move_pass *p, const struct active_move *am,
                                 const struct member *x)
{
    if (!member_may_start_at_home(am, x))
        return false;
    if (am->m.volumes.n)
        return member_needs_room(p, am, x) && (member_was_stopped(x) || member_request(p, x));
    return am->m.cause <= MOVE_REBALANCE && !member_successor(p, am, x) &&
           job_facts_of(p, x->job)->is_waiting && !job_facts_of(p, x->job)->is_evaluated &&
           member_request(p, x);
}

/* A service that has stopped and cannot go on starts again where its data are. Nothing would wake
 * its evaluation when a draining node becomes ready. */
static bool restarts_on_source(struct move_pass *p, struct active_move *am)
{
    bool is_down = false;
    if (am->volumes.at_source < am->m.volumes.n || !node_is_up(am->source) ||
        (am->source->drain && !node_is_in_service(am->source)) ||
        !node_may_be_home(am->source, am->members->alloc, p->now) ||
        (am->m.step == MOVE_STARTING && move_has_returned(&am->m)) ||
        (p->preview && am->m.wait == MOVE_WAIT_LIMIT))
        return false;
    FOR_EACH_MEMBER (x, am)
        is_down |= is_left_without_node(p, am, x);
    if (!is_down)
        return false;
    const struct move before = am->m;
    move_set_target(&am->m, am->source);
    am->m.reason = am->m.reason ?: am->turned_back ?: move_explain_restart(&am->m);
    am->m.failure = am->m.failure ?: am->m.reason;
    am->m.turned_back_at = p->now;
    const struct move returned = am->m;
    const bool fits =
        (!am->volumes.busy && target_find(p, am, am->source)) || target_find_way_back(p, am);
    am->m = fits ? returned : before;
    if (fits)
        target_reserve(p, am);
    return fits;
}

/* The instance joins only to start on the source, so it has no say in the choice of a target. */
static bool starts_missed_instance(struct move_pass *p, struct active_move *am)
{
    struct move m = am->m;
    const bool joins = am->missed && m.wait == MOVE_WAIT_LIMIT && !limit_take(p, am, false) &&
                       pass_append(p, &m.instances, am->missed);
    struct active_move *joined = joins ? pass_prepare(p, &m) : NULL;
    if (!joined)
        return false;
    joined->volumes = am->volumes;
    joined->is_wanted = am->is_wanted;
    return restarts_on_source(p, joined) && pass_add(p, joined);
}

/* A plan that is under way may still act on a mark that was withdrawn. The move then goes on. */
static bool may_yet_leave(struct move_pass *p, const struct active_move *am)
{
    const struct drain_metadata *d = am->source ? am->source->last_drain : NULL;
    return lone_alloc(am) && am->members->job && !am->is_wanted &&
           job_facts_of(p, am->members->job)->is_evaluated &&
           !pass_has_come(p, MAX(am->m.step_time, d ? d->updated_at : 0) + REST_TIME);
}

static bool is_withdrawn(struct move_pass *p, struct active_move *am)
{
    if (am->is_wanted || am->is_deferred || may_yet_leave(p, am))
        return false;
    const bool has_failed = lone_alloc(am) && member_failed_trial(p, am->members);
    const char *known = am->turned_back ?: has_failed ? "its replacement has failed" : NULL;
    return because(am, move_explain_withdrawal(&am->m, am->source, known));
}

/* The scheduler has acted on a mark that needed no reservation, or is to replace an allocation that
 * has failed or was lost during a drain. */
static bool has_left(struct move_pass *p, struct active_move *am)
{
    const struct allocation *x = lone_alloc(am);
    if (!x || !alloc_terminal(x))
        return false;
    const bool is_drained =
        am->m.cause == MOVE_DRAIN && map_get(&p->draining, uuid_key(&am->m.source_id));
    const bool is_to_replace =
        member_was_stopped(am->members) ||
        (member_has_failed(am->members) && job_facts_of(p, am->members->job)->is_waiting);
    if (!alloc_has_left(x) && !(is_drained && is_to_replace))
        return false;
    am->is_wanted |= is_drained;
    return true;
}

static bool hands_over(struct move_pass *p, struct active_move *am)
{
    const struct allocation *x = lone_alloc(am);
    return x && alloc_is_handing_over(x) && member_successor(p, am, am->members);
}

/* --- stopping and copying --- */

static bool has_begun_to_stop(struct move_pass *p unused_arg, struct active_move *am)
{
    return has_service(am, STOPPED) || !has_service(am, RUNNING);
}

/* Returns false if a reservation has expired, or if the target no longer fits after a change of the
 * job or the node. The reservations are renewed unless a member is late to stop. */
static bool keeps_reservations(struct move_pass *p, struct active_move *am,
                               const struct node *target)
{
    const bool renews = am->m.volumes.n && !has_service(am, RUNNING);
    bool is_due = !target_is_reserved(p, am, target);
    FOR_EACH_MEMBER (x, am) {
        const nsec_t at = x->room ? x->room->expires_at - (renews ? RESERVATION_TIME / 2 : 0) : 0;
        if (x->room && pass_has_come(p, at) && !renews) {
            am->m.turned_back_at = p->now;
            return !because(am, "its reservation has expired");
        }
        is_due |= x->room && p->now >= at;
    }
    if (!am->m.volumes.n && !am->members->room)
        return !because(am, "it has lost its reservation");
    if (!is_due || target->status != NODE_READY)
        return true;
    if (!target_find(p, am, target))
        return am->is_deferred || !because(am, "its target no longer fits");
    target_reserve(p, am);
    return true;
}

/* Once one volume has arrived, the others follow it for as long as they can. */
static bool must_finish(struct move_pass *p, struct active_move *am)
{
    const size_t arrived = am->volumes.arrived;
    const bool has_failed =
        am->volumes.failed ||
        (am->m.failed_nodes.n && uuid_eq(am->m.failed_nodes.items, &am->m.target_id));
    return arrived && (arrived == am->m.volumes.n || (!has_failed && !misses_volume(am) &&
                                                      node_is_up(pass_node(p, &am->m.target_id))));
}

static bool note_failure(struct move_pass *p, struct active_move *am, const struct node *target,
                         const char *failure)
{
    return pass_check(p, move_note_failure(p->a, &am->m, &target->id, failure, p->now));
}

static bool has_failed_transfer(struct move_pass *p, struct active_move *am,
                                const struct node *target)
{
    const bool is_late = am->m.step == MOVE_COPYING && !am->volumes.in_transit &&
                         pass_has_come(p, am->m.step_time + MOVE_RETRY_TIME);
    const char *why =
        am->volumes.failed ? am->volumes.failed->failure : "the transfer could not begin";
    return (am->volumes.failed || is_late) &&
           note_failure(p, am, target,
                        pass_printf(p, MOVE_COPY_FAILED, nonull(target->name), nonull(why)));
}

static bool is_refused_by(struct move_pass *p, struct active_move *am, const struct node *target)
{
    if (am->volumes.is_name_taken)
        return because(am, "its target has a volume of the same name");
    if (move_is_repair(&am->m))
        return am->m.cause == MOVE_RETURN && target->drain &&
               !node_may_be_home(target, NULL, p->now) &&
               because(am, "the drain of its old node has no time left, or allows downtime");
    const bool is_closed =
        target->drain || (am->m.step == MOVE_RESERVED && target->eligibility != NODE_ELIGIBLE);
    return is_closed && because(am, "its target takes no new work");
}

/* The way back is a placement, so a source that no longer suits a service refuses it. */
static bool is_refused_at_home(struct move_pass *p, struct active_move *am)
{
    if (am->m.step != MOVE_COPYING || !node_is_up(am->source))
        return false;
    const bool is_refused = !target_find(p, am, am->source) && !am->is_deferred;
    target_forget(p, am);
    if (is_refused)
        move_set_wait(&am->m, MOVE_WAIT_NONE,
                      "it goes on, because its old node no longer suits it");
    return is_refused;
}

/* A move goes on while all that let it begin still holds: its target, its cause, its members, its
 * groups' limits and its reservations. Without volumes, the stop of its allocation is final. */
static bool must_turn_back(struct move_pass *p, struct active_move *am)
{
    const struct node *target = state_get_node(p->snap, &am->m.target_id);
    if (am->is_fresh || (am->m.step != MOVE_RESERVED && !am->m.volumes.n))
        return false;
    if (am->m.step == MOVE_COPYING && must_finish(p, am)) {
        if (node_is_up(target))
            (void)keeps_reservations(p, am, target);
        return false;
    }
    if (!node_is_up(target) || (target->is_overdue && !pass_is_forced(p, am->source)))
        return because(am, "its target is down");
    if (has_failed_transfer(p, am, target))
        return true;
    if (!am->is_wanted && !is_refused_at_home(p, am))
        return because(am,
                       am->m.cause == MOVE_DRAIN ? "the drain was canceled" : "it was canceled");
    if (is_refused_by(p, am, target) || has_other_members(p, am))
        return true;
    if (!limit_take(p, am, true))
        return because(am, "too many other instances are down");
    return !keeps_reservations(p, am, target);
}

static bool has_stopped(struct move_pass *p unused_arg, struct active_move *am)
{
    const struct allocation *x = lone_alloc(am);
    return !am->volumes.is_used && !am->volumes.busy &&
           (!x || alloc_client_terminal(x) || !node_is_up(am->source));
}

/* The disks follow the volumes once all members are placed. A drain of the target that has no time
 * left takes the volumes over. */
static bool has_copied(struct move_pass *p, struct active_move *am)
{
    bool has_disk = false, has_room = false;
    FOR_EACH_MEMBER (x, am) {
        has_disk = has_disk || state_pending_disk(p->snap, x->alloc);
        has_room |= x->room != NULL;
    }
    if (!am->m.volumes.n)
        return !has_disk;
    return am->volumes.arrived >= am->m.volumes.n &&
           (!has_disk || has_room || pass_is_forced(p, pass_node(p, &am->m.target_id)));
}

/* Only an operator can say where the volumes are now. */
static bool has_lost_volumes(struct move_pass *p unused_arg, struct active_move *am)
{
    if (am->volumes.conflict)
        return because(am, am->volumes.conflict);
    return am->m.step == MOVE_RETURNING && !am->source && because(am, "its source node was purged");
}

/* The move keeps its way back while the agent of its source is starting. */
static bool is_back(struct move_pass *p, struct active_move *am)
{
    if (am->volumes.in_transit || (am->source && am->source->status == NODE_INIT) ||
        !move_may_act(am) || may_yet_leave(p, am))
        return false;
    am->turned_back = am->m.reason;
    am->is_wanted &= am->m.cause != MOVE_RETURN;
    am->m.failure = am->m.failed_nodes.n ? am->m.failure : am->m.reason;
    FOR_EACH_MEMBER (x, am)
        x->room = NULL;
    if (am->m.cause == MOVE_DRAIN)
        move_set_target(&am->m, NULL);
    return true;
}

/* --- returns --- */

/* Returns the allocation that fills the member's instance now, even if it has ended, or NULL. */
static const struct allocation *find_latest(struct move_pass *p, const struct active_move *am,
                                            const struct member *x)
{
    const struct allocation *next = member_successor(p, am, x);
    const struct instance *i =
        !next && x->alloc && !member_runs(x) ? state_instance_of(p->snap, x->alloc) : NULL;
    return i ? state_get_alloc(p->snap, &i->alloc_id) : next;
}

/* Other jobs may have started on the volume since it has arrived. */
static void add_new_users(struct move_pass *p, struct move *m, const struct volume *v)
{
    struct objs users = {0};
    if (v)
        pass_check(p, volume_users(p->a, p->snap, v, &users));
    OBJS_FOR (const struct allocation, x, users) {
        if (alloc_terminal(x) || job_type_is_batch(x->job->type) || move_has_alloc(m, &x->id))
            continue;
        struct move_instance *i = pass_require(p, move_instance_of(p->a, x));
        if (i)
            pass_append(p, &m->instances, i);
    }
}

/* Adds a move of the stranded allocation, with the volumes that have arrived and their other users.
 * Returns false unless that move can reserve its room at once. */
static bool add_return(struct move_pass *p, struct active_move *am, struct stranded s,
                       const char *failure)
{
    const struct active_move *onward = map_get(&p->owners, uuid_key(&s.alloc->id));
    struct move m = {s.alloc->id, am->m.ns,   MOVE_RETURN,  .volumes = am->m.volumes,
                     s.node->id,  s.home->id, s.node->name, .step_time = p->now};
    if (onward && onward != am && onward->m.step > MOVE_RESERVED &&
        (onward->m.volumes.n || onward->m.cause == MOVE_RETURN || !alloc_terminal(s.alloc)))
        return false;
    FOR_EACH_MEMBER (x, am) {
        const struct allocation *next = find_latest(p, am, x);
        const bool is_there = next && uuid_eq(&next->node_id, &m.source_id);
        if (x->room && node_is_up(s.node) && !pass_has_come(p, am->m.step_time + REST_TIME))
            return false; /* It would have no place on either node if the return failed. */
        const void *i = is_there ? pass_require(p, move_instance_of(p->a, next)) : x->instance;
        pass_append(p, &m.instances, (void *)i);
    }
    OBJS_FOR (const struct move_volume, v, m.volumes)
        add_new_users(p, &m, state_get_volume(p->snap, &v->id));
    struct active_move *back = p->error ? NULL : pass_prepare(p, &m);
    if (!back)
        return false;
    back->is_wanted = true;
    read_volumes(p, back);
    if (back->volumes.is_name_taken || !reserves_target(p, back)) {
        am->awaits_return |= back->m.wait == MOVE_WAIT_USERS;
        return !because(am, pass_require(p, move_explain_no_return(p->a, failure, &back->m)));
    }
    back->m.step = MOVE_RESERVED;
    back->m.reason = failure;
    return pass_add(p, back);
}

static bool gives_way_to_return(struct move_pass *p, struct active_move *am)
{
    am->m.reason = move_goes_back(&am->m) ? am->m.reason : NULL;
    FOR_EACH_MEMBER (x, am) {
        if (!member_is_service(x) || move_has_returned(&am->m) || move_is_repair(&am->m))
            continue;
        const struct stranded s =
            state_find_stranded(p->snap, &am->m, x->alloc, find_latest(p, am, x), p->now);
        const struct node *away = state_trial_awaits_node(p->snap, &am->m, x->alloc, p->now);
        if (away)
            am->awaits_return =
                because(am, pass_printf(p, "node %s is not ready", nonull(away->name)));
        if (!s.alloc || !pass_has_come(p, s.due))
            continue;
        const char *failure =
            pass_require(p, move_explain_stranding(p->a, s.cause, s.node->name, s.alloc));
        if (!add_return(p, am, s, failure)) {
            am->awaits_return |= !pass_has_come(p, s.changed_at + REST_TIME);
            continue;
        }
        am->m.turned_back_at = p->now;
        am->is_fresh = true;
        return node_is_up(s.node) ? note_failure(p, am, s.node, failure)
                                  : because(am, am->m.failure = failure);
    }
    return false;
}

/* --- starting --- */

/* The successor has been placed only now, or the first one was lost before it had the disk. */
static bool copies_again(struct move_pass *p, struct active_move *am)
{
    return !move_goes_back(&am->m) && !misses_volume(am) && !has_copied(p, am);
}

static bool has_lost_successor(struct move_pass *p, struct active_move *am)
{
    const struct member *x = am->m.volumes.n ? NULL : am->members;
    return x && member_runs(x) && !(alloc_should_migrate(x->alloc) && member_successor(p, am, x));
}

/* A member keeps its reservation until the scheduler has had its chance on a node at rest, which
 * for one that has crashed is after its reschedule delay. A drain without time left takes no work
 * back. A replacement that a user has stopped is no verdict. */
static bool awaits_placement(struct move_pass *p, const struct active_move *am,
                             const struct member *x, bool is_late)
{
    const struct job_facts *f = job_facts_of(p, x->job);
    const struct node *n = pass_node(p, &am->m.target_id);
    if (!am->m.volumes.n && !move_goes_back(&am->m))
        return !is_late && (f->is_evaluated || (f->is_waiting && am->is_wanted));
    const struct allocation *last = x->room ? NULL : state_trial_after(p->snap, x->alloc).last;
    const bool is_unreserved = last && am->m.keeps_home &&
                               (last == x->alloc ? am->m.resumptions : !alloc_has_gone_wrong(last));
    if (is_unreserved && node_is_up(n) && !pass_is_forced(p, n) &&
        !(n->drain && move_goes_back(&am->m)))
        return !is_late && f->is_waiting && (last == x->alloc || member_request(p, x));
    return x->room && !is_late && member_needs_room(p, am, x) && !pass_is_forced(p, n) &&
           (!node_is_up(n) || f->is_evaluated ||
            !pass_has_come(p, MAX(am->m.step_time, n->status_updated_at * NSEC_SEC) + REST_TIME) ||
            (f->is_pending && state_trial_after(p->snap, x->alloc).has_worked) ||
            am->volumes.is_unusable || state_node_is_being_vacated(p->snap, &n->id));
}

/* An outage is no verdict, and after one the scheduler may be about to give the successor up. */
static bool is_undecided(struct move_pass *p, const struct active_move *am, const struct member *x,
                         const struct allocation *next)
{
    const bool is_absent =
        next->client_status == ALLOC_UNKNOWN || !node_is_up(pass_node(p, &next->node_id));
    const bool is_awaited = alloc_awaits_verdict(p, next) || (is_absent && am->m.keeps_home);
    return (!pass_has_come(p, am->m.step_time + move_verdict_time(next)) ||
            state_drain_awaits_disk(p->snap, x->alloc, p->now)) &&
           ((is_awaited && deployment_health_of(next) != 1) ||
            ((is_absent || !uuid_is_zero(&next->next_allocation)) &&
             job_facts_of(p, x->job)->is_evaluated));
}

/* Returns whether a member is still to be placed, or to get its verdict. A handover lasts until the
 * old allocation has stopped. */
static bool is_starting(struct move_pass *p, struct active_move *am)
{
    const bool is_late = pass_has_come(p, am->m.step_time + RESERVATION_TIME);
    if (am->volumes.is_being_located || (am->awaits_return && !is_late))
        return true;
    FOR_EACH_MEMBER (x, am) {
        if ((!member_is_service(x) && !x->room) || (member_runs(x) && am->m.volumes.n))
            continue;
        const struct allocation *next = member_successor(p, am, x);
        if (member_runs(x) || (next ? !move_has_returned(&am->m) && is_undecided(p, am, x, next)
                                    : awaits_placement(p, am, x, is_late)))
            return true;
    }
    return false;
}

static bool has_failed(struct move_pass *p, struct active_move *am)
{
    if (is_starting(p, am))
        return false;
    if (move_has_returned(&am->m))
        return true;
    FOR_EACH_MEMBER (x, am) {
        const struct allocation *next = member_is_service(x) ? find_latest(p, am, x) : NULL;
        const bool has_ended = !next || alloc_terminal(next);
        const struct node *n = next ? pass_node(p, &next->node_id) : NULL;
        const bool has_passed = !has_ended && alloc_was_healthy(next) && !node_is_up(n);
        if (next && next != x->alloc && !has_passed &&
            (has_ended ? alloc_has_gone_wrong(next)
                       : alloc_standing(next, n) == STANDING_UNHEALTHY))
            return because(am,
                           node_is_up(n) ? "its replacement is not healthy" : "its target is down");
        if (!has_ended && am->m.cause == MOVE_RETURN && !uuid_eq(&next->node_id, &am->m.target_id))
            return because(am, "it was placed on another node");
        if (has_ended && member_is_service(x) && job_facts_of(p, x->job)->is_waiting)
            return because(am, "no replacement is running");
    }
    return false;
}

/* The move owns its volumes and their users, so it would keep that drain from stopping them. */
static bool has_forced_target(struct move_pass *p, struct active_move *am)
{
    return am->m.volumes.n && pass_is_forced(p, pass_node(p, &am->m.target_id)) &&
           because(am, "the drain of its target has no time left");
}

/* The next instance of the group may need the old place in this very pass. */
static bool has_started(struct move_pass *p, struct active_move *am)
{
    if (is_starting(p, am))
        return false;
    FOR_EACH_MEMBER (x, am)
        if (x->back)
            pass_check(p, ledger_reservation(placer_ledger(p->placer), take_ptr(x->back), false));
    return because(am, NULL);
}

/* The node may be switched off when its drain is complete, so a deletion gets a minute. */
static bool has_cleaned_up(struct move_pass *p, struct active_move *am)
{
    return !am->volumes.has_old_copy || !node_is_up(am->source) || am->volumes.busy ||
           pass_has_come(p, am->m.step_time + REST_TIME) ||
           pass_is_forced(p, pass_node(p, &am->m.target_id));
}

/* --- the table --- */

/* The first row that applies is taken. */
static const struct {
    enum move_step from, to;
    bool (*applies)(struct move_pass *p, struct active_move *am);
} transitions[] = {
    {MOVE_PLANNED, MOVE_STOPPING, has_left},
    {MOVE_PLANNED, MOVE_STARTING, hands_over},
    {MOVE_PLANNED, MOVE_STARTING, starts_missed_instance},
    {MOVE_PLANNED, MOVE_RESERVED, reserves_target},
    {MOVE_PLANNED, MOVE_STARTING, restarts_on_source},
    {MOVE_PLANNED, MOVE_ABANDONED, is_withdrawn},
    {MOVE_RESERVED, MOVE_STARTING, hands_over},
    {MOVE_RESERVED, MOVE_STOPPING, has_begun_to_stop},
    {MOVE_RESERVED, MOVE_RETURNING, must_turn_back},
    {MOVE_STOPPING, MOVE_RETURNING, must_turn_back},
    {MOVE_STOPPING, MOVE_COPYING, has_stopped},
    {MOVE_COPYING, MOVE_STARTING, has_copied},
    {MOVE_COPYING, MOVE_ABANDONED, gives_way_to_return},
    {MOVE_COPYING, MOVE_RETURNING, must_turn_back},
    {MOVE_COPYING, MOVE_ABANDONED, has_lost_volumes},
    {MOVE_RETURNING, MOVE_COPYING, must_finish},
    {MOVE_RETURNING, MOVE_PLANNED, is_back},
    {MOVE_RETURNING, MOVE_ABANDONED, has_lost_volumes},
    {MOVE_STARTING, MOVE_PLANNED, has_lost_successor},
    {MOVE_STARTING, MOVE_COPYING, copies_again},
    {MOVE_STARTING, MOVE_ABANDONED, gives_way_to_return},
    {MOVE_STARTING, MOVE_STARTING, restarts_on_source},
    {MOVE_STARTING, MOVE_ABANDONED, has_other_members},
    {MOVE_STARTING, MOVE_ABANDONED, has_forced_target},
    {MOVE_STARTING, MOVE_ABANDONED, has_failed},
    {MOVE_STARTING, MOVE_CLEANING, has_started},
    {MOVE_CLEANING, MOVE_DONE, has_cleaned_up},
};

static void enter_step(struct move_pass *p, struct active_move *am, enum move_step step)
{
    const bool keeps_reason =
        step == MOVE_RETURNING || step == MOVE_ABANDONED || move_goes_back(&am->m);
    am->m.step = step;
    am->m.step_time = p->now;
    move_set_wait(&am->m, MOVE_WAIT_NONE, keeps_reason ? am->m.reason : NULL);
}

void move_abandon(struct move_pass *p, struct active_move *am, const char *reason)
{
    am->m.reason = reason;
    enter_step(p, am, MOVE_ABANDONED);
}

void move_advance(struct move_pass *p, struct active_move *am)
{
    size_t steps = 0;
    read_volumes(p, am);
    for (size_t i = 0; i < ARRAY_LEN(transitions) && steps < ARRAY_LEN(transitions) && !p->error;) {
        if (transitions[i].from != (enum move_step)am->m.step || !transitions[i].applies(p, am)) {
            i++;
            continue;
        }
        enter_step(p, am, transitions[i].to);
        steps++;
        i = 0;
    }
    FOR_EACH_MEMBER (x, am)
        if (x->back && x->alloc &&
            asks_distinct(x->alloc->job, job_find_group(x->alloc->job, x->alloc->task_group)))
            job_facts_of(p, x->job)->lends_place = true;
    const struct allocation *next = am->m.volumes.n || am->m.step <= MOVE_RESERVED
                                        ? NULL
                                        : member_successor(p, am, am->members);
    if (next && !move_goes_back(&am->m)) /* The scheduler may have found another node. */
        move_set_target(&am->m, state_get_node(p->snap, &next->node_id));
    if (lone_alloc(am) && member_runs(am->members) && move_is_under_way(&am->m) &&
        (next ? alloc_has_gone_wrong(next)
              : am->m.step == MOVE_RESERVED && member_failed_trial(p, am->members)))
        am->m.reason = "its replacement is not healthy, so it runs on until another one is";
}
