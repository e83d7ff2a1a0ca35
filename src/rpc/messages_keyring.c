// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_keyring.h"

#include "rpc/messages_table.h"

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
MESSAGE(public_keys_reply_schema, "KeyringListPublicResponse", RPC_META_FIELDS,
        F(1, keys, "PublicKeys", NULL, FT_OBJS, CHG_NONE, .sub = &public_key_schema),
        F(2, rotation_threshold, "RotationThreshold", NULL, FT_DUR, CHG_NONE));
#undef S

#define S struct root_keys_reply
MESSAGE(root_keys_reply_schema, "KeyringListRootKeyMetaResponse", RPC_META_FIELDS,
        F(1, keys, "Keys", NULL, FT_OBJS, CHG_NONE, .sub = &root_key_schema));
#undef S

#define S struct key_rotate_args
static const struct field key_rotate_args_fields[] = {
    RPC_COMMON_FIELDS,
    F(1, algorithm, "Algorithm", NULL, FT_STR, CHG_NONE),
    F(2, full, "Full", NULL, FT_BOOL, CHG_NONE),
    F(3, publish_time, "PublishTime", NULL, FT_INT, CHG_NONE),
};
SCHEMA(key_rotate_args_schema, "KeyringRotateRootKeyRequest", key_rotate_args_fields);
#undef S

#define S struct root_key_reply
MESSAGE(root_key_reply_schema, "KeyringRotateRootKeyResponse", RPC_META_FIELDS,
        F(1, key, "Key", NULL, FT_OBJ, CHG_NONE, .sub = &root_key_schema));
#undef S

#define S struct key_delete_args
MESSAGE(key_delete_args_schema, "KeyringDeleteRootKeyRequest", RPC_COMMON_FIELDS,
        F(1, id, "KeyID", NULL, FT_UUID, CHG_NONE), F(2, force, "Force", NULL, FT_BOOL, CHG_NONE));
#undef S

#define S struct kek_args
MESSAGE(kek_args_schema, "OuterKeyRequest", RPC_COMMON_FIELDS,
        F(1, key, "Key", NULL, FT_BYTES, CHG_NONE, .flags = FF_SECRET));
#undef S

#define S struct kek_reply
MESSAGE(kek_reply_schema, "OuterKeyResponse", RPC_META_FIELDS,
        F(1, id, "KeyID", NULL, FT_UUID, CHG_NONE),
        F(2, key, "Key", NULL, FT_BYTES, CHG_NONE, .flags = FF_SECRET));
#undef S
