// SPDX-License-Identifier: Apache-2.0
/* ACL.*: binding rules, which say what those who sign in may do. */
#include <errno.h>

#include "login/login.h"
#include "rpc/messages_login.h"
#include "server/methods/access_reads.h"
#include "server/server_parts.h"

static void show_stored(struct server *s, struct rpc_call *call, const struct fsm_result *res)
{
    const struct binding_rules_args *args = call->args;
    struct binding_rules_reply *reply = call->reply;
    struct snap *snap = state_pin(s->state);
    OBJS_FOR (const struct binding_rule, r, args->rules) {
        const struct binding_rule *stored = state_get_binding_rule(snap, &r->id);
        if (stored)
            objs_add(call->arena, &reply->rules, (void *)stored);
    }
    call->pin = snap;
    call->release = server_release_snap;
}

/* What is not said stays. -EINVAL: the call has failed. */
static int merge(struct rpc_call *call, const struct snap *snap, struct binding_rule *r)
{
    const struct binding_rule *old = state_get_binding_rule(snap, &r->id);
    if (old && !(old = model_copy(&binding_rule_schema, call->arena, old)))
        rpc_fail(call, 503, "out of memory");
    else if (!old)
        rpc_fail(call, 400, "cannot find binding rule %s", UUID_Z(&r->id));
    else if (!isempty(r->method) && !streq(r->method, old->method))
        rpc_fail(call, 400,
                 "cannot update auth method for binding rule, create a new rule instead");
    else {
        r->method = old->method;
        r->create_time = old->create_time;
        if (isempty(r->bind_type))
            r->bind_type = old->bind_type;
        if (isempty(r->bind_name) && !streq(r->bind_type, "management"))
            r->bind_name = old->bind_name;
        return 0;
    }
    return -EINVAL;
}

static void handle_upsert(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct binding_rules_args *args = call->args;
    struct command *c = access_is_on(s, call) ? server_command(s, call, CMD_ACCESS) : NULL;
    if (!c)
        return;
    if (!args->rules.n) {
        rpc_fail(call, 400, "must specify as least one binding rule");
        return;
    }
    cleanup_snap struct snap *snap = state_pin(s->state);
    for (size_t i = 0; i < args->rules.n; i++) {
        struct binding_rule *r = args->rules.items[i];
        struct err err;
        r->create_time = r->modify_time = c->now;
        if (uuid_is_zero(&r->id))
            env_uuid(s->env, &r->id);
        else if (merge(call, snap, r) < 0)
            return;
        if (login_check_rule(r, &err) < 0) {
            rpc_fail(call, 400, "binding rule %zu invalid: %s", i, err.text);
            return;
        }
    }
    c->access.rules = args->rules;
    server_write(s, call, c, show_stored);
}

static void handle_delete(void *impl, struct rpc_call *call)
{
    const struct binding_ids_args *args = call->args;
    struct command *c = access_is_on(impl, call) ? server_command(impl, call, CMD_ACCESS) : NULL;
    if (!c)
        return;
    c->access.dead_rules = args->ids;
    server_write(impl, call, c, NULL);
}

static int read_list(struct server *s, struct rpc_call *call, const struct snap *snap,
                     struct state_key *ret_key)
{
    struct binding_rules_reply *reply = call->reply;
    const char *prefix = nonull(rpc_common_of(call)->prefix);
    struct state_iter it;
    const struct binding_rule *r;
    *ret_key = state_key_table(TABLE_BINDING_RULES);
    if (state_iter_uuid_prefix(&it, snap, TABLE_BINDING_RULES, prefix) < 0)
        return read_error(call, 400, "invalid prefix \"%s\"", prefix);
    while ((r = state_next(&it)))
        if (objs_add(call->arena, &reply->rules, (void *)r) < 0)
            return read_error(call, 503, "out of memory");
    return read_page(call, &binding_rule_stub_schema, PAGE_AS_READ, &reply->rules);
}

static int read_set(struct server *s, struct rpc_call *call, const struct snap *snap,
                    struct state_key *ret_key)
{
    const struct binding_ids_args *args = call->args;
    struct login_map_reply *reply = call->reply;
    *ret_key = state_key_table(TABLE_BINDING_RULES);
    for (size_t i = 0; i < args->ids.n; i++) {
        const struct binding_rule *r = state_get_binding_rule(snap, &args->ids.items[i]);
        if (r && omap_set(call->arena, &reply->items, arena_strdup(call->arena, UUID_Z(&r->id)),
                          (void *)r) < 0)
            return read_error(call, 503, "out of memory");
    }
    return 0;
}

static int read_one(struct server *s, struct rpc_call *call, const struct snap *snap,
                    struct state_key *ret_key)
{
    const struct binding_id_args *args = call->args;
    *ret_key = state_key_uuid(TABLE_BINDING_RULES, STATE_BY_ID, &args->id);
    ((struct binding_rule_reply *)call->reply)->rule =
        (void *)state_get_binding_rule(snap, &args->id);
    return 0;
}

ACCESS_READER(read_list)
ACCESS_READER(read_set)
ACCESS_READER(read_one)

const struct rpc_method binding_methods[] = {
    {"ACL.UpsertBindingRules", &binding_rules_args_schema, &binding_rules_reply_schema,
     RPC_WRITE | RPC_GLOBAL, CAP_MANAGEMENT, handle_upsert, ON(CLUSTER)},
    {"ACL.DeleteBindingRules", &binding_ids_args_schema, &index_reply_schema,
     RPC_WRITE | RPC_GLOBAL, CAP_MANAGEMENT, handle_delete, ON(CLUSTER)},
    {"ACL.ListBindingRules", &empty_args_schema, &binding_rule_list_reply_schema, READ_FLAGS,
     CAP_MANAGEMENT, handle_read_list, ON(CLUSTER)},
    {"ACL.GetBindingRules", &binding_set_args_schema, &binding_map_reply_schema, READ_FLAGS,
     CAP_MANAGEMENT, handle_read_set, ON(CLUSTER)},
    {"ACL.GetBindingRule", &binding_id_args_schema, &binding_rule_reply_schema, READ_FLAGS,
     CAP_MANAGEMENT, handle_read_one, ON(CLUSTER)},
};
const size_t n_binding_methods = ARRAY_LEN(binding_methods);
