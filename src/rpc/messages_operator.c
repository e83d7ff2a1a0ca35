// SPDX-License-Identifier: Apache-2.0
/* Field tables: what changes a job that is there, and Operator.*. */
#include "rpc/messages_table.h"

#define S struct job_revert_args
static const struct field job_revert_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, job_id, "JobID", NULL, FT_STR, CHG_NONE),
    F(2, job_version, "JobVersion", NULL, FT_UINT, CHG_NONE),
    F(3, enforce_prior_version, "EnforcePriorVersion", NULL, FT_INT, CHG_NONE, .flags = FF_OPT),
};
SCHEMA(job_revert_args_schema, "JobRevertRequest", job_revert_args_fields);
#undef S

#define S struct job_stable_args
static const struct field job_stable_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, job_id, "JobID", NULL, FT_STR, CHG_NONE),
    F(2, job_version, "JobVersion", NULL, FT_UINT, CHG_NONE),
    F(3, stable, "Stable", NULL, FT_BOOL, CHG_NONE),
};
SCHEMA(job_stable_args_schema, "JobStabilityRequest", job_stable_args_fields);
#undef S

#define S struct job_tag_args
static const struct field job_tag_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, job_id, "JobID", NULL, FT_STR, CHG_NONE),
    F(2, name, "Name", NULL, FT_STR, CHG_NONE),
    F(3, tag, "Tag", NULL, FT_OBJ, CHG_NONE, .sub = &version_tag_schema),
    F(4, version, "Version", NULL, FT_UINT, CHG_NONE),
    F(5, latest, "Latest", NULL, FT_BOOL, CHG_NONE),
    F(6, description, "Description", NULL, FT_STR, CHG_NONE),
};
SCHEMA(job_tag_args_schema, "JobApplyTagRequest", job_tag_args_fields);
#undef S

#define S struct job_tag_reply
static const struct field job_tag_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, name, "Name", NULL, FT_STR, CHG_NONE),
    F(2, description, "Description", NULL, FT_STR, CHG_NONE),
    F(3, time, "TaggedTime", NULL, FT_INT, CHG_NONE),
};
SCHEMA(job_tag_reply_schema, "JobTagResponse", job_tag_reply_fields);
#undef S

#define S struct job_scale_args
static const struct field job_scale_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, job_id, "JobID", NULL, FT_STR, CHG_NONE),
    F(2, target, "Target", NULL, FT_SMAP, CHG_NONE),
    F(3, count, "Count", NULL, FT_INT, CHG_NONE, .flags = FF_OPT),
    F(4, message, "Message", NULL, FT_STR, CHG_NONE),
    F(5, error, "Error", NULL, FT_BOOL, CHG_NONE),
    F(6, meta, "Meta", NULL, FT_VAL, CHG_NONE),
    F(7, policy_override, "PolicyOverride", NULL, FT_BOOL, CHG_NONE),
    F(8, job_modify_index, "JobModifyIndex", NULL, FT_UINT, CHG_NONE),
    F(9, enforce_index, "EnforceIndex", NULL, FT_BOOL, CHG_NONE),
};
SCHEMA(job_scale_args_schema, "JobScaleRequest", job_scale_args_fields);
#undef S

#define S struct group_scale_status
static const struct field group_scale_fields[] = {
    F(1, desired, "Desired", NULL, FT_INT, CHG_NONE),
    F(2, placed, "Placed", NULL, FT_INT, CHG_NONE),
    F(3, running, "Running", NULL, FT_INT, CHG_NONE),
    F(4, healthy, "Healthy", NULL, FT_INT, CHG_NONE),
    F(5, unhealthy, "Unhealthy", NULL, FT_INT, CHG_NONE),
    F(6, events, "Events", NULL, FT_OBJS, CHG_NONE, .sub = &scaling_event_schema),
};
SCHEMA(group_scale_status_schema, "TaskGroupScaleStatus", group_scale_fields);
#undef S

#define S struct job_scale_status
static const struct field job_scale_status_fields[] = {
    F(1, job_id, "JobID", NULL, FT_STR, CHG_NONE),
    F(2, ns, "Namespace", NULL, FT_STR, CHG_NONE),
    F(3, job_create_index, "JobCreateIndex", NULL, FT_UINT, CHG_NONE),
    F(4, job_modify_index, "JobModifyIndex", NULL, FT_UINT, CHG_NONE),
    F(5, job_stopped, "JobStopped", NULL, FT_BOOL, CHG_NONE),
    F(6, task_groups, "TaskGroups", NULL, FT_OMAP, CHG_NONE, .sub = &group_scale_status_schema),
};
SCHEMA(job_scale_status_schema, "JobScaleStatus", job_scale_status_fields);
#undef S

#define S struct job_scale_reply
static const struct field job_scale_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, status, "JobScaleStatus", NULL, FT_OBJ, CHG_NONE, .sub = &job_scale_status_schema),
};
SCHEMA(job_scale_reply_schema, "JobScaleStatusResponse", job_scale_reply_fields);
#undef S

#define S struct scheduler_config_args
static const struct field scheduler_config_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, config, "Config", NULL, FT_OBJ, CHG_NONE, .sub = &scheduler_config_schema),
    F(2, cas, "CAS", NULL, FT_BOOL, CHG_NONE),
};
SCHEMA(scheduler_config_args_schema, "SchedulerSetConfigRequest", scheduler_config_args_fields);
#undef S

#define S struct scheduler_config_reply
static const struct field scheduler_config_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, config, "SchedulerConfig", NULL, FT_OBJ, CHG_NONE, .sub = &scheduler_config_schema),
};
SCHEMA(scheduler_config_reply_schema, "SchedulerConfigurationResponse",
       scheduler_config_reply_fields);
#undef S

#define S struct updated_reply
static const struct field updated_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, updated, "Updated", NULL, FT_BOOL, CHG_NONE),
    F(2, warnings, "Warnings", NULL, FT_STR, CHG_NONE),
};
SCHEMA(updated_reply_schema, "SchedulerSetConfigurationResponse", updated_reply_fields);
#undef S

#define S struct raft_member
static const struct field raft_member_fields[] = {
    F(1, id, "ID", NULL, FT_STR, CHG_NONE),
    F(2, node, "Node", NULL, FT_STR, CHG_NONE),
    F(3, address, "Address", NULL, FT_STR, CHG_NONE),
    F(4, leader, "Leader", NULL, FT_BOOL, CHG_NONE),
    F(5, voter, "Voter", NULL, FT_BOOL, CHG_NONE),
    F(6, protocol, "RaftProtocol", NULL, FT_STR, CHG_NONE),
};
SCHEMA(raft_member_schema, "RaftServer", raft_member_fields);
#undef S

#define S struct raft_members_reply
static const struct field raft_members_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, servers, "Servers", NULL, FT_OBJS, CHG_NONE, .sub = &raft_member_schema),
};
SCHEMA(raft_members_reply_schema, "RaftConfigurationResponse", raft_members_reply_fields);
#undef S

#define S struct raft_peer_args
static const struct field raft_peer_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, id, "ID", NULL, FT_STR, CHG_NONE),
    F(2, address, "Address", NULL, FT_STR, CHG_NONE),
};
SCHEMA(raft_peer_args_schema, "RaftPeerRequest", raft_peer_args_fields);
#undef S

#define S struct autopilot_config_args
static const struct field autopilot_config_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, config, "Config", NULL, FT_OBJ, CHG_NONE, .sub = &autopilot_config_schema),
    F(2, cas, "CAS", NULL, FT_BOOL, CHG_NONE),
};
SCHEMA(autopilot_config_args_schema, "AutopilotSetConfigRequest", autopilot_config_args_fields);
#undef S

#define S struct autopilot_config_reply
static const struct field autopilot_config_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, config, "Config", NULL, FT_OBJ, CHG_NONE, .sub = &autopilot_config_schema),
};
SCHEMA(autopilot_config_reply_schema, "AutopilotConfigResponse", autopilot_config_reply_fields);
#undef S

static const char *const serf_texts[] = {"none", "alive", "leaving", "left", "failed"};
const struct enum_def serf_status_texts = {serf_texts, ARRAY_LEN(serf_texts)};

#define S struct server_health
static const struct field server_health_fields[] = {
    F(1, id, "ID", NULL, FT_STR, CHG_NONE),
    F(2, name, "Name", NULL, FT_STR, CHG_NONE),
    F(3, address, "Address", NULL, FT_STR, CHG_NONE),
    F(4, serf_status, "SerfStatus", NULL, FT_ENUM, CHG_NONE, .texts = &serf_status_texts,
      .flags = FF_TEXT),
    F(5, version, "Version", NULL, FT_STR, CHG_NONE),
    F(6, leader, "Leader", NULL, FT_BOOL, CHG_NONE),
    F(7, last_contact, "LastContact", NULL, FT_DUR, CHG_NONE, .flags = FF_TEXT),
    F(8, last_term, "LastTerm", NULL, FT_UINT, CHG_NONE),
    F(9, last_index, "LastIndex", NULL, FT_UINT, CHG_NONE),
    F(10, healthy, "Healthy", NULL, FT_BOOL, CHG_NONE),
    F(11, voter, "Voter", NULL, FT_BOOL, CHG_NONE),
    F(12, stable_since, "StableSince", NULL, FT_TIME, CHG_NONE),
    F(13, release, "Release", NULL, FT_STR, CHG_NONE),
};
SCHEMA(server_health_schema, "ServerHealth", server_health_fields);
#undef S

#define S struct servers_health_reply
static const struct field servers_health_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, healthy, "Healthy", NULL, FT_BOOL, CHG_NONE),
    F(2, failure_tolerance, "FailureTolerance", NULL, FT_INT, CHG_NONE),
    F(3, leader, "Leader", NULL, FT_STR, CHG_NONE),
    F(4, voters, "Voters", NULL, FT_STRS, CHG_NONE),
    F(5, servers, "Servers", NULL, FT_OBJS, CHG_NONE, .sub = &server_health_schema),
};
SCHEMA(servers_health_reply_schema, "OperatorHealthReply", servers_health_reply_fields);
#undef S

#define S struct snapshot_restore_args
static const struct field snapshot_restore_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, data, "Data", NULL, FT_BYTES, CHG_NONE),
    F(2, without_keys, "WithoutKeys", NULL, FT_BOOL, CHG_NONE),
};
SCHEMA(snapshot_restore_args_schema, "SnapshotRestoreRequest", snapshot_restore_args_fields);
#undef S

#define S struct restore_part_args
static const struct field restore_part_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, part, "Part", NULL, FT_OBJ, CHG_NONE, .sub = &restore_part_schema),
};
SCHEMA(restore_part_args_schema, "SnapshotRestorePartRequest", restore_part_args_fields);
#undef S
