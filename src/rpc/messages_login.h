// SPDX-License-Identifier: Apache-2.0
/* Messages of ACL.* about logins. */
#pragma once
#include "model/access.h"
#include "model/login.h"
#include "rpc/messages.h"

struct login_args {
    struct rpc_common c;
    const char *method;
    const char *token;                                 /* ACL.Login */
    const char *nonce, *redirect, *state, *code, *iss; /* of a browser */
};
struct auth_url_reply {
    struct rpc_meta m;
    const char *url;
};
struct login_reply {
    struct rpc_meta m;
    struct acl_token *token;
};

extern const struct schema login_args_schema, auth_url_args_schema, complete_auth_args_schema,
    auth_url_reply_schema, login_reply_schema;
