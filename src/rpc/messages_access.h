// SPDX-License-Identifier: Apache-2.0
/* Messages of ACL.* about tokens, roles and sets of policies. */
#pragma once
#include "model/access.h"
#include "rpc/messages.h"

struct acl_bootstrap_args {
    struct rpc_common c;
    const char *secret; /* "": one is made */
};
struct one_time_args {
    struct rpc_common c;
    struct uuid secret_id;
};
struct one_time_reply {
    struct rpc_meta m;
    struct one_time_token *token;
};
struct introduction_args {
    struct rpc_common c;
    nsec_t ttl;                        /* 0: the servers' */
    const char *node_name, *node_pool; /* whom it introduces; "": any name; the pool "default" */
};
struct introduction_reply {
    struct rpc_meta m;
    const char *jwt;
};

extern const struct schema acl_bootstrap_args_schema, tokens_reply_schema, token_secret_args_schema,
    token_reply_schema, role_name_args_schema, role_reply_schema, policy_map_reply_schema,
    one_time_args_schema, one_time_reply_schema, one_time_exchange_reply_schema,
    introduction_args_schema, introduction_reply_schema;
