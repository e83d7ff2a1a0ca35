// SPDX-License-Identifier: Apache-2.0
/* The RPC messages of prefix and fuzzy search. */
#pragma once
#include "rpc/messages.h"

struct search_args {
    struct rpc_common c;
    const char *context; /* "all", "jobs", "allocs", "nodes", "evals", "deployment" */
};
struct fuzzy_args {
    struct rpc_common c;
    const char *text, *context;
};
struct search_reply { /* of a fuzzy search, lists of {ID, Scope} */
    struct rpc_meta m;
    struct val matches, truncations; /* context -> list of text; context -> bool */
};

extern const struct schema search_args_schema, search_reply_schema, fuzzy_args_schema;
