// SPDX-License-Identifier: Apache-2.0
/* Diagnoses periodic and parameterized jobs by their runs. */
#include "model/launch.h"

#include "diagnosis/job_view.h"
#include "state/job_waits.h"

enum { RUN_CAUSES_MAX = 3 };
/* Dispatches are independent work, so a later success does not make up for a failure. */
#define DISPATCH_ATTENTION NSEC_HOUR

/* Returns the run's most important cause, or NULL. */
static struct cause *cause_of_run(struct diagnoser *d, const struct job *child)
{
    struct job_view run = job_view_of(d, child);
    const struct diagnosis *result = diagnose_workload(&run);
    struct cause *c = result && result->causes.n ? result->causes.items[0] : NULL;
    if (c)
        c->job_id = child->id;
    return c;
}

struct cause *launch_failure(struct diagnoser *d, const struct job *child)
{
    const struct job_summary *s = state_get_job_summary(d->in.snap, child->ns, child->id);
    struct cause *c =
        child->status == JOB_DEAD && s && s->outcome > RUN_COMPLETE ? cause_of_run(d, child) : NULL;
    if (!c)
        return NULL;
    c->time = child->submit_time; /* This time identifies the run in struct run_record. */
    if (child->stop)
        c->command = NULL;
    return history_event(c, true);
}

static void add_failed_run(struct job_view *v, const struct job *child)
{
    struct diagnoser *d = v->d;
    const struct run_record *runs = v->out->runs;
    const struct objs events = job_history(v);
    const struct cause *root = child ? launch_failure(d, child) : NULL;
    OBJS_FOR (const struct cause, event, events)
        if (!root && event->time == runs->last_failure)
            root = event;
    const bool is_last = runs->last_failure > runs->last_success,
               was_stopped = root && cause_is(root, CAUSE_STOPPED);
    struct cause *c = cause_wrap(d, CAUSE_RUN_FAILED,
                                 phrase(d, "%s %s", is_last ? "the last run" : "a recent run",
                                        was_stopped ? "did not finish" : "failed"),
                                 root);
    if (!is_last || was_stopped) {
        c->health = DIAGNOSIS_DEGRADED;
        c->status = was_stopped ? "run stopped" : "run failed";
    }
    c->time = runs->last_failure;
    if (runs->last_success)
        cause_add_evidence(d, c, "the last successful run was launched %s",
                           phrase_time(d, runs->last_success));
    else
        cause_add_evidence(d, c, "no run has succeeded yet");
    if (!c->command)
        cause_suggest(d, c, "job status", v->job->ns, v->job->id);
    list_append(d, &v->out->causes, c);
}

/* `oldest` is the oldest run that has not ended, or NULL. */
static void add_skipped_launch(struct job_view *v, const struct job *oldest)
{
    struct diagnoser *d = v->d;
    struct cause *c = cause_new(d, CAUSE_LAUNCH_SKIPPED,
                                "the last launch was skipped, because the previous run %s still "
                                "active and prohibit_overlap is set",
                                oldest ? "is" : "was");
    c->time = v->out->runs->last_skipped;
    c->job_id = oldest ? oldest->id : NULL;
    c->advice = "Launch the job less often, or limit its runs with max_run_duration.";
    if (oldest)
        cause_add_evidence(d, c, "that run was launched %s", phrase_time(d, oldest->submit_time));
    cause_add_evidence(d, c, "the number of skipped launches is %lld",
                       (long long)v->out->runs->skipped);
    cause_suggest(d, c, "job status", v->job->ns, c->job_id ?: v->job->id);
    list_append(d, &v->out->causes, c);
}

/* A dispatched job that is periodic has runs of its own. */
static struct cause *cause_of_schedule(struct diagnoser *d, const struct job *child)
{
    const struct job_summary *s = state_get_job_summary(d->in.snap, child->ns, child->id);
    if (!s || !s->runs || s->runs->last_failure <= s->runs->last_success)
        return NULL;
    struct cause *c =
        cause_new(d, CAUSE_RUN_FAILED, "the last run of job \"%s\" failed", child->id);
    cause_suggest(d, c, "job why", child->ns, child->id);
    return c;
}

/* Returns whether the run is queued. */
static bool add_active_run(struct job_view *v, const struct job *child)
{
    struct cause *c =
        job_is_template(child) ? cause_of_schedule(v->d, child) : cause_of_run(v->d, child);
    if (!c || !diagnosis_needs_attention(c->health))
        return c && cause_is(c, CAUSE_QUEUED);
    cause_prefix(v->d, c, "a run has a problem");
    list_append(v->d, &v->out->causes, c);
    return false;
}

static void add_queue(struct job_view *v, int64_t length)
{
    struct cause *c =
        cause_new(v->d, CAUSE_QUEUED, "%s must wait until earlier work of this job finishes",
                  phrase_count(v->d, length, "run"));
    cause_suggest(v->d, c, "job status", v->job->ns, v->job->id);
    list_append(v->d, &v->out->causes, c);
}

static bool has_failed_recently(const struct job_view *v, const struct job *child)
{
    const struct cause *c = child ? cause_of_run(v->d, child) : NULL;
    return MAX(v->out->runs->last_failure, c ? c->time : 0) > v->d->in.now - DISPATCH_ATTENTION;
}

static void examine_runs(struct job_view *v)
{
    struct diagnoser *d = v->d;
    const struct job *j = v->job, *oldest = NULL, *failed = NULL;
    const struct run_record *runs = v->out->runs;
    nsec_t last_launch = MAX(runs->last_success, runs->last_failure);
    int64_t queued = 0, beyond_limit = 0;
    struct state_iter it;
    state_iter_id_prefix(&it, d->in.snap, TABLE_JOBS, j->ns, phrase(d, "%s/", j->id));
    for (const struct job *child; (child = state_next(&it));) {
        if (!streq(child->parent_id, j->id) || child->create_index < j->create_index)
            continue;
        last_launch = MAX(last_launch, child->submit_time);
        if (child->status == JOB_DEAD) {
            failed = child->submit_time == runs->last_failure ? child : failed;
            continue;
        }
        oldest = !oldest || child->submit_time < oldest->submit_time ? child : oldest;
        /* The first runs of a long queue stand for the others. */
        const struct job_wait *w =
            child->status == JOB_PENDING ? state_job_wait(d->in.snap, child) : NULL;
        if (job_wait_is_pending(w))
            beyond_limit += w->state == WAIT_QUEUED;
        else if (queued >= RUN_CAUSES_MAX && child->status == JOB_PENDING)
            queued++;
        else if (v->out->causes.n < RUN_CAUSES_MAX)
            queued += add_active_run(v, child);
    }
    if (queued + beyond_limit)
        add_queue(v, queued + beyond_limit);
    if (runs->last_failure > runs->last_success ||
        (runs->failed && job_awaits_dispatch(j) && has_failed_recently(v, failed)))
        add_failed_run(v, failed);
    else if (failed && d->in.is_detailed)
        v->failed_run = launch_failure(d, failed);
    if (runs->last_skipped > last_launch)
        add_skipped_launch(v, oldest);
}

void diagnose_launches(struct job_view *v)
{
    static const struct run_record none;
    struct diagnoser *d = v->d;
    const struct job *j = v->job;
    const struct job_summary *s = state_get_job_summary(d->in.snap, j->ns, j->id);
    struct diagnosis *out = v->out;
    out->runs = s && s->runs ? s->runs : &none;
    out->health = DIAGNOSIS_HEALTHY;
    out->status = "ready";
    out->summary = out->runs->last_success ? "The last run succeeded." : "No run has finished yet.";
    examine_runs(v);
    if (j->periodic && !j->periodic->enabled) {
        struct cause *c =
            cause_new(d, CAUSE_DISABLED,
                      "the job is not launched, because its periodic block has enabled = false");
        cause_suggest(d, c, "job inspect", j->ns, j->id);
        list_append(d, &out->causes, c);
    }
    diagnosis_conclude(d, out);
    if (out->runs->missed && out->health == DIAGNOSIS_HEALTHY)
        out->summary = phrase(
            d, "%s In total, %lld of its launches were missed while the cluster had no leader.",
            out->summary, (long long)out->runs->missed);
}
