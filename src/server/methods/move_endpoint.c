// SPDX-License-Identifier: Apache-2.0
/* Implements Node.Moves and Job.Moves, which list the records of model/move.h. */
#include "model/move_text.h"
#include "rpc/authorize.h"
#include "rpc/messages_job.h"
#include "rpc/messages_move.h"
#include "rpc/messages_node.h"
#include "server/endpoints.h"
#include "server/query.h"
#include "state/moves.h"

/* The step and the wait remain, so that whoever drains a node sees how far it is. A reason may name
 * any job or volume of the move. */
static void redact_move(const struct rpc_call *call, struct move *m)
{
    const bool reads_jobs = caller_may(call, CAP_READ_JOB, m->ns, NULL);
    const bool reads_volumes = m->volumes.n && caller_may(call, CAP_HOST_VOLUME_READ, m->ns, NULL);
    const bool reads_all = reads_jobs && (reads_volumes || !m->volumes.n);
    m->reason = move_explain(m, reads_all);
    if (!reads_all) {
        m->failure = m->unplaced = NULL;
        m->metrics = NULL;
    }
    if (!reads_jobs)
        m->instances = (struct objs){0};
    if (!reads_volumes)
        m->volumes = (struct objs){0};
    if (!reads_jobs && !reads_volumes)
        m->ns = NULL;
    if (!caller_may(call, CAP_NODE_READ, NULL, NULL))
        m->target_name = NULL;
}

static int add_move(struct rpc_call *call, const struct move *stored)
{
    struct moves_reply *reply = call->reply;
    struct move *shown = arena_memdup(call->arena, stored, sizeof(*stored));
    if (!shown || objs_add(call->arena, &reply->moves, shown) < 0)
        return read_error(call, 503, "out of memory");
    redact_move(call, shown);
    return 0;
}

static int read_node_moves(struct server *s unused_arg, struct rpc_call *call,
                           const struct snap *snap, struct state_key *ret_key)
{
    const struct node_args *args = call->args;
    struct objs moves = {0};
    int code = 0;
    *ret_key = state_key_uuid(TABLE_MOVES, MOVES_BY_SOURCE, &args->node_id);
    if (!state_get_node(snap, &args->node_id))
        return read_error(call, 404, "node not found");
    if (state_list_moves_of_node(snap, &args->node_id, call->arena, &moves) < 0)
        return read_error(call, 503, "out of memory");
    OBJS_FOR (const struct move, m, moves) {
        /* A return begins with a change of the move that it replaces, but goes on by itself. */
        if (!uuid_eq(&m->source_id, &args->node_id))
            *ret_key = state_key_table(TABLE_MOVES);
        code = code ?: add_move(call, m);
    }
    return code;
}

static int read_job_moves(struct server *s unused_arg, struct rpc_call *call,
                          const struct snap *snap, struct state_key *ret_key)
{
    const struct job_args *args = call->args;
    const struct job *j = state_get_job(snap, args->c.ns, args->job_id);
    struct state_iter it;
    int code = 0;
    *ret_key = state_key_table(TABLE_MOVES);
    if (!j)
        return read_error(call, 404, "job not found");
    state_iter_all(&it, snap, TABLE_MOVES);
    for (const struct move *m; code == 0 && (m = state_next(&it));)
        code = move_find_instance(m, j) ? add_move(call, m) : 0;
    return code;
}

static void handle_node_moves(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_node_moves);
}

static void handle_job_moves(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_job_moves);
}

static const struct rpc_method methods[] = {
    {"Node.Moves", &node_args_schema, &moves_reply_schema, RPC_READ, CAP_NODE_READ,
     handle_node_moves, ON(NODE, "NodeID")},
    {"Job.Moves", &job_args_schema, &moves_reply_schema, RPC_READ, CAP_READ_JOB, handle_job_moves,
     ON(NAMESPACE)},
};
const struct rpc_endpoint move_endpoint = {methods, ARRAY_LEN(methods)};
