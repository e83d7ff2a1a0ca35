// SPDX-License-Identifier: Apache-2.0
/* Sprig's arithmetic functions. An argument that cannot be converted to a number counts as 0. */
#include <errno.h>
#include <inttypes.h>
#include <math.h>

#include "template/functions/number.h"
#include "template/functions/sprig.h"

/* ---- integers, which wrap around ---- */

static int fn_add(const struct call *c, struct any *ret)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < c->n; i++)
        sum += (uint64_t)any_to_int(c->args[i]);
    *ret = any_int64((int64_t)sum);
    return 0;
}

static int fn_add1(const struct call *c, struct any *ret)
{
    *ret = any_int64((int64_t)((uint64_t)any_to_int(c->args[0]) + 1));
    return 0;
}

static int fn_sub(const struct call *c, struct any *ret)
{
    *ret =
        any_int64((int64_t)((uint64_t)any_to_int(c->args[0]) - (uint64_t)any_to_int(c->args[1])));
    return 0;
}

static int fn_mul(const struct call *c, struct any *ret)
{
    uint64_t product = 1;
    for (size_t i = 0; i < c->n; i++)
        product *= (uint64_t)any_to_int(c->args[i]);
    *ret = any_int64((int64_t)product);
    return 0;
}

static int divide_integers(const struct call *c, bool rest, struct any *ret)
{
    int64_t a = any_to_int(c->args[0]), b = any_to_int(c->args[1]);
    if (b == 0)
        return call_fail(c, "runtime error: integer divide by zero");
    if (b == -1)
        *ret = any_int64(rest ? 0 : (int64_t)(0 - (uint64_t)a));
    else
        *ret = any_int64(rest ? a % b : a / b);
    return 0;
}

static int fn_div(const struct call *c, struct any *ret)
{
    return divide_integers(c, false, ret);
}

static int fn_mod(const struct call *c, struct any *ret)
{
    return divide_integers(c, true, ret);
}

static int fn_max(const struct call *c, struct any *ret)
{
    *ret = any_int64(any_to_int(c->args[0]));
    for (size_t i = 1; i < c->n; i++)
        ret->i = MAX(ret->i, any_to_int(c->args[i]));
    return 0;
}

static int fn_min(const struct call *c, struct any *ret)
{
    *ret = any_int64(any_to_int(c->args[0]));
    for (size_t i = 1; i < c->n; i++)
        ret->i = MIN(ret->i, any_to_int(c->args[i]));
    return 0;
}

/* ---- floats ---- */

static int fn_maxf(const struct call *c, struct any *ret)
{
    *ret = any_float(any_to_float(c->args[0]));
    for (size_t i = 1; i < c->n; i++)
        ret->d = fmax(ret->d, any_to_float(c->args[i]));
    return 0;
}

static int fn_minf(const struct call *c, struct any *ret)
{
    *ret = any_float(any_to_float(c->args[0]));
    for (size_t i = 1; i < c->n; i++)
        ret->d = fmin(ret->d, any_to_float(c->args[i]));
    return 0;
}

static int fn_ceil(const struct call *c, struct any *ret)
{
    *ret = any_float(ceil(any_to_float(c->args[0])));
    return 0;
}

static int fn_floor(const struct call *c, struct any *ret)
{
    *ret = any_float(floor(any_to_float(c->args[0])));
    return 0;
}

static int fn_round(const struct call *c, struct any *ret)
{
    double up_from = c->n > 2 ? c->args[2].d : 0.5, whole;
    double power = pow(10, (double)c->args[1].i), digits = power * any_to_float(c->args[0]);
    bool up = modf(digits, &whole) >= up_from;
    *ret = any_float((up ? ceil(digits) : floor(digits)) / power);
    return 0;
}

/* ---- conversions ---- */

static int fn_atoi(const struct call *c, struct any *ret)
{
    int64_t i = 0;
    if (!number_from(c->args[0].s, 10, &i)) {
        /* Go's Atoi clamps a value that is out of range. */
        double d = 0;
        bool whole = c->args[0].s.n > 18 && number_from_float(c->args[0].s, &d) &&
                     !memchr(c->args[0].s.p, '.', c->args[0].s.n);
        i = !whole ? 0 : d < 0 ? INT64_MIN : INT64_MAX;
    }
    *ret = any_int(i);
    return 0;
}

static int fn_int(const struct call *c, struct any *ret)
{
    *ret = any_int(any_to_int(c->args[0]));
    return 0;
}

static int fn_int64(const struct call *c, struct any *ret)
{
    *ret = any_int64(any_to_int(c->args[0]));
    return 0;
}

static int fn_float64(const struct call *c, struct any *ret)
{
    *ret = any_float(any_to_float(c->args[0]));
    return 0;
}

/* From octal: "0644" is 420. */
static int fn_to_decimal(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    int64_t i = 0;
    any_print(&b, c->args[0]);
    if (b.failed)
        return -ENOMEM;
    *ret = any_int64(number_from(buf_str(&b), 8, &i) ? i : 0);
    return 0;
}

/* ---- sequences ---- */

/* Builds the list from `from` up to, but not including, `to`. It is empty if `step` has the wrong
 * sign. */
static int build_range(const struct call *c, int64_t from, int64_t to, int64_t step,
                       struct any *ret)
{
    uint64_t way = to > from ? (uint64_t)to - (uint64_t)from : (uint64_t)from - (uint64_t)to;
    uint64_t size = step < 0 ? 0 - (uint64_t)step : (uint64_t)step;
    bool leads = step && (to < from) == (step < 0) && to != from;
    size_t n = leads ? (size_t)((way - 1) / size + 1) : 0;
    if (call_steps(c, n) < 0 || call_check_size(c, sizeof(struct any), n) < 0)
        return -EINVAL;
    struct any *items = arena_array(c->arena, struct any, n + 1);
    for (size_t i = 0; items && i < n; i++)
        items[i] = any_int(from + (int64_t)i * step);
    *ret = any_list_of(&any_type_ints, items, n);
    return items ? 0 : -ENOMEM;
}

static int fn_until(const struct call *c, struct any *ret)
{
    return build_range(c, 0, c->args[0].i, c->args[0].i < 0 ? -1 : 1, ret);
}

static int fn_until_step(const struct call *c, struct any *ret)
{
    return build_range(c, c->args[0].i, c->args[1].i, c->args[2].i, ret);
}

/* As in seq(1), the end is included. */
static int fn_seq(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    struct any list;
    if (c->n == 0 || c->n > 3) {
        *ret = any_strz("");
        return 0;
    }
    int64_t from = c->n > 1 ? c->args[0].i : 1, to = c->args[c->n - 1].i;
    int64_t way = to < from ? -1 : 1, step = c->n == 3 ? c->args[1].i : way;
    int r = build_range(c, from, to + way, way < 0 && step > 0 ? 0 : step, &list);
    for (size_t i = 0; r == 0 && i < list.list.n; i++)
        buf_printf(&b, "%s%" PRId64, i ? " " : "", list.list.items[i].i);
    return r < 0 ? r : call_text(c, &b, ret);
}

static int fn_rand_int(const struct call *c, struct any *ret)
{
    int64_t from = c->args[0].i, to = c->args[1].i;
    uint64_t random;
    if (to <= from)
        return call_fail(c, "invalid argument to Intn");
    int r = call_random(c, &random, sizeof(random));
    *ret = any_int((int64_t)((uint64_t)from + random % ((uint64_t)to - (uint64_t)from)));
    return r;
}

const struct function fn_sprig_number[] = {
    {"add", "v*", fn_add},
    {"add1", "v", fn_add1},
    {"atoi", "s", fn_atoi},
    {"biggest", "vv*", fn_max},
    {"ceil", "v", fn_ceil},
    {"div", "vv", fn_div},
    {"float64", "v", fn_float64},
    {"floor", "v", fn_floor},
    {"int", "v", fn_int},
    {"int64", "v", fn_int64},
    {"max", "vv*", fn_max},
    {"maxf", "vv*", fn_maxf},
    {"min", "vv*", fn_min},
    {"minf", "vv*", fn_minf},
    {"mod", "vv", fn_mod},
    {"mul", "vv*", fn_mul},
    {"randInt", "ii", fn_rand_int},
    {"round", "vif*", fn_round},
    {"seq", "i*", fn_seq},
    {"sub", "vv", fn_sub},
    {"toDecimal", "v", fn_to_decimal},
    {"until", "i", fn_until},
    {"untilStep", "iii", fn_until_step},
    {0},
};
