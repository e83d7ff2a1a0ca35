// SPDX-License-Identifier: Apache-2.0
/* Implements the Scaling.* methods, with which an autoscaler reads scaling policies. The policies
 * are stored inside their jobs, and their IDs are derived from their targets. */
#include "rpc/authorize.h"
#include "rpc/messages_scaling.h"
#include "server/methods/job_view.h"
#include "server/query.h"
#include "server/server_internal.h"

static struct scaling_view *policy_view(struct arena *a, const struct job *j,
                                        const struct task_group *g)
{
    const struct scaling_policy *p = job_scaling_view(a, j, g);
    struct scaling_view *v = arena_new_of(a, struct scaling_view);
    if (!v || !p)
        return NULL;
    *v = (struct scaling_view){
        .id = p->id,
        .type = isempty(p->type) ? "horizontal" : p->type,
        .target = p->target,
        .enabled = p->enabled && !j->stop,
        .policy = p->policy,
        .min = p->min == INT_UNSET ? g->count : p->min,
        .max = p->max,
        .create_index = j->create_index,
        .modify_index = j->job_modify_index,
    };
    return v;
}

static int read_list(struct server *s, struct rpc_call *call, const struct snap *snap,
                     struct state_key *ret_key)
{
    const struct scaling_list_args *args = call->args;
    struct scaling_list_reply *reply = call->reply;
    struct state_iter it;
    const struct job *j;
    *ret_key = state_key_table(TABLE_JOBS);
    state_iter_all(&it, snap, TABLE_JOBS);
    while ((j = state_next(&it))) {
        if ((!streq(args->c.ns, "*") && !streq(args->c.ns, j->ns)) ||
            !caller_may(call, CAP_LIST_SCALING_POLICIES, j->ns, NULL) ||
            (!isempty(args->job) && !streq(args->job, j->id)))
            continue;
        OBJS_FOR (const struct task_group, g, j->task_groups) {
            if (!g->scaling)
                continue;
            struct scaling_view *v = policy_view(call->arena, j, g);
            if (v && (!has_prefix(v->type, nonull(args->type)) ||
                      !has_prefix(UUID_Z(&v->id), nonull(args->c.prefix))))
                continue;
            if (!v || objs_add(call->arena, &reply->policies, v) < 0)
                return read_error(call, 503, "out of memory");
        }
    }
    return 0;
}

static int read_policy(struct server *s, struct rpc_call *call, const struct snap *snap,
                       struct state_key *ret_key)
{
    const struct scaling_args *args = call->args;
    struct state_iter it;
    const struct job *j;
    *ret_key = state_key_table(TABLE_JOBS);
    state_iter_all(&it, snap, TABLE_JOBS);
    while ((j = state_next(&it)))
        OBJS_FOR (const struct task_group, g, j->task_groups) {
            struct uuid id = g->scaling ? job_scaling_id(j, g) : (struct uuid){{0}};
            if (!g->scaling || !uuid_eq(&id, &args->id) ||
                !caller_may(call, CAP_READ_SCALING_POLICY, j->ns, NULL))
                continue;
            struct scaling_view *v = policy_view(call->arena, j, g);
            ((struct scaling_reply *)call->reply)->policy = v;
            return v ? 0 : read_error(call, 503, "out of memory");
        }
    return 0;
}

static void handle_list(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_list);
}

static void handle_get(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_policy);
}

static const struct rpc_method methods[] = {
    {"Scaling.ListPolicies", &scaling_list_args_schema, &scaling_list_reply_schema, RPC_READ,
     CAP_LIST_SCALING_POLICIES, handle_list, ON(NAMESPACE)},
    {"Scaling.GetPolicy", &scaling_args_schema, &scaling_reply_schema, RPC_READ,
     CAP_READ_SCALING_POLICY, handle_get, ON(NAMESPACE)},
};
const struct rpc_endpoint scaling_endpoint = {methods, ARRAY_LEN(methods)};
