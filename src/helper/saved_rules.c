// SPDX-License-Identifier: Apache-2.0
#include "helper/saved_rules.h"

#include <string.h>

#include "base/macros.h"

struct str saved_word_after(struct str line, const char *mark)
{
    const char *at = memmem(line.p, line.n, mark, strlen(mark));
    if (!at)
        return (struct str){0};
    at += strlen(mark);
    const char *end = memchr(at, ' ', (size_t)(line.p + line.n - at));
    return str_n(at, (size_t)((end ?: line.p + line.n) - at));
}

bool saved_rule_next(struct saved_rule *r)
{
    while (r->rest.n) {
        r->line = str_take_line(&r->rest);
        r->is_declaration = str_has_prefix(r->line, ":");
        if (str_has_prefix(r->line, "*"))
            r->table = r->line;
        if (!r->is_declaration && !str_has_prefix(r->line, "-A "))
            continue;
        r->chain = saved_word_after(r->line, r->is_declaration ? ":" : "-A ");
        r->target = saved_word_after(r->line, " -j ");
        return true;
    }
    return false;
}

struct str saved_rule_body(const struct saved_rule *r)
{
    const char *start = r->chain.p + r->chain.n;
    return str_n(start, (size_t)(r->line.p + r->line.n - start));
}

struct str saved_rule_option(const struct saved_rule *r, const char *option)
{
    const struct str value = saved_word_after(r->line, option);
    if (value.p && *(value.p - strlen(option) - 1) == '!')
        return (struct str){0};
    return value;
}

struct str saved_take_value(struct str *text, const char *prefix)
{
    if (!prefix || !str_has_prefix(*text, prefix))
        return (struct str){0};
    size_t end = strlen(prefix);
    for (bool is_quoted = false; end < text->n && (is_quoted || text->p[end] != ' '); end++)
        if (text->p[end] == '\\' && end + 1 < text->n)
            end++;
        else
            is_quoted ^= text->p[end] == '"';
    const struct str value = str_n(text->p + strlen(prefix), end - strlen(prefix));
    *text = str_n(text->p + end, text->n - end);
    return value;
}

static bool take_harmless_match(struct str *text, const char *option)
{
    static const char *const states[] = {" -m conntrack --ctstate ", " -m state --state "};
    for (size_t i = 0; i < ARRAY_LEN(states); i++) {
        const struct str value = saved_take_value(text, states[i]);
        if (value.p)
            return memmem(value.p, value.n, "NEW", strlen("NEW"));
    }
    return saved_take_value(text, option).p || saved_take_value(text, " -m comment --comment ").p;
}

bool saved_rule_is_unconditional(const struct saved_rule *r, const char *option)
{
    for (struct str rest = saved_rule_body(r); !str_has_prefix(rest, " -j ");)
        if (!take_harmless_match(&rest, option))
            return false;
    return true;
}
