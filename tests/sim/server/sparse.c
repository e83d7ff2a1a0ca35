// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/server/sparse.h"

enum { DEPTH_MAX = 5 };

static bool roll(struct sparse *s, unsigned percent)
{
    return venv_roll(s->v, 100) < percent;
}

static const char *any_word(struct sparse *s)
{
    return roll(s, 10) ? "" : s->words[venv_roll(s->v, s->n_words)];
}

static const char *word(struct sparse *s, const struct field *f)
{
    const char *fits = roll(s, 80) ? s->some_text(s, f) : NULL;
    return fits ? fits : any_word(s);
}

static int64_t number(struct sparse *s)
{
    static const int64_t some[] = {0, 1, 2, 3, 100, 4096, -1, 5 * NSEC_SEC, 30 * NSEC_MIN};
    return some[venv_roll(s->v, ARRAY_LEN(some))];
}

static void *object(struct sparse *s, const struct schema *schema, int depth);

static struct val value(struct sparse *s)
{
    struct val_entry *e = arena_array(s->a, struct val_entry, 2);
    switch (venv_roll(s->v, 5)) {
    case 0:
        return val_null();
    case 1:
        return val_str(str_of(any_word(s)));
    case 2:
        return val_int(number(s));
    default:
        e[0] = (struct val_entry){str_of("command"), val_str(str_of(any_word(s)))};
        e[1] = (struct val_entry){str_of("args"), {.type = VAL_LIST}};
        return val_map_of(e, venv_roll(s->v, 3));
    }
}

static void fill_plain(struct sparse *s, const struct field *f, void *p)
{
    switch ((enum ftype)f->type) {
    case FT_BOOL:
        *(bool *)p = roll(s, 50);
        break;
    case FT_TRI:
        *(int8_t *)p = (int8_t)venv_roll(s->v, 3) - 1;
        break;
    case FT_INT:
    case FT_DUR:
    case FT_TIME:
        *(int64_t *)p = number(s);
        break;
    case FT_UINT:
        *(uint64_t *)p = venv_roll(s->v, 40);
        break;
    case FT_NUM:
        *(double *)p = (double)number(s) / 3;
        break;
    case FT_STR:
        *(const char **)p = word(s, f);
        break;
    case FT_ENUM: /* codecs let no other value in */
        *(int32_t *)p = (int32_t)venv_roll(s->v, f->texts->n);
        break;
    case FT_UUID:
        *(struct uuid *)p = s->some_id(s, f);
        break;
    case FT_BYTES:
        *(struct str *)p = str_of(word(s, f));
        break;
    case FT_VAL:
        *(struct val *)p = value(s);
        break;
    default:
        abort();
    }
}

static void fill_list(struct sparse *s, const struct field *f, void *p, int depth)
{
    for (uint64_t n = venv_roll(s->v, 3); n > 0; n--) {
        int64_t *i;
        struct objs *l;
        const char *key; /* It is drawn before its value in every build. */
        switch ((enum ftype)f->type) {
        case FT_STRS:
            strs_add(s->a, p, word(s, f));
            break;
        case FT_INTS:
            *(i = arena_new_of(s->a, int64_t)) = number(s);
            *(struct ints *)p = (struct ints){i, 1};
            break;
        case FT_UUIDS:
            uuids_add(s->a, p, &(struct uuid[]){s->some_id(s, f)}[0]);
            break;
        case FT_SMAP:
            key = word(s, f);
            smap_set(s->a, p, key, word(s, f));
            break;
        case FT_IMAP:
            key = word(s, f);
            imap_set(s->a, p, key, number(s));
            break;
        case FT_BMAP:
            key = word(s, f);
            imap_set(s->a, p, key, (int64_t)venv_roll(s->v, 2));
            break;
        case FT_NMAP:
            nmap_set(s->a, p, word(s, f), 0.5);
            break;
        case FT_OBJS:
            objs_add(s->a, p, object(s, f->sub, depth + 1));
            break;
        case FT_OMAP:
            key = word(s, f);
            omap_set(s->a, p, key, object(s, f->sub, depth + 1));
            break;
        case FT_OLMAP:
            l = arena_new_of(s->a, struct objs);
            objs_add(s->a, l, object(s, f->sub, depth + 1));
            omap_set(s->a, p, word(s, f), l);
            break;
        default:
            abort();
        }
    }
}

static bool is_list(const struct field *f)
{
    return f->type >= FT_STRS && f->type != FT_VAL && f->type != FT_OBJ;
}

static void *object(struct sparse *s, const struct schema *schema, int depth)
{
    void *obj = model_new(schema, s->a);
    for (size_t i = 0; i < schema->n_fields; i++) {
        const struct field *f = &schema->fields[i];
        void *p = field_ptr(f, obj);
        if (roll(s, s->missing)) {
            if (roll(s, 50) && f->type == FT_STR)
                *(const char **)p = NULL;
        } else if (f->type == FT_OBJ || (f->sub && depth >= DEPTH_MAX)) {
            if (f->type == FT_OBJ && depth < DEPTH_MAX && !(f->flags & FF_REF))
                *(void **)p = object(s, f->sub, depth + 1);
        } else if (is_list(f)) {
            fill_list(s, f, p, depth);
        } else {
            fill_plain(s, f, p);
        }
    }
    return obj;
}

void *sparse_new(struct sparse *s, const struct schema *schema)
{
    return object(s, schema, 0);
}

void sparse_thin(struct sparse *s, const struct schema *schema, void *obj, const char *keep)
{
    for (size_t i = 0; i < schema->n_fields; i++) {
        const struct field *f = &schema->fields[i];
        void *p = field_ptr(f, obj);
        if (!strstr(keep, f->name) && roll(s, s->missing)) {
            memset(p, 0, f->size);
            field_set_default(f, obj);
        } else if (f->type == FT_OBJ && *(void **)p) {
            sparse_thin(s, f->sub, *(void **)p, keep);
        } else if (f->type == FT_OBJS) {
            OBJS_FOR (void, o, *(struct objs *)p)
                sparse_thin(s, f->sub, o, keep);
        }
    }
}
