// SPDX-License-Identifier: Apache-2.0
/* Defines the state machine of a deployment, and predicates on deployments and allocation health.
 * Every Raft log entry that changes a deployment's status follows deployment_transition().
 *
 * Users and the leader's deployment controller (server/controllers/deployments.h) cause events with
 * dedicated log entries. The scheduler completes a deployment with the plan that finds no work
 * left, and a job update cancels it in the update's own entry. All functions are pure. */
#pragma once
#include "base/err.h"
#include "model/eval.h"

/* The numeric values are stored in the Raft log and must not change. */
enum deployment_event {
    DEPLOYMENT_PAUSE,
    DEPLOYMENT_RESUME,
    DEPLOYMENT_PROMOTE,
    DEPLOYMENT_HEALTH, /* The health of allocations is reported. */
    DEPLOYMENT_FAIL,
    DEPLOYMENT_SUCCEED,
    DEPLOYMENT_CANCEL,
    DEPLOYMENT_START,   /* Multi-region only: this region may start. */
    DEPLOYMENT_BLOCK,   /* Multi-region only: this region is done and waits for the others. */
    DEPLOYMENT_UNBLOCK, /* Multi-region only: the wait is over. */
    DEPLOYMENT_EVENT_MAX
};

/* Returns the status after the event, or -1 if the event is not allowed in `status`. */
int deployment_transition(int32_t status, enum deployment_event e);
/* Explains in `err` that the event is not allowed for `d`, and returns -EINVAL. */
int deployment_transition_error(const struct deployment *d, enum deployment_event e,
                                struct err *err);
/* Returns a running deployment for this version of the job, without an ID or groups, or NULL if out
 * of memory. The deployment borrows strings from the job. */
struct deployment *deployment_new(struct arena *a, const struct job *j);
/* Returns whether the group has auto_revert set. If `group` is NULL, any group counts. */
bool job_auto_reverts(const struct job *j, const char *group);

/* Returns whether the deployment is running, so that placements continue and health counts. */
static inline bool deployment_runs(const struct deployment *d)
{
    return d && d->status == DEPLOYMENT_RUNNING;
}
/* Returns whether the deployment belongs to this version of the job. */
static inline bool deployment_is_of(const struct deployment *d, const struct job *j)
{
    return d->job_version == j->version && d->job_create_index == j->create_index;
}
/* Returns whether the group has, or will have, canaries that must be promoted first. */
static inline bool deployment_waits_for_promotion(const struct deployment_state *s)
{
    return s->desired_canaries > 0 && !s->promoted;
}
/* Returns the group's deadline after progress at `now`. The clock stands still during a pause. */
static inline nsec_t deployment_next_deadline(const struct deployment *d,
                                              const struct deployment_state *s, nsec_t now)
{
    const nsec_t from = d->paused_at ? d->paused_at : now;
    nsec_t deadline;
    return __builtin_add_overflow(from, s->progress_deadline, &deadline) ? INT64_MAX : deadline;
}
/* Returns 1 if the allocation was reported healthy and 0 if unhealthy. Returns TRI_UNSET if there
 * is no report or `a` is NULL. */
static inline int8_t deployment_health_of(const struct allocation *a)
{
    return a && a->deployment_status ? a->deployment_status->healthy : TRI_UNSET;
}
/* Returns whether an allocation is known to work. That includes an allocation that has recovered,
 * although its deployment still counts it as unhealthy. `s` may be NULL. */
static inline bool health_is_good(const struct alloc_deployment_status *s)
{
    return s && (s->healthy == 1 || (s->healthy == 0 && s->recovered));
}
/* Returns whether an allocation was found unhealthy and has not recovered. `s` may be NULL. */
static inline bool health_is_bad(const struct alloc_deployment_status *s)
{
    return s && s->healthy == 0 && !s->recovered;
}
/* Returns whether it was found healthy or has recovered. An in-place update keeps that. */
static inline bool alloc_was_healthy(const struct allocation *x)
{
    return health_is_good(x->deployment_status) ||
           (deployment_health_of(x) == TRI_UNSET && x->healthy_before_update);
}
/* Returns the status description of a running deployment, which mentions a pending promotion. */
const char *deployment_running_text(const struct deployment *d);

/* These are the other status descriptions. */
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
/* The status description of the job version that auto_revert creates begins with this text. */
#define JOB_REVERTED "Reverted automatically from version "
