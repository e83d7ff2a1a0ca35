// SPDX-License-Identifier: Apache-2.0
/* Defines the requests and responses of the ACL.* methods for bootstrapping, one-time tokens and
 * client introduction tokens. Methods that read or write stored ACL objects use the structs of
 * rpc/messages_object.h. Logins are in rpc/messages_login.h. */
#pragma once
#include "model/access.h"
#include "rpc/messages.h"

/* The request of ACL.Bootstrap. */
struct acl_bootstrap_args {
    struct rpc_common c;
    const char *secret; /* The first token's secret, or "" to generate one. */
};
/* The request of ACL.ExchangeOneTimeToken. */
struct one_time_args {
    struct rpc_common c;
    struct uuid secret_id;
};
/* The response of ACL.UpsertOneTimeToken. */
struct one_time_reply {
    struct rpc_meta m;
    struct one_time_token *token;
};
/* The request of ACL.CreateClientIntroductionToken, whose JWT lets a new client register. */
struct introduction_args {
    struct rpc_common c;
    nsec_t ttl; /* 0 selects the servers' default. */
    /* The node that may use the token. An empty name allows any, and an empty pool means
     * "default". */
    const char *node_name, *node_pool;
};
/* The response of ACL.CreateClientIntroductionToken. */
struct introduction_reply {
    struct rpc_meta m;
    const char *jwt;
};

extern const struct schema acl_bootstrap_args_schema, tokens_reply_schema, token_secret_args_schema,
    token_reply_schema, role_name_args_schema, role_reply_schema, policy_map_reply_schema,
    one_time_args_schema, one_time_reply_schema, one_time_exchange_reply_schema,
    introduction_args_schema, introduction_reply_schema;
