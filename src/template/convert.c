// SPDX-License-Identifier: Apache-2.0
/* Converts between template values (struct any) and the rest of the program's (struct val). */
#include <errno.h>

#include "base/number.h"
#include "template/value.h"

enum { DEPTH_MAX = 100 };

/* ---- from struct val ---- */

static int list_in(struct arena *a, struct val v, enum any_numbers how, struct any *ret)
{
    struct any *items = arena_array(a, struct any, v.list.n + 1);
    int r = items ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < v.list.n; i++)
        r = any_from_val(a, v.list.items[i], how, &items[i]);
    *ret = any_list_of(&any_type_list, items, v.list.n);
    return r;
}

static int map_in(struct arena *a, struct val v, enum any_numbers how, struct any *ret)
{
    *ret = any_map_new(a, &any_type_map);
    struct any_entry *entries = arena_array(a, struct any_entry, v.map.n + 1);
    if (!ret->type || !entries)
        return -ENOMEM;
    for (size_t i = 0; i < v.map.n; i++) {
        int r = any_from_val(a, v.map.entries[i].value, how, &entries[i].value);
        if (r < 0)
            return r;
        entries[i].key = any_str(v.map.entries[i].key);
    }
    *ret->map = (struct any_map){.entries = entries, .n = v.map.n, .cap = v.map.n + 1};
    return 0;
}

int any_from_val(struct arena *a, struct val v, enum any_numbers how, struct any *ret)
{
    switch (v.type) {
    case VAL_BOOL:
        *ret = any_bool(v.b);
        return 0;
    case VAL_INT:
        *ret = how == ANY_ALL_FLOATS ? any_float((double)v.i) : any_int(v.i);
        return 0;
    case VAL_NUM:
        *ret = any_float(v.d);
        return 0;
    case VAL_STR:
        *ret = any_str(v.s);
        return 0;
    case VAL_LIST:
        return list_in(a, v, how, ret);
    case VAL_MAP:
        return map_in(a, v, how, ret);
    default:
        *ret = how == ANY_ALL_FLOATS ? any_nil() : (struct any){.type = &any_type_pointer};
        return 0;
    }
}

/* ---- to struct val ---- */

static int value_out(struct arena *a, struct any v, int depth, struct val *ret);

static int text_out(struct arena *a, struct str s, struct val *ret)
{
    char *z = arena_strndup(a, nonull(s.p), s.n);
    *ret = val_str(str_n(z, s.n));
    return z ? 0 : -ENOMEM;
}

static int list_out(struct arena *a, struct any v, int depth, struct val *ret)
{
    struct val *items = arena_array(a, struct val, v.list.n + 1);
    int r = items ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < v.list.n; i++)
        r = value_out(a, v.list.items[i], depth, &items[i]);
    ret->type = VAL_LIST;
    ret->list.items = items;
    ret->list.n = v.list.n;
    return r;
}

static int key_out(struct arena *a, struct any key, struct str *ret)
{
    cleanup_buf struct buf b = {0};
    struct val text;
    any_print(&b, key);
    int r = b.failed ? -ENOMEM : text_out(a, buf_str(&b), &text);
    if (r == 0)
        *ret = text.s;
    return r;
}

static int map_out(struct arena *a, struct any v, int depth, struct val *ret)
{
    size_t n = any_len(v);
    struct val_entry *entries = arena_array(a, struct val_entry, n + 1);
    int r = entries ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < n; i++) {
        r = key_out(a, v.map->entries[i].key, &entries[i].key);
        if (r == 0)
            r = value_out(a, v.map->entries[i].value, depth, &entries[i].value);
    }
    if (r == 0)
        *ret = val_map_of(entries, n);
    return r;
}

static int struct_out(struct arena *a, struct any v, int depth, struct val *ret)
{
    size_t n = 0;
    while (v.type->fields && v.type->fields[n])
        n++;
    struct val_entry *entries = arena_array(a, struct val_entry, n + 1);
    int r = entries ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < n; i++) {
        entries[i].key = str_of(v.type->fields[i]);
        r = value_out(a, v.fields[i], depth, &entries[i].value);
    }
    if (r == 0)
        *ret = val_map_of(entries, n);
    return r;
}

static int struct_text_out(struct arena *a, struct any v, struct val *ret)
{
    cleanup_buf struct buf b = {0};
    v.type->text(&b, v);
    return b.failed ? -ENOMEM : text_out(a, buf_str(&b), ret);
}

static int time_out(struct arena *a, const struct any_time *t, struct val *ret)
{
    cleanup_buf struct buf b = {0};
    nsec_t at;
    if (__builtin_mul_overflow(t->s, NSEC_SEC, &at) || __builtin_add_overflow(at, t->ns, &at))
        return text_out(a, str_of("0001-01-01T00:00:00Z"), ret);
    time_format_rfc3339(&b, at);
    return b.failed ? -ENOMEM : text_out(a, buf_str(&b), ret);
}

static int unsigned_out(struct arena *a, uint64_t u, struct val *ret)
{
    *ret = val_int((int64_t)u);
    if (u <= INT64_MAX)
        return 0;
    *ret = (struct val){.type = VAL_NUM, .d = (double)u};
    ret->exact = arena_printf(a, "%llu", (unsigned long long)u);
    return ret->exact ? 0 : -ENOMEM;
}

static int value_out(struct arena *a, struct any v, int depth, struct val *ret)
{
    if (depth > DEPTH_MAX)
        return -EINVAL;
    switch (any_kind(v)) {
    case ANY_NIL:
        *ret = val_null();
        return 0;
    case ANY_BOOL:
        *ret = val_bool(v.b);
        return 0;
    case ANY_FLOAT32:
    case ANY_FLOAT64:
        *ret = val_num(v.d);
        return 0;
    case ANY_STRING:
        return text_out(a, v.s, ret);
    case ANY_LIST:
        return list_out(a, v, depth + 1, ret);
    case ANY_MAP:
        return map_out(a, v, depth + 1, ret);
    case ANY_STRUCT:
        return v.type->json_is_text ? struct_text_out(a, v, ret) : struct_out(a, v, depth + 1, ret);
    case ANY_TIME:
        return time_out(a, v.time, ret);
    default:
        if (any_is_uint(v))
            return unsigned_out(a, v.u, ret);
        *ret = val_int(v.i);
        return 0;
    }
}

int any_to_val(struct arena *a, struct any v, struct val *ret)
{
    return value_out(a, v, 0, ret);
}
