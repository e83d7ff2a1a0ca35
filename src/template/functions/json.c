// SPDX-License-Identifier: Apache-2.0
/* The template functions parseJSON, toJSON and its variants. */
#include "template/functions/json.h"

#include <errno.h>
#include <jansson.h>

#include "base/json_repair.h"
#include "template/functions/text.h"

/* ---- parsing ---- */

static int from_tree(struct arena *a, const json_t *j, struct any *ret);

static int from_array(struct arena *a, const json_t *j, struct any *ret)
{
    size_t n = json_array_size(j);
    struct any *items = arena_array(a, struct any, n + 1);
    int r = items ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < n; i++)
        r = from_tree(a, json_array_get(j, i), &items[i]);
    *ret = any_list_of(&any_type_list, items, n);
    return r;
}

static int from_object(struct arena *a, json_t *j, struct any *ret)
{
    const char *key;
    json_t *value;
    int r = (*ret = any_map_new(a, &any_type_map)).type ? 0 : -ENOMEM;
    json_object_foreach(j, key, value)
    {
        struct any v;
        const char *z = arena_strdup(a, key);
        if (r == 0 && (r = from_tree(a, value, &v)) == 0)
            r = z ? any_setz(a, *ret, z, v) : -ENOMEM;
    }
    return r;
}

static int from_tree(struct arena *a, const json_t *j, struct any *ret)
{
    size_t n;
    switch (json_typeof(j)) {
    case JSON_OBJECT:
        return from_object(a, (json_t *)(uintptr_t)j, ret);
    case JSON_ARRAY:
        return from_array(a, j, ret);
    case JSON_STRING:
        n = json_string_length(j);
        *ret = any_str(str_n(arena_strndup(a, json_string_value(j), n), n));
        return ret->s.p ? 0 : -ENOMEM;
    case JSON_TRUE:
    case JSON_FALSE:
        *ret = any_bool(json_is_true(j));
        return 0;
    case JSON_NULL:
        *ret = any_nil();
        return 0;
    default:
        *ret = any_float(json_number_value(j));
        return 0;
    }
}

int json_read(struct arena *a, struct str s, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    json_error_t error;
    s = json_repair(s, JSON_REPAIR_KEEP_NUL, &b);
    if (b.failed)
        return -ENOMEM;
    json_t *tree = json_loadb(nonull(s.p), s.n,
                              JSON_DECODE_ANY | JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL, &error);
    int r = !tree ? 1 : from_tree(a, tree, ret);
    json_decref(tree);
    return r;
}

static int fn_parse_json(const struct call *c, struct any *ret)
{
    if (!c->args[0].s.n) {
        *ret = any_map_new(c->arena, &any_type_map);
        return ret->type ? 0 : -ENOMEM;
    }
    int r = json_read(c->arena, c->args[0].s, ret);
    return r > 0 ? call_fail(c, "the text is not valid JSON") : r;
}

/* ---- encoding ---- */

static int write_json(const struct call *c, unsigned form, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    const char *why = json_write(&b, c->args[0], form);
    return why ? call_fail(c, "%s: json: %s", c->name, why) : call_text(c, &b, ret);
}

static int fn_to_json(const struct call *c, struct any *ret)
{
    return write_json(c, JSON_ESCAPED, ret);
}

static int fn_to_json_pretty(const struct call *c, struct any *ret)
{
    return write_json(c, JSON_ESCAPED | JSON_PRETTY, ret);
}

static int fn_to_unescaped_json(const struct call *c, struct any *ret)
{
    return write_json(c, 0, ret);
}

static int fn_to_unescaped_json_pretty(const struct call *c, struct any *ret)
{
    return write_json(c, JSON_PRETTY, ret);
}

const struct function fn_json[] = {
    {"parseJSON", "s", fn_parse_json},
    {"toJSON", "v", fn_to_json},
    {"toJSONPretty", "v", fn_to_json_pretty},
    {"toUnescapedJSON", "v", fn_to_unescaped_json},
    {"toUnescapedJSONPretty", "v", fn_to_unescaped_json_pretty},
    {0},
};
