// SPDX-License-Identifier: Apache-2.0
/* The RPC messages of Job.Plan. */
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
    struct omap failed_tg_allocs; /* alloc_metric by group */
    uint64_t job_modify_index;
    struct objs created_evals;
    struct job_diff *diff; /* of model/diff.h */
    nsec_t next_periodic_launch;
    const char *warnings;
};

extern const struct schema job_plan_args_schema, job_plan_reply_schema;
