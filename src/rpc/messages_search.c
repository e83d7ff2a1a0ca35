// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_search.h"

#include "rpc/messages_table.h"

#define S struct search_args
MESSAGE(search_args_schema, "SearchRequest", RPC_COMMON_FIELDS,
        F(1, context, "Context", NULL, FT_STR, CHG_NONE));
#undef S

#define S struct search_reply
MESSAGE(search_reply_schema, "SearchResponse", RPC_META_FIELDS,
        F(1, matches, "Matches", NULL, FT_VAL, CHG_NONE),
        F(2, truncations, "Truncations", NULL, FT_VAL, CHG_NONE));
#undef S

#define S struct fuzzy_args
MESSAGE(fuzzy_args_schema, "FuzzySearchRequest", RPC_COMMON_FIELDS,
        F(1, text, "Text", NULL, FT_STR, CHG_NONE),
        F(2, context, "Context", NULL, FT_STR, CHG_NONE));
#undef S
