// SPDX-License-Identifier: Apache-2.0
/* Advances dependencies and queues (model/job_wait.h) as part of the entry that ends or adds a job.
 * No controller is involved, so a limit holds across leader changes, and a job's release costs no
 * entry of its own. The functions do nothing for entries before JOB_WAIT_FORMAT. */
#pragma once
#include "server/apply/fsm_parts.h"
#include "state/job_waits.h"

/* --- fsm_dependencies.c --- */

/* Checks a job that is about to be stored. Returns 1 if it has to wait for its dependencies again,
 * 0 if its wait stays as it is, or -EINVAL. */
int fsm_check_dependencies(const struct snap *snap, const struct job *j, struct err *err);
/* Follows a result of 1, once the job has been stored. */
void fsm_await_dependencies(struct fsm_apply *f, const struct job *j);
void fsm_forget_dependencies(struct fsm_apply *f, const struct job *j);
/* If the job has ended or is about to be purged, this fails the jobs that wait for it, or appends
 * those that it has released. */
void fsm_notify_dependents(struct fsm_apply *f, const struct job *j, bool is_purged,
                           struct objs *released);

/* --- fsm_wait.c --- */

/* Deletes a job, which gives up its slot and fails the jobs that wait for it. */
void fsm_delete_job(struct fsm_apply *f, const struct job *j);
/* Applies a job's new limit to the children that it already has. */
void fsm_apply_dispatch_limit(struct fsm_apply *f, const struct job *parent);
/* Ends each entry. */
void fsm_advance_waits(struct fsm_apply *f);
