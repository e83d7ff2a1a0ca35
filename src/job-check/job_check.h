// SPDX-License-Identifier: Apache-2.0
/* What clients will say of a job's tasks, for whoever looks at the job before they do. */
#pragma once
#include "model/job.h"

/* Adds to `errors` what a node would refuse (options of drivers, sources of artifacts) and to
 * `warnings` drivers that this version's clients do not have. What ${...} hides is left to the
 * node. Any thread. -ENOMEM. */
int job_check_tasks(struct arena *a, const struct job *j, struct strs *errors,
                    struct strs *warnings);
