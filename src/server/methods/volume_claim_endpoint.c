// SPDX-License-Identifier: Apache-2.0
/* Implements the TaskGroupHostVolumeClaim.* methods, which list and delete claims on sticky
 * volumes. */
#include "rpc/messages_volume.h"
#include "server/query.h"
#include "server/server_internal.h"
#include "server/write.h"

static bool matches_request(const struct volume_claims_args *args, const struct volume_claim *c)
{
    const char *ns = args->c.ns;
    return (streq(ns, "*") || streq(c->ns, isempty(ns) ? "default" : ns)) &&
           has_prefix(UUID_Z(&c->id), nonull(args->c.prefix)) &&
           (isempty(args->job_id) || streq(c->job_id, args->job_id)) &&
           (isempty(args->task_group) || streq(c->task_group, args->task_group)) &&
           (isempty(args->volume_name) || streq(c->volume_name, args->volume_name));
}

static int read_list(struct server *s, struct rpc_call *call, const struct snap *snap,
                     struct state_key *ret_key)
{
    struct objs *l = &((struct volume_claims_reply *)call->reply)->claims;
    struct state_iter it;
    const struct volume_claim *c;
    *ret_key = state_key_table(TABLE_VOLUME_CLAIMS);
    state_iter_all(&it, snap, TABLE_VOLUME_CLAIMS);
    while ((c = state_next(&it)))
        if (matches_request(call->args, c) && objs_add(call->arena, l, (void *)c) < 0)
            return read_error(call, 503, "out of memory");
    return read_page(call, &volume_claim_schema, PAGE_BY_NAMESPACE, l);
}

static void handle_list(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_list);
}

static bool claim_exists(struct server *s, const struct volume_claim_args *args)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct volume_claim *c = state_get_volume_claim(snap, &args->id);
    return c && streq(c->ns, isempty(args->c.ns) ? "default" : args->c.ns);
}

static void handle_delete(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct volume_claim_args *args = call->args;
    if (uuid_is_zero(&args->id) || !claim_exists(s, args)) {
        rpc_fail(call, uuid_is_zero(&args->id) ? 400 : 404,
                 uuid_is_zero(&args->id) ? "missing claim ID to delete"
                                         : "task group volume claim does not exist");
        return;
    }
    struct command *c = server_command(s, call, CMD_VOLUME_CLAIM);
    if (!c)
        return;
    if (uuids_add(call->arena, &c->volume_claim.dead, &args->id) < 0)
        rpc_fail(call, 503, "out of memory");
    else
        server_write(s, call, c, NULL);
}

static const struct rpc_method methods[] = {
    {"TaskGroupHostVolumeClaim.List", &volume_claims_args_schema, &volume_claims_reply_schema,
     RPC_READ, CAP_HOST_VOLUME_READ, handle_list, ON(NAMESPACE)},
    {"TaskGroupHostVolumeClaim.Delete", &volume_claim_args_schema, &volume_claim_reply_schema,
     RPC_WRITE, CAP_HOST_VOLUME_DELETE, handle_delete, ON(NAMESPACE)},
};
const struct rpc_endpoint volume_claim_endpoint = {methods, ARRAY_LEN(methods)};
