// SPDX-License-Identifier: Apache-2.0
/* The template function scratch: a key-value store that lasts for one rendering. */
#include <errno.h>

#include "template/function.h"

/* Returns the store's map, which is a hidden field of the receiver. */
static struct any scratch_map(const struct call *c)
{
    return c->args[0].fields[0];
}

static int fn_get(const struct call *c, struct any *ret)
{
    const struct any *v = any_get(scratch_map(c), c->args[1]);
    *ret = v ? *v : any_nil();
    return 0;
}

static int fn_key(const struct call *c, struct any *ret)
{
    *ret = any_bool(any_get(scratch_map(c), c->args[1]) != NULL);
    return 0;
}

static int fn_set(const struct call *c, struct any *ret)
{
    *ret = any_strz("");
    return any_set(c->arena, scratch_map(c), c->args[1], c->args[2]);
}

static int fn_set_x(const struct call *c, struct any *ret)
{
    *ret = any_strz("");
    return any_get(scratch_map(c), c->args[1]) ? 0 : fn_set(c, ret);
}

static int map_set(const struct call *c, bool replace, struct any *ret)
{
    const struct any *old = any_get(scratch_map(c), c->args[1]);
    struct any m = old ? *old : any_map_new(c->arena, &any_type_map);
    *ret = any_strz("");
    if (!old && !m.type)
        return -ENOMEM;
    if (m.type != &any_type_map)
        return call_fail(c, "\"" STR_FMT "\" is not a map", STR_ARG(c->args[1].s));
    int r = old ? 0 : any_set(c->arena, scratch_map(c), c->args[1], m);
    if (r == 0 && (replace || !any_get(m, c->args[2])))
        r = any_set(c->arena, m, c->args[2], c->args[3]);
    return r;
}

static int fn_map_set(const struct call *c, struct any *ret)
{
    return map_set(c, true, ret);
}

static int fn_map_set_x(const struct call *c, struct any *ret)
{
    return map_set(c, false, ret);
}

static int fn_map_values(const struct call *c, struct any *ret)
{
    const struct any *m = any_get(scratch_map(c), c->args[1]);
    size_t n = m && m->type == &any_type_map ? any_len(*m) : 0;
    struct any *items = arena_array(c->arena, struct any, n + 1);
    for (size_t i = 0; items && i < n; i++)
        items[i] = m->map->entries[i].value;
    *ret = any_list_of(&any_type_list, items, n);
    if (!m || m->type != &any_type_map)
        ret->list.items = NULL;
    return items ? 0 : -ENOMEM;
}

static const struct function methods[] = {
    {"Get", "s", fn_get},
    {"Key", "s", fn_key},
    {"MapSet", "ssv", fn_map_set},
    {"MapSetX", "ssv", fn_map_set_x},
    {"MapValues", "s", fn_map_values},
    {"Set", "sv", fn_set},
    {"SetX", "sv", fn_set_x},
    {0},
};
static const struct any_type type = {
    .name = "*template.Scratch", .kind = ANY_STRUCT, .pointer = true, .methods = methods};

static int fn_scratch_(const struct call *c, struct any *ret)
{
    struct any *kept = call_scratch(c);
    if (!kept->type) {
        struct any *map = arena_new_of(c->arena, struct any);
        if (!map || !(*map = any_map_new(c->arena, &any_type_map)).type)
            return -ENOMEM;
        *kept = (struct any){.type = &type, .fields = map};
    }
    *ret = *kept;
    return 0;
}

const struct function fn_scratch[] = {{"scratch", "", fn_scratch_}, {0}};
