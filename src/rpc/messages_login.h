// SPDX-License-Identifier: Apache-2.0
/* Defines the requests and responses of the login methods. ACL.Login exchanges a JWT for an ACL
 * token. An OIDC login calls ACL.OIDCAuthURL, sends the browser to that URL, and then calls
 * ACL.OIDCCompleteAuth. */
#pragma once
#include "model/access.h"
#include "model/login.h"
#include "rpc/messages.h"

/* The request of all three methods. `method` is the name of the auth method. */
struct login_args {
    struct rpc_common c;
    const char *method;
    const char *token;                                 /* The JWT for ACL.Login. */
    const char *nonce, *redirect, *state, *code, *iss; /* The parameters of the OIDC flow. */
};
/* The response of ACL.OIDCAuthURL. */
struct auth_url_reply {
    struct rpc_meta m;
    const char *url;
};
/* The response of ACL.Login and ACL.OIDCCompleteAuth. */
struct login_reply {
    struct rpc_meta m;
    struct acl_token *token;
};

extern const struct schema login_args_schema, auth_url_args_schema, complete_auth_args_schema,
    auth_url_reply_schema, login_reply_schema;
