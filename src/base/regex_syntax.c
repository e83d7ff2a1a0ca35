// SPDX-License-Identifier: Apache-2.0
/* The translation stays close to the pattern in length and in its number of items, because the cost
 * of a match is counted in those (base/regex_cost.h). */
#include "base/regex_syntax.h"

#include <ctype.h>

#include "base/hex.h"
#include "base/text.h"

enum { REPEAT_MAX = 1000, DEPTH_MAX = 200 };

struct scanner {
    struct str s; /* The unread part of the pattern. */
    struct buf *out, *names;
    const char *why;
    int depth;
    bool caseless[DEPTH_MAX + 2]; /* The flag i, for each open group. */
    bool in_class;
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
    if (c && c < 0x80 && strchr(x->in_class ? "\\^-[]:.=" : "\\^$.[|()?*+{", (int)c))
        buf_addc(x->out, '\\');
    if (!utf8_add(x->out, c))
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
        *ret = *ret * 16 + (uint32_t)hex_digit_value(x->s.p[n]);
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
    const char *simple = c && c < 0x80 ? strchr(from, (int)c) : NULL;
    if (c >= '0' && c <= '7')
        return scan_octal(x, (char)c, ret);
    if (c == 'x')
        return scan_hex(x, ret);
    *ret = simple ? (uint32_t)to[simple - from] : c;
    return simple || (c < 0x80 && !isalnum((int)c)) || syntax_error(x, "invalid escape sequence");
}

/* Returns the members of \d, \s, \w or their negations, for use in a class. */
static const char *perl_class(const struct scanner *x, char c)
{
    switch (c) {
    case 'd':
        return "\\d";
    case 'D':
        return "\\D";
    case 's': /* A vertical tab is not a space in Go. */
        return "\t\n\f\r ";
    case 'S':
        return "\\S\v";
    case 'w': /* The other cases of k and s include the Kelvin sign and the long s. */
        return x->caseless[x->depth] ? "\\wks" : "\\w";
    case 'W':
        return "\\W";
    default:
        return NULL;
    }
}

/* PCRE2 knows only the short names of Unicode's general categories. */
static struct str short_property_name(struct str name)
{
    static const char *const aliases[][2] = {
        {"Cased_Letter", "LC"},
        {"Close_Punctuation", "Pe"},
        {"Combining_Mark", "M"},
        {"Connector_Punctuation", "Pc"},
        {"Control", "Cc"},
        {"Currency_Symbol", "Sc"},
        {"Dash_Punctuation", "Pd"},
        {"Decimal_Number", "Nd"},
        {"Enclosing_Mark", "Me"},
        {"Final_Punctuation", "Pf"},
        {"Format", "Cf"},
        {"Initial_Punctuation", "Pi"},
        {"Letter", "L"},
        {"Letter_Number", "Nl"},
        {"Line_Separator", "Zl"},
        {"Lowercase_Letter", "Ll"},
        {"Mark", "M"},
        {"Math_Symbol", "Sm"},
        {"Modifier_Letter", "Lm"},
        {"Modifier_Symbol", "Sk"},
        {"Nonspacing_Mark", "Mn"},
        {"Number", "N"},
        {"Open_Punctuation", "Ps"},
        {"Other", "C"},
        {"Other_Letter", "Lo"},
        {"Other_Number", "No"},
        {"Other_Punctuation", "Po"},
        {"Other_Symbol", "So"},
        {"Paragraph_Separator", "Zp"},
        {"Private_Use", "Co"},
        {"Punctuation", "P"},
        {"Separator", "Z"},
        {"Space_Separator", "Zs"},
        {"Spacing_Mark", "Mc"},
        {"Surrogate", "Cs"},
        {"Symbol", "S"},
        {"Titlecase_Letter", "Lt"},
        {"Unassigned", "Cn"},
        {"Uppercase_Letter", "Lu"},
        {"cntrl", "Cc"},
        {"digit", "Nd"},
        {"punct", "P"},
    };
    for (size_t i = 0; i < ARRAY_LEN(aliases); i++)
        if (name.n == strlen(aliases[i][0]) && strncasecmp(name.p, aliases[i][0], name.n) == 0)
            return str_of(aliases[i][1]);
    return name;
}

/* Returns what to put before the name of a property. A bare script name would also match the
 * characters that the script shares with others. */
static const char *property_prefix(struct str name)
{
    static const char *const others[] = {"Any", "ASCII", NULL};
    return (name.n > 2 || str_eqz(name, "Yi")) && !str_in_list(name, others) ? "sc:" : "";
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
    negated ^= str_eqz(name, "Assigned");
    name = str_eqz(name, "Assigned") ? str_of("Cn") : short_property_name(name);
    if (x->caseless[x->depth] && (str_eqz(name, "Lu") || str_eqz(name, "Ll")))
        name = str_of("L&");
    buf_printf(x->out, "\\%c{%s" STR_FMT "}", negated ? 'P' : 'p', property_prefix(name),
               STR_ARG(name));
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
            if (strspn(x->s.p + 2, "^<>abcdefghijklmnopqrstuvwxyz") != n - 4)
                return syntax_error(x, "invalid character class range");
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
    const char *set = perl_class(x, peek(x));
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
    x->in_class = true;
    bool has_negated_set = false, has_named_set = false;
    for (bool first = true; first || peek(x) != ']'; first = false) {
        uint32_t from, to;
        bool is_set;
        if (!x->s.n)
            return syntax_error(x, "missing closing ]");
        const char escape = peek(x) == '\\' && x->s.n > 1 ? x->s.p[1] : ' ';
        const bool is_negated = strchr("DSW", escape) || str_has_prefix(x->s, "[:^");
        has_named_set |= strchr("pP", escape) || str_has_prefix(x->s, "[:");
        if (!class_item(x, &from, &is_set))
            return false;
        has_negated_set |= is_set && is_negated;
        if (is_set)
            continue;
        emit_literal(x, from);
        if (peek(x) != '-' || x->s.n < 2 || x->s.p[1] == ']')
            continue;
        utf8_next(&x->s);
        if (peek(x) == '\\' && x->s.n > 1 && (perl_class(x, x->s.p[1]) || x->s.p[1] == 'p'))
            return syntax_error(x, "invalid character class range");
        if (consume_prefix(x, "\\") ? !scan_escape(x, &to) : (to = utf8_next(&x->s), false))
            return false;
        if (to < from)
            return syntax_error(x, "invalid character class range");
        buf_addc(x->out, '-');
        emit_literal(x, to);
    }
    utf8_next(&x->s);
    /* Beside a named set, PCRE2 10.42 forgets that a set such as \W has everything beyond ASCII. */
    buf_addz(x->out, has_negated_set && has_named_set ? "\\P{ASCII}]" : "]");
    x->in_class = false;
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
static bool scan_flags(struct scanner *x, bool *caseless, bool *ret_opens)
{
    size_t n = 0, minus = 0, letters = 0;
    for (; n < x->s.n && strchr("imsU-", x->s.p[n]) && x->s.p[n]; n++) {
        minus += x->s.p[n] == '-';
        letters = x->s.p[n] == '-' ? 0 : letters + 1;
        if (x->s.p[n] == 'i')
            *caseless = !minus;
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
    bool opens = true, fine = true, caseless = x->caseless[x->depth];
    if (consume_prefix(x, "?P<") || consume_prefix(x, "?<"))
        fine = scan_named_group(x);
    else if (consume_prefix(x, "?"))
        fine = scan_flags(x, &caseless, &opens);
    else {
        buf_addc(x->out, '(');
        buf_addc(x->names, '\0');
    }
    x->depth += opens;
    x->caseless[x->depth] = caseless;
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
    /* Go does not take a number with a leading zero as a count. */
    if (*at - from > 1 && s.p[from] == '0')
        *at = from;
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

/* Copies the last `n` bytes of the pattern. PCRE2 can repeat an anchor only inside a group. */
static void emit_anchor(struct scanner *x, int n)
{
    buf_printf(x->out, peek(x) && strchr("*+?{", peek(x)) ? "(?:%.*s)" : "%.*s", n, x->s.p - n);
}

static bool scan_backslash(struct scanner *x)
{
    char c = peek(x);
    const char *set = perl_class(x, c), *same = c ? strchr("AbBz", c) : NULL;
    if (c == 'Q') {
        utf8_next(&x->s);
        while (x->s.n && !consume_prefix(x, "\\E"))
            emit_literal(x, utf8_next(&x->s));
        return true;
    }
    if (set || same)
        utf8_next(&x->s);
    if (c == 'W' && x->caseless[x->depth])
        buf_printf(x->out, "[^%s]", perl_class(x, 'w'));
    else if (set)
        buf_printf(x->out, strlen(set) == 2 ? "%s" : "[%s]", set);
    else if (same)
        emit_anchor(x, 2);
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
    if (consume_prefix(x, "\\Q\\E"))
        return true;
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
        emit_anchor(x, 1);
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
    if (out->failed || names->failed)
        fine = syntax_error(&x, "out of memory");
    *why = x.why;
    return fine;
}
