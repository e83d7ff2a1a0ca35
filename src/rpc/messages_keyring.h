// SPDX-License-Identifier: Apache-2.0
/* The RPC messages of the Keyring.* methods, which manage root keys. */
#pragma once
#include "rpc/messages.h"

struct public_key {
    struct uuid id;
    struct str key;
    const char *algorithm, *use;
    int64_t create_time;
};
struct public_keys_reply {
    struct rpc_meta m;
    struct objs keys; /* public_key */
    nsec_t rotation_threshold;
};
struct root_keys_reply {
    struct rpc_meta m;
    struct objs keys; /* root_key */
};
struct key_rotate_args {
    struct rpc_common c;
    const char *algorithm;
    bool full;            /* what is sealed with older keys is sealed anew */
    int64_t publish_time; /* ns since 1970: known before, active from then on; 0: at once */
};
struct root_key_reply {
    struct rpc_meta m;
    struct root_key *key;
};
struct key_delete_args {
    struct rpc_common c;
    struct uuid id;
    bool force; /* even if variables are sealed with it */
};
struct outer_key_args {
    struct rpc_common c;
    struct str key;
};
struct outer_key_reply {
    struct rpc_meta m;
    struct uuid id;
    struct str key;
};

extern const struct schema public_key_schema, public_keys_reply_schema, root_keys_reply_schema,
    key_rotate_args_schema, root_key_reply_schema, key_delete_args_schema, outer_key_args_schema,
    outer_key_reply_schema;
