// SPDX-License-Identifier: Apache-2.0
/* The template functions parseBool, parseFloat, parseInt and parseUint. An empty string gives the
 * zero value. */
#include "template/function.h"
#include "template/functions/number.h"

static int conversion_error(const struct call *c, const char *go)
{
    return call_fail(c, "%s: strconv.%s: parsing \"" STR_FMT "\": invalid syntax or out of range",
                     c->name, go, STR_ARG(c->args[0].s));
}

static int fn_parse_bool(const struct call *c, struct any *ret)
{
    bool b = false;
    if (c->args[0].s.n && parse_bool(c->args[0].s, &b) < 0)
        return conversion_error(c, "ParseBool");
    *ret = any_bool(b);
    return 0;
}

static int fn_parse_float(const struct call *c, struct any *ret)
{
    double d = 0;
    if (c->args[0].s.n && !number_from_float(c->args[0].s, &d))
        return conversion_error(c, "ParseFloat");
    *ret = any_float(d);
    return 0;
}

static int fn_parse_int(const struct call *c, struct any *ret)
{
    int64_t i = 0;
    if (c->args[0].s.n && !number_from(c->args[0].s, 10, &i))
        return conversion_error(c, "ParseInt");
    *ret = any_int64(i);
    return 0;
}

static int fn_parse_uint(const struct call *c, struct any *ret)
{
    uint64_t u = 0;
    if (c->args[0].s.n && !number_from_unsigned(c->args[0].s, 10, &u))
        return conversion_error(c, "ParseUint");
    *ret = any_uint64(u);
    return 0;
}

const struct function fn_parse[] = {
    {"parseBool", "s", fn_parse_bool},
    {"parseFloat", "s", fn_parse_float},
    {"parseInt", "s", fn_parse_int},
    {"parseUint", "s", fn_parse_uint},
    {0},
};
