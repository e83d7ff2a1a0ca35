// SPDX-License-Identifier: Apache-2.0
/* Decides which planned moves of a rebalancing (model/rebalance.h) the drain controller starts, and
 * which it cancels. A move may depend on the room that another one frees, so it waits for its
 * target as long as any other move can still advance. */
#include <errno.h>

#include "diagnosis/obstacle.h"
#include "model/deployment.h"
#include "model/migration.h"
#include "sched/rules/availability.h"
#include "server/controllers/drain_pass.h"
#include "server/controllers/rebalance.h"

static int cancel_move(struct drain_pass *p, const struct allocation *x)
{
    struct command *c = p->rebalancing.cancel;
    return c->alloc_transition.ids.n < REBALANCE_MOVES_MAX
               ? rebalance_add_target(p->a, c, &x->id, NULL)
               : 0;
}

static struct str job_key(const struct allocation *x)
{
    return str_n((const char *)&x->job_create_index, sizeof(x->job_create_index));
}

static int note_progress(struct drain_pass *p, const struct allocation *x)
{
    p->rebalancing.advances = true;
    return map_put(&p->rebalancing.progressing, job_key(x), (void *)x, NULL);
}

static bool awaits_verdict(const struct snap *snap, const struct allocation *x)
{
    const enum standing s = alloc_standing(x, state_get_node(snap, &x->node_id));
    return (s == STANDING_STARTING && !alloc_is_suspended(snap, x)) || s == STANDING_UNPROVEN;
}

static int reserve_target(struct drain_pass *p, const struct allocation *x)
{
    if (note_progress(p, x) < 0)
        return -ENOMEM;
    return map_put(&p->rebalancing.targets, uuid_key(alloc_rebalance_target(x)), (void *)x, NULL);
}

struct arrivals {
    int64_t first_order;
    struct capacity sum;
};

static int add_arrival(struct drain_pass *p, const struct allocation *x)
{
    const struct str key = uuid_key(alloc_rebalance_target(x));
    const struct capacity use = alloc_usage(x->resources);
    struct arrivals *all = map_get(&p->rebalancing.arrivals, key);
    if (!all && (!(all = arena_memdup(p->a, &(struct arrivals){INT64_MAX}, sizeof(*all))) ||
                 map_put(&p->rebalancing.arrivals, key, all, NULL) < 0))
        return -ENOMEM;
    all->first_order = MIN(all->first_order, x->desired_transition->rebalance_order);
    capacity_add(&all->sum, use);
    return 0;
}

/* Unless a target has room for all, they arrive in the order of the plan. A later one could
 * otherwise take the room of the move that all others wait for. */
static bool is_its_turn(const struct drain_pass *p, const struct allocation *x,
                        const struct node *target)
{
    const struct arrivals *all = map_get(&p->rebalancing.arrivals, uuid_key(&target->id));
    const struct node_usage used = state_node_usage(p->snap, &target->id);
    const struct capacity total = node_capacity(target);
    return all && (x->desired_transition->rebalance_order == all->first_order ||
                   (used.cpu + all->sum.cpu <= total.cpu &&
                    used.memory_mb + all->sum.memory_mb <= total.memory_mb &&
                    used.disk_mb + all->sum.disk_mb <= total.disk_mb));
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

static int add_job(struct drain_pass *p, const struct job *j)
{
    const bool is_over = j->type != JOB_SERVICE || j->stop || job_is_deploying(p->snap, j);
    const bool is_evaluated = job_has_pending_evaluation(p->snap, j);
    /* The scheduler has seen the job's marks and has found no node. */
    const bool is_blocked = !is_evaluated && state_job_awaits_placement(p->snap, j);
    const bool gives_up = !is_over && job_has_failed_handover(p->snap, j);
    struct state_iter it;
    bool is_new;
    int r = is_over || gives_up ? 0 : drain_add_job(p, &p->services, j->ns, j->id, j, &is_new);
    state_allocs_by_job(&it, p->snap, j->ns, j->id);
    for (const struct allocation *x; r == 0 && (x = state_next(&it));) {
        if ((is_evaluated || awaits_verdict(p->snap, x)) && note_progress(p, x) < 0)
            return -ENOMEM;
        if (!alloc_awaits_rebalancing(x) && !(gives_up && has_failed_handover(p->snap, x)))
            continue;
        const struct node *target = state_get_node(p->snap, alloc_rebalance_target(x));
        if (is_over || gives_up || x->job_version != j->version || !target ||
            !node_is_ready(target) || (is_blocked && alloc_should_migrate(x)))
            r = cancel_move(p, x);
        else
            r = alloc_should_migrate(x) ? reserve_target(p, x) : add_arrival(p, x);
    }
    return r;
}

int drain_begin_rebalancing(struct drain_pass *p)
{
    struct state_iter it;
    int r = (p->rebalancing.cancel = command_new(p->a, CMD_ALLOC_TRANSITION)) ? 0 : -ENOMEM;
    state_iter_all(&it, p->snap, TABLE_JOB_STATS);
    for (const struct job_stats *s; r == 0 && (s = state_next(&it));) {
        const struct job *j = s->rebalancing ? state_get_job(p->snap, s->ns, s->job_id) : NULL;
        p->out->busy |= j != NULL;
        r = j ? add_job(p, j) : 0;
    }
    return r;
}

/* The allocation itself must not count against its own distinct_property constraints. */
static bool target_has_room(const struct drain_pass *p, const struct allocation *x,
                            const struct task_group *g, const struct node *target)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct diagnoser *d = a ? diagnoser_new(a, &(struct diagnosis_input){p->snap, p->now}) : NULL;
    struct objs others = {0};
    struct state_iter it;
    if (!d)
        return false;
    const bool needs_others = asks_distinct(x->job, g);
    state_allocs_by_job(&it, p->snap, x->ns, x->job_id);
    for (const struct allocation *other; needs_others && (other = state_next(&it));)
        if (other != x && objs_add(a, &others, (void *)other) < 0)
            return false;
    cleanup_fit struct fit fit = {0};
    struct candidate c = candidate_of(d, target);
    if (!fit_init(&fit, d, x->job, g, others, false))
        return false;
    fit.alloc_name = x->name;
    fit.keeps_all = true;
    return fit_obstacle(&fit, &c).kind == OBSTACLE_NONE;
}

static bool is_being_vacated(const struct snap *snap, const struct node *n)
{
    struct state_iter it;
    const struct allocation *x;
    state_allocs_by_node(&it, snap, &n->id);
    while ((x = state_next(&it)) && !(alloc_terminal(x) && alloc_holds_resources(x)))
        ;
    return x;
}

int drain_may_rebalance(struct drain_pass *p, const struct task_group *g,
                        const struct allocation *x, bool is_within_limit)
{
    const struct node *target = state_get_node(p->snap, alloc_rebalance_target(x));
    if (!is_within_limit && !map_get(&p->rebalancing.progressing, job_key(x)))
        return cancel_move(p, x); /* Unhealthy or missing allocations have used up the limit. */
    /* A target takes one allocation at a time, because only a placement shows in its usage. */
    if (!is_within_limit || !target || map_get(&p->rebalancing.targets, uuid_key(&target->id))) {
        p->rebalancing.advances = true;
        return 0;
    }
    if (!is_its_turn(p, x, target))
        return 0;
    if (target_has_room(p, x, g, target))
        return reserve_target(p, x) < 0 ? -ENOMEM : 1;
    p->rebalancing.advances |= is_being_vacated(p->snap, target);
    return objs_add(p->a, &p->rebalancing.waiting, (void *)x);
}

int drain_end_rebalancing(struct drain_pass *p)
{
    struct command *c = p->rebalancing.cancel;
    for (size_t i = 0; !p->rebalancing.advances && i < p->rebalancing.waiting.n; i++)
        if (cancel_move(p, p->rebalancing.waiting.items[i]) < 0)
            return -ENOMEM;
    return c->alloc_transition.ids.n ? objs_add(p->a, &p->out->commands, c) : 0;
}
