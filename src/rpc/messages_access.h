// SPDX-License-Identifier: Apache-2.0
/* Messages of ACL.* about tokens, roles and sets of policies. */
#pragma once
#include "model/access.h"
#include "rpc/messages.h"

struct acl_bootstrap_args {
    struct rpc_common c;
    const char *secret; /* "": one is made */
};
struct tokens_args {
    struct rpc_common c;
    struct objs tokens;
};
struct tokens_reply {
    struct rpc_meta m;
    struct objs tokens; /* lists leave the secrets out */
};
struct token_ids_args {
    struct rpc_common c;
    struct uuids ids;
};
struct token_args {
    struct rpc_common c;
    struct uuid accessor_id, secret_id; /* one of them */
};
struct token_list_args {
    struct rpc_common c;
    bool global_only;
};
struct token_reply {
    struct rpc_meta m;
    struct acl_token *token;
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
struct roles_args {
    struct rpc_common c;
    struct objs roles;
};
struct roles_reply {
    struct rpc_meta m;
    struct objs roles;
};
struct role_ids_args {
    struct rpc_common c;
    struct uuids ids;
};
struct role_args {
    struct rpc_common c;
    struct uuid id;
    const char *name; /* or this */
};
struct role_reply {
    struct rpc_meta m;
    struct acl_role *role;
};
struct access_names_args {
    struct rpc_common c;
    struct strs names;
};
struct access_map_reply { /* by ID or name */
    struct rpc_meta m;
    struct omap items;
};

extern const struct schema acl_token_stub_schema, acl_bootstrap_args_schema, tokens_args_schema,
    tokens_reply_schema, token_list_reply_schema, token_ids_args_schema, token_set_args_schema,
    token_args_schema, token_secret_args_schema, token_list_args_schema, token_reply_schema,
    token_map_reply_schema, roles_args_schema, roles_reply_schema, role_ids_args_schema,
    role_id_args_schema, role_name_args_schema, role_reply_schema, role_map_reply_schema,
    namespace_set_args_schema, namespace_map_reply_schema, policy_names_args_schema,
    policy_map_reply_schema, one_time_args_schema, one_time_reply_schema,
    one_time_exchange_reply_schema, introduction_args_schema, introduction_reply_schema;
