// SPDX-License-Identifier: Apache-2.0
/* ACL.*: roles, which bundle policies for tokens. */
#include <errno.h>

#include "base/name.h"
#include "rpc/gate.h"
#include "rpc/messages_access.h"
#include "server/methods/access_reads.h"
#include "server/server_parts.h"

enum { DESCRIPTION_MAX = 256 };

static const char *refusal(const struct acl_role *r)
{
    return !name_is_valid(str_of(r->name), "-")               ? "invalid name"
           : strlen(nonull(r->description)) > DESCRIPTION_MAX ? "description longer than 256"
           : r->policies.n                                    ? NULL
                           : "at least one policy should be specified";
}

static void show_stored(struct server *s, struct rpc_call *call, const struct fsm_result *res)
{
    const struct roles_args *args = call->args;
    struct roles_reply *reply = call->reply;
    struct snap *snap = state_pin(s->state);
    OBJS_FOR (const struct acl_role, r, args->roles) {
        const struct acl_role *stored = state_get_role(snap, &r->id);
        if (stored)
            objs_add(call->arena, &reply->roles, (void *)stored);
    }
    call->pin = snap;
    call->release = server_release_snap;
}

static void handle_upsert(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct roles_args *args = call->args;
    if (!access_is_on(s, call))
        return;
    cleanup_snap struct snap *snap = state_pin(s->state);
    for (size_t i = 0; i < args->roles.n; i++) {
        struct acl_role *r = args->roles.items[i];
        const char *why = refusal(r);
        if (why)
            rpc_fail(call, 400, "role %zu invalid: %s", i, why);
        else if (!uuid_is_zero(&r->id) && !state_get_role(snap, &r->id))
            rpc_fail(call, 400, "cannot find role %s", UUID_Z(&r->id));
        else {
            if (uuid_is_zero(&r->id))
                env_uuid(s->env, &r->id);
            continue;
        }
        return;
    }
    struct command *c = server_command(s, call, CMD_ACCESS);
    if (!c)
        return;
    c->access.roles = args->roles;
    server_write(s, call, c, show_stored);
}

static void handle_delete(void *impl, struct rpc_call *call)
{
    const struct role_ids_args *args = call->args;
    struct command *c = access_is_on(impl, call) ? server_command(impl, call, CMD_ACCESS) : NULL;
    if (!c)
        return;
    c->access.dead_roles = args->ids;
    server_write(impl, call, c, NULL);
}

/* --- reads: of one's own token's roles, of all with a management token --- */

static bool may_see(struct server *s, struct rpc_call *call, const struct snap *snap,
                    const struct acl_role *r)
{
    const struct acl_token *own = server_token_of(s, snap, call);
    if (caller_may(call, CAP_MANAGEMENT, NULL, NULL))
        return true;
    for (size_t i = 0; own && i < own->roles.n; i++)
        if (streq(((const struct acl_link *)own->roles.items[i])->id, UUID_Z(&r->id)))
            return true;
    return false;
}

static int read_list(struct server *s, struct rpc_call *call, const struct snap *snap,
                     struct state_key *ret_key)
{
    struct roles_reply *reply = call->reply;
    struct state_iter it;
    const struct acl_role *r;
    *ret_key = state_key_table(TABLE_ACL_ROLES);
    if (state_iter_uuid_prefix(&it, snap, TABLE_ACL_ROLES, nonull(rpc_common_of(call)->prefix)) < 0)
        return read_error(call, 400, "invalid prefix \"%s\"", rpc_common_of(call)->prefix);
    while ((r = state_next(&it)))
        if (may_see(s, call, snap, r) && objs_add(call->arena, &reply->roles, (void *)r) < 0)
            return read_error(call, 503, "out of memory");
    return read_page(call, &acl_role_schema, PAGE_AS_READ, &reply->roles);
}

static int read_set(struct server *s, struct rpc_call *call, const struct snap *snap,
                    struct state_key *ret_key)
{
    const struct role_ids_args *args = call->args;
    struct access_map_reply *reply = call->reply;
    *ret_key = state_key_table(TABLE_ACL_ROLES);
    for (size_t i = 0; i < args->ids.n; i++) {
        const struct acl_role *r = state_get_role(snap, &args->ids.items[i]);
        if (r && !may_see(s, call, snap, r))
            return read_error(call, 403, "Permission denied");
        if (r && omap_set(call->arena, &reply->items, arena_strdup(call->arena, UUID_Z(&r->id)),
                          (void *)r) < 0)
            return read_error(call, 503, "out of memory");
    }
    return 0;
}

static int read_one(struct server *s, struct rpc_call *call, const struct snap *snap,
                    struct state_key *ret_key)
{
    const struct role_args *args = call->args;
    const struct acl_role *r = isempty(args->name) ? state_get_role(snap, &args->id)
                                                   : state_get_role_by_name(snap, args->name);
    *ret_key = state_key_table(TABLE_ACL_ROLES);
    if (r ? !may_see(s, call, snap, r) : !caller_may(call, CAP_MANAGEMENT, NULL, NULL))
        return read_error(call, 403, "Permission denied");
    ((struct role_reply *)call->reply)->role = (void *)r;
    return 0;
}

ACCESS_READER(read_list)
ACCESS_READER(read_set)
ACCESS_READER(read_one)

const struct rpc_method role_methods[] = {
    {"ACL.UpsertRoles", &roles_args_schema, &roles_reply_schema, RPC_WRITE | RPC_GLOBAL,
     CAP_MANAGEMENT, handle_upsert, ON(CLUSTER)},
    {"ACL.DeleteRolesByID", &role_ids_args_schema, &index_reply_schema, RPC_WRITE | RPC_GLOBAL,
     CAP_MANAGEMENT, handle_delete, ON(CLUSTER)},
    {"ACL.ListRoles", &empty_args_schema, &roles_reply_schema, READ_FLAGS, CAP_SIGNED_IN,
     handle_read_list, ON(CLUSTER)},
    {"ACL.GetRolesByID", &role_ids_args_schema, &role_map_reply_schema, READ_FLAGS, CAP_SIGNED_IN,
     handle_read_set, ON(CLUSTER)},
    {"ACL.GetRoleByID", &role_id_args_schema, &role_reply_schema, READ_FLAGS, CAP_SIGNED_IN,
     handle_read_one, ON(CLUSTER)},
    {"ACL.GetRoleByName", &role_name_args_schema, &role_reply_schema, READ_FLAGS, CAP_SIGNED_IN,
     handle_read_one, ON(CLUSTER)},
};
const size_t n_role_methods = ARRAY_LEN(role_methods);
