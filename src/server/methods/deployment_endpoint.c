// SPDX-License-Identifier: Apache-2.0
/* Implements the methods that read deployments. */
#include "rpc/messages_alloc.h"
#include "rpc/messages_deployment.h"
#include "rpc/messages_job.h"
#include "server/methods/alloc_endpoint.h"
#include "server/server_internal.h"

static int read_one(struct server *s, struct rpc_call *call, const struct snap *snap,
                    struct state_key *ret_key)
{
    const struct deployment_args *args = call->args;
    *ret_key = state_key_uuid(TABLE_DEPLOYMENTS, STATE_BY_ID, &args->deployment_id);
    ((struct deployment_reply *)call->reply)->deployment =
        (struct deployment *)state_get_deployment(snap, &args->deployment_id);
    return 0;
}

/* A deployment is stored until it is collected, even if its job was purged. */
static bool has_its_job(const struct snap *snap, const struct deployment *d)
{
    const struct job *j = state_get_job(snap, d->ns, d->job_id);
    return j && j->create_index == d->job_create_index;
}

static int read_latest(struct server *s, struct rpc_call *call, const struct snap *snap,
                       struct state_key *ret_key)
{
    const struct job_args *args = call->args;
    *ret_key = state_key_table(TABLE_DEPLOYMENTS);
    const struct deployment *d = state_latest_deployment(snap, args->c.ns, args->job_id);
    /* Other regions and monitors still learn here that a purge has cancelled it. */
    if (d && (has_its_job(snap, d) || !state_get_job(snap, d->ns, d->job_id)))
        ((struct deployment_reply *)call->reply)->deployment = (struct deployment *)d;
    return 0;
}

static int add_deployments(struct rpc_call *call, const struct snap *snap, struct state_iter *it,
                           const char *ns, bool with_purged)
{
    struct deployments_reply *reply = call->reply;
    const struct deployment *d;
    while ((d = state_next(it)))
        if ((streq(ns, "*") || streq(d->ns, ns)) && (with_purged || has_its_job(snap, d)) &&
            objs_add(call->arena, &reply->deployments, (void *)d) < 0)
            return read_error(call, 503, "out of memory");
    return 0;
}

static int read_list(struct server *s, struct rpc_call *call, const struct snap *snap,
                     struct state_key *ret_key)
{
    const struct rpc_common *c = call->args;
    struct state_iter it;
    *ret_key = state_key_table(TABLE_DEPLOYMENTS);
    if (state_iter_uuid_prefix(&it, snap, TABLE_DEPLOYMENTS, nonull(c->prefix)) < 0)
        return read_error(call, 400, "\"%s\" is not the beginning of an ID", c->prefix);
    read_skip_unchanged(call, snap, ret_key, &it);
    int code = add_deployments(call, snap, &it, c->ns, !isempty(c->prefix));
    struct objs *list = &((struct deployments_reply *)call->reply)->deployments;
    code = code ?: read_page(call, &deployment_schema, PAGE_BY_CREATION, list);
    return code ?: read_rows(call, &deployment_schema, list, (struct row_builder){0});
}

static int read_of_job(struct server *s, struct rpc_call *call, const struct snap *snap,
                       struct state_key *ret_key)
{
    const struct job_args *args = call->args;
    struct state_iter it;
    *ret_key = state_key_table(TABLE_DEPLOYMENTS);
    state_deployments_by_job(&it, snap, args->c.ns, args->job_id);
    return add_deployments(call, snap, &it, args->c.ns, args->all);
}

static int read_allocations(struct server *s, struct rpc_call *call, const struct snap *snap,
                            struct state_key *ret_key)
{
    const struct deployment_args *args = call->args;
    struct state_iter it;
    *ret_key = state_key_uuid(TABLE_ALLOCS, ALLOCS_BY_DEPLOYMENT, &args->deployment_id);
    state_allocs_by_deployment(&it, snap, &args->deployment_id);
    read_skip_unchanged(call, snap, ret_key, &it);
    return read_alloc_stubs(call, &it, (struct alloc_listing){0});
}

#define READ(FN)                                                                                   \
    static void handle_##FN(void *impl, struct rpc_call *call)                                     \
    {                                                                                              \
        server_read(impl, call, FN);                                                               \
    }
READ(read_one)
READ(read_latest)
READ(read_list)
READ(read_of_job)
READ(read_allocations)

static const struct rpc_method methods[] = {
    {"Deployment.List", &empty_args_schema, &deployments_reply_schema, RPC_READ, CAP_READ_JOB,
     handle_read_list, ON(NAMESPACE)},
    {"Deployment.GetDeployment", &deployment_args_schema, &deployment_reply_schema, RPC_READ,
     CAP_READ_JOB, handle_read_one, ON(DEPLOYMENT, "DeploymentID")},
    {"Deployment.Allocations", &deployment_args_schema, &allocs_reply_schema, RPC_READ,
     CAP_READ_JOB, handle_read_allocations, ON(DEPLOYMENT, "DeploymentID")},
    {"Job.Deployments", &job_args_schema, &deployments_reply_schema, RPC_READ, CAP_READ_JOB,
     handle_read_of_job, ON(NAMESPACE)},
    {"Job.LatestDeployment", &job_args_schema, &deployment_reply_schema, RPC_READ, CAP_READ_JOB,
     handle_read_latest, ON(NAMESPACE)},
};
const struct rpc_endpoint deployment_endpoint = {methods, ARRAY_LEN(methods)};
