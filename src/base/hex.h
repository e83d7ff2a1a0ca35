// SPDX-License-Identifier: Apache-2.0
/* Converts between bytes and hexadecimal text. Output is in lower case, and input may have either
 * case. All functions are pure. */
#pragma once
#include "base/buf.h"

/* Returns the value of a hexadecimal digit, or -1 for any other character. */
static inline int hex_digit_value(char c)
{
    const int lower = c | 0x20;
    return c >= '0' && c <= '9' ? c - '0' : lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : -1;
}

/* Parses exactly `n_digits` digits, at most 8, at offset `at`. Returns false if fewer are there. */
bool hex_parse(struct str text, size_t at, size_t n_digits, uint32_t *ret);
/* Writes 2 * n digits and a NUL to `ret`. */
void hex_format(const void *bytes, size_t n, char *ret);
/* Appends 2 * n digits to `out`. */
void hex_encode(struct buf *out, const void *bytes, size_t n);
