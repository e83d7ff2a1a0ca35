// SPDX-License-Identifier: Apache-2.0
/* Defines the requests and the response of the methods behind /v1/search. A context is the kind of
 * object to search for. */
#pragma once
#include "rpc/messages.h"

/* The request of Search.PrefixSearch. The prefix is among the common fields. */
struct search_args {
    struct rpc_common c;
    const char *context; /* For example "all", "jobs", "allocs" or "nodes". */
};
/* The request of Search.FuzzySearch. */
struct fuzzy_args {
    struct rpc_common c;
    const char *text, *context;
};
/* The response of both methods. */
struct search_reply {
    struct rpc_meta m;
    /* For each context, the list of matches and whether it was truncated. A match is a string, or
     * {ID, Scope} in a fuzzy search. */
    struct val matches, truncations;
};

extern const struct schema search_args_schema, search_reply_schema, fuzzy_args_schema;
