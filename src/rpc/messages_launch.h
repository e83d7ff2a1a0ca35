// SPDX-License-Identifier: Apache-2.0
/* Job.Dispatch, Periodic.Force, Job.GetActions, and pauses of tasks. */
#pragma once
#include "model/launch.h"
#include "rpc/rpc.h"

struct dispatch_args {
    struct rpc_common c;
    const char *job_id, *id_prefix;
    struct dispatch with;
};
struct launch_reply {
    struct rpc_meta m;
    const char *job_id;  /* of a dispatch, as its index */
    struct uuid eval_id; /* zero: nothing starts, as its token is known or it is periodic */
    uint64_t eval_create_index, job_create_index;
};
struct job_action {
    struct action action;
    const char *group, *task;
};
struct actions_reply {
    struct rpc_meta m;
    struct objs actions; /* job_action */
};
struct pause_args {
    struct rpc_common c;
    struct uuid alloc_id;
    const char *task, *state; /* state: of task_pause_texts; only to set it */
};
struct pause_reply {
    struct rpc_meta m;
    int32_t state; /* enum task_pause */
};

extern const struct schema dispatch_args_schema, dispatch_reply_schema, force_reply_schema,
    job_action_schema, actions_reply_schema, pause_args_schema, pause_reply_schema;
