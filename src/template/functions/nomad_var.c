// SPDX-License-Identifier: Apache-2.0
/* The template functions nomadVar, nomadVarExists, nomadVarList and nomadVarListSafe. nomadVar
 * returns a map of items; each item prints as its value and refers to its variable. */
#include <errno.h>

#include "template/response.h"

/* ---- types ---- */

static void path_text(struct buf *b, struct any v)
{
    buf_add_str(b, v.fields[1].s);
}

static const char *const meta_fields[] = {"Namespace",  "Path",       "CreateIndex", "ModifyIndex",
                                          "CreateTime", "ModifyTime", NULL};
static const struct any_type meta_type = {.name = "*dependency.NomadVarMeta",
                                          .kind = ANY_STRUCT,
                                          .pointer = true,
                                          .fields = meta_fields,
                                          .text = path_text};
static const struct any_type metas_type = {
    .name = "[]*dependency.NomadVarMeta", .kind = ANY_LIST, .elem = &meta_type};
static const char *const meta_from[] = {"s Namespace",   "s Path",       "u CreateIndex",
                                        "u ModifyIndex", "t CreateTime", "t ModifyTime"};
static const struct response_shape meta_shape = {&meta_type, meta_from};

/* The first fields are those of meta_fields. */
static const char *const variable_fields[] = {
    "Namespace", "Path", "CreateIndex", "ModifyIndex", "CreateTime", "ModifyTime", "Items", NULL};
enum { META_FIELDS = 6 };

static int fn_metadata(const struct call *c, struct any *ret)
{
    *ret = (struct any){.type = &meta_type, .fields = c->args[0].fields};
    return 0;
}

static const struct function variable_methods[] = {{"Metadata", "", fn_metadata}, {0}};
static const struct any_type variable_type = {.name = "*dependency.NomadVariable",
                                              .kind = ANY_STRUCT,
                                              .pointer = true,
                                              .fields = variable_fields,
                                              .methods = variable_methods};

/* An item has a hidden third field that refers to its variable. */
enum { ITEM_KEY, ITEM_VALUE, ITEM_PARENT, ITEM_FIELDS };
static const char *const item_fields[] = {"Key", "Value", NULL};

static void item_text(struct buf *b, struct any v)
{
    buf_add_str(b, v.fields[ITEM_VALUE].s);
}

static int fn_item_parent(const struct call *c, struct any *ret)
{
    *ret = c->args[0].fields[ITEM_PARENT];
    if (streq(c->name, "Metadata") && ret->fields)
        ret->type = &meta_type;
    return 0;
}

static const struct function item_methods[] = {
    {"Metadata", "", fn_item_parent}, {"Parent", "", fn_item_parent}, {0}};
static const struct any no_item[ITEM_FIELDS] = {[ITEM_KEY] = {.type = &any_type_string},
                                                [ITEM_VALUE] = {.type = &any_type_string},
                                                [ITEM_PARENT] = {.type = &any_type_pointer}};
static const struct any_type item_type = {.name = "dependency.NomadVarItem",
                                          .kind = ANY_STRUCT,
                                          .fields = item_fields,
                                          .methods = item_methods,
                                          .text = item_text,
                                          .zero = no_item,
                                          .json_is_text = true,
                                          .yaml_is_fields = true};

static const char *const tuple_fields[] = {"K", "V", NULL};
static const struct any_type tuple_type = {
    .name = "struct { K string; V string }", .kind = ANY_STRUCT, .fields = tuple_fields};
static const struct any_type tuples_type = {
    .name = "[]struct { K string; V string }", .kind = ANY_LIST, .elem = &tuple_type};

/* ---- methods of the items ---- */

/* Implements Keys and Values. The map is already sorted. */
static int fn_texts(const struct call *c, struct any *ret)
{
    size_t n = any_len(c->args[0]);
    struct any *items = arena_array(c->arena, struct any, n + 1);
    int which = *c->name == 'K' ? ITEM_KEY : ITEM_VALUE;
    for (size_t i = 0; items && i < n; i++)
        items[i] = c->args[0].map->entries[i].value.fields[which];
    *ret = any_list_of(&any_type_strings, items, n);
    return items ? 0 : -ENOMEM;
}

static int fn_tuples(const struct call *c, struct any *ret)
{
    size_t n = any_len(c->args[0]);
    struct any *items = arena_array(c->arena, struct any, n + 1);
    for (size_t i = 0; items && i < n; i++)
        items[i] =
            (struct any){.type = &tuple_type, .fields = c->args[0].map->entries[i].value.fields};
    *ret = any_list_of(&tuples_type, items, n);
    return items ? 0 : -ENOMEM;
}

static int fn_items_map(const struct call *c, struct any *ret)
{
    size_t n = any_len(c->args[0]);
    *ret = n ? any_map_new(c->arena, &any_type_map) : (struct any){.type = &any_type_map};
    int r = ret->type ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < n; i++) {
        const struct any *item = c->args[0].map->entries[i].value.fields;
        r = any_set(c->arena, *ret, item[ITEM_KEY], item[ITEM_VALUE]);
    }
    return r;
}

/* Implements Metadata and Parent, which are the same for all items. */
static int fn_items_parent(const struct call *c, struct any *ret)
{
    *ret = (struct any){.type = &any_type_pointer};
    if (!any_len(c->args[0]))
        return 0;
    struct call item = *c;
    item.args = &c->args[0].map->entries[0].value;
    return fn_item_parent(&item, ret);
}

static const struct function items_methods[] = {{"ItemsMap", "", fn_items_map},
                                                {"Keys", "", fn_texts},
                                                {"Metadata", "", fn_items_parent},
                                                {"Parent", "", fn_items_parent},
                                                {"Tuples", "", fn_tuples},
                                                {"Values", "", fn_texts},
                                                {0}};
static const struct any_type items_type = {.name = "dependency.NomadVarItems",
                                           .kind = ANY_MAP,
                                           .key = &any_type_string,
                                           .elem = &item_type,
                                           .methods = items_methods};

/* ---- responses ---- */

static int add_item(struct arena *a, struct any items, struct any parent, const struct val_entry *e)
{
    struct any *fields = arena_array(a, struct any, ITEM_FIELDS);
    if (!fields)
        return -ENOMEM;
    fields[ITEM_KEY] = any_str(e->key);
    fields[ITEM_VALUE] = any_str(e->value.type == VAL_STR ? e->value.s : str_of(""));
    fields[ITEM_PARENT] = parent;
    return any_set(a, items, fields[ITEM_KEY], (struct any){.type = &item_type, .fields = fields});
}

static int items_of(struct arena *a, struct val v, struct any *ret)
{
    const struct val *from = val_get(v, str_of("Items"));
    struct any meta, *fields = arena_array(a, struct any, META_FIELDS + 1);
    *ret = any_map_new(a, &items_type);
    int r = fields && ret->type ? response_struct(a, &meta_shape, v, &meta) : -ENOMEM;
    if (r < 0)
        return r;
    memcpy(fields, meta.fields, META_FIELDS * sizeof(*fields));
    fields[META_FIELDS] = *ret;
    struct any parent = {.type = &variable_type, .fields = fields};
    for (size_t i = 0; r == 0 && from && from->type == VAL_MAP && i < from->map.n; i++)
        r = add_item(a, *ret, parent, &from->map.entries[i]);
    return r;
}

/* "/nomad/jobs/api/ " is "nomad/jobs/api". */
static struct str path_of(struct str s)
{
    return response_trim(response_trim(s, ' '), '/');
}

static int fn_nomad_var(const struct call *c, struct any *ret)
{
    struct str path = path_of(c->args[0].s);
    struct val v;
    bool exists = streq(c->name, "nomadVarExists");
    *ret = exists ? any_bool(false) : (struct any){.type = &items_type};
    if (!path.n)
        return 0;
    int r = call_lookup(c, "nomadVar", &path, 1, &v);
    if (r <= 0)
        return r;
    if (exists) {
        *ret = any_bool(v.type == VAL_MAP);
        return 0;
    }
    /* The template waits until the variable exists. */
    return v.type == VAL_MAP ? items_of(c->arena, v, ret) : call_wait(c, "nomadVar", &path, 1);
}

static int fn_nomad_var_list(const struct call *c, struct any *ret)
{
    struct str prefix = c->n ? c->args[0].s : str_of("");
    struct val v;
    *ret = any_list_of(&metas_type, NULL, 0);
    if (c->n > 1)
        return call_fail(c,
                         "nomadVarList takes either a single \"prefix\" parameter or none for all "
                         "available variables");
    if (prefix.n && *prefix.p == '/')
        prefix = str_n(prefix.p + 1, prefix.n - 1);
    int r = call_lookup(c, "nomadVarList", &prefix, prefix.n > 0, &v);
    if (r == 1)
        r = response_list(c->arena, &meta_shape, &metas_type, v, ret);
    if (r == 0 && !ret->list.n && streq(c->name, "nomadVarListSafe"))
        return call_wait(c, "nomadVarList", &prefix, prefix.n > 0);
    return r;
}

const struct function fn_nomad_variables[] = {{"nomadVar", "s", fn_nomad_var},
                                              {"nomadVarExists", "s", fn_nomad_var},
                                              {"nomadVarList", "s*", fn_nomad_var_list},
                                              {"nomadVarListSafe", "s*", fn_nomad_var_list},
                                              {0}};
