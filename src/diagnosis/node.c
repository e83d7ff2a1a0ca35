// SPDX-License-Identifier: Apache-2.0
/* Diagnoses a node: why it is down, why it gets no work, and what its drain waits for. */
#include "diagnosis/node.h"

#include "diagnosis/disk.h"
#include "diagnosis/job_view.h"
#include "diagnosis/obstacle.h"
#include "diagnosis/volume.h"

enum { WAITING_JOBS_MAX = 5 };

static struct cause *down_cause(struct diagnoser *d, const struct node *n)
{
    const struct node_event *last = n->events.n ? n->events.items[n->events.n - 1] : NULL;
    struct state_iter it;
    const char *status =
        n->is_overdue ? "not responding" : enum_text(&node_status_texts, n->status);
    struct cause *c = cause_new(d, CAUSE_NODE_DOWN, "the node is %s: %s", status,
                                n->until_start ? "its agent was shut down"
                                               : "the servers no longer receive its heartbeats");
    c->status = status;
    c->time = n->is_overdue ? 0 : n->status_updated_at * NSEC_SEC;
    c->advice = "Check that the machine is on and reaches the servers. Run this command on it.";
    cause_suggest(d, c, "doctor", NULL, NULL);
    if (n->is_overdue)
        cause_add_evidence(d, c, OVERDUE_EVIDENCE);
    else if (last)
        cause_add_evidence(d, c, "its last event was %s: %s", phrase_time(d, last->timestamp),
                           phrase_quote(d, last->message));
    if (n->held)
        cause_add_evidence(d, c,
                           "its allocations are not replaced, because too many nodes went down at "
                           "once; a drain releases them");
    disk_add_waiting_instances(d, c, n);
    state_allocs_by_node(&it, d->in.snap, &n->id);
    for (const struct allocation *x; d->in.is_detailed && (x = state_next(&it));)
        if ((!alloc_terminal(x) || x->client_status == ALLOC_LOST) &&
            uuid_is_zero(&x->next_allocation) && !job_runs_everywhere(x->job))
            cause_add_evidence(d, c, "an allocation of %s has not been replaced",
                               phrase_job(d, x->ns, x->job_id));
    return c;
}

static struct cause *ineligible_cause(struct diagnoser *d, const struct node *n)
{
    const struct node_event *marked = node_ineligibility_event(n);
    const char *how = marked || !n->last_drain
                          ? phrase(d, "it was marked ineligible%s",
                                   phrase_actor(d, marked ? marked->actor : NULL))
                      : n->last_drain->status == DRAIN_CANCELED
                          ? "it has stayed ineligible since its drain was canceled"
                          : "it has stayed ineligible since its drain completed";
    struct cause *c =
        cause_new(d, CAUSE_NODE_INELIGIBLE, "the node gets no new work, because %s", how);
    c->health = DIAGNOSIS_DEGRADED;
    c->status = "ineligible";
    c->time = marked ? marked->timestamp : n->last_drain ? n->last_drain->updated_at : 0;
    if (!marked)
        drain_add_origin(d, c, n);
    cause_suggest_for_node(d, c, "node eligibility -enable", n);
    return c;
}

static void add_capacity_cause(struct diagnoser *d, const struct node *n, struct diagnosis *out)
{
    const struct capacity total = node_capacity(n);
    const char *lacking = total.cpu <= 0         ? "CPU"
                          : total.memory_mb <= 0 ? "memory"
                          : total.disk_mb <= 0   ? "disk space"
                                                 : NULL;
    if (!lacking)
        return;
    struct cause *c = cause_new(
        d, CAUSE_RESOURCES,
        "the node gets no work, because it has no %s beyond what its configuration reserves",
        lacking);
    c->status = "no capacity";
    cause_suggest_for_node(d, c, "node status -verbose", n);
    list_append(d, &out->causes, c);
}

/* --- why a node that is ready gets no work --- */

struct job_search {
    struct objs waiting; /* These causes are about jobs that wait for a node. */
    struct cause *closest;
    enum obstacle_kind closest_kind;
    bool has_fit;
};

static void examine_job(struct diagnoser *d, const struct node *n, const struct job *j,
                        bool is_idle, struct job_search *s)
{
    struct job_view v = job_view_of(d, j);
    job_read_evals(&v);
    (void)budget_step(&d->budget, 10 + v.allocs.n);
    OBJS_FOR (const struct task_group, g, j->task_groups) {
        const bool waits = v.last_eval && omap_get(&v.last_eval->failed_tg_allocs, g->name) &&
                           s->waiting.n < WAITING_JOBS_MAX;
        cleanup_fit struct fit fit = {0};
        if ((!waits && (!is_idle || s->has_fit || g->count <= 0)) ||
            !fit_init(&fit, d, j, g, v.allocs, false))
            continue;
        struct candidate candidate = candidate_of(d, n);
        const struct obstacle o = fit_obstacle(&fit, &candidate);
        s->has_fit |= o.kind == OBSTACLE_NONE;
        /* A job that is meant for other nodes says nothing about one that has work. */
        if (d->budget.state || o.kind == OBSTACLE_NONE || (!is_idle && o.kind < OBSTACLE_DRIVER) ||
            (!waits && s->closest && o.kind <= s->closest_kind))
            continue;
        struct cause *c = obstacle_cause(&fit, &o, 1, 0);
        cause_prefix(d, c,
                     phrase(d, "%s %s here", phrase_job(d, j->ns, j->id),
                            waits ? "is waiting, but does not fit" : "does not fit"));
        c->health = DIAGNOSIS_INACTIVE;
        if (waits)
            list_append(d, &s->waiting, c);
        if (!s->closest || o.kind > s->closest_kind) {
            s->closest = c;
            s->closest_kind = o.kind;
        }
    }
}

/* This compares the node with every job, so a brief diagnosis leaves it out. */
static void explain_lack_of_work(struct diagnoser *d, const struct node *n, bool is_idle,
                                 struct diagnosis *out)
{
    struct job_search s = {0};
    struct state_iter it;
    const char *reason = NULL;
    state_iter_all(&it, d->in.snap, TABLE_JOBS);
    for (const struct job *j; !d->budget.state && (j = state_next(&it));)
        if (j->status != JOB_DEAD && !j->stop && !job_runs_everywhere(j) &&
            diagnoser_may(d, CAP_READ_JOB, j->ns) &&
            (is_idle || state_job_awaits_placement(d->in.snap, j)))
            examine_job(d, n, j, is_idle, &s);
    if (s.closest && (!is_idle || !s.has_fit)) {
        reason = s.closest->summary;
        list_append(d, &out->causes, s.closest);
    } else if (is_idle && s.has_fit) {
        reason = "Jobs would fit here, but they run elsewhere, and allocations do not move by "
                 "themselves.";
    } else if (is_idle && !d->budget.state) {
        reason = "No job that you can read needs a node.";
    }
    OBJS_FOR (const struct cause, c, s.waiting)
        if (c->summary != reason)
            list_append(d, &out->causes, c);
    if (reason)
        out->summary = phrase(d, "%s %s", out->summary, reason);
}

static void conclude_ready(struct diagnoser *d, const struct node *n, struct diagnosis *out)
{
    struct state_iter it;
    const struct allocation *x;
    const int64_t count = out->allocations;
    state_allocs_by_node(&it, d->in.snap, &n->id);
    while ((x = state_next(&it)) && (alloc_client_terminal(x) || job_runs_everywhere(x->job)))
        ;
    out->health = DIAGNOSIS_HEALTHY;
    out->status = "ready";
    out->summary =
        x       ? phrase(d, "The node is ready and has %s.", phrase_count(d, count, "allocation"))
        : count ? "The node is ready, but runs only system jobs."
                : "The node is ready, but has no work.";
    if (!x) {
        out->health = DIAGNOSIS_INACTIVE;
        out->status = "idle";
    }
    if (d->in.is_detailed)
        explain_lack_of_work(d, n, !x, out);
}

struct diagnosis *diagnose_node(struct diagnoser *d, const struct node *n)
{
    struct diagnosis *out = diagnosis_new(d);
    if (!out)
        return NULL;
    out->id = phrase(d, "%s", UUID_Z(&n->id));
    out->name = n->name;
    const struct node_usage usage = state_node_usage(d->in.snap, &n->id);
    out->allocations = usage.allocs;
    out->reserved_cpu = usage.cpu;
    out->reserved_memory_mb = usage.memory_mb;
    if (node_is_unreachable(n)) {
        list_append(d, &out->causes, down_cause(d, n));
    } else if (n->drain) {
        diagnose_drain(d, n, out);
    } else if (n->status == NODE_INIT) {
        list_append(
            d, &out->causes,
            cause_new(d, CAUSE_STARTING, "the node has registered, but is still initializing"));
    } else {
        add_capacity_cause(d, n, out);
    }
    if (!n->drain && n->eligibility != NODE_ELIGIBLE && !(n->until_start && node_is_away(n)))
        list_append(d, &out->causes, ineligible_cause(d, n));
    if (n->status == NODE_READY && !n->drain)
        diagnose_host(d, n, out);
    diagnose_node_volumes(d, n, out);
    diagnosis_conclude(d, out);
    if (!out->causes.n)
        conclude_ready(d, n, out);
    return diagnosis_deliver(d, out);
}
