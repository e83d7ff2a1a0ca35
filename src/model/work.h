// SPDX-License-Identifier: Apache-2.0
/* Says which versions of a batch or sysbatch job ask for the same work, so that a result of one
 * counts for the others. Each version of a batch job asks for new work, unless `job resize` has
 * made it. A version of a sysbatch job does so only for the groups whose tasks it changes.
 *
 * The leader compares the versions when a job is registered, and stores the answer in each group.
 * Nodes and the state machine then need neither the earlier version nor its allocations. */
#pragma once
#include "model/job.h"

/* Overwrites the indexes of the groups of `j`, which is to replace `old` with an entry of that log
 * format. `old` may be NULL. An index that begins with `j` is complete only after
 * job_number_work(). */
void job_compare_work(struct job *j, const struct job *old, uint64_t format);
/* This follows the assignment of the job_modify_index. */
void job_number_work(struct job *j);

/* Returns the job_modify_index of the first version that has asked for the group's present work. */
uint64_t job_work_index(const struct job *j, const char *group);

/* Returns whether the group is of a sysbatch job whose tasks have not changed since an earlier
 * release has stored it. Only the allocations then show which versions had the same tasks. */
static inline bool group_lacks_work_index(const struct job *j, const struct task_group *g)
{
    return j->type == JOB_SYSBATCH && g && !g->work_index;
}
