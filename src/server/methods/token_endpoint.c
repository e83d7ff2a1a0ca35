// SPDX-License-Identifier: Apache-2.0
/* The parts of the RPC methods that are specific to ACL tokens, including the ACL bootstrap. */
#include <errno.h>
#include <stdio.h>

#include "rpc/authorize.h"
#include "rpc/messages_access.h"
#include "rpc/messages_object.h"
#include "server/access/access.h"
#include "server/access/grant.h"
#include "server/access/token_links.h"
#include "server/methods/object_endpoint.h"
#include "server/write.h"

/* --- bootstrap --- */

/* An operator who can write <data_dir>/server/acl-bootstrap-reset may bootstrap again. */
static uint64_t read_reset_index(const struct server *s)
{
    char path[4096];
    unsigned long long index = 0;
    if (!s->o->data_dir)
        return 0;
    snprintf(path, sizeof(path), "%s/acl-bootstrap-reset", s->o->data_dir);
    FILE *f = fopen(path, "re");
    if (!f)
        return 0;
    if (fscanf(f, "%llu", &index) != 1)
        log_warn("acl", "%s must contain only the reset index", path);
    fclose(f);
    return index;
}

static void handle_bootstrap(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct acl_bootstrap_args *args = call->args;
    struct acl_token *t = model_new(&acl_token_schema, call->arena);
    if (!require_acls(s, call))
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
    c->access.reset_index = read_reset_index(s);
    ((struct object_list_reply *)call->reply)->objects = c->access.tokens;
    server_write(s, call, c, object_reply_stored);
}

/* --- changes --- */

static bool has_grants(const struct acl_token *t)
{
    return t->policies.n || t->roles.n;
}

/* A token whose last role was deleted can still be updated. */
static const char *validate_token(const struct server *s, const struct acl_token *t,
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
    if (t->expiration_time && (life < s->o->token_min_ttl || life > s->o->token_max_ttl)) {
        const bool is_short = life < s->o->token_min_ttl;
        cleanup_buf struct buf limit = {0};
        duration_format(&limit, is_short ? s->o->token_min_ttl : s->o->token_max_ttl);
        err_set(err, 0,
                "expiration time cannot be %s than %s in the future (acl.token_%s_expiration_ttl)",
                is_short ? "less" : "more", nonull(limit.p), is_short ? "min" : "max");
        return err->text;
    }
    return NULL;
}

static void *prepare_token(const struct object_upsert *u)
{
    struct server *s = u->server;
    struct rpc_call *call = u->call;
    const struct snap *snap = u->snap;
    struct acl_token *t = u->object;
    const struct acl_token *old = state_get_token(snap, &t->accessor_id);
    const struct acl_token *first = ((struct object_upsert_args *)call->args)->objects.items[0];
    struct err err;
    if (t->global != first->global) { /* The first token has determined the region. */
        rpc_fail(call, 400, "cannot upsert mixed global and non-global tokens");
        return NULL;
    }
    if (!old && !uuid_is_zero(&t->accessor_id) &&
        (uuid_is_zero(&t->secret_id) || streq(t->type, "management"))) {
        rpc_fail(call, 400, "cannot find token %s", UUID_Z(&t->accessor_id));
        return NULL;
    }
    if (uuid_is_zero(&t->accessor_id)) {
        env_uuid(s->env, &t->accessor_id);
        env_uuid(s->env, &t->secret_id);
    }
    if (old)
        token_drop_deleted_roles(snap, t, old);
    if (old) { /* These fields cannot change. */
        if (uuid_is_zero(&t->secret_id))
            t->secret_id = old->secret_id;
        t->create_time = old->create_time;
        /* Libraries that round a time do not mean to change it. */
        if (!t->expiration_time || t->expiration_time / NSEC_SEC == old->expiration_time / NSEC_SEC)
            t->expiration_time = old->expiration_time;
        t->expiration_ttl = t->expiration_ttl ?: old->expiration_ttl;
    } else {
        t->create_time = u->now;
        if (!t->expiration_time && t->expiration_ttl)
            t->expiration_time = u->now + t->expiration_ttl;
    }
    const char *why =
        validate_token(s, t, token_with_current_roles(call->arena, snap, old), u->now, &err);
    if (why)
        rpc_fail(call, 400, "token %zu invalid: %s", u->index, why);
    return why ? NULL : t;
}

/* --- reads --- */

static int present_token(struct server *s, struct rpc_call *call, const struct snap *snap,
                         enum object_op op, void **token)
{
    *token = token_with_current_roles(call->arena, snap, *token);
    return 0;
}

static int list_own_token(const struct snap *snap, struct arena *a, const struct acl_token *token,
                          struct strs *ret)
{
    return token ? strs_add(a, ret, nonull(arena_strdup(a, UUID_Z(&token->accessor_id)))) : 0;
}

const struct object_hooks token_hooks = {.prepare = prepare_token,
                                         .present = present_token,
                                         .list_readable = list_own_token,
                                         .hides_missing = true,
                                         .order = PAGE_BY_CREATION};

/* Reads the token whose secret is the request's argument, or else the caller's own token. */
static int read_token_by_secret(struct server *s, struct rpc_call *call, const struct snap *snap,
                                struct state_key *ret_key)
{
    const struct acl_token *t =
        call->method->args == &token_secret_args_schema
            ? state_get_token_by_secret(snap, &((const struct object_args *)call->args)->id)
            : server_token_of(s, snap, call);
    *ret_key = state_key_table(TABLE_ACL_TOKENS);
    ((struct object_reply *)call->reply)->object = token_with_current_roles(call->arena, snap, t);
    return 0;
}

static void handle_get_by_secret(void *server, struct rpc_call *call)
{
    if (require_acls(server, call))
        server_read(server, call, read_token_by_secret);
}

static const struct rpc_method methods[] = {
    {"ACL.Bootstrap", &acl_bootstrap_args_schema, &tokens_reply_schema,
     RPC_WRITE | RPC_GLOBAL | RPC_SECRETS, CAP_NONE, handle_bootstrap, ON(CLUSTER),
     .context = &(const struct object_context){&acl_token_kind, &token_hooks}},
    {"ACL.GetTokenSelf", &empty_args_schema, &token_reply_schema, RPC_READ | RPC_SECRETS,
     CAP_SIGNED_IN, handle_get_by_secret, ON(CLUSTER)},
    {"ACL.ResolveToken", &token_secret_args_schema, &token_reply_schema, RPC_READ | RPC_SECRETS,
     CAP_NONE, handle_get_by_secret, ON(CLUSTER)},
};
const struct rpc_endpoint token_endpoint = {methods, ARRAY_LEN(methods)};
