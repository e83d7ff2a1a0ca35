// SPDX-License-Identifier: Apache-2.0
/* Sprig's regular expression functions. Unlike consul-template's, they take the text before the
 * replacement. */
#include <errno.h>

#include "base/vec.h"
#include "template/functions/regex.h"
#include "template/functions/text.h"

typedef VEC(struct str) texts;

static int list_of(const struct call *c, const texts *t, struct any *ret)
{
    *ret = any_strings_of(c->arena, t->items, t->n);
    if (!t->n)
        ret->list.items = NULL;
    return ret->type ? 0 : -ENOMEM;
}

static int fn_find(const struct call *c, struct any *ret)
{
    cleanup_regex struct regex *re = regex_new(c, c->args[0].s);
    struct regex_walk w = {0};
    struct regex_match m = {0};
    struct str s = c->args[1].s;
    int r = re ? regex_next(c, re, s, &w, &m) : -EINVAL;
    *ret = any_str(r > 0 ? str_n(s.p + m.from, m.to - m.from) : str_of(""));
    return MIN(r, 0);
}

static int fn_find_all(const struct call *c, struct any *ret)
{
    cleanup_regex struct regex *re = regex_new(c, c->args[0].s);
    struct regex_walk w = {0};
    struct regex_match m;
    struct str s = c->args[1].s;
    texts found = {0};
    int r = re ? 0 : -EINVAL;
    while (r == 0 && (c->args[2].i < 0 || found.n < (size_t)c->args[2].i) &&
           (r = regex_next(c, re, s, &w, &m)) > 0)
        r = vec_push(&found, str_n(s.p + m.from, m.to - m.from));
    if (r >= 0)
        r = list_of(c, &found, ret);
    vec_free(&found);
    return r;
}

static int test_match(const struct call *c, bool must, struct any *ret)
{
    cleanup_regex struct regex *re = regex_new(c, c->args[0].s);
    struct regex_walk w = {0};
    struct regex_match m;
    int r = re ? regex_next(c, re, c->args[1].s, &w, &m) : must ? -EINVAL : 0;
    *ret = any_bool(r > 0);
    return MIN(r, 0);
}

static int fn_must_match(const struct call *c, struct any *ret)
{
    return test_match(c, true, ret);
}

/* An invalid pattern matches nothing. */
static int fn_match(const struct call *c, struct any *ret)
{
    return test_match(c, false, ret);
}

static int fn_quote_meta(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    struct str s = c->args[0].s;
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] && strchr("\\.+*?()|[]{}^$", s.p[i]))
            buf_addc(&b, '\\');
        buf_addc(&b, s.p[i]);
    }
    return call_text(c, &b, ret);
}

static int fn_replace_all(const struct call *c, struct any *ret)
{
    cleanup_regex struct regex *re = regex_new(c, c->args[0].s);
    return re ? regex_replace(c, re, c->args[1].s, c->args[2].s, false, ret) : -EINVAL;
}

static int fn_replace_all_literal(const struct call *c, struct any *ret)
{
    cleanup_regex struct regex *re = regex_new(c, c->args[0].s);
    return re ? regex_replace(c, re, c->args[1].s, c->args[2].s, true, ret) : -EINVAL;
}

/* At most `limit` pieces, the last with the rest. An empty match at the start or the end splits
 * nothing off. */
static int split_at_matches(const struct call *c, struct regex *re, struct str s, int64_t limit,
                            texts *to)
{
    struct regex_walk w = {0};
    struct regex_match m;
    size_t begin = 0, end = 0;
    int r = 0;
    while (r == 0 && (limit < 0 || (int64_t)to->n < limit - 1) &&
           (r = regex_next(c, re, s, &w, &m)) > 0) {
        r = 0;
        end = m.from;
        if (m.to != 0) {
            r = vec_push(to, str_n(s.p + begin, end - begin));
            begin = m.to;
        }
    }
    if (r >= 0 && end != s.n)
        r = vec_push(to, str_n(s.p + begin, s.n - begin));
    return MIN(r, 0);
}

static int fn_split(const struct call *c, struct any *ret)
{
    cleanup_regex struct regex *re = regex_new(c, c->args[0].s);
    struct str s = c->args[1].s;
    texts pieces = {0};
    int r = re ? 0 : -EINVAL;
    if (r == 0 && c->args[2].i != 0)
        r = c->args[0].s.n && !s.n ? vec_push(&pieces, s)
                                   : split_at_matches(c, re, s, c->args[2].i, &pieces);
    if (r == 0)
        r = list_of(c, &pieces, ret);
    vec_free(&pieces);
    return r;
}

const struct function fn_sprig_regex[] = {
    {"mustRegexFind", "ss", fn_find},
    {"mustRegexFindAll", "ssi", fn_find_all},
    {"mustRegexMatch", "ss", fn_must_match},
    {"mustRegexReplaceAll", "sss", fn_replace_all},
    {"mustRegexReplaceAllLiteral", "sss", fn_replace_all_literal},
    {"mustRegexSplit", "ssi", fn_split},
    {"regexFind", "ss", fn_find},
    {"regexFindAll", "ssi", fn_find_all},
    {"regexMatch", "ss", fn_match},
    {"regexQuoteMeta", "s", fn_quote_meta},
    {"regexReplaceAll", "sss", fn_replace_all},
    {"regexReplaceAllLiteral", "sss", fn_replace_all_literal},
    {"regexSplit", "ssi", fn_split},
    {0},
};
