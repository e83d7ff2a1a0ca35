// SPDX-License-Identifier: Apache-2.0
/* The JSON writer: punctuation, indentation, strings and numbers. */
#include <math.h>
#include <stdio.h>

#include "base/base64.h"
#include "model/json.h"
#include "model/json_plain.h"

struct json_writer json_writer(struct buf *out, unsigned flags)
{
    return (struct json_writer){.out = out, .flags = flags};
}

static void new_line(struct json_writer *w)
{
    if (!(w->flags & JSONF_PRETTY))
        return;
    buf_addc(w->out, '\n');
    for (int i = 0; i < w->depth; i++)
        buf_add(w->out, "    ", 4);
}

/* Whatever has to stand before the next value or key. */
static void separate(struct json_writer *w)
{
    if (w->keyed) {
        w->keyed = false;
        return;
    }
    if (w->filled)
        buf_addc(w->out, ',');
    if (w->depth)
        new_line(w);
    w->filled = true;
}

static void open_with(struct json_writer *w, char c)
{
    separate(w);
    buf_addc(w->out, c);
    w->depth++;
    w->filled = false;
}

static void close_with(struct json_writer *w, char c)
{
    if (w->out->failed) /* Other functions have left out their part, so the depth may be wrong. */
        return;
    assert(w->depth > 0 && !w->keyed);
    w->depth--;
    if (w->filled)
        new_line(w);
    buf_addc(w->out, c);
    w->filled = true;
}

void jw_obj_begin(struct json_writer *w)
{
    open_with(w, '{');
}

void jw_obj_end(struct json_writer *w)
{
    close_with(w, '}');
}

void jw_obj_reopen(struct json_writer *w)
{
    struct buf *b = w->out;
    if (b->failed)
        return;
    assert(b->n && b->p[b->n - 1] == '}');
    do
        b->p[--b->n] = '\0';
    while (b->p[b->n - 1] == ' ' || b->p[b->n - 1] == '\n');
    w->depth++;
    w->filled = b->p[b->n - 1] != '{';
}

void jw_arr_begin(struct json_writer *w)
{
    open_with(w, '[');
}

void jw_arr_end(struct json_writer *w)
{
    close_with(w, ']');
}

/* Length of the well-formed UTF-8 sequence at p, 0 when there is none. */
static size_t utf8_len(const unsigned char *p, size_t left)
{
    static const uint32_t least[] = {0, 0, 0x80, 0x800, 0x10000};
    size_t n = p[0] < 0x80 ? 1 : p[0] >> 5 == 6 ? 2 : p[0] >> 4 == 14 ? 3 : p[0] >> 3 == 30 ? 4 : 0;
    if (n == 1 || n == 0 || n > left)
        return n == 1;
    uint32_t c = p[0] & (0xffu >> (n + 1));
    for (size_t i = 1; i < n; i++) {
        if (p[i] >> 6 != 2)
            return 0;
        c = c << 6 | (p[i] & 63);
    }
    return c < least[n] || c > 0x10ffff || (c >= 0xd800 && c < 0xe000) ? 0 : n;
}

static void add_escaped(struct buf *b, unsigned char c)
{
    const char *at = strchr("\"\"\\\\\nn\rr\tt\bb\ff", c);
    if (c && at)
        buf_printf(b, "\\%c", at[1]);
    else
        buf_printf(b, "\\u%04x", c);
}

static void add_text(struct buf *b, struct str s)
{
    const unsigned char *p = (const unsigned char *)s.p;
    size_t plain = 0;
    buf_addc(b, '"');
    for (size_t i = 0; i < s.n;) {
        if (is_plain(p[i])) {
            i++;
            continue;
        }
        size_t n = utf8_len(p + i, s.n - i);
        /* U+2028 and U+2029 end a line in JavaScript; Go's encoders escape them. */
        bool line_end = n == 3 && p[i] == 0xe2 && p[i + 1] == 0x80 && (p[i + 2] & 0xfe) == 0xa8;
        if (n > 1 && !line_end) {
            i += n;
            continue;
        }
        buf_add(b, p + plain, i - plain);
        if (line_end)
            buf_addz(b, p[i + 2] & 1 ? "\\u2029" : "\\u2028");
        else if (!n)
            buf_addz(b, "\\ufffd");
        else
            add_escaped(b, p[i]);
        i += n ? n : 1;
        plain = i;
    }
    buf_add(b, p + plain, s.n - plain);
    buf_addc(b, '"');
}

void jw_key(struct json_writer *w, const char *key)
{
    separate(w);
    add_text(w->out, str_of(key));
    buf_addc(w->out, ':');
    if (w->flags & JSONF_PRETTY)
        buf_addc(w->out, ' ');
    w->keyed = true;
}

void jw_null(struct json_writer *w)
{
    separate(w);
    buf_addz(w->out, "null");
}

void jw_bool(struct json_writer *w, bool b)
{
    separate(w);
    buf_addz(w->out, b ? "true" : "false");
}

void jw_int(struct json_writer *w, int64_t i)
{
    if (i >= 0) {
        jw_uint(w, (uint64_t)i);
        return;
    }
    separate(w);
    buf_printf(w->out, "%lld", (long long)i);
}

void jw_uint(struct json_writer *w, uint64_t u)
{
    char z[20];
    separate(w);
    buf_add(w->out, z, (size_t)(put_decimal(z, u) - z));
}

void jw_num(struct json_writer *w, double d)
{
    char z[40];
    if (!isfinite(d)) {
        jw_null(w);
        return;
    }
    separate(w);
    for (int digits = 15; digits <= 17; digits++) {
        snprintf(z, sizeof(z), "%.*g", digits, d);
        if (strtod(z, NULL) == d)
            break;
    }
    buf_addz(w->out, z);
}

void jw_strn(struct json_writer *w, struct str s)
{
    separate(w);
    add_text(w->out, s);
}

void jw_str(struct json_writer *w, const char *z)
{
    jw_strn(w, str_of(nonull(z)));
}

void jw_time(struct json_writer *w, nsec_t t)
{
    char z[PLAIN_MAX];
    separate(w);
    buf_add(w->out, z, (size_t)(put_time(z, t, w->flags & JSONF_AGENT) - z));
}

struct buf *jw_compact_begin(struct json_writer *w, struct buf *scratch)
{
    if (w->flags & JSONF_PRETTY) {
        scratch->max = w->out->max;
        scratch->failed = w->out->failed;
        return scratch;
    }
    separate(w);
    return w->out;
}

static size_t token_len(const char *z)
{
    size_t n = 1;
    if (*z != '"')
        return strcspn(z, ",]}");
    while (z[n] != '"')
        n += z[n] == '\\' ? 2 : 1;
    return n + 1;
}

/* Of JSON without white space. */
static void add_indented(struct json_writer *w, const char *z)
{
    for (size_t n; *z && !w->out->failed; z += n) {
        n = 1;
        if (*z == '{' || *z == '[') {
            open_with(w, *z);
        } else if (*z == '}' || *z == ']') {
            close_with(w, *z);
        } else if (*z == ':') {
            buf_addz(w->out, ": ");
            w->keyed = true;
        } else if (*z != ',') {
            separate(w);
            buf_add(w->out, z, n = token_len(z));
        }
    }
}

void jw_compact_end(struct json_writer *w, struct buf *text)
{
    if (text == w->out)
        return;
    if (text->failed) {
        w->out->failed = true;
        w->out->is_full |= text->is_full;
        separate(w);
    } else {
        add_indented(w, text->p);
    }
    buf_free(text);
}

void jw_val(struct json_writer *w, struct val v)
{
    switch (v.type) {
    case VAL_BOOL:
        jw_bool(w, v.b);
        break;
    case VAL_INT:
        jw_int(w, v.i);
        break;
    case VAL_NUM:
        if (v.exact && w->flags & JSONF_EXACT) {
            separate(w);
            buf_addz(w->out, v.exact);
        } else {
            jw_num(w, v.d);
        }
        break;
    case VAL_STR:
        jw_strn(w, v.s);
        break;
    case VAL_LIST:
        jw_arr_begin(w);
        for (size_t i = 0; i < v.list.n; i++)
            jw_val(w, v.list.items[i]);
        jw_arr_end(w);
        break;
    case VAL_MAP:
        jw_obj_begin(w);
        for (size_t i = 0; i < v.map.n; i++) {
            jw_key(w, v.map.entries[i].key.p);
            jw_val(w, v.map.entries[i].value);
        }
        jw_obj_end(w);
        break;
    default:
        jw_null(w);
    }
}

void val_to_json(struct val v, struct buf *out, unsigned flags)
{
    struct json_writer w = json_writer(out, flags);
    jw_val(&w, v);
}
