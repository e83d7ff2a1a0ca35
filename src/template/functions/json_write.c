// SPDX-License-Identifier: Apache-2.0
/* Encodes template values as Go's encoding/json does. */
#include <math.h>

#include "base/base64.h"
#include "template/format.h"
#include "template/functions/json.h"
#include "template/functions/number.h"
#include "template/functions/text.h"
#include "template/functions/time.h"
#include "template/response.h"

enum { DEPTH_MAX = 200 };

struct writer {
    struct buf *b;
    unsigned form;
    int depth;
    const char *why;
};

static void add_text(struct writer *w, struct str s)
{
    static const char from[] = "\"\\\b\f\n\r\t", to[] = "\"\\bfnrt";
    buf_addc(w->b, '"');
    while (s.n) {
        bool bad = !utf8_len(s.p, s.n);
        uint32_t c = utf8_next(&s);
        const char *simple = c && c < 0x80 ? strchr(from, (int)c) : NULL;
        if (simple)
            buf_printf(w->b, "\\%c", to[simple - from]);
        else if (bad || c < 0x20 || c == 0x2028 || c == 0x2029 ||
                 ((w->form & JSON_ESCAPED) && (c == '<' || c == '>' || c == '&')))
            buf_printf(w->b, "\\u%04x", bad ? 0xfffd : (unsigned)c);
        else
            utf8_add(w->b, c);
    }
    buf_addc(w->b, '"');
}

/* Uses an exponent only below 1e-6 and from 1e21 on, and without a leading zero: "1e-7". */
static void add_float(struct writer *w, double d, int bits)
{
    if (!isfinite(d)) {
        w->why = "unsupported value: not a finite number";
        return;
    }
    double size = fabs(d);
    bool exponent = size != 0 && (size < 1e-6 || size >= 1e21);
    float_add(w->b, d, exponent ? 'e' : 'f', -1, bits);
    if (exponent && w->b->n > 4 && memcmp(w->b->p + w->b->n - 4, "e-0", 3) == 0) {
        w->b->p[w->b->n - 2] = w->b->p[w->b->n - 1];
        w->b->p[--w->b->n] = '\0';
    }
}

/* Writes the comma and the line break before an item. */
static void begin_item(struct writer *w, bool first)
{
    buf_addz(w->b, first ? "" : ",");
    if (w->form & JSON_PRETTY)
        buf_printf(w->b, "\n%*s", w->depth * 2, "");
}

static void end_container(struct writer *w, bool empty, char c)
{
    w->depth--;
    if (!empty && (w->form & JSON_PRETTY))
        buf_printf(w->b, "\n%*s", w->depth * 2, "");
    buf_addc(w->b, c);
}

static void add_value(struct writer *w, struct any v);

static void add_key(struct writer *w, struct str key)
{
    add_text(w, key);
    buf_addz(w->b, w->form & JSON_PRETTY ? ": " : ":");
}

static void add_list(struct writer *w, struct any v)
{
    if (!v.list.items) {
        buf_addz(w->b, "null");
        return;
    }
    if (v.type->elem == &any_type_uint8) {
        cleanup_buf struct buf bytes = {0};
        for (size_t i = 0; i < v.list.n; i++)
            buf_addc(&bytes, (char)v.list.items[i].u);
        buf_addc(w->b, '"');
        base64_encode(w->b, buf_str(&bytes));
        buf_addc(w->b, '"');
        return;
    }
    buf_addc(w->b, '[');
    w->depth++;
    for (size_t i = 0; i < v.list.n && !w->why; i++) {
        begin_item(w, i == 0);
        add_value(w, v.list.items[i]);
    }
    end_container(w, v.list.n == 0, ']');
}

/* JSON sorts numeric keys as strings, which differs from the map's order. */
static int by_text(const void *a, const void *b)
{
    return str_cmp((*(const struct any_entry *const *)a)->key.s,
                   (*(const struct any_entry *const *)b)->key.s);
}

static void add_numeric_keys(struct writer *w, const struct any_map *m)
{
    cleanup_buf struct buf names = {0};
    cleanup_free struct any_entry *texts = calloc(m->n + 1, sizeof(*texts));
    cleanup_free const struct any_entry **order = calloc(m->n + 1, sizeof(*order));
    /* The keys point into `names`, so it must not move. */
    if (!texts || !order || !buf_reserve(&names, m->n * 24)) {
        w->b->failed = true;
        return;
    }
    for (size_t i = 0; i < m->n; i++) {
        size_t from = names.n;
        any_add_integer(&names, m->entries[i].key);
        texts[i] =
            (struct any_entry){any_str(str_n(names.p + from, names.n - from)), m->entries[i].value};
        order[i] = &texts[i];
    }
    qsort(order, m->n, sizeof(*order), by_text);
    for (size_t i = 0; i < m->n && !w->why; i++) {
        begin_item(w, i == 0);
        add_key(w, order[i]->key.s);
        add_value(w, order[i]->value);
    }
}

static void add_map(struct writer *w, struct any v)
{
    const struct any_map *m = v.map;
    enum any_kind key = v.type->key ? v.type->key->kind : ANY_NIL;
    if (key == ANY_NIL || key == ANY_BOOL || key == ANY_FLOAT64) {
        w->why = "unsupported type: map[interface {}]interface {}";
        return;
    }
    if (!m) {
        buf_addz(w->b, "null");
        return;
    }
    buf_addc(w->b, '{');
    w->depth++;
    if (key != ANY_STRING)
        add_numeric_keys(w, m);
    for (size_t i = 0; i < m->n && key == ANY_STRING && !w->why; i++) {
        begin_item(w, i == 0);
        add_key(w, m->entries[i].key.s);
        add_value(w, m->entries[i].value);
    }
    end_container(w, m->n == 0, '}');
}

static void add_struct(struct writer *w, struct any v)
{
    size_t i = 0;
    if (v.type->json_is_text) {
        cleanup_buf struct buf text = {0};
        any_print(&text, v);
        add_text(w, buf_str(&text));
        return;
    }
    if (v.type->pointer && !v.fields && v.type->fields) {
        buf_addz(w->b, "null");
        return;
    }
    buf_addc(w->b, '{');
    w->depth++;
    for (; v.type->fields && v.type->fields[i] && !w->why; i++) {
        begin_item(w, i == 0);
        add_key(w, str_of(v.type->fields[i]));
        add_value(w, v.fields[i]);
    }
    end_container(w, i == 0, '}');
}

static void add_value(struct writer *w, struct any v)
{
    if (w->depth > DEPTH_MAX || w->b->n > FORMAT_MAX) {
        w->why = w->depth > DEPTH_MAX ? "unsupported value: nested too deep, or in a circle"
                                      : "the result is too large";
        return;
    }
    switch (any_kind(v)) {
    case ANY_NIL:
        buf_addz(w->b, "null");
        break;
    case ANY_BOOL:
        buf_addz(w->b, v.b ? "true" : "false");
        break;
    case ANY_STRING:
        if (v.type == &response_type_number)
            buf_add_str(w->b, v.s.n ? v.s : str_of("0"));
        else
            add_text(w, v.s);
        break;
    case ANY_FLOAT32:
    case ANY_FLOAT64:
        add_float(w, v.d, any_kind(v) == ANY_FLOAT32 ? 32 : 64);
        break;
    case ANY_LIST:
        add_list(w, v);
        break;
    case ANY_MAP:
        add_map(w, v);
        break;
    case ANY_STRUCT:
        add_struct(w, v);
        break;
    case ANY_TIME:
        buf_addc(w->b, '"');
        time_format_layout(w->b, *v.time, str_of(TIME_RFC3339_NANO));
        buf_addc(w->b, '"');
        break;
    default:
        any_add_integer(w->b, v);
    }
}

const char *json_write(struct buf *b, struct any v, unsigned form)
{
    struct writer w = {.b = b, .form = form};
    add_value(&w, v);
    return w.why;
}
