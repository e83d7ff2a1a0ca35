// SPDX-License-Identifier: Apache-2.0
/* Starts a rebalancing once nodes have returned and the cluster is calm. */
#include <errno.h>

#include "server/controllers/rebalance.h"

#define CALM_TIME (30 * NSEC_SEC)
/* A new leader handles the returns of this period again. A needless plan is empty. */
#define LOOKBACK (10 * NSEC_MIN)

static nsec_t time_of_return(const struct node *n)
{
    nsec_t at = MAX(n->status_updated_at * NSEC_SEC, n->last_drain ? n->last_drain->updated_at : 0);
    OBJS_FOR (const struct node_event, e, n->events)
        if (streq(e->subsystem, "Cluster") || streq(e->subsystem, "Drain"))
            at = MAX(at, e->timestamp);
    return at;
}

static bool has_moves_in_progress(const struct snap *snap)
{
    struct state_iter it;
    const struct job_stats *s;
    state_iter_all(&it, snap, TABLE_JOB_STATS);
    while ((s = state_next(&it)) && !s->rebalancing && !s->migrating)
        ;
    return s;
}

static int propose_plan(struct arena *a, const struct snap *snap, struct controller_result *ret)
{
    struct rebalance_plan plan = {{0}};
    struct command *c = command_new(a, CMD_ALLOC_TRANSITION);
    int r = c ? rebalance_plan(a, &(struct rebalance_input){snap}, &plan) : -ENOMEM;
    r = r ?: rebalance_add_moves(a, c, plan.moves, false);
    return r < 0 || !plan.moves.n ? r : objs_add(a, &ret->commands, c);
}

static int reconcile_returns(void *ctx, struct arena *a, const struct snap *snap, nsec_t now,
                             uint64_t seed[2] unused_arg, struct controller_result *ret)
{
    nsec_t *handled = ctx, latest = 0;
    bool is_draining = false;
    struct state_iter it;
    ret->busy = state_scheduler_config(snap)->rebalance_on_node_return;
    if (!ret->busy) {
        *handled = 0;
        return 0;
    }
    *handled = *handled ? *handled : now - LOOKBACK;
    state_iter_all(&it, snap, TABLE_NODES);
    for (const struct node *n; (n = state_next(&it)); ret->visited++) {
        is_draining |= n->drain != NULL;
        latest = MAX(latest, node_is_ready(n) ? time_of_return(n) : 0);
    }
    if (latest <= *handled)
        return 0;
    /* One job whose moves are stuck must not hold up the others for ever. */
    if (now < latest + CALM_TIME || is_draining ||
        (now < latest + LOOKBACK && has_moves_in_progress(snap))) {
        ret->next = (now < latest + CALM_TIME ? latest : now) + CALM_TIME;
        return 0;
    }
    *handled = latest;
    return propose_plan(a, snap, ret);
}

static bool is_relevant_change(const struct store_change *c, bool is_enabled)
{
    return c->table == TABLE_SCHEDULER_CONFIG || (is_enabled && c->table == TABLE_NODES);
}

const struct controller_ops rebalance_controller = {is_relevant_change, reconcile_returns};
