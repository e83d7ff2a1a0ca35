// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_variable.h"

#include "rpc/messages_table.h"

/* Servers of one region exchange the encrypted `Data` instead of `Items`. */
#define S struct variable
static const struct field sent_variable_fields[] = {
    F(1, ns, "Namespace", NULL, FT_STR, CHG_NONE),
    F(2, path, "Path", NULL, FT_STR, CHG_NONE),
    F(3, lock, "Lock", NULL, FT_OBJ, CHG_NONE, .sub = &variable_lock_schema, .flags = FF_OMIT),
    F(4, create_index, "CreateIndex", NULL, FT_UINT, CHG_NONE, .flags = FF_SERVER),
    F(5, create_time, "CreateTime", NULL, FT_INT, CHG_NONE, .flags = FF_SERVER),
    F(6, modify_index, "ModifyIndex", NULL, FT_UINT, CHG_NONE),
    F(7, modify_time, "ModifyTime", NULL, FT_INT, CHG_NONE, .flags = FF_SERVER),
    F(8, key_id, "KeyID", NULL, FT_UUID, CHG_NONE, .flags = FF_RELAYED | FF_OMIT),
    F(9, sealed, "Data", NULL, FT_BYTES, CHG_NONE, .flags = FF_RELAYED | FF_OMIT),
    F(10, items, "Items", NULL, FT_SMAP, CHG_NONE, .flags = FF_OMIT),
};
SCHEMA(sent_variable_schema, "VariableDecrypted", sent_variable_fields);
#undef S

#define S struct variable_apply_args
MESSAGE(variable_apply_args_schema, "VariablesApplyRequest", RPC_COMMON_FIELDS,
        F(1, op, "Op", NULL, FT_STR, CHG_NONE),
        F(2, var, "Var", NULL, FT_OBJ, CHG_NONE, .sub = &sent_variable_schema));
#undef S

#define S struct variable_apply_reply
static const struct field variable_apply_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, op, "Op", NULL, FT_STR, CHG_NONE),
    F(2, input, "Input", NULL, FT_OBJ, CHG_NONE, .sub = &sent_variable_schema),
    F(3, result, "Result", NULL, FT_STR, CHG_NONE),
    F(4, conflict, "Conflict", NULL, FT_OBJ, CHG_NONE, .sub = &sent_variable_schema),
    F(5, output, "Output", NULL, FT_OBJ, CHG_NONE, .sub = &sent_variable_schema),
};
SCHEMA(variable_apply_reply_schema, "VariablesApplyResponse", variable_apply_reply_fields);
#undef S

#define S struct variable_read_args
MESSAGE(variable_read_args_schema, "VariablesReadRequest", RPC_COMMON_FIELDS,
        F(1, path, "Path", NULL, FT_STR, CHG_NONE),
        F(2, key_id, "KeyID", NULL, FT_UUID, CHG_NONE, .flags = FF_RELAYED | FF_OMIT));
#undef S

#define S struct variable_renew_args
MESSAGE(variable_renew_args_schema, "VariablesRenewLockRequest", RPC_COMMON_FIELDS,
        F(1, path, "Path", NULL, FT_STR, CHG_NONE),
        F(2, lock_id, "LockID", NULL, FT_STR, CHG_NONE));
#undef S

#define S struct variable_reply
MESSAGE(variable_reply_schema, "VariablesReadResponse", RPC_META_FIELDS,
        F(1, data, "Data", NULL, FT_OBJ, CHG_NONE, .sub = &sent_variable_schema));
MESSAGE(variable_renew_reply_schema, "VariablesRenewLockResponse", RPC_META_FIELDS,
        F(1, data, "VarMeta", NULL, FT_OBJ, CHG_NONE, .sub = &variable_schema));
#undef S

#define S struct variables_reply
MESSAGE(variables_reply_schema, "VariablesListResponse", RPC_META_FIELDS,
        F(1, data, "Data", NULL, FT_OBJS, CHG_NONE, .sub = &variable_schema));
#undef S
