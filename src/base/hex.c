// SPDX-License-Identifier: Apache-2.0
#include "base/hex.h"

bool hex_parse(struct str text, size_t at, size_t n_digits, uint32_t *ret)
{
    uint32_t value = 0;
    for (size_t i = at; i < at + n_digits; i++) {
        const int digit = i < text.n ? hex_digit_value(text.p[i]) : -1;
        if (digit < 0)
            return false;
        value = value << 4 | (uint32_t)digit;
    }
    *ret = value;
    return true;
}

void hex_format(const void *bytes, size_t n, char *ret)
{
    static const char digits[] = "0123456789abcdef";
    for (const uint8_t *p = bytes; n > 0; n--, p++) {
        *ret++ = digits[*p >> 4];
        *ret++ = digits[*p & 15];
    }
    *ret = '\0';
}

void hex_encode(struct buf *out, const void *bytes, size_t n)
{
    char *end = buf_reserve(out, 2 * n);
    if (!end)
        return;
    hex_format(bytes, n, end);
    out->n += 2 * n;
}
