// SPDX-License-Identifier: Apache-2.0
/* Field tables: Node.*, Status.* and Search.*. */
#include "rpc/messages_table.h"

#define S struct node_register_args
static const struct field node_register_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, node, "Node", NULL, FT_OBJ, CHG_NONE, .sub = &node_schema),
};
SCHEMA(node_register_args_schema, "NodeRegisterRequest", node_register_args_fields);
#undef S

#define S struct node_status_args
static const struct field node_status_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, node_id, "NodeID", NULL, FT_UUID, CHG_NONE),
    F(2, status, "Status", NULL, FT_STR, CHG_NONE),
    F(3, updated_at, "UpdatedAt", NULL, FT_INT, CHG_NONE),
    F(4, renew_identity, "ForceIdentityRenewal", NULL, FT_BOOL, CHG_NONE),
};
SCHEMA(node_status_args_schema, "NodeUpdateStatusRequest", node_status_args_fields);
#undef S

#define S struct server_info
static const struct field server_info_fields[] = {
    F(1, rpc_addr, "RPCAdvertiseAddr", NULL, FT_STR, CHG_NONE),
    F(2, rpc_major, "RPCMajorVersion", NULL, FT_INT, CHG_NONE),
    F(3, rpc_minor, "RPCMinorVersion", NULL, FT_INT, CHG_NONE),
    F(4, datacenter, "Datacenter", NULL, FT_STR, CHG_NONE),
};
SCHEMA(server_info_schema, "NodeServerInfo", server_info_fields);
#undef S

#define S struct node_update_reply
static const struct field node_update_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, heartbeat_ttl, "HeartbeatTTL", NULL, FT_DUR, CHG_NONE),
    F(2, eval_ids, "EvalIDs", NULL, FT_UUIDS, CHG_NONE),
    F(3, eval_create_index, "EvalCreateIndex", NULL, FT_UINT, CHG_NONE),
    F(4, node_modify_index, "NodeModifyIndex", NULL, FT_UINT, CHG_NONE),
    F(5, features, "Features", NULL, FT_UINT, CHG_NONE),
    F(6, leader_rpc_addr, "LeaderRPCAddr", NULL, FT_STR, CHG_NONE),
    F(7, num_nodes, "NumNodes", NULL, FT_INT, CHG_NONE),
    F(8, servers, "Servers", NULL, FT_OBJS, CHG_NONE, .sub = &server_info_schema),
    F(10, eligibility, "SchedulingEligibility", NULL, FT_STR, CHG_NONE),
    F(9, signed_identity, "SignedIdentity", NULL, FT_STR, CHG_NONE, .flags = FF_SECRET | FF_OMIT),
};
SCHEMA(node_update_reply_schema, "NodeUpdateResponse", node_update_reply_fields);
#undef S

#define S struct node_args
static const struct field node_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, node_id, "NodeID", NULL, FT_UUID, CHG_NONE),
    F(2, secret_id, "SecretID", NULL, FT_UUID, CHG_NONE, .flags = FF_SECRET),
};
SCHEMA(node_args_schema, "NodeSpecificRequest", node_args_fields);
#undef S

#define S struct node_args
static const struct field node_identity_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, node_id, "NodeID", NULL, FT_UUID, CHG_NONE),
};
SCHEMA(node_identity_args_schema, "NodeIdentityGetReq", node_identity_args_fields);
SCHEMA(node_identity_renew_args_schema, "NodeIdentityRenewReq", node_identity_args_fields);
#undef S

#define S struct node_identity_reply
static const struct field node_identity_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, claims, "Claims", NULL, FT_VAL, CHG_NONE),
};
SCHEMA(node_identity_reply_schema, "NodeIdentityGetResp", node_identity_reply_fields);
#undef S

#define S struct node_meta_args
static const struct field node_meta_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, node_id, "NodeID", NULL, FT_UUID, CHG_NONE),
    F(2, meta, "Meta", NULL, FT_VAL, CHG_NONE),
};
SCHEMA(node_meta_args_schema, "NodeMetaApplyRequest", node_meta_args_fields);
#undef S

#define S struct node_meta_reply
static const struct field node_meta_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, meta, "Meta", NULL, FT_SMAP, CHG_NONE),
    F(2, dynamic, "Dynamic", NULL, FT_VAL, CHG_NONE),
    F(3, fixed, "Static", NULL, FT_SMAP, CHG_NONE),
};
SCHEMA(node_meta_reply_schema, "NodeMetaResponse", node_meta_reply_fields);
#undef S

#define S struct node_eligibility_args
static const struct field node_eligibility_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, node_id, "NodeID", NULL, FT_UUID, CHG_NONE),
    F(2, eligibility, "Eligibility", NULL, FT_STR, CHG_NONE),
};
SCHEMA(node_eligibility_args_schema, "NodeUpdateEligibilityRequest", node_eligibility_args_fields);
#undef S

#define S struct node_drain_args
static const struct field node_drain_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, node_id, "NodeID", NULL, FT_UUID, CHG_NONE),
    F(2, strategy, "DrainStrategy", NULL, FT_OBJ, CHG_NONE, .sub = &drain_strategy_schema),
    F(3, spec, "DrainSpec", NULL, FT_OBJ, CHG_NONE, .sub = &drain_strategy_schema),
    F(4, mark_eligible, "MarkEligible", NULL, FT_BOOL, CHG_NONE),
    F(5, meta, "Meta", NULL, FT_SMAP, CHG_NONE),
};
SCHEMA(node_drain_args_schema, "NodeUpdateDrainRequest", node_drain_args_fields);
#undef S

#define S struct node_change_reply
static const struct field node_change_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, eval_ids, "EvalIDs", NULL, FT_UUIDS, CHG_NONE),
    F(2, eval_create_index, "EvalCreateIndex", NULL, FT_UINT, CHG_NONE),
    F(3, node_modify_index, "NodeModifyIndex", NULL, FT_UINT, CHG_NONE),
};
SCHEMA(node_change_reply_schema, "NodeDrainUpdateResponse", node_change_reply_fields);
#undef S

#define S struct node_stub_fields
static const struct field node_stub_fields_fields[] = {
    F(1, resources, "Resources", NULL, FT_BOOL, CHG_NONE),
    F(2, os, "OS", NULL, FT_BOOL, CHG_NONE),
};
static SCHEMA(node_stub_fields_schema, "NodeStubFields", node_stub_fields_fields);
#undef S

#define S struct node_list_args
#define FIELDS F(1, fields, "Fields", NULL, FT_OBJ, CHG_NONE, .sub = &node_stub_fields_schema)
static const struct field node_list_args_fields[] = {
    RPC_COMMON_FIELDS,
    FIELDS,
};
SCHEMA(node_list_args_schema, "NodeListRequest", node_list_args_fields);
static const struct field pool_nodes_args_fields[] = {
    RPC_COMMON_FIELDS,
    FIELDS,
    F(2, node_pool, "Name", NULL, FT_STR, CHG_NONE),
};
SCHEMA(pool_nodes_args_schema, "NodePoolNodesRequest", pool_nodes_args_fields);
#undef FIELDS
#undef S

#define S struct node_reply
static const struct field node_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, node, "Node", NULL, FT_OBJ, CHG_NONE, .sub = &node_schema),
};
SCHEMA(node_reply_schema, "SingleNodeResponse", node_reply_fields);
#undef S

#define S struct node_list_reply
static const struct field node_list_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, nodes, "Nodes", NULL, FT_OBJS, CHG_NONE, .sub = &node_stub_schema),
};
SCHEMA(node_list_reply_schema, "NodeListResponse", node_list_reply_fields);
#undef S

#define S struct client_allocs_reply
static const struct field client_allocs_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, allocs, "Allocs", NULL, FT_IMAP, CHG_NONE),
    F(2, migrate_tokens, "MigrateTokens", NULL, FT_SMAP, CHG_NONE, .flags = FF_SECRET),
    F(3, epoch, "Epoch", NULL, FT_UINT, CHG_NONE, .flags = FF_OMIT),
};
SCHEMA(client_allocs_reply_schema, "NodeClientAllocsResponse", client_allocs_reply_fields);
#undef S

#define S struct orphans_reply
static const struct field orphans_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, stopped, "Stopped", NULL, FT_INT, CHG_NONE),
};
SCHEMA(orphans_reply_schema, "StopOrphansResponse", orphans_reply_fields);
#undef S

#define S struct member
static const struct field member_fields[] = {
    F(1, name, "Name", NULL, FT_STR, CHG_NONE),
    F(2, addr, "Addr", NULL, FT_STR, CHG_NONE, .flags = FF_TEXT),
    F(3, port, "Port", NULL, FT_INT, CHG_NONE),
    F(4, tags, "Tags", NULL, FT_SMAP, CHG_NONE),
    F(5, status, "Status", NULL, FT_STR, CHG_NONE),
    F(6, protocol_cur, "ProtocolCur", NULL, FT_INT, CHG_NONE),
    F(7, delegate_cur, "DelegateCur", NULL, FT_INT, CHG_NONE),
    F(8, protocol_min, "ProtocolMin", NULL, FT_INT, CHG_NONE),
    F(9, protocol_max, "ProtocolMax", NULL, FT_INT, CHG_NONE),
    F(10, delegate_min, "DelegateMin", NULL, FT_INT, CHG_NONE),
    F(11, delegate_max, "DelegateMax", NULL, FT_INT, CHG_NONE),
};
SCHEMA(member_schema, "ServerMember", member_fields);
#undef S

#define S struct members_reply
static const struct field members_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, server_name, "ServerName", NULL, FT_STR, CHG_NONE),
    F(2, server_region, "ServerRegion", NULL, FT_STR, CHG_NONE),
    F(3, server_dc, "ServerDC", NULL, FT_STR, CHG_NONE),
    F(4, members, "Members", NULL, FT_OBJS, CHG_NONE, .sub = &member_schema),
};
SCHEMA(members_reply_schema, "ServerMembersResponse", members_reply_fields);
#undef S

#define S struct node_conn_reply
static const struct field node_conn_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, connected, "Connected", NULL, FT_BOOL, CHG_NONE),
};
SCHEMA(node_conn_reply_schema, "NodeConnQueryResponse", node_conn_reply_fields);
#undef S

#define S struct server_intro
static const struct field server_intro_fields[] = {
    F(1, id, "ID", NULL, FT_UUID, CHG_NONE),
    F(2, name, "Name", NULL, FT_STR, CHG_NONE),
    F(3, region, "Region", NULL, FT_STR, CHG_NONE),
    F(4, datacenter, "Datacenter", NULL, FT_STR, CHG_NONE),
    F(5, build, "Build", NULL, FT_STR, CHG_NONE),
    F(6, rpc_addr, "RPCAddr", NULL, FT_STR, CHG_NONE),
    F(7, expect, "Expect", NULL, FT_INT, CHG_NONE),
    F(8, founder, "Founder", NULL, FT_UUID, CHG_NONE),
    F(9, cluster, "Cluster", NULL, FT_UUIDS, CHG_NONE),
    F(10, leaving, "Leaving", NULL, FT_BOOL, CHG_NONE),
    F(11, gossip_addr, "GossipAddr", NULL, FT_STR, CHG_NONE),
    F(12, command_version, "CommandVersion", NULL, FT_INT, CHG_NONE),
    F(13, full, "Full", NULL, FT_BOOL, CHG_NONE),
    F(14, release, "Release", NULL, FT_STR, CHG_NONE),
    F(15, outer_key, "OuterKey", NULL, FT_UUID, CHG_NONE),
    F(16, distinct_key_ids, "DistinctKeyIDs", NULL, FT_BOOL, CHG_NONE),
};
SCHEMA(server_intro_schema, "ServerIntroduction", server_intro_fields);
#undef S

#define S struct server_hello_args
static const struct field server_hello_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, self, "Self", NULL, FT_OBJ, CHG_NONE, .sub = &server_intro_schema),
};
SCHEMA(server_hello_args_schema, "ServerHelloRequest", server_hello_args_fields);
#undef S

#define S struct server_hello_reply
static const struct field server_hello_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, self, "Self", NULL, FT_OBJ, CHG_NONE, .sub = &server_intro_schema),
    F(2, known, "Known", NULL, FT_STRS, CHG_NONE),
};
SCHEMA(server_hello_reply_schema, "ServerHelloResponse", server_hello_reply_fields);
#undef S

#define S struct join_args
static const struct field join_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, addresses, "Addresses", NULL, FT_STRS, CHG_NONE),
};
SCHEMA(join_args_schema, "AgentJoinRequest", join_args_fields);
#undef S

#define S struct join_reply
static const struct field join_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, num_joined, "num_joined", NULL, FT_INT, CHG_NONE),
    F(2, error, "error", NULL, FT_STR, CHG_NONE),
};
SCHEMA(join_reply_schema, "joinResult", join_reply_fields);
#undef S

#define S struct force_leave_args
static const struct field force_leave_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, node, "Node", NULL, FT_STR, CHG_NONE),
    F(2, prune, "Prune", NULL, FT_BOOL, CHG_NONE),
};
SCHEMA(force_leave_args_schema, "ForceLeaveRequest", force_leave_args_fields);
#undef S

#define S struct keyring_args
static const struct field keyring_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, operation, "Operation", NULL, FT_STR, CHG_NONE),
    F(2, key, "Key", NULL, FT_STR, CHG_NONE, .flags = FF_SECRET),
};
SCHEMA(keyring_args_schema, "KeyringRequest", keyring_args_fields);
#undef S

#define S struct keyring_reply
static const struct field keyring_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, messages, "Messages", NULL, FT_SMAP, CHG_NONE),
    F(2, keys, "Keys", NULL, FT_IMAP, CHG_NONE, .flags = FF_SECRET),
    F(3, num_nodes, "NumNodes", NULL, FT_INT, CHG_NONE),
};
SCHEMA(keyring_reply_schema, "KeyringResponse", keyring_reply_fields);
#undef S

#define S struct search_args
static const struct field search_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, context, "Context", NULL, FT_STR, CHG_NONE),
};
SCHEMA(search_args_schema, "SearchRequest", search_args_fields);
#undef S

#define S struct search_reply
static const struct field search_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, matches, "Matches", NULL, FT_VAL, CHG_NONE),
    F(2, truncations, "Truncations", NULL, FT_VAL, CHG_NONE),
};
SCHEMA(search_reply_schema, "SearchResponse", search_reply_fields);
#undef S

#define S struct node_events_args
static const struct field node_events_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, events, "NodeEvents", NULL, FT_OLMAP, CHG_NONE, .sub = &node_event_schema),
};
SCHEMA(node_events_args_schema, "EmitNodeEventsRequest", node_events_args_fields);
#undef S
