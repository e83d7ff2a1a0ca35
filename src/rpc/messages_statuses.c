// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_statuses.h"

#include "rpc/messages_table.h"

#define S struct namespaced_id
static const struct field namespaced_id_fields[] = {
    F(1, id, "ID", NULL, FT_STR, CHG_NONE),
    F(2, ns, "Namespace", NULL, FT_STR, CHG_NONE, .def = "default"),
};
static SCHEMA(namespaced_id_schema, "NamespacedID", namespaced_id_fields);
#undef S

#define S struct job_statuses_args
MESSAGE(job_statuses_args_schema, "JobStatusesRequest", RPC_COMMON_FIELDS,
        F(1, jobs, "Jobs", NULL, FT_OBJS, CHG_NONE, .sub = &namespaced_id_schema),
        F(2, include_children, "IncludeChildren", NULL, FT_BOOL, CHG_NONE));
#undef S

#define S struct alloc_deployment_status
static const struct field alloc_health_fields[] = {
    F(1, canary, "Canary", NULL, FT_BOOL, CHG_NONE),
    F(2, healthy, "Healthy", NULL, FT_TRI, CHG_NONE),
};
static SCHEMA(alloc_health_schema, "JobStatusesDeployment", alloc_health_fields);
#undef S

#define S struct alloc_overview
static const struct field alloc_overview_fields[] = {
    F(1, id, "ID", NULL, FT_UUID, CHG_NONE),
    F(2, group, "Group", NULL, FT_STR, CHG_NONE),
    F(3, client_status, "ClientStatus", NULL, FT_ENUM, CHG_NONE, .texts = &alloc_client_texts),
    F(4, node_id, "NodeID", NULL, FT_UUID, CHG_NONE),
    F(5, deployment_status, "DeploymentStatus", NULL, FT_OBJ, CHG_NONE, .flags = FF_THERE,
      .sub = &alloc_health_schema),
    F(6, job_version, "JobVersion", NULL, FT_UINT, CHG_NONE),
    F(7, followup_eval_id, "FollowupEvalID", NULL, FT_UUID, CHG_NONE),
    F(8, has_paused_task, "HasPausedTask", NULL, FT_BOOL, CHG_NONE),
    F(9, restarting, "Restarting", NULL, FT_BOOL, CHG_NONE, .flags = FF_OMIT),
};
static SCHEMA(alloc_overview_schema, "JobStatusesAlloc", alloc_overview_fields);
#undef S

#define S struct deployment_overview
static const struct field deployment_overview_fields[] = {
    F(1, id, "ID", NULL, FT_UUID, CHG_NONE),
    F(2, active, "IsActive", NULL, FT_BOOL, CHG_NONE),
    F(3, job_version, "JobVersion", NULL, FT_UINT, CHG_NONE),
    F(4, status, "Status", NULL, FT_ENUM, CHG_NONE, .texts = &deployment_status_texts),
    F(5, status_description, "StatusDescription", NULL, FT_STR, CHG_NONE),
    F(6, auto_promotes, "AllAutoPromote", NULL, FT_BOOL, CHG_NONE),
    F(7, requires_promotion, "RequiresPromotion", NULL, FT_BOOL, CHG_NONE),
};
static SCHEMA(deployment_overview_schema, "JobStatusesLatestDeployment",
              deployment_overview_fields);
#undef S

#define S struct job_overview
static const struct field job_overview_fields[] = {
    F(1, id, "ID", NULL, FT_STR, CHG_NONE),
    F(2, ns, "Namespace", NULL, FT_STR, CHG_NONE),
    F(3, name, "Name", NULL, FT_STR, CHG_NONE),
    F(4, type, "Type", NULL, FT_ENUM, CHG_NONE, .texts = &job_type_texts),
    F(5, node_pool, "NodePool", NULL, FT_STR, CHG_NONE),
    F(6, datacenters, "Datacenters", NULL, FT_STRS, CHG_NONE),
    F(7, priority, "Priority", NULL, FT_INT, CHG_NONE),
    F(8, version, "Version", NULL, FT_UINT, CHG_NONE),
    F(9, submit_time, "SubmitTime", NULL, FT_INT, CHG_NONE),
    F(10, modify_index, "ModifyIndex", NULL, FT_UINT, CHG_NONE),
    F(11, allocs, "Allocs", NULL, FT_OBJS, CHG_NONE, .sub = &alloc_overview_schema),
    F(12, count, "GroupCountSum", NULL, FT_INT, CHG_NONE),
    F(13, child_statuses, "ChildStatuses", NULL, FT_STRS, CHG_NONE),
    F(14, parent_id, "ParentID", NULL, FT_STR, CHG_NONE),
    F(15, deployment, "LatestDeployment", NULL, FT_OBJ, CHG_NONE,
      .sub = &deployment_overview_schema),
    F(16, stop, "Stop", NULL, FT_BOOL, CHG_NONE),
    F(17, is_pack, "IsPack", NULL, FT_BOOL, CHG_NONE),
    F(18, status, "Status", NULL, FT_ENUM, CHG_NONE, .texts = &job_status_texts),
    F(19, runs, "Runs", NULL, FT_OBJ, CHG_NONE, .flags = FF_OMIT, .sub = &run_record_schema),
};
static SCHEMA(job_overview_schema, "JobStatusesJob", job_overview_fields);
#undef S

#define S struct job_statuses_reply
MESSAGE(job_statuses_reply_schema, "JobStatusesResponse", RPC_META_FIELDS,
        F(1, jobs, "Jobs", NULL, FT_OBJS, CHG_NONE, .sub = &job_overview_schema));
#undef S
