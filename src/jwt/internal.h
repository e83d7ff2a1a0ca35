// SPDX-License-Identifier: Apache-2.0
/* The private definitions of src/jwt: key types, signature algorithms and the key object. Other
 * code uses jwt.h. */
#pragma once
#include <jansson.h>
#include <openssl/evp.h>
#include <stdatomic.h>

#include "jwt/jwt.h"

enum jwt_kind { JWT_ED25519, JWT_RSA, JWT_P256, JWT_P384, JWT_P521, JWT_KIND_MAX };

/* The names of a key type in JSON Web Keys (`kty`, `crv`) and in OpenSSL (`type`, `group`). */
struct jwt_kind_names {
    const char *kty, *crv, *type, *group;
    size_t half; /* For ECDSA, the size of one coordinate in bytes, which is half of a signature. */
};
extern const struct jwt_kind_names jwt_kinds[JWT_KIND_MAX];

struct jwt_alg {
    const char *name;
    enum jwt_kind kind;
    const char *digest; /* NULL if the digest is built into the algorithm. */
    bool pss;
};
/* Returns the named algorithm, or NULL if it is unknown. */
const struct jwt_alg *jwt_alg_find(const char *name);
/* Returns the default algorithm for a key type. */
const struct jwt_alg *jwt_alg_first(enum jwt_kind kind);

struct jwt_key {
    atomic_uint refs;
    EVP_PKEY *pkey;
    enum jwt_kind kind;
    const struct jwt_alg *only; /* The only allowed algorithm, or NULL for all of the key's type. */
    bool private;
    char id[];
};
/* Creates a key that takes ownership of `pkey`, even on failure. A NULL `pkey` is reported as
 * OpenSSL's last error. */
int jwt_key_of(EVP_PKEY *pkey, bool private, const char *alg, const char *id, struct jwt_key **ret,
               struct err *err);
/* Sets `err` to `what`, followed by OpenSSL's reason, and returns -EINVAL. */
int jwt_ssl_error(struct err *err, const char *what);
