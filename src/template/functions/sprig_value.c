// SPDX-License-Identifier: Apache-2.0
/* Sprig's functions for default values, type inspection and JSON. */
#include <errno.h>

#include "template/functions/json.h"
#include "template/functions/sprig.h"

bool sprig_is_empty(struct any v)
{
    return !any_is_true(v);
}

static int charge_nested(const struct call *c, struct any v, int depth)
{
    enum { DEPTH_MAX = 100 }; /* any_deep_equal() looks no deeper */
    int r = call_steps(c, 1);
    if (r == 0 && depth > DEPTH_MAX)
        return call_fail(c, "the value is nested too deeply (the limit is %d levels)", DEPTH_MAX);
    for (size_t i = 0; r == 0 && any_kind(v) == ANY_LIST && i < v.list.n; i++)
        r = charge_nested(c, v.list.items[i], depth + 1);
    for (size_t i = 0; r == 0 && any_kind(v) == ANY_MAP && i < any_len(v); i++)
        r = charge_nested(c, v.map->entries[i].value, depth + 1);
    return r;
}

int sprig_charge_value(const struct call *c, struct any v)
{
    return charge_nested(c, v, 0);
}

static int fn_all(const struct call *c, struct any *ret)
{
    bool all = true;
    for (size_t i = 0; i < c->n; i++)
        all = all && !sprig_is_empty(c->args[i]);
    *ret = any_bool(all);
    return 0;
}

static int fn_any(const struct call *c, struct any *ret)
{
    bool one = false;
    for (size_t i = 0; i < c->n; i++)
        one = one || !sprig_is_empty(c->args[i]);
    *ret = any_bool(one);
    return 0;
}

static int fn_coalesce(const struct call *c, struct any *ret)
{
    *ret = any_nil();
    for (size_t i = 0; i < c->n; i++)
        if (!sprig_is_empty(c->args[i])) {
            *ret = c->args[i];
            break;
        }
    return 0;
}

static int fn_default(const struct call *c, struct any *ret)
{
    *ret = c->args[c->n > 1 && !sprig_is_empty(c->args[1])];
    return 0;
}

static int fn_empty(const struct call *c, struct any *ret)
{
    *ret = any_bool(sprig_is_empty(c->args[0]));
    return 0;
}

static int fn_fail(const struct call *c, struct any *ret)
{
    return call_fail(c, STR_FMT, STR_ARG(c->args[0].s));
}

static int fn_ternary(const struct call *c, struct any *ret)
{
    *ret = c->args[c->args[2].b ? 0 : 1];
    return 0;
}

/* ---- types ---- */

static int fn_deep_equal(const struct call *c, struct any *ret)
{
    int r = sprig_charge_value(c, c->args[0]);
    *ret = any_bool(r == 0 && any_deep_equal(c->args[0], c->args[1]));
    return r;
}

static int fn_kind_of(const struct call *c, struct any *ret)
{
    *ret = any_strz(any_kind_name(c->args[0]));
    return 0;
}

static int fn_kind_is(const struct call *c, struct any *ret)
{
    *ret = any_bool(str_eqz(c->args[0].s, any_kind_name(c->args[1])));
    return 0;
}

static int fn_type_of(const struct call *c, struct any *ret)
{
    *ret = any_strz(any_type_name(c->args[0]));
    return 0;
}

static int fn_type_is(const struct call *c, struct any *ret)
{
    *ret = any_bool(str_eqz(c->args[0].s, any_type_name(c->args[1])));
    return 0;
}

static int fn_type_is_like(const struct call *c, struct any *ret)
{
    const char *type = any_type_name(c->args[1]);
    *ret =
        any_bool(str_eqz(c->args[0].s, type) || (*type == '*' && str_eqz(c->args[0].s, type + 1)));
    return 0;
}

/* ---- JSON ---- */

/* The functions without "must" return an empty string on error. */
static int write_json(const struct call *c, unsigned form, bool must, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    const char *why = json_write(&b, c->args[0], form);
    if (why && must)
        return call_fail(c, "json: %s", why);
    buf_addz(&b, "");
    if (why)
        buf_reset(&b);
    return call_text(c, &b, ret);
}

static int fn_to_json(const struct call *c, struct any *ret)
{
    return write_json(c, JSON_ESCAPED, false, ret);
}

static int fn_to_pretty_json(const struct call *c, struct any *ret)
{
    return write_json(c, JSON_ESCAPED | JSON_PRETTY, false, ret);
}

static int fn_must_to_json(const struct call *c, struct any *ret)
{
    return write_json(c, JSON_ESCAPED, true, ret);
}

static int fn_must_to_pretty_json(const struct call *c, struct any *ret)
{
    return write_json(c, JSON_ESCAPED | JSON_PRETTY, true, ret);
}

static int fn_to_raw_json(const struct call *c, struct any *ret)
{
    return write_json(c, 0, true, ret);
}

static int fn_from_json(const struct call *c, struct any *ret)
{
    int r = json_read(c->arena, c->args[0].s, ret);
    if (r > 0)
        *ret = any_nil();
    return MIN(r, 0);
}

static int fn_must_from_json(const struct call *c, struct any *ret)
{
    int r = json_read(c->arena, c->args[0].s, ret);
    return r > 0 ? call_fail(c, "the text is not valid JSON") : r;
}

const struct function fn_sprig_value[] = {
    {"all", "v*", fn_all},
    {"any", "v*", fn_any},
    {"coalesce", "v*", fn_coalesce},
    {"deepEqual", "vv", fn_deep_equal},
    {"default", "vv*", fn_default},
    {"empty", "v", fn_empty},
    {"fail", "s", fn_fail},
    {"fromJson", "s", fn_from_json},
    {"kindIs", "sv", fn_kind_is},
    {"kindOf", "v", fn_kind_of},
    {"mustFromJson", "s", fn_must_from_json},
    {"mustToJson", "v", fn_must_to_json},
    {"mustToPrettyJson", "v", fn_must_to_pretty_json},
    {"mustToRawJson", "v", fn_to_raw_json},
    {"ternary", "vvb", fn_ternary},
    {"toJson", "v", fn_to_json},
    {"toPrettyJson", "v", fn_to_pretty_json},
    {"toRawJson", "v", fn_to_raw_json},
    {"typeIs", "sv", fn_type_is},
    {"typeIsLike", "sv", fn_type_is_like},
    {"typeOf", "v", fn_type_of},
    {0},
};
