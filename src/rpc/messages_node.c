// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_node.h"

#include "rpc/messages_stub.h"
#include "rpc/messages_table.h"

#define S struct alloc_update_args
MESSAGE(alloc_update_args_schema, "AllocUpdateRequest", RPC_COMMON_FIELDS,
        F(1, allocs, "Alloc", NULL, FT_OBJS, CHG_NONE, .max_items = NODE_BATCH_MAX,
          .sub = &allocation_schema));
#undef S

#define S struct node_register_args
MESSAGE(node_register_args_schema, "NodeRegisterRequest", RPC_COMMON_FIELDS,
        F(1, node, "Node", NULL, FT_OBJ, CHG_NONE, .sub = &node_schema),
        F(2, certificate_key, "CertificateKeyID", NULL, FT_UUID, CHG_NONE,
          .flags = FF_RELAYED | FF_OMIT));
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
MESSAGE(node_args_schema, "NodeSpecificRequest", RPC_COMMON_FIELDS,
        F(1, node_id, "NodeID", NULL, FT_UUID, CHG_NONE),
        F(2, secret_id, "SecretID", NULL, FT_UUID, CHG_NONE, .flags = FF_SECRET));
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
MESSAGE(node_identity_reply_schema, "NodeIdentityGetResp", RPC_META_FIELDS,
        F(1, claims, "Claims", NULL, FT_VAL, CHG_NONE));
#undef S

#define S struct node_meta_args
MESSAGE(node_meta_args_schema, "NodeMetaApplyRequest", RPC_COMMON_FIELDS,
        F(1, node_id, "NodeID", NULL, FT_UUID, CHG_NONE),
        F(2, meta, "Meta", NULL, FT_VAL, CHG_NONE));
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
MESSAGE(node_eligibility_args_schema, "NodeUpdateEligibilityRequest", RPC_COMMON_FIELDS,
        F(1, node_id, "NodeID", NULL, FT_UUID, CHG_NONE),
        F(2, eligibility, "Eligibility", NULL, FT_STR, CHG_NONE));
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
    F(4, warnings, "Warnings", NULL, FT_STR, CHG_NONE, .flags = FF_OMIT),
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
MESSAGE(node_list_args_schema, "NodeListRequest", RPC_COMMON_FIELDS, FIELDS);
MESSAGE(pool_nodes_args_schema, "NodePoolNodesRequest", RPC_COMMON_FIELDS, FIELDS,
        F(2, node_pool, "Name", NULL, FT_STR, CHG_NONE));
#undef FIELDS
#undef S

#define S struct node_reply
MESSAGE(node_reply_schema, "SingleNodeResponse", RPC_META_FIELDS,
        F(1, node, "Node", NULL, FT_OBJ, CHG_NONE, .sub = &node_schema));
#undef S

#define S struct node_list_reply
MESSAGE(node_list_reply_schema, "NodeListResponse", RPC_META_FIELDS,
        F(1, nodes, "Nodes", NULL, FT_OBJS, CHG_NONE, .sub = &node_stub_schema));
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
MESSAGE(orphans_reply_schema, "StopOrphansResponse", RPC_META_FIELDS,
        F(1, stopped, "Stopped", NULL, FT_INT, CHG_NONE));
#undef S

#define S struct node_events_args
MESSAGE(node_events_args_schema, "EmitNodeEventsRequest", RPC_COMMON_FIELDS,
        F(1, events, "NodeEvents", NULL, FT_OLMAP, CHG_NONE, .sub = &node_event_schema));
#undef S
