// SPDX-License-Identifier: Apache-2.0
/* consul-template's string functions. The subject is the last argument, so that it can be piped. */
#include "template/functions/text.h"

#include <errno.h>

static int fn_join(const struct call *c, struct any *ret)
{
    return text_join(c, c->args[1], c->args[0].s, ret);
}

int text_fn_replace_all(const struct call *c, struct any *ret)
{
    return text_replace(c, c->args[2].s, c->args[0].s, c->args[1].s, ret);
}

static int fn_split(const struct call *c, struct any *ret)
{
    struct str s = text_trim(c->args[1].s);
    *ret = any_list_of(&any_type_strings, NULL, 0);
    return s.n ? text_split(c, s, c->args[0].s, -1, ret) : 0;
}

static int fn_split_to_map(const struct call *c, struct any *ret)
{
    struct str s = text_trim(c->args[2].s), sep = c->args[1].s;
    struct any pairs = {0};
    *ret = any_map_new(c->arena, &any_type_texts);
    int r = !ret->type ? -ENOMEM : s.n ? text_split(c, s, c->args[0].s, -1, &pairs) : 0;
    for (size_t i = 0; r == 0 && i < pairs.list.n; i++) {
        struct str pair = pairs.list.items[i].s;
        size_t at = text_find(pair, sep, 0);
        if (at != SIZE_MAX)
            r = any_set(c->arena, *ret, any_str(str_n(pair.p, at)),
                        any_str(str_n(pair.p + at + sep.n, pair.n - at - sep.n)));
    }
    return r;
}

int text_fn_trim(const struct call *c, struct any *ret)
{
    *ret = any_str(text_trim_set(c->args[1].s, c->args[0].s));
    return 0;
}

int text_fn_trim_prefix(const struct call *c, struct any *ret)
{
    *ret = any_str(text_trim_prefix(c->args[1].s, c->args[0].s));
    return 0;
}

int text_fn_trim_space(const struct call *c, struct any *ret)
{
    *ret = any_str(text_trim(c->args[0].s));
    return 0;
}

int text_fn_trim_suffix(const struct call *c, struct any *ret)
{
    *ret = any_str(text_trim_suffix(c->args[1].s, c->args[0].s));
    return 0;
}

static int fn_lower(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    text_lower(&b, c->args[0].s);
    return call_text(c, &b, ret);
}

static int fn_upper(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    text_upper(&b, c->args[0].s);
    return call_text(c, &b, ret);
}

/* Returns whether `c` is punctuation inside a word or number, as in "can't" or "1.5". */
static bool continues_word(uint32_t before, uint32_t c, struct str rest)
{
    bool both = c == '\'' || c == '.' || c == 0x2018 || c == 0x2019;
    uint32_t next = rest.n ? utf8_next(&rest) : 0;
    if (rune_class(before) == RUNE_DIGIT)
        return (both || c == ',' || c == ';') && rune_class(next) == RUNE_DIGIT;
    return (both || c == ':' || c == 0xb7) && rune_is_letter(before) && rune_is_letter(next);
}

/* Capitalizes the first letter of each word and leaves the others unchanged. */
static int fn_title(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    bool in_word = false;
    uint32_t before = 0;
    for (struct str s = c->args[0].s; s.n;) {
        uint32_t ch = utf8_next(&s);
        enum rune_class k = rune_class(ch);
        bool letter = k == RUNE_UPPER || k == RUNE_LOWER || k == RUNE_LETTER;
        utf8_add(&b, letter && !in_word ? rune_title(ch) : ch);
        in_word = (letter && !rune_is_ideograph(ch)) ||
                  (in_word && (k == RUNE_DIGIT || k == RUNE_MARK || ch == '_' ||
                               continues_word(before, ch, s)));
        before = ch;
    }
    return call_text(c, &b, ret);
}

static int fn_indent(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    struct str s = c->args[1].s;
    int64_t n = c->args[0].i;
    if (n < 0)
        return call_fail(c, "indent value must be a positive integer");
    size_t lines = 1;
    for (size_t i = 0; i < s.n; i++)
        lines += s.p[i] == '\n';
    if (call_check_size(c, (size_t)n, lines) < 0)
        return -EINVAL;
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] != '\n' && (i == 0 || s.p[i - 1] == '\n'))
            buf_printf(&b, "%*s", (int)n, "");
        buf_addc(&b, s.p[i]);
    }
    return call_text(c, &b, ret);
}

const struct function fn_texts[] = {
    {"indent", "is", fn_indent},
    {"join", "sS", fn_join},
    {"replaceAll", "sss", text_fn_replace_all},
    {"split", "ss", fn_split},
    {"splitToMap", "sss", fn_split_to_map},
    {"toLower", "s", fn_lower},
    {"toTitle", "s", fn_title},
    {"toUpper", "s", fn_upper},
    {"trim", "ss", text_fn_trim},
    {"trimPrefix", "ss", text_fn_trim_prefix},
    {"trimSpace", "s", text_fn_trim_space},
    {"trimSuffix", "ss", text_fn_trim_suffix},
    {0},
};
