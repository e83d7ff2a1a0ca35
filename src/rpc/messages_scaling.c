// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_scaling.h"

#include "rpc/messages_table.h"

#define S struct scaling_view
#define COMMON                                                                                     \
    F(1, id, "ID", NULL, FT_UUID, CHG_NONE), F(2, enabled, "Enabled", NULL, FT_BOOL, CHG_NONE),    \
        F(3, type, "Type", NULL, FT_STR, CHG_NONE),                                                \
        F(4, target, "Target", NULL, FT_SMAP, CHG_NONE),                                           \
        F(5, create_index, "CreateIndex", NULL, FT_UINT, CHG_NONE),                                \
        F(6, modify_index, "ModifyIndex", NULL, FT_UINT, CHG_NONE)
static const struct field scaling_stub_fields[] = {COMMON};
SCHEMA(scaling_stub_schema, "ScalingPolicyListStub", scaling_stub_fields);
static const struct field scaling_view_fields[] = {
    COMMON,
    F(7, policy, "Policy", NULL, FT_VAL, CHG_NONE),
    F(8, min, "Min", NULL, FT_INT, CHG_NONE),
    F(9, max, "Max", NULL, FT_INT, CHG_NONE),
};
SCHEMA(scaling_view_schema, "ScalingPolicyView", scaling_view_fields);
#undef COMMON
#undef S

#define S struct scaling_list_args
MESSAGE(scaling_list_args_schema, "ScalingPolicyListRequest", RPC_COMMON_FIELDS,
        F(1, job, "Job", NULL, FT_STR, CHG_NONE), F(2, type, "Type", NULL, FT_STR, CHG_NONE));
#undef S

#define S struct scaling_list_reply
MESSAGE(scaling_list_reply_schema, "ScalingPolicyListResponse", RPC_META_FIELDS,
        F(1, policies, "Policies", NULL, FT_OBJS, CHG_NONE, .sub = &scaling_stub_schema));
#undef S

#define S struct scaling_args
MESSAGE(scaling_args_schema, "ScalingPolicySpecificRequest", RPC_COMMON_FIELDS,
        F(1, id, "ID", NULL, FT_UUID, CHG_NONE));
#undef S

#define S struct scaling_reply
MESSAGE(scaling_reply_schema, "SingleScalingPolicyResponse", RPC_META_FIELDS,
        F(1, policy, "Policy", NULL, FT_OBJ, CHG_NONE, .sub = &scaling_view_schema));
#undef S
