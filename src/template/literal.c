// SPDX-License-Identifier: Apache-2.0
#include "template/literal.h"

#include <ctype.h>
#include <errno.h>
#include <math.h>

#include "base/quoted.h"
#include "base/text.h"
#include "template/functions/number.h"

enum { NUMBER_MAX = 400 };
#define TWO_TO_63 9223372036854775808.0

/* ---- numbers ---- */

/* An underscore must be between two digits, or follow a prefix such as 0x. */
static bool copy_digits(struct str s, char z[NUMBER_MAX])
{
    size_t n = 0;
    if (s.n >= NUMBER_MAX)
        return false;
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] != '_')
            z[n++] = s.p[i];
        else if (i == 0 || i + 1 == s.n || !isalnum((unsigned char)s.p[i - 1]) ||
                 !isalnum((unsigned char)s.p[i + 1]))
            return false;
    }
    z[n] = '\0';
    return n > 0;
}

static bool read_int(const char *z, struct number *ret)
{
    bool negative = *z == '-';
    uint64_t u;
    if (!number_from_unsigned(str_of(z + (negative || *z == '+')), 0, &u))
        return false;
    ret->is_uint = !negative || u == 0;
    ret->u = u;
    ret->is_int = negative ? u <= (uint64_t)INT64_MAX + 1 : u <= INT64_MAX;
    ret->i = (int64_t)(negative ? -u : u);
    ret->is_float = ret->is_int || ret->is_uint;
    ret->d = ret->is_int ? (double)ret->i : (double)u;
    return ret->is_float;
}

static const char *read_float(const char *z, struct number *ret)
{
    char *end;
    const char *digits = z + (*z == '-' || *z == '+');
    bool hex = digits[0] == '0' && tolower(digits[1]) == 'x';
    ret->d = strtod(z, &end);
    if (*end || isinf(ret->d) || (!isdigit((unsigned char)*digits) && *digits != '.') ||
        (hex && !strpbrk(z, "pP")))
        return "illegal number syntax";
    if (!strpbrk(z, ".eEpP"))
        return "integer overflow";
    ret->is_float = true;
    if (fabs(ret->d) < TWO_TO_63 && (double)(int64_t)ret->d == ret->d) {
        ret->is_int = true;
        ret->i = (int64_t)ret->d;
    }
    if (ret->d >= 0 && ret->d < 2 * TWO_TO_63 && (double)(uint64_t)ret->d == ret->d) {
        ret->is_uint = true;
        ret->u = (uint64_t)ret->d;
    }
    return NULL;
}

const char *literal_number(struct str s, struct number *ret, struct any *ret_value)
{
    char z[NUMBER_MAX];
    *ret = (struct number){0};
    if (!copy_digits(s, z))
        return "illegal number syntax";
    if (z[strlen(z) - 1] == 'i')
        return "not supported yet: imaginary numbers";
    bool whole = read_int(z, ret);
    const char *why = whole ? NULL : read_float(z, ret);
    if (why)
        return why;
    *ret_value = whole ? any_int(ret->i) : any_float(ret->d);
    return whole && !ret->is_int ? "overflows int" : NULL;
}

/* ---- characters and texts ---- */

const char *literal_rune(struct arena *a, struct str s, struct number *ret)
{
    const char *at = s.p, *why = "malformed character constant";
    struct str rest;
    if (str_eqz(s, "'\\''")) {
        rest = str_of("'");
    } else if (s.n == 4 && s.p[1] == '\\' && s.p[2] == '"') {
        return why;
    } else {
        int r = quoted_parse(a, &at, s.p + s.n, &rest, &why);
        if (r < 0)
            return r == -ENOMEM ? "out of memory" : why;
    }
    bool one_byte = rest.n == 1;
    uint32_t c = one_byte ? (unsigned char)*rest.p : rest.n ? utf8_next(&rest) : 0;
    if (!c || (!one_byte && rest.n))
        return "malformed character constant";
    *ret = (struct number){true, true, true, c, c, c};
    return NULL;
}

const char *literal_text(struct arena *a, struct str s, struct str *ret)
{
    const char *at = s.p, *why = NULL;
    if (*s.p == '"' && !memchr(s.p, '\\', s.n)) {
        *ret = str_n(s.p + 1, s.n - 2);
        return NULL;
    }
    int r = quoted_parse(a, &at, s.p + s.n, ret, &why);
    return r == -ENOMEM ? "out of memory" : r < 0 ? why : NULL;
}
