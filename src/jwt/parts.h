// SPDX-License-Identifier: Apache-2.0
/* What the files of this directory share. */
#pragma once
#include <jansson.h>
#include <openssl/evp.h>
#include <stdatomic.h>

#include "jwt/jwt.h"

enum jwt_kind { JWT_ED25519, JWT_RSA, JWT_P256, JWT_P384, JWT_P521, JWT_KIND_MAX };

/* What JSON Web Keys and OpenSSL call each kind. */
struct jwt_kind_names {
    const char *kty, *crv, *type, *group;
    size_t half; /* bytes of a number of the curve: a signature has two */
};
extern const struct jwt_kind_names jwt_kinds[JWT_KIND_MAX];

struct jwt_alg {
    const char *name;
    enum jwt_kind kind;
    const char *digest; /* NULL: the algorithm has its own */
    bool pss;
};
/* NULL: not known. */
const struct jwt_alg *jwt_alg_find(const char *name);
const struct jwt_alg *jwt_alg_first(enum jwt_kind kind);

struct jwt_key {
    atomic_uint refs;
    EVP_PKEY *pkey;
    enum jwt_kind kind;
    const struct jwt_alg *only; /* NULL: all of its kind */
    bool private;
    char id[];
};
/* Takes pkey over, also when it fails; NULL: OpenSSL has refused it. */
int jwt_key_of(EVP_PKEY *pkey, bool private, const char *alg, const char *id, struct jwt_key **ret,
               struct err *err);
/* -EINVAL with OpenSSL's reason behind the text. */
int jwt_ssl_error(struct err *err, const char *what);
