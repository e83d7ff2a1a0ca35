// SPDX-License-Identifier: Apache-2.0
/* The region's keyring. A root key encrypts variables and signs identities. Root keys are part of
 * the replicated state, wrapped (encrypted) with a key-encryption key (KEK). The servers share the
 * KEK and keep it out of the log and all snapshots (server/keys/kek_store.h), so those reveal no
 * encrypted data by themselves.
 *
 * Any thread may call these functions. They return -ENOENT if the root key does not exist (yet),
 * -ENOKEY if this server lacks its KEK (the message names it), -EBADMSG if data is corrupt, or
 * -ENOMEM. */
#pragma once
#include <openssl/evp.h>

#include "base/err.h"
#include "state/state.h"

enum { KEY_SIZE = 32 }; /* AES-256-GCM */

struct region_keys;

/* A decrypted root key. It is immutable and reference-counted. */
struct ring_key {
    struct uuid id; /* This is also the `kid` of the RSA key; see signing_key_id(). */
    int64_t create_time;
    uint8_t secret[KEY_SIZE];
    EVP_PKEY *ed25519, *rsa; /* The signing keys. `rsa` has 2048 bits and may be NULL. */
    _Atomic unsigned refs;
};
struct ring_key *ring_key_unref(struct ring_key *k); /* Accepts and returns NULL. */
static inline void ring_key_unref_p(struct ring_key **k)
{
    ring_key_unref(*k);
}
#define cleanup_ring_key __attribute__((cleanup(ring_key_unref_p)))

/* Returns the active root key, for signing and encrypting. The caller must ring_key_unref() it. */
int keyring_active(struct region_keys *r, const struct snap *snap, struct ring_key **ret,
                   struct err *err);
/* Returns the root key with this ID. The caller must ring_key_unref() it. */
int keyring_find(struct region_keys *r, const struct snap *snap, const struct uuid *id,
                 struct ring_key **ret, struct err *err);

/* Encrypts a map of strings into one ciphertext in `a`. `aad` is the associated data, as for
 * aead_encrypt(). Returns 0 or -ENOMEM. */
int ring_key_encrypt(const struct ring_key *k, struct arena *a, struct str aad,
                     const struct smap *texts, struct str *ret);
/* Reverses ring_key_encrypt(). Returns 0, -EBADMSG or -ENOMEM. */
int ring_key_decrypt(const struct ring_key *k, struct arena *a, struct str aad, struct str sealed,
                     struct smap *ret);

/* --- variables --- */

/* Encrypts v->items with the active key, and sets v->key_id and v->sealed (in `a`). The items
 * stay. */
int keyring_encrypt_variable(struct region_keys *r, const struct snap *snap, struct arena *a,
                             struct variable *v, struct err *err);
/* Like keyring_encrypt_variable(), with the given root key. */
int keyring_encrypt_variable_with(struct region_keys *r, const struct snap *snap, struct arena *a,
                                  const struct uuid *key_id, struct variable *v, struct err *err);
/* Decrypts v->sealed into v->items, allocated in `a`. Pass a copy of the stored variable. */
int keyring_decrypt_variable(struct region_keys *r, const struct snap *snap, struct arena *a,
                             struct variable *v, struct err *err);

/* --- root keys and KEKs --- */

/* With `rsa`, new root keys include an RSA key, which takes about 0.1 s to generate. */
struct region_keys *keyring_new(bool rsa);
struct region_keys *keyring_free(struct region_keys *r); /* Accepts and returns NULL. */
/* Generates a root key in `a`, wrapped with the given KEK. Returns -ENOKEY if that is missing. */
int keyring_generate(struct region_keys *r, struct arena *a, const struct uuid *id,
                     const struct uuid *kek, struct root_key *ret, struct err *err);

/* Returns the ID of a KEK, which is a digest of its secret. */
struct uuid kek_id_of(const uint8_t secret[KEY_SIZE]);
/* Adds a KEK, so that the root keys which it wraps can be decrypted. */
int keyring_add_kek(struct region_keys *r, const uint8_t secret[KEY_SIZE]);
/* Returns whether this server has the KEK, and copies it to ret_secret unless that is NULL. */
bool keyring_get_kek(struct region_keys *r, const struct uuid *id, uint8_t ret_secret[KEY_SIZE]);

/* Encrypts key material with a KEK. `aad` is as for aead_encrypt(), and the result is in `a`. */
int keyring_wrap(struct region_keys *r, struct arena *a, const struct uuid *kek, struct str aad,
                 struct str material, struct str *ret, struct err *err);
struct wrapped_key {
    const char *name; /* The key's name in error messages. */
    struct uuid kek_id;
    struct str aad, sealed;
};
/* Reverses keyring_wrap(), and appends the material to `out`. Free that with buf_wipe(). */
int keyring_unwrap(struct region_keys *r, const struct wrapped_key *k, struct buf *out,
                   struct err *err);

/* Finds the ID of the KEK for new root keys, and returns false if there is none. All root keys are
 * wrapped with the region's KEK, which is that of the active root key; a restore may change it. If
 * there is no root key yet or its KEK is lost, the result is this server's default KEK. */
bool keyring_region_kek(struct region_keys *r, const struct snap *snap, struct uuid *ret);
/* Sets the default KEK, which is otherwise the first one that was added. */
void keyring_set_default_kek(struct region_keys *r, const struct uuid *kek);
/* Returns a stray root key, or NULL. A stray key is wrapped with a KEK that this server has but
 * that is not the region's, because it was lost and later recovered. */
const struct root_key *keyring_find_stray(struct region_keys *r, const struct snap *snap);
/* Rewraps all stray keys with the region's KEK. The copies are in `a`, and must be stored by one
 * log entry. Returns 0 or -ENOMEM. */
int keyring_rewrap(struct region_keys *r, const struct snap *snap, struct arena *a,
                   struct objs *ret);
