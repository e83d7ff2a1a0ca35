// SPDX-License-Identifier: Apache-2.0
/* Sprig's list functions. None of them modifies its argument. */
#include <errno.h>
#include <inttypes.h>

#include "template/functions/number.h"
#include "template/functions/sprig.h"

int sprig_list_error(const struct call *c, const char *verb, struct any v)
{
    return call_fail(c, "Cannot %s type %s", verb, any_kind_name(v));
}

static bool is_list(struct any v)
{
    return any_kind(v) == ANY_LIST;
}

/* Sets `*ret` to a new []interface {} of `n` items, and returns the items. */
static struct any *new_list(const struct call *c, size_t n, struct any *ret)
{
    struct any *items =
        call_check_size(c, sizeof(*items), n) < 0 ? NULL : arena_array(c->arena, struct any, n + 1);
    *ret = any_list_of(&any_type_list, items, n);
    return items;
}

static int fn_append(const struct call *c, struct any *ret)
{
    struct any list = c->args[0], *items;
    if (!is_list(list))
        return sprig_list_error(c, "push on", list);
    if (!(items = new_list(c, list.list.n + 1, ret)))
        return -ENOMEM;
    if (list.list.n)
        memcpy(items, list.list.items, list.list.n * sizeof(*items));
    items[list.list.n] = c->args[1];
    return 0;
}

static int fn_prepend(const struct call *c, struct any *ret)
{
    struct any list = c->args[0], *items;
    if (!is_list(list))
        return sprig_list_error(c, "prepend on", list);
    if (!(items = new_list(c, list.list.n + 1, ret)))
        return -ENOMEM;
    items[0] = c->args[1];
    if (list.list.n)
        memcpy(items + 1, list.list.items, list.list.n * sizeof(*items));
    return 0;
}

/* Returns a slice that shares the items. An empty list gives a nil slice. */
static int trim_list(const struct call *c, const char *verb, size_t from_start, size_t from_end,
                     struct any *ret)
{
    struct any list = c->args[0];
    if (!is_list(list))
        return sprig_list_error(c, verb, list);
    *ret = (struct any){.type = &any_type_list};
    if (list.list.n)
        *ret = any_list_of(&any_type_list, list.list.items + from_start,
                           list.list.n - from_start - from_end);
    return 0;
}

static int fn_rest(const struct call *c, struct any *ret)
{
    return trim_list(c, "find rest on", 1, 0, ret);
}

static int fn_initial(const struct call *c, struct any *ret)
{
    return trim_list(c, "find initial on", 0, 1, ret);
}

static int fn_first(const struct call *c, struct any *ret)
{
    struct any list = c->args[0];
    if (!is_list(list))
        return sprig_list_error(c, "find first on", list);
    *ret = list.list.n ? list.list.items[0] : any_nil();
    return 0;
}

static int fn_last(const struct call *c, struct any *ret)
{
    struct any list = c->args[0];
    if (!is_list(list))
        return sprig_list_error(c, "find last on", list);
    *ret = list.list.n ? list.list.items[list.list.n - 1] : any_nil();
    return 0;
}

static int fn_reverse(const struct call *c, struct any *ret)
{
    struct any list = c->args[0], *items;
    if (!is_list(list))
        return sprig_list_error(c, "find reverse on", list);
    if (!(items = new_list(c, list.list.n, ret)))
        return -ENOMEM;
    for (size_t i = 0; i < list.list.n; i++)
        items[i] = list.list.items[list.list.n - 1 - i];
    return 0;
}

static bool is_among(const struct any *items, size_t n, struct any v)
{
    for (size_t i = 0; i < n; i++)
        if (any_deep_equal(items[i], v))
            return true;
    return false;
}

/* Selects the items to keep: non-empty ones, first occurrences, or those not among the other
 * arguments. */
enum keep { NOT_EMPTY, ONCE, NOT_NAMED };

static int filter_list(const struct call *c, const char *verb, enum keep keep, struct any *ret)
{
    struct any list = c->args[0], *items;
    size_t n = 0;
    if (!is_list(list))
        return sprig_list_error(c, verb, list);
    if (keep != NOT_EMPTY && sprig_charge_value(c, list) < 0)
        return -EINVAL;
    if (!(items = new_list(c, list.list.n, ret)))
        return -ENOMEM;
    for (size_t i = 0; i < list.list.n; i++) {
        struct any v = list.list.items[i];
        if (keep != NOT_EMPTY && call_steps(c, keep == ONCE ? n : c->n) < 0)
            return -EINVAL;
        bool skip = keep == NOT_EMPTY ? sprig_is_empty(v)
                    : keep == ONCE    ? is_among(items, n, v)
                                      : is_among(c->args + 1, c->n - 1, v);
        if (!skip)
            items[n++] = v;
    }
    ret->list.n = n;
    return 0;
}

static int fn_compact(const struct call *c, struct any *ret)
{
    return filter_list(c, "compact on", NOT_EMPTY, ret);
}

static int fn_uniq(const struct call *c, struct any *ret)
{
    return filter_list(c, "find uniq on", ONCE, ret);
}

static int fn_without(const struct call *c, struct any *ret)
{
    return filter_list(c, "find without on", NOT_NAMED, ret);
}

static int fn_has(const struct call *c, struct any *ret)
{
    struct any list = c->args[1];
    if (any_kind(list) != ANY_NIL && !is_list(list))
        return sprig_list_error(c, "find has on", list);
    if (sprig_charge_value(c, list) < 0)
        return -EINVAL;
    *ret = any_bool(is_list(list) && is_among(list.list.items, list.list.n, c->args[0]));
    return 0;
}

static int fn_slice(const struct call *c, struct any *ret)
{
    struct any list = c->args[0];
    if (!is_list(list))
        return call_fail(c, "list should be type of slice or array but %s", any_kind_name(list));
    *ret = any_nil();
    if (!list.list.n)
        return 0;
    int64_t from = c->n > 1 ? any_to_int(c->args[1]) : 0;
    int64_t to = c->n > 2 ? any_to_int(c->args[2]) : (int64_t)list.list.n;
    if (from < 0 || to < from || to > (int64_t)list.list.n)
        return call_fail(c, "slice index out of bounds: [%" PRId64 ":%" PRId64 "]", from, to);
    *ret = any_list_of(list.type, list.list.items + from, (size_t)(to - from));
    return 0;
}

static int fn_chunk(const struct call *c, struct any *ret)
{
    static const struct any_type lists = {
        .name = "[][]interface {}", .kind = ANY_LIST, .elem = &any_type_list};
    struct any list = c->args[1], *items;
    size_t size = (size_t)c->args[0].i, n;
    if (!is_list(list))
        return sprig_list_error(c, "chunk", list);
    if (c->args[0].i <= 0)
        return call_fail(c, "the size of a chunk must be positive");
    n = list.list.n / size + (list.list.n % size != 0);
    if (!(items = new_list(c, n, ret)))
        return -ENOMEM;
    for (size_t i = 0; i < n; i++)
        items[i] = any_list_of(&any_type_list, list.list.items + i * size,
                               MIN(size, list.list.n - i * size));
    ret->type = &lists;
    return 0;
}

static int fn_concat(const struct call *c, struct any *ret)
{
    size_t n = 0;
    struct any *items;
    for (size_t i = 0; i < c->n; i++) {
        if (!is_list(c->args[i]))
            return call_fail(c, "Cannot concat type %s as list", any_kind_name(c->args[i]));
        n += c->args[i].list.n;
    }
    if (!(items = new_list(c, n, ret)))
        return -ENOMEM;
    for (size_t i = 0; i < c->n; i++) {
        if (c->args[i].list.n)
            memcpy(items, c->args[i].list.items, c->args[i].list.n * sizeof(*items));
        items += c->args[i].list.n;
    }
    if (!n)
        ret->list.items = NULL;
    return 0;
}

static int fn_list(const struct call *c, struct any *ret)
{
    struct any *items = new_list(c, c->n, ret);
    if (items && c->n)
        memcpy(items, c->args, c->n * sizeof(*items));
    return items ? 0 : -ENOMEM;
}

const struct function fn_sprig_list[] = {
    {"append", "vv", fn_append},
    {"chunk", "iv", fn_chunk},
    {"compact", "v", fn_compact},
    {"concat", "v*", fn_concat},
    {"first", "v", fn_first},
    {"has", "vv", fn_has},
    {"initial", "v", fn_initial},
    {"last", "v", fn_last},
    {"list", "v*", fn_list},
    {"mustAppend", "vv", fn_append},
    {"mustChunk", "iv", fn_chunk},
    {"mustCompact", "v", fn_compact},
    {"mustFirst", "v", fn_first},
    {"mustHas", "vv", fn_has},
    {"mustInitial", "v", fn_initial},
    {"mustLast", "v", fn_last},
    {"mustPrepend", "vv", fn_prepend},
    {"mustPush", "vv", fn_append},
    {"mustRest", "v", fn_rest},
    {"mustReverse", "v", fn_reverse},
    {"mustSlice", "vv*", fn_slice},
    {"mustUniq", "v", fn_uniq},
    {"mustWithout", "vv*", fn_without},
    {"prepend", "vv", fn_prepend},
    {"push", "vv", fn_append},
    {"rest", "v", fn_rest},
    {"reverse", "v", fn_reverse},
    {"slice", "vv*", fn_slice},
    {"tuple", "v*", fn_list},
    {"uniq", "v", fn_uniq},
    {"without", "vv*", fn_without},
    {0},
};
