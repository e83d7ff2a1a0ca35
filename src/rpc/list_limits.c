// SPDX-License-Identifier: Apache-2.0
#include "rpc/list_limits.h"

#include <errno.h>

#include "model/job.h"

struct position {
    const struct schema *schema;
    const struct field *field;
    struct err *err;
};

static int check_object(const struct schema *s, const void *object, size_t objects_max,
                        struct err *err);

static int check_length(struct position at, size_t n, size_t default_max)
{
    const size_t max = at.field->max_items ?: default_max;
    return n <= max ? 0
                    : err_set(at.err, -E2BIG, "%s.%s has too many items: %zu (the limit is %zu)",
                              at.schema->name, at.field->name, n, max);
}

static int check_value(struct position at, struct val v)
{
    const size_t n = v.type == VAL_LIST ? v.list.n : v.type == VAL_MAP ? v.map.n : 0;
    int r = check_length(at, n, LIST_VALUES_MAX);
    for (size_t i = 0; r == 0 && i < n; i++)
        r = check_value(at, v.type == VAL_LIST ? v.list.items[i] : v.map.entries[i].value);
    return r;
}

static int check_list(struct position at, const struct objs *list, size_t default_max)
{
    int r = list ? check_length(at, list->n, default_max) : 0;
    for (size_t i = 0; r == 0 && list && i < list->n; i++)
        r = check_object(at.field->sub, list->items[i], NESTED_OBJECTS_MAX, at.err);
    return r;
}

static int check_map(struct position at, const struct omap *map, size_t default_max)
{
    int r = check_length(at, map->n, default_max);
    for (size_t i = 0; r == 0 && i < map->n; i++)
        r = at.field->type == FT_OLMAP
                ? check_list(at, map->items[i].value, NESTED_OBJECTS_MAX)
                : check_object(at.field->sub, map->items[i].value, NESTED_OBJECTS_MAX, at.err);
    return r;
}

/* The switch has no default, so that the compiler asks for the limit of a new type. */
static int check_field(struct position at, const void *p, size_t objects_max)
{
    switch ((enum ftype)at.field->type) {
    case FT_STRS:
        return check_length(at, ((const struct strs *)p)->n, LIST_VALUES_MAX);
    case FT_INTS:
        return check_length(at, ((const struct ints *)p)->n, LIST_VALUES_MAX);
    case FT_UUIDS:
        return check_length(at, ((const struct uuids *)p)->n, LIST_VALUES_MAX);
    case FT_SMAP:
        return check_length(at, ((const struct smap *)p)->n, LIST_VALUES_MAX);
    case FT_IMAP:
    case FT_BMAP:
        return check_length(at, ((const struct imap *)p)->n, LIST_VALUES_MAX);
    case FT_NMAP:
        return check_length(at, ((const struct nmap *)p)->n, LIST_VALUES_MAX);
    case FT_VAL:
        return check_value(at, *(const struct val *)p);
    case FT_OBJ:
        return check_object(at.field->sub, *(void *const *)p, NESTED_OBJECTS_MAX, at.err);
    case FT_OBJS:
        return check_list(at, p, objects_max);
    case FT_OMAP:
    case FT_OLMAP:
        return check_map(at, p, objects_max);
    case FT_BOOL:
    case FT_TRI:
    case FT_INT:
    case FT_UINT:
    case FT_NUM:
    case FT_DUR:
    case FT_TIME:
    case FT_STR:
    case FT_ENUM:
    case FT_UUID:
    case FT_BYTES:
    case FT_MAX:
        break;
    }
    return 0;
}

static int check_object(const struct schema *s, const void *object, size_t objects_max,
                        struct err *err)
{
    int r = 0;
    if (!object || s == &job_schema)
        return 0;
    for (const struct field *f = s->fields; r == 0 && f < s->fields + s->n_fields; f++)
        r = check_field((struct position){s, f, err}, field_ptr(f, object), objects_max);
    return r;
}

int rpc_check_list_limits(const struct schema *s, const void *args, struct err *err)
{
    return check_object(s, args, REQUEST_OBJECTS_MAX, err);
}
