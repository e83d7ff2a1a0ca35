// SPDX-License-Identifier: Apache-2.0
#include "base/quoted.h"

#include <errno.h>

#include "base/buf.h"
#include "base/hex.h"
#include "base/text.h"

struct cursor {
    const char *p, *end, *why;
};

static int syntax_error(struct cursor *l, const char *why)
{
    l->why = why;
    return -EINVAL;
}

/* Parses a numeric escape: \x41, \u00e9, \U0001f600 or \101. */
static int parse_numeric_escape(struct cursor *l, char kind, struct buf *b)
{
    bool octal = kind >= '0' && kind <= '7';
    int n = kind == 'x' ? 2 : kind == 'u' ? 4 : kind == 'U' ? 8 : 3;
    uint32_t c = 0;
    l->p -= octal;
    for (; n > 0 && l->p < l->end; n--, l->p++) {
        const int v = hex_digit_value(*l->p);
        if (v < 0 || v >= (octal ? 8 : 16))
            break;
        c = c * (octal ? 8 : 16) + (uint32_t)v;
    }
    bool is_byte = octal || kind == 'x';
    if (n > 0 || c > (is_byte ? 0xff : 0x10ffff) || (c >= 0xd800 && c < 0xe000))
        return syntax_error(l, "the escape is not valid");
    if (is_byte)
        buf_addc(b, (char)c);
    else
        utf8_add(b, c);
    return 0;
}

static int parse_escape(struct cursor *l, struct buf *b)
{
    static const char from[] = "abfnrtv\\\"", to[] = "\a\b\f\n\r\t\v\\\"";
    char c = l->p < l->end ? *l->p++ : 0;
    const char *simple = c ? strchr(from, c) : NULL;
    if (simple) {
        buf_addc(b, to[simple - from]);
        return 0;
    }
    if (c && strchr("xuU01234567", c))
        return parse_numeric_escape(l, c, b);
    l->p -= c != 0;
    return syntax_error(l, "no escape begins so; a backslash is written \\\\, or the text in `…`");
}

int quoted_parse(struct arena *a, const char **at, const char *end, struct str *ret,
                 const char **ret_why)
{
    cleanup_buf struct buf b = {0};
    struct cursor l = {*at + 1, end, NULL};
    char quote = **at;
    int r = 0;
    while (r == 0 && l.p < end && *l.p != quote) {
        char c = *l.p++;
        if (c != '\\' || quote == '`')
            buf_addc(&b, c);
        else
            r = parse_escape(&l, &b);
    }
    if (r == 0 && l.p == end) {
        *ret_why = "the text has no end";
        return -EINVAL;
    }
    *at = l.p + (r == 0);
    *ret_why = l.why;
    if (r < 0)
        return r;
    *ret = str_n(b.failed ? NULL : arena_strndup(a, nonull(b.p), b.n), b.n);
    return ret->p ? 0 : -ENOMEM;
}
