// SPDX-License-Identifier: Apache-2.0
/* Variables, and the root keys that they are sealed with. What is secret of a stored object is
 * sealed; only the messages between a caller and the server that answers it have it in clear. */
#pragma once
#include "model/schema.h"

struct variable_lock {
    const char *id; /* who knows it holds the lock */
    nsec_t ttl, delay;
};
enum { VARIABLE_PATH_MAX = 128 };

struct variable {
    const char *path, *ns;
    struct variable_lock *lock; /* NULL: nobody holds it */
    uint64_t create_index, modify_index;
    int64_t create_time, modify_time; /* ns since 1970 */
    struct smap items;                /* in messages alone */
    struct uuid key_id;               /* of the root key; in the state alone, as what follows */
    struct str sealed;                /* the items: server/keys/keyring.h */
};

enum root_key_state {
    ROOT_KEY_INACTIVE, /* opens what it has sealed, checks what it has signed */
    ROOT_KEY_ACTIVE,
    ROOT_KEY_REKEYING,     /* inactive, and its variables are to be sealed anew */
    ROOT_KEY_PREPUBLISHED, /* to be active from publish_time on */
    ROOT_KEY_DEPRECATED,   /* Nomad's old word for inactive */
    ROOT_KEY_STATE_MAX
};
struct root_key {
    struct uuid id;
    const char *algorithm;             /* ROOT_KEY_ALGORITHM */
    int64_t create_time, publish_time; /* ns since 1970 */
    uint64_t create_index, modify_index;
    int32_t state;
    struct uuid outer_id; /* of the outer key that `sealed` opens with; both in the state alone */
    struct str sealed;    /* server/keys/keyring.h */
    /* Only the RSA key is published, and it signs every token that a task can read. Regions that
     * earlier releases have begun also publish the Ed25519 key, so each key inherits this. */
    bool publishes_rsa_only;
};
#define ROOT_KEY_ALGORITHM "aes256-gcm"

extern const struct enum_def root_key_state_texts;
extern const struct schema variable_lock_schema, variable_schema, root_key_schema;
