// SPDX-License-Identifier: Apache-2.0
/* consul-template's digest and base64 functions. */
#include "template/functions/digest.h"

#include <ctype.h>
#include <errno.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "base/base64.h"
#include "base/hex.h"
#include "template/functions/text.h"

int text_digest(const struct call *c, const char *name, struct str s, struct any *ret)
{
    unsigned char out[EVP_MAX_MD_SIZE];
    cleanup_buf struct buf b = {0};
    unsigned n;
    const EVP_MD *md = EVP_get_digestbyname(name);
    if (!md || !EVP_Digest(s.p, s.n, out, &n, md, NULL))
        return call_fail(c, "the digest %s is not available on this machine", name);
    hex_encode(&b, out, n);
    return call_text(c, &b, ret);
}

static int fn_md5sum(const struct call *c, struct any *ret)
{
    return text_digest(c, "MD5", c->args[0].s, ret);
}

int digest_fn_sha256_hex(const struct call *c, struct any *ret)
{
    return text_digest(c, "SHA256", c->args[0].s, ret);
}

static int fn_hmac(const struct call *c, struct any *ret)
{
    struct str text = c->args[0].s, key = c->args[1].s;
    unsigned char out[EVP_MAX_MD_SIZE];
    cleanup_buf struct buf b = {0};
    unsigned n;
    if (key.n > INT32_MAX || !HMAC(EVP_sha256(), nonull(key.p), (int)key.n,
                                   (const unsigned char *)nonull(text.p), text.n, out, &n))
        return call_fail(c, "the digest is not available on this machine");
    hex_encode(&b, out, n);
    return call_text(c, &b, ret);
}

/* ---- base64 ---- */

static bool is_digit(char c, bool url)
{
    return isalnum((unsigned char)c) || (c && strchr(url ? "-_" : "+/", c));
}

/* Returns the offset of the first invalid byte as Go reports it, or SIZE_MAX if there is none. */
static size_t find_invalid_byte(struct str s, bool url)
{
    size_t digits = 0, pads = 0;
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] == '\n' || s.p[i] == '\r')
            continue;
        if (s.p[i] == '=' ? digits % 4 < 2 || digits % 4 + pads >= 4
                          : pads || !is_digit(s.p[i], url))
            return i;
        *(s.p[i] == '=' ? &pads : &digits) += 1;
    }
    if (digits % 4 && pads)
        return digits % 4 + pads == 4 ? SIZE_MAX : s.n;
    return digits % 4 ? s.n - digits % 4 : SIZE_MAX;
}

int text_from_base64(const struct call *c, struct str s, bool url, struct any *ret, size_t *ret_bad)
{
    cleanup_buf struct buf b = {0};
    struct str bytes = {0};
    *ret_bad = find_invalid_byte(s, url);
    if (*ret_bad != SIZE_MAX)
        return 1;
    for (size_t i = 0; i < s.n; i++)
        if (s.p[i] != '\n' && s.p[i] != '\r')
            buf_addc(&b, s.p[i]);
    int r = b.failed ? -ENOMEM : base64_decode(c->arena, buf_str(&b), &bytes);
    *ret = any_str(bytes);
    return r;
}

static int decode_argument(const struct call *c, bool url, struct any *ret)
{
    size_t at;
    int r = text_from_base64(c, c->args[0].s, url, ret, &at);
    return r > 0 ? call_fail(c, "%s: illegal base64 data at input byte %zu", c->name, at) : r;
}

static int fn_base64_decode(const struct call *c, struct any *ret)
{
    return decode_argument(c, false, ret);
}

static int fn_base64_url_decode(const struct call *c, struct any *ret)
{
    return decode_argument(c, true, ret);
}

int digest_fn_base64_encode(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    base64_encode(&b, c->args[0].s);
    return call_text(c, &b, ret);
}

static int fn_base64_url_encode(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    base64_encode(&b, c->args[0].s);
    for (size_t i = 0; i < b.n; i++)
        b.p[i] = b.p[i] == '+' ? '-' : b.p[i] == '/' ? '_' : b.p[i];
    return call_text(c, &b, ret);
}

const struct function fn_digest[] = {
    {"base64Decode", "s", fn_base64_decode},
    {"base64Encode", "s", digest_fn_base64_encode},
    {"base64URLDecode", "s", fn_base64_url_decode},
    {"base64URLEncode", "s", fn_base64_url_encode},
    {"hmacSHA256Hex", "ss", fn_hmac},
    {"md5sum", "s", fn_md5sum},
    {"sha256Hex", "s", digest_fn_sha256_hex},
    {0},
};
