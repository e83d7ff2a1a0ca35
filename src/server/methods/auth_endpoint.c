// SPDX-License-Identifier: Apache-2.0
/* ACL.*: auth methods, and the logins that go through them (server/login.h). */
#include <errno.h>

#include "login/login.h"
#include "login/oidc.h"
#include "rpc/gate.h"
#include "rpc/messages_login.h"
#include "server/await.h"
#include "server/login.h"
#include "server/login_secrets.h"
#include "server/methods/access_reads.h"
#include "server/server_parts.h"

/* --- secrets go in and do not come out --- */

/* Methods that return such a copy have RPC_SECRETS, or the encoder would drop the placeholders. */
static struct auth_method *without_secrets(struct arena *a, const struct auth_method *m)
{
    struct auth_method *copy = model_copy(&auth_method_schema, a, m);
    if (copy)
        login_hide(copy);
    return copy;
}

static void keep_secret(const char **secret, const char *old)
{
    if (isempty(*secret) || streq(*secret, LOGIN_HIDDEN))
        *secret = old;
}

/* Those of the same client at the same provider. */
static void keep_secrets(struct auth_config *c, const struct auth_config *old)
{
    struct client_key *k = c->assertion ? c->assertion->key : NULL;
    if (!streq(c->client_id, old->client_id) || !streq(c->discovery_url, old->discovery_url))
        return;
    keep_secret(&c->client_secret, old->client_secret);
    if (k && isempty(k->pem_file) && old->assertion && old->assertion->key)
        keep_secret(&k->pem, old->assertion->key->pem);
}

/* What is not said stays, and so does a secret that was read here and comes back. */
static void merge(struct auth_method *m, const struct auth_method *old)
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

/* --- changes --- */

static void show_stored(struct server *s, struct rpc_call *call, const struct fsm_result *res)
{
    const struct auth_methods_args *args = call->args;
    struct auth_methods_reply *reply = call->reply;
    cleanup_snap struct snap *snap = state_pin(s->state);
    OBJS_FOR (const struct auth_method, m, args->methods) {
        const struct auth_method *stored = state_get_auth_method(snap, m->name);
        struct auth_method *shown = stored ? without_secrets(call->arena, stored) : NULL;
        if (shown)
            objs_add(call->arena, &reply->methods, shown);
    }
}

static void handle_upsert(void *impl, struct rpc_call *call);

/* What is to be stored of a method that was sent. NULL: the call has failed, or begins anew. */
static struct auth_method *prepare(struct server *s, struct rpc_call *call, nsec_t now, size_t i)
{
    struct auth_method *m = ((const struct auth_methods_args *)call->args)->methods.items[i];
    struct arena *a = call->arena;
    struct err err, closed;
    cleanup_snap struct snap *snap = state_pin(s->state);
    const struct auth_method *stored = state_get_auth_method(snap, nonull(m->name));
    struct auth_method *old = stored ? model_copy(&auth_method_schema, a, stored) : NULL;
    if (stored && !old) {
        rpc_fail(call, 503, "out of memory");
        return NULL;
    }
    int r = old ? login_open(s->keys, snap, a, old, &closed) : 0;
    m->create_time = m->modify_time = now;
    if (old)
        merge(m, old);
    if (isempty(m->token_name))
        m->token_name = "${auth_method_type}-${auth_method_name}";
    if (r < 0 && login_has_secret(m, true)) { /* one that nobody knows would be lost for good */
        rpc_fail(call, 500, "%s. Give them anew to replace them", closed.text);
        return NULL;
    }
    if (login_check_method(m, s->o.token_min_ttl, s->o.token_max_ttl, &err) < 0) {
        rpc_fail(call, 400, "auth method %zu invalid: %s", i, err.text);
        return NULL;
    }
    struct auth_method *ready = model_copy(&auth_method_schema, a, m);
    r = ready && oidc_assertion_fill_defaults(a, ready->config) == 0
            ? login_seal(s->keys, snap, a, ready, &err)
            : err_set(&err, -ENOMEM, "out of memory");
    if (r == -ENOENT)
        server_await_root_key(s, call, handle_upsert);
    else if (r < 0)
        rpc_fail(call, r == -ENOMEM ? 503 : 500, "%s", err.text);
    return r < 0 ? NULL : ready;
}

static void handle_upsert(void *impl, struct rpc_call *call)
{
    struct server *s = impl;
    const struct auth_methods_args *args = call->args;
    struct command *c = access_is_on(s, call) ? server_command(s, call, CMD_ACCESS) : NULL;
    if (!c)
        return;
    if (!args->methods.n) {
        rpc_fail(call, 400, "must specify as least one auth method");
        return;
    }
    for (size_t i = 0; i < args->methods.n; i++) {
        struct auth_method *ready = prepare(s, call, c->now, i);
        if (!ready)
            return;
        if (objs_add(call->arena, &c->access.methods, ready) < 0) {
            rpc_fail(call, 503, "out of memory");
            return;
        }
    }
    server_write_derived(s, call, c, show_stored); /* its root key may be gone by then */
}

static void handle_delete(void *impl, struct rpc_call *call)
{
    const struct auth_names_args *args = call->args;
    struct command *c = access_is_on(impl, call) ? server_command(impl, call, CMD_ACCESS) : NULL;
    if (!c)
        return;
    c->access.dead_methods = args->names;
    server_write(impl, call, c, NULL);
}

/* --- reads --- */

static int read_list(struct server *s, struct rpc_call *call, const struct snap *snap,
                     struct state_key *ret_key)
{
    struct auth_methods_reply *reply = call->reply;
    struct state_iter it;
    const struct auth_method *m;
    *ret_key = state_key_table(TABLE_AUTH_METHODS);
    state_iter_all(&it, snap, TABLE_AUTH_METHODS);
    while ((m = state_next(&it)))
        if (has_prefix(m->name, nonull(rpc_common_of(call)->prefix)) &&
            objs_add(call->arena, &reply->methods, (void *)m) < 0)
            return read_error(call, 503, "out of memory");
    return read_page(call, &auth_method_stub_schema, PAGE_AS_READ, &reply->methods);
}

static int read_one(struct server *s, struct rpc_call *call, const struct snap *snap,
                    struct state_key *ret_key)
{
    const struct auth_name_args *args = call->args;
    struct auth_method_reply *reply = call->reply;
    const struct auth_method *m = state_get_auth_method(snap, nonull(args->name));
    *ret_key = state_key_table(TABLE_AUTH_METHODS);
    if (m && !(reply->method = without_secrets(call->arena, m)))
        return read_error(call, 503, "out of memory");
    return 0;
}

/* For the servers of other regions, which sign people in themselves: with secrets. */
static int read_set(struct server *s, struct rpc_call *call, const struct snap *snap,
                    struct state_key *ret_key)
{
    const struct auth_names_args *args = call->args;
    struct login_map_reply *reply = call->reply;
    *ret_key = state_key_table(TABLE_AUTH_METHODS);
    for (size_t i = 0; i < args->names.n; i++) {
        const struct auth_method *m = state_get_auth_method(snap, args->names.items[i]);
        struct auth_method *open = m ? model_copy(&auth_method_schema, call->arena, m) : NULL;
        struct err err;
        if (m && (!open || omap_set(call->arena, &reply->items, m->name, open) < 0))
            return read_error(call, 503, "out of memory");
        if (open && login_open(s->keys, snap, call->arena, open, &err) < 0)
            return read_error(call, 500, "%s", err.text);
    }
    return 0;
}

ACCESS_READER(read_list)
ACCESS_READER(read_set)
ACCESS_READER(read_one)

/* Who signs in has no token yet, and has to learn which methods there are. */
const struct rpc_method auth_methods[] = {
    {"ACL.UpsertAuthMethods", &auth_methods_args_schema, &auth_methods_reply_schema,
     RPC_WRITE | RPC_GLOBAL | RPC_SECRETS, CAP_MANAGEMENT, handle_upsert, ON(CLUSTER)},
    {"ACL.DeleteAuthMethods", &auth_names_args_schema, &index_reply_schema, RPC_WRITE | RPC_GLOBAL,
     CAP_MANAGEMENT, handle_delete, ON(CLUSTER)},
    {"ACL.ListAuthMethods", &empty_args_schema, &auth_method_list_reply_schema, READ_FLAGS,
     CAP_NONE, handle_read_list, ON(CLUSTER)},
    {"ACL.GetAuthMethod", &auth_name_args_schema, &auth_method_reply_schema,
     READ_FLAGS | RPC_SECRETS, CAP_MANAGEMENT, handle_read_one, ON(CLUSTER)},
    {"ACL.GetAuthMethods", &auth_method_set_args_schema, &auth_method_map_reply_schema,
     READ_FLAGS | RPC_SECRETS, CAP_MANAGEMENT, handle_read_set, ON(CLUSTER)},
    {"ACL.Login", &login_args_schema, &login_reply_schema, RPC_WRITE | RPC_SECRETS, CAP_NONE,
     login_with_token, ON(CLUSTER)},
    {"ACL.OIDCAuthURL", &auth_url_args_schema, &auth_url_reply_schema, RPC_WRITE, CAP_NONE,
     login_begin, ON(CLUSTER)},
    {"ACL.OIDCCompleteAuth", &complete_auth_args_schema, &login_reply_schema,
     RPC_WRITE | RPC_SECRETS, CAP_NONE, login_complete, ON(CLUSTER)},
};
const size_t n_auth_methods = ARRAY_LEN(auth_methods);
