// SPDX-License-Identifier: Apache-2.0
#include "template/response.h"

#include <errno.h>

#include "base/base64.h"
#include "base/number.h"
#include "template/functions/time.h"

enum { FIELDS_MAX = 24, DEPTH_MAX = 100 };

/* ---- shared types ---- */

static int fn_contains(const struct call *c, struct any *ret)
{
    bool found = false;
    for (size_t i = 0; i < c->args[0].list.n; i++)
        found |= str_eq(c->args[0].list.items[i].s, c->args[1].s);
    *ret = any_bool(found);
    return 0;
}

static struct any_time time_of(nsec_t t)
{
    int64_t s = t / NSEC_SEC - (t % NSEC_SEC < 0);
    return (struct any_time){.s = s, .ns = (int32_t)(t - s * NSEC_SEC), .zone = "UTC"};
}

static void nano_text(struct buf *b, struct any v)
{
    struct any_time t = time_of(v.i);
    any_print(b, (struct any){.type = &any_type_time, .time = &t});
}

static int fn_time(const struct call *c, struct any *ret)
{
    *ret = any_time_of(c->arena, time_of(c->args[0].i));
    return ret->type ? 0 : -ENOMEM;
}

static int fn_number_int(const struct call *c, struct any *ret)
{
    *ret = any_int64(0);
    return parse_i64(c->args[0].s, &ret->i) < 0 ? call_fail(c, "not a 64-bit integer") : 0;
}

static int fn_number_float(const struct call *c, struct any *ret)
{
    *ret = any_float(0);
    return parse_double(c->args[0].s, &ret->d) < 0 ? call_fail(c, "value out of range") : 0;
}

static int fn_number_text(const struct call *c, struct any *ret)
{
    *ret = any_str(c->args[0].s);
    return 0;
}

static const struct function number_methods[] = {{"Float64", "", fn_number_float},
                                                 {"Int64", "", fn_number_int},
                                                 {"String", "", fn_number_text},
                                                 {0}};
static const struct function tags_methods[] = {{"Contains", "s", fn_contains}, {0}};
static const struct function nano_methods[] = {{"Time", "", fn_time}, {0}};

const struct any_type response_type_tags = {.name = "dependency.ServiceTags",
                                            .kind = ANY_LIST,
                                            .elem = &any_type_string,
                                            .methods = tags_methods};
const struct any_type response_type_nano = {
    .name = "dependency.nanoTime", .kind = ANY_INT64, .methods = nano_methods, .text = nano_text};
const struct any_type response_type_number = {
    .name = "json.Number", .kind = ANY_STRING, .methods = number_methods};

/* ---- lists and maps ---- */

int response_text(struct arena *a, struct val v, struct any *ret)
{
    const struct val encoded = response_at(v, "Base64");
    *ret = any_str(v.type == VAL_STR ? v.s : str_of(""));
    return encoded.type == VAL_STR ? base64_decode(a, encoded.s, &ret->s) : 0;
}

int response_texts(struct arena *a, struct val v, const struct any_type *type, struct any *ret)
{
    size_t n = v.type == VAL_LIST ? v.list.n : 0;
    struct any *items = arena_array(a, struct any, n + 1);
    for (size_t i = 0; items && i < n; i++)
        items[i] = any_str(v.list.items[i].type == VAL_STR ? v.list.items[i].s : str_of(""));
    *ret = any_list_of(type, items, n);
    return items ? 0 : -ENOMEM;
}

int response_tags(struct arena *a, struct val v, struct any *ret)
{
    int r = response_texts(a, v, &response_type_tags, ret);
    if (r == 0)
        qsort((void *)ret->list.items, ret->list.n, sizeof(struct any), any_compare_texts);
    return r;
}

static int text_map(struct arena *a, struct val v, struct any *ret)
{
    int r = 0;
    *ret = (struct any){.type = &any_type_texts};
    if (v.type != VAL_MAP)
        return 0;
    *ret = any_map_new(a, &any_type_texts);
    for (size_t i = 0; ret->type && r == 0 && i < v.map.n; i++)
        if (v.map.entries[i].value.type == VAL_STR)
            r = any_set(a, *ret, any_str(v.map.entries[i].key), any_str(v.map.entries[i].value.s));
    return ret->type ? r : -ENOMEM;
}

/* ---- Vault's data ---- */

static int convert_data(struct arena *a, struct val v, int depth, struct any *ret);

static int data_list(struct arena *a, struct val v, int depth, struct any *ret)
{
    struct any *items = arena_array(a, struct any, v.list.n + 1);
    int r = items ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < v.list.n; i++)
        r = convert_data(a, v.list.items[i], depth, &items[i]);
    *ret = any_list_of(&any_type_list, items, v.list.n);
    return r;
}

static int data_map(struct arena *a, struct val v, int depth, struct any *ret)
{
    *ret = any_map_new(a, &any_type_map);
    int r = ret->type ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < v.map.n; i++) {
        struct any value;
        r = convert_data(a, v.map.entries[i].value, depth, &value);
        if (r == 0)
            r = any_set(a, *ret, any_str(v.map.entries[i].key), value);
    }
    return r;
}

static int convert_data(struct arena *a, struct val v, int depth, struct any *ret)
{
    if (depth > DEPTH_MAX)
        return -EINVAL;
    if (v.type == VAL_LIST)
        return data_list(a, v, depth + 1, ret);
    if (v.type == VAL_MAP)
        return data_map(a, v, depth + 1, ret);
    if (!val_is_number(v))
        return any_from_val(a, v, ANY_ALL_FLOATS, ret);
    const char *z = number_text(a, v);
    *ret = (struct any){.type = &response_type_number, .s = str_of(z)};
    return z ? 0 : -ENOMEM;
}

/* ---- structs ---- */

static const struct val *one_path(struct val v, struct str path, struct val *scratch)
{
    *scratch = v;
    while (path.n) {
        const char *dot = memchr(path.p, '.', path.n);
        size_t n = dot ? (size_t)(dot - path.p) : path.n;
        const struct val *next = val_get(*scratch, str_n(path.p, n));
        if (!next)
            return NULL;
        *scratch = *next;
        path = str_n(path.p + n + (dot != NULL), path.n - n - (dot != NULL));
    }
    return scratch;
}

/* Looks up a path with alternatives, such as "a.b|c". */
static struct val at_path(struct val v, struct str path)
{
    struct val scratch;
    while (path.n) {
        const char *bar = memchr(path.p, '|', path.n);
        size_t n = bar ? (size_t)(bar - path.p) : path.n;
        const struct val *found = one_path(v, str_n(path.p, n), &scratch);
        if (found && found->type != VAL_NULL && (found->type != VAL_STR || found->s.n))
            return *found;
        path = str_n(path.p + n + (bar != NULL), path.n - n - (bar != NULL));
    }
    return val_null();
}

struct val response_at(struct val v, const char *path)
{
    return at_path(v, str_of(path));
}

static int time_field(struct arena *a, struct val v, struct any *ret)
{
    struct any_time t;
    (void)time_parse_layout(a, str_of(TIME_RFC3339), v.type == VAL_STR ? v.s : str_of(""), "UTC",
                            &t);
    *ret = any_time_of(a, t);
    return ret->type ? 0 : -ENOMEM;
}

static int convert_field(struct arena *a, char letter, struct val v, struct any *ret)
{
    int64_t i = v.type == VAL_INT ? v.i : 0;
    switch (letter) {
    case 's':
        return response_text(a, v, ret);
    case 'i':
        *ret = any_int(i);
        return 0;
    case 'u':
        *ret = any_uint64((uint64_t)i);
        if (v.type == VAL_NUM && v.exact)
            (void)parse_u64(str_of(v.exact), &ret->u);
        return 0;
    case 'D':
        return time_field(a, v, ret);
    case 't':
        *ret = (struct any){.type = &response_type_nano, .i = i};
        return 0;
    case 'b':
        *ret = any_bool(v.type == VAL_BOOL && v.b);
        return 0;
    case 'T':
        return response_tags(a, v, ret);
    case 'S':
        *ret = any_zero(&any_type_strings);
        return v.type == VAL_LIST ? response_texts(a, v, &any_type_strings, ret) : 0;
    case 'm':
        return text_map(a, v, ret);
    case 'n':
        *ret = any_zero(&any_type_map);
        return v.type == VAL_MAP && v.map.n ? convert_data(a, v, 0, ret) : 0;
    case '-':
        *ret = any_nil();
        return 0;
    default:
        return any_from_val(a, v, ANY_WHOLE_INTS, ret);
    }
}

int response_struct(struct arena *a, const struct response_shape *s, struct val v, struct any *ret)
{
    struct any fields[FIELDS_MAX];
    size_t n = 0;
    *ret = any_zero(s->type);
    if (v.type != VAL_MAP)
        return 0;
    for (; s->type->fields[n]; n++) {
        assert(n < FIELDS_MAX);
        int r = convert_field(a, s->from[n][0], at_path(v, str_of(s->from[n] + 2)), &fields[n]);
        if (r < 0)
            return r;
    }
    *ret = (struct any){.type = s->type};
    ret->fields = arena_memdup(a, fields, n * sizeof(*fields));
    return ret->fields ? 0 : -ENOMEM;
}

int response_list(struct arena *a, const struct response_shape *s, const struct any_type *list,
                  struct val v, struct any *ret)
{
    size_t n = v.type == VAL_LIST ? v.list.n : 0;
    struct any *items = arena_array(a, struct any, n + 1);
    int r = items ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < n; i++)
        r = response_struct(a, s, v.list.items[i], &items[i]);
    *ret = any_list_of(list, items, n);
    return r;
}

void response_sort(struct any list, const char *by, const char *then)
{
    struct any *items = (struct any *)list.list.items;
    for (size_t i = 1; i < list.list.n; i++) {
        struct any v = items[i];
        size_t at = i;
        for (; at > 0; at--) {
            int c = str_cmp(any_field(items[at - 1], by)->s, any_field(v, by)->s);
            if (c == 0 && then)
                c = str_cmp(any_field(items[at - 1], then)->s, any_field(v, then)->s);
            if (c <= 0)
                break;
            items[at] = items[at - 1];
        }
        items[at] = v;
    }
}

/* ---- helpers for parsing queries ---- */

struct str response_trim(struct str s, char c)
{
    while (s.n && *s.p == c)
        s = str_n(s.p + 1, s.n - 1);
    while (s.n && s.p[s.n - 1] == c)
        s.n--;
    return s;
}

struct str response_cut(struct str *s, char mark)
{
    const char *at = s->n ? memrchr(s->p, mark, s->n) : NULL;
    if (!at)
        return str_n("", 0);
    struct str behind = str_n(at + 1, s->n - (size_t)(at + 1 - s->p));
    s->n = (size_t)(at - s->p);
    return behind;
}
