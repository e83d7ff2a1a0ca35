// SPDX-License-Identifier: Apache-2.0
/* Field tables of the messages about named objects: the same for each row of model/kinds.h. */
#include "rpc/messages_table.h"

#define S struct object_args
static const struct field object_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, name, "Name", NULL, FT_STR, CHG_NONE),
};
SCHEMA(object_args_schema, "NamedRequest", object_args_fields);
#undef S

#define S struct object_reply
#define KIND(type, ID, text, table, entry, number, Type, Service, List, One, Many, Names, ...)     \
    static const struct field type##_reply_fields[] = {                                            \
        RPC_META_FIELDS, F(1, object, One, NULL, FT_OBJ, CHG_NONE, .sub = &type##_schema)};        \
    SCHEMA(type##_reply_schema, "Single" Type "Response", type##_reply_fields);
NAMED_KINDS(KIND)
#undef KIND
#undef S

#define S struct object_list_reply
#define KIND(type, ID, text, table, entry, number, Type, Service, List, One, Many, Names, ...)     \
    static const struct field type##_list_reply_fields[] = {                                       \
        RPC_META_FIELDS, F(1, objects, Many, NULL, FT_OBJS, CHG_NONE, .sub = &type##_schema)};     \
    SCHEMA(type##_list_reply_schema, Type "ListResponse", type##_list_reply_fields);
NAMED_KINDS(KIND)
#undef KIND
#undef S

#define S struct object_upsert_args
#define KIND(type, ID, text, table, entry, number, Type, Service, List, One, Many, Names, ...)     \
    static const struct field type##_upsert_args_fields[] = {                                      \
        RPC_COMMON_FIELDS, F(1, objects, Many, NULL, FT_OBJS, CHG_NONE, .sub = &type##_schema)};   \
    SCHEMA(type##_upsert_args_schema, Type "UpsertRequest", type##_upsert_args_fields);
NAMED_KINDS(KIND)
#undef KIND
#undef S

#define S struct object_keys_args
#define KIND(type, ID, text, table, entry, number, Type, Service, List, One, Many, Names, ...)     \
    static const struct field type##_delete_args_fields[] = {                                      \
        RPC_COMMON_FIELDS, F(1, names, Names, NULL, FT_STRS, CHG_NONE)};                           \
    SCHEMA(type##_delete_args_schema, Type "DeleteRequest", type##_delete_args_fields);
NAMED_KINDS(KIND)
#undef KIND
#undef S

#define S struct object_reply
static const struct field quota_usage_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, object, "Usage", NULL, FT_OBJ, CHG_NONE, .sub = &quota_usage_schema),
};
SCHEMA(quota_usage_reply_schema, "SingleQuotaUsageResponse", quota_usage_reply_fields);
#undef S

#define S struct object_list_reply
static const struct field quota_usages_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, objects, "Usages", NULL, FT_OBJS, CHG_NONE, .sub = &quota_usage_schema),
};
SCHEMA(quota_usages_reply_schema, "QuotaUsageListResponse", quota_usages_reply_fields);
#undef S
