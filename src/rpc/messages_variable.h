// SPDX-License-Identifier: Apache-2.0
/* Defines the requests and responses of the Variables.* methods. When a server forwards one within
 * its region, the variable's items travel encrypted (model/variable.h). */
#pragma once
#include "rpc/messages.h"

/* The request of Variables.Read. */
struct variable_read_args {
    struct rpc_common c;
    const char *path;
    /* The root key with which to encrypt the response, or zero for plaintext. */
    struct uuid key_id;
};

/* The request of Variables.Apply. */
struct variable_apply_args {
    struct rpc_common c;
    const char *op; /* "set", "cas", "delete", "delete-cas", "lock-acquire", "lock-release" */
    struct variable *var;
};
/* The response of Variables.Apply. */
struct variable_apply_reply {
    struct rpc_meta m;
    const char *op, *result; /* The result is "ok", "conflict" or "conflict-redacted". */
    struct variable *input, *conflict, *output;
};
/* The request of Variables.RenewLock. */
struct variable_renew_args {
    struct rpc_common c;
    const char *path, *lock_id;
};
/* The response of Variables.Read and Variables.RenewLock. */
struct variable_reply {
    struct rpc_meta m;
    struct variable *data;
};
/* The response of Variables.List. */
struct variables_reply {
    struct rpc_meta m;
    struct objs data; /* variable, without items */
};

extern const struct schema variable_apply_args_schema, variable_apply_reply_schema,
    variable_read_args_schema, variable_renew_args_schema, variable_reply_schema,
    variable_renew_reply_schema, variables_reply_schema;
