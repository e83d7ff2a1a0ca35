// SPDX-License-Identifier: Apache-2.0
/* What servers say to each other of variables. */
#pragma once
#include "rpc/messages.h"

/* Of variable_args_schema. */
struct variable_read_args {
    struct rpc_common c;
    const char *path;
    struct uuid key_id; /* to seal the answer with; zero: the caller reads it as it is */
};

struct variable_apply_args {
    struct rpc_common c;
    const char *op; /* "set", "cas", "delete", "delete-cas", "lock-acquire", "lock-release" */
    struct variable *var;
};
struct variable_apply_reply {
    struct rpc_meta m;
    const char *op, *result; /* "ok", "conflict", "conflict-redacted" */
    struct variable *input, *conflict, *output;
};
struct variable_args {
    struct rpc_common c;
    const char *path, *lock_id; /* lock_id: to renew */
};
struct variable_reply {
    struct rpc_meta m;
    struct variable *data;
};
struct variables_reply {
    struct rpc_meta m;
    struct objs data; /* variable, without items */
};

extern const struct schema variable_apply_args_schema, variable_apply_reply_schema,
    variable_args_schema, variable_renew_args_schema, variable_reply_schema,
    variable_renew_reply_schema, variables_reply_schema;
