// SPDX-License-Identifier: Apache-2.0
#include "base/base64.h"

#include <errno.h>

static const char alphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

void base64_encode(struct buf *out, struct str bytes)
{
    const unsigned char *p = (const unsigned char *)bytes.p;
    char *w = buf_reserve(out, (bytes.n + 2) / 3 * 4);
    if (!w)
        return;
    char *start = w;
    for (size_t i = 0; i < bytes.n; i += 3) {
        size_t left = bytes.n - i;
        uint32_t v = (uint32_t)p[i] << 16 | (uint32_t)(left > 1 ? p[i + 1] : 0) << 8 |
                     (uint32_t)(left > 2 ? p[i + 2] : 0);
        *w++ = alphabet[v >> 18];
        *w++ = alphabet[v >> 12 & 63];
        *w++ = left > 1 ? alphabet[v >> 6 & 63] : '=';
        *w++ = left > 2 ? alphabet[v & 63] : '=';
    }
    out->n += (size_t)(w - start);
    out->p[out->n] = '\0';
}

static int sextet(char c)
{
    if (c >= 'A' && c <= 'Z')
        return c - 'A';
    if (c >= 'a' && c <= 'z')
        return c - 'a' + 26;
    if (c >= '0' && c <= '9')
        return c - '0' + 52;
    return c == '+' || c == '-' ? 62 : c == '/' || c == '_' ? 63 : -1;
}

/* Without padding. The bits that are left over at the end are 0 if an encoder wrote the text. */
static int decode(struct arena *a, struct str text, struct str *ret, uint32_t *ret_left)
{
    size_t n = text.n / 4 * 3 + text.n % 4 * 3 / 4, w = 0;
    char *bytes = arena_alloc(a, n + 1);
    uint32_t v = 0;
    int bits = 0;
    if (!bytes)
        return -ENOMEM;
    for (size_t i = 0; i < text.n; i++) {
        int s = sextet(text.p[i]);
        if (s < 0)
            return -EINVAL;
        v = v << 6 | (uint32_t)s;
        bits += 6;
        if (bits >= 8) {
            bits -= 8;
            bytes[w++] = (char)(v >> bits);
            v &= (1U << bits) - 1;
        }
    }
    *ret = str_n(bytes, n);
    *ret_left = v;
    return 0;
}

int base64_decode(struct arena *a, struct str text, struct str *ret)
{
    uint32_t left;
    if (text.n % 4)
        return -EINVAL;
    for (int pad = 0; pad < 2 && text.n && text.p[text.n - 1] == '='; pad++)
        text.n--;
    return decode(a, text, ret, &left);
}

void base64url_encode(struct buf *out, struct str bytes)
{
    size_t start = out->n;
    base64_encode(out, bytes);
    if (out->failed || out->n == start)
        return;
    for (char *p = out->p + start; *p; p++)
        *p = *p == '+' ? '-' : *p == '/' ? '_' : *p;
    while (out->p[out->n - 1] == '=')
        out->p[--out->n] = '\0';
}

int base64url_decode(struct arena *a, struct str text, struct str *ret)
{
    uint32_t left = 0;
    if (text.n % 4 == 1 || memchr(nonull(text.p), '+', text.n) ||
        memchr(nonull(text.p), '/', text.n))
        return -EINVAL;
    int r = decode(a, text, ret, &left);
    return r == 0 && left ? -EINVAL : r;
}
