// SPDX-License-Identifier: Apache-2.0
/* The RPC messages that read and delete evaluations. */
#pragma once
#include "rpc/messages.h"

struct evals_reply {
    struct rpc_meta m;
    struct objs evaluations;
};
struct eval_args {
    struct rpc_common c;
    struct uuid eval_id;
    bool related; /* with those before and after it */
};
struct eval_list_args {
    struct rpc_common c;
    const char *job, *status;
};
struct eval_reply {
    struct rpc_meta m;
    struct evaluation *eval;
};
struct eval_delete_args { /* by IDs or by c.filter */
    struct rpc_common c;
    struct uuids eval_ids;
};
struct eval_delete_reply { /* Count, too */
    struct rpc_meta m;
    int64_t count;
};

extern const struct schema evals_reply_schema, eval_args_schema, eval_list_args_schema,
    eval_reply_schema, eval_delete_args_schema, eval_delete_reply_schema;
