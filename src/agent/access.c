// SPDX-License-Identifier: Apache-2.0
/* Implements the agent's authorizer (rpc/authorize.h). A server reads tokens and policies from its
 * state. A client-only agent handles only calls about its own node. It trusts calls from its
 * servers, which have checked them, and resolves the tokens of HTTP callers by querying a
 * server. */
#include <errno.h>
#include <stdlib.h>

#include "agent/parts.h"
#include "jwt/jwt.h"
#include "rpc/authorize.h"
#include "rpc/messages_access.h"
#include "rpc/messages_object.h"
#include "server/access/access.h"

/* --- Resolving a token, its roles and their policies --- */

struct token_lookup {
    struct agent *a;
    struct rpc_call *call; /* The call whose token is being resolved. */
    struct rpc_call *request;
    struct arena *arena;
    struct cached_token who; /* The result so far. */
    struct strs policies;
    const char *region; /* The region whose servers are queried. */
    void (*resolved)(void *arg);
    void *arg;
};

static void finish_lookup(struct token_lookup *q, struct acl *acl, int code, const char *text)
{
    struct rpc_call *call = q->call;
    call->acl = acl;
    call->code = acl ? 0 : code;
    if (!acl)
        err_set(&call->err, 0, "%s", text);
    void (*resolved)(void *) = q->resolved;
    void *arg = q->arg;
    arena_free(q->arena);
    free(q);
    resolved(arg);
}

static void finish_known(struct token_lookup *q, struct acl *acl)
{
    q->who.acl = acl;
    if (acl && streq(q->region, q->a->config->region))
        token_cache_put(&q->a->access.callers, nonull(rpc_common_of(q->call)->auth_token), &q->who);
    if (q->who.name && !q->call->who)
        q->call->who = arena_printf(q->call->arena, "token \"%s\" (%s)", q->who.name,
                                    UUID_Z(&q->who.accessor));
    finish_lookup(q, acl, 503, "out of memory");
}

static void send_lookup(struct token_lookup *q, const char *method,
                        void (*then)(struct token_lookup *q));

/* The body may name another region, whose tokens are unknown here, so it has to be read. The call
 * itself is authorized where it is handled. */
static void on_regions(struct token_lookup *q)
{
    const struct texts_reply *reply = q->request->reply;
    const struct err why = q->call->err;
    finish_lookup(q, reply->texts.n > 1 ? &acl_management : NULL, 403, why.text);
}

static void finish_unknown(struct token_lookup *q, const char *why)
{
    const struct rpc_call *call = q->call;
    if (!call->screening || call->method->flags & (RPC_SELF | RPC_AGENT) ||
        streq(q->request->method->name, "Region.List")) {
        finish_lookup(q, NULL, 403, why);
        return;
    }
    err_set(&q->call->err, 0, "%s", why);
    send_lookup(q, "Region.List", on_regions);
}

static void on_policies(struct token_lookup *q)
{
    const struct object_map_reply *reply = q->request->reply;
    const bool known = !isempty(rpc_common_of(q->call)->auth_token);
    struct objs policies = {0};
    struct acl *acl = NULL;
    int r = 0;
    for (size_t i = 0; r == 0 && i < reply->items.n; i++)
        r = objs_add(q->arena, &policies, reply->items.items[i].value);
    if (r == 0)
        acl = acl_of_policies(&policies, NULL, known);
    finish_known(q, acl);
}

static void fetch_policies(struct token_lookup *q)
{
    send_lookup(q, "ACL.GetPolicies", on_policies);
}

static int add_role_policies(struct token_lookup *q, const struct acl_role *r)
{
    int e = 0;
    for (size_t i = 0; e == 0 && i < r->policies.n; i++) {
        const char *name = ((const struct acl_link *)r->policies.items[i])->name;
        e = strs_add(q->arena, &q->policies, arena_strdup(q->arena, nonull(name)));
    }
    return e;
}

static void on_roles(struct token_lookup *q)
{
    const struct object_map_reply *reply = q->request->reply;
    for (size_t i = 0; i < reply->items.n; i++)
        if (add_role_policies(q, reply->items.items[i].value) < 0) {
            finish_lookup(q, NULL, 503, "out of memory");
            return;
        }
    fetch_policies(q);
}

static void on_token(struct token_lookup *q)
{
    const struct acl_token *t = ((const struct object_reply *)q->request->reply)->object;
    int e = 0;
    if (!t) {
        finish_unknown(q, "Permission denied: ACL token not found");
        return;
    }
    if (t->expiration_time && t->expiration_time <= now_wall()) {
        finish_lookup(q, NULL, 403, "Permission denied: ACL token expired");
        return;
    }
    q->who = (struct cached_token){
        .accessor = t->accessor_id,
        .name = arena_strdup(q->arena, nonull(t->name)),
        .expires = t->expiration_time,
    };
    if (streq(t->type, "management")) {
        finish_known(q, &acl_management);
        return;
    }
    for (size_t i = 0; e == 0 && i < t->policies.n; i++)
        e = strs_add(q->arena, &q->policies, arena_strdup(q->arena, t->policies.items[i]));
    if (e < 0)
        finish_lookup(q, NULL, 503, "out of memory");
    else if (t->roles.n)
        send_lookup(q, "ACL.GetRolesByID", on_roles);
    else
        fetch_policies(q);
}

struct lookup_step {
    struct token_lookup *q;
    void (*then)(struct token_lookup *q);
};

static void handle_lookup_reply(void *arg)
{
    struct lookup_step x = *(struct lookup_step *)arg;
    struct rpc_call *request = x.q->request;
    free(arg);
    if (request->code == 403)
        finish_unknown(x.q, request->err.text);
    else if (request->code)
        finish_lookup(x.q, NULL, request->code, request->err.text);
    else
        x.then(x.q); /* Frees the lookup or sends its next request. */
    rpc_call_free(request);
}

static void on_lookup_done(struct rpc_call *call)
{
    struct lookup_step *x = call->ctx;
    if (rpc_post(x->q->a->rpc, handle_lookup_reply, x) < 0)
        handle_lookup_reply(x);
}

/* Fills in the request's arguments: the token's secret, its role IDs or its policy names. */
static int fill_lookup_args(struct token_lookup *q, struct rpc_call *call,
                            const struct rpc_call *before)
{
    const char *method = call->method->name;
    if (streq(method, "ACL.GetClaimPolicies") || streq(method, "Region.List"))
        return 0;
    if (streq(method, "ACL.ResolveToken"))
        return uuid_parse(str_of(nonull(rpc_common_of(q->call)->auth_token)),
                          &((struct object_args *)call->args)->id);
    if (streq(method, "ACL.GetRolesByID")) {
        struct object_keys_args *args = call->args;
        const struct acl_token *t = ((const struct object_reply *)before->reply)->object;
        OBJS_FOR (const struct acl_link, l, t->roles) {
            struct uuid id;
            if (uuid_parse(str_of(nonull(l->id)), &id) == 0 &&
                uuids_add(call->arena, &args->keys.ids, &id) < 0)
                return -ENOMEM;
        }
        return 0;
    }
    ((struct object_keys_args *)call->args)->keys.names = q->policies;
    return 0;
}

static void send_lookup(struct token_lookup *q, const char *method,
                        void (*then)(struct token_lookup *q))
{
    struct rpc_call *call = rpc_call_new(q->a->rpc, method), *before = q->request;
    struct lookup_step *x = malloc(sizeof(*x));
    int r = call && x ? fill_lookup_args(q, call, before) : -ENOMEM;
    if (r < 0) {
        rpc_call_free(call);
        free(x);
        finish_lookup(q, NULL, r == -EINVAL ? 403 : 503,
                      r == -EINVAL ? "Permission denied: ACL token is invalid" : "out of memory");
        return;
    }
    *x = (struct lookup_step){q, then};
    struct rpc_common *c = rpc_common_of(call);
    c->region = q->region;
    c->allow_stale = !q->call->screening; /* A token or policy may be only a moment old. */
    c->auth_token = rpc_common_of(q->call)->auth_token;
    call->own = true;
    call->ctx = x;
    call->done = on_lookup_done;
    q->request = call;
    rpc_invoke(q->a->rpc, call);
}

static void resolve_token(void *ctx, struct rpc_call *call, void (*resolved)(void *arg), void *arg)
{
    struct token_lookup *q = calloc(1, sizeof(*q));
    const char *secret = nonull(rpc_common_of(call)->auth_token);
    if (q)
        *q = (struct token_lookup){.a = ctx, .call = call, .resolved = resolved, .arg = arg};
    if (!q || !(q->arena = arena_new(0))) {
        free(q);
        call->code = 503;
        err_set(&call->err, 0, "out of memory");
        resolved(arg);
        return;
    }
    const bool may_be_remote = call->screening && !(call->method->flags & RPC_AGENT) &&
                               !isempty(rpc_common_of(call)->region);
    q->region = may_be_remote ? rpc_common_of(call)->region : q->a->config->region;
    if (jwt_is_token(str_of(secret)))
        send_lookup(q, "ACL.GetClaimPolicies", on_policies);
    else if (*secret)
        send_lookup(q, "ACL.ResolveToken", on_token);
    else if (strs_add(q->arena, &q->policies, "anonymous") == 0)
        fetch_policies(q);
    else
        finish_lookup(q, NULL, 503, "out of memory");
}

/* --- The authorizer --- */

/* A client handles only calls about itself, its node and its allocations. */
static bool client_allows(const struct agent *a, struct rpc_call *call)
{
    const struct allocation *alloc;
    if (call->screening)
        return caller_require_anywhere(call);
    switch (call->method->subject.kind) {
    case SUBJECT_CLUSTER:
    case SUBJECT_NODE:
        return caller_require_method(call, NULL, NULL, NULL);
    case SUBJECT_NAMESPACE:
        return caller_require_method(call, rpc_common_of(call)->ns, NULL, NULL);
    case SUBJECT_ALLOC:
        alloc = a->client ? client_alloc(a->client, rpc_subject_of(call)) : NULL;
        return caller_require_method(call, alloc ? alloc->ns : "*", NULL, alloc);
    default:
        return caller_require(call, CAP_UNDECLARED, NULL, NULL);
    }
}

static int authorize_on_client(struct agent *a, struct rpc_call *call)
{
    if (!a->config->acl.enabled || call->from || call->method->capability == CAP_NONE)
        return 0;
    if (!call->acl && !(call->acl = token_cache_get_acl(&a->access.callers,
                                                        nonull(rpc_common_of(call)->auth_token))))
        return -EAGAIN;
    return client_allows(a, call) ? 0 : 403;
}

/* Local ACL data may be stale, and a request under preauthorization has not reached the server that
 * would decide. So the leader is queried before such a request is refused. */
static int authorize_call(void *ctx, struct rpc_call *call)
{
    struct agent *a = ctx;
    int r = !a->config->server.enabled ? authorize_on_client(a, call)
            : a->server                ? server_admit(a->server, call)
                                       : 503;
    if (r != 403 || !call->screening || call->learned || !a->config->acl.enabled)
        return r;
    call->acl = acl_unref(call->acl);
    return -EAGAIN;
}

static uint64_t access_epoch(void *ctx)
{
    struct agent *a = ctx;
    return a->server ? server_access_epoch(a->server) : (uint64_t)(now_mono() / NSEC_SEC);
}

void agent_guard(struct agent *a)
{
    a->access.gate = (struct rpc_authorizer){.ctx = a,
                                             .authorize = authorize_call,
                                             .resolve_token = resolve_token,
                                             .epoch = access_epoch};
    rpc_set_authorizer(a->rpc, &a->access.gate);
}
