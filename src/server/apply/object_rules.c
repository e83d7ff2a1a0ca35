// SPDX-License-Identifier: Apache-2.0
/* The rules that are special to a kind of stored object. See references.c for its deletion. */
#include "acl/rules.h"
#include "server/apply/object_rules.h"

static const char *validate_namespace(const void *object)
{
    const struct namespace_pools *p = ((const struct namespace *)object)->node_pools;
    return p && p->allowed.n && p->denied.n
               ? "invalid node pool configuration: node pools are either allowed or denied"
               : NULL;
}

static uint8_t namespace_min_format(const void *object)
{
    const struct namespace *n = object;
    const struct namespace_capabilities *c = n->capabilities;
    bool modes = c && (c->enabled_network_modes.n || c->disabled_network_modes.n);
    return modes || n->node_pools || !isempty(n->quota) ? 5 : 1;
}

static bool namespace_fits_state(struct fsm_apply *f, const void *object)
{
    const struct namespace *n = object;
    const char *pool = n->node_pools ? n->node_pools->preset : NULL;
    if (!isempty(n->quota) && !state_get_quota(f->snap, n->quota))
        fsm_refuse(f, 400, "namespace \"%s\" has nonexistent quota \"%s\"", n->name, n->quota);
    else if (!isempty(pool) && !state_get_node_pool(f->snap, pool))
        fsm_refuse(f, 400, "namespace \"%s\" has nonexistent default node pool \"%s\"", n->name,
                   pool);
    else
        return true;
    return false;
}

static const char *validate_pool(const void *object)
{
    const nsec_t ttl = ((const struct node_pool *)object)->identity_ttl;
    return ttl && ttl < 30 * NSEC_SEC
               ? "node_identity_ttl must be at least 30s, because heartbeats renew the identity"
           : ttl > 87600 * NSEC_HOUR ? "node_identity_ttl must be at most 87600h"
                                     : NULL;
}

static uint8_t pool_min_format(const void *object)
{
    const nsec_t ttl = ((const struct node_pool *)object)->identity_ttl;
    return ttl && ttl != NODE_IDENTITY_TTL ? 6 : 1;
}

static int set_pool_defaults(struct arena *a unused_arg, void *object)
{
    struct node_pool *p = object;
    p->identity_ttl = p->identity_ttl ?: NODE_IDENTITY_TTL;
    return 0;
}

static const char *validate_quota(const void *object)
{
    return quota_validate(object);
}

static int set_quota_defaults(struct arena *a, void *object)
{
    return quota_hash_limits(a, object);
}

static const char *validate_policy(const void *object)
{
    static _Thread_local struct err err;
    const struct acl_policy *p = object;
    cleanup_arena struct arena *a = arena_new(0);
    struct acl_rules rules;
    if (!a)
        return "out of memory";
    return acl_parse(a, str_of(nonull(p->rules)), true, &rules, &err) < 0 ? err.text : NULL;
}

static bool token_fits_state(struct fsm_apply *f, const void *object)
{
    const struct acl_token *t = object;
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

static bool role_fits_state(struct fsm_apply *f, const void *object)
{
    const struct acl_role *r = object;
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

/* The key of the method's secrets must exist, and only one method may be the default. */
static bool auth_method_fits_state(struct fsm_apply *f, const void *object)
{
    const struct auth_method *m = object, *other;
    struct state_iter it;
    if (!fsm_has_key(f, m->sealed, &m->key_id))
        return false;
    state_iter_all(&it, f->snap, TABLE_AUTH_METHODS);
    while (m->is_default && !f->cmd->access.copied && (other = state_next(&it)))
        if (other->is_default && !streq(other->name, m->name)) {
            fsm_refuse(f, 400, "default method already exists: %s", other->name);
            return false;
        }
    return true;
}

/* Otherwise a later auth method of the same name would inherit the rules. */
static void delete_binding_rules(struct fsm_apply *f, struct object_key method)
{
    struct state_iter it;
    state_iter_all(&it, f->snap, TABLE_BINDING_RULES);
    for (const struct binding_rule *r; (r = state_next(&it));)
        if (streq(r->method, method.name))
            state_delete_object(f->st, TABLE_BINDING_RULES, (struct object_key){.id = r->id});
}

static bool binding_rule_fits_state(struct fsm_apply *f, const void *object)
{
    const struct binding_rule *r = object;
    if (f->cmd->access.copied || state_get_auth_method(f->snap, r->method))
        return true;
    fsm_refuse(f, 400, "ACL auth method %s not found", r->method);
    return false;
}

const struct object_rules object_rules[STATE_TABLE_MAX] = {
    [TABLE_NAMESPACES] = {.punctuation = "-",
                          .builtin = {"default"},
                          .builtin_is_mutable = true,
                          .builtin_delete_error = "can not delete default namespace",
                          .validate = validate_namespace,
                          .min_format = namespace_min_format,
                          .fits_state = namespace_fits_state},
    [TABLE_ACL_POLICIES] = {.punctuation = "-", .validate = validate_policy},
    [TABLE_NODE_POOLS] = {.builtin = {"all", "default"},
                          .validate = validate_pool,
                          .min_format = pool_min_format,
                          .set_defaults = set_pool_defaults},
    [TABLE_QUOTAS] = {.validate = validate_quota, .set_defaults = set_quota_defaults},
    [TABLE_ACL_ROLES] = {.missing = {404, "ACL role not found"}, .fits_state = role_fits_state},
    [TABLE_ACL_TOKENS] = {.missing = {400, "Cannot delete nonexistent tokens: %s"},
                          .fits_state = token_fits_state},
    [TABLE_AUTH_METHODS] = {.missing = {404, "ACL auth method not found"},
                            .fits_state = auth_method_fits_state,
                            .on_delete = delete_binding_rules},
    [TABLE_BINDING_RULES] = {.missing = {404, "ACL binding rule not found"},
                             .fits_state = binding_rule_fits_state},
};

bool object_is_builtin(const struct object_kind *kind, struct object_key key)
{
    for (const char *const *name = object_rules[kind->table].builtin; *name; name++)
        if (streq(*name, key.name))
            return true;
    return false;
}
