// SPDX-License-Identifier: Apache-2.0
/* Starts and cancels rebalancings (--rebalance). The rules of updates check each move's safety. */
#include "rpc/messages_rebalance.h"
#include "sched/rules/availability.h"
#include "tests/sim/server/world.h"

bool world_rebalances;

void people_rebalance(struct world *w)
{
    if (!world_rebalances)
        return;
    struct rpc_call *call = world_call("Operator.Rebalance");
    struct rebalance_args *args = call->args;
    args->cancel = !world_decide(w, "cancel", 8);
    args->local_data = world_decide(w, "local data", 2);
    world_send(w, call);
}

void people_submit_crowded_job(struct world *w, bool is_confined)
{
    static struct constraint few_hosts = {
        .ltarget = "${node.unique.name}", .operand = "regexp", .rtarget = "^host-[01]$"};
    struct rpc_call *call = launcher_call("crowded", NULL, 8);
    struct job *j = job_with_command(call);
    struct task_group *g = j->task_groups.items[0];
    struct task *t = g->tasks.items[0];
    j->type = JOB_SERVICE;
    j->parameterized = NULL;
    t->resources = model_new(&resources_schema, call->arena);
    t->resources->cpu = t->resources->memory_mb = 20;
    g->reschedule->delay = g->reschedule->max_delay = 5 * NSEC_SEC;
    g->update = model_new(&update_strategy_schema, call->arena);
    g->update->max_parallel = 0;
    g->migrate = model_new(&migrate_strategy_schema, call->arena);
    g->migrate->min_healthy_time = NSEC_SEC;
    g->migrate->max_parallel = 1 + (int64_t)venv_roll(&w->v, 2);
    g->migrate->start_first = (int8_t)venv_roll(&w->v, 2);
    if (is_confined)
        objs_add(call->arena, &j->constraints, &few_hosts);
    world_send(w, call);
}

size_t count_rebalanced(const struct snap *snap)
{
    size_t n = 0;
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    for (const struct allocation *x; (x = state_next(&it));) {
        const struct allocation *next = state_get_alloc(snap, &x->next_allocation);
        n +=
            next && alloc_rebalance_target(x) && uuid_eq(alloc_rebalance_target(x), &next->node_id);
    }
    return n;
}

static bool serves_completely(const struct snap *snap, const struct allocation *member)
{
    int64_t missing = job_find_group(member->job, member->task_group)->count;
    struct state_iter it;
    state_allocs_by_job(&it, snap, member->ns, member->job_id);
    for (const struct allocation *x; (x = state_next(&it));)
        missing -= streq(x->task_group, member->task_group) &&
                   alloc_standing(x, state_get_node(snap, &x->node_id)) == STANDING_SERVING;
    return missing <= 0;
}

void rest_rebalancing(struct world *w, const struct snap *snap)
{
    const struct allocation *stuck = NULL;
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    for (const struct allocation *x; (x = state_next(&it));) {
        if (alloc_terminal(x) || !alloc_rebalance_target(x))
            continue;
        if (!serves_completely(snap, x))
            return; /* Other moves may wait for this one. */
        stuck = x;
    }
    if (stuck)
        world_fail(w, "at rest: the move of %s has neither been made nor cancelled", stuck->name);
}
