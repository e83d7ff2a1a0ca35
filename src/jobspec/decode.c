// SPDX-License-Identifier: Apache-2.0
#include "jobspec/decode.h"

#include <errno.h>
#include <stdio.h>

#include "base/number.h"

enum { BLOCK_STEPS = 16 };

static int wants(struct decode *d, const struct hcl_attr *at, const char *what, struct val got)
{
    return hcl_error(d->err, hcl_expr_range(at->expr), "%.*s wants %s, found a %s",
                     STR_ARG(at->name), what, val_type_name(got));
}

/* 1 or 0; -1: neither. */
static int text_as_bool(struct str s, bool any_case)
{
    if (str_eqz(s, "1") || str_eqz(s, "true") || (any_case && strcasecmp(s.p, "true") == 0))
        return 1;
    return str_eqz(s, "0") || str_eqz(s, "false") || (any_case && strcasecmp(s.p, "false") == 0)
               ? 0
               : -1;
}

static int put_bool(struct decode *d, const struct hcl_attr *at, struct val v, bool *ret)
{
    if (v.type == VAL_BOOL)
        *ret = v.b;
    else if (v.type == VAL_STR && text_as_bool(v.s, d->hcl1) >= 0)
        *ret = text_as_bool(v.s, d->hcl1);
    else if (d->hcl1 && v.type == VAL_INT && (v.i == 0 || v.i == 1))
        *ret = v.i;
    else
        return wants(d, at, "true or false", v);
    return 0;
}

static int put_int(struct decode *d, const struct hcl_attr *at, struct val v, int64_t *ret)
{
    if (v.type == VAL_INT)
        *ret = v.i;
    else if (v.type != VAL_STR || parse_i64(v.s, ret) < 0)
        return wants(d, at, "a whole number", v);
    return 0;
}

/* A number is nanoseconds, as in Nomad; one that small is meant as seconds. */
static int put_duration(struct decode *d, const struct hcl_attr *at, struct val v, nsec_t *ret)
{
    if (v.type == VAL_INT && (v.i == 0 || v.i >= NSEC_MSEC)) {
        *ret = v.i;
        return 0;
    }
    int r = v.type == VAL_STR ? duration_parse(v.s, ret) : -EINVAL;
    if (r == -ERANGE)
        return hcl_error(d->err, hcl_expr_range(at->expr), "%.*s: \"%.*s\" is too long a time",
                         STR_ARG(at->name), STR_ARG(v.s));
    if (r < 0 && v.type == VAL_STR)
        return hcl_error(
            d->err, hcl_expr_range(at->expr),
            "%.*s: \"%.*s\" is no duration; write a number and a unit, such as \"30s\" "
            "or \"1h30m\"",
            STR_ARG(at->name), STR_ARG(v.s));
    if (r < 0)
        return wants(d, at, "a duration in quotes, such as \"30s\"", v);
    return 0;
}

static int put_strs(struct decode *d, const struct hcl_attr *at, struct val v, struct strs *ret)
{
    if (v.type != VAL_LIST)
        return wants(d, at, "a list of strings", v);
    ret->items = arena_array(d->arena, const char *, v.list.n);
    if (!ret->items)
        return -ENOMEM;
    for (ret->n = 0; ret->n < v.list.n; ret->n++) {
        ret->items[ret->n] = val_scalar_text(d->arena, v.list.items[ret->n]);
        if (!ret->items[ret->n])
            return wants(d, at, "a list of strings", v.list.items[ret->n]);
    }
    return 0;
}

static int put_smap(struct decode *d, const struct hcl_attr *at, struct val v, struct smap *ret)
{
    if (v.type != VAL_MAP)
        return wants(d, at, "a map of strings", v);
    for (size_t i = 0; i < v.map.n; i++) {
        const char *text = val_scalar_text(d->arena, v.map.entries[i].value);
        if (v.map.entries[i].value.type == VAL_NULL)
            continue;
        if (!text)
            return hcl_error(d->err, hcl_expr_range(at->expr),
                             "%.*s: the value of \"%.*s\" wants to be a string, found a %s",
                             STR_ARG(at->name), STR_ARG(v.map.entries[i].key),
                             val_type_name(v.map.entries[i].value));
        if (smap_push(d->arena, ret, v.map.entries[i].key.p, text) < 0)
            return -ENOMEM;
    }
    return map_sort(d->arena, ret);
}

static int put_enum(struct decode *d, const struct field *f, const struct hcl_attr *at,
                    struct val v, int32_t *ret)
{
    if (v.type == VAL_STR && enum_parse(f->texts, v.s, ret) == 0)
        return 0;
    if (v.type != VAL_STR)
        return wants(d, at, "a string", v);
    const char *near = nearest_name(v.s, f->texts->texts, f->texts->n);
    if (near)
        return hcl_error(d->err, hcl_expr_range(at->expr),
                         "%.*s \"%.*s\" is not known; did you mean \"%s\"?", STR_ARG(at->name),
                         STR_ARG(v.s), near);
    cleanup_buf struct buf all = {0};
    for (size_t i = 0; i < f->texts->n; i++)
        if (!isempty(f->texts->texts[i]) && *f->texts->texts[i] != '_')
            buf_printf(&all, "%s%s", all.n ? ", " : "", f->texts->texts[i]);
    return hcl_error(d->err, hcl_expr_range(at->expr), "%.*s \"%.*s\" is not known (%s)",
                     STR_ARG(at->name), STR_ARG(v.s), nonull(all.p));
}

static int put_bytes(struct decode *d, const struct hcl_attr *at, struct val v, int64_t *ret)
{
    int r = parse_size(v.s, ret);
    return r < 0 ? hcl_error(d->err, hcl_expr_range(at->expr), "%.*s: \"%.*s\" is %s",
                             STR_ARG(at->name), STR_ARG(v.s),
                             r == -ERANGE ? "too large" : "not a size such as \"100 GiB\"")
                 : 0;
}

/* "100 GiB"; without a unit it is a number of MB. */
static int put_megabytes(struct decode *d, const struct hcl_attr *at, struct val v, int64_t *ret)
{
    int64_t bytes;
    if (!v.s.n || strchr("-0123456789", v.s.p[v.s.n - 1]))
        return put_int(d, at, v, ret);
    int r = put_bytes(d, at, v, &bytes);
    if (r < 0)
        return r;
    if (bytes >> 20 == 0)
        return wants(d, at, "at least 1 MiB", v);
    *ret = bytes >> 20;
    return 0;
}

static int put_value(struct decode *d, const struct field *f, const struct hcl_attr *at,
                     struct val v, void *obj)
{
    void *p = field_ptr(f, obj);
    bool b;
    int r;
    if (v.type == VAL_NULL)
        return 0; /* as if it were not there */
    switch ((enum ftype)f->type) {
    case FT_BOOL:
        return put_bool(d, at, v, p);
    case FT_TRI:
        if ((r = put_bool(d, at, v, &b)) == 0)
            *(int8_t *)p = b;
        return r;
    case FT_INT:
        if (f->flags & FF_MB && v.type == VAL_STR)
            return put_megabytes(d, at, v, p);
        if (f->flags & FF_BYTES && v.type == VAL_STR)
            return put_bytes(d, at, v, p);
        return put_int(d, at, v, p);
    case FT_UINT:
        return put_int(d, at, v, p);
    case FT_DUR:
        return put_duration(d, at, v, p);
    case FT_ENUM:
        return put_enum(d, f, at, v, p);
    case FT_STR:
        *(const char **)p = val_scalar_text(d->arena, v);
        return *(const char **)p ? 0 : wants(d, at, "a string", v);
    case FT_STRS:
        return put_strs(d, at, v, p);
    case FT_SMAP:
        return put_smap(d, at, v, p);
    case FT_VAL:
        if (v.type != VAL_MAP)
            return wants(d, at, "a map", v);
        *(struct val *)p = v;
        return 0;
    default:
        return hcl_error(d->err, at->name_range,
                         "%.*s is a block: write \"%.*s { … }\" without \"=\"", STR_ARG(at->name),
                         STR_ARG(at->name));
    }
}

static int refuse_nul(struct decode *d, struct val v, struct hcl_range range)
{
    return val_has_nul(v) ? hcl_error(d->err, range, "a string must not hold a NUL character") : 0;
}

int decode_eval(struct decode *d, const struct hcl_attr *attr, struct val *ret)
{
    struct val v;
    int r = refuse_nul(d, val_str(attr->name), attr->name_range);
    if (r == 0)
        r = hcl_eval(d->ctx, attr, &v, d->err);
    if (r == 0)
        r = refuse_nul(d, v, hcl_expr_range(attr->expr));
    if (r == 0)
        *ret = v;
    return r;
}

int decode_attr(struct decode *d, const struct field *f, const struct hcl_attr *at, void *obj)
{
    struct val v;
    bool is_block = f->type == FT_OBJ || f->type == FT_OBJS || f->type == FT_OMAP;
    if (is_block)
        return hcl_error(d->err, at->name_range,
                         "%.*s is a block: write \"%.*s { … }\" without \"=\"", STR_ARG(at->name),
                         STR_ARG(at->name));
    int r = decode_eval(d, at, &v);
    if (r == 0 && d->given && v.type != VAL_NULL)
        r = objs_add(d->arena, d->given, field_ptr(f, obj));
    return r < 0 ? r : put_value(d, f, at, v, obj);
}

static int unknown_name(struct decode *d, const struct schema *s, struct str name,
                        struct hcl_range range, const char *kind)
{
    const char *names[64];
    size_t n = 0;
    for (size_t i = 0; i < s->n_fields && n < ARRAY_LEN(names); i++)
        if (s->fields[i].hcl)
            names[n++] = s->fields[i].hcl;
    const char *near = nearest_name(name, names, n);
    return hcl_error(d->err, range, "unknown %s \"%.*s\"%s%s%s", kind, STR_ARG(name),
                     near ? "; did you mean \"" : "", nonull(near), near ? "\"?" : "");
}

/* Charges an insertion into a sorted map of `n` entries, which shifts those behind it. */
static int charge_insertion(struct decode *d, struct hcl_range range, size_t n)
{
    enum { ENTRIES_PER_STEP = 256 };
    return hcl_charge(d->ctx, range, n / ENTRIES_PER_STEP, d->err);
}

/* The first block of a map is sorted once. A repeated one inserts its entries instead, because
 * sorting the map again would copy it for each block. */
int decode_smap_block(struct decode *d, const struct field *f, const struct hcl_block *b, void *obj)
{
    const struct hcl_body *body;
    struct smap *map = field_ptr(f, obj);
    const bool repeated = map->n > 0;
    int r = hcl_expand(d->ctx, b->body, &body, d->err);
    if (r < 0)
        return r;
    if (body->n_blocks)
        return hcl_error(d->err, body->blocks[0].type_range,
                         "%.*s is a map of strings and holds no blocks", STR_ARG(b->type));
    for (size_t i = 0; i < body->n_attrs; i++) {
        struct val v;
        if ((r = decode_eval(d, &body->attrs[i], &v)) < 0)
            return r;
        if (v.type == VAL_NULL)
            continue;
        const char *text = val_scalar_text(d->arena, v);
        if (!text)
            return wants(d, &body->attrs[i], "a string", v);
        if (repeated && (r = charge_insertion(d, body->attrs[i].name_range, map->n)) < 0)
            return r;
        if ((repeated ? smap_set : smap_push)(d->arena, map, body->attrs[i].name.p, text) < 0)
            return -ENOMEM;
    }
    return repeated ? 0 : map_sort(d->arena, map);
}

static const struct field *label_field(const struct schema *s)
{
    for (size_t i = 0; i < s->n_fields; i++)
        if (s->fields[i].flags & FF_LABEL)
            return &s->fields[i];
    return NULL;
}

int decode_block(struct decode *d, const struct schema *s, const struct hcl_block *b, void *obj)
{
    const struct field *label = label_field(s);
    if (!label && b->n_labels)
        return hcl_error(d->err, b->labels[0].range, "%.*s takes no label", STR_ARG(b->type));
    if (label && b->n_labels != 1)
        return hcl_error(d->err, b->def_range, "%.*s wants one label: %.*s \"name\" { … }",
                         STR_ARG(b->type), STR_ARG(b->type));
    size_t label_bytes = label ? b->labels[0].text.n : 0;
    int r = hcl_charge(d->ctx, b->def_range, BLOCK_STEPS + label_bytes / BUDGET_STEP_BYTES, d->err);
    if (r < 0 || (label && (r = refuse_nul(d, val_str(b->labels[0].text), b->labels[0].range)) < 0))
        return r;
    if (label)
        *(const char **)field_ptr(label, obj) = b->labels[0].text.p;
    return decode_body(d, s, b->body, obj);
}

/* The last one of a name counts. */
static int add_named(struct decode *d, const struct field *f, void *fresh, struct omap *m)
{
    const char *name = *(const char **)field_ptr(label_field(f->sub), fresh);
    return omap_set(d->arena, m, name, fresh);
}

static int decode_block_field(struct decode *d, const struct field *f, const struct hcl_block *b,
                              void *obj)
{
    void *p = field_ptr(f, obj), *fresh;
    int r;
    if (f->type == FT_SMAP)
        return decode_smap_block(d, f, b, obj);
    if (f->type == FT_VAL && ((struct val *)p)->type != VAL_NULL)
        return hcl_error(d->err, b->def_range, "only one %.*s block is allowed here",
                         STR_ARG(b->type));
    if (f->type == FT_VAL)
        return hcl_body_value(d->ctx, b->body, p, d->err);
    if (f->type != FT_OBJ && f->type != FT_OBJS && f->type != FT_OMAP)
        return hcl_error(d->err, b->type_range, "%.*s is an attribute: write \"%.*s = …\"",
                         STR_ARG(b->type), STR_ARG(b->type));
    if (f->type == FT_OBJ && *(void **)p)
        return hcl_error(d->err, b->def_range, "only one %.*s block is allowed here",
                         STR_ARG(b->type));
    if (!(fresh = model_new(f->sub, d->arena)))
        return -ENOMEM;
    if ((r = decode_block(d, f->sub, b, fresh)) < 0)
        return r;
    if (f->type == FT_OMAP && (r = charge_insertion(d, b->def_range, ((struct omap *)p)->n)) < 0)
        return r;
    if (f->type == FT_OMAP)
        return add_named(d, f, fresh, p);
    if (f->type == FT_OBJS)
        return objs_add(d->arena, p, fresh);
    *(void **)p = fresh;
    return 0;
}

/* What is no field of its own comes last: a shorthand wins over what it stands for. */
static int decode_attrs(struct decode *d, const struct schema *s, const struct hcl_body *body,
                        void *obj)
{
    int r = 0;
    for (size_t i = 0; r == 0 && i < body->n_attrs; i++) {
        const struct field *f = schema_field_by_hcl(s, body->attrs[i].name);
        r = f ? decode_attr(d, f, &body->attrs[i], obj) : 0;
    }
    for (size_t i = 0; r >= 0 && i < body->n_attrs; i++) {
        const struct hcl_attr *at = &body->attrs[i];
        if (!schema_field_by_hcl(s, at->name) && (r = special_attr(d, s, at, obj)) == 0)
            r = unknown_name(d, s, at->name, at->name_range, "argument");
    }
    return MIN(r, 0);
}

int decode_body(struct decode *d, const struct schema *s, const struct hcl_body *raw, void *obj)
{
    const struct hcl_body *body;
    int r = hcl_expand(d->ctx, raw, &body, d->err);
    if (r < 0)
        return r;
    if ((r = decode_attrs(d, s, body, obj)) < 0)
        return r;
    for (size_t i = 0; i < body->n_blocks; i++) {
        const struct hcl_block *b = &body->blocks[i];
        if ((r = special_block(d, s, b, obj)) < 0)
            return r;
        if (r > 0)
            continue;
        const struct field *f = schema_field_by_hcl(s, b->type);
        r = f ? decode_block_field(d, f, b, obj)
              : unknown_name(d, s, b->type, b->type_range, "block");
        if (r < 0)
            return r;
    }
    return special_done(d, s, body, obj);
}
