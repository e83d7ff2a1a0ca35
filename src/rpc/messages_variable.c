// SPDX-License-Identifier: Apache-2.0
/* Field tables: variables and keys. */
#include "rpc/messages_variable.h"

#include "rpc/messages_table.h"

#define B CHG_NONE

/* ---- keys ---- */

#define S struct root_keys_reply
static const struct field root_keys_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, keys, "Keys", NULL, FT_OBJS, B, .sub = &root_key_schema),
};
SCHEMA(root_keys_reply_schema, "KeyringListRootKeyMetaResponse", root_keys_reply_fields);
#undef S

#define S struct key_rotate_args
static const struct field key_rotate_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, algorithm, "Algorithm", NULL, FT_STR, B),
    F(2, full, "Full", NULL, FT_BOOL, B),
    F(3, publish_time, "PublishTime", NULL, FT_INT, B),
};
SCHEMA(key_rotate_args_schema, "KeyringRotateRootKeyRequest", key_rotate_args_fields);
#undef S

#define S struct root_key_reply
static const struct field root_key_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, key, "Key", NULL, FT_OBJ, B, .sub = &root_key_schema),
};
SCHEMA(root_key_reply_schema, "KeyringRotateRootKeyResponse", root_key_reply_fields);
#undef S

#define S struct key_delete_args
static const struct field key_delete_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, id, "KeyID", NULL, FT_UUID, B),
    F(2, force, "Force", NULL, FT_BOOL, B),
};
SCHEMA(key_delete_args_schema, "KeyringDeleteRootKeyRequest", key_delete_args_fields);
#undef S

#define S struct outer_key_args
static const struct field outer_key_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, key, "Key", NULL, FT_BYTES, B, .flags = FF_SECRET),
};
SCHEMA(outer_key_args_schema, "OuterKeyRequest", outer_key_args_fields);
#undef S

#define S struct outer_key_reply
static const struct field outer_key_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, id, "KeyID", NULL, FT_UUID, B),
    F(2, key, "Key", NULL, FT_BYTES, B, .flags = FF_SECRET),
};
SCHEMA(outer_key_reply_schema, "OuterKeyResponse", outer_key_reply_fields);
#undef S

/* ---- variables ---- */

/* Between servers of a region what is secret stays sealed: `Data` instead of `Items`. */
#define S struct variable
static const struct field sent_variable_fields[] = {
    F(1, ns, "Namespace", NULL, FT_STR, B),
    F(2, path, "Path", NULL, FT_STR, B),
    F(3, lock, "Lock", NULL, FT_OBJ, B, .sub = &variable_lock_schema, .flags = FF_OMIT),
    F(4, create_index, "CreateIndex", NULL, FT_UINT, B, .flags = FF_SERVER),
    F(5, create_time, "CreateTime", NULL, FT_INT, B, .flags = FF_SERVER),
    F(6, modify_index, "ModifyIndex", NULL, FT_UINT, B),
    F(7, modify_time, "ModifyTime", NULL, FT_INT, B, .flags = FF_SERVER),
    F(8, key_id, "KeyID", NULL, FT_UUID, B, .flags = FF_RELAYED | FF_OMIT),
    F(9, sealed, "Data", NULL, FT_BYTES, B, .flags = FF_RELAYED | FF_OMIT),
    F(10, items, "Items", NULL, FT_SMAP, B, .flags = FF_OMIT),
};
SCHEMA(sent_variable_schema, "VariableDecrypted", sent_variable_fields);
#undef S

#define S struct variable_apply_args
static const struct field variable_apply_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, op, "Op", NULL, FT_STR, B),
    F(2, var, "Var", NULL, FT_OBJ, B, .sub = &sent_variable_schema),
};
SCHEMA(variable_apply_args_schema, "VariablesApplyRequest", variable_apply_args_fields);
#undef S

#define S struct variable_apply_reply
static const struct field variable_apply_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, op, "Op", NULL, FT_STR, B),
    F(2, input, "Input", NULL, FT_OBJ, B, .sub = &sent_variable_schema),
    F(3, result, "Result", NULL, FT_STR, B),
    F(4, conflict, "Conflict", NULL, FT_OBJ, B, .sub = &sent_variable_schema),
    F(5, output, "Output", NULL, FT_OBJ, B, .sub = &sent_variable_schema),
};
SCHEMA(variable_apply_reply_schema, "VariablesApplyResponse", variable_apply_reply_fields);
#undef S

#define S struct variable_read_args
static const struct field variable_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, path, "Path", NULL, FT_STR, B),
    F(2, key_id, "KeyID", NULL, FT_UUID, B, .flags = FF_RELAYED | FF_OMIT),
};
SCHEMA(variable_args_schema, "VariablesReadRequest", variable_args_fields);
#undef S

#define S struct variable_args
static const struct field variable_renew_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, path, "Path", NULL, FT_STR, B),
    F(2, lock_id, "LockID", NULL, FT_STR, B),
};
SCHEMA(variable_renew_args_schema, "VariablesRenewLockRequest", variable_renew_args_fields);
#undef S

#define S struct variable_reply
static const struct field variable_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, data, "Data", NULL, FT_OBJ, B, .sub = &sent_variable_schema),
};
SCHEMA(variable_reply_schema, "VariablesReadResponse", variable_reply_fields);
static const struct field variable_renew_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, data, "VarMeta", NULL, FT_OBJ, B, .sub = &variable_schema),
};
SCHEMA(variable_renew_reply_schema, "VariablesRenewLockResponse", variable_renew_reply_fields);
#undef S

#define S struct variables_reply
static const struct field variables_reply_fields[] = {
    RPC_META_FIELDS,
    F(1, data, "Data", NULL, FT_OBJS, B, .sub = &variable_schema),
};
SCHEMA(variables_reply_schema, "VariablesListResponse", variables_reply_fields);
#undef S
