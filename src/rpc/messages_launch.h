// SPDX-License-Identifier: Apache-2.0
/* Defines the requests and responses of the methods that launch child jobs, list a job's actions,
 * and pause tasks that have a `schedule` block. */
#pragma once
#include "model/launch.h"
#include "rpc/rpc.h"

/* The request of Job.Dispatch. */
struct dispatch_args {
    struct rpc_common c;
    const char *job_id, *id_prefix;
    struct dispatch with;
};
/* The response of Job.Dispatch and Periodic.Force. */
struct launch_reply {
    struct rpc_meta m;
    const char *job_id; /* The child job. Only Job.Dispatch returns this and job_create_index. */
    /* Zero if nothing starts, because the idempotency token was used before or the child is
     * periodic. */
    struct uuid eval_id;
    uint64_t eval_create_index, job_create_index;
};
struct job_action {
    struct action action;
    const char *group, *task;
};
/* The response of Job.GetActions. */
struct actions_reply {
    struct rpc_meta m;
    struct objs actions; /* job_action */
};
/* The request of Allocations.SetPauseState and Allocations.GetPauseState. */
struct pause_args {
    struct rpc_common c;
    struct uuid alloc_id;
    const char *task, *state; /* The state to set is one of task_pause_texts. */
};
/* The response of Allocations.GetPauseState. */
struct pause_reply {
    struct rpc_meta m;
    int32_t state; /* enum task_pause */
};

extern const struct schema dispatch_args_schema, dispatch_reply_schema, force_reply_schema,
    job_action_schema, actions_reply_schema, pause_args_schema, pause_reply_schema;
