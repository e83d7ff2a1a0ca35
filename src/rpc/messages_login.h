// SPDX-License-Identifier: Apache-2.0
/* Messages of ACL.* about auth methods, binding rules and logins. */
#pragma once
#include "model/access.h"
#include "model/login.h"
#include "rpc/messages.h"

struct auth_methods_args {
    struct rpc_common c;
    struct objs methods;
};
struct auth_methods_reply {
    struct rpc_meta m;
    struct objs methods;
};
struct auth_names_args {
    struct rpc_common c;
    struct strs names;
};
struct auth_name_args {
    struct rpc_common c;
    const char *name;
};
struct auth_method_reply {
    struct rpc_meta m;
    struct auth_method *method;
};
struct binding_rules_args {
    struct rpc_common c;
    struct objs rules;
};
struct binding_rules_reply {
    struct rpc_meta m;
    struct objs rules;
};
struct binding_ids_args {
    struct rpc_common c;
    struct uuids ids;
};
struct binding_id_args {
    struct rpc_common c;
    struct uuid id;
};
struct binding_rule_reply {
    struct rpc_meta m;
    struct binding_rule *rule;
};
struct login_map_reply { /* by name or ID */
    struct rpc_meta m;
    struct omap items;
};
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

extern const struct schema auth_method_stub_schema, binding_rule_stub_schema,
    auth_methods_args_schema, auth_methods_reply_schema, auth_method_list_reply_schema,
    auth_names_args_schema, auth_method_set_args_schema, auth_method_map_reply_schema,
    auth_name_args_schema, auth_method_reply_schema, binding_rules_args_schema,
    binding_rules_reply_schema, binding_rule_list_reply_schema, binding_ids_args_schema,
    binding_set_args_schema, binding_map_reply_schema, binding_id_args_schema,
    binding_rule_reply_schema, login_args_schema, auth_url_args_schema, complete_auth_args_schema,
    auth_url_reply_schema, login_reply_schema;
