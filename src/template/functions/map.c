// SPDX-License-Identifier: Apache-2.0
/* The template functions mergeMap, in and contains, and their variants. */
#include "template/functions/map.h"

#include <errno.h>

#include "template/functions/text.h"

enum { DEPTH_MAX = 100 };

/* A value is empty if `if` treats it as false, so a struct never is. */
static int merge_recursive(const struct call *c, struct any to, struct any from, bool replace,
                           int depth)
{
    int r = depth > DEPTH_MAX ? call_fail(c, "the maps are nested too deep") : 0;
    for (size_t i = 0; r == 0 && from.map && i < from.map->n; i++) {
        const struct any_entry *e = &from.map->entries[i];
        const struct any *old = any_get(to, e->key);
        bool is_map = any_kind(e->value) == ANY_MAP;
        if (any_kind(e->value) == ANY_NIL && !replace)
            continue;
        if (is_map && old && any_kind(*old) == ANY_MAP && old->map)
            r = old->map == e->value.map ? 0
                                         : merge_recursive(c, *old, e->value, replace, depth + 1);
        else if (replace || !old || !any_is_true(*old))
            r = any_set(c->arena, to, e->key, e->value);
    }
    return r;
}

int map_merge(const struct call *c, struct any to, struct any from, bool replace)
{
    return to.map == from.map ? 0 : merge_recursive(c, to, from, replace, 0);
}

static int fn_merge_map(const struct call *c, struct any *ret)
{
    *ret = c->args[0];
    return map_merge(c, c->args[0], c->args[1], false);
}

static int fn_merge_map_with_override(const struct call *c, struct any *ret)
{
    *ret = c->args[0];
    return map_merge(c, c->args[0], c->args[1], true);
}

/* ---- membership tests ---- */

/* Compares numbers or strings. An integer never equals a float. */
static bool is_same(struct any a, struct any b)
{
    if (any_is_int(a))
        return any_is_int(b) && a.i == b.i;
    if (any_is_float(a))
        return any_is_float(b) && a.d == b.d;
    return any_is_text(a) && a.type == b.type && str_eq(a.s, b.s);
}

/* Returns 1 if `what` is a substring or an item of `where`, 0 if not, or -EINVAL if nil is compared
 * with a string. */
static int is_in(const struct call *c, struct any where, struct any what)
{
    bool nil = any_kind(what) == ANY_NIL, fine = !nil || !any_is_text(where);
    if (any_is_text(where) && fine)
        return where.type == what.type && text_find(where.s, what.s, 0) != SIZE_MAX;
    for (size_t i = 0; fine && any_kind(where) == ANY_LIST && i < where.list.n; i++) {
        if (is_same(where.list.items[i], what))
            return 1;
        fine = !nil || !any_is_text(where.list.items[i]);
    }
    return fine ? 0 : call_fail(c, "%s: nil can't be compared with a text", c->name);
}

static int fn_in(const struct call *c, struct any *ret)
{
    int r = is_in(c, c->args[0], c->args[1]);
    *ret = any_bool(r > 0);
    return MIN(r, 0);
}

static int fn_contains(const struct call *c, struct any *ret)
{
    int r = is_in(c, c->args[1], c->args[0]);
    *ret = any_bool(r > 0);
    return MIN(r, 0);
}

/* Searches the first argument for an item whose membership in the second equals `is_member`. The
 * result is `if_found` if there is one, and otherwise its negation. */
static int test_items(const struct call *c, bool is_member, bool if_found, struct any *ret)
{
    struct any list = c->args[0];
    bool found = false;
    for (size_t i = 0; !found && i < list.list.n; i++) {
        int r = is_in(c, c->args[1], list.list.items[i]);
        if (r < 0)
            return r;
        found = (r > 0) == is_member;
    }
    *ret = any_bool(found == if_found);
    return 0;
}

static int fn_contains_all(const struct call *c, struct any *ret)
{
    return test_items(c, false, false, ret);
}

static int fn_contains_any(const struct call *c, struct any *ret)
{
    return test_items(c, true, true, ret);
}

static int fn_contains_none(const struct call *c, struct any *ret)
{
    return test_items(c, true, false, ret);
}

static int fn_contains_not_all(const struct call *c, struct any *ret)
{
    return test_items(c, false, true, ret);
}

const struct function fn_maps[] = {
    {"contains", "vv", fn_contains},
    {"containsAll", "Lv", fn_contains_all},
    {"containsAny", "Lv", fn_contains_any},
    {"containsNone", "Lv", fn_contains_none},
    {"containsNotAll", "Lv", fn_contains_not_all},
    {"in", "vv", fn_in},
    {"mergeMap", "MM", fn_merge_map},
    {"mergeMapWithOverride", "MM", fn_merge_map_with_override},
    {0},
};
