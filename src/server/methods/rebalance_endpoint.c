// SPDX-License-Identifier: Apache-2.0
/* Implements Job.Rebalance and Operator.Rebalance. A worker thread makes the plan. */
#include "acl/acl.h"
#include "rpc/messages_rebalance.h"
#include "server/controllers/rebalance.h"
#include "server/controllers/scheduling.h"
#include "server/query.h"
#include "server/write.h"

struct rebalance_run {
    struct server *server;
    struct rpc_call *call;
    struct command *command;
    struct rebalance_input in;
};

static int make_plan(void *ctx)
{
    const struct rebalance_run *run = ctx;
    const struct rebalance_args *args = run->call->args;
    struct rebalance_reply *reply = run->call->reply;
    struct arena *a = run->call->arena;
    int r = (args->cancel ? rebalance_list_pending : rebalance_plan)(a, &run->in, &reply->plan);
    return r < 0 ? r : rebalance_add_moves(a, run->command, reply->plan.moves, args->cancel);
}

static void hide_unreadable(const struct rpc_call *call, struct rebalance_reply *reply)
{
    const struct rebalance_plan all = reply->plan;
    struct rebalance_plan *shown = &reply->plan;
    shown->moves.n = shown->notes.n = 0;
    OBJS_FOR (struct rebalance_move, m, all.moves)
        if (acl_may(call->acl, CAP_READ_JOB, m->ns, NULL))
            shown->moves.items[shown->moves.n++] = m;
    OBJS_FOR (struct rebalance_note, n, all.notes)
        if (acl_may(call->acl, CAP_READ_JOB, n->ns, NULL))
            shown->notes.items[shown->notes.n++] = n;
    reply->hidden = (int64_t)(all.moves.n - shown->moves.n);
}

static void on_planned(void *ctx, const struct plan_answer *result)
{
    const struct rebalance_run *run = ctx;
    struct rpc_call *call = run->call;
    const struct rebalance_args *args = call->args;
    if (result->code) {
        rpc_fail(call, result->code, "%s", result->err.text);
        return;
    }
    if (call->acl)
        hide_unreadable(call, call->reply);
    run->command->now = server_stamp(run->server);
    if (args->dry_run || !run->command->alloc_transition.ids.n)
        rpc_finish(call);
    else
        server_write(run->server, call, run->command, NULL);
}

static void handle_rebalance(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct rebalance_args *args = call->args;
    const bool is_for_job = call->method->args == &job_rebalance_args_schema;
    struct command *c = server_command(s, call, CMD_ALLOC_TRANSITION);
    if (!c)
        return;
    struct rebalance_run *run = arena_new_of(call->arena, struct rebalance_run);
    struct snap *snap = server_pin_reply(call, state_pin(s->state));
    const struct job *j = is_for_job ? state_get_job(snap, args->c.ns, args->job_id) : NULL;
    if (!run) {
        rpc_fail(call, 503, "out of memory");
    } else if (is_for_job && !j) {
        rpc_fail(call, 404, "job not found");
    } else if (j && j->type != JOB_SERVICE) {
        rpc_fail(call, 400, "only service jobs can be rebalanced");
    } else if (s->env->command_version < REBALANCE_FORMAT) {
        rpc_fail(call, 400, "rebalancing needs all servers to be upgraded");
    } else {
        *run = (struct rebalance_run){
            s, call, c, {snap, j, args->local_data, {rpc_is_abandoned, call}}};
        ((struct rebalance_reply *)call->reply)->m.index = snap_index(snap);
        scheduling_dry_run_work(s->scheduling, call->arena, make_plan, run->in.cancel, on_planned,
                                run);
    }
}

static const struct rpc_method methods[] = {
    {"Job.Rebalance", &job_rebalance_args_schema, &rebalance_reply_schema, RPC_WRITE,
     CAP_ALLOC_LIFECYCLE, handle_rebalance, ON(NAMESPACE)},
    {"Operator.Rebalance", &rebalance_args_schema, &rebalance_reply_schema, RPC_WRITE,
     CAP_OPERATOR_WRITE, handle_rebalance, ON(CLUSTER)},
};
const struct rpc_endpoint rebalance_endpoint = {methods, ARRAY_LEN(methods)};
