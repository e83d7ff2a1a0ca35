// SPDX-License-Identifier: Apache-2.0
#include "base/json_repair.h"

#include <ctype.h>
#include <stdlib.h>

#include "base/hex.h"
#include "base/text.h"

#define REPLACEMENT "\xef\xbf\xbd"

struct repair {
    struct str text;
    unsigned flags;
    struct buf *out;
    size_t copied; /* The text before this offset is in `out`. */
};

static char char_at(struct str s, size_t i)
{
    return i < s.n ? s.p[i] : '\0';
}

static size_t skip_chars(struct str s, size_t i, const char *set)
{
    while (char_at(s, i) && strchr(set, s.p[i]))
        i++;
    return i;
}

/* Drops `n` bytes at offset `at`. The caller then appends their replacement. */
static void drop_bytes(struct repair *r, size_t at, size_t n)
{
    buf_add(r->out, r->text.p + r->copied, at - r->copied);
    r->copied = at + n;
}

/* ---- strings ---- */

/* Returns the code of the \u escape at offset `i`, or -1. */
static long escape_at(struct str s, size_t i)
{
    uint32_t unit;
    if (char_at(s, i) != '\\' || char_at(s, i + 1) != 'u')
        return -1;
    return hex_parse(s, i + 2, 4, &unit) ? (long)unit : -1;
}

/* Returns the length of the character or escape at offset `i`, negated if jansson refuses it. */
static int measure_character(struct str s, size_t i, bool keep_nul)
{
    if (s.p[i] != '\\') {
        const size_t n = utf8_len(s.p + i, s.n - i);
        return n ? (int)n : -1;
    }
    const long code = escape_at(s, i), next = escape_at(s, i + 6);
    if (code < 0)
        return 2;
    if (code >= 0xd800 && code < 0xdc00 && next >= 0xdc00 && next < 0xe000)
        return 12;
    return (code >= 0xd800 && code < 0xe000) || (code == 0 && !keep_nul) ? -6 : 6;
}

/* Returns the offset behind the string whose content begins at `i`. */
static size_t repair_string(struct repair *r, size_t i)
{
    size_t end = i;
    while (end < r->text.n && r->text.p[end] != '"')
        end += r->text.p[end] == '\\' ? 2 : 1;
    const struct str s = str_n(r->text.p, MIN(end, r->text.n));
    const bool is_key = char_at(r->text, skip_chars(r->text, end + 1, " \t\r\n")) == ':';
    while (i < s.n) {
        const int n = measure_character(s, i, r->flags & JSON_REPAIR_KEEP_NUL && !is_key);
        if (n < 0) {
            drop_bytes(r, i, (size_t)-n);
            buf_addz(r->out, REPLACEMENT);
        }
        i += (size_t)abs(n);
    }
    return end + 1;
}

/* ---- numbers ---- */

static size_t skip_digits(struct str s, size_t i)
{
    return skip_chars(s, i, "0123456789");
}

size_t json_number_length(struct str text)
{
    size_t digits = char_at(text, 0) == '-';
    size_t end = char_at(text, digits) == '0' ? digits + 1 : skip_digits(text, digits);
    if (end > digits && char_at(text, end) == '.')
        end = skip_digits(text, digits = end + 1);
    if (end > digits && (char_at(text, end) | 32) == 'e') {
        const char sign = char_at(text, end + 1);
        end = skip_digits(text, digits = end + 1 + (sign == '+' || sign == '-'));
    }
    return end > digits ? end : 0;
}

/* Returns the offset behind the characters of a number that begin at `i`. */
static size_t repair_number(struct repair *r, size_t i)
{
    const size_t end = skip_chars(r->text, i, "0123456789+-.eE");
    const struct str number = str_n(r->text.p + i, end - i);
    int64_t value;
    if ((parse_i64(number, &value) == 0 && !str_eqz(number, "-0")) ||
        json_number_length(number) != number.n)
        return end;
    if (r->flags & JSON_REPAIR_NUMBER_OFFSETS) {
        drop_bytes(r, i, number.n);
        buf_printf(r->out, "%zu.0", i);
    } else if (skip_digits(number, 1) == number.n) {
        drop_bytes(r, end, 0);
        buf_addz(r->out, ".0");
    }
    return end;
}

struct str json_repair(struct str text, unsigned flags, struct buf *scratch)
{
    struct repair r = {text, flags, scratch, 0};
    for (size_t i = 0; i < text.n;) {
        if (text.p[i] == '"')
            i = repair_string(&r, i + 1);
        else if (text.p[i] == '-' || isdigit((unsigned char)text.p[i]))
            i = repair_number(&r, i);
        else
            i++;
    }
    if (!r.copied)
        return text;
    drop_bytes(&r, text.n, 0);
    return buf_str(scratch);
}
