// SPDX-License-Identifier: Apache-2.0
#include <errno.h>
#include <math.h>

#include "template/value.h"

enum { DEPTH_MAX = 100 };

#define BASIC(id, go, kind_) const struct any_type any_type_##id = {.name = (go), .kind = (kind_)}
BASIC(bool, "bool", ANY_BOOL);
BASIC(int, "int", ANY_INT);
BASIC(int8, "int8", ANY_INT8);
BASIC(int16, "int16", ANY_INT16);
BASIC(int32, "int32", ANY_INT32);
BASIC(int64, "int64", ANY_INT64);
BASIC(uint, "uint", ANY_UINT);
BASIC(uint8, "uint8", ANY_UINT8);
BASIC(uint16, "uint16", ANY_UINT16);
BASIC(uint32, "uint32", ANY_UINT32);
BASIC(uint64, "uint64", ANY_UINT64);
BASIC(float32, "float32", ANY_FLOAT32);
BASIC(float64, "float64", ANY_FLOAT64);
BASIC(string, "string", ANY_STRING);
BASIC(list, "[]interface {}", ANY_LIST);
BASIC(pointer, "*interface {}", ANY_NIL);

#define LIST(id, go, of)                                                                           \
    const struct any_type any_type_##id = {.name = (go), .kind = ANY_LIST, .elem = (of)}
LIST(strings, "[]string", &any_type_string);
LIST(ints, "[]int", &any_type_int);
LIST(bytes, "[]uint8", &any_type_uint8);

#define MAP(id, go, key_, of)                                                                      \
    const struct any_type any_type_##id = {                                                        \
        .name = (go), .kind = ANY_MAP, .key = (key_), .elem = (of)}
MAP(map, "map[string]interface {}", &any_type_string, NULL);
MAP(texts, "map[string]string", &any_type_string, &any_type_string);
MAP(any_map, "map[interface {}]interface {}", NULL, NULL);

/* ---- building ---- */

struct any any_list_of(const struct any_type *type, const struct any *items, size_t n)
{
    static const struct any none = {0};
    struct any v = {.type = type};
    v.list.items = items ? items : &none;
    v.list.n = n;
    return v;
}

struct any any_strings_of(struct arena *a, const struct str *s, size_t n)
{
    struct any *items = arena_array(a, struct any, n + 1);
    for (size_t i = 0; items && i < n; i++)
        items[i] = any_str(s[i]);
    return items ? any_list_of(&any_type_strings, items, n) : any_nil();
}

struct any any_map_new(struct arena *a, const struct any_type *type)
{
    struct any v = {.type = type};
    v.map = arena_new_of(a, struct any_map);
    return v.map ? v : any_nil();
}

/* ---- order ---- */

static int compare_numbers(struct any a, struct any b)
{
    if (any_is_int(a))
        return (a.i > b.i) - (a.i < b.i);
    if (any_is_uint(a))
        return (a.u > b.u) - (a.u < b.u);
    if (isnan(a.d) || isnan(b.d))
        return !!isnan(b.d) - !!isnan(a.d);
    return (a.d > b.d) - (a.d < b.d);
}

int any_compare(struct any a, struct any b)
{
    enum any_kind x = any_kind(a), y = any_kind(b);
    if (x != y)
        return (x > y) - (x < y);
    if (x >= ANY_INT && x <= ANY_FLOAT64)
        return compare_numbers(a, b);
    if (x == ANY_STRING)
        return str_cmp(a.s, b.s);
    if (x == ANY_BOOL)
        return a.b - b.b;
    if (x == ANY_TIME)
        return a.time->s != b.time->s ? (a.time->s > b.time->s) - (a.time->s < b.time->s)
                                      : a.time->ns - b.time->ns;
    return 0;
}

static bool same_time(const struct any_time *a, const struct any_time *b)
{
    return a->s == b->s && a->ns == b->ns && a->offset == b->offset && streq(a->zone, b->zone);
}

static bool deep_equal(struct any a, struct any b, int depth);

static bool same_list(struct any a, struct any b, int depth)
{
    if (a.list.n != b.list.n || !a.list.items != !b.list.items)
        return false;
    for (size_t i = 0; i < a.list.n; i++)
        if (!deep_equal(a.list.items[i], b.list.items[i], depth))
            return false;
    return true;
}

static bool same_map(const struct any_map *a, const struct any_map *b, int depth)
{
    if (a == b)
        return true;
    if (!a || !b || a->n != b->n)
        return false;
    for (size_t i = 0; i < a->n; i++)
        if (!deep_equal(a->entries[i].key, b->entries[i].key, depth) ||
            !deep_equal(a->entries[i].value, b->entries[i].value, depth))
            return false;
    return true;
}

static size_t n_fields(struct any v)
{
    size_t n = 0;
    while (v.type->fields && v.type->fields[n])
        n++;
    return n;
}

static bool deep_equal(struct any a, struct any b, int depth)
{
    if (any_kind(a) == ANY_NIL || any_kind(b) == ANY_NIL)
        return any_kind(a) == any_kind(b);
    if (a.type != b.type || depth > DEPTH_MAX)
        return false;
    switch (a.type->kind) {
    case ANY_LIST:
        return same_list(a, b, depth + 1);
    case ANY_MAP:
        return same_map(a.map, b.map, depth + 1);
    case ANY_TIME:
        return same_time(a.time, b.time);
    case ANY_STRUCT:
        for (size_t i = 0, n = n_fields(a); i < n; i++)
            if (!deep_equal(a.fields[i], b.fields[i], depth + 1))
                return false;
        return true;
    case ANY_FLOAT32:
    case ANY_FLOAT64:
        return a.d == b.d;
    default:
        return any_compare(a, b) == 0;
    }
}

bool any_deep_equal(struct any a, struct any b)
{
    return deep_equal(a, b, 0);
}

/* ---- maps ---- */

/* Returns the index at which the key is, or would be inserted. */
static size_t find_slot(const struct any_map *m, struct any key, bool *ret_found)
{
    size_t from = 0, to = m->n;
    *ret_found = false;
    if (to && any_compare(m->entries[to - 1].key, key) < 0)
        return to;
    while (from < to) {
        size_t mid = from + (to - from) / 2;
        int c = any_compare(m->entries[mid].key, key);
        if (c == 0) {
            *ret_found = true;
            return mid;
        }
        *(c < 0 ? &from : &to) = c < 0 ? mid + 1 : mid;
    }
    return from;
}

const struct any *any_get(struct any map, struct any key)
{
    bool found = false;
    if (any_kind(map) != ANY_MAP || !map.map)
        return NULL;
    size_t at = find_slot(map.map, key, &found);
    return found ? &map.map->entries[at].value : NULL;
}

const struct any *any_getz(struct any map, const char *key)
{
    return any_get(map, any_strz(key));
}

int any_set(struct arena *a, struct any map, struct any key, struct any value)
{
    struct any_map *m = any_kind(map) == ANY_MAP ? map.map : NULL;
    bool found;
    if (!m)
        return -EINVAL;
    size_t at = find_slot(m, key, &found);
    if (found) {
        m->entries[at].value = value;
        return 0;
    }
    if (m->n == m->cap) {
        size_t cap = MAX(m->cap * 2, (size_t)4), size = sizeof(*m->entries);
        struct any_entry *more = arena_extend(a, m->entries, m->cap * size, cap * size);
        if (!more)
            return -ENOMEM;
        m->entries = more;
        m->cap = cap;
    }
    memmove(m->entries + at + 1, m->entries + at, (m->n++ - at) * sizeof(*m->entries));
    m->entries[at] = (struct any_entry){key, value};
    return 0;
}

int any_setz(struct arena *a, struct any map, const char *key, struct any value)
{
    return any_set(a, map, any_strz(key), value);
}

void any_unset(struct any map, struct any key)
{
    bool found = false;
    size_t at = any_kind(map) == ANY_MAP && map.map ? find_slot(map.map, key, &found) : 0;
    if (found) {
        struct any_entry *e = map.map->entries + at;
        memmove(e, e + 1, (--map.map->n - at) * sizeof(*e));
    }
}

const struct any *any_field(struct any v, const char *name)
{
    if (any_kind(v) != ANY_STRUCT)
        return any_getz(v, name);
    for (size_t i = 0; v.type->fields && v.type->fields[i]; i++)
        if (streq(v.type->fields[i], name))
            return v.fields + i;
    return NULL;
}

/* ---- inspection ---- */

struct any any_zero(const struct any_type *type)
{
    struct any v = {.type = type};
    if (type && type->kind == ANY_STRUCT) {
        v.fields = type->zero;
        v.type = type->zero ? type : &any_type_pointer;
    }
    return v;
}

size_t any_len(struct any v)
{
    switch (any_kind(v)) {
    case ANY_STRING:
        return v.s.n;
    case ANY_LIST:
        return v.list.n;
    case ANY_MAP:
        return v.map ? v.map->n : 0;
    default:
        return 0;
    }
}

bool any_is_true(struct any v)
{
    switch (any_kind(v)) {
    case ANY_NIL:
        return false;
    case ANY_BOOL:
        return v.b;
    case ANY_STRING:
    case ANY_LIST:
    case ANY_MAP:
        return any_len(v) > 0;
    case ANY_STRUCT:
    case ANY_TIME:
        return true;
    default:
        return any_is_float(v) ? v.d != 0 : v.u != 0;
    }
}

const char *any_type_name(struct any v)
{
    return any_kind(v) == ANY_NIL ? "<nil>" : v.type->name;
}

const char *any_kind_name(struct any v)
{
    static const char *const names[] = {
        [ANY_NIL] = "invalid",     [ANY_BOOL] = "bool",       [ANY_INT] = "int",
        [ANY_INT8] = "int8",       [ANY_INT16] = "int16",     [ANY_INT32] = "int32",
        [ANY_INT64] = "int64",     [ANY_UINT] = "uint",       [ANY_UINT8] = "uint8",
        [ANY_UINT16] = "uint16",   [ANY_UINT32] = "uint32",   [ANY_UINT64] = "uint64",
        [ANY_FLOAT32] = "float32", [ANY_FLOAT64] = "float64", [ANY_STRING] = "string",
        [ANY_LIST] = "slice",      [ANY_MAP] = "map",         [ANY_STRUCT] = "struct",
        [ANY_TIME] = "struct",
    };
    return v.type && v.type->pointer ? "ptr" : names[any_kind(v)];
}

int any_compare_texts(const void *a, const void *b)
{
    return str_cmp(((const struct any *)a)->s, ((const struct any *)b)->s);
}
