// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_operator.h"

#include "rpc/messages_table.h"

#define S struct scheduler_config_args
MESSAGE(scheduler_config_args_schema, "SchedulerSetConfigRequest", RPC_COMMON_FIELDS,
        F(1, config, "Config", NULL, FT_OBJ, CHG_NONE, .sub = &scheduler_config_schema),
        F(2, cas, "CAS", NULL, FT_BOOL, CHG_NONE),
        F(3, rebalance_on_node_return, "RebalanceOnNodeReturn", NULL, FT_TRI, CHG_NONE,
          .flags = FF_OMIT));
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
MESSAGE(updated_reply_schema, "SchedulerSetConfigurationResponse", RPC_META_FIELDS,
        F(1, updated, "Updated", NULL, FT_BOOL, CHG_NONE),
        F(2, warnings, "Warnings", NULL, FT_STR, CHG_NONE));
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
MESSAGE(raft_members_reply_schema, "RaftConfigurationResponse", RPC_META_FIELDS,
        F(1, servers, "Servers", NULL, FT_OBJS, CHG_NONE, .sub = &raft_member_schema));
#undef S

#define S struct raft_peer_args
MESSAGE(raft_peer_args_schema, "RaftPeerRequest", RPC_COMMON_FIELDS,
        F(1, id, "ID", NULL, FT_STR, CHG_NONE), F(2, address, "Address", NULL, FT_STR, CHG_NONE));
#undef S

#define S struct autopilot_config_args
MESSAGE(autopilot_config_args_schema, "AutopilotSetConfigRequest", RPC_COMMON_FIELDS,
        F(1, config, "Config", NULL, FT_OBJ, CHG_NONE, .sub = &autopilot_config_schema),
        F(2, cas, "CAS", NULL, FT_BOOL, CHG_NONE));
#undef S

#define S struct autopilot_config_reply
MESSAGE(autopilot_config_reply_schema, "AutopilotConfigResponse", RPC_META_FIELDS,
        F(1, config, "Config", NULL, FT_OBJ, CHG_NONE, .sub = &autopilot_config_schema));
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
MESSAGE(snapshot_restore_args_schema, "SnapshotRestoreRequest", RPC_COMMON_FIELDS,
        F(1, data, "Data", NULL, FT_BYTES, CHG_NONE),
        F(2, without_keys, "WithoutKeys", NULL, FT_BOOL, CHG_NONE));
#undef S

#define S struct restore_part_args
MESSAGE(restore_part_args_schema, "SnapshotRestorePartRequest", RPC_COMMON_FIELDS,
        F(1, part, "Part", NULL, FT_OBJ, CHG_NONE, .sub = &restore_part_schema));
#undef S
