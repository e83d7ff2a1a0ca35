// SPDX-License-Identifier: Apache-2.0
/* Translates Go's regular expression syntax (RE2) to PCRE2's. Literals other than letters and
 * digits are written as code points, so that PCRE2 cannot give them another meaning. */
#include <ctype.h>

#include "template/fn_regex.h"
#include "template/fn_rune.h"

enum { REPEAT_MAX = 1000, DEPTH_MAX = 200 };

struct scanner {
    struct str s; /* The unread part of the pattern. */
    struct buf *out, *names;
    const char *why;
    int depth;
    bool repeatable; /* The previous item can take a quantifier. */
    bool repeated;   /* The previous item is a quantifier. */
};

static bool fail(struct scanner *x, const char *why)
{
    x->why = why;
    return false;
}

static bool eat(struct scanner *x, const char *z)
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

static void literal(struct scanner *x, uint32_t c)
{
    if (c < 0x80 && isalnum((int)c))
        buf_addc(x->out, (char)c);
    else
        buf_printf(x->out, "\\x{%x}", (unsigned)c);
}

/* ---- escapes ---- */

static bool octal(struct scanner *x, char first, uint32_t *ret)
{
    if (first != '0' && (peek(x) < '0' || peek(x) > '7'))
        return fail(x, "references back are not supported");
    *ret = (uint32_t)(first - '0');
    for (int i = 1; i < 3 && peek(x) >= '0' && peek(x) <= '7'; i++) {
        *ret = *ret * 8 + (uint32_t)(*x->s.p - '0');
        x->s = str_n(x->s.p + 1, x->s.n - 1);
    }
    return true;
}

static bool hex(struct scanner *x, uint32_t *ret)
{
    bool brace = eat(x, "{");
    size_t n = 0;
    for (*ret = 0; n < x->s.n && isxdigit((unsigned char)x->s.p[n]) && (brace || n < 2); n++) {
        char z[2] = {x->s.p[n]};
        *ret = *ret * 16 + (uint32_t)strtoul(z, NULL, 16);
        if (*ret > 0x10ffff)
            return fail(x, "invalid escape sequence");
    }
    x->s = str_n(x->s.p + n, x->s.n - n);
    return (n && (brace ? eat(x, "}") : n == 2)) || fail(x, "invalid escape sequence");
}

/* Parses an escaped character; the backslash is already consumed. */
static bool escaped(struct scanner *x, uint32_t *ret)
{
    static const char from[] = "afnrtv", to[] = "\a\f\n\r\t\v";
    if (!x->s.n)
        return fail(x, "trailing backslash at end of expression");
    uint32_t c = utf8_next(&x->s);
    const char *simple = c < 0x80 ? strchr(from, (int)c) : NULL;
    if (c >= '0' && c <= '7')
        return octal(x, (char)c, ret);
    if (c == 'x')
        return hex(x, ret);
    *ret = simple ? (uint32_t)to[simple - from] : c;
    return simple || (c < 0x80 && !isalnum((int)c)) || fail(x, "invalid escape sequence");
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
static bool property(struct scanner *x, bool negated)
{
    struct str name;
    if (!eat(x, "{")) {
        name = str_n(x->s.p, MIN(x->s.n, (size_t)1));
        x->s = str_n(x->s.p + name.n, x->s.n - name.n);
    } else {
        if (eat(x, "^"))
            negated = !negated;
        const char *end = memchr(x->s.p, '}', x->s.n);
        if (!end)
            return fail(x, "invalid character class range");
        name = str_n(x->s.p, (size_t)(end - x->s.p));
        x->s = str_n(end + 1, x->s.n - name.n - 1);
    }
    for (size_t i = 0; i < name.n; i++)
        if (!isalnum((unsigned char)name.p[i]) && name.p[i] != '_')
            return fail(x, "invalid character class range");
    if (!name.n || name.p[0] == 'X')
        return fail(x, "invalid character class range");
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
    if (!eat(x, "\\")) {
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
        return property(x, utf8_next(&x->s) == 'P');
    }
    return escaped(x, ret);
}

static bool class(struct scanner *x)
{
    buf_addz(x->out, eat(x, "^") ? "[^" : "[");
    for (bool first = true; first || peek(x) != ']'; first = false) {
        uint32_t from, to;
        bool is_set;
        if (!x->s.n)
            return fail(x, "missing closing ]");
        if (!class_item(x, &from, &is_set))
            return false;
        if (is_set)
            continue;
        literal(x, from);
        if (peek(x) != '-' || x->s.n < 2 || x->s.p[1] == ']')
            continue;
        utf8_next(&x->s);
        if (peek(x) == '\\' && x->s.n > 1 && (perl_class(x->s.p[1]) || x->s.p[1] == 'p'))
            return fail(x, "invalid character class range");
        if (eat(x, "\\") ? !escaped(x, &to) : (to = utf8_next(&x->s), false))
            return false;
        if (to < from)
            return fail(x, "invalid character class range");
        buf_addc(x->out, '-');
        literal(x, to);
    }
    utf8_next(&x->s);
    buf_addc(x->out, ']');
    return true;
}

/* ---- groups ---- */

static bool named(struct scanner *x)
{
    const char *end = memchr(x->s.p, '>', x->s.n);
    struct str name = str_n(x->s.p, end ? (size_t)(end - x->s.p) : 0);
    for (size_t i = 0; i < name.n; i++)
        if (!isalnum((unsigned char)name.p[i]) && name.p[i] != '_')
            return fail(x, "invalid named capture");
    if (!name.n)
        return fail(x, "invalid named capture");
    buf_add_str(x->names, name);
    buf_addc(x->names, '\0');
    buf_addc(x->out, '(');
    x->s = str_n(end + 1, x->s.n - name.n - 1);
    return true;
}

/* Translates the part after the "?" of "(?i)" or "(?i-s:". */
static bool flags(struct scanner *x, bool *ret_opens)
{
    size_t n = 0, minus = 0, letters = 0;
    for (; n < x->s.n && strchr("imsU-", x->s.p[n]) && x->s.p[n]; n++) {
        minus += x->s.p[n] == '-';
        letters = x->s.p[n] == '-' ? 0 : letters + 1;
    }
    char end = n < x->s.n ? x->s.p[n] : '\0';
    if ((end != ':' && end != ')') || minus > 1 || (minus && !letters))
        return fail(x, "invalid or unsupported Perl syntax");
    buf_printf(x->out, "(?%.*s%c", (int)n, x->s.p, end);
    x->s = str_n(x->s.p + n + 1, x->s.n - n - 1);
    *ret_opens = end == ':';
    return true;
}

static bool group(struct scanner *x)
{
    bool opens = true, fine = true;
    if (eat(x, "?P<") || eat(x, "?<"))
        fine = named(x);
    else if (eat(x, "?"))
        fine = flags(x, &opens);
    else {
        buf_addc(x->out, '(');
        buf_addc(x->names, '\0');
    }
    x->depth += opens;
    x->repeatable = false;
    return fine && (x->depth <= DEPTH_MAX || fail(x, "expression nests too deeply"));
}

/* ---- repetition ---- */

static size_t number(struct str s, size_t *at, int *ret)
{
    size_t from = *at;
    *ret = 0;
    for (; *at < s.n && isdigit((unsigned char)s.p[*at]); ++*at)
        *ret = MIN(*ret * 10 + (s.p[*at] - '0'), 100000);
    return *at - from;
}

/* Returns the length of a quantifier such as "{2,3}", 0 if the brace is a literal, or -1 if the
 * counts are invalid. */
static int counted(struct scanner *x)
{
    size_t at = 1;
    int from, to;
    if (!number(x->s, &at, &from))
        return 0;
    to = from;
    if (at < x->s.n && x->s.p[at] == ',' && (at++, !number(x->s, &at, &to)))
        to = -1;
    if (at == x->s.n || x->s.p[at] != '}')
        return 0;
    if (from > REPEAT_MAX || to > REPEAT_MAX || (to >= 0 && to < from))
        return fail(x, "invalid repeat count") - 1;
    return (int)at + 1;
}

static bool repeat(struct scanner *x, size_t n)
{
    if (!x->repeatable)
        return fail(x, x->repeated ? "invalid nested repetition operator"
                                   : "missing argument to repetition operator");
    buf_add(x->out, x->s.p, n);
    x->s = str_n(x->s.p + n, x->s.n - n);
    if (eat(x, "?"))
        buf_addc(x->out, '?');
    x->repeatable = false;
    x->repeated = true;
    return true;
}

/* ---- the rest ---- */

static bool backslash(struct scanner *x)
{
    char c = peek(x);
    const char *set = perl_class(c), *same = c ? strchr("AbBz", c) : NULL;
    if (c == 'Q') {
        utf8_next(&x->s);
        while (x->s.n && !eat(x, "\\E"))
            literal(x, utf8_next(&x->s));
        return true;
    }
    if (set || same)
        utf8_next(&x->s);
    if (set)
        buf_printf(x->out, "[%s]", set);
    else if (same)
        buf_printf(x->out, "(?:\\%c)", c);
    else if (c == 'p' || c == 'P')
        return property(x, utf8_next(&x->s) == 'P');
    else {
        uint32_t r;
        if (!escaped(x, &r))
            return false;
        literal(x, r);
    }
    return true;
}

static bool item(struct scanner *x)
{
    int n = peek(x) == '{' ? counted(x) : peek(x) && strchr("*+?", peek(x)) ? 1 : 0;
    if (n)
        return n > 0 && repeat(x, (size_t)n);
    x->repeated = false;
    if (eat(x, "("))
        return group(x);
    if (eat(x, "|")) {
        buf_addc(x->out, '|');
        x->repeatable = false;
        return true;
    }
    x->repeatable = true;
    if (eat(x, ")")) {
        buf_addc(x->out, ')');
        return x->depth-- > 0 || fail(x, "unexpected )");
    }
    if (eat(x, "["))
        return class(x);
    if (eat(x, "\\"))
        return backslash(x);
    if (eat(x, "^") || eat(x, "$"))
        buf_printf(x->out, "(?:%c)", x->s.p[-1]);
    else if (eat(x, "."))
        buf_addc(x->out, '.');
    else
        literal(x, utf8_next(&x->s));
    return true;
}

bool regex_translate(struct str pattern, struct buf *out, struct buf *names, const char **why)
{
    struct scanner x = {.s = pattern, .out = out, .names = names};
    bool fine = utf8_bad(pattern) == pattern.n || fail(&x, "invalid UTF-8");
    while (fine && x.s.n)
        fine = item(&x);
    if (fine && x.depth)
        fine = fail(&x, "missing closing )");
    *why = x.why;
    return fine;
}
