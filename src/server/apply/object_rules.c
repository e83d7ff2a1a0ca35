// SPDX-License-Identifier: Apache-2.0
/* The rules that are special to a kind of named object. See references.c for its deletion. */
#include "acl/rules.h"
#include "server/apply/object_rules.h"

static const char *namespace_refusal(const void *object)
{
    const struct namespace_pools *p = ((const struct namespace *)object)->node_pools;
    return p && p->allowed.n && p->denied.n
               ? "invalid node pool configuration: node pools are either allowed or denied"
               : NULL;
}

static uint8_t namespace_version(const void *object)
{
    const struct namespace *n = object;
    const struct namespace_capabilities *c = n->capabilities;
    bool modes = c && (c->enabled_network_modes.n || c->disabled_network_modes.n);
    return modes || n->node_pools || !isempty(n->quota) ? 5 : 1;
}

static bool namespace_is_sound(struct fsm_apply *f, const void *object)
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

static const char *pool_refusal(const void *object)
{
    const nsec_t ttl = ((const struct node_pool *)object)->identity_ttl;
    return ttl && ttl < 30 * NSEC_SEC
               ? "node_identity_ttl must be at least 30s, because heartbeats renew the identity"
           : ttl > 87600 * NSEC_HOUR ? "node_identity_ttl must be at most 87600h"
                                     : NULL;
}

static uint8_t pool_version(const void *object)
{
    const nsec_t ttl = ((const struct node_pool *)object)->identity_ttl;
    return ttl && ttl != NODE_IDENTITY_TTL ? 6 : 1;
}

static int complete_pool(struct arena *a unused_arg, void *object)
{
    struct node_pool *p = object;
    p->identity_ttl = p->identity_ttl ?: NODE_IDENTITY_TTL;
    return 0;
}

static const char *refusal_of_quota(const void *object)
{
    return quota_refusal(object);
}

static int complete_quota(struct arena *a, void *object)
{
    return quota_name_limits(a, object);
}

static const char *policy_refusal(const void *object)
{
    static _Thread_local struct err err;
    const struct acl_policy *p = object;
    cleanup_arena struct arena *a = arena_new(0);
    struct acl_rules rules;
    if (!a)
        return "out of memory";
    return acl_parse(a, str_of(nonull(p->rules)), true, &rules, &err) < 0 ? err.text : NULL;
}

const struct object_rules object_rules[STATE_TABLE_MAX] = {
    [TABLE_NAMESPACES] = {.punctuation = "-",
                          .fixed = {"default"},
                          .fixed_changes = true,
                          .fixed_stays = "can not delete default namespace",
                          .refusal = namespace_refusal,
                          .version = namespace_version,
                          .is_sound = namespace_is_sound},
    [TABLE_ACL_POLICIES] = {.punctuation = "-", .access = true, .refusal = policy_refusal},
    [TABLE_NODE_POOLS] = {.fixed = {"all", "default"},
                          .refusal = pool_refusal,
                          .version = pool_version,
                          .complete = complete_pool},
    [TABLE_QUOTAS] = {.refusal = refusal_of_quota, .complete = complete_quota},
};
