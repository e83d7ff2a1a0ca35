// SPDX-License-Identifier: Apache-2.0
/* The parser's shared helpers for errors, variable scopes and limits. */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>

#include "template/parser.h"

int parse_fail(struct parser *p, const char *at, const char *fmt, ...)
{
    size_t line, column;
    va_list ap;
    char text[300];
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    find_line_column(p->t, at, &line, &column);
    return err_set(p->err, -EINVAL, "template: %zu:%zu: %s", line, column, text);
}

int parse_unexpected(struct parser *p, struct token t, const char *where)
{
    if (t.kind == TOKEN_ERROR)
        return parse_fail(p, t.s.p, "%s", nonull(t.why));
    return parse_fail(p, t.s.p, "unexpected \"" STR_FMT "\" in %s", (int)MIN(t.s.n, (size_t)40),
                      t.s.p, where);
}

int parse_push(struct parser *p, struct str name, size_t *ret_slot)
{
    if (p->n_vars == p->cap_vars) {
        size_t cap = MAX(p->cap_vars * 2, (size_t)8), size = sizeof(*p->vars);
        struct variable_name *more =
            arena_extend(p->arena, p->vars, p->cap_vars * size, cap * size);
        if (!more)
            return -ENOMEM;
        p->vars = more;
        p->cap_vars = cap;
    }
    *ret_slot = p->n_vars - p->base;
    void *hidden = NULL;
    if (map_put(&p->innermost, name, (void *)(p->n_vars + 1), &hidden) < 0)
        return -ENOMEM;
    p->vars[p->n_vars++] = (struct variable_name){name, (size_t)hidden};
    p->definition->n_slots = MAX(p->definition->n_slots, p->n_vars - p->base);
    return 0;
}

void parse_pop(struct parser *p, size_t n)
{
    while (p->n_vars > n) {
        const struct variable_name *v = &p->vars[--p->n_vars];
        /* If memory is short the outer variable is reported as undefined. */
        if (!v->hides || map_put(&p->innermost, v->name, (void *)v->hides, NULL) < 0)
            map_del(&p->innermost, v->name);
    }
}

static int over_budget(struct parser *p, const char *at)
{
    struct err why;
    budget_error(&p->budget, &why, -EINVAL);
    return parse_fail(p, at, "%s", why.text);
}

int parse_enter(struct parser *p, const char *at)
{
    return budget_enter(&p->budget) ? 0 : over_budget(p, at);
}

int parse_check_memory(struct parser *p)
{
    return budget_fits(&p->budget, 0) ? 0 : over_budget(p, p->l.p);
}
