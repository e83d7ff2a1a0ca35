// SPDX-License-Identifier: Apache-2.0
/* JSON to objects, from the field tables. */
#include <errno.h>
#include <jansson.h>
#include <math.h>
#include <strings.h>

#include "base/base64.h"
#include "base/budget.h"
#include "base/json_repair.h"
#include "model/entry.h"
#include "model/json.h"
#include "model/json_tree.h"

enum { UNKNOWN_SHOWN = 10 };

/* Where we are, for error texts: a chain through the C stack. */
struct at {
    const struct at *up;
    const char *key; /* NULL: an index */
    size_t index;
};

struct in {
    struct arena *a;
    const char *root;
    unsigned flags;
    struct err *err;
    struct strs *unknown;  /* may be NULL */
    struct budget *budget; /* NULL for a tree that the caller has parsed */
    struct str original;   /* If it is set, the tree's real numbers are offsets into it. */
};

static void add_path(struct buf *b, const struct at *at)
{
    if (!at)
        return;
    add_path(b, at->up);
    if (at->key)
        buf_printf(b, "%s%s", b->n ? "." : "", at->key);
    else
        buf_printf(b, "[%zu]", at->index);
}

static int fail(const struct in *in, const struct at *at, int code, const char *fmt, ...)
    printf_like(4, 5);
static int fail(const struct in *in, const struct at *at, int code, const char *fmt, ...)
{
    struct buf b = {0};
    va_list ap;
    buf_addz(&b, nonull(in->root));
    add_path(&b, at);
    if (b.n)
        buf_addz(&b, ": ");
    va_start(ap, fmt);
    buf_vprintf(&b, fmt, ap);
    va_end(ap);
    err_set(in->err, code, "%s", b.p ? b.p : "out of memory");
    buf_free(&b);
    return code;
}

static int no_memory(const struct in *in)
{
    return err_set(in->err, -ENOMEM, "out of memory");
}

/* The budget is checked at each object, which alone takes much more memory than its node in the
 * tree, and at each unknown field, whose path may be long. */
static int check_budget(const struct in *in)
{
    return !in->budget || budget_fits(in->budget, 0) ? 0
                                                     : budget_error(in->budget, in->err, -EMSGSIZE);
}

static const char *type_name(const json_t *j)
{
    switch (json_typeof(j)) {
    case JSON_OBJECT:
        return "an object";
    case JSON_ARRAY:
        return "a list";
    case JSON_STRING:
        return "a string";
    case JSON_INTEGER:
    case JSON_REAL:
        return "a number";
    case JSON_NULL:
        return "null";
    default:
        return "a boolean";
    }
}

static int wants(const struct in *in, const struct at *at, const char *what, const json_t *j)
{
    return fail(in, at, -EINVAL, "wants %s, found %s", what, type_name(j));
}

static int read_text(const struct in *in, const struct at *at, const json_t *j, const char **ret)
{
    if (!json_is_string(j))
        return wants(in, at, "a string", j);
    *ret = arena_strndup(in->a, json_string_value(j), json_string_length(j));
    return *ret ? 0 : no_memory(in);
}

static int read_bool(const struct in *in, const struct at *at, const json_t *j, bool *ret)
{
    if (!json_is_boolean(j))
        return wants(in, at, "true or false", j);
    *ret = json_is_true(j);
    return 0;
}

static int read_int(const struct in *in, const struct at *at, const json_t *j, int64_t *ret)
{
    if (json_is_integer(j)) {
        *ret = json_integer_value(j);
        return 0;
    }
    if (!json_is_real(j))
        return wants(in, at, "a number", j);
    double d = json_real_value(j);
    if (d != trunc(d) || fabs(d) > 9.0e15)
        return fail(in, at, -EINVAL, "wants a whole number, found %g", d);
    *ret = (int64_t)d;
    return 0;
}

static int read_uint(const struct in *in, const struct at *at, const json_t *j, uint64_t *ret)
{
    int64_t i;
    int r = read_int(in, at, j, &i);
    if (r < 0)
        return r;
    if (i < 0)
        return fail(in, at, -EINVAL, "must not be negative");
    *ret = (uint64_t)i;
    return 0;
}

static int read_num(const struct in *in, const struct at *at, const json_t *j, double *ret)
{
    if (!json_is_number(j))
        return wants(in, at, "a number", j);
    *ret = json_number_value(j);
    return 0;
}

static int read_duration(const struct in *in, const struct at *at, const struct field *f,
                         const json_t *j, nsec_t *ret)
{
    if (!json_is_string(j))
        return read_int(in, at, j, ret);
    if (f->flags & (FF_TEXT | FF_BLANK) && !*json_string_value(j)) { /* how Nomad writes none */
        *ret = 0;
        return 0;
    }
    if (duration_parse(str_of(json_string_value(j)), ret) < 0)
        return fail(in, at, -EINVAL, "\"%s\" is no duration such as \"1h30m\" or \"15s\"",
                    json_string_value(j));
    return 0;
}

static int read_time(const struct in *in, const struct at *at, const json_t *j, nsec_t *ret)
{
    if (!json_is_string(j))
        return wants(in, at, "a time as text", j);
    const char *z = json_string_value(j);
    if (!*z || has_prefix(z, "0001-01-01T")) {
        *ret = 0;
        return 0;
    }
    if (time_parse_rfc3339(str_of(z), ret) < 0)
        return fail(in, at, -EINVAL, "\"%s\" is no time such as \"2026-11-20T12:00:00Z\"", z);
    return 0;
}

static int read_uuid(const struct in *in, const struct at *at, const json_t *j, struct uuid *ret)
{
    if (!json_is_string(j))
        return wants(in, at, "a string", j);
    if (uuid_parse(str_of(json_string_value(j)), ret) < 0)
        return fail(in, at, -EINVAL, "\"%s\" is no full id (36 characters)", json_string_value(j));
    return 0;
}

static int read_bytes(const struct in *in, const struct at *at, const json_t *j, struct str *ret)
{
    if (!json_is_string(j))
        return wants(in, at, "base64 text", j);
    int r = base64_decode(in->a, str_n(json_string_value(j), json_string_length(j)), ret);
    return r == -ENOMEM ? no_memory(in) : r < 0 ? fail(in, at, r, "is no base64 text") : 0;
}

static int read_enum(const struct in *in, const struct at *at, const struct field *f,
                     const json_t *j, int32_t *ret)
{
    if (!json_is_string(j))
        return wants(in, at, "a string", j);
    struct str s = str_of(json_string_value(j));
    if (s.n == 0 || enum_parse(f->texts, s, ret) == 0)
        return 0;
    struct buf b = {0};
    for (size_t i = 0; i < f->texts->n; i++)
        buf_printf(&b, "%s%s", i ? ", " : "", f->texts->texts[i]);
    fail(in, at, -EINVAL, "\"" STR_FMT "\" is none of %s", STR_ARG(s), b.p);
    buf_free(&b);
    return -EINVAL;
}

static int read_val(const struct in *in, const struct at *at, const json_t *j, int depth,
                    struct val *ret);

static int read_val_list(const struct in *in, const struct at *at, const json_t *j, int depth,
                         struct val *ret)
{
    struct val v = {.type = VAL_LIST};
    v.list.n = json_array_size(j);
    if (!(v.list.items = arena_array(in->a, struct val, v.list.n + 1)))
        return no_memory(in);
    for (size_t i = 0; i < v.list.n; i++) {
        struct at here = {at, NULL, i};
        int r = read_val(in, &here, json_array_get(j, i), depth + 1, &v.list.items[i]);
        if (r < 0)
            return r;
    }
    *ret = v;
    return 0;
}

static int read_val_map(const struct in *in, const struct at *at, const json_t *j, int depth,
                        struct val *ret)
{
    struct val_entry *e = arena_array(in->a, struct val_entry, json_object_size(j) + 1);
    size_t n = 0;
    const char *key;
    json_t *item;
    if (!e)
        return no_memory(in);
    json_object_foreach((json_t *)j, key, item)
    {
        struct at here = {at, key, 0};
        e[n].key = str_of(arena_strdup(in->a, key));
        int r = e[n].key.p ? read_val(in, &here, item, depth + 1, &e[n].value) : no_memory(in);
        if (r < 0)
            return r;
        n++;
    }
    *ret = val_map_of(e, n);
    return 0;
}

static int read_exact_number(const struct in *in, size_t offset, struct val *ret)
{
    assert(offset < in->original.n);
    const struct str rest = str_n(in->original.p + offset, in->original.n - offset);
    const char *text = arena_strndup(in->a, rest.p, json_number_length(rest));
    if (!text)
        return no_memory(in);
    *ret = (struct val){.type = VAL_NUM, .d = strtod(text, NULL), .exact = text};
    return 0;
}

static int read_val(const struct in *in, const struct at *at, const json_t *j, int depth,
                    struct val *ret)
{
    const char *z;
    int r;
    if (depth > MODEL_JSON_DEPTH)
        return fail(in, at, -EMSGSIZE, "is nested deeper than %d levels", MODEL_JSON_DEPTH);
    switch (json_typeof(j)) {
    case JSON_OBJECT:
        return read_val_map(in, at, j, depth, ret);
    case JSON_ARRAY:
        return read_val_list(in, at, j, depth, ret);
    case JSON_STRING:
        if ((r = read_text(in, at, j, &z)) == 0)
            *ret = val_str(str_n(z, json_string_length(j)));
        return r;
    case JSON_INTEGER:
        *ret = val_int(json_integer_value(j));
        return 0;
    case JSON_REAL:
        if (in->original.n)
            return read_exact_number(in, (size_t)json_real_value(j), ret);
        *ret = val_num(json_real_value(j));
        return 0;
    case JSON_NULL:
        *ret = val_null();
        return 0;
    default:
        *ret = val_bool(json_is_true(j));
        return 0;
    }
}

static int read_obj(const struct in *in, const struct at *at, const struct schema *s,
                    const json_t *j, int depth, void **ret);

static int read_objs(const struct in *in, const struct at *at, const struct schema *s,
                     uint32_t flags, const json_t *j, int depth, struct objs *ret)
{
    const size_t n = json_array_size(j);
    struct objs l = {0};
    if (!json_is_array(j))
        return wants(in, at, "a list", j);
    if (!(l.items = arena_array(in->a, void *, n + 1)))
        return no_memory(in);
    for (size_t i = 0; i < n; i++) {
        if (flags & FF_HAS_NULLS && json_is_null(json_array_get(j, i)))
            continue;
        struct at here = {at, NULL, i};
        int r = read_obj(in, &here, s, json_array_get(j, i), depth, &l.items[l.n++]);
        if (r < 0)
            return r;
    }
    *ret = l;
    return 0;
}

static int read_list_item(const struct in *in, const struct at *at, const struct field *f,
                          const json_t *j, void *items, size_t i)
{
    if (f->type == FT_STRS)
        return read_text(in, at, j, (const char **)items + i);
    if (f->type == FT_INTS)
        return read_int(in, at, j, (int64_t *)items + i);
    return read_uuid(in, at, j, (struct uuid *)items + i);
}

static int read_list(const struct in *in, const struct at *at, const struct field *f,
                     const json_t *j, void *p)
{
    static const size_t sizes[FT_MAX] = {
        [FT_STRS] = sizeof(char *), [FT_INTS] = sizeof(int64_t), [FT_UUIDS] = sizeof(struct uuid)};
    if (!json_is_array(j))
        return wants(in, at, "a list", j);
    struct strs *l = p;
    size_t n = json_array_size(j);
    void *items = arena_calloc(in->a, n + 1, sizes[f->type]);
    if (!items)
        return no_memory(in);
    for (size_t i = 0; i < n; i++) {
        struct at here = {at, NULL, i};
        int r = read_list_item(in, &here, f, json_array_get(j, i), items, i);
        if (r < 0)
            return r;
    }
    *l = (struct strs){items, n};
    return 0;
}

/* One entry of any of the maps. */
static int read_entry(const struct in *in, const struct at *at, const struct field *f,
                      const json_t *j, int depth, union map_entry *e)
{
    bool b = false;
    int r;
    switch ((enum ftype)f->type) {
    case FT_SMAP:
        return json_is_null(j) ? 0 : read_text(in, at, j, &e->s.value);
    case FT_IMAP:
        return read_int(in, at, j, &e->i.value);
    case FT_BMAP:
        r = read_bool(in, at, j, &b);
        e->i.value = b;
        return r;
    case FT_NMAP:
        return read_num(in, at, j, &e->n.value);
    case FT_OMAP:
        return read_obj(in, at, f->sub, j, depth, &e->o.value);
    default:
        e->o.value = arena_new_of(in->a, struct objs);
        return e->o.value ? read_objs(in, at, f->sub, f->flags, j, depth, e->o.value)
                          : no_memory(in);
    }
}

static int read_map(const struct in *in, const struct at *at, const struct field *f,
                    const json_t *j, int depth, void *p)
{
    const char *key;
    json_t *item;
    size_t n = 0;
    if (!json_is_object(j))
        return wants(in, at, "an object", j);
    union map_entry *items = arena_array(in->a, union map_entry, json_object_size(j) + 1);
    if (!items)
        return no_memory(in);
    json_object_foreach((json_t *)j, key, item)
    {
        struct at here = {at, key, 0};
        /* A null object is Go's nil pointer: as good as absent. */
        if (json_is_null(item) && (f->type == FT_OMAP || f->type == FT_OLMAP))
            continue;
        items[n].key = arena_strdup(in->a, key);
        int r = items[n].key ? read_entry(in, &here, f, item, depth, &items[n]) : no_memory(in);
        if (r < 0)
            return r;
        n++;
    }
    *(struct smap *)p = (struct smap){(struct skv *)(void *)items, n};
    return map_sort(in->a, p) < 0 ? no_memory(in) : 0;
}

static int read_tri(const struct in *in, const struct at *at, const json_t *j, int8_t *ret)
{
    bool b = false;
    int r = read_bool(in, at, j, &b);
    if (r == 0)
        *ret = b;
    return r;
}

static int read_field(const struct in *in, const struct at *at, const struct field *f,
                      const json_t *j, int depth, void *obj)
{
    void *p = field_ptr(f, obj);
    switch ((enum ftype)f->type) {
    case FT_BOOL:
        if (f->text_num && json_is_string(j)) {
            *(bool *)p = streq(json_string_value(j), "true");
            return 0;
        }
        return read_bool(in, at, j, p);
    case FT_TRI:
        return read_tri(in, at, j, p);
    case FT_INT:
        return read_int(in, at, j, p);
    case FT_UINT:
        return read_uint(in, at, j, p);
    case FT_NUM:
        return read_num(in, at, j, p);
    case FT_DUR:
        return read_duration(in, at, f, j, p);
    case FT_TIME:
        return read_time(in, at, j, p);
    case FT_STR:
        return read_text(in, at, j, p);
    case FT_ENUM:
        return read_enum(in, at, f, j, p);
    case FT_UUID:
        return read_uuid(in, at, j, p);
    case FT_BYTES:
        return read_bytes(in, at, j, p);
    case FT_STRS:
    case FT_INTS:
    case FT_UUIDS:
        return read_list(in, at, f, j, p);
    case FT_VAL:
        return read_val(in, at, j, depth, p);
    case FT_OBJ:
        return read_obj(in, at, f->sub, j, depth, p);
    case FT_OBJS:
        return read_objs(in, at, f->sub, f->flags, j, depth, p);
    default:
        return read_map(in, at, f, j, depth, p);
    }
}

static const struct field *find_field(const struct in *in, const struct schema *s, const char *key)
{
    const struct field *f = schema_field(s, str_of(key));
    for (size_t i = 0; !f && i < s->n_fields; i++)
        if (strcasecmp(s->fields[i].name, key) == 0)
            f = &s->fields[i];
    return f && f->flags & FF_LOCAL && !(in->flags & JSONF_LOCAL) ? NULL : f;
}

static int note_unknown(const struct in *in, const struct at *at, const struct schema *s,
                        const char *key)
{
    const char *names[128];
    cleanup_buf struct buf b = {0};
    size_t n = 0;
    for (; n < s->n_fields && n < ARRAY_LEN(names); n++)
        names[n] = s->fields[n].name;
    /* Who sends thousands gets the first ones explained. */
    const char *near = in->unknown->n < UNKNOWN_SHOWN ? nearest_name(str_of(key), names, n) : NULL;
    buf_addz(&b, nonull(in->root));
    add_path(&b, at);
    if (near)
        buf_printf(&b, " (did you mean \"%s\"?)", near);
    const char *text = b.failed ? NULL : arena_str(in->a, buf_str(&b));
    return text && strs_add(in->a, in->unknown, text) == 0 ? check_budget(in) : no_memory(in);
}

const char *json_unknown_text(struct arena *a, const struct strs *unknown)
{
    cleanup_buf struct buf b = {0};
    if (unknown->n == 0)
        return NULL;
    buf_addz(&b, "fields that are not known here are left out: ");
    for (size_t i = 0; i < MIN(unknown->n, (size_t)UNKNOWN_SHOWN); i++)
        buf_printf(&b, "%s%s", i ? ", " : "", unknown->items[i]);
    if (unknown->n > UNKNOWN_SHOWN)
        buf_printf(&b, " and %zu more", unknown->n - UNKNOWN_SHOWN);
    return b.failed ? NULL : arena_str(a, buf_str(&b));
}

/* What a Go program prints for a field nobody has set. */
static bool says_nothing(const json_t *j)
{
    return json_is_null(j) || json_is_false(j) ||
           (json_is_string(j) && json_string_length(j) == 0) ||
           (json_is_number(j) && json_number_value(j) == 0) ||
           (json_is_array(j) && json_array_size(j) == 0) ||
           (json_is_object(j) && json_object_size(j) == 0);
}

static int read_obj(const struct in *in, const struct at *at, const struct schema *s,
                    const json_t *j, int depth, void **ret)
{
    const char *key;
    json_t *item;
    if (!json_is_object(j))
        return wants(in, at, "an object", j);
    if (depth >= MODEL_JSON_DEPTH)
        return fail(in, at, -EMSGSIZE, "is nested deeper than %d levels", MODEL_JSON_DEPTH);
    if (check_budget(in) < 0)
        return -EMSGSIZE;
    void *obj = model_new(s, in->a);
    if (!obj)
        return no_memory(in);
    for (size_t i = 0; in->flags & JSONF_REQUEST && i < s->n_fields; i++)
        if (s->fields[i].flags & FF_SERVER_DEFAULT)
            memset(field_ptr(&s->fields[i], obj), 0, s->fields[i].size);
    json_object_foreach((json_t *)j, key, item)
    {
        struct at here = {at, key, 0};
        const struct field *f = find_field(in, s, key);
        int r = 0;
        if (!f)
            r = in->unknown && !says_nothing(item) ? note_unknown(in, &here, s, key) : 0;
        else if (!json_is_null(item))
            r = read_field(in, &here, f, item, depth + 1, obj);
        if (r < 0)
            return r;
    }
    *ret = obj;
    return 0;
}

/* Returns the closing quote of the string whose content begins at `p`, or `end`. */
static const char *string_end(const char *p, const char *end)
{
    while (p < end && *p != '"')
        p += *p == '\\' && p + 1 < end ? 2 : 1;
    return p;
}

/* Adds up the weights of the characters outside strings, and of their opening quotes. */
static size_t weigh(struct str text, const uint8_t weights[256])
{
    size_t total = 0;
    for (const char *p = text.p, *end = p + text.n; p < end; p++) {
        total += weights[(unsigned char)*p];
        if (*p == '"' && (p = string_end(p + 1, end)) == end)
            break;
    }
    return total;
}

size_t json_count_values(struct str text)
{
    static const uint8_t precedes_value[256] = {['{'] = 1, ['['] = 1, [':'] = 1, [','] = 1};
    return text.n ? 1 + weigh(text, precedes_value) : 0;
}

/* Estimates the memory of jansson's tree, which cannot be limited while it is built. The sizes are
 * those of its nodes on a 64-bit machine, with the allocator's overhead. */
static size_t tree_size(struct str text)
{
    static const uint8_t sizes[256] = {
        ['{'] = 224, ['['] = 128, ['"'] = 32, [':'] = 56, [','] = 40};
    return text.n + weigh(text, sizes);
}

static int parse(const struct in *in, struct str text, size_t flags, struct json_tree *ret)
{
    struct err *err = in->err;
    json_error_t e;
    if (text.n > MODEL_JSON_BYTES)
        return err_set(err, -EMSGSIZE, "JSON text of %zu bytes is larger than %zu", text.n,
                       MODEL_JSON_BYTES);
    *in->budget = budget_make(budget_for_decoding("decoding the JSON text", text.n), in->a);
    if (text.n > JSON_TREE_SHORT_TEXT && !budget_hold(in->budget, tree_size(text)))
        return budget_error(in->budget, err, -EMSGSIZE);
    *ret = json_tree_parse(text, flags, &e);
    if (ret->root)
        return 0;
    bool nul = json_error_code(&e) == json_error_null_character ||
               json_error_code(&e) == json_error_null_byte_in_key;
    return err_set(err, -EINVAL, "JSON: line %d, column %d: %s", e.line, e.column,
                   nul ? "a string holds a NUL character (\\u0000)" : e.text);
}

int model_from_json_tree(const struct schema *s, struct arena *a, const struct json_t *tree,
                         const char *root, unsigned flags, void **ret, struct err *err)
{
    struct in in = {a, root, flags, err, NULL, NULL, {0}};
    return read_obj(&in, NULL, s, tree, 0, ret);
}

int model_from_json(const struct schema *s, struct arena *a, struct str text, const char *root,
                    unsigned flags, void **ret, struct err *err)
{
    return model_from_json_noting(s, a, text, root, flags, NULL, ret, err);
}

int model_from_json_noting(const struct schema *s, struct arena *a, struct str text,
                           const char *root, unsigned flags, struct strs *unknown, void **ret,
                           struct err *err)
{
    cleanup_json_tree struct json_tree tree = {0};
    struct budget budget;
    struct in in = {a, root, flags, err, unknown, &budget, {0}};
    int r = parse(&in, text, 0, &tree);
    return r < 0 ? r : read_obj(&in, NULL, s, tree.root, 0, ret);
}

int val_from_json(struct arena *a, struct str text, struct val *ret, struct err *err)
{
    cleanup_json_tree struct json_tree tree = {0};
    struct budget budget;
    struct in in = {.a = a, .err = err, .budget = &budget};
    int r = parse(&in, text, JSON_DECODE_ANY, &tree);
    return r < 0 ? r : read_val(&in, NULL, tree.root, 0, ret);
}

int val_from_json_exact(struct arena *a, struct str text, struct val *ret, struct err *err)
{
    cleanup_json_tree struct json_tree tree = {0};
    cleanup_buf struct buf scratch = {0};
    struct budget budget;
    struct in in = {.a = a, .err = err, .budget = &budget, .original = text};
    const struct str repaired =
        json_repair(text, JSON_REPAIR_KEEP_NUL | JSON_REPAIR_NUMBER_OFFSETS, &scratch);
    if (scratch.failed)
        return no_memory(&in);
    int r = parse(&in, repaired, JSON_DECODE_ANY | JSON_ALLOW_NUL, &tree);
    return r < 0 ? r : read_val(&in, NULL, tree.root, 0, ret);
}
