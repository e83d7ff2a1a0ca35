// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_object.h"

#include "rpc/messages_table.h"

/* The size of a message's struct, and its own field without a name. */
struct layout {
    size_t size;
    struct field field;
};
#define LAYOUT(STRUCT, MEMBER, TYPE, SUB)                                                          \
    ((struct layout){sizeof(struct STRUCT),                                                        \
                     {.num = 1,                                                                    \
                      .type = (TYPE),                                                              \
                      .change = CHG_NONE,                                                          \
                      .sub = (SUB),                                                                \
                      .offset = offsetof(struct STRUCT, MEMBER),                                   \
                      .size = sizeof(((struct STRUCT *)0)->MEMBER)}})

static const struct schema *extend_schema(const struct schema *common, struct object_message names,
                                          struct layout layout,
                                          struct object_message_schema *storage)
{
    if (!names.type)
        return common;
    assert(common->n_fields < ARRAY_LEN(storage->fields));
    memcpy(storage->fields, common->fields, common->n_fields * sizeof(struct field));
    layout.field.name = names.field;
    storage->fields[common->n_fields] = layout.field;
    storage->schema =
        (struct schema){names.type, layout.size, storage->fields, common->n_fields + 1};
    return &storage->schema;
}

const struct schema *object_request_schema(const struct object_kind *kind, enum object_op op,
                                           struct object_message_schema *storage)
{
    struct layout layout = LAYOUT(object_keys_args, keys, kind->has_id ? FT_UUIDS : FT_STRS, NULL);
    if (op == OBJECT_LIST)
        layout = LAYOUT(object_list_args, global_only, FT_BOOL, NULL);
    else if (op == OBJECT_GET)
        layout = kind->has_id ? LAYOUT(object_args, id, FT_UUID, NULL)
                              : LAYOUT(object_args, name, FT_STR, NULL);
    else if (op == OBJECT_UPSERT)
        layout = LAYOUT(object_upsert_args, objects, FT_OBJS, kind->schema);
    return extend_schema(&empty_args_schema, kind->methods[op].request, layout, storage);
}

const struct schema *object_response_schema(const struct object_kind *kind, enum object_op op,
                                            struct object_message_schema *storage)
{
    struct layout layout = LAYOUT(object_list_reply, objects, FT_OBJS, kind->schema);
    if (op == OBJECT_LIST && kind->stub_schema)
        layout.field.sub = kind->stub_schema;
    else if (op == OBJECT_GET)
        layout = LAYOUT(object_reply, object, FT_OBJ, kind->schema);
    else if (op == OBJECT_GET_MANY)
        layout = LAYOUT(object_map_reply, items, FT_OMAP, kind->schema);
    return extend_schema(&index_reply_schema, kind->methods[op].response, layout, storage);
}

#define S struct object_args
MESSAGE(quota_usage_args_schema, "NamedRequest", RPC_COMMON_FIELDS,
        F(1, name, "Name", NULL, FT_STR, CHG_NONE));
#undef S

#define S struct object_reply
MESSAGE(quota_usage_reply_schema, "SingleQuotaUsageResponse", RPC_META_FIELDS,
        F(1, object, "Usage", NULL, FT_OBJ, CHG_NONE, .sub = &quota_usage_schema));
#undef S

#define S struct object_list_reply
MESSAGE(quota_usages_reply_schema, "QuotaUsageListResponse", RPC_META_FIELDS,
        F(1, objects, "Usages", NULL, FT_OBJS, CHG_NONE, .sub = &quota_usage_schema));
#undef S
