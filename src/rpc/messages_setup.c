// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_setup.h"

#include "rpc/messages_table.h"

#define S struct setup_id_args
MESSAGE(setup_id_args_schema, "SetupIDRequest", RPC_COMMON_FIELDS,
        F(1, id, "ID", NULL, FT_UUID, CHG_NONE));
#undef S

#define S struct setup_info_reply
MESSAGE(setup_info_reply_schema, "SetupInfoResponse", RPC_META_FIELDS,
        F(1, ca, "CA", NULL, FT_STR, CHG_NONE), F(2, region, "Region", NULL, FT_STR, CHG_NONE),
        F(3, http_addr, "HTTPAddr", NULL, FT_STR, CHG_NONE),
        F(4, rpc_addr, "RPCAddr", NULL, FT_STR, CHG_NONE),
        F(5, certificate_ttl, "CertificateTTL", NULL, FT_DUR, CHG_NONE),
        F(6, servers, "Servers", NULL, FT_STRS, CHG_NONE),
        F(7, voter, "Voter", NULL, FT_BOOL, CHG_NONE),
        F(8, revoked, "Revoked", NULL, FT_BOOL, CHG_NONE),
        F(9, time, "Time", NULL, FT_TIME, CHG_NONE),
        F(10, server_ids, "ServerIDs", NULL, FT_UUIDS, CHG_NONE),
        F(11, gossip_key_id, "GossipKeyID", NULL, FT_UUID, CHG_NONE));
#undef S

#define S struct setup_configure_args
MESSAGE(setup_configure_args_schema, "SetupConfigureRequest", RPC_COMMON_FIELDS,
        F(1, generate, "Generate", NULL, FT_BOOL, CHG_NONE),
        F(2, certificate_ttl, "CertificateTTL", NULL, FT_DUR, CHG_NONE));
#undef S

#define S struct setup_token_args
MESSAGE(setup_token_args_schema, "SetupTokenRequest", RPC_COMMON_FIELDS,
        F(1, server, "Server", NULL, FT_BOOL, CHG_NONE), F(2, ttl, "TTL", NULL, FT_DUR, CHG_NONE),
        F(3, max_uses, "MaxUses", NULL, FT_INT, CHG_NONE),
        F(4, node_pool, "NodePool", NULL, FT_STR, CHG_NONE));
#undef S

#define S struct setup_token_reply
MESSAGE(setup_token_reply_schema, "SetupTokenResponse", RPC_META_FIELDS,
        F(1, token, "Token", NULL, FT_OBJ, CHG_NONE, .sub = &join_token_schema),
        F(2, secret, "Secret", NULL, FT_STR, CHG_NONE, .flags = FF_SECRET));
#undef S

#define S struct setup_join_args
MESSAGE(setup_join_args_schema, "SetupJoinRequest", RPC_COMMON_FIELDS,
        F(1, secret, "Secret", NULL, FT_STR, CHG_NONE, .flags = FF_SECRET),
        F(2, csr, "CSR", NULL, FT_STR, CHG_NONE), F(3, name, "Name", NULL, FT_STR, CHG_NONE),
        F(4, server, "Server", NULL, FT_BOOL, CHG_NONE),
        F(5, names, "Names", NULL, FT_STRS, CHG_NONE),
        F(6, wants_token, "WantsToken", NULL, FT_BOOL, CHG_NONE),
        F(7, address, "Address", NULL, FT_STR, CHG_NONE));
#undef S

#define S struct setup_renew_args
MESSAGE(setup_renew_args_schema, "SetupRenewRequest", RPC_COMMON_FIELDS,
        F(1, certificate, "Certificate", NULL, FT_STR, CHG_NONE),
        F(2, csr, "CSR", NULL, FT_STR, CHG_NONE), F(3, name, "Name", NULL, FT_STR, CHG_NONE),
        F(4, unless_recorded, "UnlessRecorded", NULL, FT_UUID, CHG_NONE));
#undef S

#define S struct setup_join_reply
MESSAGE(setup_join_reply_schema, "SetupJoinResponse", RPC_META_FIELDS,
        F(1, certificate, "Certificate", NULL, FT_STR, CHG_NONE),
        F(2, node_pool, "NodePool", NULL, FT_STR, CHG_NONE),
        F(3, intro_token, "IntroToken", NULL, FT_STR, CHG_NONE, .flags = FF_SECRET),
        F(4, gossip_key, "GossipKey", NULL, FT_STR, CHG_NONE, .flags = FF_SECRET),
        F(5, management_token, "ManagementToken", NULL, FT_STR, CHG_NONE, .flags = FF_SECRET),
        F(6, omit_critical_services, "OmitCriticalServices", NULL, FT_BOOL, CHG_NONE,
          .flags = FF_OMIT));
#undef S

#define S struct setup_list_reply
MESSAGE(setup_list_reply_schema, "SetupListResponse", RPC_META_FIELDS,
        F(1, tokens, "Tokens", NULL, FT_OBJS, CHG_NONE, .sub = &join_token_schema),
        F(2, clients, "Clients", NULL, FT_OBJS, CHG_NONE, .sub = &client_certificate_schema));
#undef S
