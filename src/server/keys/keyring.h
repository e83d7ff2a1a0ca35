// SPDX-License-Identifier: Apache-2.0
/* The region's keys. A root key seals variables and signs identities. It is part of the replicated
 * state, sealed with an outer key, which the servers share and which is in no log, image or
 * snapshot (server/keys/kek_store.h). Who reads those without the outer key reads nothing secret.
 *
 * Any thread may call. Errors: -ENOENT, there is no such root key, or none yet; -ENOKEY, this
 * server lacks the outer key that it is sealed with (the text names it); -EBADMSG, it is damaged;
 * -ENOMEM. */
#pragma once
#include <openssl/evp.h>

#include "base/err.h"
#include "state/state.h"

enum { KEY_SIZE = 32 }; /* AES-256-GCM */

struct region_keys;

/* A root key, opened. Immutable and counted. */
struct ring_key {
    struct uuid id; /* This is also the `kid` of the RSA key; see signing_key_id(). */
    int64_t create_time;
    uint8_t secret[KEY_SIZE];
    EVP_PKEY *ed25519, *rsa; /* private keys to sign with; rsa, of 2048 bits, may be NULL */
    _Atomic unsigned refs;
};
struct ring_key *ring_key_unref(struct ring_key *k); /* accepts NULL; returns NULL */
static inline void ring_key_unref_p(struct ring_key **k)
{
    ring_key_unref(*k);
}
#define cleanup_ring_key __attribute__((cleanup(ring_key_unref_p)))

/* The key to sign and to seal with now; the caller's to unref. */
int keyring_active(struct region_keys *r, const struct snap *snap, struct ring_key **ret,
                   struct err *err);
/* The key of a `kid`, to check what it has signed; likewise. */
int keyring_find(struct region_keys *r, const struct snap *snap, const struct uuid *id,
                 struct ring_key **ret, struct err *err);

/* Seals texts, each with a name, into one, in `a`. `about` says what they belong to, as for seal().
 * -ENOMEM. */
int ring_key_seal(const struct ring_key *k, struct arena *a, struct str about,
                  const struct smap *texts, struct str *ret);
/* -EBADMSG, -ENOMEM. */
int ring_key_open(const struct ring_key *k, struct arena *a, struct str about, struct str sealed,
                  struct smap *ret);

/* --- variables --- */

/* Seals v->items, which stay as they are: sets key_id and sealed, in `a`. */
int keyring_seal_variable(struct region_keys *r, const struct snap *snap, struct arena *a,
                          struct variable *v, struct err *err);
/* The same with a certain key. */
int keyring_seal_variable_with(struct region_keys *r, const struct snap *snap, struct arena *a,
                               const struct uuid *key_id, struct variable *v, struct err *err);
/* Sets v->items, in `a`, of a copy of a stored variable. */
int keyring_open_variable(struct region_keys *r, const struct snap *snap, struct arena *a,
                          struct variable *v, struct err *err);

/* --- root keys and outer keys --- */

/* rsa: root keys come with an RSA key, which takes a tenth of a second to make. */
struct region_keys *keyring_new(bool rsa);
struct region_keys *keyring_free(struct region_keys *r); /* accepts NULL; returns NULL */
/* A fresh root key in `a`, sealed with that outer key. -ENOKEY: it is not here. */
int keyring_make(struct region_keys *r, struct arena *a, const struct uuid *id,
                 const struct uuid *outer, struct root_key *ret, struct err *err);

/* What an outer key is called: a digest of it. */
struct uuid outer_key_id(const uint8_t secret[KEY_SIZE]);
/* Root keys that are sealed with it can be opened from now on. */
int keyring_add_outer(struct region_keys *r, const uint8_t secret[KEY_SIZE]);
/* False: it is not here. ret_secret may be NULL. */
bool keyring_get_outer(struct region_keys *r, const struct uuid *id, uint8_t ret_secret[KEY_SIZE]);

/* All root keys of a state are sealed with one outer key, the region's: that of the active one. A
 * restore may change it. Before there is a root key, and where its outer key is lost, new ones are
 * sealed with this server's own: the first that was added, or that keyring_adopt() named. False:
 * there is none. */
bool keyring_region_outer(struct region_keys *r, const struct snap *snap, struct uuid *ret);
void keyring_adopt(struct region_keys *r, const struct uuid *outer);
/* A root key that is sealed with another outer key than the region's, and opens here: that outer
 * key was lost, and came back. */
const struct root_key *keyring_stray(struct region_keys *r, const struct snap *snap);
/* All of them, sealed with the region's, in `a`: to be stored by one entry. -ENOMEM. */
int keyring_unite(struct region_keys *r, const struct snap *snap, struct arena *a,
                  struct objs *ret);
