// SPDX-License-Identifier: Apache-2.0
/* Defines the request and response of Job.Plan, the dry run of the scheduler behind `nomad job
 * plan`. */
#pragma once
#include "rpc/messages.h"

struct job_plan_args {
    struct rpc_common c;
    struct job *job;
    bool diff, policy_override;
};
struct job_plan_reply {
    struct rpc_meta m;
    struct plan_annotations *annotations;
    struct omap failed_tg_allocs; /* Maps each group that cannot be placed to its alloc_metric. */
    uint64_t job_modify_index;
    struct objs created_evals;
    struct job_diff *diff; /* Set if the request has `diff`; see model/diff.h. */
    nsec_t next_periodic_launch;
    const char *warnings;
};

extern const struct schema plan_annotations_schema, job_plan_args_schema, job_plan_reply_schema;
