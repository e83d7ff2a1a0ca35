// SPDX-License-Identifier: Apache-2.0
/* Gives each allocation that a rebalancing has planned to move (model/rebalance.h) a move, and
 * cancels those that cannot succeed. A move may depend on the room that another one frees, so it
 * waits for its target as long as any other one can still advance. */
#include "model/move_text.h"
#include "server/controllers/moves/features.h"
#include "server/controllers/moves/limits.h"
#include "server/controllers/rebalance.h"

static void cancel_plan(struct move_pass *p, const struct allocation *x)
{
    p->plan_cancellations = p->plan_cancellations ?: pass_propose(p, CMD_ALLOC_TRANSITION);
    struct command *c = p->plan_cancellations;
    if (c && c->alloc_transition.ids.n < REBALANCE_MOVES_MAX)
        pass_check(p, rebalance_add_target(p->a, c, &x->id, NULL));
}

/* Unlike a drain, a rebalancing does not have to go on until some replacement works. One on the
 * same node is pointless, and would wait for a sticky disk that is still in use. */
static bool has_failed_handover(const struct snap *snap, const struct allocation *x)
{
    if (!alloc_is_being_rebalanced(x))
        return false;
    if (x->client_status == ALLOC_UNKNOWN)
        return true;
    if (alloc_awaits_rebalancing(x))
        return false;
    const struct allocation *next = state_get_alloc(snap, &x->next_allocation);
    return !next || alloc_terminal(next) || uuid_eq(&next->node_id, &x->node_id) ||
           next->client_status == ALLOC_UNKNOWN || health_is_bad(next->deployment_status) ||
           alloc_is_suspended(snap, next);
}

static bool job_has_failed_handover(const struct snap *snap, const struct job *j)
{
    struct state_iter it;
    const struct allocation *x;
    state_allocs_by_job(&it, snap, j->ns, j->id);
    while ((x = state_next(&it)) && !has_failed_handover(snap, x))
        ;
    return x;
}

/* A drain's move takes the place of the plan. */
static void want_move(struct move_pass *p, const struct allocation *x)
{
    struct active_move *am = map_get(&p->owners, uuid_key(&x->id));
    struct move *m = am ? NULL : move_of_alloc(p->a, x, MOVE_REBALANCE);
    if (m) {
        m->target_id = *alloc_rebalance_target(x);
        m->order = x->desired_transition->rebalance_order;
    }
    if ((am = am ?: pass_want(p, m)) && am->m.cause == MOVE_REBALANCE)
        am->is_wanted = uuid_eq(&am->m.target_id, alloc_rebalance_target(x)) ||
                        (am->m.step > MOVE_RESERVED && am->m.step != MOVE_RETURNING);
    pass_add_id(p, &p->plan_sources, &x->node_id, x);
}

static void want_moves_of_job(struct move_pass *p, const struct job *j)
{
    const bool is_over = j->type != JOB_SERVICE || j->stop || state_job_is_deploying(p->snap, j);
    const bool gives_up = !is_over && job_has_failed_handover(p->snap, j);
    struct state_iter it;
    state_allocs_by_job(&it, p->snap, j->ns, j->id);
    for (const struct allocation *x; (x = state_next(&it)); p->out->visited++) {
        if (!alloc_is_being_rebalanced(x))
            continue;
        const struct node *target = state_get_node(p->snap, alloc_rebalance_target(x));
        const bool is_obsolete = is_over || gives_up || x->job_version != j->version || !target ||
                                 !node_is_ready(target);
        if (alloc_awaits_rebalancing(x) ? is_obsolete : gives_up && has_failed_handover(p->snap, x))
            cancel_plan(p, x);
        else
            want_move(p, x);
    }
}

void rebalancing_want_moves(struct move_pass *p)
{
    struct state_iter it;
    state_iter_all(&it, p->snap, TABLE_JOB_STATS);
    for (const struct job_stats *s; (s = state_next(&it));) {
        const struct job *j = s->rebalancing ? state_get_job(p->snap, s->ns, s->job_id) : NULL;
        p->out->busy |= j != NULL;
        if (j)
            want_moves_of_job(p, j);
    }
}

/* If the plan counts on room that moves free on a node, the arrivals there keep its order. A later
 * one could otherwise take the room of the move that all others wait for. */
void rebalancing_advance(struct move_pass *p, struct active_move *am)
{
    const struct str target = uuid_key(&am->m.target_id);
    am->awaits_turn = map_get(&p->plan_sources, target) && map_get(&p->plan_targets, target);
    move_advance(p, am);
    if (am->m.step == MOVE_PLANNED)
        pass_add_id(p, &p->plan_targets, &am->m.target_id, am);
}

/* Returns whether the job's health, and with it its limit, is about to change. */
static bool is_progressing(struct move_pass *p, const struct active_move *am)
{
    const struct job_facts *f = am->members->job ? job_facts_of(p, am->members->job) : NULL;
    return f && (f->is_evaluated || f->awaits_verdict || f->has_moving_alloc);
}

/* A move that ends in this pass frees its old room only for the next one. */
static bool may_make_room(struct move_pass *p, const struct active_move *am)
{
    if (move_has_ended(&am->m))
        return am->stored && move_is_under_way(am->stored);
    return move_is_under_way(&am->m) || am->is_deferred || is_progressing(p, am) ||
           (move_is_stuck(&am->m) && state_node_is_being_vacated(p->snap, &am->m.target_id));
}

void rebalancing_finish(struct move_pass *p)
{
    bool advances = false;
    OBJS_FOR (const struct active_move, am, p->moves)
        advances = advances || (am->m.cause == MOVE_REBALANCE && may_make_room(p, am));
    OBJS_FOR (struct active_move, am, p->moves) {
        const bool is_held = am->m.wait == MOVE_WAIT_LIMIT && am->m.cause == MOVE_REBALANCE &&
                             !is_progressing(p, am);
        if (am->m.cause != MOVE_REBALANCE || !(is_held || (move_is_stuck(&am->m) && !advances)))
            continue;
        cancel_plan(p, am->members->alloc);
        move_abandon(p, am, move_explain_cancellation(p->a, &am->m));
    }
}
