// SPDX-License-Identifier: Apache-2.0
/* Starts and cancels rebalancings (--rebalance). The rules of updates check each move's safety. */
#include "rpc/messages_rebalance.h"
#include "sched/availability.h"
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
