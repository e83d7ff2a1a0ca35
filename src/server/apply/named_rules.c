// SPDX-License-Identifier: Apache-2.0
/* Jobs live in namespaces and node pools, so these go only when no job and nothing of one is left,
 * and quotas when no namespace has them. */
#include "acl/rules.h"
#include "server/apply/named.h"

static bool has_no_volumes(struct fsm_apply *f, const char *ns)
{
    struct state_iter it;
    const struct volume *v;
    state_iter_all(&it, f->snap, TABLE_VOLUMES);
    while ((v = state_next(&it)) && !streq(v->ns, ns))
        ;
    if (v)
        fsm_refuse(f, 409,
                   "namespace \"%s\" contains at least one host volume \"%s\". All volumes must be "
                   "deleted before it can be deleted",
                   ns, v->name);
    return !v;
}

static bool namespace_is_free(struct fsm_apply *f, const char *name)
{
    struct state_iter jobs, allocs;
    const struct job *j;
    const struct job_stats *s;
    const struct allocation *a;
    state_iter_id_prefix(&jobs, f->snap, TABLE_JOBS, name, NULL);
    while ((j = state_next(&jobs)))
        if (j->status != JOB_DEAD) {
            fsm_refuse(f, 409,
                       "namespace \"%s\" contains at least one non-terminal job \"%s\". All jobs "
                       "must be terminal in namespace before it can be deleted",
                       name, j->id);
            return false;
        }
    state_iter_id_prefix(&jobs, f->snap, TABLE_JOB_STATS, name, NULL);
    while ((s = state_next(&jobs))) {
        state_allocs_by_job(&allocs, f->snap, name, s->job_id);
        while ((a = state_next(&allocs)))
            if (!alloc_client_terminal(a)) {
                fsm_refuse(f, 409, "namespace \"%s\" has non-terminal allocations of job \"%s\"",
                           name, s->job_id);
                return false;
            }
    }
    return has_no_volumes(f, name);
}

/* A later namespace of the same name would inherit them. */
static bool has_no_variables(struct fsm_apply *f, const char *ns)
{
    struct state_iter it;
    state_iter_id_prefix(&it, f->snap, TABLE_VARIABLES, ns, NULL);
    const struct variable *v = state_next(&it);
    if (v)
        fsm_refuse(f, 409,
                   "namespace \"%s\" contains at least one variable \"%s\". All variables must be "
                   "deleted before it can be deleted",
                   ns, v->path);
    return !v;
}

static bool pool_is_free(struct fsm_apply *f, const char *name)
{
    struct state_iter it;
    const struct node *n;
    const struct job *j;
    state_iter_all(&it, f->snap, TABLE_NODES);
    while ((n = state_next(&it)))
        if (streq(n->node_pool, name)) {
            fsm_refuse(f, 409, "node pool \"%s\" has nodes", name);
            return false;
        }
    state_iter_all(&it, f->snap, TABLE_JOBS);
    while ((j = state_next(&it)))
        if (streq(j->node_pool, name) && j->status != JOB_DEAD) {
            fsm_refuse(f, 409, "node pool \"%s\" has non-terminal jobs", name);
            return false;
        }
    return true;
}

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

static const char *refusal_of_quota(const void *object)
{
    return quota_refusal(object);
}

static int complete_quota(struct arena *a, void *object)
{
    return quota_name_limits(a, object);
}

static bool quota_is_free(struct fsm_apply *f, const char *name)
{
    struct state_iter it;
    const struct namespace *n;
    state_iter_all(&it, f->snap, TABLE_NAMESPACES);
    while ((n = state_next(&it)))
        if (streq(n->quota, name)) {
            fsm_refuse(f, 409, "quota \"%s\" is that of namespace \"%s\"", name, n->name);
            return false;
        }
    return true;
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

const struct named_rules named_rules[STATE_TABLE_MAX] = {
    [TABLE_NAMESPACES] = {.punctuation = "-",
                          .fixed = {"default"},
                          .fixed_changes = true,
                          .fixed_stays = "can not delete default namespace",
                          .refusal = namespace_refusal,
                          .version = namespace_version,
                          .is_sound = namespace_is_sound,
                          .is_free = namespace_is_free,
                          .is_empty = has_no_variables},
    [TABLE_ACL_POLICIES] = {.punctuation = "-", .access = true, .refusal = policy_refusal},
    [TABLE_NODE_POOLS] = {.fixed = {"all", "default"}, .is_free = pool_is_free},
    [TABLE_QUOTAS] = {.refusal = refusal_of_quota,
                      .complete = complete_quota,
                      .is_free = quota_is_free},
};
