// SPDX-License-Identifier: Apache-2.0
/* Provides the rules of preemption that servers and clients share. The functions are pure. */
#pragma once
#include "model/alloc.h"
#include "model/csi.h"

/* Returns the highest priority that a version of a job may preempt. The distance is Nomad's. */
static inline int64_t job_preempts_up_to(const struct job *j)
{
    return j->priority - 10;
}

/* An allocation has the priority of its own version of its job. No job outranks a CSI plugin,
 * because the users of its volumes depend on it, and the preempting job may be one of them. */
static inline int64_t alloc_victim_priority(const struct allocation *x)
{
    return group_has_csi_plugin(job_find_group(x->job, x->task_group)) ? INT32_MAX
                                                                       : x->job->priority;
}

static inline bool job_can_preempt(const struct job *j, const struct allocation *x)
{
    return alloc_victim_priority(x) <= job_preempts_up_to(j) &&
           !(streq(x->job_id, j->id) && streq(x->ns, j->ns));
}

/* Returns whether the allocation was given resources that allocations other than its predecessor
 * still held. It must not start before they have ended. */
static inline bool alloc_takes_others_resources(const struct allocation *a)
{
    return a->preempted_allocations.n || alloc_awaited(a).n;
}

/* Returns whether the allocation may have to wait for the end of any other. */
static inline bool alloc_follows_others(const struct allocation *a)
{
    return !uuid_is_zero(&a->previous_allocation) || alloc_takes_others_resources(a);
}
