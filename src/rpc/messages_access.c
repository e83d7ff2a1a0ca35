// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_access.h"

#include "rpc/messages_object.h"
#include "rpc/messages_table.h"

#define B CHG_NONE

#define S struct acl_bootstrap_args
MESSAGE(acl_bootstrap_args_schema, "ACLTokenBootstrapRequest", RPC_COMMON_FIELDS,
        F(1, secret, "BootstrapSecret", NULL, FT_STR, B, .flags = FF_SECRET));
#undef S

#define S struct one_time_args
MESSAGE(one_time_args_schema, "OneTimeTokenExchangeRequest", RPC_COMMON_FIELDS,
        F(1, secret_id, "OneTimeSecretID", NULL, FT_UUID, B, .flags = FF_SECRET));
#undef S

#define S struct one_time_reply
MESSAGE(one_time_reply_schema, "OneTimeTokenUpsertResponse", RPC_META_FIELDS,
        F(1, token, "OneTimeToken", NULL, FT_OBJ, B, .sub = &one_time_token_schema));
#undef S

#define S struct introduction_args
MESSAGE(introduction_args_schema, "ACLCreateClientIntroductionTokenRequest", RPC_COMMON_FIELDS,
        F(1, ttl, "TTL", NULL, FT_DUR, B, .flags = FF_TEXT | FF_OMIT),
        F(2, node_name, "NodeName", NULL, FT_STR, B), F(3, node_pool, "NodePool", NULL, FT_STR, B));
#undef S

#define S struct introduction_reply
MESSAGE(introduction_reply_schema, "ACLCreateClientIntroductionTokenResponse", RPC_META_FIELDS,
        F(1, jwt, "JWT", NULL, FT_STR, B, .flags = FF_SECRET));
#undef S

#define S struct object_args
MESSAGE(token_secret_args_schema, "ResolveACLTokenRequest", RPC_COMMON_FIELDS,
        F(2, id, "SecretID", NULL, FT_UUID, B, .flags = FF_SECRET));
MESSAGE(role_name_args_schema, "ACLRoleByNameRequest", RPC_COMMON_FIELDS,
        F(2, name, "RoleName", NULL, FT_STR, B));
#undef S

#define S struct object_reply
MESSAGE(token_reply_schema, "SingleACLTokenResponse", RPC_META_FIELDS,
        F(1, object, "Token", NULL, FT_OBJ, B, .sub = &acl_token_schema));
MESSAGE(one_time_exchange_reply_schema, "OneTimeTokenExchangeResponse", RPC_META_FIELDS,
        F(1, object, "Token", NULL, FT_OBJ, B, .sub = &acl_token_schema));
MESSAGE(role_reply_schema, "ACLRoleByIDResponse", RPC_META_FIELDS,
        F(1, object, "ACLRole", NULL, FT_OBJ, B, .sub = &acl_role_schema));
#undef S

#define S struct object_list_reply
MESSAGE(tokens_reply_schema, "ACLTokenUpsertResponse", RPC_META_FIELDS,
        F(1, objects, "Tokens", NULL, FT_OBJS, B, .sub = &acl_token_schema));
#undef S

#define S struct object_map_reply
MESSAGE(policy_map_reply_schema, "ACLPolicySetResponse", RPC_META_FIELDS,
        F(1, items, "Policies", NULL, FT_OMAP, B, .sub = &acl_policy_schema));
#undef S
