// SPDX-License-Identifier: Apache-2.0
/* ACL.*: tokens, the first one among them. Policies are named objects (named_endpoint.c). */
#include <errno.h>
#include <stdio.h>

#include "rpc/gate.h"
#include "rpc/messages_access.h"
#include "server/methods/access_reads.h"
#include "server/grant.h"
#include "server/server_parts.h"
#include "server/token_links.h"

bool access_is_on(const struct server *s, struct rpc_call *call)
{
    if (!s->o.acl)
        rpc_fail(call, 400, "ACL support disabled");
    else
        return true;
    return false;
}

/* As they are now, in place of those that were sent. */
static void show_stored(struct server *s, struct rpc_call *call, const struct fsm_result *res)
{
    struct objs *l = &((struct tokens_reply *)call->reply)->tokens;
    struct snap *snap = state_pin(s->state);
    for (size_t i = 0; i < l->n; i++) {
        const struct acl_token *sent = l->items[i], *t = state_get_token(snap, &sent->accessor_id);
        l->items[i] = (void *)(t ? t : sent);
    }
    call->pin = snap;
    call->release = server_release_snap;
}

/* --- the first token --- */

/* An operator who can write <data_dir>/server/acl-bootstrap-reset may begin anew. */
static uint64_t reset_index(const struct server *s)
{
    char path[4096];
    unsigned long long index = 0;
    if (!s->o.data_dir)
        return 0;
    snprintf(path, sizeof(path), "%s/acl-bootstrap-reset", s->o.data_dir);
    FILE *f = fopen(path, "re");
    if (!f)
        return 0;
    if (fscanf(f, "%llu", &index) != 1)
        log_warn("acl", "%s is to hold the reset index and nothing else", path);
    fclose(f);
    return index;
}

static void handle_bootstrap(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct acl_bootstrap_args *args = call->args;
    struct acl_token *t = model_new(&acl_token_schema, call->arena);
    if (!access_is_on(s, call))
        return;
    struct command *c = server_command(s, call, CMD_ACCESS);
    if (!c)
        return;
    if (!t || objs_add(call->arena, &c->access.tokens, t) < 0) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    env_uuid(s->env, &t->accessor_id);
    env_uuid(s->env, &t->secret_id);
    if (!isempty(args->secret) && uuid_parse(str_of(args->secret), &t->secret_id) < 0) {
        rpc_fail(call, 400, "invalid acl token"); /* Nomad's library compares the whole text. */
        return;
    }
    t->name = "Bootstrap Token";
    t->type = "management";
    t->global = true;
    t->create_time = c->now;
    c->access.bootstrap = true;
    c->access.reset_index = reset_index(s);
    ((struct tokens_reply *)call->reply)->tokens = c->access.tokens;
    server_write(s, call, c, show_stored);
}

/* --- changes --- */

static bool has_grants(const struct acl_token *t)
{
    return t->policies.n || t->roles.n;
}

/* A token whose last role was deleted can still be updated. */
static const char *refusal(const struct server *s, const struct acl_token *t,
                           const struct acl_token *old, nsec_t now, struct err *err)
{
    bool client = streq(t->type, "client"), management = streq(t->type, "management");
    nsec_t life = t->expiration_time ? t->expiration_time - now : 0;
    if (strlen(nonull(t->name)) > TOKEN_NAME_MAX)
        return "token name too long";
    if (!client && !management)
        return "token type must be client or management";
    if (client && !has_grants(t) && (!old || has_grants(old) || !streq(old->type, "client")))
        return "client token missing policies or roles";
    if (management && has_grants(t))
        return "management token cannot be associated with policies or roles";
    if (old && old->global != t->global)
        return "cannot toggle global mode";
    if (old && !uuid_eq(&t->secret_id, &old->secret_id))
        return "cannot update SecretID; create a new token";
    if (old && t->expiration_ttl != old->expiration_ttl)
        return "cannot update expiration TTL; create a new token";
    if (old && t->expiration_time != old->expiration_time)
        return "cannot update expiration time; create a new token";
    if (old)
        return NULL;
    if (t->expiration_ttl < 0)
        return "token expiration TTL should not be negative";
    if (t->expiration_time && (life < s->o.token_min_ttl || life > s->o.token_max_ttl)) {
        const bool is_short = life < s->o.token_min_ttl;
        cleanup_buf struct buf limit = {0};
        duration_format(&limit, is_short ? s->o.token_min_ttl : s->o.token_max_ttl);
        err_set(err, 0,
                "expiration time cannot be %s than %s in the future (acl.token_%s_expiration_ttl)",
                is_short ? "less" : "more", nonull(limit.p), is_short ? "min" : "max");
        return err->text;
    }
    return NULL;
}

/* Fills in what the server decides. False: the call has failed. */
static bool prepare(struct server *s, struct rpc_call *call, const struct snap *snap, nsec_t now,
                    struct acl_token *t, size_t i)
{
    const struct acl_token *old = state_get_token(snap, &t->accessor_id);
    struct err err;
    if (!old && !uuid_is_zero(&t->accessor_id) &&
        (uuid_is_zero(&t->secret_id) || streq(t->type, "management"))) {
        rpc_fail(call, 400, "cannot find token %s", UUID_Z(&t->accessor_id));
        return false;
    }
    if (uuid_is_zero(&t->accessor_id)) {
        env_uuid(s->env, &t->accessor_id);
        env_uuid(s->env, &t->secret_id);
    }
    if (old)
        token_drop_deleted_roles(snap, t, old);
    if (old) { /* given once */
        if (uuid_is_zero(&t->secret_id))
            t->secret_id = old->secret_id;
        t->create_time = old->create_time;
        /* Libraries that round a time do not mean to change it. */
        if (!t->expiration_time || t->expiration_time / NSEC_SEC == old->expiration_time / NSEC_SEC)
            t->expiration_time = old->expiration_time;
        t->expiration_ttl = t->expiration_ttl ?: old->expiration_ttl;
    } else {
        t->create_time = now;
        if (!t->expiration_time && t->expiration_ttl)
            t->expiration_time = now + t->expiration_ttl;
    }
    const char *why = refusal(s, t, token_with_current_roles(call->arena, snap, old), now, &err);
    if (why)
        rpc_fail(call, 400, "token %zu invalid: %s", i, why);
    return !why;
}

static void handle_upsert(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct tokens_args *args = call->args;
    if (!access_is_on(s, call))
        return;
    if (!args->tokens.n) {
        rpc_fail(call, 400, "must specify as least one token");
        return;
    }
    /* The first token has decided which region answers. */
    OBJS_FOR (const struct acl_token, t, args->tokens)
        if (t->global != ((const struct acl_token *)args->tokens.items[0])->global) {
            rpc_fail(call, 400, "cannot upsert mixed global and non-global tokens");
            return;
        }
    struct command *c = server_command(s, call, CMD_ACCESS);
    if (!c)
        return;
    cleanup_snap struct snap *snap = state_pin(s->state);
    for (size_t i = 0; i < args->tokens.n; i++)
        if (!prepare(s, call, snap, c->now, args->tokens.items[i], i))
            return;
    c->access.tokens = args->tokens;
    ((struct tokens_reply *)call->reply)->tokens = c->access.tokens;
    server_write(s, call, c, show_stored);
}

static void handle_delete(void *impl, struct rpc_call *call)
{
    const struct token_ids_args *args = call->args;
    if (!access_is_on(impl, call))
        return;
    if (!args->ids.n) {
        rpc_fail(call, 400, "must specify as least one token");
        return;
    }
    struct command *c = server_command(impl, call, CMD_ACCESS);
    if (!c)
        return;
    c->access.dead_tokens = args->ids;
    server_write(impl, call, c, NULL);
}

/* --- reads --- */

static int read_list(struct server *s, struct rpc_call *call, const struct snap *snap,
                     struct state_key *ret_key)
{
    const struct token_list_args *args = call->args;
    struct tokens_reply *reply = call->reply;
    struct state_iter it;
    const struct acl_token *t;
    *ret_key = state_key_table(TABLE_ACL_TOKENS);
    if (state_iter_uuid_prefix(&it, snap, TABLE_ACL_TOKENS, nonull(args->c.prefix)) < 0)
        return read_error(call, 400, "invalid prefix \"%s\"", args->c.prefix);
    while ((t = state_next(&it)))
        if ((t->global || !args->global_only) &&
            objs_add(call->arena, &reply->tokens, token_with_current_roles(call->arena, snap, t)) <
                0)
            return read_error(call, 503, "out of memory");
    return read_page(call, &acl_token_stub_schema, PAGE_BY_CREATION, &reply->tokens);
}

static int read_set(struct server *s, struct rpc_call *call, const struct snap *snap,
                    struct state_key *ret_key)
{
    const struct token_ids_args *args = call->args;
    struct access_map_reply *reply = call->reply;
    *ret_key = state_key_table(TABLE_ACL_TOKENS);
    for (size_t i = 0; i < args->ids.n; i++) {
        const struct acl_token *t = state_get_token(snap, &args->ids.items[i]);
        if (t &&
            omap_set(call->arena, &reply->items, arena_strdup(call->arena, UUID_Z(&t->accessor_id)),
                     token_with_current_roles(call->arena, snap, t)) < 0)
            return read_error(call, 503, "out of memory");
    }
    return 0;
}

/* One's own, or any with a management token. */
static int read_one(struct server *s, struct rpc_call *call, const struct snap *snap,
                    struct state_key *ret_key)
{
    const struct token_args *args = call->args;
    const struct acl_token *t = state_get_token(snap, &args->accessor_id),
                           *own = server_token_of(s, snap, call);
    *ret_key = state_key_uuid(TABLE_ACL_TOKENS, STATE_BY_ID, &args->accessor_id);
    if (!caller_may(call, CAP_MANAGEMENT, NULL, NULL) && (!t || t != own))
        return read_error(call, 403, "Permission denied");
    ((struct token_reply *)call->reply)->token = token_with_current_roles(call->arena, snap, t);
    return 0;
}

static int read_own(struct server *s, struct rpc_call *call, const struct snap *snap,
                    struct state_key *ret_key)
{
    const struct acl_token *t = server_token_of(s, snap, call);
    *ret_key = state_key_table(TABLE_ACL_TOKENS);
    ((struct token_reply *)call->reply)->token = token_with_current_roles(call->arena, snap, t);
    return 0;
}

/* Whoever knows the secret has the token. */
static int read_secret(struct server *s, struct rpc_call *call, const struct snap *snap,
                       struct state_key *ret_key)
{
    const struct token_args *args = call->args;
    *ret_key = state_key_table(TABLE_ACL_TOKENS);
    if (!uuid_is_zero(&args->secret_id))
        ((struct token_reply *)call->reply)->token = token_with_current_roles(
            call->arena, snap, state_get_token_by_secret(snap, &args->secret_id));
    return 0;
}

/* Those of the caller's own token; all with a management token. */
static int read_policies(struct server *s, struct rpc_call *call, const struct snap *snap,
                         struct state_key *ret_key)
{
    const struct access_names_args *args = call->args;
    struct access_map_reply *reply = call->reply;
    const struct acl_token *own = server_token_of(s, snap, call);
    struct strs names = {0};
    *ret_key = state_key_table(TABLE_ACL_POLICIES);
    if (own && server_policies_of(snap, call->arena, own, &names) < 0)
        return read_error(call, 503, "out of memory");
    for (size_t i = 0; i < args->names.n; i++) {
        const char *name = args->names.items[i];
        const struct acl_policy *p = state_get_named(snap, TABLE_ACL_POLICIES, name);
        if (p && !streq(name, "anonymous") && !strs_has(&names, name) &&
            !caller_may(call, CAP_MANAGEMENT, NULL, NULL))
            return read_error(call, 403, "Permission denied");
        if (p && omap_set(call->arena, &reply->items, p->name, (void *)p) < 0)
            return read_error(call, 503, "out of memory");
    }
    return 0;
}

ACCESS_READER(read_list)
ACCESS_READER(read_set)
ACCESS_READER(read_one)
ACCESS_READER(read_own)
ACCESS_READER(read_secret)
ACCESS_READER(read_policies)

const struct rpc_method token_methods[] = {
    {"ACL.Bootstrap", &acl_bootstrap_args_schema, &tokens_reply_schema,
     RPC_WRITE | RPC_GLOBAL | RPC_SECRETS, CAP_NONE, handle_bootstrap, ON(CLUSTER)},
    {"ACL.UpsertTokens", &tokens_args_schema, &tokens_reply_schema, RPC_WRITE | RPC_SECRETS,
     CAP_MANAGEMENT, handle_upsert, ON(CLUSTER)},
    {"ACL.DeleteTokens", &token_ids_args_schema, &index_reply_schema, RPC_WRITE, CAP_MANAGEMENT,
     handle_delete, ON(CLUSTER)},
    {"ACL.ListTokens", &token_list_args_schema, &token_list_reply_schema, READ_FLAGS,
     CAP_MANAGEMENT, handle_read_list, ON(CLUSTER)},
    {"ACL.GetTokens", &token_set_args_schema, &token_map_reply_schema, READ_FLAGS | RPC_SECRETS,
     CAP_MANAGEMENT, handle_read_set, ON(CLUSTER)},
    {"ACL.GetToken", &token_args_schema, &token_reply_schema, READ_FLAGS | RPC_SECRETS,
     CAP_SIGNED_IN, handle_read_one, ON(CLUSTER)},
    {"ACL.GetTokenSelf", &empty_args_schema, &token_reply_schema, READ_FLAGS | RPC_SECRETS,
     CAP_SIGNED_IN, handle_read_own, ON(CLUSTER)},
    {"ACL.ResolveToken", &token_secret_args_schema, &token_reply_schema, READ_FLAGS | RPC_SECRETS,
     CAP_NONE, handle_read_secret, ON(CLUSTER)},
    {"ACL.GetPolicies", &policy_names_args_schema, &policy_map_reply_schema, READ_FLAGS,
     CAP_FILTERED, handle_read_policies, ON(CLUSTER)},
};
const size_t n_token_methods = ARRAY_LEN(token_methods);
