// SPDX-License-Identifier: Apache-2.0
#include "acl/rules.h"

#include <errno.h>
#include <stdio.h>

#include "base/name.h"
#include "base/text_file.h"
#include "hcl/hcl.h"

#define N(ID) (1ULL << (CAP_##ID % CAPS_PER_SCOPE))

struct policy_parser {
    struct arena *a;
    bool strict;
    struct acl_rules *rules;
    size_t cap;
    struct err *err;
};

/* --- shorthands and implied capabilities --- */

struct shorthand {
    const char *policy;
    uint64_t caps;
};

#define NS_READ                                                                                    \
    (N(LIST_JOBS) | N(PARSE_JOB) | N(READ_JOB) | N(CSI_LIST_VOLUME) | N(CSI_READ_VOLUME) |         \
     N(READ_JOB_SCALING) | N(LIST_SCALING_POLICIES) | N(READ_SCALING_POLICY) |                     \
     N(HOST_VOLUME_READ))
#define NS_WRITE                                                                                   \
    (NS_READ | N(SCALE_JOB) | N(SUBMIT_JOB) | N(DISPATCH_JOB) | N(READ_LOGS) | N(READ_FS) |        \
     N(ALLOC_EXEC) | N(ALLOC_LIFECYCLE) | N(CSI_MOUNT_VOLUME) | N(CSI_WRITE_VOLUME) |              \
     N(SUBMIT_RECOMMENDATION) | N(HOST_VOLUME_CREATE))
#define NS_SCALE                                                                                   \
    (N(LIST_SCALING_POLICIES) | N(READ_SCALING_POLICY) | N(READ_JOB_SCALING) | N(SCALE_JOB) |      \
     N(READ_JOB) | N(SUBMIT_RECOMMENDATION))

static const struct shorthand ns_policies[] = {
    {"read", NS_READ}, {"write", NS_WRITE}, {"scale", NS_SCALE}, {NULL, 0}};
static const struct shorthand pool_policies[] = {
    {"read", N(READ_NODE_POOL)},
    {"write", N(READ_NODE_POOL) | N(WRITE_NODE_POOL) | N(DELETE_NODE_POOL)},
    {"scale", 0},
    {NULL, 0}};
static const struct shorthand volume_policies[] = {
    {"read", N(MOUNT_READONLY)},
    {"write", N(MOUNT_READONLY) | N(MOUNT_READWRITE)},
    {"scale", 0},
    {NULL, 0}};

static const struct {
    uint64_t has, includes; /* `includes` is implied if all of `has` is granted. */
} included[] = {
    {N(SUBMIT_JOB), N(REGISTER_JOB) | N(DEREGISTER_JOB) | N(PURGE_JOB) | N(REVERT_JOB) |
                        N(STABLE_JOB) | N(PLAN_JOB) | N(EVALUATE_JOB) | N(TAG_JOB_VERSION) |
                        N(SCALE_JOB) | N(PARSE_JOB) | N(FORCE_PERIODIC_JOB) | N(GC_ALLOC) |
                        N(PAUSE_ALLOC) | N(FAIL_DEPLOYMENT) | N(PAUSE_DEPLOYMENT) |
                        N(PROMOTE_DEPLOYMENT) | N(UNBLOCK_DEPLOYMENT) | N(CANCEL_DEPLOYMENT) |
                        N(SET_ALLOC_HEALTH) | N(DELETE_SERVICE)},
    {N(PURGE_JOB), N(DEREGISTER_JOB)},
    {N(DISPATCH_JOB), N(FORCE_PERIODIC_JOB)},
    {N(READ_JOB), N(READ_JOB_SCALING) | N(READ_SERVICES)},
    {N(READ_JOB) | N(LIST_JOBS), N(LIST_SCALING_POLICIES) | N(READ_SCALING_POLICY)},
    {N(READ_FS), N(READ_LOGS)},
    {N(CSI_MOUNT_VOLUME), N(CSI_READ_VOLUME)},
    {N(CSI_READ_VOLUME), N(CSI_LIST_VOLUME)},
    {N(LIST_JOBS), N(CSI_LIST_VOLUME)},
    {N(READ_JOB), N(CSI_READ_VOLUME)},
    {N(HOST_VOLUME_WRITE), N(HOST_VOLUME_REGISTER) | N(HOST_VOLUME_CREATE) | N(HOST_VOLUME_DELETE)},
    {N(HOST_VOLUME_REGISTER), N(HOST_VOLUME_CREATE)},
    {N(HOST_VOLUME_CREATE), N(HOST_VOLUME_READ)},
};

static uint64_t with_implied(enum cap_scope about, uint64_t caps)
{
    if (about == CAP_SCOPE_VARIABLE && caps & N(READ_VARIABLE))
        return caps | N(LIST_VARIABLE);
    if (about == CAP_SCOPE_HOST_VOLUME && caps & N(MOUNT_READWRITE))
        return caps | N(MOUNT_READONLY);
    for (size_t i = 0; about == CAP_SCOPE_NAMESPACE && i < ARRAY_LEN(included); i++)
        if ((caps & included[i].has) == included[i].has)
            caps |= included[i].includes;
    return about == CAP_SCOPE_NAMESPACE && caps ? caps | N(ANY_IN_NAMESPACE) : caps;
}

/* --- values: HCL's blocks are lists of maps, JSON's may be a map --- */

static size_t value_count(struct val v)
{
    return v.type == VAL_LIST ? v.list.n : v.type != VAL_NULL;
}
static struct val value_at(struct val v, size_t i)
{
    return v.type == VAL_LIST ? v.list.items[i] : v;
}

static int policy_error(struct policy_parser *r, const char *where, const char *name,
                        const char *fmt, ...) printf_like(4, 5);
static int policy_error(struct policy_parser *r, const char *where, const char *name,
                        const char *fmt, ...)
{
    char text[256];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    return name ? err_set(r->err, -EINVAL, "%s \"%s\": %s", where, name, text)
                : err_set(r->err, -EINVAL, "%s: %s", where, text);
}

static int unknown_key(struct policy_parser *r, const char *where, const char *name, struct str key)
{
    return r->strict ? policy_error(r, where, name, "Invalid or duplicate policy keys: %s", key.p)
                     : 0;
}

static int append_rule(struct policy_parser *r, const struct acl_rule *rule)
{
    struct acl_rules *l = r->rules;
    if (l->n == r->cap) {
        size_t cap = r->cap ? r->cap * 2 : 8;
        struct acl_rule *items = arena_alloc(r->a, cap * sizeof(*items));
        if (!items)
            return -ENOMEM;
        if (l->n)
            memcpy(items, l->items, l->n * sizeof(*items));
        l->items = items;
        r->cap = cap;
    }
    l->items[l->n++] = *rule;
    return 0;
}

static int read_caps(struct policy_parser *r, const char *where, struct val v,
                     struct acl_rule *rule)
{
    for (size_t i = 0; i < value_count(v); i++) {
        struct val one = value_at(v, i);
        uint64_t bit = one.type == VAL_STR ? cap_find(rule->about, one.s) : 0;
        if (one.type == VAL_STR && str_eqz(one.s, "deny"))
            rule->deny = true;
        else if (!bit)
            return policy_error(r, where, rule->name, "invalid capability '%s'",
                                one.type == VAL_STR ? one.s.p : val_type_name(one));
        rule->caps |= bit;
    }
    return 0;
}

static int read_policy(struct policy_parser *r, const char *where, const struct shorthand *known,
                       struct val v, struct acl_rule *rule)
{
    if (v.type == VAL_STR && str_eqz(v.s, "deny"))
        rule->deny = true;
    else if (v.type != VAL_STR)
        return policy_error(r, where, rule->name, "policy is no text");
    else if (v.s.n) {
        while (known->policy && !str_eqz(v.s, known->policy))
            known++;
        if (!known->policy)
            return policy_error(r, where, rule->name, "invalid policy '%s'", v.s.p);
        rule->caps |= known->caps;
    }
    rule->policy = v.s.p;
    return 0;
}

/* --- variables { path "a/b" { capabilities = [...] } } --- */

static int read_path(struct policy_parser *r, const char *ns, struct str path, struct val body)
{
    struct acl_rule rule = {.about = CAP_SCOPE_VARIABLE, .name = ns, .path = path.p};
    if (!path.n || path.p[0] == '/')
        return policy_error(r, "namespace", ns,
                            "invalid variable path \"%s\": it is empty or starts with a '/'",
                            path.p);
    for (size_t i = 0; i < value_count(body); i++) {
        struct val one = value_at(body, i);
        for (size_t k = 0; one.type == VAL_MAP && k < one.map.n; k++) {
            const struct val_entry *e = &one.map.entries[k];
            int q = str_eqz(e->key, "capabilities") ? read_caps(r, "namespace", e->value, &rule)
                                                    : unknown_key(r, "namespace", ns, e->key);
            if (q < 0)
                return q;
        }
    }
    rule.written = rule.caps = with_implied(rule.about, rule.caps);
    return append_rule(r, &rule);
}

static int read_variables(struct policy_parser *r, const char *ns, struct val v)
{
    size_t paths = 0;
    for (size_t i = 0; i < value_count(v); i++) {
        const struct val *all = val_get(value_at(v, i), str_of("path"));
        for (size_t j = 0; all && j < value_count(*all); j++) {
            struct val one = value_at(*all, j);
            for (size_t k = 0; one.type == VAL_MAP && k < one.map.n; k++, paths++) {
                int q = read_path(r, ns, one.map.entries[k].key, one.map.entries[k].value);
                if (q < 0)
                    return q;
            }
        }
    }
    return paths ? 0 : policy_error(r, "namespace", ns, "variables has no path");
}

/* --- namespace "x" { ... }, node_pool, host_volume --- */

static const struct named_block {
    const char *name;
    enum cap_scope about;
    const struct shorthand *policies;
    const char *punctuation;
} named_blocks[] = {{"namespace", CAP_SCOPE_NAMESPACE, ns_policies, "-*"},
                    {"node_pool", CAP_SCOPE_NODE_POOL, pool_policies, "-_*"},
                    {"host_volume", CAP_SCOPE_HOST_VOLUME, volume_policies, "-*"}};

static int read_settings(struct policy_parser *r, const struct named_block *b, struct val body,
                         struct acl_rule *rule)
{
    for (size_t k = 0; body.type == VAL_MAP && k < body.map.n; k++) {
        const struct val_entry *e = &body.map.entries[k];
        int q;
        if (str_eqz(e->key, "policy"))
            q = read_policy(r, b->name, b->policies, e->value, rule);
        else if (str_eqz(e->key, "capabilities"))
            q = read_caps(r, b->name, e->value, rule);
        else if (str_eqz(e->key, "variables") && b->about == CAP_SCOPE_NAMESPACE)
            q = read_variables(r, rule->name, e->value);
        else
            q = unknown_key(r, b->name, rule->name, e->key);
        if (q < 0)
            return q;
    }
    return 0;
}

static int read_named_block(struct policy_parser *r, const struct named_block *b,
                            const struct val_entry *e)
{
    struct acl_rule rule = {.about = b->about, .name = e->key.p};
    int q = 0;
    if (!name_is_valid(e->key, b->punctuation) ||
        (e->value.type != VAL_MAP && e->value.type != VAL_LIST))
        return policy_error(r, b->name, e->key.p, "invalid name, or the name is missing");
    for (size_t i = 0; q == 0 && i < value_count(e->value); i++)
        q = read_settings(r, b, value_at(e->value, i), &rule);
    rule.written = rule.caps;
    rule.caps = with_implied(rule.about, rule.caps);
    return q < 0 ? q : append_rule(r, &rule);
}

static int read_named(struct policy_parser *r, const struct named_block *b, struct val v)
{
    for (size_t i = 0; i < value_count(v); i++) {
        struct val one = value_at(v, i);
        if (one.type != VAL_MAP || !one.map.n)
            return policy_error(r, b->name, NULL, "the name is missing");
        for (size_t k = 0; k < one.map.n; k++) {
            int q = read_named_block(r, b, &one.map.entries[k]);
            if (q < 0)
                return q;
        }
    }
    return 0;
}

/* --- agent { policy = "read" }, node, operator, quota, plugin --- */

#define OPERATOR_READ (N(OPERATOR_READ) | N(LICENSE_READ) | N(KEYRING_READ))
#define OPERATOR_WRITE                                                                             \
    (OPERATOR_READ | N(OPERATOR_WRITE) | N(SNAPSHOT_SAVE) | N(KEYRING_ROTATE) | N(KEYRING_DELETE))

static const struct area {
    const char *name;
    uint64_t list, read, write;
} areas[] = {
    {"agent", 0, N(AGENT_READ), N(AGENT_READ) | N(AGENT_WRITE)},
    {"node", 0, N(NODE_READ), N(NODE_READ) | N(NODE_WRITE)},
    {"operator", 0, OPERATOR_READ, OPERATOR_WRITE},
    {"quota", 0, N(QUOTA_READ), N(QUOTA_READ) | N(QUOTA_WRITE)},
    {"plugin", N(PLUGIN_LIST), N(PLUGIN_LIST) | N(PLUGIN_READ), N(PLUGIN_LIST) | N(PLUGIN_READ)},
    {"sentinel", 0, 0, 0}, /* Accepted, but Sentinel is not implemented. */
};

static int read_area(struct policy_parser *r, const struct area *area, struct val v)
{
    const struct shorthand policies[] = {{"read", area->read},
                                         {"write", area->write},
                                         {"scale", 0},
                                         {area->list ? "list" : NULL, area->list},
                                         {NULL, 0}};
    struct acl_rule rule = {.about = CAP_SCOPE_AREA};
    bool sentinel = !area->write;
    for (size_t i = 0; i < value_count(v); i++) {
        struct val one = value_at(v, i);
        if (one.type != VAL_MAP)
            return policy_error(r, area->name, NULL, "is a block: %s { policy = \"read\" }",
                                area->name);
        for (size_t k = 0; k < one.map.n; k++) {
            const struct val_entry *e = &one.map.entries[k];
            int q = 0;
            if (str_eqz(e->key, "policy"))
                q = read_policy(r, area->name, policies, e->value, &rule);
            else if (!str_eqz(e->key, "capabilities"))
                q = unknown_key(r, area->name, NULL, e->key);
            else if (!sentinel)
                q = read_caps(r, area->name, e->value, &rule);
            if (q < 0)
                return q;
        }
    }
    _Static_assert(ARRAY_LEN(areas) == ACL_AREAS, "each area has its place");
    rule.name = area->name;
    rule.written = rule.caps;
    r->rules->area_blocks[area - areas] = rule;
    r->rules->area |= rule.caps;
    r->rules->area_denied |= rule.deny ? area->write : 0;
    return 0;
}

/* --- the whole policy --- */

static int read_entry(struct policy_parser *r, const struct val_entry *e)
{
    for (size_t i = 0; i < ARRAY_LEN(named_blocks); i++)
        if (str_eqz(e->key, named_blocks[i].name))
            return read_named(r, &named_blocks[i], e->value);
    for (size_t i = 0; i < ARRAY_LEN(areas); i++)
        if (str_eqz(e->key, areas[i].name))
            return read_area(r, &areas[i], e->value);
    return unknown_key(r, "policy", NULL, e->key);
}

static int read_text(struct policy_parser *r, struct str text, struct val *ret)
{
    struct hcl_options none = {0};
    struct hcl_body *root;
    struct hcl_ctx *ctx;
    int q = text_is_json(text) ? hcl_parse_json(r->a, "policy", text, &root, r->err)
                               : hcl_parse_hcl1(r->a, "policy", text, &root, r->err);
    if (q < 0 || (q = hcl_load_variables(r->a, NULL, &none, &ctx, r->err)) < 0)
        return q;
    return hcl_body_value(ctx, root, ret, r->err);
}

int acl_parse(struct arena *a, struct str text, bool strict, struct acl_rules *ret, struct err *err)
{
    struct acl_rules rules = {0};
    struct policy_parser r = {.a = a, .strict = strict, .rules = &rules, .err = err};
    struct val all;
    int q = read_text(&r, text, &all);
    if (q == 0 && strict && val_has_nul(all))
        return err_set(err, -EINVAL, "the policy holds a NUL character");
    for (size_t i = 0; q == 0 && i < all.map.n; i++)
        q = read_entry(&r, &all.map.entries[i]);
    if (q == 0 && !all.map.n && text.n && strict) /* Nomad accepts only a text of no bytes. */
        return err_set(err, -EINVAL, "the policy is empty");
    if (q == 0)
        *ret = rules;
    return q;
}
