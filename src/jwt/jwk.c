// SPDX-License-Identifier: Apache-2.0
/* Reads and writes JSON Web Key Sets (RFC 7517). Numbers are big-endian bytes in base64url. */
#include <errno.h>
#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/param_build.h>

#include "base/base64.h"
#include "base/json_lookup.h"
#include "jwt/internal.h"

enum { SET_MAX = 1 << 20, NUMBER_MAX = 1024, DEPTH_MAX = 16 };

void jwt_keys_free(struct jwt_keys *l)
{
    for (size_t i = 0; l && i < l->n; i++)
        jwt_key_unref(l->items[i]);
    if (l)
        vec_free(l);
}

/* ---- reading ---- */

static struct str bytes_of(struct arena *a, const json_t *jwk, const char *key)
{
    const json_t *v = json_object_get(jwk, key);
    struct str bytes;
    if (!json_is_string(v) ||
        base64url_decode(a, str_n(json_string_value(v), json_string_length(v)), &bytes) < 0 ||
        bytes.n > NUMBER_MAX)
        return (struct str){0};
    return bytes;
}

static EVP_PKEY *from_params(const char *type, OSSL_PARAM_BLD *b)
{
    OSSL_PARAM *params = OSSL_PARAM_BLD_to_param(b);
    EVP_PKEY_CTX *c = EVP_PKEY_CTX_new_from_name(NULL, type, NULL);
    EVP_PKEY *pkey = NULL;
    if (!params || !c || EVP_PKEY_fromdata_init(c) != 1 ||
        EVP_PKEY_fromdata(c, &pkey, EVP_PKEY_PUBLIC_KEY, params) != 1)
        pkey = NULL;
    EVP_PKEY_CTX_free(c);
    OSSL_PARAM_free(params);
    return pkey;
}

static EVP_PKEY *read_rsa(struct str n, struct str e)
{
    BIGNUM *bn = BN_bin2bn((const unsigned char *)n.p, (int)n.n, NULL);
    BIGNUM *be = BN_bin2bn((const unsigned char *)e.p, (int)e.n, NULL);
    OSSL_PARAM_BLD *b = OSSL_PARAM_BLD_new();
    EVP_PKEY *pkey = NULL;
    if (n.n && e.n && e.n <= 8 && bn && be && b &&
        OSSL_PARAM_BLD_push_BN(b, OSSL_PKEY_PARAM_RSA_N, bn) == 1 &&
        OSSL_PARAM_BLD_push_BN(b, OSSL_PKEY_PARAM_RSA_E, be) == 1)
        pkey = from_params("RSA", b);
    OSSL_PARAM_BLD_free(b);
    BN_free(bn);
    BN_free(be);
    return pkey;
}

static EVP_PKEY *read_ec(const struct jwt_kind_names *k, struct str x, struct str y)
{
    uint8_t point[1 + 2 * 66] = {4}; /* 4 marks an uncompressed point. */
    if (x.n != k->half || y.n != k->half)
        return NULL;
    memcpy(point + 1, x.p, x.n);
    memcpy(point + 1 + x.n, y.p, y.n);
    OSSL_PARAM_BLD *b = OSSL_PARAM_BLD_new();
    EVP_PKEY *pkey = NULL;
    if (b && OSSL_PARAM_BLD_push_utf8_string(b, OSSL_PKEY_PARAM_GROUP_NAME, k->group, 0) == 1 &&
        OSSL_PARAM_BLD_push_octet_string(b, OSSL_PKEY_PARAM_PUB_KEY, point, 1 + 2 * k->half) == 1)
        pkey = from_params("EC", b);
    OSSL_PARAM_BLD_free(b);
    return pkey;
}

/* Returns NULL unless the JWK is a supported signing key. */
static struct jwt_key *read_key(struct arena *a, const json_t *jwk)
{
    const char *kty = json_text_at(jwk, "kty"), *crv = json_text_at(jwk, "crv"),
               *use = json_text_at(jwk, "use");
    struct str x = bytes_of(a, jwk, "x");
    struct jwt_key *key = NULL;
    EVP_PKEY *pkey = NULL;
    if (use && !streq(use, "sig"))
        return NULL;
    for (size_t i = 0; i < JWT_KIND_MAX; i++) {
        const struct jwt_kind_names *k = &jwt_kinds[i];
        if (!streq(k->kty, kty) || (k->crv && !streq(k->crv, crv)))
            continue;
        pkey = k->group       ? read_ec(k, x, bytes_of(a, jwk, "y"))
               : i == JWT_RSA ? read_rsa(bytes_of(a, jwk, "n"), bytes_of(a, jwk, "e"))
                              : EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL,
                                                            (const unsigned char *)x.p, x.n);
    }
    if (pkey)
        (void)jwt_key_of(pkey, false, json_text_at(jwk, "alg"), json_text_at(jwk, "kid"), &key,
                         NULL);
    ERR_clear_error();
    return key;
}

int jwt_keys_read(struct str json, struct jwt_keys *ret, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_jwt_keys struct jwt_keys l = {0};
    json_error_t e;
    if (!a)
        return -ENOMEM;
    if (json.n > SET_MAX)
        return err_set(err, -EINVAL, "a key set of %zu bytes", json.n);
    json_t *set = json_loadb(json.n ? json.p : "", json.n, JSON_REJECT_DUPLICATES, &e);
    const json_t *keys = json_object_get(set, "keys");
    int r = !set                   ? err_set(err, -EINVAL, "no JSON: %s", e.text)
            : !json_is_array(keys) ? err_set(err, -EINVAL, "no key set: it has no list \"keys\"")
                                   : 0;
    for (size_t i = 0; r == 0 && i < json_array_size(keys); i++) {
        struct jwt_key *k = read_key(a, json_array_get(keys, i));
        if (k && vec_push(&l, k) < 0) {
            jwt_key_unref(k);
            r = -ENOMEM;
        }
    }
    json_decref(set);
    if (r == 0) {
        *ret = l;
        l = (struct jwt_keys){0};
    }
    return r;
}

/* ---- writing ---- */

static int set_bytes(json_t *jwk, const char *key, const void *p, size_t n)
{
    cleanup_buf struct buf b = {0};
    base64url_encode(&b, str_n(p, n));
    return b.failed ? -1 : json_object_set_new(jwk, key, json_stringn(nonull(b.p), b.n));
}

/* Pads the number to `n` bytes, unless `n` is 0. */
static int set_number(json_t *jwk, const char *key, const EVP_PKEY *pkey, const char *param,
                      size_t n)
{
    BIGNUM *v = NULL;
    uint8_t bytes[NUMBER_MAX];
    int r = -1;
    if (EVP_PKEY_get_bn_param(pkey, param, &v) == 1) {
        int len = BN_bn2binpad(v, bytes, n ? (int)n : BN_num_bytes(v));
        r = len < 0 ? -1 : set_bytes(jwk, key, bytes, (size_t)len);
    }
    BN_free(v);
    return r;
}

static int set_numbers(json_t *jwk, const struct jwt_key *k)
{
    size_t half = jwt_kinds[k->kind].half, n = 32;
    uint8_t raw[32];
    if (k->kind == JWT_ED25519)
        return EVP_PKEY_get_raw_public_key(k->pkey, raw, &n) == 1 ? set_bytes(jwk, "x", raw, n)
                                                                  : -1;
    if (k->kind == JWT_RSA)
        return set_number(jwk, "n", k->pkey, OSSL_PKEY_PARAM_RSA_N, 0) < 0
                   ? -1
                   : set_number(jwk, "e", k->pkey, OSSL_PKEY_PARAM_RSA_E, 0);
    return set_number(jwk, "x", k->pkey, OSSL_PKEY_PARAM_EC_PUB_X, half) < 0
               ? -1
               : set_number(jwk, "y", k->pkey, OSSL_PKEY_PARAM_EC_PUB_Y, half);
}

static json_t *write_key(const struct jwt_key *k)
{
    const struct jwt_kind_names *names = &jwt_kinds[k->kind];
    json_t *jwk = json_pack("{ss ss}", "use", "sig", "kty", names->kty);
    if (jwk && (json_object_set_new(jwk, "kid", json_string(k->id)) < 0 ||
                (names->crv && json_object_set_new(jwk, "crv", json_string(names->crv)) < 0) ||
                json_object_set_new(jwk, "alg", json_string(jwt_key_alg(k))) < 0 ||
                set_numbers(jwk, k) < 0)) {
        json_decref(jwk);
        return NULL;
    }
    return jwk;
}

int jwt_keys_write(const struct jwt_keys *l, struct buf *out)
{
    json_t *keys = json_array(), *set = keys ? json_pack("{so}", "keys", keys) : NULL;
    int r = set ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < l->n; i++)
        r = json_array_append_new(keys, write_key(l->items[i])) < 0 ? -ENOMEM : 0;
    cleanup_free char *text = r == 0 ? json_dumps(set, JSON_COMPACT) : NULL;
    json_decref(set);
    if (text)
        buf_addz(out, text);
    return text && !out->failed ? 0 : -ENOMEM;
}
