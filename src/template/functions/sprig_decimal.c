// SPDX-License-Identifier: Apache-2.0
/* Sprig's addf, subf, mulf and divf compute in decimal, so 0.1 + 0.2 is exactly 0.3. Beyond 38
 * digits they fall back to doubles. */
#include <math.h>
#include <stdio.h>

#include "base/number.h"
#include "template/function.h"
#include "template/functions/number.h"

enum { DIVISION_DIGITS = 16 };
__extension__ typedef __int128 wide;

/* c times 10 to the power of e. */
struct decimal {
    wide c;
    int e;
};

static struct decimal decimal_of(double d)
{
    char digits[32];
    struct decimal r = {0};
    int first = d != 0 ? number_digits(fabs(d), digits) : 0;
    if (d == 0)
        return r;
    for (const char *p = digits; *p; p++, r.e--)
        r.c = r.c * 10 + (*p - '0');
    r.e += first + 1;
    r.c = d < 0 ? -r.c : r.c;
    return r;
}

static double double_of(struct decimal v)
{
    char z[64], *p = z + sizeof(z);
    bool minus = v.c < 0;
    unsigned __int128 u = minus ? -(unsigned __int128)v.c : (unsigned __int128)v.c;
    p -= 8;
    snprintf(p, 8, "e%d", MAX(MIN(v.e, 9999), -9999));
    do {
        *--p = (char)('0' + (int)(u % 10));
    } while (u /= 10);
    return minus ? -strtod(p, NULL) : strtod(p, NULL);
}

/* Multiplies by 10 to the power of `digits`. Returns false on overflow. */
static bool scale_up(wide *c, int digits)
{
    if (digits > 40 && *c)
        return false;
    for (; digits > 0 && *c; digits--)
        if (__builtin_mul_overflow(*c, (wide)10, c))
            return false;
    return true;
}

static bool decimal_add(struct decimal *a, struct decimal b, int sign)
{
    struct decimal *high = a->e > b.e ? a : &b;
    int low = MIN(a->e, b.e);
    if (!scale_up(&high->c, high->e - low))
        return false;
    a->e = low;
    return !__builtin_add_overflow(a->c, sign * b.c, &a->c);
}

static bool decimal_multiply(struct decimal *a, struct decimal b)
{
    a->e += b.e;
    return !__builtin_mul_overflow(a->c, b.c, &a->c);
}

/* Rounds the quotient to 16 decimal places. */
static bool decimal_divide(struct decimal *a, struct decimal b)
{
    int digits = a->e - b.e + DIVISION_DIGITS;
    if (!scale_up(digits < 0 ? &b.c : &a->c, abs(digits)))
        return false;
    wide rest = a->c % b.c, size = b.c < 0 ? -b.c : b.c, left = rest < 0 ? -rest : rest;
    int up = left >= size - left ? ((a->c < 0) != (b.c < 0) ? -1 : 1) : 0;
    *a = (struct decimal){a->c / b.c + up, -DIVISION_DIGITS};
    return true;
}

static double apply_to_doubles(char op, double a, double b)
{
    return op == '+' ? a + b : op == '-' ? a - b : op == '*' ? a * b : a / b;
}

static int fold_arguments(const struct call *c, char op, double start, size_t from, struct any *ret)
{
    struct decimal sum = decimal_of(start);
    double d = start;
    bool fits = isfinite(start);
    for (size_t i = from; i < c->n; i++) {
        double next = any_to_float(c->args[i]);
        struct decimal v = isfinite(next) ? decimal_of(next) : (struct decimal){0};
        if (!isfinite(next) || !isfinite(start))
            return call_fail(c, "Cannot create a Decimal from a number that is not finite");
        if (op == '/' && next == 0)
            return call_fail(c, "decimal division by 0");
        if (fits) {
            d = double_of(sum);
            fits = op == '*'   ? decimal_multiply(&sum, v)
                   : op == '/' ? decimal_divide(&sum, v)
                               : decimal_add(&sum, v, op == '-' ? -1 : 1);
        }
        if (!fits)
            d = apply_to_doubles(op, d, next);
    }
    *ret = any_float(fits ? double_of(sum) : d);
    return 0;
}

static int fn_add1f(const struct call *c, struct any *ret)
{
    return fold_arguments(c, '+', 1, 0, ret);
}

static int fn_addf(const struct call *c, struct any *ret)
{
    return fold_arguments(c, '+', 0, 0, ret);
}

static int fn_subf(const struct call *c, struct any *ret)
{
    return fold_arguments(c, '-', any_to_float(c->args[0]), 1, ret);
}

static int fn_mulf(const struct call *c, struct any *ret)
{
    return fold_arguments(c, '*', any_to_float(c->args[0]), 1, ret);
}

static int fn_divf(const struct call *c, struct any *ret)
{
    return fold_arguments(c, '/', any_to_float(c->args[0]), 1, ret);
}

const struct function fn_sprig_decimal[] = {
    {"add1f", "v", fn_add1f}, {"addf", "v*", fn_addf},  {"divf", "vv*", fn_divf},
    {"mulf", "vv*", fn_mulf}, {"subf", "vv*", fn_subf}, {0},
};
