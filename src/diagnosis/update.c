// SPDX-License-Identifier: Apache-2.0
/* Explains the state of a job's deployment, and relates the causes of its groups to it. */
#include "diagnosis/job_view.h"
#include "model/deployment.h"

/* Nothing acknowledges a revert except another version, so it needs attention for this long. */
#define REVERT_ATTENTION (24 * NSEC_HOUR)

static struct cause *find_problem(const struct job_view *v, uint64_t version)
{
    struct cause *worst = NULL;
    OBJS_FOR (struct cause, c, v->out->causes)
        if (c->job_version == version && c->group && diagnosis_needs_attention(c->health) &&
            (!worst || c->health > worst->health))
            worst = c;
    return worst;
}

static const struct cause *find_past_failure(struct job_view *v, uint64_t version)
{
    const struct objs events = job_history(v);
    OBJS_FOR (const struct cause, c, events)
        if (c->is_failure && c->job_version == version)
            return c;
    return NULL;
}

static void suggest_for_deployment(const struct job_view *v, struct cause *c, const char *verb)
{
    cause_suggest(v->d, c, verb, v->job->ns, phrase(v->d, "%.8s", UUID_Z(&v->deployment->id)));
}

static void find_revert_version(struct job_view *v)
{
    const struct job *stable = state_revert_target(v->d->in.snap, v->deployment);
    if (stable && stable->version != v->job->version && !stable->stop)
        v->out->revert_version = (int64_t)stable->version;
}

/* The description has the form JOB_REVERTED "2 to version 1: reason". */
static struct cause *reverted_cause(struct job_view *v)
{
    struct diagnoser *d = v->d;
    char *target;
    const unsigned long long failed =
        strtoull(v->job->status_description + strlen(JOB_REVERTED), &target, 10);
    const size_t length = strcspn(target, ":");
    const char *reason = phrase_clause(d, target + length + strspn(target + length, ": "));
    const struct cause *root = find_past_failure(v, failed);
    const char *clause = phrase(d, "version %llu failed and was reverted automatically%.*s", failed,
                                (int)length, target);
    struct cause *c =
        cause_wrap(d, CAUSE_REVERTED, root ? clause : phrase(d, "%s: %s", clause, reason), root);
    c->time = v->job->submit_time;
    c->job_version = failed;
    c->advice = "Correct the change and run the job again.";
    if (!c->command)
        cause_suggest(d, c, "job history -p", v->job->ns, v->job->id);
    return c;
}

static void explain_failed_deployment(struct job_view *v)
{
    struct diagnoser *d = v->d;
    const char *description = phrase_quote(d, v->deployment->status_description);
    struct cause *problem = find_problem(v, v->job->version);
    find_revert_version(v);
    if (!v->outdated && (problem ? v->out->revert_version == INT_UNSET
                                 : v->out->healthy + v->out->starting >= v->out->desired)) {
        v->out->revert_version = INT_UNSET; /* It is the first version, or it has recovered. */
        if (problem)
            cause_add_evidence(d, problem, "the deployment has ended: %s",
                               phrase_clause(d, description));
        return;
    }
    const struct cause *root = problem ?: find_past_failure(v, v->job->version);
    const char *clause =
        phrase(d, "the update to version %llu failed", (unsigned long long)v->job->version);
    struct cause *c = cause_wrap(
        d, CAUSE_UPDATE_FAILED,
        root ? clause : phrase(d, "%s: %s", clause, phrase_clause(d, description)), root);
    if (root)
        cause_add_evidence(d, c, "the deployment has ended: %s", phrase_clause(d, description));
    if (v->outdated)
        cause_add_evidence(d, c, "an earlier version keeps %s",
                           phrase_count(d, v->outdated, "allocation"));
    c->job_version = v->job->version;
    if (!root && has_prefix(description, DEPLOYMENT_FAILED_BY_USER) &&
        v->out->healthy >= v->out->desired)
        c->health = DIAGNOSIS_DEGRADED;
    c->advice = "Correct the change and run the job again, or revert it.";
    if (v->out->revert_version != INT_UNSET) {
        cause_suggest(d, c, "job revert", v->job->ns, v->job->id);
        c->command = phrase(d, "%s %lld", nonull(c->command), (long long)v->out->revert_version);
    } else if (!c->command) {
        suggest_for_deployment(v, c, "deployment status");
    }
    if (problem)
        *problem = *c;
    else
        list_append(d, &v->out->causes, c);
}

static void relate_to_update(struct job_view *v, struct cause *c)
{
    struct diagnoser *d = v->d;
    const struct deployment_state *s = omap_get(&v->deployment->task_groups, c->group);
    const unsigned long long version = v->job->version;
    if (!s)
        return;
    if (version > 0)
        find_revert_version(v);
    if (v->outdated && uuid_is_zero(&c->alloc_id)) {
        cause_prefix(d, c, phrase(d, "the update to version %llu is blocked", version));
    } else if (deployment_waits_for_promotion(s)) {
        cause_prefix(d, c, phrase(d, "a canary of version %llu is failing", version));
        c->status = "canaries failing";
    } else if (v->outdated) {
        cause_prefix(d, c, phrase(d, "the update to version %llu is failing", version));
    }
    if (s->require_progress_by && deployment_runs(v->deployment) &&
        !streq(v->deployment->status_description, DEPLOYMENT_NEEDS_CAPACITY))
        cause_add_evidence(d, c, "without progress, the deployment fails %s%s",
                           phrase_due(d, s->require_progress_by),
                           s->auto_revert && v->out->revert_version != INT_UNSET
                               ? " and the job is reverted"
                               : "");
}

static struct cause *active_deployment_cause(struct job_view *v)
{
    struct diagnoser *d = v->d;
    const unsigned long long version = v->job->version;
    struct cause *c;
    if (v->deployment->status == DEPLOYMENT_PAUSED) {
        c = cause_new(d, CAUSE_UPDATE_PAUSED, "the deployment of version %llu is paused", version);
        suggest_for_deployment(v, c, "deployment resume");
    } else if (deployment_runs(v->deployment) && v->needs_promotion && !v->lacks_canaries) {
        c = cause_new(d, CAUSE_PROMOTION,
                      "the canaries of version %llu are healthy and are waiting for promotion",
                      version);
        cause_suggest(d, c, "job promote", v->job->ns, v->job->id);
        v->out->can_promote = true;
    } else {
        c = cause_new(d, CAUSE_DEPLOYING, "version %llu is being deployed%s", version,
                      deployment_runs(v->deployment) ? "" : ", and waits for another region");
        suggest_for_deployment(v, c, "deployment status -monitor");
    }
    c->job_version = version;
    return c;
}

void diagnose_update(struct job_view *v)
{
    if (v->deployment && v->deployment->status == DEPLOYMENT_FAILED) {
        explain_failed_deployment(v);
    } else if (v->deployment && !deployment_terminal(v->deployment)) {
        struct cause *problem = find_problem(v, v->job->version);
        if (problem)
            relate_to_update(v, problem);
        const struct cause *c = active_deployment_cause(v);
        if (!problem || diagnosis_needs_attention(c->health))
            list_append(v->d, &v->out->causes, c);
    }
    if (has_prefix(v->job->status_description, JOB_REVERTED) &&
        v->job->submit_time > v->d->in.now - REVERT_ATTENTION)
        list_append(v->d, &v->out->causes, reverted_cause(v));
}
