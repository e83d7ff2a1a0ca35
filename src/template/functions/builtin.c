// SPDX-License-Identifier: Apache-2.0
/* Go's built-in template functions for logic, indexing and printing. */
#include <errno.h>

#include "template/format.h"
#include "template/function.h"
#include "template/run.h"

static int fn_not(const struct call *c, struct any *ret)
{
    *ret = any_bool(!any_is_true(c->args[0]));
    return 0;
}

/* The data of `-t` are JSON, in which an empty list or map is null. */
static bool is_empty_collection(const struct call *c, struct any v)
{
    return !c->run->inputs && v.type == &any_type_pointer && any_kind(v) == ANY_NIL;
}

static int fn_len(const struct call *c, struct any *ret)
{
    struct any v = c->args[0];
    enum any_kind kind = any_kind(v);
    if (is_empty_collection(c, v)) {
        *ret = any_int(0);
        return 0;
    }
    if (kind == ANY_NIL)
        return call_fail(c, v.type ? "len of nil pointer"
                                   : "reflect: call of reflect.Value.Type on zero Value");
    if (kind != ANY_STRING && kind != ANY_LIST && kind != ANY_MAP)
        return call_fail(c, "len of type %s", v.type->name);
    *ret = any_int((int64_t)any_len(v));
    return 0;
}

/* ---- index and slice ---- */

static int check_index(const struct call *c, struct any at, size_t max, size_t *ret)
{
    if (any_kind(at) == ANY_NIL)
        return call_fail(c, "cannot index slice/array with nil");
    if (!any_is_int(at) && !any_is_uint(at))
        return call_fail(c, "cannot index slice/array with type %s", at.type->name);
    if (at.u > max) /* This also catches negative indexes. */
        return call_fail(c, "index out of range: %lld", (long long)at.i);
    *ret = (size_t)at.u;
    return 0;
}

static bool is_integer(const struct any_type *t)
{
    return t && t->kind >= ANY_INT && t->kind <= ANY_UINT64;
}

static int index_map(const struct call *c, struct any map, struct any key, struct any *ret)
{
    const struct any_type *want = map.type->key;
    if (want && any_kind(key) == ANY_NIL)
        return call_fail(c, "value is nil; should be of type %s", want->name);
    if (want && key.type != want && !(is_integer(want) && is_integer(key.type)))
        return call_fail(c, "value has type %s; should be %s", key.type->name, want->name);
    key.type = want ? want : key.type;
    const struct any *found = any_get(map, key);
    *ret = found ? *found : any_zero(map.type->elem);
    return 0;
}

static int index_value(const struct call *c, struct any v, struct any at, struct any *ret)
{
    size_t n = any_len(v), i;
    switch (any_kind(v)) {
    case ANY_NIL:
        if (!is_empty_collection(c, v) || !any_is_text(at))
            return call_fail(c, "index of nil pointer");
        *ret = any_strz("");
        return 0;
    case ANY_MAP:
        return index_map(c, v, at, ret);
    case ANY_STRING:
    case ANY_LIST:
        if (check_index(c, at, n, &i) < 0)
            return -EINVAL;
        if (i == n)
            return call_fail(c, "reflect: %s index out of range",
                             any_kind(v) == ANY_LIST ? "slice" : "string");
        *ret = any_kind(v) == ANY_LIST
                   ? v.list.items[i]
                   : (struct any){.type = &any_type_uint8, .u = (unsigned char)v.s.p[i]};
        return 0;
    default:
        return call_fail(c, "can't index item of type %s", v.type->name);
    }
}

static int fn_index(const struct call *c, struct any *ret)
{
    *ret = c->args[0];
    if (!ret->type)
        return call_fail(c, "index of untyped nil");
    for (size_t i = 1; i < c->n; i++)
        if (index_value(c, *ret, c->args[i], ret) < 0)
            return -EINVAL;
    return 0;
}

static int fn_slice(const struct call *c, struct any *ret)
{
    struct any v = c->args[0];
    size_t n = any_len(v), at[3] = {0, n, n};
    bool text = any_is_text(v);
    if (any_kind(v) == ANY_NIL)
        return call_fail(c, v.type ? "slice of nil pointer" : "slice of untyped nil");
    if (c->n > 4)
        return call_fail(c, "too many slice indexes: %zu", c->n - 1);
    if (!text && any_kind(v) != ANY_LIST)
        return call_fail(c, "can't slice item of type %s", v.type->name);
    if (text && c->n == 4)
        return call_fail(c, "cannot 3-index slice a string");
    for (size_t i = 1; i < c->n; i++)
        if (check_index(c, c->args[i], n, &at[i - 1]) < 0)
            return -EINVAL;
    for (size_t i = 0; i < 2; i++)
        if (at[i] > at[i + 1] && (i == 0 || c->n == 4))
            return call_fail(c, "invalid slice index: %zu > %zu", at[i], at[i + 1]);
    *ret = v;
    if (text)
        ret->s = str_n(nonull(v.s.p) + at[0], at[1] - at[0]);
    else
        *ret = any_list_of(v.type, v.list.items ? v.list.items + at[0] : NULL, at[1] - at[0]);
    return 0;
}

/* ---- printing ---- */

static int fn_print(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    if (streq(c->name, "println"))
        any_sprintln(&b, c->args, c->n);
    else
        any_sprint(&b, c->args, c->n);
    return call_text(c, &b, ret);
}

static int fn_printf(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    any_printf(&b, c->args[0].s, c->args + 1, c->n - 1);
    return call_text(c, &b, ret);
}

/* `call` always fails, because no template value is a function. */
static int fn_call(const struct call *c, struct any *ret)
{
    struct any v = c->args[0];
    return any_kind(v) == ANY_NIL ? call_fail(c, "call of nil")
                                  : call_fail(c, "non-function of type %s", v.type->name);
}

const struct function fn_builtin[] = {
    {"and", "vv*", NULL},
    {"call", "vv*", fn_call},
    {"index", "vv*", fn_index},
    {"len", "v", fn_len},
    {"not", "v", fn_not},
    {"or", "vv*", NULL},
    {"print", "v*", fn_print},
    {"printf", "sv*", fn_printf},
    {"println", "v*", fn_print},
    {"slice", "vv*", fn_slice},
    {0},
};
