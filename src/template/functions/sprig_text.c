// SPDX-License-Identifier: Apache-2.0
/* Sprig's string functions. They count bytes instead of characters wherever sprig does. */
#include "template/functions/sprig.h"

#include <errno.h>
#include <inttypes.h>

#include "template/format.h"

int sprig_text(const struct call *c, struct any v, struct str *ret)
{
    cleanup_buf struct buf b = {0};
    struct any text;
    if (any_is_text(v)) {
        *ret = v.s;
        return 0;
    }
    if (v.type == &any_type_bytes)
        for (size_t i = 0; i < v.list.n; i++)
            buf_addc(&b, (char)v.list.items[i].u);
    else
        any_print(&b, v);
    int r = call_text(c, &b, &text);
    if (r == 0)
        *ret = text.s;
    return r;
}

int sprig_texts(const struct call *c, struct any v, struct any *ret)
{
    const struct any *from = any_kind(v) == ANY_LIST ? v.list.items : &v;
    size_t n = any_kind(v) == ANY_LIST ? v.list.n : 1, kept = 0;
    struct any *items = arena_array(c->arena, struct any, n + 1);
    int r = items ? 0 : -ENOMEM;
    for (size_t i = 0; r == 0 && i < n; i++) {
        struct str s;
        if (any_kind(from[i]) == ANY_NIL)
            continue;
        r = sprig_text(c, from[i], &s);
        items[kept++] = any_str(s);
    }
    *ret = any_list_of(&any_type_strings, items, kept);
    return r;
}

static int fn_cat(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    for (size_t i = 0; i < c->n; i++) {
        if (any_kind(c->args[i]) == ANY_NIL)
            continue;
        buf_addz(&b, b.n ? " " : "");
        any_print(&b, c->args[i]);
    }
    return call_text(c, &b, ret);
}

static int fn_contains(const struct call *c, struct any *ret)
{
    *ret = any_bool(text_find(c->args[1].s, c->args[0].s, 0) != SIZE_MAX);
    return 0;
}

static int fn_has_prefix(const struct call *c, struct any *ret)
{
    struct str s = c->args[1].s, prefix = c->args[0].s;
    *ret = any_bool(s.n >= prefix.n && memcmp(s.p, prefix.p, prefix.n) == 0);
    return 0;
}

static int fn_has_suffix(const struct call *c, struct any *ret)
{
    struct str s = c->args[1].s, suffix = c->args[0].s;
    *ret = any_bool(s.n >= suffix.n && memcmp(s.p + s.n - suffix.n, suffix.p, suffix.n) == 0);
    return 0;
}

static int fn_hello(const struct call *c, struct any *ret)
{
    *ret = any_strz("Hello!");
    return 0;
}

static int indent_lines(const struct call *c, const char *before, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    struct str s = c->args[1].s;
    int64_t n = c->args[0].i;
    size_t lines = 1;
    for (size_t i = 0; i < s.n; i++)
        lines += s.p[i] == '\n';
    if (n < 0)
        return call_fail(c, "strings: negative Repeat count");
    if (call_check_size(c, (size_t)n, lines) < 0)
        return -EINVAL;
    buf_printf(&b, "%s%*s", before, (int)n, "");
    for (size_t i = 0; i < s.n; i++) {
        buf_addc(&b, s.p[i]);
        if (s.p[i] == '\n')
            buf_printf(&b, "%*s", (int)n, "");
    }
    return call_text(c, &b, ret);
}

static int fn_indent(const struct call *c, struct any *ret)
{
    return indent_lines(c, "", ret);
}

static int fn_nindent(const struct call *c, struct any *ret)
{
    return indent_lines(c, "\n", ret);
}

static int fn_join(const struct call *c, struct any *ret)
{
    struct any texts;
    int r = sprig_texts(c, c->args[1], &texts);
    if (r == 0 && any_kind(c->args[1]) == ANY_NIL)
        texts.list.n = 0;
    return r < 0 ? r : text_join(c, texts, c->args[0].s, ret);
}

static int fn_plural(const struct call *c, struct any *ret)
{
    *ret = c->args[c->args[2].i == 1 ? 0 : 1];
    return 0;
}

static int fn_quote(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    int r = 0;
    for (size_t i = 0; r == 0 && i < c->n; i++) {
        struct str s;
        if (any_kind(c->args[i]) == ANY_NIL || (r = sprig_text(c, c->args[i], &s)) < 0)
            continue;
        buf_addz(&b, b.n ? " " : "");
        quote_add(&b, s, '"', false);
    }
    return r < 0 ? r : call_text(c, &b, ret);
}

static int fn_squote(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    for (size_t i = 0; i < c->n; i++) {
        if (any_kind(c->args[i]) == ANY_NIL)
            continue;
        buf_addz(&b, b.n ? " '" : "'");
        any_print(&b, c->args[i]);
        buf_addc(&b, '\'');
    }
    return call_text(c, &b, ret);
}

static int fn_repeat(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    int64_t n = c->args[0].i;
    if (n < 0)
        return call_fail(c, "strings: negative Repeat count");
    if (call_check_size(c, c->args[1].s.n, (size_t)n) < 0)
        return -EINVAL;
    for (int64_t i = 0; i < n && c->args[1].s.n; i++)
        buf_add_str(&b, c->args[1].s);
    return call_text(c, &b, ret);
}

static int fn_shuffle(const struct call *c, struct any *ret)
{
    struct str s = c->args[0].s;
    size_t n = utf8_count(s), done = 0;
    cleanup_free uint32_t *runes = calloc(n + 1, sizeof(*runes));
    cleanup_buf struct buf b = {0};
    int r = runes ? 0 : -ENOMEM;
    while (r == 0 && s.n && done < n)
        runes[done++] = utf8_next(&s);
    for (size_t i = done; r == 0 && i > 1; i--) {
        uint64_t any_one;
        if ((r = call_random(c, &any_one, sizeof(any_one))) < 0)
            break;
        size_t k = any_one % i;
        uint32_t other = runes[k];
        runes[k] = runes[i - 1];
        runes[i - 1] = other;
    }
    for (size_t i = 0; r == 0 && i < done; i++)
        utf8_add(&b, runes[i]);
    return r < 0 ? r : call_text(c, &b, ret);
}

static int fn_split_list(const struct call *c, struct any *ret)
{
    return text_split(c, c->args[1].s, c->args[0].s, -1, ret);
}

/* Splits into a map with the keys _0, _1 and so on. */
static int split_to_map(const struct call *c, struct str s, int64_t limit, struct any *ret)
{
    struct any pieces;
    int r = text_split(c, s, c->args[0].s, limit, &pieces);
    *ret = any_map_new(c->arena, &any_type_texts);
    for (size_t i = 0; ret->type && r == 0 && i < pieces.list.n; i++) {
        const char *key = arena_printf(c->arena, "_%zu", i);
        r = key ? any_setz(c->arena, *ret, key, pieces.list.items[i]) : -ENOMEM;
    }
    return ret->type ? r : -ENOMEM;
}

static int fn_split(const struct call *c, struct any *ret)
{
    return split_to_map(c, c->args[1].s, -1, ret);
}

static int fn_splitn(const struct call *c, struct any *ret)
{
    return split_to_map(c, c->args[2].s, c->args[1].i, ret);
}

static int fn_substr(const struct call *c, struct any *ret)
{
    struct str s = c->args[2].s;
    int64_t from = c->args[0].i, to = c->args[1].i, n = (int64_t)s.n;
    if (from < 0)
        from = 0;
    else if (to < 0 || to > n)
        to = n;
    if (to < from || to > n)
        return call_fail(c, "runtime error: slice bounds out of range [%" PRId64 ":%" PRId64 "]",
                         from, to);
    *ret = any_str(str_n(s.p + from, (size_t)(to - from)));
    return 0;
}

static int fn_to_string(const struct call *c, struct any *ret)
{
    struct str s;
    int r = sprig_text(c, c->args[0], &s);
    *ret = any_str(s);
    return r;
}

static int fn_to_strings(const struct call *c, struct any *ret)
{
    return sprig_texts(c, c->args[0], ret);
}

static int fn_trunc(const struct call *c, struct any *ret)
{
    struct str s = c->args[1].s;
    int64_t n = c->args[0].i, size = (int64_t)s.n;
    if (n < 0 && size + n > 0)
        s = str_n(s.p + size + n, (size_t)-n);
    else if (n >= 0 && size > n)
        s.n = (size_t)n;
    *ret = any_str(s);
    return 0;
}

static int fn_sort_alpha(const struct call *c, struct any *ret)
{
    int r = sprig_texts(c, c->args[0], ret);
    if (r == 0 && any_kind(c->args[0]) == ANY_NIL) {
        struct any *nil = arena_new_of(c->arena, struct any);
        if (!nil)
            return -ENOMEM;
        *nil = any_strz("<nil>");
        *ret = any_list_of(&any_type_strings, nil, 1);
    } else if (r == 0) {
        qsort((void *)(uintptr_t)ret->list.items, ret->list.n, sizeof(struct any),
              any_compare_texts);
    }
    return r;
}

const struct function fn_sprig_text[] = {
    {"cat", "v*", fn_cat},
    {"contains", "ss", fn_contains},
    {"hasPrefix", "ss", fn_has_prefix},
    {"hasSuffix", "ss", fn_has_suffix},
    {"hello", "", fn_hello},
    {"indent", "is", fn_indent},
    {"join", "sv", fn_join},
    {"nindent", "is", fn_nindent},
    {"plural", "ssi", fn_plural},
    {"quote", "v*", fn_quote},
    {"repeat", "is", fn_repeat},
    {"replace", "sss", text_fn_replace_all},
    {"shuffle", "s", fn_shuffle},
    {"sortAlpha", "v", fn_sort_alpha},
    {"split", "ss", fn_split},
    {"splitList", "ss", fn_split_list},
    {"splitn", "sis", fn_splitn},
    {"squote", "v*", fn_squote},
    {"substr", "iis", fn_substr},
    {"toString", "v", fn_to_string},
    {"toStrings", "v", fn_to_strings},
    {"trim", "s", text_fn_trim_space},
    {"trimAll", "ss", text_fn_trim},
    {"trimPrefix", "ss", text_fn_trim_prefix},
    {"trimSuffix", "ss", text_fn_trim_suffix},
    {"trimall", "ss", text_fn_trim},
    {"trunc", "is", fn_trunc},
    {0},
};
