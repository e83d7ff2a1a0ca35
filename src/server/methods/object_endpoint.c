// SPDX-License-Identifier: Apache-2.0
/* Builds the table of RPC methods from the rows of model/kinds.def. */
#include "server/methods/object_endpoint.h"
#include "rpc/messages_object.h"
#include "server/endpoints.h"

static const struct object_hooks no_hooks,
    *const hooks_by_table[STATE_TABLE_MAX] = {
        [TABLE_ACL_POLICIES] = &policy_hooks,        [TABLE_ACL_ROLES] = &role_hooks,
        [TABLE_ACL_TOKENS] = &token_hooks,           [TABLE_AUTH_METHODS] = &auth_method_hooks,
        [TABLE_BINDING_RULES] = &binding_rule_hooks,
};

static const struct {
    void (*handle)(void *server, struct rpc_call *call);
    unsigned flags;
} operations[OBJECT_OP_MAX] = {
    [OBJECT_LIST] = {object_handle_list, RPC_READ},
    [OBJECT_GET] = {object_handle_get, RPC_READ | RPC_SECRETS},
    [OBJECT_GET_MANY] = {object_handle_get_many, RPC_READ | RPC_SECRETS},
    [OBJECT_UPSERT] = {object_handle_upsert, RPC_WRITE | RPC_GLOBAL | RPC_SECRETS},
    [OBJECT_DELETE] = {object_handle_delete, RPC_WRITE | RPC_GLOBAL},
    [OBJECT_CHECK_DELETE] = {object_handle_check_delete},
};

static unsigned method_flags(const struct object_kind *kind, enum object_op op)
{
    const bool all_are_global = kind->replication.text && !kind->replication.global_offset;
    return operations[op].flags & ~(kind->has_secrets ? 0 : RPC_SECRETS) &
           ~(all_are_global ? 0 : RPC_GLOBAL);
}

/* Policies cannot grant access to a single ID, so those kinds are checked for the whole cluster. */
static struct rpc_subject acl_subject(const struct object_kind *kind, enum object_op op)
{
    if (kind->namespace_offset)
        return (struct rpc_subject){op == OBJECT_LIST ? SUBJECT_ROWS : SUBJECT_NAMESPACE};
    if (kind->has_id || op == OBJECT_GET_MANY)
        return (struct rpc_subject){SUBJECT_CLUSTER};
    if (op == OBJECT_LIST)
        return (struct rpc_subject){SUBJECT_ROWS};
    return (struct rpc_subject){SUBJECT_NAMED, kind->methods[op].request.field};
}

static struct rpc_method methods[OBJECT_KINDS_MAX * OBJECT_OP_MAX];
struct rpc_endpoint object_endpoint = {methods};

static void add_method(const struct object_kind *kind, enum object_op op)
{
    static struct {
        struct object_context context;
        struct object_message_schema request, response;
    } storage[ARRAY_LEN(methods)];
    const size_t i = object_endpoint.n++;
    storage[i].context = (struct object_context){kind, hooks_by_table[kind->table] ?: &no_hooks};
    methods[i] = (struct rpc_method){
        .name = kind->methods[op].name,
        .args = object_request_schema(kind, op, &storage[i].request),
        .reply = object_response_schema(kind, op, &storage[i].response),
        .flags = method_flags(kind, op),
        .capability = kind->methods[op].capability,
        .handle = operations[op].handle,
        .subject = acl_subject(kind, op),
        .context = &storage[i].context,
    };
}

__attribute__((constructor)) static void build_object_methods(void)
{
    FOR_EACH_KIND (kind)
        for (enum object_op op = 0; op < OBJECT_OP_MAX; op++)
            if (kind->methods[op].name)
                add_method(kind, op);
}
