// SPDX-License-Identifier: Apache-2.0
/* What may become of a deployment: one table of moves, which every entry of the log keeps to. Who
 * makes them: people and the leader's duty (server/controllers/deployments.h) by an entry of their
 * own, the scheduler with the plan that finds the work done, and a change of the job, which
 * outdates the deployment in the same entry. Pure. */
#pragma once
#include "base/err.h"
#include "model/eval.h"

/* Numbers are part of the log. */
enum deployment_event {
    DEPLOYMENT_PAUSE,
    DEPLOYMENT_RESUME,
    DEPLOYMENT_PROMOTE,
    DEPLOYMENT_HEALTH, /* somebody says how allocations are */
    DEPLOYMENT_FAIL,
    DEPLOYMENT_SUCCEED,
    DEPLOYMENT_CANCEL,
    DEPLOYMENT_START,   /* of several regions: this one's turn has come, */
    DEPLOYMENT_BLOCK,   /* its part is done, */
    DEPLOYMENT_UNBLOCK, /* and it waits for the others no more */
    DEPLOYMENT_EVENT_MAX
};

/* The status after it; -1: it cannot happen to a deployment of that status. */
int deployment_move(int32_t status, enum deployment_event e);
/* Why not, for a person; -EINVAL. */
int deployment_refuse(const struct deployment *d, enum deployment_event e, struct err *err);
/* Of that version, running, without ID and groups. Borrows from it. NULL: memory. */
struct deployment *deployment_new(struct arena *a, const struct job *j);
/* Does the job go back when that group fails? NULL: any group. */
bool job_auto_reverts(const struct job *j, const char *group);

/* Placements go on and health counts: neither over nor held up. */
static inline bool deployment_runs(const struct deployment *d)
{
    return d && d->status == DEPLOYMENT_RUNNING;
}
/* That of the job as it is. */
static inline bool deployment_is_of(const struct deployment *d, const struct job *j)
{
    return d->job_version == j->version && d->job_create_index == j->create_index;
}
/* Some of the group's canaries, or those to come, have to be promoted before anything else. */
static inline bool deployment_waits_for_promotion(const struct deployment_state *s)
{
    return s->desired_canaries > 0 && !s->promoted;
}
/* Returns the group's deadline after progress at `now`. The clock stands still during a pause. */
static inline nsec_t deployment_next_deadline(const struct deployment *d,
                                              const struct deployment_state *s, nsec_t now)
{
    const nsec_t from = d->paused_at ? d->paused_at : now;
    return from > INT64_MAX - s->progress_deadline ? INT64_MAX : from + s->progress_deadline;
}
/* Has somebody said that it is well? TRI_UNSET: no, or there is no allocation. */
static inline int8_t deployment_health_of(const struct allocation *a)
{
    return a && a->deployment_status ? a->deployment_status->healthy : TRI_UNSET;
}
/* These two tell what the verdict means for the service. An allocation that has recovered works,
 * although its deployment still counts it as unhealthy. `s` may be NULL. */
static inline bool verdict_is_good(const struct alloc_deployment_status *s)
{
    return s && (s->healthy == 1 || (s->healthy == 0 && s->recovered));
}
static inline bool verdict_is_bad(const struct alloc_deployment_status *s)
{
    return s && s->healthy == 0 && !s->recovered;
}
/* A client reports such an allocation as failed only when its other tasks have ended too. */
static inline bool has_failed_task(const struct omap *task_states)
{
    for (size_t i = 0; i < task_states->n; i++) {
        const struct task_state *s = task_states->items[i].value;
        if (s && s->state == TASK_DEAD && s->failed)
            return true;
    }
    return false;
}
/* While it runs: what it waits for. */
const char *deployment_running_text(const struct deployment *d);

#define DEPLOYMENT_IS_PAUSED "Deployment is paused"
#define DEPLOYMENT_IS_DONE "Deployment completed successfully"
#define DEPLOYMENT_JOB_STOPPED "Cancelled because job is stopped"
#define DEPLOYMENT_JOB_CHANGED "Cancelled due to newer version of job"
#define DEPLOYMENT_BAD_ALLOCS "Failed due to unhealthy allocations"
#define DEPLOYMENT_TOO_LATE "Failed due to progress deadline"
#define DEPLOYMENT_STILL_FAILED "Failed before the job was scaled; scaling does not try it again"
#define DEPLOYMENT_NEEDS_CAPACITY "Deployment is running but waits for a node with capacity"
#define DEPLOYMENT_FAILED_BY_USER "Deployment marked as failed"
#define DEPLOYMENT_FAILED_BY_PEER "Failed because of an error in peer region"
#define DEPLOYMENT_IS_PENDING "Deployment is pending, waiting for peer region"
#define DEPLOYMENT_IS_BLOCKED "Deployment is complete but waiting for peer region"
