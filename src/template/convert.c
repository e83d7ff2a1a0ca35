// SPDX-License-Identifier: Apache-2.0
/* Converts the program's values (struct val) to template values (struct any). */
#include <errno.h>

#include "template/value.h"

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
