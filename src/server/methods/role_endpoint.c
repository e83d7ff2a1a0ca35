// SPDX-License-Identifier: Apache-2.0
/* The parts of the RPC methods that are specific to ACL policies and roles. A caller without a
 * management token can read only the policies and roles of its own token. */
#include "base/name.h"
#include "rpc/messages_access.h"
#include "rpc/messages_object.h"
#include "server/access/access.h"
#include "server/methods/object_endpoint.h"

enum { DESCRIPTION_MAX = 256 };

static int list_readable_policies(const struct snap *snap, struct arena *a,
                                  const struct acl_token *token, struct strs *ret)
{
    const int r = token ? server_policies_of(snap, a, token, ret) : 0;
    return r < 0 ? r : strs_add(a, ret, "anonymous");
}

const struct object_hooks policy_hooks = {.list_readable = list_readable_policies};

static int list_readable_roles(const struct snap *snap, struct arena *a,
                               const struct acl_token *token, struct strs *ret)
{
    int r = 0;
    for (size_t i = 0; r == 0 && token && i < token->roles.n; i++)
        r = strs_add(a, ret, nonull(((const struct acl_link *)token->roles.items[i])->id));
    return r;
}

static const char *validate_role(const struct acl_role *r)
{
    if (!name_is_valid(str_of(r->name), "-"))
        return "invalid name";
    if (strlen(nonull(r->description)) > DESCRIPTION_MAX)
        return "description longer than 256";
    return r->policies.n ? NULL : "at least one policy should be specified";
}

static void *prepare_role(const struct object_upsert *u)
{
    struct acl_role *r = u->object;
    const char *invalid = validate_role(r);
    const bool is_new = uuid_is_zero(&r->id);
    if (is_new)
        env_uuid(u->server->env, &r->id);
    if (invalid)
        rpc_fail(u->call, 400, "role %zu invalid: %s", u->index, invalid);
    else if (!is_new && !state_get_role(u->snap, &r->id))
        rpc_fail(u->call, 400, "cannot find role %s", UUID_Z(&r->id));
    else
        return r;
    return NULL;
}

const struct object_hooks role_hooks = {.prepare = prepare_role,
                                        .list_readable = list_readable_roles,
                                        .hides_missing = true,
                                        .watches_table = true};

static int read_role_by_name(struct server *s, struct rpc_call *call, const struct snap *snap,
                             struct state_key *ret_key)
{
    const struct object_args *args = call->args;
    *ret_key = state_key_table(TABLE_ACL_ROLES);
    return object_reply_with(s, call, snap, state_get_role_by_name(snap, nonull(args->name)));
}

static void handle_get_by_name(void *server, struct rpc_call *call)
{
    if (require_acls(server, call))
        server_read(server, call, read_role_by_name);
}

static const struct rpc_method methods[] = {
    {"ACL.GetRoleByName", &role_name_args_schema, &role_reply_schema, RPC_READ, CAP_SIGNED_IN,
     handle_get_by_name, ON(CLUSTER),
     .context = &(const struct object_context){&acl_role_kind, &role_hooks}},
};
const struct rpc_endpoint role_endpoint = {methods, ARRAY_LEN(methods)};
