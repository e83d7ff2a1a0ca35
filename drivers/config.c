// SPDX-License-Identifier: Apache-2.0
#include <errno.h>

#include "base/number.h"
#include "drivers/driver.h"

struct decode {
    const struct driver *d;
    struct arena *a;
    bool interpolated; /* nothing is left for a node to put in */
    struct err *err;
};

/* `in`: the blocks around it, each with a dot behind: "mount.bind_options." */
static int unknown_key(const struct decode *c, const struct schema *s, const char *in,
                       struct str key)
{
    const char *names[96] = {0};
    size_t n = 0;
    for (size_t i = 0; i < s->n_fields && n < ARRAY_LEN(names); i++)
        if (s->fields[i].hcl)
            names[n++] = s->fields[i].hcl;
    const char *near = nearest_name(key, names, n);
    if (near)
        return err_set(c->err, -EINVAL,
                       "config of driver \"%s\" has no option \"%s" STR_FMT
                       "\"; did you mean \"%s\"?",
                       c->d->name, in, STR_ARG(key), near);
    cleanup_buf struct buf b = {0};
    for (size_t i = 0; i < n; i++)
        buf_printf(&b, "%s%s", i ? ", " : "", names[i]);
    return err_set(c->err, -EINVAL,
                   "config of driver \"%s\" has no option \"%s" STR_FMT "\" (it has: %s)",
                   c->d->name, in, STR_ARG(key), nonull(b.p));
}

static int wrong_type(const struct decode *c, const char *in, const struct field *f, struct val v,
                      const char *want)
{
    return err_set(c->err, -EINVAL, "config of driver \"%s\": option \"%s%s\" must be %s, not %s",
                   c->d->name, in, f->hcl, want, val_type_name(v));
}

/* Numbers and booleans are texts too, as in the job language. */
static const char *text_of(struct arena *a, struct val v)
{
    return v.type == VAL_STR ? arena_str(a, v.s) : val_scalar_text(a, v);
}

static int decode_bool(struct val v, bool *ret)
{
    if (v.type == VAL_BOOL)
        *ret = v.b;
    else if (v.type == VAL_STR && (str_eqz(v.s, "true") || str_eqz(v.s, "1")))
        *ret = true;
    else if (v.type == VAL_STR && (str_eqz(v.s, "false") || str_eqz(v.s, "0")))
        *ret = false;
    else
        return -EINVAL;
    return 0;
}

static int decode_int(struct val v, int64_t *ret)
{
    if (v.type == VAL_STR)
        return parse_i64(v.s, ret);
    if (v.type != VAL_INT)
        return -EINVAL;
    *ret = v.i;
    return 0;
}

static int decode_strs(struct arena *a, struct val v, struct strs *ret)
{
    if (v.type != VAL_LIST)
        return -EINVAL;
    for (size_t i = 0; i < v.list.n; i++) {
        const char *z = text_of(a, v.list.items[i]);
        if (!z || strs_add(a, ret, z) < 0)
            return -EINVAL;
    }
    return 0;
}

static int decode_smap(struct arena *a, struct val v, struct smap *ret)
{
    if (v.type == VAL_LIST) { /* a block may come as a list of maps */
        for (size_t i = 0; i < v.list.n; i++)
            if (decode_smap(a, v.list.items[i], ret) < 0)
                return -EINVAL;
        return 0;
    }
    if (v.type != VAL_MAP)
        return -EINVAL;
    for (size_t i = 0; i < v.map.n; i++) {
        const char *z = text_of(a, v.map.entries[i].value);
        if (!z || smap_push(a, ret, v.map.entries[i].key.p, z) < 0)
            return -EINVAL;
    }
    return 0;
}

static int decode_object(const struct decode *c, const struct schema *s, const char *in,
                         struct val v, void **ret);

/* A block comes as a map, or as a list of one map a block. */
static int decode_blocks(const struct decode *c, const struct field *f, const char *in,
                         struct val v, void *obj)
{
    const struct val *items = v.type == VAL_LIST ? v.list.items : &v;
    size_t n = v.type == VAL_LIST ? v.list.n : 1;
    void *one = NULL;
    const char *path = arena_printf(c->a, "%s%s.", in, f->hcl);
    if (f->type == FT_OBJ && n > 1)
        return err_set(c->err, -EINVAL,
                       "config of driver \"%s\": only one block \"%s%s\" is allowed", c->d->name,
                       in, f->hcl);
    for (size_t i = 0; i < n; i++) {
        if (items[i].type != VAL_MAP)
            return wrong_type(c, in, f, items[i], "a block");
        int r = path ? decode_object(c, f->sub, path, items[i], &one) : -ENOMEM;
        if (r == 0 && f->type == FT_OBJS)
            r = objs_add(c->a, field_ptr(f, obj), one);
        if (r < 0)
            return r;
    }
    if (f->type == FT_OBJ)
        *(void **)field_ptr(f, obj) = one;
    return 0;
}

static int decode_field(const struct decode *c, const struct field *f, const char *in, struct val v,
                        void *obj)
{
    void *p = field_ptr(f, obj);
    bool b;
    switch (f->type) {
    case FT_STR:
        *(const char **)p = text_of(c->a, v);
        return *(const char **)p ? 0 : wrong_type(c, in, f, v, "a string");
    case FT_BOOL:
        return decode_bool(v, p) < 0 ? wrong_type(c, in, f, v, "true or false") : 0;
    case FT_TRI:
        if (decode_bool(v, &b) < 0)
            return wrong_type(c, in, f, v, "true or false");
        *(int8_t *)p = b;
        return 0;
    case FT_INT:
        return decode_int(v, p) < 0 ? wrong_type(c, in, f, v, "a whole number") : 0;
    case FT_DUR:
        if (v.type == VAL_STR && duration_parse(v.s, p) == 0)
            return 0;
        return wrong_type(c, in, f, v, "a duration such as \"30s\"");
    case FT_STRS:
        return decode_strs(c->a, v, p) < 0 ? wrong_type(c, in, f, v, "a list of strings") : 0;
    case FT_SMAP:
        return decode_smap(c->a, v, p) < 0 ? wrong_type(c, in, f, v, "a map of strings")
                                           : map_sort(c->a, p);
    case FT_VAL:
        *(struct val *)p = v;
        return 0;
    case FT_OBJ:
    case FT_OBJS:
        return decode_blocks(c, f, in, v, obj);
    default:
        assert(!"field type no driver config uses");
        return -EINVAL;
    }
}

/* "${meta.x}": any type may come of it. */
static bool is_open(const struct field *f, struct val v)
{
    return f->type != FT_STR && v.type == VAL_STR && memmem(v.s.p, v.s.n, "${", 2);
}

static int decode_object(const struct decode *c, const struct schema *s, const char *in,
                         struct val v, void **ret)
{
    void *obj = model_new(s, c->a);
    if (!obj)
        return err_errno(c->err, -ENOMEM, "config of driver \"%s\"", c->d->name);
    for (size_t i = 0; v.type == VAL_MAP && i < v.map.n; i++) {
        const struct val_entry *e = &v.map.entries[i];
        const struct field *f = schema_field_by_hcl(s, e->key);
        if (!f)
            return unknown_key(c, s, in, e->key);
        if (e->value.type == VAL_NULL || (!c->interpolated && is_open(f, e->value)))
            continue;
        int r = decode_field(c, f, in, e->value, obj);
        if (r < 0)
            return r;
    }
    *ret = obj;
    return 0;
}

static int decode(const struct driver *d, struct arena *a, struct val config, bool interpolated,
                  void **ret, struct err *err)
{
    const struct decode c = {d, a, interpolated, err};
    if (config.type != VAL_MAP && config.type != VAL_NULL)
        return err_set(err, -EINVAL, "config of driver \"%s\" must be a map, not %s", d->name,
                       val_type_name(config));
    int r = decode_object(&c, d->config, "", config, ret);
    for (const char *const *q = d->required; r == 0 && q && *q; q++)
        if (field_is_empty(schema_field_by_hcl(d->config, str_of(*q)), *ret))
            return err_set(err, -EINVAL, "config of driver \"%s\": option \"%s\" is missing",
                           d->name, *q);
    return r;
}

int driver_config_decode(const struct driver *d, struct arena *a, struct val config, void **ret,
                         struct err *err)
{
    int r = decode(d, a, config, true, ret, err);
    return r == 0 && d->validate ? d->validate(*ret, err) : r;
}

int driver_config_check(const struct driver *d, struct arena *a, struct val config, struct err *err)
{
    void *obj;
    int r = decode(d, a, config, false, &obj, err);
    return r == 0 && d->validate ? d->validate(obj, err) : r;
}

int driver_config_warnings(const struct driver *d, struct arena *a, const struct task *t,
                           struct strs *ret)
{
    void *obj;
    struct err err;
    if (!d->warn)
        return 0;
    return decode(d, a, t->config, false, &obj, &err) < 0 ? -ENOMEM : d->warn(t, obj, a, ret);
}
