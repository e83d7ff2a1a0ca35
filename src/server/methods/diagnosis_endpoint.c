// SPDX-License-Identifier: Apache-2.0
/* Implements Job.Diagnose and Node.Diagnose. A diagnosis depends on the time and on most tables, so
 * these are not blocking queries. */
#include "diagnosis/diagnosis.h"
#include "model/launch.h"
#include "rpc/authorize.h"
#include "rpc/messages_diagnosis.h"
#include "server/endpoints.h"
#include "server/query.h"
#include "state/cause_records.h"

static struct diagnoser *diagnoser_for(struct server *s, struct rpc_call *call,
                                       const struct snap *snap, bool is_detailed)
{
    const struct diagnosis_input in = {.snap = snap,
                                       .now = s->env->now(s->env),
                                       .is_detailed = is_detailed,
                                       .may_cb = caller_may_cb,
                                       .ctx = call};
    return diagnoser_new(call->arena, &in);
}

static int add_to_reply(struct rpc_call *call, struct diagnosis *d)
{
    struct diagnosis_reply *reply = call->reply;
    return d && objs_add(call->arena, &reply->diagnoses, d) == 0
               ? 0
               : read_error(call, 503, "out of memory");
}

static int read_one_job(struct server *s, struct rpc_call *call, const struct snap *snap,
                        struct diagnoser *d)
{
    const struct job_diagnosis_args *args = call->args;
    const nsec_t now = s->env->now(s->env);
    const struct job *j = state_get_job(snap, args->c.ns, args->job_id);
    if (!j) {
        const struct cause_record *r = state_get_cause_record(snap, args->c.ns, args->job_id);
        return r && r->verdict && r->time > now - CAUSE_RETENTION
                   ? add_to_reply(call, diagnose_collected_job(d, r))
                   : read_error(call, 404, "job not found");
    }
    struct diagnosis *result = diagnose_job(d, j);
    if (result && job_launches_periodically(j))
        result->next_launch = job_next_launch(call->arena, j, now);
    return add_to_reply(call, result);
}

static int read_jobs(struct server *s, struct rpc_call *call, const struct snap *snap,
                     struct state_key *ret_key)
{
    const struct job_diagnosis_args *args = call->args;
    struct diagnoser *d = diagnoser_for(s, call, snap, !isempty(args->job_id));
    struct objs *list = &((struct diagnosis_reply *)call->reply)->diagnoses;
    *ret_key = read_newer_table(snap, TABLE_ALLOCS, TABLE_JOBS);
    if (!d)
        return read_error(call, 503, "out of memory");
    if (!isempty(args->job_id))
        return read_one_job(s, call, snap, d);
    if (diagnosis_list_jobs(call->arena, snap, args->c.ns, args->include_children, list) < 0)
        return read_error(call, 503, "out of memory");
    const int code = read_page(call, &job_schema, PAGE_BY_NAMESPACE, list);
    return code || diagnose_jobs(d, list) == 0 ? code : read_error(call, 503, "out of memory");
}

static int read_nodes(struct server *s, struct rpc_call *call, const struct snap *snap,
                      struct state_key *ret_key)
{
    const struct node_diagnosis_args *args = call->args;
    const struct node *n = state_get_node(snap, &args->node_id);
    struct diagnoser *d = diagnoser_for(s, call, snap, n != NULL);
    struct state_iter it;
    int code = 0;
    *ret_key = read_newer_table(snap, TABLE_ALLOCS, TABLE_NODES);
    if (!d)
        return read_error(call, 503, "out of memory");
    if (!uuid_is_zero(&args->node_id))
        return n ? add_to_reply(call, diagnose_node(d, n))
                 : read_error(call, 404, "node not found");
    state_iter_all(&it, snap, TABLE_NODES);
    while (code == 0 && (n = state_next(&it)))
        code = add_to_reply(call, diagnose_node(d, n));
    return code;
}

static void handle_jobs(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_jobs);
}

static void handle_nodes(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_nodes);
}

static const struct rpc_method methods[] = {
    {"Job.Diagnose", &job_diagnosis_args_schema, &diagnosis_reply_schema, RPC_ANY_THREAD,
     CAP_READ_JOB, handle_jobs, ON(NAMESPACE)},
    {"Node.Diagnose", &node_diagnosis_args_schema, &diagnosis_reply_schema, RPC_ANY_THREAD,
     CAP_NODE_READ, handle_nodes, ON(CLUSTER)},
};
const struct rpc_endpoint diagnosis_endpoint = {methods, ARRAY_LEN(methods)};
