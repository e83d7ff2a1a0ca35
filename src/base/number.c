// SPDX-License-Identifier: Apache-2.0
#include "base/number.h"

#include <float.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>

enum { DIGITS_MAX = 17, EXACT_MAX = 21 };

int number_digits(double d, char ret_digits[32])
{
    char e[64], *to = ret_digits;
    /* A normal double that has a form of up to DBL_DIG digits prints as that form and zeros. */
    for (int n = d >= DBL_MIN ? DBL_DIG - 1 : 0; n < DIGITS_MAX; n++) {
        snprintf(e, sizeof(e), "%.*e", n, d);
        if (strtod(e, NULL) == d)
            break;
    }
    const char *p = e;
    for (; *p != 'e'; p++)
        if (*p != '.')
            *to++ = *p;
    while (to > ret_digits + 1 && to[-1] == '0')
        to--;
    *to = '\0';
    return atoi(p + 1);
}

void number_add(struct buf *b, struct val v)
{
    char z[32];
    if (v.type == VAL_INT) {
        buf_printf(b, "%" PRId64, v.i);
        return;
    }
    if (v.exact) {
        buf_addz(b, v.exact);
        return;
    }
    if (signbit(v.d))
        buf_addc(b, '-');
    int exponent = number_digits(fabs(v.d), z), n = (int)strlen(z), i = 0;
    if (exponent >= n && exponent <= EXACT_MAX) {
        buf_printf(b, "%.0f", fabs(v.d));
        return;
    }
    if (exponent < 0)
        buf_addz(b, "0.");
    for (int zeros = -exponent - 1; zeros > 0; zeros--)
        buf_addc(b, '0');
    for (; i < n || i <= exponent; i++) {
        buf_addc(b, i < n ? z[i] : '0');
        if (i == exponent && i + 1 < n)
            buf_addc(b, '.');
    }
}

/* Compares two non-negative numbers in plain notation without redundant zeros. */
static int compare_digits(const char *x, const char *y)
{
    size_t n = strcspn(x, "."), m = strcspn(y, ".");
    return n != m ? (n < m ? -1 : 1) : strcmp(x, y);
}

static bool is_exact(struct val v)
{
    return v.type == VAL_NUM && v.exact;
}

int number_compare(struct val a, struct val b)
{
    if (a.type == VAL_INT && b.type == VAL_INT)
        return a.i < b.i ? -1 : a.i > b.i;
    double x = val_as_double(a), y = val_as_double(b);
    if (x != y || (!is_exact(a) && !is_exact(b)))
        return x < y ? -1 : x > y;
    cleanup_buf struct buf p = {0}, q = {0};
    number_add(&p, a);
    number_add(&q, b);
    if (p.failed || q.failed)
        return 0;
    return *p.p == '-' ? compare_digits(q.p + 1, p.p + 1) : compare_digits(p.p, q.p);
}

const char *number_text(struct arena *a, struct val v)
{
    cleanup_buf struct buf b = {0};
    number_add(&b, v);
    return b.failed ? NULL : arena_str(a, buf_str(&b));
}

void number_add_in_base(struct buf *b, uint64_t u, unsigned base, bool upper)
{
    char z[65];
    size_t at = sizeof(z);
    do
        z[--at] = (upper ? "0123456789ABCDEF" : "0123456789abcdef")[u % base];
    while ((u /= base) > 0);
    buf_add(b, z + at, sizeof(z) - at);
}

const char *val_scalar_text(struct arena *a, struct val v)
{
    switch (v.type) {
    case VAL_STR:
        return v.s.p;
    case VAL_BOOL:
        return v.b ? "true" : "false";
    case VAL_INT:
    case VAL_NUM:
        return number_text(a, v);
    default:
        return NULL;
    }
}
