// SPDX-License-Identifier: Apache-2.0
/* What may become of a deployment: one table of moves, which every entry of the log keeps to. Who
 * makes them: people and the leader's duty (server/duties/deployments.h) by an entry of their own,
 * the scheduler with the plan that finds the work done, and a change of the job, which outdates the
 * deployment in the same entry. Pure. */
#pragma once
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
    DEPLOYMENT_EVENT_MAX
};

/* The status after it; -1: it cannot happen to a deployment of that status. */
int deployment_move(int32_t status, enum deployment_event e);
const char *deployment_event_text(enum deployment_event e); /* "pause" */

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
/* Has somebody said that it is well? TRI_UNSET: no, or there is no allocation. */
static inline int8_t deployment_health_of(const struct allocation *a)
{
    return a && a->deployment_status ? a->deployment_status->healthy : TRI_UNSET;
}
/* While it runs: what it waits for. */
const char *deployment_running_text(const struct deployment *d);

#define DEPLOYMENT_IS_PAUSED "Deployment is paused"
#define DEPLOYMENT_IS_DONE "Deployment completed successfully"
#define DEPLOYMENT_JOB_STOPPED "Cancelled because job is stopped"
#define DEPLOYMENT_JOB_CHANGED "Cancelled due to newer version of job"
#define DEPLOYMENT_BAD_ALLOCS "Failed due to unhealthy allocations"
#define DEPLOYMENT_TOO_LATE "Failed due to progress deadline"
#define DEPLOYMENT_FAILED_BY_USER "Deployment marked as failed"
