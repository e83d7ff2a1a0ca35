// SPDX-License-Identifier: Apache-2.0
/* Explains a job that waits for its dependencies or in a queue. */
#include "diagnosis/job_view.h"
#include "state/instances.h"
#include "state/job_waits.h"

/* Finding the position reads the queue, so a list of all jobs does without. */
static struct cause *queued_cause(struct job_view *v)
{
    struct diagnoser *d = v->d;
    const struct job *j = v->job;
    struct state_iter it;
    state_queue(&it, d->in.snap, j->ns, j->parent_id, WAIT_QUEUED);
    for (const struct job_summary *s; d->in.is_detailed && (s = state_next(&it));) {
        v->out->queue_position++;
        if (streq(s->job_id, j->id))
            break;
    }
    struct cause *c = cause_new(
        d, CAUSE_QUEUED, "the run is %sin the queue of job \"%s\", which allows %s at a time",
        d->in.is_detailed ? phrase(d, "number %lld ", (long long)v->out->queue_position) : "",
        nonull(j->parent_id), phrase_count(d, state_dispatch_limit(d->in.snap, j), "run"));
    cause_suggest(d, c, "job status", j->ns, j->parent_id);
    return c;
}

static struct cause *awaiting_cause(const struct job_view *v, const struct job_wait *w)
{
    struct diagnoser *d = v->d;
    const struct job *j = v->job;
    const char *first = NULL;
    for (size_t i = 0; !first && i < j->depends_on.n; i++) {
        const struct job *other = state_get_job(d->in.snap, j->ns, j->depends_on.items[i]);
        first = other && state_job_awaits(d->in.snap, j, other) ? other->id : NULL;
    }
    struct cause *c = cause_new(
        d, CAUSE_AWAITS_JOBS, "the job waits for job \"%s\"%s to succeed", nonull(first),
        w->remaining > 1 ? phrase(d, " and %s", phrase_count(d, w->remaining - 1, "other")) : "");
    cause_suggest(d, c, "job why", j->ns, first);
    return c;
}

struct cause *job_wait_cause(struct job_view *v)
{
    const struct job_wait *w = state_job_wait(v->d->in.snap, v->job);
    if (job_wait_is_pending(w))
        return w->state == WAIT_QUEUED ? queued_cause(v) : awaiting_cause(v, w);
    if (!w || w->state != WAIT_FAILED)
        return NULL;
    struct cause *c = cause_new(v->d, CAUSE_DEPENDENCY_FAILED,
                                "the job did not run, because its dependency \"%s\" %s",
                                nonull(w->failed_dependency), nonull(w->failure));
    c->advice = "Run the dependency again, and then submit or dispatch this job again.";
    const struct job *other =
        state_get_job(v->d->in.snap, v->job->ns, nonull(w->failed_dependency));
    if (other && other->type == JOB_BATCH &&
        state_outcome_of_version(v->d->in.snap, other) == RUN_COMPLETE) {
        c->summary = phrase(v->d, "%s That job has succeeded since.", c->summary);
        c->advice = "Submit or dispatch this job again. The dependency need not run again.";
    }
    cause_suggest(v->d, c, "job why", v->job->ns, w->failed_dependency);
    return c;
}
