// SPDX-License-Identifier: Apache-2.0
/* The tables of the supported key types and signature algorithms. */
#include "jwt/internal.h"

const struct jwt_kind_names jwt_kinds[JWT_KIND_MAX] = {
    [JWT_ED25519] = {"OKP", "Ed25519", "ED25519", NULL, 0},
    [JWT_RSA] = {"RSA", NULL, "RSA", NULL, 0},
    [JWT_P256] = {"EC", "P-256", "EC", "prime256v1", 32},
    [JWT_P384] = {"EC", "P-384", "EC", "secp384r1", 48},
    [JWT_P521] = {"EC", "P-521", "EC", "secp521r1", 66},
};

static const struct jwt_alg algs[] = {
    {"EdDSA", JWT_ED25519, NULL, false},  {"RS256", JWT_RSA, "SHA256", false},
    {"RS384", JWT_RSA, "SHA384", false},  {"RS512", JWT_RSA, "SHA512", false},
    {"PS256", JWT_RSA, "SHA256", true},   {"PS384", JWT_RSA, "SHA384", true},
    {"PS512", JWT_RSA, "SHA512", true},   {"ES256", JWT_P256, "SHA256", false},
    {"ES384", JWT_P384, "SHA384", false}, {"ES512", JWT_P521, "SHA512", false},
};

const struct jwt_alg *jwt_alg_find(const char *name)
{
    for (size_t i = 0; i < ARRAY_LEN(algs); i++)
        if (streq(algs[i].name, name))
            return &algs[i];
    return NULL;
}

const struct jwt_alg *jwt_alg_first(enum jwt_kind kind)
{
    const struct jwt_alg *a = algs;
    while (a->kind != kind)
        a++;
    return a;
}
