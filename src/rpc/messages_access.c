// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_access.h"

#include "rpc/messages_table.h"

#define MESSAGE(SCHEMA_NAME, TYPE, ...)                                                            \
    static const struct field SCHEMA_NAME##_fields[] = {__VA_ARGS__};                              \
    SCHEMA(SCHEMA_NAME, TYPE, SCHEMA_NAME##_fields)
#define B CHG_NONE

#define S struct acl_token
MESSAGE(acl_token_stub_schema, "ACLTokenListStub",
        F(1, accessor_id, "AccessorID", NULL, FT_UUID, B), F(3, name, "Name", NULL, FT_STR, B),
        F(4, type, "Type", NULL, FT_STR, B), F(5, policies, "Policies", NULL, FT_STRS, B),
        F(6, roles, "Roles", NULL, FT_OBJS, B, .sub = &acl_role_link_schema),
        F(7, global, "Global", NULL, FT_BOOL, B), F(8, hash, "Hash", NULL, FT_BYTES, B),
        F(9, create_time, "CreateTime", NULL, FT_TIME, B),
        F(10, expiration_time, "ExpirationTime", NULL, FT_TIME, B, .flags = FF_OMIT),
        F(12, create_index, "CreateIndex", NULL, FT_UINT, B),
        F(13, modify_index, "ModifyIndex", NULL, FT_UINT, B));
#undef S

#define S struct acl_bootstrap_args
MESSAGE(acl_bootstrap_args_schema, "ACLTokenBootstrapRequest", RPC_COMMON_FIELDS,
        F(1, secret, "BootstrapSecret", NULL, FT_STR, B, .flags = FF_SECRET));
#undef S

#define S struct tokens_args
MESSAGE(tokens_args_schema, "ACLTokenUpsertRequest", RPC_COMMON_FIELDS,
        F(1, tokens, "Tokens", NULL, FT_OBJS, B, .sub = &acl_token_schema));
#undef S

#define S struct tokens_reply
MESSAGE(tokens_reply_schema, "ACLTokenUpsertResponse", RPC_META_FIELDS,
        F(1, tokens, "Tokens", NULL, FT_OBJS, B, .sub = &acl_token_schema));
MESSAGE(token_list_reply_schema, "ACLTokenListResponse", RPC_META_FIELDS,
        F(1, tokens, "Tokens", NULL, FT_OBJS, B, .sub = &acl_token_stub_schema));
#undef S

#define S struct token_ids_args
MESSAGE(token_ids_args_schema, "ACLTokenDeleteRequest", RPC_COMMON_FIELDS,
        F(1, ids, "AccessorIDs", NULL, FT_UUIDS, B));
MESSAGE(token_set_args_schema, "ACLTokenSetRequest", RPC_COMMON_FIELDS,
        F(1, ids, "AccessorIDS", NULL, FT_UUIDS, B));
#undef S

#define S struct token_args
MESSAGE(token_args_schema, "ACLTokenSpecificRequest", RPC_COMMON_FIELDS,
        F(1, accessor_id, "AccessorID", NULL, FT_UUID, B));
MESSAGE(token_secret_args_schema, "ResolveACLTokenRequest", RPC_COMMON_FIELDS,
        F(2, secret_id, "SecretID", NULL, FT_UUID, B, .flags = FF_SECRET));
#undef S

#define S struct token_list_args
MESSAGE(token_list_args_schema, "ACLTokenListRequest", RPC_COMMON_FIELDS,
        F(1, global_only, "GlobalOnly", NULL, FT_BOOL, B));
#undef S

#define S struct token_reply
MESSAGE(token_reply_schema, "SingleACLTokenResponse", RPC_META_FIELDS,
        F(1, token, "Token", NULL, FT_OBJ, B, .sub = &acl_token_schema));
#undef S

#define S struct one_time_args
MESSAGE(one_time_args_schema, "OneTimeTokenExchangeRequest", RPC_COMMON_FIELDS,
        F(1, secret_id, "OneTimeSecretID", NULL, FT_UUID, B, .flags = FF_SECRET));
#undef S

#define S struct one_time_reply
MESSAGE(one_time_reply_schema, "OneTimeTokenUpsertResponse", RPC_META_FIELDS,
        F(1, token, "OneTimeToken", NULL, FT_OBJ, B, .sub = &one_time_token_schema));
#undef S

#define S struct token_reply
MESSAGE(one_time_exchange_reply_schema, "OneTimeTokenExchangeResponse", RPC_META_FIELDS,
        F(1, token, "Token", NULL, FT_OBJ, B, .sub = &acl_token_schema));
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

#define S struct roles_args
MESSAGE(roles_args_schema, "ACLRolesUpsertRequest", RPC_COMMON_FIELDS,
        F(1, roles, "ACLRoles", NULL, FT_OBJS, B, .sub = &acl_role_schema));
#undef S

#define S struct roles_reply
MESSAGE(roles_reply_schema, "ACLRolesListResponse", RPC_META_FIELDS,
        F(1, roles, "ACLRoles", NULL, FT_OBJS, B, .sub = &acl_role_schema));
#undef S

#define S struct role_ids_args
MESSAGE(role_ids_args_schema, "ACLRolesByIDRequest", RPC_COMMON_FIELDS,
        F(1, ids, "ACLRoleIDs", NULL, FT_UUIDS, B));
#undef S

#define S struct role_args
MESSAGE(role_id_args_schema, "ACLRoleByIDRequest", RPC_COMMON_FIELDS,
        F(1, id, "RoleID", NULL, FT_UUID, B));
MESSAGE(role_name_args_schema, "ACLRoleByNameRequest", RPC_COMMON_FIELDS,
        F(2, name, "RoleName", NULL, FT_STR, B));
#undef S

#define S struct role_reply
MESSAGE(role_reply_schema, "ACLRoleByIDResponse", RPC_META_FIELDS,
        F(1, role, "ACLRole", NULL, FT_OBJ, B, .sub = &acl_role_schema));
#undef S

#define S struct access_names_args
MESSAGE(namespace_set_args_schema, "NamespaceSetRequest", RPC_COMMON_FIELDS,
        F(1, names, "Namespaces", NULL, FT_STRS, B));
MESSAGE(policy_names_args_schema, "ACLPolicySetRequest", RPC_COMMON_FIELDS,
        F(1, names, "Names", NULL, FT_STRS, B));
#undef S

#define S struct access_map_reply
MESSAGE(namespace_map_reply_schema, "NamespaceSetResponse", RPC_META_FIELDS,
        F(1, items, "Namespaces", NULL, FT_OMAP, B, .sub = &namespace_schema));
MESSAGE(policy_map_reply_schema, "ACLPolicySetResponse", RPC_META_FIELDS,
        F(1, items, "Policies", NULL, FT_OMAP, B, .sub = &acl_policy_schema));
MESSAGE(token_map_reply_schema, "ACLTokenSetResponse", RPC_META_FIELDS,
        F(1, items, "Tokens", NULL, FT_OMAP, B, .sub = &acl_token_schema));
MESSAGE(role_map_reply_schema, "ACLRolesByIDResponse", RPC_META_FIELDS,
        F(1, items, "ACLRoles", NULL, FT_OMAP, B, .sub = &acl_role_schema));
#undef S
