// SPDX-License-Identifier: Apache-2.0
/* The template function parseYAML, which reads the first document with libyaml. */
#include <errno.h>

#include "base/yaml_reader.h"
#include "template/functions/digest.h"
#include "template/functions/number.h"
#include "template/functions/yaml.h"

_Static_assert(sizeof(struct any) <= sizeof(struct yaml_value), "a value must fit");

static int yaml_fail(const void *c, yaml_mark_t at, const char *why)
{
    return call_fail(c, "yaml: line %zu: %s", at.line + 1, why);
}

/* ---- scalars ---- */

static int read_binary(const struct call *c, yaml_mark_t at, struct str s, struct any *ret)
{
    size_t bad;
    int q = text_from_base64(c, s, false, ret, &bad);
    return q > 0 ? yaml_fail(c, at, "!!binary value contains invalid base64 data") : q;
}

/* A scalar with a tag must be valid for the tag's type. */
static int read_tagged(const struct call *c, yaml_mark_t at, const char *tag, struct str s,
                       struct any *ret)
{
    static const struct {
        const char *tag;
        enum any_kind kind;
    } kinds[] = {{YAML_BOOL_TAG, ANY_BOOL},
                 {YAML_NULL_TAG, ANY_NIL},
                 {YAML_INT_TAG, ANY_INT},
                 {YAML_FLOAT_TAG, ANY_FLOAT64}};
    struct any v = yaml_resolve_scalar(s);
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        if (!streq(tag, kinds[i].tag))
            continue;
        if (kinds[i].kind == ANY_FLOAT64 && any_is_int(v))
            v = any_float((double)v.i);
        if (any_kind(v) != kinds[i].kind && !(any_is_uint(v) && kinds[i].kind == ANY_INT))
            return yaml_fail(c, at, "cannot decode the value as its tag says");
        *ret = v;
        return 0;
    }
    return call_str(c, s, ret);
}

static int read_scalar(const void *c, const yaml_event_t *e, void *value)
{
    struct any *ret = value;
    struct str s = str_n((const char *)e->data.scalar.value, e->data.scalar.length);
    const char *tag = (const char *)e->data.scalar.tag;
    if (streq(tag, "tag:yaml.org,2002:binary"))
        return read_binary(c, e->start_mark, s, ret);
    if (!isempty(tag))
        return read_tagged(c, e->start_mark, tag, s, ret);
    *ret = e->data.scalar.plain_implicit ? yaml_resolve_scalar(s) : any_str(s);
    return any_is_text(*ret) ? call_str(c, s, ret) : 0;
}

/* ---- lists and maps ---- */

static int make_list(const void *ctx, const struct yaml_item *items, size_t n, void *ret)
{
    const struct call *c = ctx;
    struct any *all = arena_array(c->arena, struct any, n + 1);
    for (size_t i = 0; all && i < n; i++)
        all[i] = YAML_VALUE_AS(struct any, items[i].value);
    *(struct any *)ret = any_list_of(&any_type_list, all, n);
    return all ? 0 : -ENOMEM;
}

/* Handles `<<: *other`. In a list of maps, the first wins. */
static int merge_mapping(const struct call *c, yaml_mark_t at, struct any from, bool in_list,
                         struct any to)
{
    int q = 0;
    if (any_kind(from) == ANY_LIST && !in_list) {
        for (size_t i = from.list.n; q == 0 && i; i--)
            q = merge_mapping(c, at, from.list.items[i - 1], true, to);
        return q;
    }
    if (any_kind(from) != ANY_MAP)
        return yaml_fail(c, at, "map merge requires map or sequence of maps as the value");
    for (size_t i = 0; q == 0 && i < any_len(from); i++)
        q = any_set(c->arena, to, from.map->entries[i].key, from.map->entries[i].value);
    return q;
}

static int make_map(const void *ctx, const struct yaml_item *items, size_t n, void *ret)
{
    const struct call *c = ctx;
    const struct any map = any_map_new(c->arena, &any_type_any_map);
    int q = map.type ? 0 : -ENOMEM;
    for (size_t i = 0; q == 0 && i < n; i += 2) {
        const struct any key = YAML_VALUE_AS(struct any, items[i].value);
        const struct any value = YAML_VALUE_AS(struct any, items[i + 1].value);
        if (any_kind(key) == ANY_MAP || any_kind(key) == ANY_LIST)
            return yaml_fail(c, items[i].at, "invalid map key");
        q = items[i].is_merge_key ? merge_mapping(c, items[i].at, value, false, map)
                                  : any_set(c->arena, map, key, value);
    }
    *(struct any *)ret = map;
    return q;
}

/* ---- the function ---- */

static int charge_event(const void *c)
{
    return call_steps(c, 1);
}

static int charge_alias(const void *c, yaml_mark_t at, size_t n_compared, struct yaml_size size,
                        struct yaml_size total)
{
    return call_steps(c, size.events);
}

static const struct yaml_dialect dialect = {
    .depth_max = 200,
    .recursive_alias = "anchor value contains itself",
    .unknown_alias = "unknown anchor referenced",
    .fail = yaml_fail,
    .charge_event = charge_event,
    .charge_alias = charge_alias,
    .scalar = read_scalar,
    .sequence = make_list,
    .mapping = make_map,
};

static int fn_parse_yaml(const struct call *c, struct any *ret)
{
    struct yaml_value value = {0}; /* This is nil. */
    struct str s = c->args[0].s;
    if (!s.n) {
        *ret = any_map_new(c->arena, &any_type_map);
        return ret->type ? 0 : -ENOMEM;
    }
    const int q = yaml_read(&dialect, c, c->arena, s, &value);
    *ret = YAML_VALUE_AS(struct any, value);
    return q;
}

const struct function fn_yaml_read[] = {{"parseYAML", "s", fn_parse_yaml}, {0}};
