// SPDX-License-Identifier: Apache-2.0
/* regex_replace() by pcre2, with limits on its work. The replacement is written as in Go: $1, ${1},
 * $name, ${name}, $$; an unknown group is empty. */
#include "base/regex.h"
#include "hcl/fn.h"

enum {
    PATTERN_MAX = 8192,
    SUBJECT_MAX = 256 * 1024,
    COMPILE_DISCOUNT = 4, /* A step of HCL is longer than one of a filter or a constraint. */
};

static int compile(const struct call *c, struct str pattern, struct regex *x)
{
    struct err why = {0};
    if (pattern.n > PATTERN_MAX)
        return fn_fail(c, 1, "the pattern is longer than %d bytes", PATTERN_MAX);
    int r = fn_work(c, regex_compile_steps(pattern) / COMPILE_DISCOUNT);
    if (r < 0)
        return r;
    budget_start_timing();
    r = regex_compile(x, pattern, &why);
    if (!budget_charge_time(x->meter.budget))
        return site_exhausted(&c->s);
    if (r == -ENOMEM)
        return site_oom(&c->s);
    return r < 0 ? fn_fail(c, 1, "the pattern is not valid: %s", why.text) : 0;
}

static bool is_name_char(uint32_t c)
{
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
}

static int replace_all(const struct call *c, struct regex *x, struct str s, struct str with,
                       struct buf *b)
{
    struct regex_walk walk = {0};
    struct regex_match m;
    size_t done = 0;
    int r = 0;
    while (r == 0) {
        int hit = regex_find(x, s, &walk, &m);
        if (!budget_charge_time(x->meter.budget))
            return site_exhausted(&c->s);
        if (hit == 0)
            break;
        if (hit < 0)
            return fn_fail(c, 1, "matching the pattern takes too much work");
        buf_add(b, s.p + done, m.from - done);
        regex_expand(x, s, with, is_name_char, HCL_STRING_MAX, b);
        done = m.to;
        r = site_grown(&c->s, b);
        if (r == 0)
            r = fn_work(c, with.n / 4);
    }
    if (r == 0 && done < s.n)
        buf_add(b, s.p + done, s.n - done);
    return r;
}

static int fn_regex_replace(const struct call *c, struct val *ret)
{
    cleanup_with(regex_release) struct regex x = {.allows_extensions = true,
                                                  .meter.budget = &c->s.c->budget};
    cleanup_buf struct buf b = {0};
    struct str t[3] = {0};
    int r = 0;
    for (size_t i = 0; i < 3 && r == 0; i++)
        r = fn_text(c, i, &t[i]);
    if (r == 0 && t[0].n > SUBJECT_MAX)
        r = fn_fail(c, 0, "the text is longer than %d KiB", SUBJECT_MAX / 1024);
    if (r == 0)
        r = compile(c, t[1], &x);
    if (r == 0 && t[0].n > x.subject_max)
        r = fn_fail(c, 0, "the text is too long for this pattern (the limit is %zu bytes)",
                    x.subject_max);
    if (r == 0)
        r = replace_all(c, &x, t[0], t[2], &b);
    return r < 0 ? r : site_buf(&c->s, &b, ret);
}

const struct fn fn_regex[] = {{"regex_replace", 3, 3, fn_regex_replace}, {0}};
