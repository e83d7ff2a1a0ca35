// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_login.h"

#include "rpc/messages_table.h"

#define B CHG_NONE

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
