// SPDX-License-Identifier: Apache-2.0
/* Formats decimal numbers without the overhead of printf(). Each function writes at `p`, adds no
 * NUL and returns a pointer past the last digit. */
#pragma once
#include <stdint.h>
#include <string.h>

/* Writes the last `n` digits of `v`, padded with zeros. */
static inline char *put_digits(char *p, uint32_t v, unsigned n)
{
#define TEN(d) d "0" d "1" d "2" d "3" d "4" d "5" d "6" d "7" d "8" d "9"
    static const char pairs[] =
        TEN("0") TEN("1") TEN("2") TEN("3") TEN("4") TEN("5") TEN("6") TEN("7") TEN("8") TEN("9");
#undef TEN
    for (unsigned i = n; i >= 2; i -= 2, v /= 100)
        memcpy(p + i - 2, pairs + (size_t)(v % 100) * 2, 2);
    if (n % 2)
        *p = (char)('0' + v % 10);
    return p + n;
}

/* Writes `v` without padding, which takes at most 20 bytes. */
static inline char *put_decimal(char *p, uint64_t v)
{
    enum { PART = 100000000 };
    uint32_t parts[2];
    unsigned n_parts = 0, n = 1;
    for (; v >= PART; v /= PART)
        parts[n_parts++] = (uint32_t)(v % PART);
    for (uint32_t limit = 10; v >= limit; limit *= 10)
        n++;
    p = put_digits(p, (uint32_t)v, n);
    while (n_parts)
        p = put_digits(p, parts[--n_parts], 8);
    return p;
}
