// SPDX-License-Identifier: Apache-2.0
/* The parts of the RPC methods that are specific to auth methods and binding rules, and the method
 * table for logins (server/access/login.h). */
#include <errno.h>

#include "login/login.h"
#include "login/oidc.h"
#include "rpc/messages_login.h"
#include "server/access/login.h"
#include "server/access/login_secrets.h"
#include "server/await.h"
#include "server/methods/object_endpoint.h"

/* --- auth methods --- */

/* Secrets are replaced by placeholders, except for the servers of other regions, which read with
 * OBJECT_GET_MANY and perform logins themselves. A list has no field with a secret. */
static int present_method(struct server *s, struct rpc_call *call, const struct snap *snap,
                          enum object_op op, void **method)
{
    struct err err;
    if (op == OBJECT_LIST)
        return 0;
    if (!(*method = model_copy(&auth_method_schema, call->arena, *method)))
        return read_error(call, 503, "out of memory");
    if (op != OBJECT_GET_MANY)
        login_redact(*method);
    else if (login_decrypt(s->keys, snap, call->arena, *method, &err) < 0)
        return read_error(call, 500, "%s", err.text);
    return 0;
}

static void keep_secret(const char **secret, const char *old)
{
    if (isempty(*secret) || streq(*secret, LOGIN_REDACTED))
        *secret = old;
}

/* Stored secrets are kept only for the same client at the same provider. */
static void keep_secrets(struct auth_config *c, const struct auth_config *old)
{
    struct client_key *k = c->assertion ? c->assertion->key : NULL;
    if (!streq(c->client_id, old->client_id) || !streq(c->discovery_url, old->discovery_url))
        return;
    keep_secret(&c->client_secret, old->client_secret);
    if (k && isempty(k->pem_file) && old->assertion && old->assertion->key)
        keep_secret(&k->pem, old->assertion->key->pem);
}

/* Omitted fields and redacted secrets keep their stored values. */
static void merge_method(struct auth_method *m, const struct auth_method *old)
{
    if (isempty(m->type))
        m->type = old->type;
    if (isempty(m->locality))
        m->locality = old->locality;
    if (isempty(m->token_name))
        m->token_name = old->token_name;
    if (!m->max_ttl)
        m->max_ttl = old->max_ttl;
    if (!m->config)
        m->config = old->config;
    if (m->config && old->config)
        keep_secrets(m->config, old->config);
    m->create_time = old->create_time;
}

static void *prepare_method(const struct object_upsert *u)
{
    struct server *s = u->server;
    struct rpc_call *call = u->call;
    const struct snap *snap = u->snap;
    struct auth_method *m = u->object;
    struct arena *a = call->arena;
    struct err err, decrypt_err;
    const struct auth_method *stored = state_get_auth_method(snap, nonull(m->name));
    struct auth_method *old = stored ? model_copy(&auth_method_schema, a, stored) : NULL;
    if (stored && !old) {
        rpc_fail(call, 503, "out of memory");
        return NULL;
    }
    int r = old ? login_decrypt(s->keys, snap, a, old, &decrypt_err) : 0;
    m->create_time = m->modify_time = u->now;
    if (old)
        merge_method(m, old);
    if (isempty(m->token_name))
        m->token_name = "${auth_method_type}-${auth_method_name}";
    if (r < 0 && login_has_secret(m, true)) { /* The undecryptable secret would be lost. */
        rpc_fail(call, 500, "%s. Give them again to replace them", decrypt_err.text);
        return NULL;
    }
    if (login_check_method(m, s->o->token_min_ttl, s->o->token_max_ttl, &err) < 0) {
        rpc_fail(call, 400, "auth method %zu invalid: %s", u->index, err.text);
        return NULL;
    }
    struct auth_method *ready = model_copy(&auth_method_schema, a, m);
    r = ready && oidc_assertion_fill_defaults(a, ready->config) == 0
            ? login_encrypt(s->keys, snap, a, ready, &err)
            : err_set(&err, -ENOMEM, "out of memory");
    if (r == -ENOENT)
        server_await_root_key(s, call, object_handle_upsert);
    else if (r < 0)
        rpc_fail(call, r == -ENOMEM ? 503 : 500, "%s", err.text);
    return r < 0 ? NULL : ready;
}

/* The write is derived, because its root key may be removed before the entry is applied. */
const struct object_hooks auth_method_hooks = {.prepare = prepare_method,
                                               .present = present_method,
                                               .watches_table = true,
                                               .is_derived = true};

/* --- binding rules --- */

/* Fills in the fields that an update leaves empty. Returns false after failing the call. */
static bool merge_rule(struct rpc_call *call, const struct snap *snap, struct binding_rule *r)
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
        return true;
    }
    return false;
}

static void *prepare_rule(const struct object_upsert *u)
{
    struct binding_rule *r = u->object;
    struct err err;
    r->create_time = r->modify_time = u->now;
    if (uuid_is_zero(&r->id))
        env_uuid(u->server->env, &r->id);
    else if (!merge_rule(u->call, u->snap, r))
        return NULL;
    if (login_check_rule(r, &err) >= 0)
        return r;
    rpc_fail(u->call, 400, "binding rule %zu invalid: %s", u->index, err.text);
    return NULL;
}

const struct object_hooks binding_rule_hooks = {.prepare = prepare_rule};

/* These need no capability, because a user who logs in has no token yet. */
static const struct rpc_method methods[] = {
    {"ACL.Login", &login_args_schema, &login_reply_schema, RPC_WRITE | RPC_SECRETS, CAP_NONE,
     login_with_token, ON(CLUSTER)},
    {"ACL.OIDCAuthURL", &auth_url_args_schema, &auth_url_reply_schema, RPC_WRITE, CAP_NONE,
     login_begin, ON(CLUSTER)},
    {"ACL.OIDCCompleteAuth", &complete_auth_args_schema, &login_reply_schema,
     RPC_WRITE | RPC_SECRETS, CAP_NONE, login_complete, ON(CLUSTER)},
};
const struct rpc_endpoint auth_endpoint = {methods, ARRAY_LEN(methods)};
