// SPDX-License-Identifier: Apache-2.0
/* Resolves the types of unquoted YAML scalars. */
#include <ctype.h>
#include <math.h>

#include "template/functions/number.h"
#include "template/functions/time.h"
#include "template/functions/yaml.h"

static bool known_word(struct str s, struct any *ret)
{
    static const char *const yes[] = {"y",    "Y",    "yes", "Yes", "YES", "true",
                                      "True", "TRUE", "on",  "On",  "ON",  NULL},
                             *const no[] = {"n",     "N",     "no",  "No",  "NO",  "false",
                                            "False", "FALSE", "off", "Off", "OFF", NULL},
                             *const nil[] = {"", "~", "null", "Null", "NULL", NULL},
                             *const nan_[] = {".nan", ".NaN", ".NAN", NULL},
                             *const inf[] = {".inf",  ".Inf",  ".INF", "+.inf",
                                             "+.Inf", "+.INF", NULL},
                             *const minus[] = {"-.inf", "-.Inf", "-.INF", NULL};
    if (str_in_list(s, yes) || str_in_list(s, no))
        *ret = any_bool(str_in_list(s, yes));
    else if (str_in_list(s, nil))
        *ret = any_nil();
    else if (str_in_list(s, nan_))
        *ret = any_float((double)NAN);
    else if (str_in_list(s, inf) || str_in_list(s, minus))
        *ret = any_float(str_in_list(s, inf) ? (double)INFINITY : -(double)INFINITY);
    else
        return false;
    return true;
}

/* Digits with at most one point, and an exponent. */
static bool is_decimal(struct str s)
{
    size_t i = s.n && strchr("+-", s.p[0]), digits = 0, points = 0;
    for (; i < s.n && (isdigit((unsigned char)s.p[i]) || (s.p[i] == '.' && !points)); i++)
        *(s.p[i] == '.' ? &points : &digits) += 1;
    if (!digits || i == s.n)
        return digits > 0;
    if ((s.p[i++] | 0x20) != 'e')
        return false;
    i += i < s.n && strchr("+-", s.p[i]);
    size_t from = i;
    while (i < s.n && isdigit((unsigned char)s.p[i]))
        i++;
    return i == s.n && i > from;
}

static bool is_number(struct str s, struct any *ret)
{
    char z[200];
    size_t n = 0;
    int64_t i;
    uint64_t u;
    double d;
    if (s.n >= sizeof(z))
        return false;
    for (size_t k = 0; k < s.n; k++)
        if (s.p[k] != '_')
            z[n++] = s.p[k];
    s = str_n(z, n);
    if (number_from(s, 0, &i))
        *ret = any_int(i);
    else if (number_from_unsigned(s, 0, &u))
        *ret = any_uint64(u);
    else if (is_decimal(s) && number_from_float(s, &d))
        *ret = any_float(d);
    else
        return false;
    return true;
}

/* 2006-1-2, with a time of day or without. */
static bool is_date(struct str s)
{
    static const char *const layouts[] = {"2006-1-2T15:4:5.999999999Z07:00",
                                          "2006-1-2t15:4:5.999999999Z07:00",
                                          "2006-1-2 15:4:5.999999999", "2006-1-2"};
    struct any_time t;
    for (size_t i = 0; s.n > 4 && s.p[4] == '-' && i < ARRAY_LEN(layouts); i++)
        if (time_parse_layout(NULL, str_of(layouts[i]), s, "UTC", &t))
            return true;
    return false;
}

struct any yaml_resolve_scalar(struct str s)
{
    struct any v;
    double d;
    char first = s.n ? *s.p : '~';
    if (!strchr("yYnNtTfFoO~+-.0123456789", first) || !first)
        return any_str(s);
    if (known_word(s, &v))
        return v;
    if (first == '.' && number_from_float(s, &d))
        return any_float(d);
    if (!strchr("+-0123456789", first) || is_date(s) || !is_number(s, &v))
        return any_str(s);
    return v;
}

/* Other YAML parsers read "1:20" as a base-60 number. */
static bool is_sexagesimal(struct str s)
{
    size_t i = s.n && strchr("+-", s.p[0]), parts = 0;
    if (i >= s.n || !isdigit((unsigned char)s.p[i]))
        return false;
    while (i < s.n && (isdigit((unsigned char)s.p[i]) || s.p[i] == '_'))
        i++;
    for (; i + 1 < s.n && s.p[i] == ':' && isdigit((unsigned char)s.p[i + 1]); parts++) {
        bool two = i + 2 < s.n && isdigit((unsigned char)s.p[i + 2]);
        if (two && s.p[i + 1] > '5')
            return false;
        i += two ? 3 : 2;
    }
    if (parts && i < s.n && s.p[i] == '.')
        for (i++; i < s.n && (isdigit((unsigned char)s.p[i]) || s.p[i] == '_');)
            i++;
    return parts && i == s.n;
}

bool yaml_needs_quotes(struct str s)
{
    return !any_is_text(yaml_resolve_scalar(s)) || is_sexagesimal(s) ||
           (s.n && isdigit((unsigned char)*s.p) && is_date(s));
}
