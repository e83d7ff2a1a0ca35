// SPDX-License-Identifier: Apache-2.0
/* Formats numbers as Go's fmt and strconv packages do. */
#include <math.h>
#include <stdio.h>

#include "base/number.h"
#include "base/text.h"
#include "template/format_internal.h"

/* ---- integers ---- */

/* Returns the base prefix, without the zeros that a width or precision adds. */
static const char *prefix_of(const struct directive *d, unsigned base, uint32_t verb,
                             bool has_leading_zero)
{
    if (verb == 'O')
        return d->sharp && !has_leading_zero ? "0o0" : "0o";
    if (!d->sharp || base == 10)
        return "";
    if (base == 8)
        return has_leading_zero ? "" : "0";
    return base == 2 ? "0b" : verb == 'X' ? "0X" : "0x";
}

static void put_in_base(struct directive *d, uint64_t u, bool is_signed, unsigned base,
                        uint32_t verb)
{
    cleanup_buf struct buf digits = {0}, b = {0};
    bool negative = is_signed && (int64_t)u < 0, zero = d->zero;
    int least = 0;
    if (d->has_precision)
        least = d->precision;
    else if (zero && !d->minus && d->has_width)
        least = d->width - (negative || d->plus || d->space);
    d->zero = false;
    if (!d->has_precision || d->precision || u)
        number_add_in_base(&digits, negative ? -u : u, base, verb == 'X');
    else {
        put_padding(d, d->width);
        d->zero = zero;
        return;
    }
    int zeros = MAX(0, least - (int)digits.n);
    bool leading = zeros > 0 || (digits.p && digits.p[0] == '0');
    buf_addz(&b, negative ? "-" : d->plus ? "+" : d->space ? " " : "");
    buf_addz(&b, prefix_of(d, base, verb, leading));
    for (int i = 0; i < zeros; i++)
        buf_addc(&b, '0');
    buf_add(&b, digits.p, digits.n);
    put_text(d, buf_str(&b));
    d->zero = zero;
}

void put_hex(struct directive *d, uint64_t u, bool prefix)
{
    bool sharp = d->sharp;
    d->sharp = prefix;
    put_in_base(d, u, false, 16, 'v');
    d->sharp = sharp;
}

/* U+0041 'A' */
static void put_unicode(struct directive *d, uint64_t u)
{
    cleanup_buf struct buf digits = {0}, b = {0};
    bool zero = d->zero;
    number_add_in_base(&digits, u, 16, true);
    buf_addz(&b, "U+");
    for (int n = d->has_precision ? MAX(4, d->precision) : 4; n > (int)digits.n; n--)
        buf_addc(&b, '0');
    buf_add(&b, digits.p, digits.n);
    if (d->sharp && u <= 0x10ffff && rune_is_print((uint32_t)u)) {
        buf_addz(&b, " '");
        utf8_add(&b, (uint32_t)u);
        buf_addc(&b, '\'');
    }
    d->zero = false;
    put_text(d, buf_str(&b));
    d->zero = zero;
}

static void put_character(struct directive *d, uint64_t u, bool quoted)
{
    cleanup_buf struct buf c = {0}, b = {0};
    if (u > 0x10ffff || !utf8_add(&c, (uint32_t)u))
        utf8_add(&c, 0xfffd);
    if (quoted)
        quote_add(&b, buf_str(&c), '\'', d->plus);
    put_text(d, buf_str(quoted ? &b : &c));
}

bool put_integer(struct directive *d, uint64_t u, bool is_signed, uint32_t verb)
{
    switch (verb) {
    case 'v':
        if (d->sharp_v && !is_signed)
            put_hex(d, u, true);
        else
            put_in_base(d, u, is_signed, 10, verb);
        return true;
    case 'd':
        put_in_base(d, u, is_signed, 10, verb);
        return true;
    case 'b':
        put_in_base(d, u, is_signed, 2, verb);
        return true;
    case 'o':
    case 'O':
        put_in_base(d, u, is_signed, 8, verb);
        return true;
    case 'x':
    case 'X':
        put_in_base(d, u, is_signed, 16, verb);
        return true;
    case 'c':
    case 'q':
        put_character(d, u, verb == 'q');
        return true;
    case 'U':
        put_unicode(d, u);
        return true;
    default:
        return false;
    }
}

/* ---- floats ---- */

/* Writes the fewest digits that parse back to `x`, and returns the exponent of the first. */
static int shortest_digits(double x, int bits, char digits[32])
{
    if (bits == 64)
        return number_digits(x, digits);
    char z[64], *to = digits;
    for (int n = 0; n < 9; n++) {
        snprintf(z, sizeof(z), "%.*e", n, x);
        if (strtof(z, NULL) == (float)x)
            break;
    }
    const char *p = z;
    for (; *p != 'e'; p++)
        if (*p != '.')
            *to++ = *p;
    *to = '\0';
    return atoi(p + 1);
}

static void add_shortest_e(struct buf *b, const char *digits, int exponent, char e)
{
    buf_addc(b, digits[0]);
    if (digits[1])
        buf_printf(b, ".%s", digits + 1);
    buf_printf(b, "%c%c%02d", e, exponent < 0 ? '-' : '+', abs(exponent));
}

static void add_shortest_f(struct buf *b, const char *digits, int exponent)
{
    int n = (int)strlen(digits);
    if (exponent < 0)
        buf_addz(b, "0.");
    for (int i = exponent + 1; i < 0; i++)
        buf_addc(b, '0');
    for (int i = 0; i < n || i <= exponent; i++) {
        buf_addc(b, i < n ? digits[i] : '0');
        if (i == exponent && i + 1 < n)
            buf_addc(b, '.');
    }
}

/* 4503599627370496p-52 */
static void add_binary(struct buf *b, double x, int bits)
{
    int exponent, digits = bits == 32 ? 24 : 53, least = bits == 32 ? -149 : -1074;
    double m = frexp(x, &exponent);
    exponent = x == 0 ? least : MAX(exponent - digits, least);
    m = x == 0 ? 0 : ldexp(x, -exponent);
    buf_printf(b, "%.0fp%+d", m, exponent);
}

/* C's "%a" with at least two digits of exponent. */
static void add_hex(struct buf *b, double x, char verb, int precision)
{
    char z[1200];
    if (precision < 0)
        snprintf(z, sizeof(z), verb == 'X' ? "%A" : "%a", x);
    else
        snprintf(z, sizeof(z), verb == 'X' ? "%.*A" : "%.*a", MIN(precision, 1000), x);
    char *p = strpbrk(z, "pP");
    if (p && strlen(p) == 3)
        buf_printf(b, "%.*s0%c", (int)(p + 2 - z), z, p[2]);
    else
        buf_addz(b, z);
}

static void add_precise(struct buf *b, double x, char verb, int precision)
{
    char format[] = {'%', '.', '*', verb, '\0'};
    buf_printf(b, format, precision, x);
}

void float_add(struct buf *b, double x, char verb, int precision, int bits)
{
    if (isnan(x) || isinf(x)) {
        buf_addz(b, isnan(x) ? "NaN" : x < 0 ? "-Inf" : "+Inf");
        return;
    }
    if (signbit(x))
        buf_addc(b, '-');
    x = fabs(x);
    if (verb == 'b') {
        add_binary(b, x, bits);
    } else if (verb == 'x' || verb == 'X') {
        add_hex(b, x, verb, precision);
    } else if (precision >= 0) {
        add_precise(b, x, verb, precision);
    } else {
        char digits[32];
        int exponent = shortest_digits(x, bits, digits);
        if (verb == 'e' || verb == 'E' || (verb != 'f' && (exponent < -4 || exponent >= 6)))
            add_shortest_e(b, digits, exponent, verb == 'E' || verb == 'G' ? 'E' : 'e');
        else
            add_shortest_f(b, digits, exponent);
    }
}

/* "%#g" keeps the point and the zeros that make up the precision. */
static void keep_zeros(struct buf *b, char verb, int precision)
{
    cleanup_buf struct buf tail = {0};
    int left = verb == 'g' || verb == 'G' || verb == 'x' ? (precision < 0 ? 6 : precision) : 0;
    bool point = false, counts = false;
    size_t i = 0;
    for (; i < b->n; i++) {
        char c = b->p[i];
        if (c == 'p' || c == 'P' || ((c == 'e' || c == 'E') && verb != 'x' && verb != 'X'))
            break;
        if (c == '.') {
            point = true;
            continue;
        }
        counts |= c != '0';
        left -= counts;
    }
    buf_add(&tail, b->p + i, b->n - i);
    b->n = i;
    if (!point) {
        left -= i == 1 && b->p[0] == '0';
        buf_addc(b, '.');
    }
    for (; left > 0; left--)
        buf_addc(b, '0');
    buf_add(b, tail.p, tail.n);
    b->failed |= tail.failed;
}

static void put_number(struct directive *d, char sign, struct str digits)
{
    cleanup_buf struct buf b = {0};
    bool shown = d->plus || d->space || sign == '-';
    if (sign == '+' && d->space && !d->plus)
        sign = ' ';
    /* The sign comes before zeros that fill the width. */
    if (shown && d->zero && !d->minus && d->has_width && d->width > (int)digits.n + 1) {
        buf_addc(d->b, sign);
        put_padding(d, d->width - (int)digits.n - 1);
        buf_add_str(d->b, digits);
        return;
    }
    if (shown)
        buf_addc(&b, sign);
    buf_add_str(&b, digits);
    put_text(d, buf_str(&b));
}

bool put_float(struct directive *d, double x, int bits, uint32_t verb)
{
    cleanup_buf struct buf b = {0};
    if (verb > 127 || !strchr("vbgGxXfFeE", (int)verb) || !verb)
        return false;
    char how = verb == 'v' ? 'g' : verb == 'F' ? 'f' : (char)verb;
    int precision = d->has_precision ? d->precision : strchr("feE", how) ? 6 : -1;
    bool zero = d->zero, finite = isfinite(x);
    float_add(&b, isnan(x) ? x : fabs(x), how, precision, bits);
    if (b.failed) {
        d->b->failed = true;
        return true;
    }
    if (finite && d->sharp && how != 'b')
        keep_zeros(&b, how, precision);
    if (!finite) {
        bool plus = d->plus;
        d->zero = false;
        d->plus |= isinf(x); /* "+Inf" */
        put_number(d, signbit(x) && !isnan(x) ? '-' : '+',
                   isnan(x) ? buf_str(&b) : str_n(b.p + 1, b.n - 1));
        d->plus = plus;
    } else {
        put_number(d, signbit(x) ? '-' : '+', buf_str(&b));
    }
    d->zero = zero;
    return true;
}
