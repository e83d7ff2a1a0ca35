// SPDX-License-Identifier: Apache-2.0
/* Implements the ACL methods for one-time tokens. Such a token can be passed in a URL, because it
 * expires soon and can be exchanged only once. */
#include "rpc/messages_access.h"
#include "rpc/messages_object.h"
#include "server/access/access.h"
#include "server/access/token_links.h"
#include "server/controllers/garbage.h"
#include "server/query.h"
#include "server/server_internal.h"
#include "server/write.h"

#define TOKEN_TTL (10 * NSEC_MIN)

static void on_created(struct server *s, struct rpc_call *call, const struct fsm_result *res)
{
    struct one_time_token *t = ((struct one_time_reply *)call->reply)->token;
    t->create_index = t->modify_index = res->index;
}

static void handle_create(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    struct command *c = require_acls(s, call) ? server_command(s, call, CMD_ONE_TIME_TOKEN) : NULL;
    if (!c)
        return;
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct acl_token *own = server_token_of(s, snap, call);
    if (!own) { /* Tasks and nodes have no ACL token. */
        rpc_fail(call, 403, "Permission denied");
        return;
    }
    struct one_time_token *t = &c->one_time.token;
    env_uuid(s->env, &t->secret_id);
    t->accessor_id = own->accessor_id;
    t->expires_at = c->now + TOKEN_TTL;
    ((struct one_time_reply *)call->reply)->token = t;
    server_write(s, call, c, on_created);
}

/* Replaces the reply's placeholder, which has only the accessor ID, by the stored token. */
static void reply_with_token(struct server *s, struct rpc_call *call, const struct fsm_result *res)
{
    struct object_reply *reply = call->reply;
    struct snap *snap = state_pin(s->state);
    const struct acl_token *token = reply->object;
    reply->object =
        token_with_current_roles(call->arena, snap, state_get_token(snap, &token->accessor_id));
    server_pin_reply(call, snap);
}

static void handle_exchange(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct one_time_args *args = call->args;
    if (!require_acls(s, call))
        return;
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct one_time_token *t =
        uuid_is_zero(&args->secret_id) ? NULL
                                       : state_get_one_time_token_by_secret(snap, &args->secret_id);
    if (!t) { /* A wrong guess must not cost a log entry. */
        rpc_fail(call, 403, "Permission denied");
        return;
    }
    struct command *c = server_command(s, call, CMD_ONE_TIME_TOKEN);
    struct acl_token *its = c ? model_new(&acl_token_schema, call->arena) : NULL;
    if (!its) {
        if (c)
            rpc_fail(call, 503, "out of memory");
        return;
    }
    c->one_time.token = *t;
    c->one_time.used = true;
    its->accessor_id = t->accessor_id;
    ((struct object_reply *)call->reply)->object = its;
    server_write(s, call, c, reply_with_token);
}

/* Garbage collection also deletes expired tokens. */
static void handle_expire(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    struct command *c = server_command(s, call, CMD_REAP);
    if (!c)
        return;
    cleanup_snap struct snap *snap = state_pin(s->state);
    c->reap.seen_index = state_index(snap);
    if (garbage_find_one_time_tokens(call->arena, snap, c->now, &c->reap.one_time_tokens) < 0)
        rpc_fail(call, 503, "out of memory");
    else
        server_write(s, call, c, NULL);
}

static const struct rpc_method methods[] = {
    {"ACL.UpsertOneTimeToken", &empty_args_schema, &one_time_reply_schema, RPC_WRITE | RPC_SECRETS,
     CAP_SIGNED_IN, handle_create, ON(CLUSTER)},
    {"ACL.ExchangeOneTimeToken", &one_time_args_schema, &one_time_exchange_reply_schema,
     RPC_WRITE | RPC_SECRETS, CAP_NONE, handle_exchange, ON(CLUSTER)},
    {"ACL.ExpireOneTimeTokens", &empty_args_schema, &index_reply_schema, RPC_WRITE, CAP_MANAGEMENT,
     handle_expire, ON(CLUSTER)},
};
const struct rpc_endpoint one_time_endpoint = {methods, ARRAY_LEN(methods)};
