// SPDX-License-Identifier: Apache-2.0
#include "jobspec/template_text.h"

#include <errno.h>
#include <stdio.h>

#include "template/template.h"

#define PREFIX "template: "

int template_text_check(const struct template_text *t, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct template_options o = {.left = t->left, .right = t->right};
    struct template *parsed;
    struct err why = {0};
    int r = a ? template_parse_as(a, str_of(t->text), &o, &parsed, &why) : -ENOMEM;
    const char *text = has_prefix(why.text, PREFIX) ? why.text + strlen(PREFIX) : why.text;
    return r == -EINVAL ? err_set(err, r, "%s", text) : r;
}

/* Returns the text from the start of line `n`, counted from 1, or its last line if it has fewer. */
static struct str from_line(struct str text, size_t n)
{
    while (n-- > 1) {
        const char *end = memchr(text.p, '\n', text.n);
        if (!end)
            break;
        text.n -= (size_t)(end + 1 - text.p);
        text.p = end + 1;
    }
    return text;
}

static size_t length_of_line(struct str text)
{
    const char *end = memchr(text.p, '\n', text.n);
    return end ? (size_t)(end - text.p) : text.n;
}

/* Maps a position in the template to the job file. This is exact only for a heredoc, whose lines
 * are the template's, possibly indented. */
static struct hcl_range source_position(const struct template_text *t, struct hcl_range where,
                                        size_t line, size_t column)
{
    struct str source = hcl_range_text(where);
    if (source.n < 2 || memcmp(source.p, "<<", 2) != 0)
        return where;
    struct str there = from_line(source, line + 1), here = from_line(str_of(t->text), line);
    size_t long_one = length_of_line(there), short_one = length_of_line(here);
    size_t indent = long_one > short_one ? long_one - short_one : 0;
    if (memcmp(there.p + indent, here.p, MIN(short_one, long_one)) != 0)
        indent = column = 0; /* A ${…} has changed this line. */
    where.start += (uint32_t)(there.p - source.p + indent + (column ? column - 1 : 0));
    where.end = where.start + 1;
    return where;
}

int template_text_check_at(const struct template_text *t, struct hcl_range where, struct err *err)
{
    struct err why = {0};
    size_t line, column;
    int n = 0, r = template_text_check(t, &why);
    if (r != -EINVAL)
        return r;
    if (sscanf(why.text, "%zu:%zu: %n", &line, &column, &n) < 2 || !n)
        return hcl_error(err, where, "template: %s", why.text);
    return hcl_error(err, source_position(t, where, line, column), "template: %s", why.text + n);
}
