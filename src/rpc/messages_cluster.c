// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_cluster.h"

#include "rpc/messages_table.h"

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
MESSAGE(node_conn_reply_schema, "NodeConnQueryResponse", RPC_META_FIELDS,
        F(1, connected, "Connected", NULL, FT_BOOL, CHG_NONE));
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
    F(13, disk_full, "Full", NULL, FT_BOOL, CHG_NONE),
    F(14, release, "Release", NULL, FT_STR, CHG_NONE),
    F(15, kek_id, "OuterKey", NULL, FT_UUID, CHG_NONE),
    F(16, distinct_key_ids, "DistinctKeyIDs", NULL, FT_BOOL, CHG_NONE),
};
SCHEMA(server_intro_schema, "ServerIntroduction", server_intro_fields);
#undef S

#define S struct server_hello_args
MESSAGE(server_hello_args_schema, "ServerHelloRequest", RPC_COMMON_FIELDS,
        F(1, self, "Self", NULL, FT_OBJ, CHG_NONE, .sub = &server_intro_schema));
#undef S

#define S struct server_hello_reply
MESSAGE(server_hello_reply_schema, "ServerHelloResponse", RPC_META_FIELDS,
        F(1, self, "Self", NULL, FT_OBJ, CHG_NONE, .sub = &server_intro_schema),
        F(2, known, "Known", NULL, FT_STRS, CHG_NONE));
#undef S

#define S struct join_args
MESSAGE(join_args_schema, "AgentJoinRequest", RPC_COMMON_FIELDS,
        F(1, addresses, "Addresses", NULL, FT_STRS, CHG_NONE));
#undef S

#define S struct join_reply
MESSAGE(join_reply_schema, "joinResult", RPC_META_FIELDS,
        F(1, num_joined, "num_joined", NULL, FT_INT, CHG_NONE),
        F(2, error, "error", NULL, FT_STR, CHG_NONE));
#undef S

#define S struct force_leave_args
MESSAGE(force_leave_args_schema, "ForceLeaveRequest", RPC_COMMON_FIELDS,
        F(1, node, "Node", NULL, FT_STR, CHG_NONE), F(2, prune, "Prune", NULL, FT_BOOL, CHG_NONE));
#undef S

#define S struct keyring_args
MESSAGE(keyring_args_schema, "KeyringRequest", RPC_COMMON_FIELDS,
        F(1, operation, "Operation", NULL, FT_STR, CHG_NONE),
        F(2, key, "Key", NULL, FT_STR, CHG_NONE, .flags = FF_SECRET));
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
