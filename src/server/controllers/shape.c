// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/shape.h"

#include <openssl/sha.h>

#include "base/hash.h"
#include "sched/rules/distinct.h"

/* --- jobs whose own allocations decide where the next one fits --- */

static bool avoids_own_allocs(const struct job *j)
{
    OBJS_FOR (const struct task_group, g, j->task_groups)
        if (asks_distinct(j, g))
            return true;
    return false;
}

/* A replacement can use the resources, ports and quota of the allocation that it replaces. */
static bool may_be_replaced(const struct snap *snap, const struct allocation *x)
{
    const struct node *n = state_get_node(snap, &x->node_id);
    return x->desired_status != ALLOC_RUN || x->desired_transition ||
           x->client_status == ALLOC_UNKNOWN || !n || node_is_away(n);
}

static bool depends_on_history(const struct snap *snap, const struct job *j)
{
    struct state_iter it;
    state_claims_by_job(&it, snap, j->ns, j->id);
    if (state_next(&it))
        return true;
    const bool is_distinct = avoids_own_allocs(j);
    state_allocs_by_job(&it, snap, j->ns, j->id);
    for (const struct allocation *x; (x = state_next(&it));) {
        const struct task_group *g = job_find_group(j, x->task_group);
        if (x->job_version != j->version || x->job_create_index != j->create_index || !g ||
            g->volumes.n)
            return true;
        if (!alloc_client_terminal(x) && (is_distinct || may_be_replaced(snap, x)))
            return true;
    }
    return false;
}

/* --- the description that is hashed ---
 * These functions clear the fields that the placer ignores, so a new field counts by default. */

static void describe_task(struct task t, struct buf *out)
{
    t.config = (struct val){0};
    t.env = t.meta = (struct smap){0};
    t.services = t.templates = t.artifacts = t.scaling = (struct objs){0};
    model_encode(&task_schema, &t, out);
}

static void describe_group(struct task_group g, struct buf *out)
{
    buf_printf(out, "group of %zu", g.tasks.n);
    OBJS_FOR (const struct task, t, g.tasks)
        describe_task(*t, out);
    g.meta = (struct smap){0};
    g.tasks = g.services = (struct objs){0};
    g.scaling = NULL;
    g.work_index = g.tasks_index = 0;
    model_encode(&task_group_schema, &g, out);
}

static void describe_job(struct job j, struct buf *out)
{
    j.id = j.name = j.parent_id = j.idempotency_token = j.status_description = NULL;
    j.payload = (struct str){0};
    j.depends_on = (struct strs){0};
    j.meta = (struct smap){0};
    j.task_groups = (struct objs){0};
    j.version = j.create_index = j.modify_index = j.job_modify_index = j.follows_index = 0;
    j.submit_time = j.status = 0;
    model_encode(&job_schema, &j, out);
}

/* A sysbatch job waits for those nodes on which it has not run. The order does not matter. */
static void describe_served_nodes(const struct snap *snap, const struct job *j, struct buf *out)
{
    struct state_iter it;
    uint64_t sum = 0;
    state_allocs_by_job(&it, snap, j->ns, j->id);
    for (const struct allocation *x; (x = state_next(&it));) {
        const uint64_t outcome = 2 * (uint64_t)x->desired_status + (x->client_status == ALLOC_LOST);
        const uint64_t node = hash_bytes(&x->node_id, sizeof(x->node_id), outcome);
        sum += hash_bytes(x->task_group, strlen(x->task_group), node);
    }
    buf_printf(out, "nodes %llu", (unsigned long long)sum);
}

/* Returns false if the summary names no group that waits. */
static bool describe_needs(const struct snap *snap, const struct job *j, struct buf *out)
{
    const struct job_summary *summary = state_get_job_summary(snap, j->ns, j->id);
    bool waits = false;
    describe_job(*j, out);
    if (j->type == JOB_SYSBATCH)
        describe_served_nodes(snap, j, out);
    OBJS_FOR (const struct task_group, g, j->task_groups) {
        const struct group_summary *counts = summary ? omap_get(&summary->summary, g->name) : NULL;
        if (!counts || !counts->queued)
            continue;
        describe_group(*g, out);
        waits = true;
    }
    return waits;
}

struct shape shape_of(const struct snap *snap, const struct evaluation *blocked)
{
    const struct job *j = state_get_job(snap, blocked->ns, blocked->job_id);
    cleanup_buf struct buf text = {0};
    struct shape shape = {{0}};
    buf_printf(&text, "priority %lld", (long long)blocked->priority);
    /* The evaluation says nothing about a version that was registered while it ran. */
    const bool is_shared = j && j->type != JOB_SYSTEM &&
                           j->job_modify_index <= blocked->snapshot_index &&
                           !depends_on_history(snap, j) && describe_needs(snap, j, &text);
    if (!is_shared || text.failed || !SHA256((const uint8_t *)text.p, text.n, shape.digest))
        memcpy(shape.digest, &blocked->id, sizeof(blocked->id));
    return shape;
}
