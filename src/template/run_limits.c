// SPDX-License-Identifier: Apache-2.0
/* Errors, limits and the stack of a rendering. */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>

#include "template/run.h"

enum { STACK_PART = 256, SHOWN_MAX = 50 };

int run_fail(struct run *r, struct source_span at, const char *fmt, ...)
{
    char text[ERR_TEXT_MAX];
    size_t line, column;
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    if (!at.p)
        return err_set(r->err, -EINVAL, "%s", text);
    find_line_column(r->t, at.p, &line, &column);
    const char *newline = memchr(at.p, '\n', at.n);
    int shown = (int)MIN(newline ? (size_t)(newline - at.p) : at.n, (size_t)SHOWN_MAX);
    return err_set(r->err, -EINVAL, "template: %zu:%zu: at <%.*s%s>: %s", line, column, shown, at.p,
                   (size_t)shown < at.n ? "…" : "", text);
}

static int over_budget(struct run *r, struct source_span at)
{
    struct err why;
    budget_error(&r->budget, &why, -EINVAL);
    return run_fail(r, at, "%s", why.text);
}

int run_step(struct run *r, struct source_span at)
{
    if (!budget_step(&r->budget, 1) || !budget_fits(&r->budget, 0))
        return over_budget(r, at);
    if (r->out->n > OUTPUT_MAX)
        return run_fail(r, at, "the output is larger than %d MiB", OUTPUT_MAX >> 20);
    return 0;
}

int run_enter(struct run *r, struct source_span at)
{
    return budget_enter(&r->budget) ? 0 : over_budget(r, at);
}

struct any *run_push(struct run *r, size_t n)
{
    struct stack_segment *s = r->stack;
    if (!s || s->cap - s->used < n) {
        struct stack_segment *next = s ? s->next : NULL;
        if (!next || next->cap < n) {
            size_t cap = MAX(n, (size_t)STACK_PART);
            next = arena_alloc(r->arena, sizeof(*next) + cap * sizeof(*next->items));
            if (!next)
                return NULL;
            next->cap = cap;
            next->prev = s;
            if (s)
                s->next = next;
        }
        r->stack = s = next;
    }
    struct any *items = s->items + s->used;
    memset(items, 0, n * sizeof(*items));
    s->used += n;
    return items;
}

void run_pop(struct run *r, size_t n)
{
    struct stack_segment *s = r->stack;
    s->used -= n;
    if (!s->used && s->prev)
        r->stack = s->prev;
}
