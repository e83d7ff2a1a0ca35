// SPDX-License-Identifier: Apache-2.0
/* Defines the requests and responses of the Keyring.* methods. They manage the root keys, which
 * encrypt variables and sign workload identities, and the key-encryption key (KEK), which encrypts
 * the root keys. The wire names call the KEK "Outer". */
#pragma once
#include "rpc/messages.h"

struct public_key {
    struct uuid id;
    struct str key;
    const char *algorithm, *use;
    int64_t create_time;
};
/* The response of Keyring.ListPublic. */
struct public_keys_reply {
    struct rpc_meta m;
    struct objs keys; /* public_key */
    nsec_t rotation_threshold;
};
/* The response of Keyring.List. */
struct root_keys_reply {
    struct rpc_meta m;
    struct objs keys; /* root_key */
};
/* The request of Keyring.Rotate. */
struct key_rotate_args {
    struct rpc_common c;
    const char *algorithm;
    bool full; /* Re-encrypts everything that older keys have encrypted. */
    /* The key is published now and activated at this time (ns since 1970), or at once if 0. */
    int64_t publish_time;
};
/* The response of Keyring.Rotate. */
struct root_key_reply {
    struct rpc_meta m;
    struct root_key *key;
};
/* The request of Keyring.Delete and Keyring.FindOuter. */
struct key_delete_args {
    struct rpc_common c;
    struct uuid id;
    bool force; /* Deletes the key even if variables are encrypted with it. */
};
/* The request of Keyring.ImportOuter and Server.TakeKey. */
struct kek_args {
    struct rpc_common c;
    struct str key;
};
/* The response of Keyring.ExportOuter. */
struct kek_reply {
    struct rpc_meta m;
    struct uuid id;
    struct str key;
};

extern const struct schema public_key_schema, public_keys_reply_schema, root_keys_reply_schema,
    key_rotate_args_schema, root_key_reply_schema, key_delete_args_schema, kek_args_schema,
    kek_reply_schema;
