// SPDX-License-Identifier: Apache-2.0
/* Digests, passwords, keys and UUIDs. */
#include <crypt.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>

#include "base/base64.h"
#include "base/hex.h"
#include "base/uuid.h"
#include "hcl/fn.h"

static int digest(const struct call *c, const EVP_MD *md, struct str a, struct str b,
                  unsigned char out[EVP_MAX_MD_SIZE], unsigned *ret_n)
{
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    bool ok = ctx && EVP_DigestInit_ex(ctx, md, NULL) && EVP_DigestUpdate(ctx, a.p, a.n) &&
              EVP_DigestUpdate(ctx, b.p, b.n) && EVP_DigestFinal_ex(ctx, out, ret_n);
    EVP_MD_CTX_free(ctx);
    if (!ok)
        return fn_fail(c, FN_CALL, "the digest is not available on this machine");
    return fn_work(c, (a.n + b.n) / 64);
}

static int hex_digest(const struct call *c, const EVP_MD *md, struct val *ret)
{
    unsigned char out[EVP_MAX_MD_SIZE];
    cleanup_buf struct buf b = {0};
    unsigned n;
    struct str s;
    int r = fn_text(c, 0, &s);
    if (r == 0)
        r = digest(c, md, s, str_of(""), out, &n);
    if (r < 0)
        return r;
    hex_encode(&b, out, n);
    return site_buf(&c->s, &b, ret);
}

static int fn_md5(const struct call *c, struct val *ret)
{
    return hex_digest(c, EVP_md5(), ret);
}

static int fn_sha1(const struct call *c, struct val *ret)
{
    return hex_digest(c, EVP_sha1(), ret);
}

static int fn_sha256(const struct call *c, struct val *ret)
{
    return hex_digest(c, EVP_sha256(), ret);
}

static int fn_sha512(const struct call *c, struct val *ret)
{
    return hex_digest(c, EVP_sha512(), ret);
}

/* Sets the version and variant of RFC 4122. */
static int uuid_value(const struct call *c, struct uuid u, int version, struct val *ret)
{
    u.b[6] = (uint8_t)((u.b[6] & 0x0f) | version << 4);
    u.b[8] = (uint8_t)((u.b[8] & 0x3f) | 0x80);
    return site_str(&c->s, str_of(UUID_Z(&u)), ret);
}

static int fn_uuidv4(const struct call *c, struct val *ret)
{
    struct uuid u;
    uuid_random(&u);
    return uuid_value(c, u, 4, ret);
}

static bool namespace_of(struct str s, struct uuid *ret)
{
    static const struct {
        const char *name, *uuid;
    } known[] = {
        {"dns", "6ba7b810-9dad-11d1-80b4-00c04fd430c8"},
        {"url", "6ba7b811-9dad-11d1-80b4-00c04fd430c8"},
        {"oid", "6ba7b812-9dad-11d1-80b4-00c04fd430c8"},
        {"x500", "6ba7b814-9dad-11d1-80b4-00c04fd430c8"},
    };
    for (size_t i = 0; i < ARRAY_LEN(known); i++)
        if (str_eqz(s, known[i].name))
            s = str_of(known[i].uuid);
    return s.n == UUID_TEXT_LEN && uuid_parse(s, ret) == 0;
}

static int fn_uuidv5(const struct call *c, struct val *ret)
{
    unsigned char out[EVP_MAX_MD_SIZE];
    struct str space, name;
    struct uuid u;
    unsigned n;
    int r = fn_text(c, 0, &space);
    if (r == 0)
        r = fn_text(c, 1, &name);
    if (r < 0)
        return r;
    if (!namespace_of(space, &u))
        return fn_fail(c, 0, "the namespace must be dns, url, oid, x500 or a UUID");
    r = digest(c, EVP_sha1(), str_n((const char *)u.b, sizeof(u.b)), name, out, &n);
    if (r < 0)
        return r;
    memcpy(u.b, out, sizeof(u.b));
    return uuid_value(c, u, 5, ret);
}

/* Each step of the cost doubles the work: the budget ends before a machine is busy for long. */
static int fn_bcrypt(const struct call *c, struct val *ret)
{
    enum {
        COST = 10,
        COST_MIN = 4,
        COST_MAX = 31,
        TEXT_MAX = 72,
        STEPS_LOG = 7,
        SERVER_STEPS_LOG = 9
    };
    char salt[CRYPT_GENSALT_OUTPUT_SIZE];
    struct str s;
    int64_t cost = COST;
    int r = fn_text(c, 0, &s);
    if (r == 0 && c->n > 1)
        r = fn_int(c, 1, &cost);
    if (r < 0)
        return r;
    if (cost > COST_MAX)
        return fn_fail(c, 1, "the cost is %d at most", COST_MAX);
    if (s.n > TEXT_MAX || memchr(s.p, 0, s.n))
        return fn_fail(c, 0, "a password has %d bytes at most, and none is zero", TEXT_MAX);
    cost = cost < COST_MIN ? COST : cost;
    /* The command line may spend seconds of its own time; an agent may not. */
    int steps_log = c->s.c->allow_fs ? STEPS_LOG : SERVER_STEPS_LOG;
    if ((r = fn_work(c, (size_t)1 << (cost + steps_log))) < 0)
        return r;
    struct crypt_data *d = calloc(1, sizeof(*d));
    const char *hash = NULL;
    if (d && crypt_gensalt_rn("$2a$", (unsigned long)cost, NULL, 0, salt, sizeof(salt)))
        hash = crypt_r(s.p, salt, d);
    r = hash && *hash == '$' ? site_str(&c->s, str_of(hash), ret)
                             : fn_fail(c, FN_CALL, "bcrypt is not available on this machine");
    free(d);
    return r;
}

/* PKCS #1 v1.5, as the name's other users have it. */
static int decrypt(const struct call *c, EVP_PKEY *key, struct str secret, struct val *ret)
{
    size_t n = (size_t)EVP_PKEY_get_size(key), bounded = MIN(n, (size_t)UINT16_MAX);
    int r = fn_work(c, bounded * bounded * bounded / 1024); /* The work grows with the cube. */
    if (r < 0)
        return r;
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new(key, NULL);
    unsigned char *plain = site_alloc(&c->s, n + 1, 1);
    bool ready = ctx && plain && EVP_PKEY_decrypt_init(ctx) > 0 &&
                 EVP_PKEY_CTX_set_rsa_padding(ctx, RSA_PKCS1_PADDING) > 0;
    /* Newer versions would answer a wrong key with random bytes. Older ones do not know the word.
     */
    if (ready)
        (void)EVP_PKEY_CTX_ctrl_str(ctx, "rsa_pkcs1_implicit_rejection", "0");
    bool ok =
        ready && EVP_PKEY_decrypt(ctx, plain, &n, (const unsigned char *)secret.p, secret.n) > 0;
    EVP_PKEY_CTX_free(ctx);
    ERR_clear_error();
    struct str text = str_n((const char *)plain, n);
    if (!ok || utf8_bad(text) < text.n)
        return fn_fail(c, 0, "the key does not decrypt this text");
    return site_str(&c->s, text, ret);
}

static int fn_rsadecrypt(const struct call *c, struct val *ret)
{
    struct str text, pem, secret;
    int r = fn_text(c, 0, &text);
    if (r == 0)
        r = fn_text(c, 1, &pem);
    if (r == 0)
        r = fn_work(c, 10000);
    if (r < 0)
        return r;
    if (base64_decode(c->s.c->a, text, &secret) < 0)
        return fn_fail(c, 0, "the text is not base64");
    BIO *bio = BIO_new_mem_buf(pem.p, (int)pem.n);
    /* An empty password: a locked key is an error and no question at the terminal. */
    EVP_PKEY *key = bio ? PEM_read_bio_PrivateKey(bio, NULL, NULL, (void *)"") : NULL;
    r = key && EVP_PKEY_get_base_id(key) == EVP_PKEY_RSA
            ? decrypt(c, key, secret, ret)
            : fn_fail(c, 1, "this is no RSA key in PEM form without a password");
    EVP_PKEY_free(key);
    BIO_free(bio);
    ERR_clear_error();
    return r;
}

const struct fn fn_crypto[] = {
    {"bcrypt", 1, 2, fn_bcrypt}, {"md5", 1, 1, fn_md5},       {"rsadecrypt", 2, 2, fn_rsadecrypt},
    {"sha1", 1, 1, fn_sha1},     {"sha256", 1, 1, fn_sha256}, {"sha512", 1, 1, fn_sha512},
    {"uuidv4", 0, 0, fn_uuidv4}, {"uuidv5", 2, 2, fn_uuidv5}, {0},
};
