// SPDX-License-Identifier: Apache-2.0
/* The template function toTOML. It writes a table's values before its subtables, with sorted keys
 * and two spaces of indentation per level. */
#include <math.h>

#include "template/format.h"
#include "template/functions/number.h"
#include "template/functions/text.h"
#include "template/functions/time.h"
#include "template/response.h"

enum { DEPTH_MAX = 100 };

struct writer {
    struct buf *b;
    const char *why;
};

/* The names of the enclosing tables. */
struct path {
    const struct path *up;
    struct str name;
    int length;
};

static bool is_table(struct any v)
{
    return any_kind(v) == ANY_MAP || (any_kind(v) == ANY_STRUCT && !any_yaml_is_text(v));
}

static bool is_nil(struct any v)
{
    return any_kind(v) == ANY_NIL || (any_kind(v) == ANY_MAP && !v.map) ||
           (any_kind(v) == ANY_LIST && !v.list.items);
}

/* Returns whether `v` is a non-empty list of only tables. */
static bool is_table_array(struct writer *w, struct any v)
{
    bool all = any_kind(v) == ANY_LIST && v.list.n;
    for (size_t i = 0; any_kind(v) == ANY_LIST && i < v.list.n; i++) {
        if (is_nil(v.list.items[i]))
            w->why = "toml: cannot encode array with nil element";
        all = all && is_table(v.list.items[i]);
    }
    return all;
}

static void add_quoted(struct buf *b, struct str s)
{
    static const char from[] = "\t\n\r\"\\\b\f", to[] = "tnr\"\\bf";
    buf_addc(b, '"');
    for (size_t i = 0; i < s.n; i++) {
        const char *simple = s.p[i] ? strchr(from, s.p[i]) : NULL;
        if (simple)
            buf_printf(b, "\\%c", to[simple - from]);
        else if ((unsigned char)s.p[i] < 0x20 || s.p[i] == 0x7f)
            buf_printf(b, "\\u%04x", (unsigned char)s.p[i]);
        else
            buf_addc(b, s.p[i]);
    }
    buf_addc(b, '"');
}

static void add_key(struct buf *b, struct str key)
{
    bool bare = key.n > 0;
    for (size_t i = 0; i < key.n; i++)
        bare = bare &&
               (strchr("_-", key.p[i]) || (key.p[i] >= '0' && key.p[i] <= '9') ||
                ((key.p[i] | 0x20) >= 'a' && (key.p[i] | 0x20) <= 'z')) &&
               key.p[i];
    if (bare)
        buf_add_str(b, key);
    else
        add_quoted(b, key);
}

static void add_path(struct buf *b, const struct path *p)
{
    if (p->up && p->up->length) {
        add_path(b, p->up);
        buf_addc(b, '.');
    }
    add_key(b, p->name);
}

static void add_float(struct buf *b, double d)
{
    size_t from = b->n;
    if (!isfinite(d)) {
        buf_addz(b, isnan(d) ? "nan" : d < 0 ? "-inf" : "inf");
        return;
    }
    float_add(b, d, 'f', -1, 64);
    if (!b->failed && !memchr(b->p + from, '.', b->n - from))
        buf_addz(b, ".0");
}

/* ---- values ---- */

/* Returns the number of a map's entries or a struct's fields. */
static size_t n_entries(struct any v)
{
    size_t n = any_len(v);
    while (any_kind(v) == ANY_STRUCT && v.type->fields && v.type->fields[n])
        n++;
    return n;
}

static struct any_entry entry_at(struct any v, size_t i)
{
    if (any_kind(v) == ANY_STRUCT)
        return (struct any_entry){any_strz(v.type->fields[i]), v.fields[i]};
    return v.map->entries[i];
}

static bool has_text_keys(struct writer *w, struct any v)
{
    if (any_kind(v) == ANY_MAP && v.type->key != &any_type_string)
        w->why = "toml: cannot encode a map with non-string key type";
    return !w->why;
}

static void add_value(struct writer *w, struct any v, int depth);

static void add_inline(struct writer *w, struct any v, int depth)
{
    size_t n = has_text_keys(w, v) ? n_entries(v) : 0, left = n;
    buf_addc(w->b, '{');
    for (int tables = 0; tables < 2; tables++)
        for (size_t i = 0; i < n; i++) {
            struct any_entry e = entry_at(v, i);
            if ((is_table(e.value) || is_table_array(w, e.value)) != tables)
                continue;
            left--;
            if (is_nil(e.value))
                continue;
            add_key(w->b, e.key.s);
            buf_addz(w->b, " = ");
            add_value(w, e.value, depth + 1);
            buf_addz(w->b, left ? ", " : "");
        }
    buf_addc(w->b, '}');
}

static void add_list(struct writer *w, struct any v, int depth)
{
    buf_addc(w->b, '[');
    for (size_t i = 0; i < v.list.n && !w->why; i++) {
        buf_addz(w->b, i ? ", " : "");
        if (is_nil(v.list.items[i]))
            w->why = "toml: cannot encode array with nil element";
        add_value(w, v.list.items[i], depth + 1);
    }
    buf_addc(w->b, ']');
}

static void add_value(struct writer *w, struct any v, int depth)
{
    if (depth > DEPTH_MAX || w->b->n > FORMAT_MAX)
        w->why = "toml: nested too deep or too large";
    if (w->why)
        return;
    if (v.type == &response_type_number)
        buf_add_str(w->b, v.s.n ? v.s : str_of("0"));
    else if (any_is_text(v))
        add_quoted(w->b, v.s);
    else if (any_is_float(v))
        add_float(w->b, v.d);
    else if (any_kind(v) == ANY_TIME)
        time_format_layout(w->b, *v.time, str_of(TIME_RFC3339_NANO));
    else if (v.type == &any_type_duration || any_yaml_is_text(v)) {
        buf_addc(w->b, '"');
        any_print(w->b, v);
        buf_addc(w->b, '"');
    } else if (any_kind(v) == ANY_LIST)
        add_list(w, v, depth);
    else if (is_table(v))
        add_inline(w, v, depth);
    else if (any_kind(v) == ANY_BOOL)
        buf_addz(w->b, v.b ? "true" : "false");
    else
        any_add_integer(w->b, v);
}

/* ---- tables ---- */

static void add_indent(struct writer *w, const struct path *p)
{
    buf_printf(w->b, "%*s", (p->length - 1) * 2, "");
}

static void add_table(struct writer *w, const struct path *p, struct any v);

static void add_header(struct writer *w, const struct path *p, bool list)
{
    if (w->b->n && (list || p->length == 1))
        buf_addc(w->b, '\n');
    add_indent(w, p);
    buf_addz(w->b, list ? "[[" : "[");
    add_path(w->b, p);
    buf_addz(w->b, list ? "]]\n" : "]\n");
}

static void add_entry(struct writer *w, const struct path *up, struct any_entry e)
{
    struct path p = {.up = up, .name = e.key.s, .length = up->length + 1};
    if (is_table(e.value)) {
        add_header(w, &p, false);
        add_table(w, &p, e.value);
    } else if (is_table_array(w, e.value)) {
        for (size_t i = 0; i < e.value.list.n && !w->why; i++) {
            add_header(w, &p, true);
            add_table(w, &p, e.value.list.items[i]);
        }
    } else {
        add_indent(w, &p);
        add_key(w->b, p.name);
        buf_addz(w->b, " = ");
        add_value(w, e.value, p.length);
        buf_addc(w->b, '\n');
    }
}

static void add_table(struct writer *w, const struct path *p, struct any v)
{
    size_t n = has_text_keys(w, v) ? n_entries(v) : 0;
    if (p->length > DEPTH_MAX || w->b->n > FORMAT_MAX)
        w->why = "toml: nested too deep or too large";
    for (int tables = 0; tables < 2; tables++)
        for (size_t i = 0; i < n && !w->why; i++) {
            struct any_entry e = entry_at(v, i);
            if (!is_nil(e.value) && (is_table(e.value) || is_table_array(w, e.value)) == tables)
                add_entry(w, p, e);
        }
}

static int fn_to_toml(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    struct writer w = {.b = &b};
    struct any v = c->args[0];
    if (is_table(v))
        add_table(&w, &(struct path){0}, v);
    else if (is_nil(v) || is_table_array(&w, v))
        w.why = "toml: there is no table to write";
    else
        add_value(&w, v, 0);
    if (w.why)
        return call_fail(c, "toTOML: %s", w.why);
    return call_str(c, text_trim(buf_str(&b)), ret);
}

const struct function fn_toml[] = {{"toTOML", "v", fn_to_toml}, {0}};
