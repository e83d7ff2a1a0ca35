// SPDX-License-Identifier: Apache-2.0
/* A stored job as the API shows it, with the fields that Nomad stores and we derive. The results
 * are shallow copies in the arena, which borrow from the job. NULL means that memory is short. */
#pragma once
#include "model/job.h"

/* Returns the ID of the group's scaling policy, which follows from its target. */
struct uuid job_scaling_id(const struct job *j, const struct task_group *g);

/* Returns the group's scaling policy with its ID, target and indexes. */
struct scaling_policy *job_scaling_view(struct arena *a, const struct job *j,
                                        const struct task_group *g);

/* Returns the job's own update block with Stagger and MaxParallel, and zero in the other fields. */
struct update_strategy *job_update_summary(struct arena *a, const struct job *j);

/* Returns the job with such policies and such an update block. */
struct job *job_view(struct arena *a, const struct job *j);
