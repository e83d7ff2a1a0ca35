// SPDX-License-Identifier: Apache-2.0
/* The method table of Search.*. */
#include "rpc/messages_search.h"
#include "server/methods/search.h"

static const struct rpc_method methods[] = {
    {"Search.PrefixSearch", &search_args_schema, &search_reply_schema, RPC_ANY_THREAD, CAP_FILTERED,
     search_handle_prefix, ON(CLUSTER)},
    {"Search.FuzzySearch", &fuzzy_args_schema, &search_reply_schema, RPC_ANY_THREAD, CAP_FILTERED,
     search_handle_fuzzy, ON(CLUSTER)},
};
const struct rpc_endpoint search_endpoint = {methods, ARRAY_LEN(methods)};
