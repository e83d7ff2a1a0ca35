// SPDX-License-Identifier: Apache-2.0
/* Defines the requests and responses of the methods that read and change deployments. */
#pragma once
#include "rpc/messages.h"

/* The request of Deployment.GetDeployment and Deployment.Allocations. */
struct deployment_args {
    struct rpc_common c;
    struct uuid deployment_id;
};
/* The response of Deployment.GetDeployment and Job.LatestDeployment. */
struct deployment_reply {
    struct rpc_meta m;
    struct deployment *deployment; /* NULL if not found. */
};
/* The response of Deployment.List and Job.Deployments. */
struct deployments_reply {
    struct rpc_meta m;
    struct objs deployments;
};
/* The request of Deployment.Promote, Pause, Fail, Unblock and SetAllocHealth. Each method ignores
 * the members of the others. */
struct deployment_change_args {
    struct rpc_common c;
    struct uuid deployment_id;
    /* Promote acts on `all` groups or on `groups`. Pause resumes if `pause` is false. */
    bool all, pause;
    struct strs groups;
    struct uuids healthy, unhealthy; /* Allocation IDs for SetAllocHealth. */
};
/* The response of the methods that take deployment_change_args. */
struct deployment_change_reply {
    struct rpc_meta m;
    struct uuid eval_id;
    uint64_t eval_create_index, deployment_modify_index;
    int64_t reverted_version; /* INT_UNSET if the job was not reverted. */
};

extern const struct schema deployment_args_schema, deployment_change_args_schema,
    deployment_change_reply_schema, deployment_reply_schema, deployments_reply_schema;
