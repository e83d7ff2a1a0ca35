// SPDX-License-Identifier: Apache-2.0
/* Converts a stored job to the form that the API returns, by computing fields that Nomad stores and
 * this server does not. The functions are pure. They return shallow copies in `a`, which borrow
 * from the job, or NULL if out of memory. */
#pragma once
#include "model/job.h"

/* Returns the ID of the group's scaling policy, which follows from its target. */
struct uuid job_scaling_id(const struct job *j, const struct task_group *g);

/* Returns the group's scaling policy with its ID, target and indexes. */
struct scaling_policy *job_scaling_view(struct arena *a, const struct job *j,
                                        const struct task_group *g);

/* Returns the job's own update block with Stagger and MaxParallel, and zero in the other fields. */
struct update_strategy *job_update_summary(struct arena *a, const struct job *j);

/* Returns the job with job_scaling_view() and job_update_summary() applied. */
struct job *job_view(struct arena *a, const struct job *j);
