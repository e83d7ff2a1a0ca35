// SPDX-License-Identifier: Apache-2.0
/* Sprig's functions for digests, base32, base64, passwords and AES. Those that generate keys and
 * certificates fail as unsupported. */
#include <crypt.h>
#include <errno.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "base/base64.h"
#include "template/functions/digest.h"
#include "template/functions/text.h"

static int fn_sha1(const struct call *c, struct any *ret)
{
    return text_digest(c, "SHA1", c->args[0].s, ret);
}

static int fn_sha512(const struct call *c, struct any *ret)
{
    return text_digest(c, "SHA512", c->args[0].s, ret);
}

static int fn_adler32(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    uint32_t low = 1, high = 0;
    for (size_t i = 0; i < c->args[0].s.n; i++) {
        low = (low + (unsigned char)c->args[0].s.p[i]) % 65521;
        high = (high + low) % 65521;
    }
    buf_printf(&b, "%u", high << 16 | low);
    return call_text(c, &b, ret);
}

/* ---- base64 and base32, which return error messages as their result ---- */

static int return_decode_error(const struct call *c, const char *what, size_t at, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    buf_printf(&b, "illegal %s data at input byte %zu", what, at);
    return call_text(c, &b, ret);
}

static int fn_b64dec(const struct call *c, struct any *ret)
{
    size_t at;
    int r = text_from_base64(c, c->args[0].s, false, ret, &at);
    return r > 0 ? return_decode_error(c, "base64", at, ret) : r;
}

static const char base32[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

static int fn_b32enc(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    struct str s = c->args[0].s;
    uint64_t bits = 0;
    int n = 0;
    for (size_t i = 0; i < s.n; i++) {
        bits = bits << 8 | (unsigned char)s.p[i];
        for (n += 8; n >= 5; n -= 5)
            buf_addc(&b, base32[bits >> (n - 5) & 31]);
    }
    if (n)
        buf_addc(&b, base32[bits << (5 - n) & 31]);
    while (b.n % 8)
        buf_addc(&b, '=');
    return call_text(c, &b, ret);
}

static int fn_b32dec(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    struct str s = c->args[0].s;
    uint64_t bits = 0;
    size_t digits = 0, pads = 0;
    int n = 0;
    for (size_t i = 0; i < s.n; i++) {
        const char *digit = s.p[i] ? strchr(base32, s.p[i]) : NULL;
        if (s.p[i] == '\n' || s.p[i] == '\r')
            continue;
        if (s.p[i] == '=' ? digits % 8 < 2 : !digit || pads)
            return return_decode_error(c, "base32", i, ret);
        *(digit ? &digits : &pads) += 1;
        if (!digit)
            continue;
        bits = bits << 5 | (uint64_t)(digit - base32);
        n += 5;
        if (n >= 8)
            buf_addc(&b, (char)(bits >> (n -= 8)));
    }
    if ((digits + pads) % 8)
        return return_decode_error(c, "base32", s.n - (digits + pads) % 8, ret);
    return call_text(c, &b, ret);
}

/* ---- passwords ---- */

static int bcrypt(const struct call *c, struct str password, struct any *ret)
{
    char random[16], salt[CRYPT_GENSALT_OUTPUT_SIZE];
    struct crypt_data *data = arena_new_of(c->arena, struct crypt_data);
    const char *z = call_strz(c, password);
    if (!data || !z)
        return -ENOMEM;
    if (password.n > 72) {
        *ret = any_strz(
            "failed to encrypt string with bcrypt: bcrypt: password length exceeds 72 bytes");
        return 0;
    }
    int r = call_random(c, random, sizeof(random));
    if (r < 0)
        return r;
    if (!crypt_gensalt_rn("$2a$", 10, random, sizeof(random), salt, sizeof(salt)) ||
        !crypt_r(z, salt, data) || data->output[0] != '$')
        return call_fail(c, "bcrypt is not available on this machine");
    return call_str(c, str_of(data->output), ret);
}

static int fn_bcrypt(const struct call *c, struct any *ret)
{
    return bcrypt(c, c->args[0].s, ret);
}

static int fn_htpasswd(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    struct str user = c->args[0].s;
    struct any hash;
    if (text_find(user, str_of(":"), 0) != SIZE_MAX) {
        buf_printf(&b, "invalid username: " STR_FMT, STR_ARG(user));
        return call_text(c, &b, ret);
    }
    int r = bcrypt(c, c->args[1].s, &hash);
    if (r < 0)
        return r;
    buf_printf(&b, STR_FMT ":" STR_FMT, STR_ARG(user), STR_ARG(hash.s));
    return call_text(c, &b, ret);
}

/* ---- the "Master Password" scheme ---- */

static const struct {
    const char *type, *templates[22];
} password_types[] = {
    {"maximum", {"anoxxxxxxxxxxxxxxxxx", "axxxxxxxxxxxxxxxxxno"}},
    {"long",
     {"CvcvnoCvcvCvcv", "CvcvCvcvnoCvcv", "CvcvCvcvCvcvno", "CvccnoCvcvCvcv", "CvccCvcvnoCvcv",
      "CvccCvcvCvcvno", "CvcvnoCvccCvcv", "CvcvCvccnoCvcv", "CvcvCvccCvcvno", "CvcvnoCvcvCvcc",
      "CvcvCvcvnoCvcc", "CvcvCvcvCvccno", "CvccnoCvccCvcv", "CvccCvccnoCvcv", "CvccCvccCvcvno",
      "CvcvnoCvccCvcc", "CvcvCvccnoCvcc", "CvcvCvccCvccno", "CvccnoCvcvCvcc", "CvccCvcvnoCvcc",
      "CvccCvcvCvccno"}},
    {"medium", {"CvcnoCvc", "CvcCvcno"}},
    {"short", {"Cvcn"}},
    {"basic", {"aaanaaan", "aannaaan", "aaannaaa"}},
    {"pin", {"nnnn"}},
};

static const char *characters_of(char class)
{
    switch (class) {
    case 'V':
        return "AEIOU";
    case 'C':
        return "BCDFGHJKLMNPQRSTVWXYZ";
    case 'v':
        return "aeiou";
    case 'c':
        return "bcdfghjklmnpqrstvwxyz";
    case 'a':
        return "AEIOUaeiouBCDFGHJKLMNPQRSTVWXYZbcdfghjklmnpqrstvwxyz";
    case 'n':
        return "0123456789";
    case 'o':
        return "@&%?,=[]_:-+*$#!'^~;()/.";
    default:
        return "AEIOUaeiouBCDFGHJKLMNPQRSTVWXYZbcdfghjklmnpqrstvwxyz0123456789!@#$%^&*()";
    }
}

static void seed_text(struct buf *b, struct str name)
{
    buf_addz(b, "com.lyndir.masterpassword");
    buf_add_be32(b, (uint32_t)name.n);
    buf_add_str(b, name);
}

/* derivePassword counter type password user site */
static int fn_derive_password(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf salt = {0}, text = {0}, out = {0};
    const struct str type = c->args[1].s, password = c->args[2].s;
    unsigned char key[64], seed[EVP_MAX_MD_SIZE];
    unsigned seed_n;
    size_t i = 0, n = 0;
    while (i < ARRAY_LEN(password_types) && !str_eqz(type, password_types[i].type))
        i++;
    if (i == ARRAY_LEN(password_types)) {
        buf_printf(&out, "cannot find password template " STR_FMT, STR_ARG(type));
        return call_text(c, &out, ret);
    }
    if (c->args[0].i < 0 || c->args[0].i > UINT32_MAX)
        return call_fail(c, "the counter must fit 32 bits");
    seed_text(&salt, c->args[3].s);
    seed_text(&text, c->args[4].s);
    buf_add_be32(&text, (uint32_t)c->args[0].i);
    if (salt.failed || text.failed)
        return -ENOMEM;
    if (EVP_PBE_scrypt(nonull(password.p), password.n, (unsigned char *)salt.p, salt.n, 32768, 8, 2,
                       (uint64_t)64 << 20, key, sizeof(key)) != 1 ||
        !HMAC(EVP_sha256(), key, sizeof(key), (unsigned char *)text.p, text.n, seed, &seed_n))
        return call_fail(c, "scrypt is not available on this machine");
    while (n < ARRAY_LEN(password_types[i].templates) && password_types[i].templates[n])
        n++;
    const char *template = password_types[i].templates[seed[0] % n];
    for (size_t k = 0; template[k]; k++) {
        const char *from = characters_of(template[k]);
        buf_addc(&out, from[seed[k + 1] % strlen(from)]);
    }
    return call_text(c, &out, ret);
}

/* ---- AES-256-CBC, with the password as the key and a random IV as the first block ---- */

enum { BLOCK = 16 };

static bool run_aes(bool encrypt, struct str password, const char *iv, struct str in, char *out,
                    int *ret_n)
{
    unsigned char key[32] = {0};
    int n = 0, last = 0;
    memcpy(key, nonull(password.p), MIN(password.n, sizeof(key)));
    EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new();
    bool fine =
        ctx && in.n < INT32_MAX - 2 * BLOCK &&
        EVP_CipherInit_ex(ctx, EVP_aes_256_cbc(), NULL, key, (const unsigned char *)iv, encrypt) &&
        EVP_CipherUpdate(ctx, (unsigned char *)out, &n, (const unsigned char *)in.p, (int)in.n) &&
        EVP_CipherFinal_ex(ctx, (unsigned char *)out + n, &last);
    EVP_CIPHER_CTX_free(ctx);
    *ret_n = n + last;
    return fine;
}

static int fn_encrypt_aes(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    struct str text = c->args[1].s;
    int n;
    *ret = any_strz("");
    if (!text.n)
        return 0;
    char *out = arena_alloc(c->arena, text.n + 2 * BLOCK);
    int r = out ? call_random(c, out, BLOCK) : -ENOMEM;
    if (r < 0)
        return r;
    if (!run_aes(true, c->args[0].s, out, text, out + BLOCK, &n))
        return call_fail(c, "AES is not available on this machine");
    base64_encode(&b, str_n(out, (size_t)n + BLOCK));
    return call_text(c, &b, ret);
}

static int fn_decrypt_aes(const struct call *c, struct any *ret)
{
    struct any bytes;
    size_t at;
    int n;
    *ret = any_strz("");
    if (!c->args[1].s.n)
        return 0;
    int r = text_from_base64(c, c->args[1].s, false, &bytes, &at);
    if (r != 0)
        return r > 0 ? call_fail(c, "illegal base64 data at input byte %zu", at) : r;
    if (bytes.s.n < 2 * BLOCK || bytes.s.n % BLOCK)
        return call_fail(c, "the text is not what encryptAES wrote");
    char *out = arena_alloc(c->arena, bytes.s.n);
    if (!out)
        return -ENOMEM;
    if (!run_aes(false, c->args[0].s, bytes.s.p, str_n(bytes.s.p + BLOCK, bytes.s.n - BLOCK), out,
                 &n))
        return call_fail(c, "the password is not the text's");
    *ret = any_str(str_n(out, (size_t)n));
    return 0;
}

static int fn_refused(const struct call *c, struct any *ret)
{
    return call_fail(c, "%s is not supported: templates make no keys and certificates", c->name);
}

const struct function fn_sprig_crypto[] = {
    {"adler32sum", "s", fn_adler32},
    {"b32dec", "s", fn_b32dec},
    {"b32enc", "s", fn_b32enc},
    {"b64dec", "s", fn_b64dec},
    {"b64enc", "s", digest_fn_base64_encode},
    {"bcrypt", "s", fn_bcrypt},
    {"buildCustomCert", "ss", fn_refused},
    {"decryptAES", "ss", fn_decrypt_aes},
    {"derivePassword", "issss", fn_derive_password},
    {"encryptAES", "ss", fn_encrypt_aes},
    {"genCA", "si", fn_refused},
    {"genCAWithKey", "sis", fn_refused},
    {"genPrivateKey", "s", fn_refused},
    {"genSelfSignedCert", "sLLi", fn_refused},
    {"genSelfSignedCertWithKey", "sLLis", fn_refused},
    {"genSignedCert", "sLLiv", fn_refused},
    {"genSignedCertWithKey", "sLLivs", fn_refused},
    {"htpasswd", "ss", fn_htpasswd},
    {"sha1sum", "s", fn_sha1},
    {"sha256sum", "s", digest_fn_sha256_hex},
    {"sha512sum", "s", fn_sha512},
    {0},
};
