// SPDX-License-Identifier: Apache-2.0
#include "template/functions/regex.h"

#include <errno.h>

#include "template/functions/text.h"

enum { PATTERN_MAX = 64 * 1024 };

void regex_free(struct regex **re)
{
    if (*re)
        regex_release(*re);
    *re = NULL;
}

struct regex *regex_new(const struct call *c, struct str pattern)
{
    struct regex *re = arena_new_of(c->arena, struct regex);
    struct err why = {0};
    if (!re || pattern.n > PATTERN_MAX)
        err_set(&why, -EINVAL, "%s", re ? "expression too large" : "out of memory");
    else if (regex_compile(re, pattern, &why) == 0)
        return re;
    call_fail(c, "error parsing regexp: %s: `" STR_FMT "`", why.text, STR_ARG(pattern));
    regex_free(&re);
    return NULL;
}

int regex_next(const struct call *c, struct regex *re, struct str s, struct regex_walk *w,
               struct regex_match *ret)
{
    const int r = regex_find(re, s, w, ret);
    if (r < 0)
        return call_fail(c, "the regular expression takes too much work");
    return r > 0 && call_steps(c, 1) < 0 ? -EINVAL : r;
}

/* ---- replacements ---- */

static bool is_name_char(uint32_t c)
{
    return c == '_' || rune_class(c) == RUNE_DIGIT || rune_is_letter(c);
}

int regex_replace(const struct call *c, struct regex *re, struct str s, struct str with,
                  bool literal, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    struct regex_walk w = {0};
    struct regex_match m;
    size_t done = 0;
    int r;
    while ((r = regex_next(c, re, s, &w, &m)) > 0) {
        buf_add(&b, s.p + done, m.from - done);
        if (literal)
            buf_add_str(&b, with);
        else
            regex_expand(re, s, with, is_name_char, SIZE_MAX, &b);
        done = m.to;
        if (call_check_size(c, 1, b.n) < 0)
            return -EINVAL;
    }
    buf_add(&b, s.p + done, s.n - done);
    return r < 0 ? r : call_text(c, &b, ret);
}

/* ---- consul-template's functions ---- */

static int fn_regex_match(const struct call *c, struct any *ret)
{
    cleanup_regex struct regex *re = regex_new(c, c->args[0].s);
    struct regex_match m;
    int r = re ? regex_next(c, re, c->args[1].s, &(struct regex_walk){0}, &m) : -EINVAL;
    *ret = any_bool(r > 0);
    return MIN(r, 0);
}

static int fn_regex_replace_all(const struct call *c, struct any *ret)
{
    cleanup_regex struct regex *re = regex_new(c, c->args[0].s);
    return re ? regex_replace(c, re, c->args[2].s, c->args[1].s, false, ret) : -EINVAL;
}

const struct function fn_regexes[] = {
    {"regexMatch", "ss", fn_regex_match},
    {"regexReplaceAll", "sss", fn_regex_replace_all},
    {0},
};
