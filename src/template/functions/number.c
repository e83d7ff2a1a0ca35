// SPDX-License-Identifier: Apache-2.0
#include "template/functions/number.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <math.h>

#include "base/hex.h"

/* Returns the base that a prefix such as "0x" selects, and strips the prefix. */
static int base_of(struct str *s)
{
    int base = 10;
    size_t skip = 0;
    if (s->n > 2 && s->p[0] == '0') {
        char c = (char)(s->p[1] | 0x20);
        base = c == 'x' ? 16 : c == 'o' ? 8 : c == 'b' ? 2 : 10;
        skip = base == 10 ? 0 : 2;
    }
    if (base == 10 && s->n > 1 && s->p[0] == '0') {
        base = 8;
        skip = 1;
    }
    *s = str_n(s->p + skip, s->n - skip);
    return base;
}

/* "_" must be between two digits; the prefix counts as a digit. */
static bool underscores_fit(struct str s, bool prefix)
{
    bool digit_before = prefix;
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] == '_' && (!digit_before || i + 1 == s.n || s.p[i + 1] == '_'))
            return false;
        digit_before = s.p[i] != '_';
    }
    return true;
}

bool number_from_unsigned(struct str s, int base, uint64_t *ret)
{
    uint64_t u = 0;
    bool free_form = base == 0;
    size_t whole = s.n;
    if (free_form)
        base = base_of(&s);
    if (s.n == 0 || (free_form && !underscores_fit(s, s.n < whole)))
        return false;
    for (size_t i = 0; i < s.n; i++) {
        if (free_form && s.p[i] == '_')
            continue;
        int d = hex_digit_value(s.p[i]);
        if (d < 0 || d >= base || __builtin_mul_overflow(u, (uint64_t)base, &u) ||
            __builtin_add_overflow(u, (uint64_t)d, &u))
            return false;
    }
    *ret = u;
    return true;
}

bool number_from(struct str s, int base, int64_t *ret)
{
    bool minus = s.n && s.p[0] == '-';
    size_t sign = s.n && (minus || s.p[0] == '+');
    uint64_t u;
    if (!number_from_unsigned(str_n(s.p + sign, s.n - sign), base, &u) ||
        u > (uint64_t)INT64_MAX + minus)
        return false;
    *ret = (int64_t)(minus ? 0 - u : u);
    return true;
}

/* Removes the underscores between digits, so "1_000" parses but "1__0", "1_.5" and "_1" do not. */
static size_t copy_digits(struct str s, char *to, size_t size)
{
    size_t n = 0;
    for (size_t i = 0; i < s.n && n + 1 < size; i++) {
        bool between = i && i + 1 < s.n &&
                       isxdigit((unsigned char)s.p[i - 1] | (s.p[i - 1] == 'x')) &&
                       isxdigit((unsigned char)s.p[i + 1]);
        if (s.p[i] != '_' || !between)
            to[n++] = s.p[i];
    }
    to[n] = '\0';
    return n;
}

bool number_from_float(struct str s, double *ret)
{
    char z[400], *end;
    size_t sign = s.n && strchr("+-", s.p[0]);
    if (s.n <= sign || s.n >= sizeof(z) || memchr(s.p, 0, s.n) ||
        isspace((unsigned char)s.p[sign]) || s.p[sign] == '+' || s.p[sign] == '-')
        return false;
    copy_digits(s, z, sizeof(z));
    const char *p = z + sign;
    bool hex = p[0] == '0' && (p[1] | 0x20) == 'x';
    if (strchr(z, '(') || (hex && !strpbrk(z, "pP"))) /* "nan(1)", and hex without an exponent */
        return false;
    errno = 0;
    *ret = strtod(z, &end);
    return !*end && !(errno == ERANGE && isinf(*ret));
}

void any_add_integer(struct buf *b, struct any v)
{
    if (any_is_uint(v))
        buf_printf(b, "%" PRIu64, v.u);
    else
        buf_printf(b, "%" PRId64, v.i);
}

int64_t float_to_int(double d)
{
    return d >= -9223372036854775808.0 && d < 9223372036854775808.0 ? (int64_t)d : INT64_MIN;
}

/* sprig reads "12.00" as the integer 12. */
static struct str without_zeros(struct str s)
{
    size_t n = s.n;
    while (n && s.p[n - 1] == '0')
        n--;
    return n && n < s.n && s.p[n - 1] == '.' ? str_n(s.p, n - 1) : s;
}

int64_t any_to_int(struct any v)
{
    int64_t i = 0;
    if (any_is_text(v))
        return number_from(without_zeros(v.s), 0, &i) ? i : 0;
    if (any_is_float(v))
        return float_to_int(v.d);
    if (any_kind(v) == ANY_BOOL)
        return v.b;
    return any_is_int(v) || any_is_uint(v) ? v.i : 0;
}

double any_to_float(struct any v)
{
    double d = 0;
    if (any_is_text(v))
        return number_from_float(v.s, &d) ? d : 0;
    if (any_is_float(v))
        return v.d;
    if (any_kind(v) == ANY_BOOL)
        return v.b;
    return any_is_int(v) ? (double)v.i : any_is_uint(v) ? (double)v.u : 0;
}
