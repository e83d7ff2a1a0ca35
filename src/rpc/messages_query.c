// SPDX-License-Identifier: Apache-2.0
/* Field tables: deleting and counting evaluations, fuzzy search, public keys. */
#include "rpc/messages_table.h"

#define S struct eval_delete_args
static const struct field eval_delete_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, eval_ids, "EvalIDs", NULL, FT_UUIDS, CHG_NONE),
};
SCHEMA(eval_delete_args_schema, "EvalDeleteRequest", eval_delete_args_fields);
#undef S

#define S struct eval_delete_reply
static const struct field eval_delete_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, count, "Count", NULL, FT_INT, CHG_NONE),
};
SCHEMA(eval_delete_reply_schema, "EvalDeleteResponse", eval_delete_reply_fields);
#undef S

#define S struct fuzzy_args
static const struct field fuzzy_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, text, "Text", NULL, FT_STR, CHG_NONE),
    F(2, context, "Context", NULL, FT_STR, CHG_NONE),
};
SCHEMA(fuzzy_args_schema, "FuzzySearchRequest", fuzzy_args_fields);
#undef S

#define S struct public_key
static const struct field public_key_fields[] = {
    F(1, id, "KeyID", NULL, FT_UUID, CHG_NONE),
    F(2, key, "PublicKey", NULL, FT_BYTES, CHG_NONE),
    F(3, algorithm, "Algorithm", NULL, FT_STR, CHG_NONE),
    F(4, use, "Use", NULL, FT_STR, CHG_NONE),
    F(5, create_time, "CreateTime", NULL, FT_INT, CHG_NONE),
};
SCHEMA(public_key_schema, "KeyringPublicKey", public_key_fields);
#undef S

#define S struct public_keys_reply
static const struct field public_keys_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, keys, "PublicKeys", NULL, FT_OBJS, CHG_NONE, .sub = &public_key_schema),
    F(2, rotation_threshold, "RotationThreshold", NULL, FT_DUR, CHG_NONE),
};
SCHEMA(public_keys_reply_schema, "KeyringListPublicResponse", public_keys_reply_fields);
#undef S
