// SPDX-License-Identifier: Apache-2.0
/* Diagnoses the present state of a job that runs tasks or is stopped. */
#include "diagnosis/alloc.h"
#include "diagnosis/job_view.h"
#include "diagnosis/move.h"
#include "diagnosis/volume.h"
#include "model/job_services.h"
#include "model/migration.h"
#include "state/instances.h"
#include "state/job_waits.h"

/* An evaluation that has waited for this long is no longer part of normal operation. */
#define SCHEDULING_TIMEOUT NSEC_MIN

/* Completes the cause of a job that wants no allocations. Returns whether one has not ended yet. */
static bool add_stop_progress(const struct job_view *v, struct cause *c)
{
    const struct allocation *stopping = NULL;
    OBJS_FOR (const struct allocation, x, v->allocs)
        stopping = alloc_client_terminal(x) ? stopping : x;
    if (!stopping)
        return false;
    c->summary =
        phrase(v->d, "%s It is still stopping%s.", c->summary, alloc_stop_progress(v->d, stopping));
    alloc_mark_stopping(v->d, c, stopping);
    return true;
}

static struct cause *stopped_cause(const struct job_view *v)
{
    struct diagnoser *d = v->d;
    struct cause *c =
        cause_new(d, CAUSE_STOPPED, "the job was stopped%s", phrase_actor(d, v->job->actor));
    /* A version that stops a job keeps the submit time of the version before it. */
    OBJS_FOR (const struct allocation, x, v->allocs)
        if (x->alloc_modify_index >= v->job->job_modify_index)
            c->time = MAX(c->time, alloc_event_time(x));
    if (!add_stop_progress(v, c))
        cause_suggest(d, c, "job start", v->job->ns, v->job->id);
    return c;
}

static struct cause *scheduler_cause(const struct job_view *v)
{
    struct diagnoser *d = v->d;
    const struct evaluation *e = v->pending_eval;
    struct cause *c;
    if (e && state_scheduler_config(d->in.snap)->pause_eval_broker) {
        c = cause_new(d, CAUSE_SCHEDULER, "the scheduler is paused, so the job is not evaluated");
        cause_suggest(d, c, "operator scheduler set-config -pause-eval-broker=false", NULL, NULL);
        return c;
    }
    const bool has_work = v->outdated || v->out->healthy < v->out->desired;
    if (v->last_eval && v->last_eval->status == EVAL_FAILED && has_work) {
        e = v->last_eval;
        c = cause_new(d, CAUSE_SCHEDULER, "the scheduler failed to evaluate the job: %s",
                      phrase_quote(d, e->status_description));
    } else if (e && has_work) {
        c = cause_new(d, CAUSE_SCHEDULING, "the job is waiting for the scheduler");
        if (MAX(e->modify_time, e->wait_until) < d->in.now - SCHEDULING_TIMEOUT)
            c->health = DIAGNOSIS_DEGRADED;
    } else {
        return NULL;
    }
    c->time = e->modify_time;
    cause_suggest(d, c, "eval status", v->job->ns, phrase(d, "%.8s", UUID_Z(&e->id)));
    return c;
}

/* Such a node runs the job, and reports no outage. */
static void add_missing_consul(const struct job_view *v)
{
    const struct allocation *checked = NULL;
    bool has_any = false;
    OBJS_FOR (const struct task_group, g, v->job->task_groups)
        has_any = has_any || group_consul_service(g);
    for (size_t i = 0; has_any && i < v->allocs.n; i++) {
        const struct allocation *x = v->allocs.items[i];
        const struct node *n = alloc_terminal(x) ? NULL : node_of(v->d, x);
        if (!n || attributes_have_consul(&n->attributes) ||
            (checked && checked->job == x->job && streq(checked->task_group, x->task_group)))
            continue;
        const struct task_group *g = job_find_group(x->job, x->task_group);
        const struct service *s = g ? group_consul_service(g) : NULL;
        checked = x;
        if (!s)
            continue;
        struct cause *c = cause_new(
            v->d, CAUSE_UNREGISTERED,
            "service \"%s\" is neither registered nor checked, because node \"%s\" has no Consul",
            nonull(s->name), nonull(x->node_name));
        c->job_version = x->job_version;
        c->advice = "Set provider = \"nomad\" in the service block, or run Consul on the node.";
        cause_suggest(v->d, c, "job inspect", x->ns, x->job_id);
        list_append(v->d, &v->out->causes, c);
        return;
    }
}

/* An earlier release let running work with any index fill the count of a job after scaling. */
static void add_skipped_indexes(const struct job_view *v)
{
    const struct job *j = v->job;
    if (j->type != JOB_BATCH || !v->has_surplus_work || v->completed < v->out->desired ||
        state_outcome_of_version(v->d->in.snap, j) == RUN_COMPLETE)
        return;
    struct cause *c = cause_new(
        v->d, CAUSE_FAILED,
        "the job was scaled down, and an index within its count has no successful allocation");
    c->advice = "Run a new version of the job, or dispatch it again.";
    cause_suggest(v->d, c, "job allocs", j->ns, j->id);
    list_append(v->d, &v->out->causes, c);
}

static struct cause *scaled_to_zero_cause(const struct job_view *v)
{
    const struct job *j = v->job;
    struct cause *c = cause_new(v->d, CAUSE_SCALED, "the job was scaled to a count of 0%s",
                                phrase_actor(v->d, j->actor));
    c->time = j->submit_time;
    add_stop_progress(v, c);
    cause_suggest(v->d, c, "job scaling-events", j->ns, j->id);
    return c;
}

/* Describes a job that has no problem. */
static void conclude_without_cause(const struct job_view *v)
{
    struct diagnosis *out = v->out;
    const bool is_batch = job_type_is_batch(v->job->type);
    bool is_complete = is_batch && v->completed >= out->desired;
    /* A second run that has begun goes on to its end. */
    for (size_t i = 0; is_complete && i < v->allocs.n; i++)
        is_complete = alloc_terminal(v->allocs.items[i]) || !alloc_has_started(v->allocs.items[i]);
    out->kind = NULL;
    out->health = is_complete ? DIAGNOSIS_INACTIVE : DIAGNOSIS_HEALTHY;
    out->status = is_complete ? "complete" : is_batch ? "running" : "healthy";
    out->summary = is_complete ? "All allocations have completed successfully."
                   : is_batch  ? "The job is running."
                   : v->paused ? "All allocations are healthy or paused."
                               : "All allocations are healthy.";
}

struct diagnosis *diagnose_workload(struct job_view *v)
{
    struct diagnoser *d = v->d;
    struct diagnosis *out = v->out = diagnosis_new(d);
    if (!out)
        return NULL;
    if (v->has_open_evals)
        job_read_evals(v);
    struct cause *idle = v->job->stop ? stopped_cause(v) : job_wait_cause(v);
    if (idle) {
        list_append(d, &out->causes, idle);
    } else {
        diagnose_groups(v);
        diagnose_update(v);
        add_missing_consul(v);
        diagnose_moves(v);
        add_skipped_indexes(v);
        diagnose_job_volumes(v);
    }
    struct cause *c = scheduler_cause(v);
    if (c) {
        c->health = out->healthy ? MIN(c->health, (int32_t)DIAGNOSIS_DEGRADED) : c->health;
        list_append(d, &out->causes, c);
    }
    if (!out->desired && !out->causes.n)
        list_append(d, &out->causes, scaled_to_zero_cause(v));
    diagnosis_conclude(d, out);
    if (!out->causes.n || (out->health == DIAGNOSIS_INACTIVE && out->healthy > v->paused))
        conclude_without_cause(v);
    if (out->health == DIAGNOSIS_PROGRESSING && v->deployment &&
        !deployment_terminal(v->deployment) && v->job->version > 0 &&
        !streq(out->status, STATUS_CHECK_FAILING))
        out->status = "updating";
    return out;
}
