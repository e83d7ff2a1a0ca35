// SPDX-License-Identifier: Apache-2.0
#include "model/variable.h"

#include "model/table.h"

#define B CHG_NONE

#define S struct variable_lock
static const struct field lock_fields[] = {
    F(1, id, "ID", NULL, FT_STR, B),
    F(2, ttl, "TTL", NULL, FT_DUR, B, .flags = FF_TEXT),
    F(3, delay, "LockDelay", NULL, FT_DUR, B, .flags = FF_TEXT),
};
SCHEMA(variable_lock_schema, "VariableLock", lock_fields);
#undef S

#define S struct variable
static const struct field variable_fields[] = {
    F(1, ns, "Namespace", "namespace", FT_STR, B),
    F(2, path, "Path", "path", FT_STR, B),
    F(3, lock, "Lock", NULL, FT_OBJ, B, .sub = &variable_lock_schema, .flags = FF_OMIT),
    F(4, create_index, "CreateIndex", "create_index", FT_UINT, B),
    F(5, create_time, "CreateTime", "create_time", FT_INT, B),
    F(6, modify_index, "ModifyIndex", "modify_index", FT_UINT, B),
    F(7, modify_time, "ModifyTime", "modify_time", FT_INT, B),
    F(8, key_id, "KeyID", NULL, FT_UUID, B, .flags = FF_LOCAL),
    F(9, sealed, "Data", NULL, FT_BYTES, B, .flags = FF_LOCAL),
    F(10, items, "Items", "items", FT_SMAP, B, .flags = FF_WIRE | FF_OMIT | FF_BLOCK),
};
SCHEMA(variable_schema, "VariableDecrypted", variable_fields);
#undef S

static const char *const state_texts[ROOT_KEY_STATE_MAX] = {
    [ROOT_KEY_INACTIVE] = "inactive",     [ROOT_KEY_ACTIVE] = "active",
    [ROOT_KEY_REKEYING] = "rekeying",     [ROOT_KEY_PREPUBLISHED] = "prepublished",
    [ROOT_KEY_DEPRECATED] = "deprecated",
};
const struct enum_def root_key_state_texts = {state_texts, ROOT_KEY_STATE_MAX};

#define S struct root_key
static const struct field root_key_fields[] = {
    F(1, id, "KeyID", NULL, FT_UUID, B),
    F(2, algorithm, "Algorithm", NULL, FT_STR, B, .def = ROOT_KEY_ALGORITHM),
    F(3, create_time, "CreateTime", NULL, FT_INT, B),
    F(4, create_index, "CreateIndex", NULL, FT_UINT, B),
    F(5, modify_index, "ModifyIndex", NULL, FT_UINT, B),
    F(6, state, "State", NULL, FT_ENUM, B, .texts = &root_key_state_texts),
    F(7, publish_time, "PublishTime", NULL, FT_INT, B),
    F(8, kek_id, "OuterKeyID", NULL, FT_UUID, B, .flags = FF_LOCAL),
    F(9, sealed, "Data", NULL, FT_BYTES, B, .flags = FF_LOCAL),
    F(10, publishes_rsa_only, "PublishesRSAOnly", NULL, FT_BOOL, B, .flags = FF_LOCAL),
};
SCHEMA(root_key_schema, "RootKeyMeta", root_key_fields);
#undef S
