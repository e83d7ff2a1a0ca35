// SPDX-License-Identifier: Apache-2.0
/* The spew_* template functions, which dump values with their types for debugging. */
#include "template/format.h"
#include "template/function.h"

static void dump_value(struct buf *b, struct any v, int depth);

static void dump_items(struct buf *b, struct any v, int depth)
{
    for (size_t i = 0; i < any_len(v); i++) {
        buf_printf(b, "%*s", depth, "");
        if (any_kind(v) == ANY_MAP) {
            dump_value(b, v.map->entries[i].key, depth);
            buf_addz(b, ": ");
        }
        dump_value(b, any_kind(v) == ANY_MAP ? v.map->entries[i].value : v.list.items[i], depth);
        buf_addz(b, i + 1 < any_len(v) ? ",\n" : "\n");
    }
}

static void dump_value(struct buf *b, struct any v, int depth)
{
    enum { DEPTH_MAX = 50 };
    if (b->n > FORMAT_MAX)
        return;
    if (any_kind(v) == ANY_NIL) {
        buf_addz(b, "(interface {}) <nil>");
        return;
    }
    buf_printf(b, "(%s) ", v.type->name);
    if (any_is_text(v)) {
        if (v.s.n)
            buf_printf(b, "(len=%zu) ", v.s.n);
        quote_add(b, v.s, '"', false);
    } else if (any_kind(v) == ANY_LIST || any_kind(v) == ANY_MAP) {
        if (any_len(v))
            buf_printf(b, "(len=%zu", any_len(v));
        if (any_kind(v) == ANY_LIST && v.list.n)
            buf_printf(b, " cap=%zu", v.list.n);
        buf_addz(b, any_len(v) ? ") {\n" : "{\n");
        if (depth < DEPTH_MAX)
            dump_items(b, v, depth + 1);
        else if (any_len(v))
            buf_printf(b, "%*s<nested too deeply>\n", depth + 1, "");
        buf_printf(b, "%*s}", depth, "");
    } else {
        any_print(b, v);
    }
}

static int fn_spew_sdump(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    for (size_t i = 0; i < c->n; i++) {
        dump_value(&b, c->args[i], 0);
        buf_addc(&b, '\n');
    }
    return call_text(c, &b, ret);
}

static int fn_spew_sprintf(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    any_printf(&b, c->args[0].s, c->args + 1, c->n - 1);
    return call_text(c, &b, ret);
}

/* In Nomad, spew_dump and spew_printf write to the agent's stdout. Here they do nothing. */
static int fn_nothing(const struct call *c, struct any *ret)
{
    *ret = any_strz("");
    return 0;
}

const struct function fn_spew[] = {
    {"spew_dump", "v*", fn_nothing},
    {"spew_printf", "sv*", fn_nothing},
    {"spew_sdump", "v*", fn_spew_sdump},
    {"spew_sprintf", "sv*", fn_spew_sprintf},
    {0},
};
