// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_alloc.h"

#include "rpc/messages_stub.h"
#include "rpc/messages_table.h"

#define S struct alloc_stub_fields
static const struct field alloc_stub_fields_fields[] = {
    F(1, resources, "Resources", NULL, FT_BOOL, CHG_NONE),
    F(2, task_states, "TaskStates", NULL, FT_BOOL, CHG_NONE, .def = "true"),
};
static SCHEMA(alloc_stub_fields_schema, "AllocStubFields", alloc_stub_fields_fields);
#undef S

#define S struct alloc_list_args
MESSAGE(alloc_list_args_schema, "AllocListRequest", RPC_COMMON_FIELDS,
        F(1, fields, "Fields", NULL, FT_OBJ, CHG_NONE, .sub = &alloc_stub_fields_schema));
#undef S

#define S struct alloc_args
MESSAGE(alloc_args_schema, "AllocSpecificRequest", RPC_COMMON_FIELDS,
        F(1, alloc_id, "AllocID", NULL, FT_UUID, CHG_NONE),
        F(2, own_group_only, "OwnGroupOnly", NULL, FT_BOOL, CHG_NONE, .flags = FF_OMIT));
#undef S

#define S struct alloc_ids_args
MESSAGE(alloc_ids_args_schema, "AllocsGetRequest", RPC_COMMON_FIELDS,
        F(1, alloc_ids, "AllocIDs", NULL, FT_UUIDS, CHG_NONE, .max_items = NODE_BATCH_MAX),
        F(2, own_group_only, "OwnGroupOnly", NULL, FT_BOOL, CHG_NONE, .flags = FF_OMIT));
#undef S

#define S struct alloc_stop_args
static const struct field alloc_stop_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, alloc_id, "AllocID", NULL, FT_UUID, CHG_NONE),
    F(2, no_shutdown_delay, "NoShutdownDelay", NULL, FT_BOOL, CHG_NONE),
    F(3, reschedule, "Reschedule", NULL, FT_BOOL, CHG_NONE),
};
SCHEMA(alloc_stop_args_schema, "AllocStopRequest", alloc_stop_args_fields);
#undef S

#define S struct alloc_reply
MESSAGE(alloc_reply_schema, "SingleAllocResponse", RPC_META_FIELDS,
        F(1, alloc, "Alloc", NULL, FT_OBJ, CHG_NONE, .sub = &allocation_schema));
#undef S

#define S struct full_allocs_reply
MESSAGE(full_allocs_reply_schema, "AllocsGetResponse", RPC_META_FIELDS,
        F(1, allocs, "Allocs", NULL, FT_OBJS, CHG_NONE, .sub = &allocation_schema),
        F(2, deferred, "Deferred", NULL, FT_UUIDS, CHG_NONE, .flags = FF_OMIT),
        F(3, displaced, "Displaced", NULL, FT_UUIDS, CHG_NONE, .flags = FF_OMIT));
#undef S

#define S struct eval_id_reply
MESSAGE(eval_id_reply_schema, "AllocStopResponse", RPC_META_FIELDS,
        F(1, eval_id, "EvalID", NULL, FT_UUID, CHG_NONE));
#undef S

/* The fields that every question for one allocation has. */
#define S struct alloc_args
MESSAGE(alloc_checks_args_schema, "AllocChecksRequest", RPC_COMMON_FIELDS,
        F(1, alloc_id, "AllocID", NULL, FT_UUID, CHG_NONE));
#undef S

#define S struct allocs_reply
MESSAGE(allocs_reply_schema, "AllocListResponse", RPC_META_FIELDS,
        F(1, allocations, "Allocations", NULL, FT_OBJS, CHG_NONE, .sub = &alloc_stub_schema));
#undef S
