// SPDX-License-Identifier: Apache-2.0
#include "helper/saved_rules.h"

#include <string.h>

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
