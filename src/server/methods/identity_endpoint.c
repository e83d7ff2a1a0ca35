// SPDX-License-Identifier: Apache-2.0
/* Implements the RPC methods for workload identities and introduction tokens. Identities are signed
 * when a node requests them, so they add no cost to placement. */
#include <errno.h>

#include "base/budget.h"
#include "rpc/messages_access.h"
#include "rpc/messages_object.h"
#include "server/access/access.h"
#include "server/access/token_links.h"
#include "server/await.h"
#include "server/keys/signing.h"
#include "server/route.h"
#include "server/server_internal.h"

enum { IDENTITIES_PER_CALL = 1000, SIGNED_MIB_PER_CALL = 16 };

static int add_rejection(struct rpc_call *call, const struct identity_handle *of, const char *why)
{
    struct sign_identities_reply *reply = call->reply;
    struct identity_rejection *x = arena_new_of(call->arena, struct identity_rejection);
    const char *reason = arena_strdup(call->arena, why);
    if (!x || !reason)
        return -ENOMEM;
    *x = (struct identity_rejection){*of, reason};
    return objs_add(call->arena, &reply->rejections, x);
}

/* Returns 0, or an HTTP status with the call's error set. */
static int sign_identity(struct server *s, struct rpc_call *call, const struct snap *snap,
                         const struct identity_handle *of)
{
    struct sign_identities_reply *reply = call->reply;
    const struct allocation *al = state_get_alloc(snap, &of->alloc_id);
    struct signed_token token;
    struct err err = {0};
    int r = al ? server_sign(s, snap, call->arena, al, of, &token, &err)
               : err_set(&err, -ENOENT, "allocation not found");
    struct signed_identity *x = r == 0 ? arena_new_of(call->arena, struct signed_identity) : NULL;
    if (x) {
        *x = (struct signed_identity){*of, token.jwt, token.end};
        r = objs_add(call->arena, &reply->signed_identities, x);
    } else if (r == -ENOENT || r == -EOWNERDEAD) {
        r = add_rejection(call, of, err.text);
    } else if (r == 0) {
        r = -ENOMEM;
    }
    return r == 0         ? 0
           : r == -ENOMEM ? read_error(call, 503, "out of memory")
           : r == -E2BIG
               ? read_error(call, 400, "identity \"%s\" is too large (the limit is %d KiB)",
                            nonull(of->identity), JWT_MAX >> 10)
               : read_error(call, 500, "cannot sign an identity: %s", err.text);
}

/* The caller passes the index from before its allocation was created, so a server that lacks the
 * allocation blocks until it arrives. */
static int read_signed(struct server *s, struct rpc_call *call, const struct snap *snap,
                       struct state_key *ret_key)
{
    const struct sign_identities_args *args = call->args;
    if (!read_may_sign(s))
        return READ_ON_WORKER;
    int code = args->identities.n ? 0 : read_error(call, 400, "no identities requested");
    const struct budget_limits limits = {"signing the identities",
                                         .bytes = SIGNED_MIB_PER_CALL << 20};
    struct budget budget = budget_make(limits, call->arena);
    budget.cancel = (struct budget_cancel){rpc_is_abandoned, call};
    if (args->identities.n > IDENTITIES_PER_CALL)
        code = read_error(call, 400, "too many identities requested (the limit is %d)",
                          IDENTITIES_PER_CALL);
    *ret_key = state_key_table(TABLE_ALLOCS);
    for (size_t i = 0; !code && i < args->identities.n; i++)
        code = budget_check(&budget) && budget_fits(&budget, 0)
                   ? sign_identity(s, call, snap, args->identities.items[i])
                   : budget_error(&budget, &call->err, 400);
    return code;
}

static void handle_sign(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_signed);
}

/* ACL.CreateClientIntroductionToken writes no log entry, because the token carries its own
 * expiry. */
static int read_introduction(struct server *s, struct rpc_call *call, const struct snap *snap,
                             struct state_key *ret_key)
{
    const struct introduction_args *args = call->args;
    struct introduction_reply *reply = call->reply;
    const char *pool = isempty(args->node_pool) ? "default" : args->node_pool;
    nsec_t ttl = MIN(args->ttl ? args->ttl : s->settings->client_introduction.default_identity_ttl,
                     s->settings->client_introduction.max_identity_ttl);
    struct err err = {{0}};
    *ret_key = state_key_table(TABLE_ROOT_KEYS);
    if (ttl <= 0)
        return read_error(call, 400, "the TTL of an introduction token must be positive");
    if (!read_may_sign(s))
        return READ_ON_WORKER;
    int r = server_sign_introduction(s, snap, call->arena, nonull(args->node_name), pool, ttl,
                                     &reply->jwt, &err);
    return r == 0         ? 0
           : r == -ENOMEM ? read_error(call, 503, "out of memory")
                          : read_error(call, 500, "cannot sign an introduction: %s", err.text);
}

static void handle_introduction(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    cleanup_snap struct snap *snap = state_pin(s->state);
    if (state_active_root_key(snap))
        server_read(s, call, read_introduction);
    else
        server_await_root_key(s, call, handle_introduction);
}

/* Client agents call ACL.GetClaimPolicies to authorize a request that has a workload identity. */
static int read_policies(struct server *s, struct rpc_call *call, const struct snap *snap,
                         struct state_key *ret_key)
{
    struct object_map_reply *reply = call->reply;
    const char *token = nonull(rpc_common_of(call)->auth_token);
    struct objs policies = {0};
    struct workload w;
    struct err err = {0};
    *ret_key = state_key_table(TABLE_ACL_POLICIES);
    int r = server_find_workload(s, snap, call->arena, str_of(token), &w, &err);
    if (r < 0 && r != -ENOMEM)
        return read_error(call, 403, "Permission denied: %s", err.text);
    if (r == 0)
        r = server_policies_of_task(snap, call->arena, &w, &policies);
    OBJS_FOR (struct acl_policy, p, policies)
        r = r == 0 ? omap_set(call->arena, &reply->items, p->name, p) : r;
    return r < 0 ? read_error(call, 503, "out of memory") : 0;
}

static void handle_policies(void *impl, struct rpc_call *call)
{
    server_read(impl, call, read_policies);
}

static int fill_claims(struct arena *a, const struct workload *w, struct caller_identity *ret)
{
    struct caller_claims *c = ret->claims = arena_new_of(a, struct caller_claims);
    if (c)
        *c = (struct caller_claims){w->ns, w->job, w->task, w->alloc_id};
    return c ? 0 : -ENOMEM;
}

/* Describes a caller without a token, or any caller while ACLs are disabled. */
static int fill_anonymous(struct arena *a, bool acl, struct caller_identity *ret)
{
    struct acl_token *t = ret->token = model_new(&acl_token_schema, a);
    if (!t)
        return -ENOMEM;
    t->name = acl ? "Anonymous Token" : "ACLs disabled token";
    t->type = "client";
    return acl ? strs_add(a, &t->policies, "anonymous") : 0;
}

static int fill_proxy(struct arena *a, struct caller_identity *ret)
{
    struct acl_token *t = ret->token = model_new(&acl_token_schema, a);
    if (!t)
        return -ENOMEM;
    t->name = "Request authorized by a server";
    t->type = "management";
    return 0;
}

/* Nomad's clients call ACL.WhoAmI for each token that they receive, and for each request of a task
 * or template. They match the exact text of the error. */
static int read_caller(struct server *s, struct rpc_call *call, const struct snap *snap,
                       struct state_key *ret_key)
{
    struct whoami_reply *reply = call->reply;
    const char *token = nonull(rpc_common_of(call)->auth_token);
    struct caller_identity *who = reply->identity =
        arena_new_of(call->arena, struct caller_identity);
    struct workload w;
    struct err err = {0};
    int r = who ? -EACCES : -ENOMEM;
    *ret_key = state_key_table(TABLE_ACL_TOKENS);
    if (who && jwt_is_token(str_of(token))) {
        r = server_find_workload(s, snap, call->arena, str_of(token), &w, &err);
        r = r == 0 ? fill_claims(call->arena, &w, who) : r;
    } else if (who && s->o->acl && server_is_proxy_check(s, call)) {
        r = fill_proxy(call->arena, who);
    } else if (who && s->o->acl && *token) {
        who->token = token_with_current_roles(call->arena, snap, server_token_of(s, snap, call));
        r = who->token ? 0 : -EACCES;
    } else if (who) {
        r = fill_anonymous(call->arena, s->o->acl, who);
    }
    return r == 0         ? 0
           : r == -ENOMEM ? read_error(call, 503, "out of memory")
                          : read_error(call, 403, "Permission denied");
}

/* The call inherits the index and wait time of the request being authorized, but must not block. */
static void handle_whoami(void *impl, struct rpc_call *call)
{
    rpc_common_of(call)->min_query_index = 0;
    server_read(impl, call, read_caller);
}

/* Keyring.GetConfig returns the OIDC discovery document, with which third parties verify
 * identities. */
static int fill_discovery(struct arena *a, const char *issuer, struct oidc_discovery *ret)
{
    static const char *const algorithms[] = {"RS256", "EdDSA"};
    size_t n = strlen(issuer);
    const char *slash = issuer[n - 1] == '/' ? "" : "/";
    ret->issuer = issuer;
    ret->jwks = arena_printf(a, "%s%s.well-known/jwks.json", issuer, slash);
    for (size_t i = 0; i < ARRAY_LEN(algorithms); i++)
        if (strs_add(a, &ret->algorithms, algorithms[i]) < 0)
            return -ENOMEM;
    return !ret->jwks || strs_add(a, &ret->response_types, "code") < 0 ||
                   strs_add(a, &ret->subjects, "public") < 0
               ? -ENOMEM
               : 0;
}

static void handle_config(void *impl, struct rpc_call *call)
{
    const struct server *s = impl;
    struct keyring_config_reply *reply = rpc_reply(call);
    bool wanted = !isempty(s->settings->oidc_issuer);
    if (reply && wanted)
        reply->discovery = model_new(&oidc_discovery_schema, call->arena);
    if (!reply ||
        (wanted && (!reply->discovery ||
                    fill_discovery(call->arena, s->settings->oidc_issuer, reply->discovery) < 0)))
        rpc_fail(call, 503, "out of memory");
    else
        rpc_finish(call);
}

static const struct rpc_method methods[] = {
    {"Alloc.SignIdentities", &sign_identities_args_schema, &sign_identities_reply_schema,
     RPC_READ | RPC_NODE | RPC_SECRETS, CAP_NODE_SELF, handle_sign,
     ON(OWN_ALLOCS, "Identities", "AllocID")},
    {"Keyring.GetConfig", &empty_args_schema, &keyring_config_reply_schema, 0, CAP_NONE,
     handle_config, ON(CLUSTER)},
    {"ACL.CreateClientIntroductionToken", &introduction_args_schema, &introduction_reply_schema,
     RPC_SECRETS, CAP_NODE_WRITE, handle_introduction, ON(CLUSTER)},
    {"ACL.GetClaimPolicies", &empty_args_schema, &policy_map_reply_schema, RPC_READ, CAP_NONE,
     handle_policies, ON(CLUSTER)},
    {"ACL.WhoAmI", &empty_args_schema, &whoami_reply_schema, RPC_ANY_THREAD | RPC_SECRETS, CAP_NONE,
     handle_whoami, ON(CLUSTER)},
};
const struct rpc_endpoint identity_endpoint = {methods, ARRAY_LEN(methods)};
