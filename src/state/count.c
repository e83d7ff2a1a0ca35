// SPDX-License-Identifier: Apache-2.0
/* What is counted from allocations and evaluations as they come, change and go. Node usage and job
 * statistics are pure sums (tests recount them); job summaries and deployments follow Nomad: ended
 * allocations stay counted when they are deleted. */
#include <errno.h>

#include "model/launch.h"
#include "model/migration.h"
#include "model/rebalance.h"
#include "model/resize.h"
#include "state/job_waits.h"
#include "state/state_impl.h"
#include "model/job_wait.h"
#include "model/instance.h"

static struct node_usage usage_of(const struct allocation *a)
{
    struct node_usage u = {0};
    if (!a || !alloc_holds_resources(a) || uuid_is_zero(&a->node_id))
        return u;
    struct capacity c = alloc_usage(a->resources);
    u.node_id = a->node_id;
    u.cpu = c.cpu;
    u.memory_mb = c.memory_mb;
    u.disk_mb = c.disk_mb;
    u.allocs = 1;
    if (alloc_terminal(a))
        return u;
    u.live_cpu = u.cpu;
    u.live_memory_mb = u.memory_mb;
    u.live_disk_mb = u.disk_mb;
    u.live_allocs = 1;
    return u;
}

static void add_usage(struct state *st, const struct node_usage *u, int sign)
{
    if (!u->allocs)
        return;
    struct key k = key_of_uuid(&u->node_id);
    struct node_usage *sum = own_data(st, TABLE_NODE_USAGE, &k);
    if (!sum) {
        struct node_usage first = {.node_id = u->node_id};
        struct record *r = record_new(st->scratch, &node_usage_schema, &first);
        sum = r->data;
        must(put_record(st, TABLE_NODE_USAGE, r), "counting usage");
    }
    sum->cpu += sign * u->cpu;
    sum->memory_mb += sign * u->memory_mb;
    sum->disk_mb += sign * u->disk_mb;
    sum->allocs += sign * u->allocs;
    sum->live_cpu += sign * u->live_cpu;
    sum->live_memory_mb += sign * u->live_memory_mb;
    sum->live_disk_mb += sign * u->live_disk_mb;
    sum->live_allocs += sign * u->live_allocs;
    if (!sum->allocs)
        delete_plain(st, TABLE_NODE_USAGE, &k);
}

static void add_stats(struct state *st, const char *ns, const char *job_id,
                      const struct job_stats *delta)
{
    struct key k = key_of_id(ns, job_id);
    struct job_stats *sum = own_data(st, TABLE_JOB_STATS, &k);
    if (!sum) {
        struct job_stats first = {.ns = ns, .job_id = job_id};
        struct record *r = record_new(st->scratch, &job_stats_schema, &first);
        sum = r->data;
        must(put_record(st, TABLE_JOB_STATS, r), "counting a job");
    }
    sum->allocs += delta->allocs;
    sum->live_allocs += delta->live_allocs;
    sum->migrating += delta->migrating;
    sum->rebalancing += delta->rebalancing;
    sum->job_versions += delta->job_versions;
    sum->job_create_indexes += delta->job_create_indexes;
    sum->evals += delta->evals;
    sum->live_evals += delta->live_evals;
    if (!sum->allocs && !sum->evals)
        delete_plain(st, TABLE_JOB_STATS, &k);
}

static void add_to_delta(struct job_stats *delta, const struct allocation *a, int64_t sign)
{
    delta->allocs += a ? sign : 0;
    if (!a || alloc_terminal(a))
        return;
    delta->live_allocs += sign;
    delta->migrating += (uint64_t)sign * alloc_should_migrate(a);
    delta->rebalancing += (uint64_t)sign * (alloc_rebalance_target(a) != NULL);
    delta->job_versions += (uint64_t)sign * a->job_version;
    delta->job_create_indexes += (uint64_t)sign * a->job_create_index;
}

/* No allocation is newer than its job, so the sums are reached only if none is older. */
bool state_has_outgoing_allocs(const struct snap *v, const struct job *j)
{
    const struct job_stats *s = state_get_job_stats(v, j->ns, j->id);
    return s && (s->migrating || s->job_versions != (uint64_t)s->live_allocs * j->version ||
                 s->job_create_indexes != (uint64_t)s->live_allocs * j->create_index);
}

void count_alloc(struct state *st, const struct allocation *old, const struct allocation *now)
{
    struct node_usage was = usage_of(old), is = usage_of(now);
    if (memcmp(&was, &is, sizeof(was)) != 0) {
        add_usage(st, &is, 1);
        add_usage(st, &was, -1);
    }
    count_quota(st, old, now);
    const struct allocation *any = now ? now : old;
    struct job_stats delta = {0};
    add_to_delta(&delta, now, 1);
    add_to_delta(&delta, old, -1);
    if (!all_zero(&delta, sizeof(delta)))
        add_stats(st, any->ns, any->job_id, &delta);
}

void count_eval(struct state *st, const struct evaluation *old, const struct evaluation *now)
{
    const struct evaluation *any = now ? now : old;
    struct job_stats delta = {
        .evals = !!now - !!old,
        .live_evals = (now && !eval_terminal(now)) - (old && !eval_terminal(old)),
    };
    if (delta.evals || delta.live_evals)
        add_stats(st, any->ns, any->job_id, &delta);
}

/* --- job summaries --- */
static struct job_summary *own_summary(struct state *st, const char *ns, const char *id,
                                       struct record **ret_record)
{
    struct key k = key_of_id(ns, id);
    struct record *r = own_record(st, TABLE_JOB_SUMMARIES, &k);
    if (!r)
        return NULL;
    struct job_summary *s = r->data;
    s->modify_index = txn_index(st);
    if (ret_record)
        *ret_record = r;
    return s;
}

/* A summary keeps the groups that its job no longer has, until there are too many. */
static void forget_removed_groups(struct omap *summary, const struct job *j)
{
    enum { REMOVED_MAX = 1000 };
    cleanup_map struct map current = {0};
    size_t kept = 0;
    if (summary->n <= j->task_groups.n + REMOVED_MAX)
        return;
    OBJS_FOR (struct task_group, g, j->task_groups)
        must(map_put(&current, str_of(nonull(g->name)), g, NULL), "pruning a job summary");
    for (size_t i = 0; i < summary->n; i++) {
        const struct group_summary *g = summary->items[i].value;
        if (g->starting || g->running || g->unknown ||
            map_get(&current, str_of(summary->items[i].key)))
            summary->items[kept++] = summary->items[i];
    }
    summary->n = kept;
}

void summarise_job(struct state *st, const struct job *j)
{
    struct key k = key_of_id(j->ns, j->id);
    const struct job_summary *old = table_data(state_txn(st), TABLE_JOB_SUMMARIES, &k);
    if (!old) {
        struct children_summary none = {0};
        struct job_summary s = {.job_id = j->id, .ns = j->ns, .children = &none};
        must(upsert_plain(st, TABLE_JOB_SUMMARIES, &k, &s), "creating a job summary");
    }
    const struct omap known = old ? old->summary : (struct omap){0};
    struct record *r = NULL;
    struct job_summary *s = NULL;
    OBJS_FOR (const struct task_group, g, j->task_groups) {
        if (omap_get(&known, g->name))
            continue;
        s = s ? s : own_summary(st, j->ns, j->id, &r);
        void *counts = arena_alloc(r->arena, sizeof(struct group_summary));
        const char *name = arena_strdup(r->arena, g->name);
        if (!counts || !name || omap_push(r->arena, &s->summary, name, counts) < 0)
            must(-ENOMEM, "extending a job summary");
    }
    if (s)
        forget_removed_groups(&s->summary, j);
    if (s && map_sort(r->arena, &s->summary) < 0)
        must(-ENOMEM, "extending a job summary");
}

static int64_t *child_counter(struct children_summary *c, int status)
{
    return status == JOB_PENDING   ? &c->pending
           : status == JOB_RUNNING ? &c->running
           : status == JOB_DEAD    ? &c->dead
                                   : NULL;
}

/* Before format 6, a run also counted for a later job with the ID of its purged parent. */
static bool counts_for_parent(const struct state *st, const struct job *child)
{
    const struct snap *txn = state_txn(st);
    return snap_entry_version(txn) >= 6 ? state_parent_of(txn, child) != NULL
                                        : !isempty(child->parent_id);
}

void summarise_child(struct state *st, const struct job *child, int from, int to)
{
    if (!counts_for_parent(st, child))
        return;
    struct job_summary *s = own_summary(st, child->ns, child->parent_id, NULL);
    if (!s || !s->children)
        return;
    int64_t *minus = child_counter(s->children, from), *plus = child_counter(s->children, to);
    if (minus)
        --*minus;
    if (plus)
        ++*plus;
}

struct run_record *state_change_runs(struct state *st, const char *ns, const char *id)
{
    struct record *r;
    struct job_summary *s = own_summary(st, ns, id, &r);
    if (s && !s->runs && !(s->runs = arena_new_of(r->arena, struct run_record)))
        must(-ENOMEM, "extending a job summary");
    return s ? s->runs : NULL;
}

void summarise_run(struct state *st, const struct job *child)
{
    const struct job_summary *old = state_get_job_summary(state_txn(st), child->ns, child->id);
    if (!old || isempty(child->parent_id) || job_is_template(child) || old->outcome == RUN_COMPLETE)
        return;
    const enum run_outcome o = state_outcome_for_log(state_txn(st), child);
    if (o == RUN_OPEN && snap_entry_version(state_txn(st)) >= INSTANCE_FORMAT)
        return;
    if (old->outcome != RUN_OPEN &&
        o != RUN_COMPLETE) /* a look at a dead job is no second failure */
        return;
    own_summary(st, child->ns, child->id, NULL)->outcome = (int32_t)o;
    struct run_record *runs =
        counts_for_parent(st, child) ? state_change_runs(st, child->ns, child->parent_id) : NULL;
    if (runs && o == RUN_COMPLETE) {
        runs->succeeded++;
        runs->last_success = MAX(runs->last_success, child->submit_time);
    } else if (runs) {
        runs->failed++;
        runs->last_failure = MAX(runs->last_failure, child->submit_time);
    }
}

static int64_t *client_counter(struct group_summary *g, int32_t status)
{
    switch ((enum alloc_client)status) {
    case ALLOC_PENDING:
        return &g->starting;
    case ALLOC_RUNNING:
        return &g->running;
    case ALLOC_COMPLETE:
        return &g->complete;
    case ALLOC_FAILED:
        return &g->failed;
    case ALLOC_LOST:
        return &g->lost;
    case ALLOC_UNKNOWN:
        return &g->unknown;
    default:
        return NULL;
    }
}

/* What ended stays counted under how it ended, when it changes again or is deleted. */
static bool leaves_its_counter(const struct allocation *old, const struct allocation *now)
{
    if (!old || alloc_has_reported_end(old))
        return false;
    return now || old->client_status != ALLOC_LOST;
}

void summarise_alloc(struct state *st, const struct allocation *old, const struct allocation *now)
{
    const struct allocation *any = now ? now : old;
    /* Taken over from a deleted job of the same name, whose summary is gone: it is new here. */
    if (old && now && old->job_create_index != now->job_create_index)
        old = NULL;
    if (old && now && old->client_status == now->client_status)
        return;
    const struct job_summary *s = state_get_job_summary(state_txn(st), any->ns, any->job_id);
    /* Another job of the same name may have taken the place of the allocation's. */
    if (!s || s->create_index != any->job_create_index || !omap_get(&s->summary, any->task_group))
        return;
    struct job_summary *own = own_summary(st, any->ns, any->job_id, NULL);
    struct group_summary *g = omap_get(&own->summary, any->task_group);
    int64_t *plus = now ? client_counter(g, now->client_status) : NULL;
    int64_t *minus = old ? client_counter(g, old->client_status) : NULL;
    if (plus)
        ++*plus;
    if (minus && leaves_its_counter(old, now) && *minus > 0)
        --*minus;
    if (!old && now->client_status == ALLOC_PENDING && g->queued > 0)
        g->queued--;
}

static void recount_groups(struct state *st, const struct job *j, struct job_summary *s)
{
    struct state_iter it;
    const struct allocation *a;
    for (size_t i = 0; i < s->summary.n; i++) {
        struct group_summary *g = s->summary.items[i].value;
        *g = (struct group_summary){.queued = g->queued};
    }
    state_allocs_by_job(&it, state_txn(st), j->ns, j->id);
    while ((a = state_next(&it))) {
        struct group_summary *g = omap_get(&s->summary, a->task_group);
        int64_t *n = g ? client_counter(g, a->client_status) : NULL;
        if (n && a->job_create_index == j->create_index)
            ++*n;
    }
}

void state_recount_summaries(struct state *st)
{
    struct state_iter it;
    const struct job *j;
    state_iter_all(&it, state_txn(st), TABLE_JOBS);
    while ((j = state_next(&it))) {
        struct job_summary *s = own_summary(st, j->ns, j->id, NULL);
        if (s)
            recount_groups(st, j, s);
        if (s && s->children)
            *s->children = (struct children_summary){0};
    }
    state_iter_all(&it, state_txn(st), TABLE_JOBS);
    while ((j = state_next(&it)))
        summarise_child(st, j, -1, j->status);
}

void summarise_eval(struct state *st, const struct evaluation *e)
{
    const struct job_summary *s = state_get_job_summary(state_txn(st), e->ns, e->job_id);
    for (size_t i = 0; s && i < e->queued_allocations.n; i++) {
        const struct ikv *q = &e->queued_allocations.items[i];
        const struct group_summary *g = omap_get(&s->summary, q->key);
        if (!g || g->queued == q->value)
            continue;
        struct job_summary *own = own_summary(st, e->ns, e->job_id, NULL);
        ((struct group_summary *)omap_get(&own->summary, q->key))->queued = q->value;
        s = own;
    }
}
