// SPDX-License-Identifier: Apache-2.0
/* How far a version of a service or system job is, from what clients say of the tasks of its
 * allocations: what Nomad's deployments say of it. Pure. */
#pragma once
#include "rpc/messages.h"

enum rollout_status { ROLLOUT_NONE, ROLLOUT_RUNNING, ROLLOUT_SUCCESSFUL, ROLLOUT_FAILED };

struct rollout_group {
    const char *name;
    int64_t desired, placed, healthy, unhealthy;
    nsec_t progress_deadline; /* 0: none */
};
struct rollout {
    enum rollout_status status; /* NONE: nothing of the job is rolled out step by step */
    const char *description;
    struct rollout_group *groups;
    size_t n;
};

/* `allocs` holds the stubs of the job's allocations, of any version. `more`: an evaluation of the
 * job is still to come, so a system job may get further ones (its count says nothing of nodes).
 * -ENOMEM. */
int rollout_look(struct arena *a, const struct job *j, const struct objs *allocs, bool more,
                 nsec_t now, struct rollout *ret);
/* Allocations that were placed or became healthy: while the sum grows, there is progress. */
int64_t rollout_progress(const struct rollout *r);
/* The time that one group at least has to make progress in; 0: any. */
nsec_t rollout_patience(const struct rollout *r);
