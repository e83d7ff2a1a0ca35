// SPDX-License-Identifier: Apache-2.0
/* Tokens and roles. What they point to is checked here, where nothing can come in between. */
#include "server/apply/fsm_parts.h"

static bool may_begin(struct fsm_apply *f)
{
    uint64_t done = state_acl_bootstrap_index(f->snap), reset = f->cmd->access.reset_index;
    if (!f->cmd->access.bootstrap || !done || reset == done)
        return true;
    if (reset)
        fsm_refuse(f, 400, "Invalid bootstrap reset index (specified %llu, reset index: %llu)",
                   (unsigned long long)reset, (unsigned long long)done);
    else
        fsm_refuse(f, 400, "ACL bootstrap already done (reset index: %llu)",
                   (unsigned long long)done);
    return false;
}

static bool token_is_good(struct fsm_apply *f, const struct acl_token *t)
{
    const struct acl_token *same = state_get_token_by_secret(f->snap, &t->secret_id);
    if (same && !uuid_eq(&same->accessor_id, &t->accessor_id)) {
        fsm_refuse(f, 400, "another token has this secret");
        return false;
    }
    for (size_t i = 0; !f->cmd->access.copied && i < t->roles.n; i++) {
        struct acl_link *l = t->roles.items[i];
        struct uuid id;
        const struct acl_role *r = !isempty(l->id) && uuid_parse(str_of(l->id), &id) == 0
                                       ? state_get_role(f->snap, &id)
                                       : state_get_role_by_name(f->snap, nonull(l->name));
        if (!r) {
            fsm_refuse(f, 400, "cannot find role %s", isempty(l->id) ? nonull(l->name) : l->id);
            return false;
        }
        l->id = arena_strdup(f->arena, UUID_Z(&r->id));
        l->name = r->name;
    }
    return true;
}

/* A policy can be deleted while roles name it, which must not prevent changes to those roles. */
static bool names_policy_already(struct fsm_apply *f, const struct acl_role *r, const char *policy)
{
    const struct acl_role *stored = f->cmd->version >= 6 ? state_get_role(f->snap, &r->id) : NULL;
    for (size_t i = 0; stored && i < stored->policies.n; i++)
        if (streq(((const struct acl_link *)stored->policies.items[i])->name, policy))
            return true;
    return false;
}

static bool role_is_good(struct fsm_apply *f, const struct acl_role *r)
{
    const struct acl_role *same = state_get_role_by_name(f->snap, r->name);
    if (same && !uuid_eq(&same->id, &r->id)) {
        fsm_refuse(f, 400, "role with name %s already exists", r->name);
        return false;
    }
    OBJS_FOR (const struct acl_link, l, r->policies)
        if (!f->cmd->access.copied && !names_policy_already(f, r, l->name) &&
            !state_get_named(f->snap, TABLE_ACL_POLICIES, nonull(l->name))) {
            fsm_refuse(f, 400, "cannot find policy %s", nonull(l->name));
            return false;
        }
    return true;
}

static bool is_there(struct fsm_apply *f)
{
    const struct uuids *tokens = &f->cmd->access.dead_tokens, *roles = &f->cmd->access.dead_roles;
    for (size_t i = 0; i < tokens->n; i++)
        if (!state_get_token(f->snap, &tokens->items[i])) {
            fsm_refuse(f, 400, "Cannot delete nonexistent tokens: %s", UUID_Z(&tokens->items[i]));
            return false;
        }
    for (size_t i = 0; i < roles->n; i++)
        if (!state_get_role(f->snap, &roles->items[i])) {
            fsm_refuse(f, 404, "ACL role not found");
            return false;
        }
    return true;
}

/* Secrets open, there is one default at most, and a rule has its method. */
static bool login_is_good(struct fsm_apply *f)
{
    struct state_iter it;
    const struct auth_method *other;
    OBJS_FOR (const struct auth_method, m, f->cmd->access.methods) {
        if (!fsm_has_key(f, m->sealed, &m->key_id))
            return false;
        state_iter_all(&it, f->snap, TABLE_AUTH_METHODS);
        while (m->is_default && !f->cmd->access.copied && (other = state_next(&it)))
            if (other->is_default && !streq(other->name, m->name)) {
                fsm_refuse(f, 400, "default method already exists: %s", other->name);
                return false;
            }
    }
    OBJS_FOR (const struct binding_rule, r, f->cmd->access.rules)
        if (!f->cmd->access.copied && !state_get_auth_method(f->snap, r->method)) {
            fsm_refuse(f, 400, "ACL auth method %s not found", r->method);
            return false;
        }
    for (size_t i = 0; i < f->cmd->access.dead_methods.n; i++)
        if (!state_get_auth_method(f->snap, f->cmd->access.dead_methods.items[i])) {
            fsm_refuse(f, 404, "ACL auth method not found");
            return false;
        }
    for (size_t i = 0; i < f->cmd->access.dead_rules.n; i++)
        if (!state_get_binding_rule(f->snap, &f->cmd->access.dead_rules.items[i])) {
            fsm_refuse(f, 404, "ACL binding rule not found");
            return false;
        }
    return true;
}

/* With its rules: a later method of that name would take them over. */
static void delete_method(struct fsm_apply *f, const char *name)
{
    struct state_iter it;
    const struct binding_rule *r;
    state_iter_all(&it, f->snap, TABLE_BINDING_RULES);
    while ((r = state_next(&it)))
        if (streq(r->method, name))
            state_delete_binding_rule(f->st, &r->id);
    state_delete_auth_method(f->st, name);
}

static void change_logins(struct fsm_apply *f)
{
    for (size_t i = 0; i < f->cmd->access.dead_rules.n; i++)
        state_delete_binding_rule(f->st, &f->cmd->access.dead_rules.items[i]);
    for (size_t i = 0; i < f->cmd->access.dead_methods.n; i++)
        delete_method(f, f->cmd->access.dead_methods.items[i]);
    OBJS_FOR (const struct auth_method, m, f->cmd->access.methods)
        state_upsert_auth_method(f->st, m);
    OBJS_FOR (const struct binding_rule, r, f->cmd->access.rules)
        state_upsert_binding_rule(f->st, r);
}

void fsm_access(struct fsm_apply *f)
{
    if (!may_begin(f) || !is_there(f) || !login_is_good(f))
        return;
    OBJS_FOR (const struct acl_token, t, f->cmd->access.tokens)
        if (!token_is_good(f, t))
            return;
    OBJS_FOR (const struct acl_role, r, f->cmd->access.roles)
        if (!role_is_good(f, r))
            return;
    for (size_t i = 0; i < f->cmd->access.dead_tokens.n; i++)
        state_delete_token(f->st, &f->cmd->access.dead_tokens.items[i]);
    for (size_t i = 0; i < f->cmd->access.dead_roles.n; i++)
        state_delete_role(f->st, &f->cmd->access.dead_roles.items[i]);
    OBJS_FOR (const struct acl_role, r, f->cmd->access.roles)
        state_upsert_role(f->st, r);
    OBJS_FOR (const struct acl_token, t, f->cmd->access.tokens)
        state_upsert_token(f->st, t);
    change_logins(f);
    if (f->cmd->access.bootstrap)
        state_note_bootstrap(f->st);
}

/* Where two use it at once, the log says who was first. */
void fsm_one_time_token(struct fsm_apply *f)
{
    const struct one_time_token *o = &f->cmd->one_time.token,
                                *stored = state_get_one_time_token(f->snap, &o->accessor_id);
    const struct acl_token *t = state_get_token(f->snap, &o->accessor_id);
    bool good = t && (!t->expiration_time || t->expiration_time > f->cmd->now);
    if (f->cmd->one_time.used)
        good = good && stored && uuid_eq(&stored->secret_id, &o->secret_id) &&
               stored->expires_at > f->cmd->now;
    if (!good)
        fsm_refuse(f, 403, "Permission denied");
    else if (f->cmd->one_time.used)
        state_delete_one_time_token(f->st, &o->accessor_id);
    else
        state_upsert_one_time_token(f->st, o);
}
