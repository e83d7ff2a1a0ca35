// SPDX-License-Identifier: Apache-2.0
#include "hcl/number.h"

#include <errno.h>
#include <math.h>

static size_t digits(struct str s, size_t i)
{
    size_t n = 0;
    while (i + n < s.n && s.p[i + n] >= '0' && s.p[i + n] <= '9')
        n++;
    return n;
}

enum form { NO_NUMBER, WHOLE, FRACTION, WITH_EXPONENT };

static enum form form_of(struct str s)
{
    size_t i = s.n && (s.p[0] == '-' || s.p[0] == '+'), n;
    enum form form = WHOLE;
    if ((n = digits(s, i)) == 0)
        return NO_NUMBER;
    i += n;
    if (i < s.n && s.p[i] == '.') {
        form = FRACTION;
        if ((n = digits(s, i + 1)) == 0)
            return NO_NUMBER;
        i += 1 + n;
    }
    if (i < s.n && (s.p[i] == 'e' || s.p[i] == 'E')) {
        form = WITH_EXPONENT;
        i++;
        i += i < s.n && (s.p[i] == '-' || s.p[i] == '+');
        if ((n = digits(s, i)) == 0)
            return NO_NUMBER;
        i += n;
    }
    return i == s.n ? form : NO_NUMBER;
}

/* Without a plus sign and zeros that say nothing; NULL: the nearest double says as much. */
static const char *exact_digits(struct arena *a, const char *z, enum form form)
{
    enum { DOUBLE_DIGITS = 15 }; /* each number of so many digits has a double of its own */
    bool negative = *z == '-';
    z += *z == '-' || *z == '+';
    while (z[0] == '0' && z[1] >= '0' && z[1] <= '9')
        z++;
    size_t n = strlen(z);
    while (form == FRACTION && z[n - 1] == '0')
        n--;
    n -= z[n - 1] == '.';
    return n <= DOUBLE_DIGITS ? NULL : arena_printf(a, "%s%.*s", negative ? "-" : "", (int)n, z);
}

bool number_parse(struct arena *a, struct str s, struct val *ret)
{
    enum { TEXT_MAX = 512 };
    char z[TEXT_MAX];
    enum form form = s.n < TEXT_MAX ? form_of(s) : NO_NUMBER;
    if (form == NO_NUMBER)
        return false;
    memcpy(z, s.p, s.n);
    z[s.n] = '\0';
    if (form == WHOLE) {
        errno = 0;
        long long i = strtoll(z, NULL, 10);
        if (errno == 0) {
            *ret = val_int(i);
            return true;
        }
    }
    double d = strtod(z, NULL);
    if (!isfinite(d))
        return false;
    const char *exact = a && form != WITH_EXPONENT ? exact_digits(a, z, form) : NULL;
    *ret = exact ? (struct val){.type = VAL_NUM, .d = d, .exact = exact} : val_num(d);
    return true;
}

bool number_whole(struct val v, int64_t *ret)
{
    if (v.type != VAL_INT)
        return false;
    *ret = v.i;
    return true;
}
