// SPDX-License-Identifier: Apache-2.0
/* Implements the Deployment.* methods that change an active deployment. The state machine makes the
 * final decision on each transition (server/apply/fsm_deployment.c). */
#include <errno.h>

#include "model/deployment.h"
#include "rpc/messages_deployment.h"
#include "server/controllers/deployments.h"
#include "server/server_internal.h"
#include "server/write.h"

static void on_change_applied(struct server *s unused_arg, struct rpc_call *call,
                              const struct fsm_result *res)
{
    struct deployment_change_reply *reply = call->reply;
    reply->deployment_modify_index = res->index;
    if (!uuid_is_zero(&reply->eval_id))
        reply->eval_create_index = res->index;
    if (res->reverted)
        reply->reverted_version = (int64_t)res->reverted_version;
}

static int add_eval(struct server *s, struct rpc_call *call, const struct snap *snap,
                    const struct deployment *d, struct command *c)
{
    const struct job *j = state_get_job(snap, d->ns, d->job_id);
    struct deployment_change_reply *reply = call->reply;
    if (!j)
        return 0;
    struct evaluation *e = server_new_eval(
        s, call->arena, arena_strdup(call->arena, d->ns), arena_strdup(call->arena, d->job_id),
        j->type, d->eval_priority ? d->eval_priority : j->priority, TRIGGER_DEPLOYMENT);
    if (!e)
        return -ENOMEM;
    e->deployment_id = d->id;
    reply->eval_id = e->id;
    return objs_add(call->arena, &c->evals, e);
}

static bool should_revert(const struct snap *snap, const struct deployment_change_args *args)
{
    for (size_t i = 0; i < args->unhealthy.n; i++) {
        const struct allocation *x = state_get_alloc(snap, &args->unhealthy.items[i]);
        if (x && job_auto_reverts(x->job, x->task_group))
            return true;
    }
    return false;
}

/* Validates the request and builds its command. On error, fails the call and returns NULL. */
static struct command *build_command(struct server *s, struct rpc_call *call,
                                     enum deployment_event event)
{
    const struct deployment_change_args *args = call->args;
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct deployment *d = state_get_deployment(snap, &args->deployment_id);
    struct command *c = NULL;
    struct err err;
    if (uuid_is_zero(&args->deployment_id))
        rpc_fail(call, 400, "missing deployment ID");
    else if (!d)
        rpc_fail(call, 404, "deployment not found");
    else if (s->env->command_version < 5)
        rpc_fail(call, 501, "deployments need all servers to be upgraded");
    else if (deployment_transition(d->status, event) < 0 &&
             deployment_transition_error(d, event, &err))
        rpc_fail(call, 400, "%s", err.text);
    else if ((c = server_command(s, call, CMD_DEPLOYMENT)) && event != DEPLOYMENT_PAUSE &&
             add_eval(s, call, snap, d, c) < 0) {
        rpc_fail(call, 503, "out of memory");
        return NULL;
    }
    if (!c)
        return NULL;
    c->deployment.id = args->deployment_id;
    c->deployment.event = event;
    c->deployment.versions_kept = (uint64_t)s->settings->job_tracked_versions;
    if (event == DEPLOYMENT_FAIL)
        deployment_set_failure(call->arena, snap, d, c, DEPLOYMENT_FAILED_BY_USER,
                               job_auto_reverts(state_get_job(snap, d->ns, d->job_id), NULL));
    else if (event == DEPLOYMENT_HEALTH && args->unhealthy.n)
        deployment_set_failure(call->arena, snap, d, c, DEPLOYMENT_BAD_ALLOCS,
                               should_revert(snap, args));
    return c;
}

static void handle_promote(void *impl, struct rpc_call *call)
{
    const struct deployment_change_args *args = call->args;
    struct command *c = build_command(impl, call, DEPLOYMENT_PROMOTE);
    if (!c)
        return;
    if (!args->all && !args->groups.n) {
        rpc_fail(call, 400, "missing groups to promote: name them, or set All");
        return;
    }
    if (!args->all)
        c->deployment.groups = args->groups;
    server_write(impl, call, c, on_change_applied);
}

static void handle_pause(void *impl, struct rpc_call *call)
{
    const struct deployment_change_args *args = call->args;
    struct command *c =
        build_command(impl, call, args->pause ? DEPLOYMENT_PAUSE : DEPLOYMENT_RESUME);
    if (c)
        server_write(impl, call, c, on_change_applied);
}

static void handle_unblock(void *impl, struct rpc_call *call)
{
    struct command *c = build_command(impl, call, DEPLOYMENT_UNBLOCK);
    if (c)
        server_write(impl, call, c, on_change_applied);
}

static void handle_fail(void *impl, struct rpc_call *call)
{
    struct command *c = build_command(impl, call, DEPLOYMENT_FAIL);
    if (c)
        server_write(impl, call, c, on_change_applied);
}

/* An unhealthy allocation fails the deployment. */
static void handle_health(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    struct deployment_change_args *args = call->args;
    if (uuids_drop_repeats(&args->healthy) < 0 || uuids_drop_repeats(&args->unhealthy) < 0) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    if (!args->healthy.n && !args->unhealthy.n) {
        rpc_fail(call, 400, "must specify at least one healthy/unhealthy allocation ID");
        return;
    }
    struct command *c = build_command(s, call, DEPLOYMENT_HEALTH);
    if (!c)
        return;
    c->deployment.healthy = args->healthy;
    c->deployment.unhealthy = args->unhealthy;
    server_write(impl, call, c, on_change_applied);
}

static const struct rpc_method methods[] = {
    {"Deployment.Promote", &deployment_change_args_schema, &deployment_change_reply_schema,
     RPC_WRITE, CAP_PROMOTE_DEPLOYMENT, handle_promote, ON(DEPLOYMENT, "DeploymentID")},
    {"Deployment.Pause", &deployment_change_args_schema, &deployment_change_reply_schema, RPC_WRITE,
     CAP_PAUSE_DEPLOYMENT, handle_pause, ON(DEPLOYMENT, "DeploymentID")},
    {"Deployment.Fail", &deployment_change_args_schema, &deployment_change_reply_schema, RPC_WRITE,
     CAP_FAIL_DEPLOYMENT, handle_fail, ON(DEPLOYMENT, "DeploymentID")},
    {"Deployment.Unblock", &deployment_change_args_schema, &deployment_change_reply_schema,
     RPC_WRITE, CAP_UNBLOCK_DEPLOYMENT, handle_unblock, ON(DEPLOYMENT, "DeploymentID")},
    {"Deployment.SetAllocHealth", &deployment_change_args_schema, &deployment_change_reply_schema,
     RPC_WRITE, CAP_SET_ALLOC_HEALTH, handle_health, ON(DEPLOYMENT, "DeploymentID")},
};
const struct rpc_endpoint deployment_change_endpoint = {methods, ARRAY_LEN(methods)};
