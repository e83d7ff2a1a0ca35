// SPDX-License-Identifier: Apache-2.0
/* Simulates users who create, change and delete a quota that namespaces share. Checks that usage
 * never grows beyond a limit, and that the stored usage is the sum over the live allocations. */
#include "rpc/messages_object.h"
#include "state/moves.h"
#include "tests/sim/server/world.h"

#define QUOTA "few"

static const char *const namespaces[] = {"default", "team"};

static void set_limits(struct world *w)
{
    struct rpc_call *call = world_call("Quota.UpsertQuotaSpecs");
    struct quota *q = model_new(&quota_schema, call->arena);
    struct quota_limit *l = model_new(&quota_limit_schema, call->arena);
    l->region_limit = model_new(&quota_resources_schema, call->arena);
    l->region = "global";
    for (int i = 0; i < QUOTA_DIMENSIONS; i++)
        l->region_limit->limit.of[i] =
            venv_roll(&w->v, 2) ? 0 : (int64_t)venv_roll(&w->v, i == QUOTA_CORES ? 6 : 5000);
    q->name = QUOTA;
    objs_add(call->arena, &q->limits, l);
    objs_add(call->arena, &((struct object_upsert_args *)call->args)->objects, q);
    world_send(w, call);
}

static void assign_quota(struct world *w, const char *ns, const char *quota)
{
    struct rpc_call *call = world_call("Namespace.UpsertNamespaces");
    struct namespace *n = model_new(&namespace_schema, call->arena);
    n->name = ns;
    n->quota = quota;
    objs_add(call->arena, &((struct object_upsert_args *)call->args)->objects, n);
    world_send(w, call);
}

void people_change_quota(struct world *w)
{
    uint64_t what = world_decide(w, "quota action", 8);
    if (what < 4) {
        set_limits(w);
    } else if (what < 7) {
        const char *ns = namespaces[venv_roll(&w->v, 2)];
        assign_quota(w, ns, venv_roll(&w->v, 3) ? QUOTA : NULL);
    } else {
        struct rpc_call *call = world_call("Quota.DeleteQuotaSpecs");
        strs_add(call->arena, &((struct object_keys_args *)call->args)->keys.names, QUOTA);
        world_send(w, call);
    }
}

void people_lift_quotas(struct world *w)
{
    struct snap *snap = state_pin(w->v.state);
    bool any = state_get_quota(snap, QUOTA);
    state_unpin(snap);
    for (size_t i = 0; any && i < ARRAY_LEN(namespaces); i++)
        assign_quota(w, namespaces[i], NULL);
}

static struct quota_use recount_usage(const struct snap *snap)
{
    struct quota_use sum = {{0}};
    struct state_iter it;
    const struct allocation *a;
    state_iter_all(&it, snap, TABLE_ALLOCS);
    while ((a = state_next(&it))) {
        const struct namespace *n = state_get_namespace(snap, a->ns);
        const struct task_group *g = job_find_group(a->job, a->task_group);
        if (alloc_terminal(a) || !n || !streq(n->quota, QUOTA))
            continue;
        struct capacity c = alloc_needs(a);
        sum.of[QUOTA_CPU] += c.cpu;
        sum.of[QUOTA_CORES] += group_cores(g);
        sum.of[QUOTA_MEMORY] += c.memory_mb;
        sum.of[QUOTA_MEMORY_MAX] += c.memory_mb;
        sum.of[QUOTA_DISK] += c.disk_mb;
    }
    return sum;
}

/* These reservations have the share of an instance that has no allocation. */
static struct uuids list_reserved_shares(struct world *w, const struct snap *snap)
{
    struct state_iter it;
    struct uuids ids = {0};
    state_iter_all(&it, snap, TABLE_RESERVATIONS);
    for (const struct reservation *r; (r = state_next(&it));)
        if (!r->replaces_running)
            uuids_add(w->arena, &ids, &r->id);
    return ids;
}

void check_quota_before(struct world *w, const struct snap *snap)
{
    w->quota_used = state_quota_used(snap, QUOTA);
    w->reserved_shares =
        state_get_quota(snap, QUOTA) ? list_reserved_shares(w, snap) : (struct uuids){0};
}

/* The same plan can stop another instance, whose reservation then holds a share. */
static bool has_used_reserved_share(struct world *w, const struct snap *snap)
{
    const struct uuids left = list_reserved_shares(w, snap);
    for (size_t i = 0; i < w->reserved_shares.n; i++)
        if (!uuids_has(left, &w->reserved_shares.items[i]))
            return true;
    return false;
}

void check_quota(struct world *w, const struct snap *snap, const struct command *c)
{
    const struct quota *q = state_get_quota(snap, QUOTA);
    const struct quota_resources *limits = q ? quota_limits(q, "global") : NULL;
    if (!q)
        return;
    struct quota_use used = state_quota_used(snap, QUOTA), sum = recount_usage(snap);
    bool moved = c->type == CMD_NAMESPACES || c->type == CMD_QUOTAS || c->type == CMD_RESTORE;
    /* An instance that has stopped for a move has kept its share. */
    moved |= c->type == CMD_PLAN && has_used_reserved_share(w, snap);
    for (int i = 0; i < QUOTA_DIMENSIONS; i++) {
        int64_t limit = limits ? limits->limit.of[i] : 0;
        if (used.of[i] != sum.of[i])
            world_fail(w, "%lld of quota dimension %d are used, counted %lld",
                       (long long)used.of[i], i, (long long)sum.of[i]);
        if (!moved && limit > 0 && used.of[i] > limit && used.of[i] > w->quota_used.of[i])
            world_fail(w, "a quota is exceeded: dimension %d, %lld of %lld", i,
                       (long long)used.of[i], (long long)limit);
    }
}
