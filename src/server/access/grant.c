// SPDX-License-Identifier: Apache-2.0
#include "server/access/grant.h"

#include <errno.h>

#include "base/text.h"
#include "login/login.h"
#include "model/json.h"
#include "rpc/messages_login.h"
#include "server/query.h"
#include "server/server_internal.h"
#include "server/write.h"

static void reply_with_token(struct server *s, struct rpc_call *call, const struct fsm_result *res)
{
    struct login_reply *reply = call->reply;
    struct snap *snap = state_pin(s->state);
    const struct acl_token *t = state_get_token(snap, &reply->token->accessor_id);
    reply->token = (void *)(t ? t : reply->token);
    server_pin_reply(call, snap);
}

static int add_role(const struct snap *snap, struct arena *a, const char *name, struct acl_token *t)
{
    const struct acl_role *role = state_get_role_by_name(snap, name);
    struct acl_link *l = role ? arena_new_of(a, struct acl_link) : NULL;
    if (!role)
        return 0;
    if (!l || !(l->id = arena_strdup(a, UUID_Z(&role->id))))
        return -ENOMEM;
    return objs_add(a, &t->roles, l);
}

/* Adds those of the bound policies and roles that exist. */
static int fill_token(const struct snap *snap, struct arena *a, const struct login_binding *b,
                      struct acl_token *t)
{
    int r = 0;
    t->type = b->management ? "management" : "client";
    for (size_t i = 0; r == 0 && i < b->policies.n; i++)
        if (state_get_named(snap, TABLE_ACL_POLICIES, b->policies.items[i]))
            r = strs_add(a, &t->policies, b->policies.items[i]);
    for (size_t i = 0; r == 0 && i < b->roles.n; i++)
        r = add_role(snap, a, b->roles.items[i], t);
    return r;
}

static int list_binding_rules(const struct snap *snap, struct arena *a, struct objs *ret)
{
    struct state_iter it;
    const void *rule;
    int r = 0;
    state_iter_all(&it, snap, TABLE_BINDING_RULES);
    while (r == 0 && (rule = state_next(&it)))
        r = objs_add(a, ret, (void *)rule);
    return r;
}

static void log_claims(const struct auth_method *m, const struct login_claims *c)
{
    cleanup_buf struct buf b = {0};
    if (!m->config->verbose)
        return;
    model_json(&login_claims_schema, c, &b, 0);
    log_info("login", "method \"%s\" received these claims: %s", m->name, nonull(b.p));
}

/* Sets the token's type, roles, policies and name. Returns 0, -EINVAL with a message, or
 * -ENOMEM. */
static int build_token(struct server *s, struct arena *a, const struct auth_method *m,
                       const struct json_t *claims, struct acl_token *t, struct err *err)
{
    struct login_claims read;
    struct login_binding binding;
    struct objs rules = {0};
    cleanup_snap struct snap *snap = state_pin(s->state);
    int r = list_binding_rules(snap, a, &rules);
    if (r < 0 || (r = login_read_claims(a, m->config, claims, &read, err)) < 0)
        return r;
    log_claims(m, &read);
    if ((r = login_bind(a, &rules, m, &read, &binding, err)) < 0 ||
        (r = login_token_name(a, m, &read, &t->name, err)) < 0 ||
        (r = fill_token(snap, a, &binding, t)) < 0)
        return r;
    if (strlen(nonull(t->name)) > TOKEN_NAME_MAX &&
        !(t->name = text_shorten(a, t->name, TOKEN_NAME_MAX - strlen("..."))))
        return -ENOMEM;
    return binding.management || t->policies.n || t->roles.n
               ? 0
               : err_set(err, -EINVAL, "no role or policy bindings matched");
}

void grant_token(struct server *s, struct rpc_call *call, const struct auth_method *m,
                 const struct json_t *claims)
{
    struct acl_token *t = model_new(&acl_token_schema, call->arena);
    struct err err = {"out of memory"};
    int r = t ? build_token(s, call->arena, m, claims, t, &err) : -ENOMEM;
    if (r < 0) {
        log_info("login", "method \"%s\": %s", m->name, err.text);
        rpc_fail(call, r == -ENOMEM ? 503 : 400, "%s", err.text);
        return;
    }
    struct command *c = server_command(s, call, CMD_ACCESS);
    if (!c)
        return;
    env_uuid(s->env, &t->accessor_id);
    env_uuid(s->env, &t->secret_id);
    t->global = streq(m->locality, "global");
    t->create_time = c->now;
    t->expiration_ttl = m->max_ttl;
    t->expiration_time = c->now + m->max_ttl;
    if (objs_add(call->arena, &c->access.tokens, t) < 0) {
        rpc_fail(call, 503, "out of memory");
        return;
    }
    ((struct login_reply *)call->reply)->token = t;
    server_write(s, call, c, reply_with_token);
}
