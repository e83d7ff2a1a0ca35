// SPDX-License-Identifier: Apache-2.0
/* Search.* */
#include "server/methods/search.h"

const struct rpc_method search_methods[] = {
    {"Search.PrefixSearch", &search_args_schema, &search_reply_schema, RPC_ANY_THREAD, CAP_FILTERED,
     search_begins, ON(CLUSTER)},
    {"Search.FuzzySearch", &fuzzy_args_schema, &search_reply_schema, RPC_ANY_THREAD, CAP_FILTERED,
     search_fuzzy, ON(CLUSTER)},
};
const size_t n_search_methods = ARRAY_LEN(search_methods);
