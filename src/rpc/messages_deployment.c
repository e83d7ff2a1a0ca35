// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_deployment.h"

#include "rpc/messages_table.h"

#define S struct deployment_args
MESSAGE(deployment_args_schema, "DeploymentSpecificRequest", RPC_COMMON_FIELDS,
        F(1, deployment_id, "DeploymentID", NULL, FT_UUID, CHG_NONE));
#undef S

#define S struct deployment_change_args
static const struct field deployment_change_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, deployment_id, "DeploymentID", NULL, FT_UUID, CHG_NONE),
    F(2, all, "All", NULL, FT_BOOL, CHG_NONE),
    F(3, groups, "Groups", NULL, FT_STRS, CHG_NONE),
    F(4, pause, "Pause", NULL, FT_BOOL, CHG_NONE),
    F(5, healthy, "HealthyAllocationIDs", NULL, FT_UUIDS, CHG_NONE),
    F(6, unhealthy, "UnhealthyAllocationIDs", NULL, FT_UUIDS, CHG_NONE),
};
SCHEMA(deployment_change_args_schema, "DeploymentUpdateRequest", deployment_change_args_fields);
#undef S

#define S struct deployment_change_reply
static const struct field deployment_change_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, eval_id, "EvalID", NULL, FT_UUID, CHG_NONE),
    F(2, eval_create_index, "EvalCreateIndex", NULL, FT_UINT, CHG_NONE),
    F(3, deployment_modify_index, "DeploymentModifyIndex", NULL, FT_UINT, CHG_NONE),
    F(4, reverted_version, "RevertedJobVersion", NULL, FT_INT, CHG_NONE, .flags = FF_OPT),
};
SCHEMA(deployment_change_reply_schema, "DeploymentUpdateResponse", deployment_change_reply_fields);
#undef S

#define S struct deployment_reply
MESSAGE(deployment_reply_schema, "SingleDeploymentResponse", RPC_META_FIELDS,
        F(1, deployment, "Deployment", NULL, FT_OBJ, CHG_NONE, .sub = &deployment_schema));
#undef S

#define S struct deployments_reply
MESSAGE(deployments_reply_schema, "DeploymentListResponse", RPC_META_FIELDS,
        F(1, deployments, "Deployments", NULL, FT_OBJS, CHG_NONE, .sub = &deployment_schema));
#undef S
