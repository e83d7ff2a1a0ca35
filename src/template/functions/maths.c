// SPDX-License-Identifier: Apache-2.0
/* consul-template's arithmetic functions. The operands are reversed for pipelines: `subtract 1 5`
 * is 4. The result is a float if either operand is one, and unsigned if both are. */
#include <math.h>

#include "template/function.h"
#include "template/functions/number.h"

enum mode { WITH_SIGN, WITHOUT_SIGN, REAL };

/* `a` is the second argument, which a pipeline supplies. */
struct pair {
    struct any a, b;
    enum mode mode;
};

static bool is_number(struct any v)
{
    return any_is_int(v) || any_is_uint(v) || any_is_float(v);
}

static int read_operands(const struct call *c, struct pair *ret)
{
    *ret = (struct pair){.a = c->args[1], .b = c->args[0]};
    struct any bad = is_number(ret->a) ? ret->b : ret->a;
    if (!is_number(bad))
        return call_fail(c, "%s: unknown type (%s)", c->name, any_type_name(bad));
    ret->mode = any_is_float(ret->a) || any_is_float(ret->b) ? REAL
                : any_is_uint(ret->a) && any_is_uint(ret->b) ? WITHOUT_SIGN
                                                             : WITH_SIGN;
    return 0;
}

/* Integers wrap around, as in Go. */
static struct any integer_result(const struct pair *p, uint64_t u)
{
    return p->mode == WITHOUT_SIGN ? any_uint64(u) : any_int64((int64_t)u);
}

static int fn_add(const struct call *c, struct any *ret)
{
    struct pair p;
    int r = read_operands(c, &p);
    if (r == 0)
        *ret = p.mode == REAL ? any_float(any_to_float(p.a) + any_to_float(p.b))
                              : integer_result(&p, p.a.u + p.b.u);
    return r;
}

static int fn_subtract(const struct call *c, struct any *ret)
{
    struct pair p;
    int r = read_operands(c, &p);
    if (r == 0)
        *ret = p.mode == REAL ? any_float(any_to_float(p.a) - any_to_float(p.b))
                              : integer_result(&p, p.a.u - p.b.u);
    return r;
}

static int fn_multiply(const struct call *c, struct any *ret)
{
    struct pair p;
    int r = read_operands(c, &p);
    if (r == 0)
        *ret = p.mode == REAL ? any_float(any_to_float(p.a) * any_to_float(p.b))
                              : integer_result(&p, p.a.u * p.b.u);
    return r;
}

static int divide_integers(const struct call *c, const struct pair *p, bool rest, struct any *ret)
{
    if (p->b.u == 0)
        return call_fail(c, "runtime error: integer divide by zero");
    if (p->mode == WITHOUT_SIGN)
        *ret = any_uint64(rest ? p->a.u % p->b.u : p->a.u / p->b.u);
    else if (p->b.i == -1)
        *ret = any_int64(rest ? 0 : (int64_t)(0 - p->a.u));
    else
        *ret = any_int64(rest ? p->a.i % p->b.i : p->a.i / p->b.i);
    return 0;
}

static int fn_divide(const struct call *c, struct any *ret)
{
    struct pair p;
    int r = read_operands(c, &p);
    if (r == 0 && p.mode != REAL)
        return divide_integers(c, &p, false, ret);
    if (r == 0)
        *ret = any_float(any_to_float(p.a) / any_to_float(p.b));
    return r;
}

static int fn_modulo(const struct call *c, struct any *ret)
{
    struct pair p;
    int r = read_operands(c, &p);
    if (r == 0 && p.mode == REAL)
        return call_fail(c, "modulo: unknown type (float64)");
    return r < 0 ? r : divide_integers(c, &p, true, ret);
}

static struct any widen_number(struct any v)
{
    return any_is_float(v) ? any_float(v.d) : any_is_uint(v) ? any_uint64(v.u) : any_int64(v.i);
}

static int min_or_max(const struct call *c, bool least, struct any *ret)
{
    struct pair p;
    int r = read_operands(c, &p);
    if (r < 0)
        return r;
    double x = any_to_float(p.a), y = any_to_float(p.b);
    bool less = p.mode == REAL ? x < y : p.mode == WITH_SIGN ? p.a.i < p.b.i : p.a.u < p.b.u;
    bool more = p.mode == REAL ? x > y : p.mode == WITH_SIGN ? p.a.i > p.b.i : p.a.u > p.b.u;
    *ret = widen_number((least ? less : more) ? p.a : p.b);
    return 0;
}

static int fn_maximum(const struct call *c, struct any *ret)
{
    return min_or_max(c, false, ret);
}

static int fn_minimum(const struct call *c, struct any *ret)
{
    return min_or_max(c, true, ret);
}

const struct function fn_maths[] = {
    {"add", "vv", fn_add},           {"divide", "vv", fn_divide},
    {"maximum", "vv", fn_maximum},   {"minimum", "vv", fn_minimum},
    {"modulo", "vv", fn_modulo},     {"multiply", "vv", fn_multiply},
    {"subtract", "vv", fn_subtract}, {0},
};
