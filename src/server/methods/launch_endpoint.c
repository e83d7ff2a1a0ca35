// SPDX-License-Identifier: Apache-2.0
/* Implements Job.Dispatch, Periodic.Force and Job.GetActions. */
#include <errno.h>

#include "jobspec/jobspec.h"
#include "rpc/messages_job.h"
#include "rpc/messages_launch.h"
#include "server/controllers/periodic.h"
#include "server/methods/job_endpoint.h"
#include "server/query.h"
#include "server/server_internal.h"
#include "server/write.h"
#include "state/job_waits.h"

enum { PREFIX_MAX = 128, ARRAY_MAX = 1000000 };

/* The caller keeps the snapshot of `j` pinned. */
static void propose_launch(struct server *s, struct rpc_call *call, struct command *c,
                           const struct job *j, struct evaluation *e, server_applied_cb applied)
{
    struct launch_reply *reply = call->reply;
    if (!e || !e->job_id || objs_add(call->arena, &c->evals, e) < 0) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    c->launch.ns = j->ns;
    c->launch.job_id = j->id;
    c->launch.job_modify_index = j->job_modify_index;
    reply->job_id = e->job_id;
    reply->eval_id = e->id;
    server_write_derived(s, call, c, applied);
}

/* --- force --- */

static void on_forced(struct server *s unused_arg, struct rpc_call *call,
                      const struct fsm_result *res)
{
    ((struct launch_reply *)call->reply)->eval_create_index = res->index;
}

static void handle_force(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct job_args *args = call->args;
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct job *j = state_get_job(snap, args->c.ns, args->job_id);
    uint64_t seed[2] = {s->env->random(s->env), s->env->random(s->env)};
    struct command *c = NULL;
    if (!j)
        rpc_fail(call, 404, "job not found");
    else if (!j->periodic)
        rpc_fail(call, 400, "can't force launch non-periodic job");
    else if (j->stop || job_awaits_dispatch(j))
        rpc_fail(call, 400, "can't force launch a job that is %s",
                 j->stop ? "stopped" : "parameterized: dispatch it");
    else
        c = server_command(s, call, CMD_PERIODIC);
    if (c)
        propose_launch(s, call, c, j,
                       periodic_eval(call->arena, seed, j, s->env->now(s->env) / NSEC_SEC),
                       on_forced);
}

/* --- dispatch --- */

static int check_limits(const struct server *s, const struct job *j,
                        const struct dispatch_args *args, struct err *err)
{
    int64_t top = s->settings->job_max_priority ? s->settings->job_max_priority : JOB_PRIORITY_MAX,
            most = (s->settings->job_max_count ? s->settings->job_max_count : ARRAY_MAX) /
                   (int64_t)j->task_groups.n;
    const char *prefix = nonull(args->id_prefix);
    if (args->with.priority < 0 || args->with.priority > top)
        return err_set(err, -EINVAL, "dispatch job priority must be between [1, %lld]",
                       (long long)top);
    if (args->with.count < 0 || args->with.count > most)
        return err_set(err, -EINVAL, "the count must be between [1, %lld] (server.job_max_count)",
                       (long long)most);
    if ((args->with.depends_on.n || j->parameterized->max_parallel) &&
        s->env->command_version < JOB_WAIT_FORMAT)
        return err_set(err, -EINVAL, "dependencies and queues need all servers to be upgraded");
    for (size_t i = 0; prefix[i]; i++)
        if (i == PREFIX_MAX || (unsigned char)prefix[i] <= ' ' || prefix[i] == 0x7f)
            return err_set(
                err, -EINVAL,
                "the ID's prefix has at most %d bytes, and no blanks or control characters",
                PREFIX_MAX);
    return job_check_child_cost(j, args->with.count, &args->with.meta, err);
}

static void on_dispatched(struct server *s, struct rpc_call *call, const struct fsm_result *res)
{
    const struct dispatch_args *args = call->args;
    struct launch_reply *reply = call->reply;
    cleanup_snap struct snap *snap = state_pin(s->state);
    reply->job_create_index = res->index;
    if (state_get_eval(snap, &reply->eval_id)) {
        reply->eval_create_index = res->index;
        return;
    }
    reply->eval_id = (struct uuid){{0}};
    const struct job *first =
        state_find_dispatched(snap, args->c.ns, args->job_id, args->with.token);
    if (!first)
        return;
    reply->job_id = arena_strdup(call->arena, first->id);
    reply->job_create_index = first->create_index;
}

static void handle_dispatch(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct dispatch_args *args = call->args;
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct job *j = state_get_job(snap, args->c.ns, args->job_id);
    struct command *c = NULL;
    struct err err;
    if (!j)
        rpc_fail(call, 404, "parameterized job not found");
    else if (dispatch_check(j, &args->with, &err) < 0 || check_limits(s, j, args, &err) < 0)
        rpc_fail(call, 400, "%s", err.text);
    else if (server_accepts_jobs(s, call))
        c = server_command(s, call, CMD_DISPATCH);
    if (!c)
        return;
    const char *id = arena_printf(call->arena, "%s" DISPATCH_INFIX "%s%s%lld-%08x", j->id,
                                  nonull(args->id_prefix), isempty(args->id_prefix) ? "" : "-",
                                  (long long)(c->now / NSEC_SEC), (unsigned)s->env->random(s->env));
    int64_t priority = args->with.priority ? args->with.priority : j->priority;
    c->launch.with = args->with;
    propose_launch(
        s, call, c, j,
        server_new_eval(s, call->arena, j->ns, id, j->type, priority, TRIGGER_JOB_REGISTER),
        on_dispatched);
}

/* --- actions --- */

static int add_actions(struct rpc_call *call, const struct task_group *g, const struct task *t)
{
    OBJS_FOR (const struct action, x, t->actions) {
        struct job_action *one = arena_new_of(call->arena, struct job_action);
        if (!one || objs_add(call->arena, &((struct actions_reply *)call->reply)->actions, one) < 0)
            return -ENOMEM;
        *one = (struct job_action){*x, g->name, t->name};
    }
    return 0;
}

static int read_actions(struct server *s unused_arg, struct rpc_call *call, const struct snap *snap,
                        struct state_key *ret_key)
{
    const struct job_args *args = call->args;
    const struct job *j = state_get_job(snap, args->c.ns, args->job_id);
    *ret_key = state_key_text(TABLE_JOBS, STATE_BY_ID, args->c.ns, args->job_id);
    if (!j)
        return read_error(call, 404, "job not found");
    OBJS_FOR (const struct task_group, g, j->task_groups)
        OBJS_FOR (const struct task, t, g->tasks)
            if (add_actions(call, g, t) < 0)
                return read_error(call, 503, "out of memory");
    return 0;
}

static void handle_actions(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_actions);
}

static const struct rpc_method methods[] = {
    {"Periodic.Force", &job_args_schema, &force_reply_schema, RPC_WRITE, CAP_FORCE_PERIODIC_JOB,
     handle_force, ON(NAMESPACE)},
    {"Job.Dispatch", &dispatch_args_schema, &dispatch_reply_schema, RPC_WRITE, CAP_DISPATCH_JOB,
     handle_dispatch, ON(NAMESPACE)},
    {"Job.GetActions", &job_args_schema, &actions_reply_schema, RPC_READ, CAP_READ_JOB,
     handle_actions, ON(NAMESPACE)},
};
const struct rpc_endpoint launch_endpoint = {methods, ARRAY_LEN(methods)};
