// SPDX-License-Identifier: Apache-2.0
/* Implements the Eval.* RPC methods. */
#include <errno.h>

#include "rpc/messages_alloc.h"
#include "rpc/messages_eval.h"
#include "server/methods/alloc_endpoint.h"
#include "server/methods/eval_delete.h"
#include "server/server_internal.h"

static int add_once(struct arena *a, struct objs *l, const struct snap *snap, const struct uuid *id)
{
    const struct evaluation *e = state_get_eval(snap, id);
    OBJS_FOR (const struct evaluation, seen, *l)
        if (seen == e)
            return 0;
    return e ? objs_add(a, l, (void *)(uintptr_t)e) : 0;
}

/* Lists `e`, followed by all evaluations that are reachable through its links. */
static int gather_related(struct arena *a, const struct snap *snap, const struct evaluation *e,
                          struct objs *ret)
{
    int r = objs_add(a, ret, (void *)(uintptr_t)e);
    for (size_t i = 0; r == 0 && i < ret->n; i++) {
        const struct evaluation *at = ret->items[i];
        r = add_once(a, ret, snap, &at->next_eval) || add_once(a, ret, snap, &at->previous_eval) ||
                    add_once(a, ret, snap, &at->blocked_eval)
                ? -ENOMEM
                : 0;
    }
    return r;
}

static int read_eval(struct server *s, struct rpc_call *call, const struct snap *snap,
                     struct state_key *ret_key)
{
    struct eval_args *args = call->args;
    struct eval_reply *reply = call->reply;
    struct objs all = {0};
    *ret_key = state_key_uuid(TABLE_EVALS, STATE_BY_ID, &args->eval_id);
    reply->eval = (struct evaluation *)state_get_eval(snap, &args->eval_id);
    if (!reply->eval || !args->related)
        return 0;
    struct evaluation *own = arena_memdup(call->arena, reply->eval, sizeof(*own));
    if (!own || gather_related(call->arena, snap, reply->eval, &all) < 0)
        return read_error(call, 503, "out of memory");
    own->related = (struct objs){all.items + 1, all.n - 1};
    reply->eval = own;
    call->shared = NULL; /* That cache knows only stored objects. */
    return 0;
}

static int read_list(struct server *s, struct rpc_call *call, const struct snap *snap,
                     struct state_key *ret_key)
{
    struct eval_list_args *args = call->args;
    struct evals_reply *reply = call->reply;
    struct state_iter it;
    const struct evaluation *e;
    *ret_key = state_key_table(TABLE_EVALS);
    if (state_iter_uuid_prefix(&it, snap, TABLE_EVALS, nonull(args->c.prefix)) < 0)
        return read_error(call, 400, "\"%s\" is not the beginning of an ID", args->c.prefix);
    read_skip_unchanged(call, snap, ret_key, &it);
    while ((e = state_next(&it))) {
        if ((!streq(args->c.ns, "*") && !streq(e->ns, args->c.ns)) ||
            (!isempty(args->job) && !streq(args->job, e->job_id)) ||
            (!isempty(args->status) &&
             !streq(args->status, enum_text(&eval_status_texts, e->status))))
            continue;
        if (objs_add(call->arena, &reply->evaluations, (void *)e) < 0)
            return read_error(call, 503, "out of memory");
    }
    int code = read_page(call, &evaluation_schema, PAGE_BY_CREATION, &reply->evaluations);
    return code
               ?: read_rows(call, &evaluation_schema, &reply->evaluations, (struct row_builder){0});
}

static int read_count(struct server *s, struct rpc_call *call, const struct snap *snap,
                      struct state_key *ret_key)
{
    const struct rpc_common *c = call->args;
    struct objs evals = {0};
    struct state_iter it;
    const struct evaluation *e;
    *ret_key = state_key_table(TABLE_EVALS);
    if (state_iter_uuid_prefix(&it, snap, TABLE_EVALS, nonull(c->prefix)) < 0)
        return read_error(call, 400, "\"%s\" is not the beginning of an ID", c->prefix);
    while ((e = state_next(&it)))
        if ((streq(c->ns, "*") || streq(c->ns, e->ns)) &&
            objs_add(call->arena, &evals, (void *)e) < 0)
            return read_error(call, 503, "out of memory");
    int code = read_page(call, &evaluation_schema, PAGE_AS_READ, &evals);
    ((struct eval_delete_reply *)call->reply)->count = (int64_t)evals.n;
    return code;
}

static int read_allocations(struct server *s, struct rpc_call *call, const struct snap *snap,
                            struct state_key *ret_key)
{
    struct eval_args *args = call->args;
    struct state_iter it;
    *ret_key = state_key_uuid(TABLE_ALLOCS, ALLOCS_BY_EVAL, &args->eval_id);
    state_allocs_by_eval(&it, snap, &args->eval_id);
    read_skip_unchanged(call, snap, ret_key, &it);
    return read_alloc_stubs(call, &it, (struct alloc_listing){0});
}

static void handle_get(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_eval);
}

static void handle_list(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_list);
}

static void handle_count(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_count);
}

static void handle_allocations(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_allocations);
}

static const struct rpc_method methods[] = {
    {"Eval.GetEval", &eval_args_schema, &eval_reply_schema, RPC_READ, CAP_READ_JOB, handle_get,
     ON(EVAL, "EvalID")},
    {"Eval.List", &eval_list_args_schema, &evals_reply_schema, RPC_READ, CAP_READ_JOB, handle_list,
     ON(NAMESPACE)},
    {"Eval.Count", &empty_args_schema, &eval_delete_reply_schema, RPC_READ, CAP_READ_JOB,
     handle_count, ON(NAMESPACE)},
    {"Eval.Delete", &eval_delete_args_schema, &eval_delete_reply_schema, RPC_WRITE, CAP_MANAGEMENT,
     server_delete_evals, ON(CLUSTER)},
    {"Eval.Allocations", &eval_args_schema, &allocs_reply_schema, RPC_READ, CAP_READ_JOB,
     handle_allocations, ON(EVAL, "EvalID")},
};
const struct rpc_endpoint eval_endpoint = {methods, ARRAY_LEN(methods)};
