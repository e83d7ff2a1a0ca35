// SPDX-License-Identifier: Apache-2.0
/* Objects to JSON, from the field tables. Text is written through a bare pointer, which each
 * function takes and returns, and without white space: the writer indents it where that is wanted.
 * Rare values go by the writer's own functions. */
#include "base/base64.h"
#include "model/json.h"
#include "model/json_plain.h"

/* A key, a value that is no list or object, and punctuation. */
enum { ROOM = UINT8_MAX + FIELD_NAME_STEP + PLAIN_MAX };

struct out {
    struct json_writer rare;
    const char *limit;  /* a pointer below it has ROOM */
    unsigned odd_flags; /* A field with one of these flags needs put_odd_member(). */
    char lost[ROOM];    /* written to once memory is short */
};

/* The buffer gets what was written up to p, and may be used until take_over(). */
static struct json_writer *hand_back(struct out *o, char *p)
{
    struct buf *b = o->rare.out;
    if (!b->failed) {
        *p = '\0';
        b->n = (size_t)(p - b->p);
    }
    o->rare.filled = false;
    return &o->rare;
}

static char *take_over(struct out *o)
{
    struct buf *b = o->rare.out;
    char *p = buf_reserve(b, ROOM);
    o->limit = p ? b->p + b->cap - ROOM : o->lost;
    return p ?: o->lost;
}

static inline char *room(struct out *o, char *p)
{
    if (__builtin_expect(p < o->limit, true))
        return p;
    hand_back(o, p);
    return take_over(o);
}

/* Every item is followed by a comma, and the last one's makes way for this. */
static inline char *close_with(struct out *o, char *p, char c)
{
    p -= p[-1] == ',';
    *p = c;
    return room(o, p + 1);
}

static inline char *put_str(struct out *o, char *p, const char *z)
{
    char *end = put_text(p, nonull(z));
    if (__builtin_expect(end != NULL, true))
        return end;
    jw_str(hand_back(o, p), z);
    return take_over(o);
}

static inline char *put_int(char *p, int64_t i)
{
    *p = '-';
    return i < 0 ? put_decimal(p + 1, -(uint64_t)i) : put_decimal(p, (uint64_t)i);
}

static inline char *put_bool(char *p, bool b)
{
    return b ? PUT(p, "true") : PUT(p, "false");
}

static char *put_num(struct out *o, char *p, double d)
{
    jw_num(hand_back(o, p), d);
    return take_over(o);
}

static char *put_rare(struct out *o, char *p, const struct field *f, const void *v)
{
    struct json_writer *w = hand_back(o, p);
    cleanup_buf struct buf text = {0};
    if (f->type == FT_VAL) {
        jw_val(w, *(const struct val *)v);
        return take_over(o);
    }
    if (f->type != FT_DUR)
        base64_encode(&text, *(const struct str *)v);
    else if (*(const nsec_t *)v || !(f->flags & FF_BLANK))
        duration_format(&text, *(const nsec_t *)v);
    w->out->failed |= text.failed;
    jw_strn(w, text.n ? buf_str(&text) : str_of(""));
    return take_over(o);
}

static char *put_obj(struct out *o, char *p, const struct schema *s, const void *obj);

void json_fetch_ahead(const struct schema *s, const struct objs *l, size_t i)
{
    enum { AHEAD = 3 };
    const void *obj = i + AHEAD < l->n ? l->items[i + AHEAD] : NULL;
    for (const struct field *f = s->fields; obj && f < s->fields + s->n_fields; f++)
        if (f->type == FT_STR || f->type >= FT_OBJ)
            __builtin_prefetch(*(void *const *)field_ptr(f, obj));
}

static char *put_objs(struct out *o, char *p, const struct schema *s, const struct objs *l)
{
    *p++ = '[';
    for (size_t i = 0; i < l->n; i++) {
        json_fetch_ahead(s, l, i);
        p = put_obj(o, room(o, p), s, l->items[i]);
        *p++ = ',';
    }
    return close_with(o, p, ']');
}

static char *put_list(struct out *o, char *p, const struct field *f, const void *v)
{
    *p++ = '[';
    for (size_t i = 0; i < ((const struct strs *)v)->n; i++) {
        p = room(o, p);
        if (f->type == FT_STRS)
            p = put_str(o, p, ((const struct strs *)v)->items[i]);
        else if (f->type == FT_INTS)
            p = put_int(p, ((const struct ints *)v)->items[i]);
        else
            p = put_id(p, &((const struct uuids *)v)->items[i]);
        *p++ = ',';
    }
    return close_with(o, p, ']');
}

/* Items of all maps begin with their key. */
static char *put_map(struct out *o, char *p, const struct field *f, const void *v)
{
    const struct omap *m = v;
    *p++ = '{';
    for (size_t i = 0; i < m->n; i++) {
        const void *item = f->type == FT_IMAP || f->type == FT_BMAP
                               ? (const void *)&((const struct imap *)v)->items[i]
                           : f->type == FT_NMAP ? (const void *)&((const struct nmap *)v)->items[i]
                                                : &m->items[i];
        p = room(o, PUT(put_str(o, room(o, p), *(const char *const *)item), ":"));
        if (f->type == FT_SMAP)
            p = put_str(o, p, ((const struct skv *)item)->value);
        else if (f->type == FT_OMAP)
            p = put_obj(o, p, f->sub, ((const struct okv *)item)->value);
        else if (f->type == FT_OLMAP)
            p = put_objs(o, p, f->sub, ((const struct okv *)item)->value);
        else if (f->type == FT_IMAP)
            p = put_int(p, ((const struct ikv *)item)->value);
        else if (f->type == FT_BMAP)
            p = put_bool(p, ((const struct ikv *)item)->value);
        else
            p = put_num(o, p, ((const struct nkv *)item)->value);
        *p++ = ',';
    }
    return close_with(o, p, '}');
}

static char *put_defaults(struct out *o, char *p, const struct schema *s)
{
    _Alignas(max_align_t) char small[256];
    cleanup_free void *large = s->size > sizeof(small) ? malloc(s->size) : NULL;
    void *obj = s->size > sizeof(small) ? large : small;
    if (obj)
        model_init(s, memset(obj, 0, s->size));
    else
        hand_back(o, p)->out->failed = true;
    return put_obj(o, obj ? p : take_over(o), s, obj);
}

/* Go's nil, which is null: what is unset, and lists, maps and bytes that are empty. */
static inline bool is_nil(const struct out *o, const struct field *f, bool empty)
{
    return empty && !(f->flags & FF_THERE && o->rare.flags & JSONF_AGENT);
}

static inline __attribute__((always_inline)) char *put_value(struct out *o, char *p,
                                                             const struct field *f, const void *v)
{
    switch ((enum ftype)f->type) {
    case FT_BOOL:
        return put_bool(p, *(const bool *)v);
    case FT_TRI:
        if (*(const int8_t *)v == TRI_UNSET)
            break;
        return put_bool(p, *(const int8_t *)v == 1);
    case FT_INT:
    case FT_DUR:
        if (*(const int64_t *)v == INT_UNSET && f->flags & FF_OPT)
            break;
        if (f->flags & FF_TEXT && f->type == FT_DUR)
            return put_rare(o, p, f, v);
        return put_int(p, *(const int64_t *)v);
    case FT_UINT:
        return put_decimal(p, *(const uint64_t *)v);
    case FT_NUM:
        return put_num(o, p, *(const double *)v);
    case FT_TIME:
        return put_time(p, *(const nsec_t *)v, o->rare.flags & JSONF_AGENT);
    case FT_STR:
        if (!isempty(*(const char *const *)v))
            return put_str(o, p, *(const char *const *)v);
        if (f->flags & FF_OPT)
            break;
        return PUT(p, "\"\"");
    case FT_ENUM:
        return put_str(o, p, enum_text(f->texts, *(const int32_t *)v));
    case FT_UUID:
        return put_id(p, v);
    case FT_BYTES:
        if (!((const struct str *)v)->n)
            break;
        return put_rare(o, p, f, v);
    case FT_VAL:
        return put_rare(o, p, f, v);
    case FT_OBJ:
        if (is_nil(o, f, !*(void *const *)v))
            break;
        return *(void *const *)v ? put_obj(o, p, f->sub, *(void *const *)v)
                                 : put_defaults(o, p, f->sub);
    case FT_OBJS:
        if (is_nil(o, f, !((const struct objs *)v)->n))
            break;
        return put_objs(o, p, f->sub, v);
    case FT_STRS:
    case FT_INTS:
    case FT_UUIDS:
        if (is_nil(o, f, !((const struct strs *)v)->n))
            break;
        return put_list(o, p, f, v);
    default:
        if (is_nil(o, f, !((const struct omap *)v)->n))
            break;
        return put_map(o, p, f, v);
    }
    return PUT(p, "null");
}

static bool is_hidden(const struct out *o, const struct field *f)
{
    return f->flags & FF_SECRET && !(o->rare.flags & JSONF_SECRETS);
}

static char *put_field(struct out *o, char *p, const struct field *f, const void *obj)
{
    if (!is_hidden(o, f))
        return put_value(o, p, f, field_ptr(f, obj));
    return f->type == FT_STR || f->type == FT_UUID ? PUT(p, "\"\"") : PUT(p, "null");
}

static bool omits_empty(const struct out *o, const struct field *f)
{
    if (f->flags & FF_NO_NULL && o->rare.flags & JSONF_EVENT)
        return true;
    return f->flags & FF_OMIT && !f->def && !(f->flags & FF_IN_API && o->rare.flags & JSONF_AGENT);
}

/* One that may be left out, is secret, or has a name of unknown length. */
static char *put_odd_member(struct out *o, char *p, const struct field *f, const void *obj)
{
    if ((f->flags & FF_LOCAL && !(o->rare.flags & JSONF_LOCAL)) ||
        (omits_empty(o, f) && (is_hidden(o, f) || field_is_empty(f, obj))))
        return p;
    p = PUT(put_str(o, room(o, p), f->name), ":");
    return PUT(put_field(o, room(o, p), f, obj), ",");
}

static char *put_obj(struct out *o, char *p, const struct schema *s, const void *obj)
{
    if (!obj || o->limit == o->lost)
        return PUT(p, "null");
    *p++ = '{';
    for (const struct field *f = s->fields, *end = f + s->n_fields; f < end; f++) {
        if (__builtin_expect(f->flags & o->odd_flags || !f->name_n, false)) {
            p = put_odd_member(o, p, f, obj);
            continue;
        }
        p = put_value(o, put_key(room(o, p), f), f, field_ptr(f, obj));
        *p++ = ',';
    }
    return close_with(o, p, '}');
}

static char *begin(struct out *o, struct json_writer *w, struct buf *scratch)
{
    o->rare = json_writer(jw_compact_begin(w, scratch), w->flags & ~(unsigned)JSONF_PRETTY);
    o->odd_flags = FF_LOCAL | FF_OMIT | FF_SECRET | (w->flags & JSONF_EVENT ? FF_NO_NULL : 0);
    return take_over(o);
}

static void end(struct out *o, char *p, struct json_writer *w)
{
    jw_compact_end(w, hand_back(o, p)->out);
}

void jw_obj(struct json_writer *w, const struct schema *s, const void *obj)
{
    struct buf scratch = {0};
    struct out o;
    end(&o, put_obj(&o, begin(&o, w, &scratch), s, obj), w);
}

void jw_objs(struct json_writer *w, const struct schema *s, const struct objs *l)
{
    struct buf scratch = {0};
    struct out o;
    end(&o, put_objs(&o, begin(&o, w, &scratch), s, l), w);
}

void jw_field(struct json_writer *w, const struct field *f, const void *obj)
{
    struct buf scratch = {0};
    struct out o;
    end(&o, put_field(&o, begin(&o, w, &scratch), f, obj), w);
}

void model_json(const struct schema *s, const void *obj, struct buf *out, unsigned flags)
{
    struct json_writer w = json_writer(out, flags);
    jw_obj(&w, s, obj);
}
