// SPDX-License-Identifier: Apache-2.0
/* Defines the requests and responses of the methods that read and delete evaluations. */
#pragma once
#include "rpc/messages.h"

/* The response of Eval.List and Job.Evaluations. */
struct evals_reply {
    struct rpc_meta m;
    struct objs evaluations;
};
/* The request of Eval.GetEval and Eval.Allocations. */
struct eval_args {
    struct rpc_common c;
    struct uuid eval_id;
    bool related; /* Includes the evaluations that precede and follow this one. */
};
/* The request of Eval.List, with optional filters. */
struct eval_list_args {
    struct rpc_common c;
    const char *job, *status;
};
/* The response of Eval.GetEval. */
struct eval_reply {
    struct rpc_meta m;
    struct evaluation *eval;
};
/* The request of Eval.Delete, which selects evaluations by ID or by c.filter. */
struct eval_delete_args {
    struct rpc_common c;
    struct uuids eval_ids;
};
/* The response of Eval.Delete and Eval.Count. */
struct eval_delete_reply {
    struct rpc_meta m;
    int64_t count;
};

extern const struct schema evals_reply_schema, eval_args_schema, eval_list_args_schema,
    eval_reply_schema, eval_delete_args_schema, eval_delete_reply_schema;
