// SPDX-License-Identifier: Apache-2.0
/* Figures for /v1/metrics, named as Nomad's. What the loop counts is copied a few times a second;
 * the rest is counted from the state on the caller's thread. */
#include "diagnosis/diagnosis.h"
#include "server/blocked_metrics.h"
#include "server/cluster.h"
#include "server/metrics.h"
#include "server/controllers/heartbeat.h"
#include "server/controllers/scheduling.h"
#include "server/query.h"
#include "server/regions/replicate.h"
#include "server/server_internal.h"
#include "server/snapshot_schedule.h"

/* What only the loop can count. */
struct server_figures {
    struct scheduling_stats scheduling;
    struct raft_host_stats raft;
    struct replication_stats replication[OBJECT_KINDS_MAX];
    struct cluster_health health; /* It is zero unless this server leads. */
    size_t nodes;
    bool leader, has_leader;
};

struct metrics_copy {
    pthread_mutex_t lock;
    struct server_figures figures;
};

struct metrics_copy *metrics_copy_new(struct arena *a)
{
    struct metrics_copy *self = arena_new_of(a, struct metrics_copy);
    if (self)
        pthread_mutex_init(&self->lock, NULL);
    return self;
}

void server_publish_metrics(struct server *s)
{
    struct server_figures f = {.nodes = heartbeat_active(s->heartbeat), .leader = s->leader};
    f.has_leader = s->leader || cluster_leader(s);
    if (s->leader)
        f.health = cluster_health(s);
    scheduling_stats(s->scheduling, &f.scheduling);
    raft_host_stats(s->raft, &f.raft);
    replication_stats(s->replicator, f.replication);
    pthread_mutex_lock(&s->metrics->lock);
    s->metrics->figures = f;
    pthread_mutex_unlock(&s->metrics->lock);
    nsec_t heard = s->leader            ? INT64_MAX
                   : !cluster_leader(s) ? 0
                                        : s->env->mono(s->env) - MAX(f.raft.last_contact, 0);
    queries_set_leader_contact(s, heard, f.raft.lacks_entries);
}

struct out {
    metric_cb cb;
    void *ctx;
};

static void gauge(const struct out *o, const char *name, double value)
{
    o->cb(o->ctx, &(struct metric){.name = name, .value = value});
}

struct figure {
    const char *name;
    int64_t value;
};

static void labelled(const struct out *o, const struct figure *all, size_t n,
                     const struct metric_label *labels, size_t n_labels)
{
    for (size_t k = 0; k < n; k++)
        o->cb(o->ctx, &(struct metric){.name = all[k].name,
                                       .value = (double)all[k].value,
                                       .labels = labels,
                                       .n_labels = n_labels});
}

static void replication_figures(const struct replication_stats *r, const struct out *o)
{
    const struct metric_label kind = {"kind", r->kind};
    const struct figure all[] = {
        {"nomad.nomad.replication.healthy", r->is_healthy},
        {"nomad.nomad.replication.postponed", (int64_t)r->postponed},
        {"nomad.nomad.replication.last_success", r->last_success / NSEC_SEC},
    };
    labelled(o, all, ARRAY_LEN(all), &kind, 1);
}

static struct server_figures published_figures(struct server *s)
{
    pthread_mutex_lock(&s->metrics->lock);
    const struct server_figures f = s->metrics->figures;
    pthread_mutex_unlock(&s->metrics->lock);
    return f;
}

static void loop_figures(struct server *s, const struct out *o)
{
    const struct server_figures f = published_figures(s);
    gauge(o, "nomad.nomad.broker.total_ready", (double)f.scheduling.broker.ready);
    gauge(o, "nomad.nomad.broker.total_waiting", (double)f.scheduling.broker.waiting);
    gauge(o, "nomad.nomad.broker.total_unacked", (double)f.scheduling.broker.outstanding);
    gauge(o, "nomad.nomad.broker.total_pending", (double)f.scheduling.broker.behind_job);
    /* This is the name of total_pending before Nomad 1.5. */
    gauge(o, "nomad.nomad.broker.total_blocked", (double)f.scheduling.broker.behind_job);
    gauge(o, "nomad.nomad.plan.queue_depth", (double)f.scheduling.plans_queued);
    gauge(o, "nomad.nomad.blocked_evals.total_blocked", (double)f.scheduling.blocked);
    gauge(o, "nomad.nomad.plan.placements", (double)f.scheduling.placements);
    gauge(o, "nomad.nomad.plan.node_rejected", (double)f.scheduling.dropped);
    gauge(o, "nomad.nomad.heartbeat.active", (double)f.nodes);
    gauge(o, "nomad.raft.is_leader", f.leader);
    gauge(o, "nomad.raft.appliedIndex", (double)f.raft.applied_index);
    gauge(o, "nomad.raft.commitIndex", (double)f.raft.commit_index);
    gauge(o, "nomad.raft.lastIndex", (double)f.raft.last_log_index);
    gauge(o, "nomad.raft.peers", (double)f.raft.num_peers + 1);
    gauge(o, "nomad.state.snapshotIndex", (double)f.raft.applied_index);
    if (f.leader || !f.has_leader) { /* A follower does not know the health of the others. */
        gauge(o, "nomad.nomad.autopilot.healthy", f.health.is_healthy);
        gauge(o, "nomad.nomad.autopilot.failure_tolerance", (double)f.health.failure_tolerance);
    }
    gauge(o, "nomad.raft.lastSnapshotIndex", (double)f.raft.last_snapshot_index);
    for (size_t i = 0; i < OBJECT_KINDS_MAX; i++)
        if (f.replication[i].kind)
            replication_figures(&f.replication[i], o);
}

/* Adds the labels of a launched job, whose ID is "PARENT/periodic-ID" or "PARENT/dispatch-ID", and
 * returns their number. */
static size_t add_launch_labels(const struct job *j, struct metric_label ret[2])
{
    if (!j || isempty(j->parent_id) || !has_prefix(j->id, j->parent_id))
        return 0;
    const char *rest = j->id + strlen(j->parent_id), *dash = strchr(rest, '-');
    ret[0] = (struct metric_label){"parent_id", j->parent_id};
    ret[1] = (struct metric_label){has_prefix(rest, "/periodic-") ? "periodic_id" : "dispatch_id",
                                   dash ? dash + 1 : rest};
    return 2;
}

static void group_figures(const struct job_summary *sum, const struct job *j,
                          const struct okv *group, const struct out *o)
{
    const struct group_summary *g = group->value;
    struct metric_label labels[5] = {
        {"job", sum->job_id}, {"namespace", sum->ns}, {"task_group", group->key}};
    const size_t n_labels = 3 + add_launch_labels(j, &labels[3]);
    const struct figure all[] = {
        {"nomad.nomad.job_summary.queued", g->queued},
        {"nomad.nomad.job_summary.starting", g->starting},
        {"nomad.nomad.job_summary.running", g->running},
        {"nomad.nomad.job_summary.failed", g->failed},
        {"nomad.nomad.job_summary.complete", g->complete},
        {"nomad.nomad.job_summary.lost", g->lost},
        {"nomad.nomad.job_summary.unknown", g->unknown},
    };
    labelled(o, all, ARRAY_LEN(all), labels, n_labels);
}

/* From the registration on, so that a job that never succeeds is noticed. */
static void run_figures(const struct job_summary *sum, const struct out *o)
{
    const struct run_record r = sum->runs ? *sum->runs : (struct run_record){0};
    const struct metric_label labels[] = {{"job", sum->job_id}, {"namespace", sum->ns}};
    const struct figure all[] = {
        {"nomad.nomad.job_runs.succeeded", r.succeeded},
        {"nomad.nomad.job_runs.failed", r.failed},
        {"nomad.nomad.job_runs.skipped", r.skipped},
        {"nomad.nomad.job_runs.missed", r.missed},
        {"nomad.nomad.job_runs.last_success", r.last_success / NSEC_SEC},
    };
    labelled(o, all, ARRAY_LEN(all), labels, ARRAY_LEN(labels));
}

static void job_figures(const struct snap *snap, bool children, const struct out *o)
{
    static const char *const names[] = {
        [JOB_PENDING] = "nomad.nomad.job_status.pending",
        [JOB_RUNNING] = "nomad.nomad.job_status.running",
        [JOB_DEAD] = "nomad.nomad.job_status.dead",
    };
    double count[JOB_STATUS_MAX] = {0};
    struct state_iter it;
    const struct job *j;
    const struct job_summary *sum;
    state_iter_all(&it, snap, TABLE_JOBS);
    while ((j = state_next(&it)))
        count[j->status]++;
    for (size_t i = 0; i < JOB_STATUS_MAX; i++)
        gauge(o, names[i], count[i]);
    state_iter_all(&it, snap, TABLE_JOB_SUMMARIES);
    while ((sum = state_next(&it))) {
        const struct job *of = state_get_job(snap, sum->ns, sum->job_id);
        if (of && job_is_template(of) && !of->stop)
            run_figures(sum, o);
        for (size_t i = 0; i < sum->summary.n && (children || !of || isempty(of->parent_id)); i++)
            group_figures(sum, of, &sum->summary.items[i], o);
    }
}

/* The labels of the first gauge never change, so that an alert does not restart with each cause. */
static void health_figures(const struct snap *snap, nsec_t now, const struct out *o)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct diagnoser *d = a ? diagnoser_new(a, &(struct diagnosis_input){snap, now}) : NULL;
    struct objs list;
    if (!d || diagnosis_list_jobs(a, snap, "*", false, &list) < 0 || diagnose_jobs(d, &list) < 0)
        return;
    OBJS_FOR (const struct diagnosis, result, list) {
        const struct metric_label labels[] = {
            {"job", result->id}, {"namespace", result->ns}, {"cause", result->kind}};
        labelled(o, &(struct figure){"nomad.nomad.job_health", result->health}, 1, labels, 2);
        if (diagnosis_needs_attention(result->health))
            labelled(o, &(struct figure){"nomad.nomad.job_problem", 1}, 1, labels, 3);
    }
}

static void node_health_figures(const struct snap *snap, nsec_t now, const struct out *o)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct diagnoser *d = a ? diagnoser_new(a, &(struct diagnosis_input){snap, now}) : NULL;
    struct state_iter it;
    state_iter_all(&it, snap, TABLE_NODES);
    for (const struct node *n; d && (n = state_next(&it));) {
        const struct diagnosis *result = diagnose_node(d, n);
        if (!result)
            return;
        const struct metric_label labels[] = {{"node", n->name},
                                              {"node_id", result->id},
                                              {"datacenter", n->datacenter},
                                              {"node_pool", n->node_pool},
                                              {"cause", result->kind}};
        labelled(o, &(struct figure){"nomad.nomad.node_health", result->health}, 1, labels, 4);
        if (diagnosis_needs_attention(result->health))
            labelled(o, &(struct figure){"nomad.nomad.node_problem", 1}, 1, labels, 5);
    }
}

void server_metrics(struct server *s, bool children, metric_cb cb, void *ctx)
{
    struct out o = {cb, ctx};
    cleanup_snap struct snap *snap = state_pin(s->state);
    loop_figures(s, &o);
    job_figures(snap, children, &o);
    const struct server_figures f = published_figures(s);
    if (f.has_leader) { /* Otherwise the state may be out of date. */
        health_figures(snap, s->env->now(s->env), &o);
        node_health_figures(snap, s->env->now(s->env), &o);
    }
    if (f.leader)
        blocked_metrics(snap, cb, ctx);
    snapshot_schedule_metrics(s->snapshots, cb, ctx);
}
