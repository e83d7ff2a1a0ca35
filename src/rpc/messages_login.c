// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_login.h"

#include "rpc/messages_table.h"

#define MESSAGE(SCHEMA_NAME, TYPE, ...)                                                            \
    static const struct field SCHEMA_NAME##_fields[] = {__VA_ARGS__};                              \
    SCHEMA(SCHEMA_NAME, TYPE, SCHEMA_NAME##_fields)
#define B CHG_NONE

#define S struct auth_method
MESSAGE(auth_method_stub_schema, "ACLAuthMethodStub", F(1, name, "Name", NULL, FT_STR, B),
        F(2, type, "Type", NULL, FT_STR, B), F(6, is_default, "Default", NULL, FT_BOOL, B),
        F(8, hash, "Hash", NULL, FT_BYTES, B), F(11, create_index, "CreateIndex", NULL, FT_UINT, B),
        F(12, modify_index, "ModifyIndex", NULL, FT_UINT, B));
#undef S

#define S struct binding_rule
MESSAGE(binding_rule_stub_schema, "ACLBindingRuleListStub", F(1, id, "ID", NULL, FT_UUID, B),
        F(2, description, "Description", NULL, FT_STR, B),
        F(3, method, "AuthMethod", NULL, FT_STR, B), F(7, hash, "Hash", NULL, FT_BYTES, B),
        F(10, create_index, "CreateIndex", NULL, FT_UINT, B),
        F(11, modify_index, "ModifyIndex", NULL, FT_UINT, B));
#undef S

#define S struct auth_methods_args
MESSAGE(auth_methods_args_schema, "ACLAuthMethodUpsertRequest", RPC_COMMON_FIELDS,
        F(1, methods, "AuthMethods", NULL, FT_OBJS, B, .sub = &auth_method_schema));
#undef S

#define S struct auth_methods_reply
MESSAGE(auth_methods_reply_schema, "ACLAuthMethodUpsertResponse", RPC_META_FIELDS,
        F(1, methods, "AuthMethods", NULL, FT_OBJS, B, .sub = &auth_method_schema));
MESSAGE(auth_method_list_reply_schema, "ACLAuthMethodListResponse", RPC_META_FIELDS,
        F(1, methods, "AuthMethods", NULL, FT_OBJS, B, .sub = &auth_method_stub_schema));
#undef S

#define S struct auth_names_args
MESSAGE(auth_names_args_schema, "ACLAuthMethodDeleteRequest", RPC_COMMON_FIELDS,
        F(1, names, "Names", NULL, FT_STRS, B));
MESSAGE(auth_method_set_args_schema, "ACLAuthMethodsGetRequest", RPC_COMMON_FIELDS,
        F(1, names, "Names", NULL, FT_STRS, B));
#undef S

#define S struct auth_name_args
MESSAGE(auth_name_args_schema, "ACLAuthMethodGetRequest", RPC_COMMON_FIELDS,
        F(1, name, "MethodName", NULL, FT_STR, B));
#undef S

#define S struct auth_method_reply
MESSAGE(auth_method_reply_schema, "ACLAuthMethodGetResponse", RPC_META_FIELDS,
        F(1, method, "AuthMethod", NULL, FT_OBJ, B, .sub = &auth_method_schema));
#undef S

#define S struct binding_rules_args
MESSAGE(binding_rules_args_schema, "ACLBindingRulesUpsertRequest", RPC_COMMON_FIELDS,
        F(1, rules, "ACLBindingRules", NULL, FT_OBJS, B, .sub = &binding_rule_schema));
#undef S

#define S struct binding_rules_reply
MESSAGE(binding_rules_reply_schema, "ACLBindingRulesUpsertResponse", RPC_META_FIELDS,
        F(1, rules, "ACLBindingRules", NULL, FT_OBJS, B, .sub = &binding_rule_schema));
MESSAGE(binding_rule_list_reply_schema, "ACLBindingRulesListResponse", RPC_META_FIELDS,
        F(1, rules, "ACLBindingRules", NULL, FT_OBJS, B, .sub = &binding_rule_stub_schema));
#undef S

#define S struct binding_ids_args
MESSAGE(binding_ids_args_schema, "ACLBindingRulesDeleteRequest", RPC_COMMON_FIELDS,
        F(1, ids, "ACLBindingRuleIDs", NULL, FT_UUIDS, B));
MESSAGE(binding_set_args_schema, "ACLBindingRulesRequest", RPC_COMMON_FIELDS,
        F(1, ids, "ACLBindingRuleIDs", NULL, FT_UUIDS, B));
#undef S

#define S struct binding_id_args
MESSAGE(binding_id_args_schema, "ACLBindingRuleRequest", RPC_COMMON_FIELDS,
        F(1, id, "ACLBindingRuleID", NULL, FT_UUID, B));
#undef S

#define S struct binding_rule_reply
MESSAGE(binding_rule_reply_schema, "ACLBindingRuleResponse", RPC_META_FIELDS,
        F(1, rule, "ACLBindingRule", NULL, FT_OBJ, B, .sub = &binding_rule_schema));
#undef S

#define S struct login_map_reply
MESSAGE(auth_method_map_reply_schema, "ACLAuthMethodsGetResponse", RPC_META_FIELDS,
        F(1, items, "AuthMethods", NULL, FT_OMAP, B, .sub = &auth_method_schema));
MESSAGE(binding_map_reply_schema, "ACLBindingRulesResponse", RPC_META_FIELDS,
        F(1, items, "ACLBindingRules", NULL, FT_OMAP, B, .sub = &binding_rule_schema));
#undef S

#define S struct login_args
MESSAGE(login_args_schema, "ACLLoginRequest", RPC_COMMON_FIELDS,
        F(1, method, "AuthMethodName", NULL, FT_STR, B),
        F(2, token, "LoginToken", NULL, FT_STR, B, .flags = FF_SECRET));
MESSAGE(auth_url_args_schema, "ACLOIDCAuthURLRequest", RPC_COMMON_FIELDS,
        F(1, method, "AuthMethodName", NULL, FT_STR, B),
        F(3, redirect, "RedirectURI", NULL, FT_STR, B),
        F(4, nonce, "ClientNonce", NULL, FT_STR, B, .flags = FF_SECRET));
MESSAGE(complete_auth_args_schema, "ACLOIDCCompleteAuthRequest", RPC_COMMON_FIELDS,
        F(1, method, "AuthMethodName", NULL, FT_STR, B),
        F(3, redirect, "RedirectURI", NULL, FT_STR, B),
        F(4, nonce, "ClientNonce", NULL, FT_STR, B, .flags = FF_SECRET),
        F(5, state, "State", NULL, FT_STR, B, .flags = FF_SECRET),
        F(6, code, "Code", NULL, FT_STR, B, .flags = FF_SECRET), F(7, iss, "Iss", NULL, FT_STR, B));
#undef S

#define S struct auth_url_reply
MESSAGE(auth_url_reply_schema, "ACLOIDCAuthURLResponse", RPC_META_FIELDS,
        F(1, url, "AuthURL", NULL, FT_STR, B));
#undef S

#define S struct login_reply
MESSAGE(login_reply_schema, "ACLLoginResponse", RPC_META_FIELDS,
        F(1, token, "ACLToken", NULL, FT_OBJ, B, .sub = &acl_token_schema));
#undef S
