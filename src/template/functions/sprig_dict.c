// SPDX-License-Identifier: Apache-2.0
/* Sprig's map functions. set, unset and merge modify their argument. */
#include <errno.h>

#include "template/functions/map.h"
#include "template/functions/sprig.h"

static int fn_dict(const struct call *c, struct any *ret)
{
    int r = (*ret = any_map_new(c->arena, &any_type_map)).type ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < c->n; i += 2) {
        struct str key;
        r = sprig_text(c, c->args[i], &key);
        if (r == 0)
            r = any_set(c->arena, *ret, any_str(key), i + 1 < c->n ? c->args[i + 1] : any_strz(""));
    }
    return r;
}

static int fn_get(const struct call *c, struct any *ret)
{
    const struct any *v = any_get(c->args[0], c->args[1]);
    *ret = v ? *v : any_strz("");
    return 0;
}

static int fn_has_key(const struct call *c, struct any *ret)
{
    *ret = any_bool(any_get(c->args[0], c->args[1]) != NULL);
    return 0;
}

static int fn_set(const struct call *c, struct any *ret)
{
    *ret = c->args[0];
    return any_set(c->arena, c->args[0], c->args[1], c->args[2]);
}

static int fn_unset(const struct call *c, struct any *ret)
{
    *ret = c->args[0];
    any_unset(c->args[0], c->args[1]);
    return 0;
}

/* Go returns the keys in random order. Here each map's keys are sorted. */
static int fn_keys(const struct call *c, struct any *ret)
{
    size_t n = 0;
    for (size_t i = 0; i < c->n; i++)
        n += any_len(c->args[i]);
    struct any *items = arena_array(c->arena, struct any, n + 1);
    *ret = any_list_of(&any_type_strings, items, n);
    for (size_t i = 0; items && i < c->n; i++)
        for (size_t k = 0; k < any_len(c->args[i]); k++)
            *items++ = c->args[i].map->entries[k].key;
    return items ? 0 : -ENOMEM;
}

static int fn_values(const struct call *c, struct any *ret)
{
    size_t n = any_len(c->args[0]);
    struct any *items = arena_array(c->arena, struct any, n + 1);
    for (size_t i = 0; items && i < n; i++)
        items[i] = c->args[0].map->entries[i].value;
    *ret = any_list_of(&any_type_list, items, n);
    return items ? 0 : -ENOMEM;
}

static int fn_pluck(const struct call *c, struct any *ret)
{
    struct any *items = arena_array(c->arena, struct any, c->n);
    size_t n = 0;
    for (size_t i = 1; items && i < c->n; i++) {
        const struct any *v = any_get(c->args[i], c->args[0]);
        if (v)
            items[n++] = *v;
    }
    *ret = any_list_of(&any_type_list, items, n);
    return items ? 0 : -ENOMEM;
}

static bool is_named(const struct call *c, struct any key)
{
    for (size_t i = 1; i < c->n; i++)
        if (str_eq(c->args[i].s, key.s))
            return true;
    return false;
}

static int filter_keys(const struct call *c, bool named, struct any *ret)
{
    int r = (*ret = any_map_new(c->arena, &any_type_map)).type ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < any_len(c->args[0]); i++) {
        struct any_entry e = c->args[0].map->entries[i];
        if (is_named(c, e.key) == named)
            r = any_set(c->arena, *ret, e.key, e.value);
    }
    return r;
}

static int fn_omit(const struct call *c, struct any *ret)
{
    return filter_keys(c, false, ret);
}

static int fn_pick(const struct call *c, struct any *ret)
{
    return filter_keys(c, true, ret);
}

static int merge_arguments(const struct call *c, bool replace, struct any *ret)
{
    int r = 0;
    *ret = c->args[0];
    for (size_t i = 1; r == 0 && i < c->n; i++)
        r = map_merge(c, c->args[0], c->args[i], replace);
    return r;
}

static int fn_merge(const struct call *c, struct any *ret)
{
    return merge_arguments(c, false, ret);
}

static int fn_merge_overwrite(const struct call *c, struct any *ret)
{
    return merge_arguments(c, true, ret);
}

/* `dig "a" "b" default map` returns map.a.b, or the default. */
static int fn_dig(const struct call *c, struct any *ret)
{
    if (c->n < 3)
        return call_fail(c, "dig needs at least three arguments");
    struct any at = c->args[c->n - 1];
    for (size_t i = 0; i + 2 < c->n; i++) {
        if (!any_is_text(c->args[i]) || at.type != &any_type_map)
            return call_fail(c,
                             "dig: wants texts, a default and a map[string]interface {}; found %s",
                             any_type_name(any_is_text(c->args[i]) ? at : c->args[i]));
        const struct any *v = any_get(at, c->args[i]);
        if (!v) {
            *ret = c->args[c->n - 2];
            return 0;
        }
        at = *v;
    }
    *ret = at;
    return 0;
}

static int deep_copy(const struct call *c, struct any v, int depth, struct any *ret)
{
    enum { DEPTH_MAX = 100 };
    int r = 0;
    *ret = v;
    if (depth > DEPTH_MAX)
        return call_fail(c, "deepCopy: nested too deep");
    if (call_steps(c, 1) < 0)
        return -EINVAL;
    if (any_kind(v) == ANY_MAP && v.map) {
        *ret = any_map_new(c->arena, v.type);
        r = ret->type ? 0 : -ENOMEM;
        for (size_t i = 0; r == 0 && i < v.map->n; i++) {
            struct any value;
            if ((r = deep_copy(c, v.map->entries[i].value, depth + 1, &value)) == 0)
                r = any_set(c->arena, *ret, v.map->entries[i].key, value);
        }
    } else if (any_kind(v) == ANY_LIST && v.list.items) {
        struct any *items = arena_array(c->arena, struct any, v.list.n + 1);
        r = items ? 0 : -ENOMEM;
        for (size_t i = 0; r == 0 && i < v.list.n; i++)
            r = deep_copy(c, v.list.items[i], depth + 1, &items[i]);
        ret->list.items = items;
    }
    return r;
}

static int fn_deep_copy(const struct call *c, struct any *ret)
{
    if (any_kind(c->args[0]) == ANY_NIL)
        return call_fail(c, "deepCopy: there is nothing to copy");
    return deep_copy(c, c->args[0], 0, ret);
}

const struct function fn_sprig_dict[] = {
    {"deepCopy", "v", fn_deep_copy},
    {"dict", "v*", fn_dict},
    {"dig", "v*", fn_dig},
    {"get", "Ms", fn_get},
    {"hasKey", "Ms", fn_has_key},
    {"keys", "M*", fn_keys},
    {"merge", "MM*", fn_merge},
    {"mergeOverwrite", "MM*", fn_merge_overwrite},
    {"mustDeepCopy", "v", fn_deep_copy},
    {"mustMerge", "MM*", fn_merge},
    {"mustMergeOverwrite", "MM*", fn_merge_overwrite},
    {"omit", "Ms*", fn_omit},
    {"pick", "Ms*", fn_pick},
    {"pluck", "sM*", fn_pluck},
    {"set", "Msv", fn_set},
    {"unset", "Ms", fn_unset},
    {"values", "M", fn_values},
    {0},
};
