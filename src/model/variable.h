// SPDX-License-Identifier: Apache-2.0
/* Defines Nomad variables and the root keys that encrypt them. Stored objects hold their secrets
 * only in encrypted ("sealed") form. Plaintext appears only in messages between a caller and the
 * server that responds to it. server/keys/keyring.h does the encryption. */
#pragma once
#include "model/schema.h"

struct variable_lock {
    const char *id; /* Knowing the ID proves ownership of the lock. */
    nsec_t ttl, delay;
};
enum { VARIABLE_PATH_MAX = 128 };

struct variable {
    const char *path, *ns;
    struct variable_lock *lock; /* NULL if the variable is not locked. */
    uint64_t create_index, modify_index;
    int64_t create_time, modify_time; /* ns since 1970 */
    struct smap items;                /* The plaintext, which is never stored. */
    struct uuid key_id;               /* The root key that encrypted `sealed`. */
    struct str sealed; /* The encrypted items. The API shows neither this nor key_id. */
};

enum root_key_state {
    ROOT_KEY_INACTIVE, /* Only decrypts and verifies. */
    ROOT_KEY_ACTIVE,
    ROOT_KEY_REKEYING,     /* Inactive, and its variables are to be re-encrypted. */
    ROOT_KEY_PREPUBLISHED, /* Becomes active at publish_time. */
    ROOT_KEY_DEPRECATED,   /* Nomad's old word for inactive */
    ROOT_KEY_STATE_MAX
};
struct root_key {
    struct uuid id;
    const char *algorithm;             /* ROOT_KEY_ALGORITHM */
    int64_t create_time, publish_time; /* ns since 1970 */
    uint64_t create_index, modify_index;
    int32_t state;
    struct uuid kek_id; /* The key-encryption key (KEK) that encrypted `sealed`. */
    /* The encrypted key material. This and kek_id exist only in the state store. */
    struct str sealed;
    /* Only the RSA key is published, and it signs every token that a task can read. Regions created
     * by earlier releases also publish the Ed25519 key, so each new key inherits this flag. */
    bool publishes_rsa_only;
};
#define ROOT_KEY_ALGORITHM "aes256-gcm"

extern const struct enum_def root_key_state_texts;
extern const struct schema variable_lock_schema, variable_schema, root_key_schema;
