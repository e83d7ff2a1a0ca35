// SPDX-License-Identifier: Apache-2.0
/* The template function toYAML, which writes with libyaml. */
#include <errno.h>
#include <inttypes.h>
#include <math.h>
#include <yaml.h>

#include "base/base64.h"
#include "template/format.h"
#include "template/functions/number.h"
#include "template/functions/text.h"
#include "template/functions/time.h"
#include "template/functions/yaml.h"
#include "template/response.h"

enum { DEPTH_MAX = 200 };

struct writer {
    yaml_emitter_t emitter;
    struct buf b;
    int depth;
    bool failed;
};

static int write_output_cb(void *data, unsigned char *p, size_t n)
{
    struct buf *b = data;
    buf_add(b, p, n);
    return !b->failed;
}

static void emit_event(struct writer *w, yaml_event_t *e, int made)
{
    if (!made || w->failed || !yaml_emitter_emit(&w->emitter, e))
        w->failed = true;
}

static void emit_scalar(struct writer *w, struct str s, const char *tag, yaml_scalar_style_t style)
{
    yaml_event_t e;
    if (s.n > INT32_MAX)
        w->failed = true;
    else
        emit_event(w, &e,
                   yaml_scalar_event_initialize(&e, NULL, (const yaml_char_t *)tag,
                                                (const yaml_char_t *)nonull(s.p), (int)s.n, !tag,
                                                !tag, style));
}

static void emit_plain(struct writer *w, const char *z)
{
    emit_scalar(w, str_of(z), NULL, YAML_PLAIN_SCALAR_STYLE);
}

static void add_text(struct writer *w, struct str s)
{
    if (utf8_bad(s) != s.n) {
        cleanup_buf struct buf b = {0};
        base64_encode(&b, s);
        emit_scalar(w, buf_str(&b), "tag:yaml.org,2002:binary", YAML_PLAIN_SCALAR_STYLE);
        return;
    }
    emit_scalar(w, s, NULL,
                memchr(nonull(s.p), '\n', s.n) ? YAML_LITERAL_SCALAR_STYLE
                : yaml_needs_quotes(s)         ? YAML_DOUBLE_QUOTED_SCALAR_STYLE
                                               : YAML_PLAIN_SCALAR_STYLE);
}

static void add_float(struct writer *w, double d)
{
    cleanup_buf struct buf b = {0};
    float_add(&b, d, 'g', -1, 64);
    emit_plain(w, isnan(d) ? ".nan" : isinf(d) ? (d < 0 ? "-.inf" : ".inf") : nonull(b.p));
}

/* Writes a json.Number, as an integer if it is one. */
static void add_number(struct writer *w, struct str s)
{
    cleanup_buf struct buf b = {0};
    int64_t i;
    double d;
    if (number_from(s, 10, &i))
        buf_printf(&b, "%" PRId64, i);
    else if (number_from_float(s, &d))
        float_add(&b, d, 'g', -1, 64);
    else
        buf_add_str(&b, s);
    emit_plain(w, nonull(b.p));
}

/* ---- the order of keys ---- */

/* Returns the value of the leading digits of `s`, and their count in `*ret_digits`. */
static int64_t take_number(struct str s, size_t *ret_digits)
{
    int64_t n = 0;
    for (*ret_digits = 0; *ret_digits < s.n && ascii_is_digit((uint32_t)s.p[*ret_digits]);
         ++*ret_digits)
        n = (int64_t)((uint64_t)n * 10 + (uint64_t)(s.p[*ret_digits] - '0'));
    return n;
}

/* Compares in natural order: numbers by value, and letters after all other characters. `at` is the
 * length of the common prefix. */
static int compare_rest(struct str whole, size_t at, struct str a, struct str b)
{
    struct str rest_a = a, rest_b = b;
    uint32_t x = utf8_next(&rest_a), y = utf8_next(&rest_b);
    bool letter_x = rune_is_letter(x), letter_y = rune_is_letter(y);
    size_t digits_a, digits_b;
    int64_t m = take_number(a, &digits_a), n = take_number(b, &digits_b), begun = 0;
    if (letter_x || letter_y)
        return letter_x && letter_y ? (x < y ? -1 : 1) : letter_y ? -1 : 1;
    for (size_t i = at; (x == '0' || y == '0') && i > 0 && ascii_is_digit((uint32_t)whole.p[i - 1]);
         i--)
        begun |= whole.p[i - 1] != '0';
    if (begun) { /* The number started in the common prefix, so zeros here are significant. */
        int64_t p = 1, q = 1;
        for (size_t i = 0; i < digits_a; i++)
            p *= 10;
        for (size_t i = 0; i < digits_b; i++)
            q *= 10;
        m += p;
        n += q;
    }
    if (m != n)
        return m < n ? -1 : 1;
    if (digits_a != digits_b)
        return digits_a < digits_b ? -1 : 1;
    return x < y ? -1 : 1;
}

static int compare_texts(struct str a, struct str b)
{
    struct str whole = a;
    size_t at = 0;
    while (a.n && b.n) {
        struct str p = a, q = b;
        if (utf8_next(&p) != utf8_next(&q))
            return compare_rest(whole, at, a, b);
        at = (size_t)(p.p - whole.p);
        a = p;
        b = q;
    }
    return a.n ? 1 : b.n ? -1 : 0;
}

static int compare_keys(const void *p, const void *q)
{
    struct any a = ((const struct any_entry *)p)->key, b = ((const struct any_entry *)q)->key;
    if (any_is_text(a) && any_is_text(b))
        return compare_texts(a.s, b.s);
    bool text = any_is_text(a) || any_is_text(b);
    double x = any_to_float(a), y = any_to_float(b);
    if (!text && x != y)
        return x < y ? -1 : 1;
    return (any_kind(a) > any_kind(b)) - (any_kind(a) < any_kind(b));
}

/* ---- values ---- */

static void add_value(struct writer *w, struct any v);

static void add_list(struct writer *w, struct any v)
{
    yaml_event_t e;
    emit_event(w, &e,
               yaml_sequence_start_event_initialize(&e, NULL, NULL, 1, YAML_BLOCK_SEQUENCE_STYLE));
    for (size_t i = 0; i < v.list.n && !w->failed; i++)
        add_value(w, v.list.items[i]);
    emit_event(w, &e, yaml_sequence_end_event_initialize(&e));
}

static void add_map(struct writer *w, struct any v)
{
    size_t n = any_len(v);
    cleanup_free struct any_entry *entries = calloc(n + 1, sizeof(*entries));
    if (!entries) {
        w->failed = true;
        return;
    }
    if (n)
        memcpy(entries, v.map->entries, n * sizeof(*entries));
    qsort(entries, n, sizeof(*entries), compare_keys);
    for (size_t i = 0; i < n && !w->failed; i++) {
        add_value(w, entries[i].key);
        add_value(w, entries[i].value);
    }
}

/* The keys are the Go field names in lower case. */
static void add_struct(struct writer *w, struct any v)
{
    for (size_t i = 0; v.type->fields && v.type->fields[i] && !w->failed; i++) {
        cleanup_buf struct buf name = {0};
        text_lower(&name, str_of(v.type->fields[i]));
        add_text(w, buf_str(&name));
        add_value(w, v.fields[i]);
    }
}

static void add_mapping(struct writer *w, struct any v)
{
    yaml_event_t e;
    emit_event(w, &e,
               yaml_mapping_start_event_initialize(&e, NULL, NULL, 1, YAML_BLOCK_MAPPING_STYLE));
    if (any_kind(v) == ANY_MAP)
        add_map(w, v);
    else
        add_struct(w, v);
    emit_event(w, &e, yaml_mapping_end_event_initialize(&e));
}

static void add_other(struct writer *w, struct any v)
{
    cleanup_buf struct buf b = {0};
    if (v.type == &any_type_duration || any_yaml_is_text(v)) {
        any_print(&b, v);
        add_text(w, buf_str(&b));
        return;
    }
    if (any_kind(v) == ANY_TIME)
        time_format_layout(&b, *v.time, str_of(TIME_RFC3339_NANO));
    else
        any_add_integer(&b, v);
    emit_plain(w, nonull(b.p));
}

static void add_value(struct writer *w, struct any v)
{
    if (++w->depth > DEPTH_MAX || w->b.n > FORMAT_MAX)
        w->failed = true;
    if (w->failed)
        return;
    if (any_kind(v) == ANY_NIL || (any_kind(v) == ANY_STRUCT && !v.fields && v.type->fields))
        emit_plain(w, "null");
    else if (any_kind(v) == ANY_BOOL)
        emit_plain(w, v.b ? "true" : "false");
    else if (v.type == &response_type_number)
        add_number(w, v.s);
    else if (any_is_text(v))
        add_text(w, v.s);
    else if (any_is_float(v))
        add_float(w, v.d);
    else if (any_kind(v) == ANY_LIST)
        add_list(w, v);
    else if (any_kind(v) == ANY_MAP || (any_kind(v) == ANY_STRUCT && !any_yaml_is_text(v)))
        add_mapping(w, v);
    else
        add_other(w, v);
    w->depth--;
}

static int fn_to_yaml(const struct call *c, struct any *ret)
{
    struct writer w = {0};
    yaml_event_t e;
    if (!yaml_emitter_initialize(&w.emitter))
        return -ENOMEM;
    yaml_emitter_set_output(&w.emitter, write_output_cb, &w.b);
    yaml_emitter_set_unicode(&w.emitter, 1);
    emit_event(&w, &e, yaml_stream_start_event_initialize(&e, YAML_UTF8_ENCODING));
    emit_event(&w, &e, yaml_document_start_event_initialize(&e, NULL, NULL, NULL, 1));
    add_value(&w, c->args[0]);
    emit_event(&w, &e, yaml_document_end_event_initialize(&e, 1));
    w.emitter.open_ended = 0; /* Omits the "..." after a string that ends with empty lines. */
    emit_event(&w, &e, yaml_stream_end_event_initialize(&e));
    yaml_emitter_delete(&w.emitter);
    int r = w.failed ? call_fail(c, "toYAML: the value cannot be written")
                     : call_str(c, text_trim(buf_str(&w.b)), ret);
    buf_free(&w.b);
    return r;
}

const struct function fn_yaml_write[] = {{"toYAML", "v", fn_to_yaml}, {0}};
