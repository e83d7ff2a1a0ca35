// SPDX-License-Identifier: Apache-2.0
/* The template functions loop and executeTemplate, and the unsupported plugin and writeToFile. */
#include <errno.h>

#include "template/function.h"
#include "template/functions/number.h"

/* In Go, `loop` returns a channel, which can be read only once. */
static const struct any_type type_loop = {
    .name = "<-chan int64", .kind = ANY_LIST, .elem = &any_type_int64};

static int to_integer(const struct call *c, struct any v, int64_t *ret)
{
    if (any_is_int(v) || any_is_uint(v)) {
        *ret = v.i;
        return 0;
    }
    *ret = 0;
    if (!any_is_text(v))
        return call_fail(c, "loop: bad argument type: %s", any_type_name(v));
    if (v.s.n && !number_from(v.s, 10, ret))
        return call_fail(c, "parseInt: parsing \"" STR_FMT "\": invalid syntax", STR_ARG(v.s));
    return 0;
}

static int fn_loop_(const struct call *c, struct any *ret)
{
    int64_t from = 0, to = 0;
    if (c->n < 1 || c->n > 2)
        return call_fail(c, "loop: wrong number of arguments, expected 1 or 2, but got %zu", c->n);
    int r = c->n == 2 ? to_integer(c, c->args[0], &from) : 0;
    if (r == 0)
        r = to_integer(c, c->args[c->n - 1], &to);
    size_t n = r == 0 && to > from ? (size_t)to - (size_t)from : 0;
    if (r < 0 || call_steps(c, n) < 0 || call_check_size(c, sizeof(struct any), n) < 0)
        return -EINVAL;
    struct any *items = arena_array(c->arena, struct any, n + 1);
    for (size_t i = 0; items && i < n; i++)
        items[i] = any_int64(from + (int64_t)i);
    *ret = any_list_of(&type_loop, items, n);
    return items ? 0 : -ENOMEM;
}

/* ---- other functions ---- */

static int fn_refused(const struct call *c, struct any *ret)
{
    return call_fail(c, "%s is not supported: a template reads no files and runs no programs",
                     c->name);
}

static int fn_execute_template(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    if (c->n > 2)
        return call_fail(
            c, "executeTemplate: wrong number of arguments, expected 1 or 2, but got %zu", c->n);
    int r = call_template(c, c->args[0].s, c->n == 2 ? c->args[1] : any_nil(), &b);
    return r < 0 ? r : call_text(c, &b, ret);
}

const struct function fn_loop[] = {
    {"executeTemplate", "sv*", fn_execute_template},
    {"loop", "v*", fn_loop_},
    {"plugin", "ss*", fn_refused},
    {"writeToFile", "sssss*", fn_refused},
    {0},
};
