// SPDX-License-Identifier: Apache-2.0
/* Says what a new version of a job means for the tasks of one group. The function is pure. Its
 * result can differ between releases, so the state machine must not depend on it. */
#pragma once
#include "model/alloc.h"
#include "model/job.h"

/* `g` is a group of `fresh`. Returns CHG_DESTROY if its tasks have to be replaced, and otherwise
 * CHG_INPLACE. */
enum change group_change(const struct job *old, const struct job *fresh,
                         const struct task_group *g);

/* Returns whether at most an in-place update separates the two allocations. */
static inline bool allocs_have_same_tasks(const struct allocation *earlier,
                                          const struct allocation *later)
{
    return group_change(earlier->job, later->job, job_find_group(later->job, later->task_group)) !=
           CHG_DESTROY;
}
