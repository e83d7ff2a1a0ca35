// SPDX-License-Identifier: Apache-2.0
/* Translates Go's regular expression syntax (RE2) to PCRE2's. Literals other than letters and
 * digits are written as code points, so that PCRE2 cannot give them another meaning. */
#include <ctype.h>

#include "template/functions/regex.h"
#include "template/functions/rune.h"

enum { REPEAT_MAX = 1000, DEPTH_MAX = 200 };

struct scanner {
    struct str s; /* The unread part of the pattern. */
    struct buf *out, *names;
    const char *why;
    int depth;
    bool repeatable; /* The previous item can take a quantifier. */
    bool repeated;   /* The previous item is a quantifier. */
};

static bool syntax_error(struct scanner *x, const char *why)
{
    x->why = why;
    return false;
}

static bool consume_prefix(struct scanner *x, const char *z)
{
    size_t n = strlen(z);
    if (x->s.n < n || memcmp(x->s.p, z, n) != 0)
        return false;
    x->s = str_n(x->s.p + n, x->s.n - n);
    return true;
}

static char peek(const struct scanner *x)
{
    return x->s.n ? *x->s.p : '\0';
}

static void emit_literal(struct scanner *x, uint32_t c)
{
    if (c < 0x80 && isalnum((int)c))
        buf_addc(x->out, (char)c);
    else
        buf_printf(x->out, "\\x{%x}", (unsigned)c);
}

/* ---- escapes ---- */

static bool scan_octal(struct scanner *x, char first, uint32_t *ret)
{
    if (first != '0' && (peek(x) < '0' || peek(x) > '7'))
        return syntax_error(x, "references back are not supported");
    *ret = (uint32_t)(first - '0');
    for (int i = 1; i < 3 && peek(x) >= '0' && peek(x) <= '7'; i++) {
        *ret = *ret * 8 + (uint32_t)(*x->s.p - '0');
        x->s = str_n(x->s.p + 1, x->s.n - 1);
    }
    return true;
}

static bool scan_hex(struct scanner *x, uint32_t *ret)
{
    bool brace = consume_prefix(x, "{");
    size_t n = 0;
    for (*ret = 0; n < x->s.n && isxdigit((unsigned char)x->s.p[n]) && (brace || n < 2); n++) {
        char z[2] = {x->s.p[n]};
        *ret = *ret * 16 + (uint32_t)strtoul(z, NULL, 16);
        if (*ret > 0x10ffff)
            return syntax_error(x, "invalid escape sequence");
    }
    x->s = str_n(x->s.p + n, x->s.n - n);
    return (n && (brace ? consume_prefix(x, "}") : n == 2)) ||
           syntax_error(x, "invalid escape sequence");
}

/* Parses an escaped character; the backslash is already consumed. */
static bool scan_escape(struct scanner *x, uint32_t *ret)
{
    static const char from[] = "afnrtv", to[] = "\a\f\n\r\t\v";
    if (!x->s.n)
        return syntax_error(x, "trailing backslash at end of expression");
    uint32_t c = utf8_next(&x->s);
    const char *simple = c < 0x80 ? strchr(from, (int)c) : NULL;
    if (c >= '0' && c <= '7')
        return scan_octal(x, (char)c, ret);
    if (c == 'x')
        return scan_hex(x, ret);
    *ret = simple ? (uint32_t)to[simple - from] : c;
    return simple || (c < 0x80 && !isalnum((int)c)) || syntax_error(x, "invalid escape sequence");
}

/* Returns the ranges of \d, \s, \w or their negations, for use in a class. */
static const char *perl_class(char c)
{
    switch (c) {
    case 'd':
        return "0-9";
    case 'D':
        return "\\x{0}-\\x{2f}\\x{3a}-\\x{10ffff}";
    case 's':
        return "\\x{9}\\x{a}\\x{c}\\x{d}\\x{20}";
    case 'S':
        return "\\x{0}-\\x{8}\\x{b}\\x{e}-\\x{1f}\\x{21}-\\x{10ffff}";
    case 'w':
        return "0-9A-Z_a-z";
    case 'W':
        return "\\x{0}-\\x{2f}\\x{3a}-\\x{40}\\x{5b}-\\x{5e}\\x{60}\\x{7b}-\\x{10ffff}";
    default:
        return NULL;
    }
}

/* Translates the part after the "p" of \pL, \p{Greek} or \P{^Lu}. */
static bool scan_property(struct scanner *x, bool negated)
{
    struct str name;
    if (!consume_prefix(x, "{")) {
        name = str_n(x->s.p, MIN(x->s.n, (size_t)1));
        x->s = str_n(x->s.p + name.n, x->s.n - name.n);
    } else {
        if (consume_prefix(x, "^"))
            negated = !negated;
        const char *end = memchr(x->s.p, '}', x->s.n);
        if (!end)
            return syntax_error(x, "invalid character class range");
        name = str_n(x->s.p, (size_t)(end - x->s.p));
        x->s = str_n(end + 1, x->s.n - name.n - 1);
    }
    for (size_t i = 0; i < name.n; i++)
        if (!isalnum((unsigned char)name.p[i]) && name.p[i] != '_')
            return syntax_error(x, "invalid character class range");
    if (!name.n || name.p[0] == 'X')
        return syntax_error(x, "invalid character class range");
    buf_printf(x->out, "\\%c{" STR_FMT "}", negated ? 'P' : 'p', STR_ARG(name));
    return true;
}

/* ---- [classes] ---- */

static bool class_item(struct scanner *x, uint32_t *ret, bool *ret_is_set)
{
    *ret_is_set = false;
    if (peek(x) == '[' && x->s.n > 1 && x->s.p[1] == ':') {
        const char *end = memmem(x->s.p + 2, x->s.n - 2, ":]", 2);
        if (end) {
            size_t n = (size_t)(end + 2 - x->s.p);
            buf_add(x->out, x->s.p, n); /* PCRE2 has the same POSIX classes. */
            x->s = str_n(x->s.p + n, x->s.n - n);
            *ret_is_set = true;
            return true;
        }
    }
    if (!consume_prefix(x, "\\")) {
        *ret = utf8_next(&x->s);
        return true;
    }
    const char *set = perl_class(peek(x));
    if (set) {
        buf_addz(x->out, set);
        utf8_next(&x->s);
        *ret_is_set = true;
        return true;
    }
    if (peek(x) == 'p' || peek(x) == 'P') {
        *ret_is_set = true;
        return scan_property(x, utf8_next(&x->s) == 'P');
    }
    return scan_escape(x, ret);
}

static bool scan_class(struct scanner *x)
{
    buf_addz(x->out, consume_prefix(x, "^") ? "[^" : "[");
    for (bool first = true; first || peek(x) != ']'; first = false) {
        uint32_t from, to;
        bool is_set;
        if (!x->s.n)
            return syntax_error(x, "missing closing ]");
        if (!class_item(x, &from, &is_set))
            return false;
        if (is_set)
            continue;
        emit_literal(x, from);
        if (peek(x) != '-' || x->s.n < 2 || x->s.p[1] == ']')
            continue;
        utf8_next(&x->s);
        if (peek(x) == '\\' && x->s.n > 1 && (perl_class(x->s.p[1]) || x->s.p[1] == 'p'))
            return syntax_error(x, "invalid character class range");
        if (consume_prefix(x, "\\") ? !scan_escape(x, &to) : (to = utf8_next(&x->s), false))
            return false;
        if (to < from)
            return syntax_error(x, "invalid character class range");
        buf_addc(x->out, '-');
        emit_literal(x, to);
    }
    utf8_next(&x->s);
    buf_addc(x->out, ']');
    return true;
}

/* ---- groups ---- */

static bool scan_named_group(struct scanner *x)
{
    const char *end = memchr(x->s.p, '>', x->s.n);
    struct str name = str_n(x->s.p, end ? (size_t)(end - x->s.p) : 0);
    for (size_t i = 0; i < name.n; i++)
        if (!isalnum((unsigned char)name.p[i]) && name.p[i] != '_')
            return syntax_error(x, "invalid named capture");
    if (!name.n)
        return syntax_error(x, "invalid named capture");
    buf_add_str(x->names, name);
    buf_addc(x->names, '\0');
    buf_addc(x->out, '(');
    x->s = str_n(end + 1, x->s.n - name.n - 1);
    return true;
}

/* Translates the part after the "?" of "(?i)" or "(?i-s:". */
static bool scan_flags(struct scanner *x, bool *ret_opens)
{
    size_t n = 0, minus = 0, letters = 0;
    for (; n < x->s.n && strchr("imsU-", x->s.p[n]) && x->s.p[n]; n++) {
        minus += x->s.p[n] == '-';
        letters = x->s.p[n] == '-' ? 0 : letters + 1;
    }
    char end = n < x->s.n ? x->s.p[n] : '\0';
    if ((end != ':' && end != ')') || minus > 1 || (minus && !letters))
        return syntax_error(x, "invalid or unsupported Perl syntax");
    buf_printf(x->out, "(?%.*s%c", (int)n, x->s.p, end);
    x->s = str_n(x->s.p + n + 1, x->s.n - n - 1);
    *ret_opens = end == ':';
    return true;
}

static bool scan_group(struct scanner *x)
{
    bool opens = true, fine = true;
    if (consume_prefix(x, "?P<") || consume_prefix(x, "?<"))
        fine = scan_named_group(x);
    else if (consume_prefix(x, "?"))
        fine = scan_flags(x, &opens);
    else {
        buf_addc(x->out, '(');
        buf_addc(x->names, '\0');
    }
    x->depth += opens;
    x->repeatable = false;
    return fine && (x->depth <= DEPTH_MAX || syntax_error(x, "expression nests too deeply"));
}

/* ---- repetition ---- */

static size_t scan_number(struct str s, size_t *at, int *ret)
{
    size_t from = *at;
    *ret = 0;
    for (; *at < s.n && isdigit((unsigned char)s.p[*at]); ++*at)
        *ret = MIN(*ret * 10 + (s.p[*at] - '0'), 100000);
    return *at - from;
}

/* Returns the length of a quantifier such as "{2,3}", 0 if the brace is a literal, or -1 if the
 * counts are invalid. */
static int measure_counts(struct scanner *x)
{
    size_t at = 1;
    int from, to;
    if (!scan_number(x->s, &at, &from))
        return 0;
    to = from;
    if (at < x->s.n && x->s.p[at] == ',' && (at++, !scan_number(x->s, &at, &to)))
        to = -1;
    if (at == x->s.n || x->s.p[at] != '}')
        return 0;
    if (from > REPEAT_MAX || to > REPEAT_MAX || (to >= 0 && to < from))
        return syntax_error(x, "invalid repeat count") - 1;
    return (int)at + 1;
}

static bool scan_quantifier(struct scanner *x, size_t n)
{
    if (!x->repeatable)
        return syntax_error(x, x->repeated ? "invalid nested repetition operator"
                                           : "missing argument to repetition operator");
    buf_add(x->out, x->s.p, n);
    x->s = str_n(x->s.p + n, x->s.n - n);
    if (consume_prefix(x, "?"))
        buf_addc(x->out, '?');
    x->repeatable = false;
    x->repeated = true;
    return true;
}

/* ---- the rest ---- */

static bool scan_backslash(struct scanner *x)
{
    char c = peek(x);
    const char *set = perl_class(c), *same = c ? strchr("AbBz", c) : NULL;
    if (c == 'Q') {
        utf8_next(&x->s);
        while (x->s.n && !consume_prefix(x, "\\E"))
            emit_literal(x, utf8_next(&x->s));
        return true;
    }
    if (set || same)
        utf8_next(&x->s);
    if (set)
        buf_printf(x->out, "[%s]", set);
    else if (same)
        buf_printf(x->out, "(?:\\%c)", c);
    else if (c == 'p' || c == 'P')
        return scan_property(x, utf8_next(&x->s) == 'P');
    else {
        uint32_t r;
        if (!scan_escape(x, &r))
            return false;
        emit_literal(x, r);
    }
    return true;
}

static bool scan_item(struct scanner *x)
{
    int n = peek(x) == '{' ? measure_counts(x) : peek(x) && strchr("*+?", peek(x)) ? 1 : 0;
    if (n)
        return n > 0 && scan_quantifier(x, (size_t)n);
    x->repeated = false;
    if (consume_prefix(x, "("))
        return scan_group(x);
    if (consume_prefix(x, "|")) {
        buf_addc(x->out, '|');
        x->repeatable = false;
        return true;
    }
    x->repeatable = true;
    if (consume_prefix(x, ")")) {
        buf_addc(x->out, ')');
        return x->depth-- > 0 || syntax_error(x, "unexpected )");
    }
    if (consume_prefix(x, "["))
        return scan_class(x);
    if (consume_prefix(x, "\\"))
        return scan_backslash(x);
    if (consume_prefix(x, "^") || consume_prefix(x, "$"))
        buf_printf(x->out, "(?:%c)", x->s.p[-1]);
    else if (consume_prefix(x, "."))
        buf_addc(x->out, '.');
    else
        emit_literal(x, utf8_next(&x->s));
    return true;
}

bool regex_translate(struct str pattern, struct buf *out, struct buf *names, const char **why)
{
    struct scanner x = {.s = pattern, .out = out, .names = names};
    bool fine = utf8_bad(pattern) == pattern.n || syntax_error(&x, "invalid UTF-8");
    while (fine && x.s.n)
        fine = scan_item(&x);
    if (fine && x.depth)
        fine = syntax_error(&x, "missing closing )");
    *why = x.why;
    return fine;
}
