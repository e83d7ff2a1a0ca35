// SPDX-License-Identifier: Apache-2.0
/* Generates, parses and serializes signing keys with OpenSSL. */
#include <errno.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include "jwt/internal.h"

enum { RSA_BITS = 2048, RSA_BITS_MIN = 2048, RSA_BITS_MAX = 8192 };

int jwt_ssl_error(struct err *err, const char *what)
{
    char text[256] = "";
    unsigned long code = ERR_get_error();
    if (code)
        ERR_error_string_n(code, text, sizeof(text));
    ERR_clear_error();
    return err_set(err, -EINVAL, "%s%s%s", what, code ? ": " : "", text);
}

/* Returns -EINVAL for a key type that cannot sign JWTs. */
static int kind_of(const EVP_PKEY *pkey, enum jwt_kind *ret, struct err *err)
{
    char group[64] = "";
    size_t n;
    if (EVP_PKEY_is_a(pkey, "EC") && EVP_PKEY_get_group_name(pkey, group, sizeof(group), &n) != 1)
        return jwt_ssl_error(err, "a key on a curve without a name");
    for (enum jwt_kind k = 0; k < JWT_KIND_MAX; k++)
        if (EVP_PKEY_is_a(pkey, jwt_kinds[k].type) &&
            (!jwt_kinds[k].group || streq(jwt_kinds[k].group, group))) {
            *ret = k;
            return 0;
        }
    return err_set(err, -EINVAL, "keys of type %s %s sign no web tokens",
                   nonull(EVP_PKEY_get0_type_name(pkey)), group);
}

static int check_key(const EVP_PKEY *pkey, const char *alg, enum jwt_kind *ret_kind,
                     struct err *err)
{
    const struct jwt_alg *only = jwt_alg_find(alg);
    int r = kind_of(pkey, ret_kind, err);
    if (r < 0)
        return r;
    if (alg && !only)
        return err_set(err, -EINVAL, "algorithm %s is not known", alg);
    if (only && only->kind != *ret_kind)
        return err_set(err, -EINVAL, "a key of type %s cannot sign with %s",
                       jwt_kinds[*ret_kind].type, alg);
    int bits = EVP_PKEY_get_bits(pkey);
    if (*ret_kind == JWT_RSA && (bits < RSA_BITS_MIN || bits > RSA_BITS_MAX))
        return err_set(err, -EINVAL, "an RSA key of %d bits; %d to %d can be used", bits,
                       RSA_BITS_MIN, RSA_BITS_MAX);
    return 0;
}

int jwt_key_of(EVP_PKEY *pkey, bool private, const char *alg, const char *id, struct jwt_key **ret,
               struct err *err)
{
    enum jwt_kind kind = 0;
    int r = pkey ? check_key(pkey, alg, &kind, err) : jwt_ssl_error(err, "no usable key");
    size_t n = strlen(nonull(id));
    struct jwt_key *k = r < 0 ? NULL : malloc(sizeof(*k) + n + 1);
    if (!k) {
        EVP_PKEY_free(pkey);
        return r < 0 ? r : -ENOMEM;
    }
    *k =
        (struct jwt_key){.pkey = pkey, .kind = kind, .only = jwt_alg_find(alg), .private = private};
    atomic_init(&k->refs, 1);
    memcpy(k->id, nonull(id), n + 1);
    *ret = k;
    return 0;
}

int jwt_key_wrap(EVP_PKEY *pkey, bool private, const char *alg, const char *id,
                 struct jwt_key **ret, struct err *err)
{
    return EVP_PKEY_up_ref(pkey) == 1 ? jwt_key_of(pkey, private, alg, id, ret, err) : -ENOMEM;
}

struct jwt_key *jwt_key_ref(struct jwt_key *k)
{
    if (k)
        atomic_fetch_add_explicit(&k->refs, 1, memory_order_relaxed);
    return k;
}

struct jwt_key *jwt_key_unref(struct jwt_key *k)
{
    if (k && atomic_fetch_sub_explicit(&k->refs, 1, memory_order_acq_rel) == 1) {
        EVP_PKEY_free(k->pkey);
        free(k);
    }
    return NULL;
}

const char *jwt_key_id(const struct jwt_key *k)
{
    return k->id;
}

const char *jwt_key_alg(const struct jwt_key *k)
{
    return (k->only ? k->only : jwt_alg_first(k->kind))->name;
}

int jwt_key_new(const char *alg, const char *id, struct jwt_key **ret, struct err *err)
{
    const struct jwt_alg *a = alg ? jwt_alg_find(alg) : jwt_alg_first(JWT_ED25519);
    if (!a)
        return err_set(err, -EINVAL, "algorithm %s is not known", alg);
    const struct jwt_kind_names *k = &jwt_kinds[a->kind];
    EVP_PKEY *pkey = a->kind == JWT_RSA ? EVP_RSA_gen(RSA_BITS)
                     : k->group         ? EVP_EC_gen(k->group)
                                        : EVP_PKEY_Q_keygen(NULL, NULL, k->type);
    return jwt_key_of(pkey, true, a->name, id, ret, err);
}

/* ---- parsing and serializing ---- */

/* Keeps OpenSSL from prompting for a password on the terminal. */
static int no_password(char *buffer, int n, int writing, void *ctx)
{
    return -1;
}

static EVP_PKEY *read_pem(BIO *b, bool *ret_private)
{
    EVP_PKEY *pkey = PEM_read_bio_PrivateKey(b, NULL, no_password, NULL);
    *ret_private = pkey;
    if (pkey || BIO_reset(b) != 1 || (pkey = PEM_read_bio_PUBKEY(b, NULL, no_password, NULL)) ||
        BIO_reset(b) != 1)
        return pkey;
    X509 *x = PEM_read_bio_X509(b, NULL, no_password, NULL);
    pkey = x ? X509_get_pubkey(x) : NULL;
    X509_free(x);
    return pkey;
}

static EVP_PKEY *read_der(struct str bytes)
{
    const unsigned char *p = (const unsigned char *)bytes.p;
    return d2i_AutoPrivateKey(NULL, &p, (long)bytes.n);
}

int jwt_key_read(struct str bytes, const char *alg, const char *id, struct jwt_key **ret,
                 struct err *err)
{
    if (!bytes.n || bytes.n > JWT_MAX)
        return err_set(err, -EINVAL, "a key of %zu bytes", bytes.n);
    BIO *b = BIO_new_mem_buf(bytes.p, (int)bytes.n);
    if (!b)
        return -ENOMEM;
    bool private = true, pem = memmem(bytes.p, bytes.n, "-----BEGIN ", 11);
    EVP_PKEY *pkey = pem ? read_pem(b, &private) : read_der(bytes);
    BIO_free(b);
    if (pkey)
        ERR_clear_error(); /* Discards the errors of the formats tried earlier. */
    return jwt_key_of(pkey, private, alg, id, ret, err);
}

int jwt_key_private(const struct jwt_key *k, struct buf *out)
{
    if (!k->private)
        return -EINVAL;
    BIO *b = BIO_new(BIO_s_mem());
    char *p;
    bool ok = b && i2d_PKCS8PrivateKey_bio(b, k->pkey, NULL, NULL, 0, NULL, NULL) == 1;
    if (ok) {
        long n = BIO_get_mem_data(b, &p);
        buf_add(out, p, (size_t)n);
    }
    BIO_free(b);
    return ok && !out->failed ? 0 : -ENOMEM;
}

int jwt_key_public(const struct jwt_key *k, struct buf *out)
{
    uint8_t raw[32];
    size_t n = sizeof(raw);
    if (k->kind == JWT_ED25519) {
        if (EVP_PKEY_get_raw_public_key(k->pkey, raw, &n) != 1)
            return -ENOMEM;
        buf_add(out, raw, n);
    } else if (k->kind == JWT_RSA) {
        unsigned char *der = NULL;
        int len = i2d_PublicKey(k->pkey, &der);
        if (len <= 0)
            return -ENOMEM;
        buf_add(out, der, (size_t)len);
        OPENSSL_free(der);
    } else {
        return -EINVAL;
    }
    return out->failed ? -ENOMEM : 0;
}

int jwt_key_from_public(struct str bytes, const char *alg, const char *id, struct jwt_key **ret,
                        struct err *err)
{
    const struct jwt_alg *a = jwt_alg_find(alg);
    const unsigned char *p = (const unsigned char *)bytes.p;
    EVP_PKEY *pkey = NULL;
    if (!a || jwt_kinds[a->kind].group)
        return err_set(err, -EINVAL, "public keys of algorithm %s are not known", nonull(alg));
    if (bytes.n && bytes.n <= JWT_MAX)
        pkey = a->kind == JWT_RSA ? d2i_PublicKey(EVP_PKEY_RSA, NULL, &p, (long)bytes.n)
                                  : EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL, p, bytes.n);
    return jwt_key_of(pkey, false, alg, id, ret, err);
}
