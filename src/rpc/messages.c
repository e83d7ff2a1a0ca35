// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages.h"

#include "rpc/messages_table.h"

#define S struct stats_reply
MESSAGE(stats_reply_schema, "ClientStatsResponse", RPC_META_FIELDS,
        F(1, stats, "HostStats", NULL, FT_VAL, CHG_NONE),
        F(2, text, "Text", NULL, FT_STR, CHG_NONE));
#undef S

#define S struct empty_args
MESSAGE(empty_args_schema, "GenericRequest", RPC_COMMON_FIELDS);
#undef S

/* Loops compute `fields + n_fields`, which is undefined for a null pointer even with no fields. */
static const struct field no_fields[1];
const struct schema empty_reply_schema = {
    .name = "Empty", .size = sizeof(struct empty_reply), .fields = no_fields};

#define S struct index_reply
MESSAGE(index_reply_schema, "GenericResponse", RPC_META_FIELDS);
#undef S

#define S struct text_reply
MESSAGE(text_reply_schema, "TextResponse", RPC_META_FIELDS,
        F(1, text, "Text", NULL, FT_STR, CHG_NONE));
#undef S

#define S struct texts_reply
MESSAGE(texts_reply_schema, "TextsResponse", RPC_META_FIELDS,
        F(1, texts, "Texts", NULL, FT_STRS, CHG_NONE));
#undef S
