// SPDX-License-Identifier: Apache-2.0
/* Formats a value of any type for one printf directive. */
#include <limits.h>

#include "base/text.h"
#include "template/format_internal.h"

enum { DEPTH_MAX = 100 };

/* ---- texts ---- */

static struct str cut_to_precision(const struct directive *d, struct str s)
{
    struct str rest = s;
    if (!d->has_precision)
        return s;
    for (int n = d->precision; n > 0 && rest.n; n--)
        utf8_next(&rest);
    return str_n(s.p, s.n - rest.n);
}

static bool can_backquote(struct str s)
{
    while (s.n) {
        bool bad = !utf8_len(s.p, s.n);
        uint32_t c = utf8_next(&s);
        if (bad || c == 0xfeff || (c < ' ' && c != '\t') || c == '`' || c == 0x7f)
            return false;
    }
    return true;
}

static void put_quoted(struct directive *d, struct str s)
{
    cleanup_buf struct buf b = {0};
    s = cut_to_precision(d, s);
    if (d->sharp && can_backquote(s))
        buf_printf(&b, "`" STR_FMT "`", STR_ARG(s));
    else
        quote_add(&b, s, '"', d->plus);
    d->b->failed |= b.failed;
    put_text(d, buf_str(&b));
}

static void put_bytes_in_hex(struct directive *d, struct str s, bool upper)
{
    const char *digits = upper ? "0123456789ABCDEF" : "0123456789abcdef";
    cleanup_buf struct buf b = {0};
    if (d->has_precision && (size_t)d->precision < s.n)
        s.n = (size_t)d->precision;
    for (size_t i = 0; i < s.n; i++) {
        unsigned char c = (unsigned char)s.p[i];
        if (i && d->space)
            buf_addc(&b, ' ');
        if (d->sharp && (i == 0 || d->space))
            buf_addz(&b, upper ? "0X" : "0x");
        buf_addc(&b, digits[c >> 4]);
        buf_addc(&b, digits[c & 15]);
    }
    d->b->failed |= b.failed;
    put_text(d, buf_str(&b));
}

bool put_string(struct directive *d, struct str s, uint32_t verb)
{
    if (verb == 'q' || (verb == 'v' && d->sharp_v))
        put_quoted(d, s);
    else if (verb == 'v' || verb == 's')
        put_text(d, cut_to_precision(d, s));
    else if (verb == 'x' || verb == 'X')
        put_bytes_in_hex(d, s, verb == 'X');
    else
        return false;
    return true;
}

/* ---- all kinds ---- */

static void put_value(struct directive *d, struct any v, uint32_t verb, int depth);

static void put_bad_verb(struct directive *d, struct any v, uint32_t verb)
{
    bool outer = d->erroring;
    d->erroring = true;
    buf_addz(d->b, "%!");
    utf8_add(d->b, verb);
    buf_addc(d->b, '(');
    if (any_kind(v) == ANY_NIL) {
        buf_addz(d->b, "<nil>");
    } else {
        buf_printf(d->b, "%s=", any_type_name(v));
        put_value(d, v, 'v', 0);
    }
    buf_addc(d->b, ')');
    d->erroring = outer;
}

static bool put_by_method(struct directive *d, struct any v, uint32_t verb)
{
    cleanup_buf struct buf b = {0};
    if (d->erroring || d->sharp_v || !v.type->text || verb > 127 || !verb ||
        !strchr("vsxXq", (int)verb))
        return false;
    v.type->text(&b, v);
    d->b->failed |= b.failed;
    return put_string(d, buf_str(&b), verb);
}

static void put_separator(struct directive *d, size_t i)
{
    if (i)
        buf_addz(d->b, d->sharp_v ? ", " : " ");
}

/* Formats an item of a container. A NULL `type` means interface {}. */
static void put_item(struct directive *d, const struct any_type *type, struct any v, uint32_t verb,
                     int depth)
{
    if (any_kind(v) == ANY_NIL && !type)
        buf_addz(d->b, d->sharp_v ? "interface {}(nil)" : "<nil>");
    else
        put_value(d, v, verb, depth);
}

static bool put_byte_list(struct directive *d, struct any v, uint32_t verb)
{
    cleanup_buf struct buf b = {0};
    if (verb > 127 || !verb || !strchr("sqxX", (int)verb) || v.type->elem != &any_type_uint8)
        return false;
    for (size_t i = 0; i < v.list.n; i++)
        buf_addc(&b, (char)v.list.items[i].u);
    d->b->failed |= b.failed;
    return put_string(d, buf_str(&b), verb);
}

static void put_list(struct directive *d, struct any v, uint32_t verb, int depth)
{
    if (put_byte_list(d, v, verb))
        return;
    if (d->sharp_v)
        buf_addz(d->b, v.type == &any_type_bytes ? "[]byte" : v.type->name);
    if (d->sharp_v && !v.list.items) {
        buf_addz(d->b, "(nil)");
        return;
    }
    buf_addc(d->b, d->sharp_v ? '{' : '[');
    for (size_t i = 0; i < v.list.n && d->b->n <= FORMAT_MAX; i++) {
        put_separator(d, i);
        put_item(d, v.type->elem, v.list.items[i], verb, depth + 1);
    }
    buf_addc(d->b, d->sharp_v ? '}' : ']');
}

static void put_map(struct directive *d, struct any v, uint32_t verb, int depth)
{
    buf_addz(d->b, d->sharp_v ? v.type->name : "map");
    if (d->sharp_v && !v.map) {
        buf_addz(d->b, "(nil)");
        return;
    }
    buf_addc(d->b, d->sharp_v ? '{' : '[');
    for (size_t i = 0; i < any_len(v) && d->b->n <= FORMAT_MAX; i++) {
        put_separator(d, i);
        put_item(d, v.type->key, v.map->entries[i].key, verb, depth + 1);
        buf_addc(d->b, ':');
        put_item(d, v.type->elem, v.map->entries[i].value, verb, depth + 1);
    }
    buf_addc(d->b, d->sharp_v ? '}' : ']');
}

static void put_struct(struct directive *d, struct any v, uint32_t verb, int depth)
{
    const char *name = v.type->name;
    if (v.type->pointer)
        buf_addc(d->b, '&');
    if (d->sharp_v)
        buf_addz(d->b, name + (v.type->pointer && *name == '*'));
    buf_addc(d->b, '{');
    for (size_t i = 0; v.type->fields && v.type->fields[i] && d->b->n <= FORMAT_MAX; i++) {
        put_separator(d, i);
        if (d->sharp_v || d->plus_v)
            buf_printf(d->b, "%s:", v.type->fields[i]);
        put_item(d, NULL, v.fields[i], verb, depth + 1);
    }
    buf_addc(d->b, '}');
}

static bool put_simple(struct directive *d, struct any v, uint32_t verb)
{
    if (any_is_int(v))
        return put_integer(d, v.u, true, verb);
    if (any_is_uint(v))
        return put_integer(d, v.u, false, verb);
    if (any_is_float(v))
        return put_float(d, v.d, any_kind(v) == ANY_FLOAT32 ? 32 : 64, verb);
    if (any_kind(v) == ANY_STRING)
        return put_string(d, v.s, verb);
    bool fits = any_kind(v) == ANY_BOOL && (verb == 't' || verb == 'v');
    if (fits)
        put_text(d, str_of(v.b ? "true" : "false"));
    return fits;
}

static void put_value(struct directive *d, struct any v, uint32_t verb, int depth)
{
    if (depth > DEPTH_MAX || d->b->n > FORMAT_MAX) {
        buf_addz(d->b, "…");
        return;
    }
    if (any_kind(v) == ANY_NIL) {
        if (verb == 'v')
            put_text(d, str_of("<nil>"));
        else
            put_bad_verb(d, v, verb);
        return;
    }
    if (put_by_method(d, v, verb))
        return;
    switch (v.type->kind) {
    case ANY_LIST:
        put_list(d, v, verb, depth);
        break;
    case ANY_MAP:
        put_map(d, v, verb, depth);
        break;
    case ANY_STRUCT:
        put_struct(d, v, verb, depth);
        break;
    case ANY_TIME: /* for other verbs Go shows its private members */
        v.type->text(d->b, v);
        break;
    default:
        if (!put_simple(d, v, verb))
            put_bad_verb(d, v, verb);
    }
}

/* Prints a fixed, fake address for "%p", so that renderings are reproducible. */
static void put_address(struct directive *d, struct any v)
{
    enum any_kind kind = any_kind(v);
    if (kind == ANY_LIST || kind == ANY_MAP || (kind == ANY_STRUCT && v.type->pointer))
        put_hex(d, 0xc000010000, !d->sharp);
    else
        put_bad_verb(d, v, 'p');
}

void put_argument(struct directive *d, struct any v, uint32_t verb)
{
    if (verb == 'T')
        put_text(d, any_kind(v) == ANY_NIL ? str_of("<nil>")
                                           : cut_to_precision(d, str_of(any_type_name(v))));
    else if (verb == 'p')
        put_address(d, v);
    else
        put_value(d, v, verb, 0);
}
