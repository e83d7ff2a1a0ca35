// SPDX-License-Identifier: Apache-2.0
/* Implements the agent's authorizer (rpc/authorize.h). A server reads tokens and policies from its
 * state. A client-only agent handles only calls about its own node. It trusts calls from its
 * servers, which have checked them, and resolves the tokens of HTTP callers by querying a
 * server. */
#include <errno.h>
#include <stdlib.h>

#include "agent/parts.h"
#include "jwt/jwt.h"
#include "rpc/gate.h"
#include "rpc/messages_access.h"
#include "rpc/messages_object.h"
#include "server/access/access.h"

/* --- Resolving a token, its roles and their policies --- */

struct question {
    struct agent *a;
    struct rpc_call *call; /* The call whose token is being resolved. */
    struct rpc_call *ask;
    struct arena *arena;
    struct caller who; /* The result so far. */
    struct strs policies;
    const char *region; /* The region whose servers are queried. */
    void (*learned)(void *arg);
    void *arg;
};

static void finish(struct question *q, struct acl *acl, int code, const char *text)
{
    struct rpc_call *call = q->call;
    call->acl = acl;
    call->code = acl ? 0 : code;
    if (!acl)
        err_set(&call->err, 0, "%s", text);
    void (*learned)(void *) = q->learned;
    void *arg = q->arg;
    arena_free(q->arena);
    free(q);
    learned(arg);
}

static void finish_known(struct question *q, struct acl *acl)
{
    q->who.acl = acl;
    if (acl && streq(q->region, q->a->config->region))
        callers_keep(&q->a->access.callers, nonull(rpc_common_of(q->call)->auth_token), &q->who);
    if (q->who.name && !q->call->who)
        q->call->who = arena_printf(q->call->arena, "token \"%s\" (%s)", q->who.name,
                                    UUID_Z(&q->who.accessor));
    finish(q, acl, 503, "out of memory");
}

static void ask(struct question *q, const char *method, void (*then)(struct question *q));

/* The body may name another region, whose tokens are unknown here, so it has to be read. The call
 * itself is authorized where it is handled. */
static void on_regions(struct question *q)
{
    const struct texts_reply *reply = q->ask->reply;
    const struct err why = q->call->err;
    finish(q, reply->texts.n > 1 ? &acl_management : NULL, 403, why.text);
}

static void finish_unknown(struct question *q, const char *why)
{
    const struct rpc_call *call = q->call;
    if (!call->screening || call->method->flags & (RPC_SELF | RPC_AGENT) ||
        streq(q->ask->method->name, "Region.List")) {
        finish(q, NULL, 403, why);
        return;
    }
    err_set(&q->call->err, 0, "%s", why);
    ask(q, "Region.List", on_regions);
}

static void on_policies(struct question *q)
{
    const struct object_map_reply *reply = q->ask->reply;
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

static void ask_policies(struct question *q)
{
    ask(q, "ACL.GetPolicies", on_policies);
}

static int add_all(struct question *q, const struct acl_role *r)
{
    int e = 0;
    for (size_t i = 0; e == 0 && i < r->policies.n; i++) {
        const char *name = ((const struct acl_link *)r->policies.items[i])->name;
        e = strs_add(q->arena, &q->policies, arena_strdup(q->arena, nonull(name)));
    }
    return e;
}

static void on_roles(struct question *q)
{
    const struct object_map_reply *reply = q->ask->reply;
    for (size_t i = 0; i < reply->items.n; i++)
        if (add_all(q, reply->items.items[i].value) < 0) {
            finish(q, NULL, 503, "out of memory");
            return;
        }
    ask_policies(q);
}

static void on_token(struct question *q)
{
    const struct acl_token *t = ((const struct object_reply *)q->ask->reply)->object;
    int e = 0;
    if (!t) {
        finish_unknown(q, "Permission denied: ACL token not found");
        return;
    }
    if (t->expiration_time && t->expiration_time <= now_wall()) {
        finish(q, NULL, 403, "Permission denied: ACL token expired");
        return;
    }
    q->who = (struct caller){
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
        finish(q, NULL, 503, "out of memory");
    else if (t->roles.n)
        ask(q, "ACL.GetRolesByID", on_roles);
    else
        ask_policies(q);
}

struct answered {
    struct question *q;
    void (*then)(struct question *q);
};

static void take(void *arg)
{
    struct answered x = *(struct answered *)arg;
    struct rpc_call *ask_call = x.q->ask;
    free(arg);
    if (ask_call->code == 403)
        finish_unknown(x.q, ask_call->err.text);
    else if (ask_call->code)
        finish(x.q, NULL, ask_call->code, ask_call->err.text);
    else
        x.then(x.q); /* Frees the lookup or sends its next request. */
    rpc_call_free(ask_call);
}

static void on_done(struct rpc_call *call)
{
    struct answered *x = call->ctx;
    if (rpc_post(x->q->a->rpc, take, x) < 0)
        take(x);
}

/* Fills in the request's arguments: the token's secret, its role IDs or its policy names. */
static int fill(struct question *q, struct rpc_call *call, const struct rpc_call *before)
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

static void ask(struct question *q, const char *method, void (*then)(struct question *q))
{
    struct rpc_call *call = rpc_call_new(q->a->rpc, method), *before = q->ask;
    struct answered *x = malloc(sizeof(*x));
    int r = call && x ? fill(q, call, before) : -ENOMEM;
    if (r < 0) {
        rpc_call_free(call);
        free(x);
        finish(q, NULL, r == -EINVAL ? 403 : 503,
               r == -EINVAL ? "Permission denied: ACL token is invalid" : "out of memory");
        return;
    }
    *x = (struct answered){q, then};
    struct rpc_common *c = rpc_common_of(call);
    c->region = q->region;
    c->allow_stale = !q->call->screening; /* A token or policy may be only a moment old. */
    c->auth_token = rpc_common_of(q->call)->auth_token;
    call->own = true;
    call->ctx = x;
    call->done = on_done;
    q->ask = call;
    rpc_invoke(q->a->rpc, call);
}

static void learn(void *ctx, struct rpc_call *call, void (*learned)(void *arg), void *arg)
{
    struct question *q = calloc(1, sizeof(*q));
    const char *secret = nonull(rpc_common_of(call)->auth_token);
    if (q)
        *q = (struct question){.a = ctx, .call = call, .learned = learned, .arg = arg};
    if (!q || !(q->arena = arena_new(0))) {
        free(q);
        call->code = 503;
        err_set(&call->err, 0, "out of memory");
        learned(arg);
        return;
    }
    const bool may_be_abroad = call->screening && !(call->method->flags & RPC_AGENT) &&
                               !isempty(rpc_common_of(call)->region);
    q->region = may_be_abroad ? rpc_common_of(call)->region : q->a->config->region;
    if (jwt_is_token(str_of(secret)))
        ask(q, "ACL.GetClaimPolicies", on_policies);
    else if (*secret)
        ask(q, "ACL.ResolveToken", on_token);
    else if (strs_add(q->arena, &q->policies, "anonymous") == 0)
        ask_policies(q);
    else
        finish(q, NULL, 503, "out of memory");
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

static int client_admit(struct agent *a, struct rpc_call *call)
{
    if (!a->config->acl.enabled || call->from || call->method->capability == CAP_NONE)
        return 0;
    if (!call->acl &&
        !(call->acl = callers_rights(&a->access.callers, nonull(rpc_common_of(call)->auth_token))))
        return -EAGAIN;
    return client_allows(a, call) ? 0 : 403;
}

/* Local ACL data may be stale, and a request under preauthorization has not reached the server that
 * would decide. So the leader is queried before such a request is refused. */
static int admit(void *ctx, struct rpc_call *call)
{
    struct agent *a = ctx;
    int r = !a->config->server.enabled ? client_admit(a, call)
            : a->server                ? server_admit(a->server, call)
                                       : 503;
    if (r != 403 || !call->screening || call->learned || !a->config->acl.enabled)
        return r;
    call->acl = acl_unref(call->acl);
    return -EAGAIN;
}

static uint64_t epoch(void *ctx)
{
    struct agent *a = ctx;
    return a->server ? server_access_epoch(a->server) : (uint64_t)(now_mono() / NSEC_SEC);
}

void agent_guard(struct agent *a)
{
    a->access.gate = (struct rpc_gate){.ctx = a, .admit = admit, .learn = learn, .epoch = epoch};
    rpc_table_guard(a->rpc, &a->access.gate);
}
