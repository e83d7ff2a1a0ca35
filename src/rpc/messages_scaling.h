// SPDX-License-Identifier: Apache-2.0
/* The RPC messages of the Scaling.* methods. */
#pragma once
#include "rpc/messages.h"

struct scaling_view { /* a group's policy */
    struct uuid id;
    const char *type;
    bool enabled;
    struct smap target;
    struct val policy;
    int64_t min, max;
    uint64_t create_index, modify_index;
};
struct scaling_list_args {
    struct rpc_common c;
    const char *job, *type;
};
struct scaling_list_reply {
    struct rpc_meta m;
    struct objs policies; /* scaling_view */
};
struct scaling_args {
    struct rpc_common c;
    struct uuid id;
};
struct scaling_reply {
    struct rpc_meta m;
    struct scaling_view *policy;
};

extern const struct schema scaling_stub_schema, scaling_view_schema, scaling_list_args_schema,
    scaling_list_reply_schema, scaling_args_schema, scaling_reply_schema;
