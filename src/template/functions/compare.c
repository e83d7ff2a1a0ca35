// SPDX-License-Identifier: Apache-2.0
/* The comparison functions eq, ne, lt, le, gt and ge. */
#include <errno.h>

#include "template/run.h"

enum basic { NOT_BASIC, BASIC_BOOL, BASIC_INT, BASIC_FLOAT, BASIC_STRING, BASIC_UINT };

static enum basic basic_kind(struct any v)
{
    return any_kind(v) == ANY_BOOL ? BASIC_BOOL
           : any_is_int(v)         ? BASIC_INT
           : any_is_uint(v)        ? BASIC_UINT
           : any_is_float(v)       ? BASIC_FLOAT
           : any_is_text(v)        ? BASIC_STRING
                                   : NOT_BASIC;
}

/* JSON does not distinguish integers from floats, so `-t` templates compare them by value. */
static bool promote_to_float(const struct call *c, struct any *a, struct any *b)
{
    if (c->run->inputs || (!any_is_float(*a) && !any_is_float(*b)))
        return false;
    if (any_is_int(*a))
        *a = any_float((double)a->i);
    if (any_is_int(*b))
        *b = any_float((double)b->i);
    return any_is_float(*a) && any_is_float(*b);
}

static int type_mismatch(const struct call *c, struct any a, struct any b)
{
    return call_fail(c, "incompatible types for comparison: %s and %s", a.type->name, b.type->name);
}

/* Signed and unsigned integers compare by value. */
static bool mixes_signedness(enum basic a, enum basic b)
{
    return (a == BASIC_INT && b == BASIC_UINT) || (a == BASIC_UINT && b == BASIC_INT);
}

static bool is_nil(struct any v)
{
    return any_kind(v) == ANY_NIL || (any_kind(v) == ANY_LIST && !v.list.items) ||
           (any_kind(v) == ANY_MAP && !v.map);
}

/* Compares two values of which neither is a bool, a number or a string. */
static int test_equal_composite(const struct call *c, struct any a, struct any b, bool *ret)
{
    enum any_kind x = any_kind(a), y = any_kind(b);
    if (x != y && x != ANY_NIL && y != ANY_NIL)
        return call_fail(c, "non-comparable types %s, %s", a.type->name, b.type->name);
    *ret = false;
    if (is_nil(a) || is_nil(b))
        *ret = is_nil(a) == is_nil(b);
    else if (x == ANY_LIST || x == ANY_MAP)
        return call_fail(c, "non-comparable type %s", b.type->name);
    else
        *ret = any_deep_equal(a, b);
    return 0;
}

static int test_equal(const struct call *c, struct any a, struct any b, bool *ret)
{
    enum basic x = basic_kind(a), y = basic_kind(b);
    *ret = false;
    if (mixes_signedness(x, y)) {
        *ret = a.u == b.u && a.i >= 0;
        return 0;
    }
    if (x != y && promote_to_float(c, &a, &b))
        x = y = BASIC_FLOAT;
    if (x != y)
        return any_kind(a) == ANY_NIL || any_kind(b) == ANY_NIL ? 0 : type_mismatch(c, a, b);
    if (x == NOT_BASIC)
        return test_equal_composite(c, a, b, ret);
    *ret = x == BASIC_FLOAT    ? a.d == b.d
           : x == BASIC_STRING ? str_eq(a.s, b.s)
           : x == BASIC_BOOL   ? a.b == b.b
                               : a.u == b.u;
    return 0;
}

static int fn_eq(const struct call *c, struct any *ret)
{
    bool found = false;
    if (c->n < 2)
        return call_fail(c, "missing argument for comparison");
    for (size_t i = 1; i < c->n && !found; i++)
        if (test_equal(c, c->args[0], c->args[i], &found) < 0)
            return -EINVAL;
    *ret = any_bool(found);
    return 0;
}

static int fn_ne(const struct call *c, struct any *ret)
{
    int r = fn_eq(c, ret);
    ret->b = !ret->b;
    return r;
}

static int test_less(const struct call *c, struct any a, struct any b, bool *ret)
{
    enum basic x = basic_kind(a), y = basic_kind(b);
    *ret = false;
    if (x == NOT_BASIC || y == NOT_BASIC || (x == y && x == BASIC_BOOL))
        return call_fail(c, "invalid type for comparison");
    if (x != y && promote_to_float(c, &a, &b))
        x = y = BASIC_FLOAT;
    if (mixes_signedness(x, y))
        *ret = x == BASIC_INT ? a.i < 0 || a.u < b.u : b.i >= 0 && a.u < b.u;
    else if (x != y)
        return type_mismatch(c, a, b);
    else
        *ret = x == BASIC_FLOAT    ? a.d < b.d
               : x == BASIC_STRING ? str_cmp(a.s, b.s) < 0
               : x == BASIC_INT    ? a.i < b.i
                                   : a.u < b.u;
    return 0;
}

/* Implements lt and le, and gt and ge as their negations. */
static int fn_order(const struct call *c, struct any *ret)
{
    bool is, with_same = streq(c->name, "le") || streq(c->name, "gt");
    int r = test_less(c, c->args[0], c->args[1], &is);
    if (r == 0 && !is && with_same)
        r = test_equal(c, c->args[0], c->args[1], &is);
    *ret = any_bool(*c->name == 'l' ? is : !is);
    return r;
}

const struct function fn_compare[] = {
    {"eq", "vv*", fn_eq},
    {"ge", "vv", fn_order},
    {"gt", "vv", fn_order},
    {"le", "vv", fn_order},
    {"lt", "vv", fn_order},
    {"ne", "vv", fn_ne},
    {0},
};
