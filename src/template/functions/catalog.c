// SPDX-License-Identifier: Apache-2.0
/* The template functions that group Consul keys and services: byKey, byMeta, byPort, byTag, explode
 * and explodeMap. */
#include <errno.h>
#include <stdio.h>

#include "template/functions/number.h"
#include "template/functions/text.h"

static const struct any_type pairs_of_key = {.name = "map[string]*dependency.KeyPair",
                                             .kind = ANY_MAP,
                                             .key = &any_type_string,
                                             .elem = &any_type_pointer},
                             pairs_of_top = {.name = "map[string]map[string]*dependency.KeyPair",
                                             .kind = ANY_MAP,
                                             .key = &any_type_string,
                                             .elem = &pairs_of_key},
                             by_text = {.name = "map[string][]interface {}",
                                        .kind = ANY_MAP,
                                        .key = &any_type_string,
                                        .elem = &any_type_list},
                             by_number = {.name = "map[int][]interface {}",
                                          .kind = ANY_MAP,
                                          .key = &any_type_int,
                                          .elem = &any_type_list},
                             by_meta = {.name = "map[string][]*dependency.HealthService",
                                        .kind = ANY_MAP,
                                        .key = &any_type_string};

/* Checks that `v` is nil or a list of structs that have `field`, and is of `type` unless that is
 * NULL. */
static int check_list(const struct call *c, struct any v, const char *type, const char *field)
{
    bool fine = any_kind(v) == ANY_NIL || any_kind(v) == ANY_LIST;
    if (fine && type && v.type && !streq(v.type->name, type))
        fine = false;
    for (size_t i = 0; fine && v.type && i < v.list.n; i++)
        fine = any_kind(v.list.items[i]) == ANY_STRUCT && any_field(v.list.items[i], field);
    return fine ? 0 : call_fail(c, "%s: wrong argument type %s", c->name, any_type_name(v));
}

static size_t list_length(struct any v)
{
    return any_kind(v) == ANY_LIST ? v.list.n : 0;
}

static struct str text_field(struct any v, const char *name)
{
    const struct any *f = any_field(v, name);
    return f && any_is_text(*f) ? f->s : str_of("");
}

/* Appends to the list at `key` in place, which is safe because it is not shared yet. */
static int append_to_group(const struct call *c, struct any map, const struct any_type *type,
                           struct any key, struct any item)
{
    const struct any *old = any_get(map, key);
    struct any list = old ? *old : any_list_of(type, NULL, 0);
    size_t n = list.list.n, size = sizeof(item);
    struct any *items = (struct any *)(uintptr_t)list.list.items;
    if ((n & (n - 1)) == 0) /* The capacity is a power of two. */
        items = arena_extend(c->arena, n ? items : NULL, n * size, MAX(n * 2, (size_t)1) * size);
    if (!items)
        return -ENOMEM;
    items[n] = item;
    return any_set(c->arena, map, key, any_list_of(type, items, n + 1));
}

/* ---- keys ---- */

/* Copies a pair and replaces its Key. */
static int copy_with_key(const struct call *c, struct any pair, struct str key, struct any *ret)
{
    size_t n = 0;
    while (pair.type->fields[n])
        n++;
    struct any *fields = arena_memdup(c->arena, pair.fields, n * sizeof(*fields));
    for (size_t i = 0; fields && i < n; i++)
        if (streq(pair.type->fields[i], "Key"))
            fields[i] = any_str(key);
    *ret = (struct any){.type = pair.type, .fields = fields};
    return fields ? 0 : -ENOMEM;
}

static int fn_by_key(const struct call *c, struct any *ret)
{
    int r = check_list(c, c->args[0], "[]*dependency.KeyPair", "Key");
    *ret = any_map_new(c->arena, &pairs_of_top);
    for (size_t i = 0; r == 0 && i < list_length(c->args[0]); i++) {
        struct any pair = c->args[0].list.items[i], sub;
        struct str key = text_field(pair, "Key");
        size_t slash = text_find(key, str_of("/"), 0);
        if (slash == SIZE_MAX || slash + 1 == key.n)
            continue;
        struct str top = str_n(key.p, slash), rest = str_n(key.p + slash + 1, key.n - slash - 1);
        const struct any *old = any_get(*ret, any_str(top));
        sub = old ? *old : any_map_new(c->arena, &pairs_of_key);
        r = !sub.type ? -ENOMEM : old ? 0 : any_set(c->arena, *ret, any_str(top), sub);
        if (r == 0 && (r = copy_with_key(c, pair, rest, &pair)) == 0)
            r = any_set(c->arena, sub, any_str(rest), pair);
    }
    return !ret->type ? -ENOMEM : r;
}

/* Sets m.a.b.c for "a/b/c". */
static int put_deep(const struct call *c, struct any m, struct str key, struct any value)
{
    struct str whole = key;
    for (size_t slash; (slash = text_find(key, str_of("/"), 0)) != SIZE_MAX;) {
        struct any top = any_str(str_n(key.p, slash));
        const struct any *old = any_get(m, top);
        struct any sub = old ? *old : any_map_new(c->arena, &any_type_map);
        if (!sub.type)
            return -ENOMEM;
        if (sub.type != &any_type_map)
            return call_fail(c,
                             "%s: not a map: \"" STR_FMT "\": \"" STR_FMT "\" already has a value",
                             c->name, STR_ARG(whole), STR_ARG(top.s));
        int r = old ? 0 : any_set(c->arena, m, top, sub);
        if (r < 0)
            return r;
        m = sub;
        key = str_n(key.p + slash + 1, key.n - slash - 1);
    }
    return key.n ? any_set(c->arena, m, any_str(key), value) : 0;
}

static int fn_explode(const struct call *c, struct any *ret)
{
    int r = check_list(c, c->args[0], "[]*dependency.KeyPair", "Key");
    *ret = any_map_new(c->arena, &any_type_map);
    for (size_t i = 0; ret->type && r == 0 && i < list_length(c->args[0]); i++) {
        struct any pair = c->args[0].list.items[i];
        r = put_deep(c, *ret, text_field(pair, "Key"), any_str(text_field(pair, "Value")));
    }
    return !ret->type ? -ENOMEM : r;
}

static int fn_explode_map(const struct call *c, struct any *ret)
{
    const struct any_map *m = c->args[0].map;
    int r = 0;
    *ret = any_map_new(c->arena, &any_type_map);
    for (size_t i = 0; ret->type && r == 0 && m && i < m->n; i++)
        r = put_deep(c, *ret, m->entries[i].key.s, m->entries[i].value);
    return !ret->type ? -ENOMEM : r;
}

/* ---- services ---- */

static int fn_by_port(const struct call *c, struct any *ret)
{
    struct any list = c->args[0];
    bool catalog = list.type && streq(list.type->name, "[]*dependency.CatalogService");
    const char *field = catalog ? "ServicePort" : "Port";
    int r = check_list(c, list, NULL, field);
    *ret = any_map_new(c->arena, &by_number);
    for (size_t i = 0; ret->type && r == 0 && i < list_length(list); i++)
        r = append_to_group(c, *ret, &any_type_list,
                            any_int(any_to_int(*any_field(list.list.items[i], field))),
                            list.list.items[i]);
    return !ret->type ? -ENOMEM : r;
}

static int fn_by_tag(const struct call *c, struct any *ret)
{
    struct any list = c->args[0];
    bool catalog = list.type && streq(list.type->name, "[]*dependency.CatalogService");
    const char *field = catalog ? "ServiceTags" : "Tags";
    int r = check_list(c, list, NULL, field);
    *ret = any_map_new(c->arena, &by_text);
    for (size_t i = 0; ret->type && r == 0 && i < list_length(list); i++) {
        struct any tags = *any_field(list.list.items[i], field);
        for (size_t k = 0; r == 0 && k < list_length(tags); k++)
            r = append_to_group(c, *ret, &any_type_list, tags.list.items[k], list.list.items[i]);
    }
    return !ret->type ? -ENOMEM : r;
}

/* Appends one part of a service's group key: a ServiceMeta value, padded to five digits with
 * "|int". */
static int add_meta(const struct call *c, struct any service, struct str meta, struct buf *b)
{
    struct str name = text_trim_suffix(meta, str_of("|int")), value = {0};
    const struct any *metas = any_field(service, "ServiceMeta");
    const struct any *found = metas ? any_get(*metas, any_str(name)) : NULL;
    cleanup_buf struct buf none = {0};
    int64_t i = 0;
    if (found && any_is_text(*found))
        value = found->s;
    if (name.n < meta.n) {
        if (value.n && !number_from(value, 10, &i))
            return call_fail(c, "cannot parse " STR_FMT " as number", STR_ARG(value));
        buf_printf(&none, "%05lld", (long long)i);
        value = buf_str(&none);
    } else if (!value.n) {
        buf_printf(&none, "_no_" STR_FMT "_", STR_ARG(name));
        value = buf_str(&none);
    }
    while (value.n) {
        uint32_t ch = utf8_next(&value);
        bool fine = ch < 0x80 && (rune_is_letter(ch) || (ch >= '0' && ch <= '9') || ch == '-');
        buf_addc(b, fine ? (char)ch : '_');
    }
    return none.failed ? -ENOMEM : 0;
}

static int fn_by_meta(const struct call *c, struct any *ret)
{
    struct any list = c->args[1], metas, key;
    const struct any_type *type = list.type ? list.type : &any_type_list;
    int r = check_list(c, list, list.type ? "[]*dependency.HealthService" : NULL, "ServiceMeta");
    if (r == 0)
        r = text_split(c, c->args[0].s, str_of(","), -1, &metas);
    *ret = any_map_new(c->arena, &by_meta);
    for (size_t i = 0; ret->type && r == 0 && i < list_length(list); i++) {
        cleanup_buf struct buf b = {0};
        for (size_t k = 0; r == 0 && k < metas.list.n; k++) {
            buf_addz(&b, k ? "_" : "");
            r = add_meta(c, list.list.items[i], metas.list.items[k].s, &b);
        }
        if (r == 0 && (r = call_text(c, &b, &key)) == 0)
            r = append_to_group(c, *ret, type, key, list.list.items[i]);
    }
    return !ret->type ? -ENOMEM : r;
}

const struct function fn_catalog[] = {
    {"byKey", "v", fn_by_key},
    {"byMeta", "sv", fn_by_meta},
    {"byPort", "v", fn_by_port},
    {"byTag", "v", fn_by_tag},
    {"explode", "v", fn_explode},
    {"explodeMap", "M", fn_explode_map},
    {0},
};
