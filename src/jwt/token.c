// SPDX-License-Identifier: Apache-2.0
/* Signs and verifies tokens. A token is "header.claims.signature", each part in base64url, and the
 * signature covers the text before it. */
#include <errno.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/rsa.h>

#include "base/base64.h"
#include "base/json_lookup.h"
#include "base/json_repair.h"
#include "jwt/internal.h"

enum { SIGNATURE_MAX = 1024, NUMBER_MAX = 66 };

/* ---- parts ---- */

struct token {
    struct str header, claims, signature, signed_text;
};

static bool split_token(struct str t, struct token *ret)
{
    const char *end = t.p + t.n, *one, *two;
    if (!t.n || t.n > JWT_MAX || !(one = memchr(t.p, '.', t.n)) ||
        !(two = memchr(one + 1, '.', (size_t)(end - one - 1))) ||
        memchr(two + 1, '.', (size_t)(end - two - 1)))
        return false;
    *ret = (struct token){.header = str_n(t.p, (size_t)(one - t.p)),
                          .claims = str_n(one + 1, (size_t)(two - one - 1)),
                          .signature = str_n(two + 1, (size_t)(end - two - 1)),
                          .signed_text = str_n(t.p, (size_t)(two - t.p))};
    return true;
}

/* Decodes a base64url JSON object. Returns a new reference, or NULL if it is malformed. */
static json_t *read_object(struct arena *a, struct str text)
{
    cleanup_buf struct buf scratch = {0};
    struct str json;
    json_error_t e;
    if (base64url_decode(a, text, &json) < 0)
        return NULL;
    json = json_repair(json, 0, &scratch);
    json_t *j = scratch.failed ? NULL : json_loadb(json.p, json.n, JSON_REJECT_DUPLICATES, &e);
    if (!json_is_object(j)) {
        json_decref(j);
        return NULL;
    }
    return j;
}

bool jwt_is_token(struct str token)
{
    struct token t;
    return split_token(token, &t) && t.header.n && t.claims.n;
}

const char *jwt_peek_key_id(struct arena *a, struct str token)
{
    struct token t;
    json_t *header = split_token(token, &t) ? read_object(a, t.header) : NULL;
    const char *id = nonull(json_text_at(header, "kid"));
    const char *copy = header ? arena_strdup(a, id) : NULL;
    json_decref(header);
    return copy;
}

/* ---- signatures ---- */

/* A JWT concatenates the two numbers of an ECDSA signature, whereas OpenSSL uses DER. */
static int numbers_from_der(const uint8_t *der, size_t n, size_t half, uint8_t *out)
{
    ECDSA_SIG *s = d2i_ECDSA_SIG(NULL, &der, (long)n);
    bool ok = s && BN_bn2binpad(ECDSA_SIG_get0_r(s), out, (int)half) >= 0 &&
              BN_bn2binpad(ECDSA_SIG_get0_s(s), out + half, (int)half) >= 0;
    ECDSA_SIG_free(s);
    return ok ? 0 : -ENOMEM;
}

static int der_from_numbers(struct str sig, size_t half, uint8_t *out, size_t *ret_n)
{
    const unsigned char *p = (const unsigned char *)sig.p;
    if (sig.n != 2 * half)
        return -EINVAL;
    BIGNUM *r = BN_bin2bn(p, (int)half, NULL), *s = BN_bin2bn(p + half, (int)half, NULL);
    ECDSA_SIG *e = ECDSA_SIG_new();
    if (!r || !s || !e || ECDSA_SIG_set0(e, r, s) != 1) {
        BN_free(r);
        BN_free(s);
        ECDSA_SIG_free(e);
        return -ENOMEM;
    }
    int n = i2d_ECDSA_SIG(e, &out);
    ECDSA_SIG_free(e);
    *ret_n = (size_t)MAX(n, 0);
    return n > 0 ? 0 : -ENOMEM;
}

static bool use_padding(const struct jwt_alg *alg, EVP_PKEY_CTX *c)
{
    return !alg->pss || (EVP_PKEY_CTX_set_rsa_padding(c, RSA_PKCS1_PSS_PADDING) == 1 &&
                         EVP_PKEY_CTX_set_rsa_pss_saltlen(c, RSA_PSS_SALTLEN_DIGEST) == 1);
}

static int make_signature(const struct jwt_key *k, const struct jwt_alg *alg, struct str text,
                          struct buf *out)
{
    uint8_t sig[SIGNATURE_MAX], numbers[2 * NUMBER_MAX], *p = sig;
    size_t n = sizeof(sig), half = jwt_kinds[k->kind].half;
    EVP_PKEY_CTX *c;
    EVP_MD_CTX *m = EVP_MD_CTX_new();
    bool ok = m && EVP_DigestSignInit_ex(m, &c, alg->digest, NULL, NULL, k->pkey, NULL) == 1 &&
              use_padding(alg, c) &&
              EVP_DigestSign(m, sig, &n, (const unsigned char *)text.p, text.n) == 1;
    EVP_MD_CTX_free(m);
    if (ok && half) {
        ok = numbers_from_der(sig, n, half, numbers) == 0;
        p = numbers;
        n = 2 * half;
    }
    if (ok)
        base64url_encode(out, str_n((const char *)p, n));
    ERR_clear_error();
    return ok && !out->failed ? 0 : -ENOMEM;
}

static bool verify_signature(const struct jwt_key *k, const struct jwt_alg *alg, struct str text,
                             struct str sig)
{
    uint8_t der[2 * NUMBER_MAX + 16];
    const unsigned char *p = (const unsigned char *)sig.p;
    size_t n = sig.n, half = jwt_kinds[k->kind].half;
    if (half) {
        if (der_from_numbers(sig, half, der, &n) < 0)
            return false;
        p = der;
    }
    EVP_PKEY_CTX *c;
    EVP_MD_CTX *m = EVP_MD_CTX_new();
    bool ok = m && EVP_DigestVerifyInit_ex(m, &c, alg->digest, NULL, NULL, k->pkey, NULL) == 1 &&
              use_padding(alg, c) &&
              EVP_DigestVerify(m, p, n, (const unsigned char *)text.p, text.n) == 1;
    EVP_MD_CTX_free(m);
    ERR_clear_error();
    return ok;
}

/* ---- signing ---- */

static int add_object(const json_t *j, struct buf *out)
{
    cleanup_free char *text = json_dumps(j, JSON_COMPACT);
    if (!text)
        return -ENOMEM;
    base64url_encode(out, str_of(text));
    return out->failed ? -ENOMEM : 0;
}

int jwt_signing_input(const json_t *header, const json_t *claims, struct buf *out)
{
    int r = add_object(header, out);
    buf_addc(out, '.');
    return r < 0 ? r : add_object(claims, out);
}

static json_t *make_header(const struct jwt_key *k, const json_t *more)
{
    json_t *h = json_pack("{ss}", "alg", jwt_key_alg(k));
    if (h && ((*k->id && json_object_set_new(h, "kid", json_string(k->id)) < 0) ||
              json_object_set_new(h, "typ", json_string("JWT")) < 0 ||
              (more && json_object_update_missing(h, (json_t *)more) < 0))) {
        json_decref(h);
        return NULL;
    }
    return h;
}

int jwt_sign(const struct jwt_key *k, const json_t *header, const json_t *claims, struct buf *out)
{
    cleanup_buf struct buf b = {0};
    if (!k || !k->private)
        return -EINVAL;
    json_t *h = make_header(k, header);
    int r = h ? jwt_signing_input(h, claims, &b) : -ENOMEM;
    json_decref(h);
    if (r < 0)
        return r;
    cleanup_buf struct buf sig = {0};
    r = make_signature(k, jwt_alg_find(jwt_key_alg(k)), buf_str(&b), &sig);
    if (r < 0)
        return r;
    buf_addc(&b, '.');
    buf_add_str(&b, buf_str(&sig));
    buf_add_str(out, buf_str(&b));
    return b.failed || out->failed ? -ENOMEM : 0;
}

/* ---- verifying ---- */

static bool is_allowed(const struct jwt_alg *alg, const struct jwt_rules *rules)
{
    bool found = !rules->n_algorithms;
    for (size_t i = 0; i < rules->n_algorithms; i++)
        found = found || streq(rules->algorithms[i], alg->name);
    return found;
}

static int check_signature(const struct jwt_keys *keys, const json_t *header, const struct token *t,
                           struct str sig, const struct jwt_rules *rules, struct err *err)
{
    const char *name = json_text_at(header, "alg");
    const char *id = nonull(json_text_at(header, "kid"));
    const struct jwt_alg *alg = jwt_alg_find(name);
    size_t tried = 0;
    if (json_object_get(header, "crit")) /* No critical extension is supported. */
        return err_set(err, -EACCES, "the token has critical headers, which are not supported");
    if (!alg || !is_allowed(alg, rules))
        return err_set(err, -EACCES, "tokens signed with \"%.32s\" are not accepted", nonull(name));
    for (size_t i = 0; i < keys->n; i++) {
        const struct jwt_key *k = keys->items[i];
        if ((*id && *k->id && !streq(id, k->id)) || k->kind != alg->kind ||
            (k->only && k->only != alg))
            continue;
        tried++;
        if (verify_signature(k, alg, t->signed_text, sig))
            return 0;
    }
    return tried ? err_set(err, -ENOKEY, "the token's signature is wrong")
                 : err_set(err, -ENOKEY, "no key \"%.64s\" for %s is known", id, alg->name);
}

int jwt_verify(const struct jwt_keys *keys, struct str token, const struct jwt_rules *rules,
               json_t **ret_claims, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct token t;
    struct str sig;
    if (!a)
        return -ENOMEM;
    if (!split_token(token, &t) || base64url_decode(a, t.signature, &sig) < 0)
        return err_set(err, -EBADMSG, "this is no signed web token");
    json_t *header = read_object(a, t.header);
    int r = header ? check_signature(keys, header, &t, sig, rules, err)
                   : err_set(err, -EBADMSG, "the token's header is no JSON object");
    json_decref(header);
    json_t *claims = r == 0 ? read_object(a, t.claims) : NULL;
    if (r == 0)
        r = claims ? jwt_check_claims(claims, rules, err)
                   : err_set(err, -EBADMSG, "the token's claims are no JSON object");
    if (r == 0)
        *ret_claims = claims;
    else
        json_decref(claims);
    return r;
}
