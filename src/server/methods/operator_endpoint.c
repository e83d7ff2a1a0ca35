// SPDX-License-Identifier: Apache-2.0
/* Operator.*: how the cluster schedules and looks after its servers. */
#include <errno.h>

#include "rpc/messages_operator.h"
#include "server/query.h"
#include "server/server_internal.h"
#include "server/write.h"

static int read_scheduler_config(struct server *s, struct rpc_call *call, const struct snap *snap,
                                 struct state_key *ret_key)
{
    *ret_key = state_key_table(TABLE_SCHEDULER_CONFIG);
    struct scheduler_config *c =
        model_copy(&scheduler_config_schema, call->arena, state_scheduler_config(snap));
    if (!c)
        return read_error(call, 503, "out of memory");
    ((struct scheduler_config_reply *)call->reply)->config = c;
    return 0;
}

static void handle_get_config(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_scheduler_config);
}

#define OVERSUBSCRIPTION                                                                           \
    "a task's memory_max always holds. MemoryOversubscriptionEnabled = false has no effect"
#define NODE_LIMIT "all nodes are evaluated. NodeLimitForFeasibilityChecks has no effect"

/* Tools send these settings along, so they cause a warning and not an error. */
static const char *warnings_of(const struct scheduler_config *c)
{
    if (c->memory_oversubscription)
        return c->node_limit ? NODE_LIMIT : NULL;
    return c->node_limit ? NODE_LIMIT "\n" OVERSUBSCRIPTION : OVERSUBSCRIPTION;
}

/* Older servers have accepted Nomad's default, which is preemption for system jobs, with a
 * warning. Returns false if the call has failed. */
static bool adapt_to_older_servers(struct rpc_call *call, struct scheduler_config *c)
{
    static const char text[] = "preemption needs all servers to be upgraded";
    struct updated_reply *reply = call->reply;
    c->node_limit = 0;
    c->memory_oversubscription = true;
    if (c->preemption && c->preemption->system) {
        c->preemption->system = false;
        reply->warnings = arena_printf(call->arena, "%s. SystemSchedulerEnabled stays false%s%s",
                                       text, reply->warnings ? "\n" : "", nonull(reply->warnings));
    }
    if (!scheduler_preempts(c) && !c->rebalance_on_node_return)
        return true;
    rpc_fail(call, 400, "%s",
             scheduler_preempts(c) ? text : "rebalancing needs all servers to be upgraded");
    return false;
}

static void config_set(struct server *s, struct rpc_call *call, const struct fsm_result *res)
{
    struct snap *snap = state_pin(s->state);
    ((struct updated_reply *)call->reply)->updated =
        state_scheduler_config(snap)->modify_index == res->index;
    state_unpin(snap);
}

static void handle_set_config(void *impl, struct rpc_call *call)
{
    const struct scheduler_config_args *args = call->args;
    struct command *c = server_command(impl, call, CMD_SCHEDULER_CONFIG);
    if (!c)
        return;
    if (!args->config) {
        rpc_fail(call, 400, "a scheduler configuration must be given");
        return;
    }
    c->scheduler_config.config = args->config;
    if (args->rebalance_on_node_return == TRI_UNSET) { /* Nomad's programs do not know it. */
        cleanup_snap struct snap *snap = state_pin(((struct server *)impl)->state);
        args->config->rebalance_on_node_return |=
            state_scheduler_config(snap)->rebalance_on_node_return;
    }
    ((struct updated_reply *)call->reply)->warnings = warnings_of(args->config);
    if (args->config->preemption)
        args->config->preemption->former_system = false;
    if (((struct server *)impl)->env->command_version < PREEMPTION_FORMAT &&
        !adapt_to_older_servers(call, args->config))
        return;
    c->scheduler_config.replaced_index = args->cas ? args->config->modify_index : UINT64_MAX;
    server_write(impl, call, c, config_set);
}

static int read_autopilot(struct server *s, struct rpc_call *call, const struct snap *snap,
                          struct state_key *ret_key)
{
    *ret_key = state_key_table(TABLE_AUTOPILOT_CONFIG);
    ((struct autopilot_config_reply *)call->reply)->config =
        (struct autopilot_config *)state_autopilot_config(snap);
    return 0;
}

static void handle_get_autopilot(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_autopilot);
}

static void autopilot_set(struct server *s, struct rpc_call *call, const struct fsm_result *res)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    ((struct updated_reply *)call->reply)->updated =
        state_autopilot_config(snap)->modify_index == res->index;
}

static void handle_set_autopilot(void *impl, struct rpc_call *call)
{
    const struct autopilot_config_args *args = call->args;
    struct command *c = server_command(impl, call, CMD_AUTOPILOT_CONFIG);
    if (!c)
        return;
    if (!args->config || args->config->last_contact_threshold <= 0 ||
        args->config->server_stabilization_time < 0) {
        rpc_fail(call, 400,
                 "LastContactThreshold must be more than 0, ServerStabilizationTime not "
                 "less");
        return;
    }
    c->autopilot_config.config = args->config;
    c->autopilot_config.replaced_index = args->cas ? args->config->modify_index : UINT64_MAX;
    server_write(impl, call, c, autopilot_set);
}

static const struct rpc_method methods[] = {
    {"Operator.SchedulerGetConfiguration", &empty_args_schema, &scheduler_config_reply_schema,
     RPC_READ, CAP_OPERATOR_READ, handle_get_config, ON(CLUSTER)},
    {"Operator.SchedulerSetConfiguration", &scheduler_config_args_schema, &updated_reply_schema,
     RPC_WRITE, CAP_OPERATOR_WRITE, handle_set_config, ON(CLUSTER)},
    {"Operator.AutopilotGetConfiguration", &empty_args_schema, &autopilot_config_reply_schema,
     RPC_ANY_THREAD | RPC_BARE, CAP_OPERATOR_READ, handle_get_autopilot, ON(CLUSTER)},
    {"Operator.AutopilotSetConfiguration", &autopilot_config_args_schema, &updated_reply_schema,
     RPC_WRITE | RPC_BARE, CAP_OPERATOR_WRITE, handle_set_autopilot, ON(CLUSTER)},
};
const struct rpc_endpoint operator_endpoint = {methods, ARRAY_LEN(methods)};
