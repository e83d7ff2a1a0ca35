// SPDX-License-Identifier: Apache-2.0
/* The RPC messages that read and change deployments. */
#pragma once
#include "rpc/messages.h"

struct deployment_args {
    struct rpc_common c;
    struct uuid deployment_id;
};
struct deployment_reply {
    struct rpc_meta m;
    struct deployment *deployment; /* NULL: none */
};
struct deployments_reply {
    struct rpc_meta m;
    struct objs deployments;
};
/* Of Deployment.Promote, Pause, Fail, Cancel and SetAllocHealth: each reads what is its. */
struct deployment_change_args {
    struct rpc_common c;
    struct uuid deployment_id;
    bool all, pause; /* all: groups */
    struct strs groups;
    struct uuids healthy, unhealthy; /* allocations */
};
struct deployment_change_reply {
    struct rpc_meta m;
    struct uuid eval_id;
    uint64_t eval_create_index, deployment_modify_index;
    int64_t reverted_version; /* INT_UNSET: the job is as it was */
};

extern const struct schema deployment_args_schema, deployment_change_args_schema,
    deployment_change_reply_schema, deployment_reply_schema, deployments_reply_schema;
