// SPDX-License-Identifier: Apache-2.0
/* Reads the values of an object through its field table, for selectors. */
#include <errno.h>

#include "filter/internal.h"

struct datum datum_object(const struct schema *s, const void *obj)
{
    return (struct datum){.type = DATUM_OBJECT, .p = obj, .sub = s};
}

static struct datum text_datum(const char *z)
{
    return (struct datum){.type = DATUM_TEXT, .z = nonull(z), .form = TEXT_TERMINATED};
}

static struct datum int_datum(int64_t i)
{
    return (struct datum){.type = DATUM_INT, .i = i};
}

static struct datum bool_datum(bool b)
{
    return (struct datum){.type = DATUM_BOOL, .b = b};
}

static struct datum of_uuid(const struct uuid *u)
{
    return (struct datum){.type = DATUM_TEXT, .uuid = u, .form = TEXT_UUID};
}

static struct datum of_val(const struct val *v)
{
    switch (v->type) {
    case VAL_BOOL:
        return bool_datum(v->b);
    case VAL_INT:
        return int_datum(v->i);
    case VAL_NUM:
        return (struct datum){.type = DATUM_NUM, .d = v->d};
    case VAL_STR:
        return (struct datum){.type = DATUM_TEXT, .s = v->s};
    case VAL_LIST:
        return (struct datum){.type = DATUM_LIST, .p = v, .of = FT_VAL};
    case VAL_MAP:
        return (struct datum){.type = DATUM_MAP, .p = v, .of = FT_VAL};
    default:
        return (struct datum){0};
    }
}

static struct datum of_int(const struct field *f, int64_t i)
{
    if (f->flags & FF_OPT && i == INT_UNSET)
        return (struct datum){0};
    return int_datum(i);
}

static struct datum of_tri(int8_t t)
{
    if (t == TRI_UNSET)
        return (struct datum){0};
    return bool_datum(t);
}

/* `p` points to the struct member. */
static struct datum of_field(const struct field *f, const void *p)
{
    switch ((enum ftype)f->type) {
    case FT_BOOL:
        return bool_datum(*(const bool *)p);
    case FT_TRI:
        return of_tri(*(const int8_t *)p);
    case FT_INT:
    case FT_DUR:
        return of_int(f, *(const int64_t *)p);
    case FT_UINT:
        return (struct datum){.type = DATUM_UINT, .u = *(const uint64_t *)p};
    case FT_NUM:
        return (struct datum){.type = DATUM_NUM, .d = *(const double *)p};
    case FT_STR:
        return text_datum(*(const char *const *)p);
    case FT_BYTES:
        return (struct datum){.type = DATUM_TEXT, .s = *(const struct str *)p};
    case FT_ENUM:
        return text_datum(enum_text(f->texts, *(const int32_t *)p));
    case FT_UUID:
        return of_uuid(p);
    case FT_VAL:
        return of_val(p);
    case FT_OBJ:
        return datum_object(f->sub, *(const void *const *)p);
    case FT_STRS:
    case FT_INTS:
    case FT_UUIDS:
    case FT_OBJS:
        return (struct datum){.type = DATUM_LIST, .p = p, .of = f->type, .sub = f->sub};
    case FT_SMAP:
    case FT_IMAP:
    case FT_BMAP:
    case FT_NMAP:
    case FT_OMAP:
    case FT_OLMAP:
        return (struct datum){.type = DATUM_MAP, .p = p, .of = f->type, .sub = f->sub};
    default:
        return (struct datum){.type = DATUM_OTHER};
    }
}

struct str datum_text(const struct datum *t, struct uuid_text *scratch)
{
    if (t->form != TEXT_UUID)
        return t->form == TEXT_COUNTED ? t->s : str_of(t->z);
    *scratch = uuid_text(t->uuid);
    return str_of(uuid_is_zero(t->uuid) ? "" : scratch->z);
}

size_t datum_count(const struct datum *t)
{
    const struct val *v = t->p;
    if (t->of == FT_VAL)
        return v->type == VAL_LIST ? v->list.n : v->map.n;
    return ((const struct strs *)t->p)->n; /* all lists and maps have {items, n} */
}

struct datum datum_at(const struct datum *t, size_t i, struct datum *ret_key)
{
    const void *p = t->p;
    *ret_key = int_datum((int64_t)i);
    switch (t->of) {
    case FT_STRS:
        return text_datum(((const struct strs *)p)->items[i]);
    case FT_INTS:
        return int_datum(((const struct ints *)p)->items[i]);
    case FT_UUIDS:
        return of_uuid(&((const struct uuids *)p)->items[i]);
    case FT_OBJS:
        return datum_object(t->sub, ((const struct objs *)p)->items[i]);
    case FT_SMAP:
        *ret_key = text_datum(((const struct smap *)p)->items[i].key);
        return text_datum(((const struct smap *)p)->items[i].value);
    case FT_IMAP:
        *ret_key = text_datum(((const struct imap *)p)->items[i].key);
        return int_datum(((const struct imap *)p)->items[i].value);
    case FT_BMAP:
        *ret_key = text_datum(((const struct imap *)p)->items[i].key);
        return bool_datum(((const struct imap *)p)->items[i].value);
    case FT_NMAP:
        *ret_key = text_datum(((const struct nmap *)p)->items[i].key);
        return (struct datum){.type = DATUM_NUM, .d = ((const struct nmap *)p)->items[i].value};
    case FT_OMAP:
        *ret_key = text_datum(((const struct omap *)p)->items[i].key);
        return datum_object(t->sub, ((const struct omap *)p)->items[i].value);
    case FT_OLMAP:
        *ret_key = text_datum(((const struct omap *)p)->items[i].key);
        return (struct datum){.type = DATUM_LIST,
                              .p = ((const struct omap *)p)->items[i].value,
                              .of = FT_OBJS,
                              .sub = t->sub};
    default:
        if (t->type == DATUM_LIST)
            return of_val(&((const struct val *)p)->list.items[i]);
        *ret_key =
            (struct datum){.type = DATUM_TEXT, .s = ((const struct val *)p)->map.entries[i].key};
        return of_val(&((const struct val *)p)->map.entries[i].value);
    }
}

/* The zero value of any member. */
static const struct {
    _Alignas(16) char b[64];
} zero;

struct datum datum_sample(const struct datum *t)
{
    static const enum ftype item_types[FT_MAX] = {
        [FT_STRS] = FT_STR, [FT_INTS] = FT_INT,   [FT_UUIDS] = FT_UUID, [FT_OBJS] = FT_OBJ,
        [FT_SMAP] = FT_STR, [FT_IMAP] = FT_INT,   [FT_BMAP] = FT_BOOL,  [FT_NMAP] = FT_NUM,
        [FT_OMAP] = FT_OBJ, [FT_OLMAP] = FT_OBJS, [FT_VAL] = FT_VAL,
    };
    struct field f = {.type = item_types[t->of], .sub = t->sub};
    return of_field(&f, &zero);
}

enum { FIELDS_MAX = 128 }; /* The most fields that are searched for a similar name. */

static int no_field(const struct schema *s, const char *name, struct err *err)
{
    const char *names[FIELDS_MAX];
    size_t n = 0;
    for (size_t i = 0; i < s->n_fields && n < FIELDS_MAX; i++)
        if (!(s->fields[i].flags & (FF_LOCAL | FF_SECRET)))
            names[n++] = s->fields[i].name;
    const char *near = nearest_name(str_of(name), names, n);
    return err_set(err, -EINVAL,
                   "couldn't find key: struct field with name \"%s\": %s has no field \"%s\"%s%s%s",
                   name, s->name, name, near ? "; did you mean \"" : "", nonull(near),
                   near ? "\"?" : "");
}

static int object_part(const struct datum *t, const char *name, struct datum *ret, struct err *err)
{
    const struct field *f = schema_field(t->sub, str_of(name));
    if (!f || f->flags & (FF_LOCAL | FF_SECRET))
        return no_field(t->sub, name, err);
    assert(f->size <= sizeof(zero));
    *ret = of_field(f, t->p ? field_ptr(f, t->p) : &zero);
    return 0;
}

/* Maps are sorted by key. */
static struct datum map_part(const struct datum *t, const char *name)
{
    for (size_t low = 0, high = datum_count(t); low < high;) {
        size_t middle = low + (high - low) / 2;
        struct datum key, item = datum_at(t, middle, &key);
        int order = strcmp(key.form == TEXT_COUNTED ? key.s.p : key.z, name);
        if (order == 0)
            return item;
        if (order < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return (struct datum){0};
}

int datum_lookup(const struct datum *t, const char *name, struct datum *ret, struct err *err)
{
    struct datum key;
    uint64_t i;
    switch (t->type) {
    case DATUM_OBJECT:
        return object_part(t, name, ret, err);
    case DATUM_MAP:
        *ret = map_part(t, name);
        return 0;
    case DATUM_LIST:
        if (parse_u64(str_of(name), &i) < 0)
            return err_set(err, -EINVAL, "\"%s\" is no position in a list", name);
        *ret = i < datum_count(t) ? datum_at(t, i, &key) : (struct datum){0};
        return 0;
    case DATUM_NONE:
        *ret = *t;
        return 0;
    default:
        return err_set(err, -EINVAL,
                       "\"%s\" is asked of a single value (a key with a dot is written "
                       "Attributes[\"os.name\"])",
                       name);
    }
}
