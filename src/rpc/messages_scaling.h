// SPDX-License-Identifier: Apache-2.0
/* Defines the requests and responses of the Scaling.* methods, with which autoscalers read the
 * `scaling` blocks of jobs. */
#pragma once
#include "rpc/messages.h"

struct scaling_view { /* A group's scaling policy as the API shows it. */
    struct uuid id;
    const char *type;
    bool enabled;
    struct smap target;
    struct val policy;
    int64_t min, max;
    uint64_t create_index, modify_index;
};
/* The request of Scaling.ListPolicies, with optional filters. */
struct scaling_list_args {
    struct rpc_common c;
    const char *job, *type;
};
/* The response of Scaling.ListPolicies. */
struct scaling_list_reply {
    struct rpc_meta m;
    struct objs policies; /* scaling_view */
};
/* The request of Scaling.GetPolicy. */
struct scaling_args {
    struct rpc_common c;
    struct uuid id;
};
/* The response of Scaling.GetPolicy. */
struct scaling_reply {
    struct rpc_meta m;
    struct scaling_view *policy;
};

extern const struct schema scaling_stub_schema, scaling_view_schema, scaling_list_args_schema,
    scaling_list_reply_schema, scaling_args_schema, scaling_reply_schema;
