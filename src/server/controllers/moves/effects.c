// SPDX-License-Identifier: Apache-2.0
/* Turns the moves of a pass into commands: it stores those that have changed, and their
 * reservations, marks the allocations that may stop, and starts the transfers of volumes. */
#include "model/rebalance.h"
#include "sched/place/placer.h"
#include "sched/rules/csi_claims.h"
#include "server/controllers/moves/limits.h"
#include "server/controllers/moves/targets.h"

enum { NO_MARK = -1 };

/* --- marks --- */

/* A stuck move is left to the scheduler, whose blocked evaluation shows the demand to autoscalers.
 * That waits for the node's other moves, because it could take their room. An allocation on a lost
 * node is given up in this way too. */
static bool is_offered(struct move_pass *p, const struct active_move *am, const struct member *x,
                       bool keeps)
{
    if (am->m.step != MOVE_PLANNED || am->m.cause != MOVE_DRAIN || am->m.leaves_volumes)
        return false;
    /* With this mark, the scheduler would stop it first to use another volume of that name. */
    const struct task_group *g = am->m.volumes.n ? alloc_latest_group(x->job, x->alloc) : NULL;
    const bool is_next = !group_starts_first(g) && am->m.wait != MOVE_WAIT_TRANSFER &&
                         move_may_lose_users(&am->m) &&
                         !map_get(&p->with_planned_target, uuid_key(&am->m.source_id));
    return (node_is_away(am->source) || (move_is_stuck(&am->m) && (!keeps || is_next))) &&
           limit_offer(p, x, !keeps);
}

static int mark_for_service(struct move_pass *p, const struct active_move *am,
                            const struct member *x)
{
    const struct drain_strategy *d = am->m.cause == MOVE_DRAIN ? am->source->drain : NULL;
    const bool keeps = !d || drain_keeps_services(d);
    const bool may_stop = am->m.step == MOVE_RESERVED || am->m.step == MOVE_STOPPING ||
                          (am->needs_no_reservation && am->m.step == MOVE_PLANNED && !am->m.wait);
    if (pass_is_forced(p, am->source))
        return csi_find_drain_holder(p->snap, am->source, x->alloc, p->now) ? NO_MARK : MIGRATE_NOW;
    const bool may_hand_over = alloc_should_migrate(x->alloc) && member_starts_first(p, am, x);
    if (!may_stop && !is_offered(p, am, x, keeps) && !may_hand_over)
        return NO_MARK;
    if (alloc_is_canary(x->alloc) || move_is_repair(&am->m) || snap_entry_version(p->snap) < 6)
        return may_stop || !keeps ? MIGRATE_NOW : NO_MARK;
    return member_starts_first(p, am, x) ? MIGRATE_START_FIRST
           : keeps                       ? MIGRATE_WITH_ROOM
                                         : MIGRATE_WITHIN_LIMIT;
}

/* A system job lets go of the volumes once the services have. */
static int mark_for_system_job(struct move_pass *p, const struct active_move *am,
                               const struct member *x)
{
    FOR_EACH_MEMBER (other, am)
        if (member_is_service(other) && other->alloc && !alloc_client_terminal(other->alloc))
            return NO_MARK;
    return am->m.step == MOVE_STOPPING &&
                   !csi_find_drain_holder(p->snap, am->source, x->alloc, p->now)
               ? MIGRATE_NOW
               : NO_MARK;
}

static int choose_mark(struct move_pass *p, const struct active_move *am, const struct member *x)
{
    /* A new return is stored without this mark, in the entry that ends the move before it. */
    if (member_returns_failed(x) && move_is_under_way(&am->m) && !alloc_is_forced(x->alloc))
        return am->stored && am->stored->cause == MOVE_RETURN && move_is_under_way(am->stored)
                   ? MARK_RESCHEDULE
                   : NO_MARK;
    if (!member_runs(x) || !x->job || x->instance->is_idle || !am->source || !am->is_wanted ||
        !move_may_act(am) ||
        (alloc_should_migrate(x->alloc) && alloc_migrate_mode(x->alloc) == MIGRATE_NOW))
        return NO_MARK;
    const int mark =
        member_is_service(x) ? mark_for_service(p, am, x) : mark_for_system_job(p, am, x);
    const bool replaces_plan = am->m.cause == MOVE_DRAIN && alloc_rebalance_target(x->alloc);
    const bool is_marked =
        alloc_should_migrate(x->alloc) && (int)alloc_migrate_mode(x->alloc) == mark;
    return is_marked && !replaces_plan ? NO_MARK : mark;
}

/* --- records --- */

static bool is_new(const struct reservation *r)
{
    return r && !r->modify_index;
}

/* The instance may have been waiting for the reserved node, and can now go elsewhere. */
static void drop_reservation(struct move_pass *p, const struct active_move *am, struct member *x)
{
    if (x->room->is_binding && !is_new(x->room) && !member_runs(x) && member_needs_room(p, am, x))
        pass_evaluate(p, MIGRATE_NOW, x->job, move_trigger(&am->m));
    x->room = NULL;
}

/* Drops the reservations that the move no longer needs, and adds the others to `kept`. */
static void keep_reservations(struct move_pass *p, struct active_move *am, struct map *kept)
{
    FOR_EACH_MEMBER (x, am) {
        if (x->room && (!move_is_under_way(&am->m) || !member_needs_room(p, am, x) ||
                        (pass_has_come(p, x->room->expires_at) && !am->is_deferred)))
            drop_reservation(p, am, x);
        if (x->back && am->m.keeps_home)
            pass_add_id(p, kept, &x->back->id, am);
        const struct reservation *stored =
            is_new(x->room) ? state_get_reservation(p->snap, x->room) : NULL;
        if (x->room)
            pass_add_id(p, kept, &x->room->id, am);
        if (!stored)
            continue;
        pass_add_id(p, kept, &stored->id, am);
        if (!stored->is_way_back)
            ((struct reservation *)(uintptr_t)x->room)->create_index = stored->create_index;
    }
}

static void release_reservations(struct move_pass *p, const struct map *kept)
{
    struct state_iter it;
    state_iter_all(&it, p->snap, TABLE_RESERVATIONS);
    for (const struct reservation *r; (r = state_next(&it));) {
        if (map_get(kept, uuid_key(&r->id)))
            continue;
        struct reservation key = *r;
        key.resources = key.previous_resources = NULL;
        struct command *c =
            pass_command(p, MIGRATE_NOW, model_encoded_size(&reservation_schema, &key));
        if (c)
            pass_check(p, objs_add_copy(p->a, &c->alloc_transition.released, &key, sizeof(key)));
    }
}

/* A move and its reservations go into the same entry as the mark that they allow. */
static void store_move(struct move_pass *p, struct active_move *am, int mark)
{
    const bool is_changed = move_has_changed(&am->m, am->stored);
    size_t bytes = is_changed ? model_encoded_size(&move_schema, &am->m) : 0;
    FOR_EACH_MEMBER (x, am)
        bytes += is_new(x->room) ? model_encoded_size(&reservation_schema, x->room) : 0;
    struct command *c = bytes ? pass_command(p, mark, bytes) : NULL;
    if (c && is_changed)
        pass_append(p, &c->alloc_transition.moves, &am->m);
    const bool has_arrived = am->m.step == MOVE_STARTING && is_changed;
    for (size_t i = 0; c && i < am->m.instances.n; i++) {
        const struct member *x = &am->members[i];
        if (is_new(x->room))
            pass_append(p, &c->alloc_transition.reserved, (void *)x->room);
        if (x->room ? has_arrived || (is_new(x->room) && am->m.step != MOVE_COPYING)
                    : x->job && is_changed && am->m.cause == MOVE_RETURN)
            pass_evaluate(p, mark, x->job, move_trigger(&am->m));
    }
}

static void start_transfers(struct move_pass *p, const struct active_move *am)
{
    OBJS_FOR (const struct move_volume, each, am->m.volumes) {
        const struct volume *old = state_get_volume(p->snap, &each->id);
        if (!state_move_may_transfer(p->snap, &am->m, old))
            continue;
        struct command *c = pass_propose(p, CMD_VOLUME);
        struct volume *v = pass_copy(p, old);
        if (!c || !v)
            return;
        v->from_node = old->node_id;
        v->node_id = am->m.target_id;
        v->unfinished = VOLUME_MOVE;
        v->failure = NULL;
        v->failing_since = 0;
        v->failed_node = (struct uuid){{0}};
        c->volume.op = VOLUME_OP_SET;
        c->volume.object = v;
    }
}

/* Nothing else tells the scheduler that a plugin which has handed over is no longer needed. */
static bool is_released_plugin(struct move_pass *p, const struct active_move *am,
                               const struct member *x)
{
    if (am->m.step != MOVE_STARTING || !member_runs(x) || !job_has_csi_plugin(x->alloc->job))
        return false;
    const struct allocation *next = member_successor(p, am, x);
    return next && alloc_is_handing_over(x->alloc) && !job_facts_of(p, x->job)->is_evaluated &&
           alloc_standing(next, pass_node(p, &next->node_id)) == STANDING_SERVING &&
           !alloc_should_migrate(next) && streq(next->name, x->alloc->name) &&
           !csi_plugin_is_held(p->snap, am->source, x->alloc, p->now);
}

static void commit_move(struct move_pass *p, struct active_move *am)
{
    /* One that has just lost its target keeps its home until the move of its volumes has it again.
     */
    if (am->m.leaves_volumes && am->m.step == MOVE_PLANNED && !move_goes_alone(&am->m) &&
        !(am->stored && move_goes_alone(am->stored))) {
        if (am->stored)
            pass_forget(p, &am->m.id);
        return;
    }
    const int first = am->m.instances.n ? choose_mark(p, am, am->members) : NO_MARK;
    store_move(p, am, first == NO_MARK ? MIGRATE_NOW : first);
    FOR_EACH_MEMBER (x, am) {
        const int mark = x == am->members ? first : choose_mark(p, am, x);
        if (mark != NO_MARK)
            pass_mark(p, mark, x->alloc, move_trigger(&am->m));
        if (is_released_plugin(p, am, x))
            pass_evaluate(p, MIGRATE_NOW, x->job, move_trigger(&am->m));
    }
}

void moves_commit(struct move_pass *p)
{
    cleanup_map struct map kept = {0};
    OBJS_FOR (struct active_move, am, p->moves) {
        keep_reservations(p, am, &kept);
        if (am->m.step == MOVE_PLANNED &&
            (!uuid_is_zero(&am->m.target_id) || move_goes_alone(&am->m)))
            pass_add_id(p, &p->with_planned_target, &am->m.source_id, am);
    }
    release_reservations(p, &kept);
    placer_undo_queries(p->placer, 0, p->error ? NULL : &kept);
    OBJS_FOR (struct active_move, am, p->moves)
        commit_move(p, am);
    OBJS_FOR (const struct active_move, am, p->moves)
        if (am->m.step == MOVE_COPYING && move_may_act(am))
            start_transfers(p, am);
}
