// SPDX-License-Identifier: Apache-2.0
/* Collects the errors or warnings of job validation, and provides the validators' shared
 * helpers. */
#include <ctype.h>
#include <stdarg.h>

#include "jobspec/validate.h"

enum { FINDINGS_MAX = 100, TEXT_BYTES_MAX = 2 * ERR_TEXT_MAX };

void findings_free(struct findings *f)
{
    map_free(&f->group_ports);
    map_free(&f->group_tasks);
}

bool findings_are_full(const struct findings *f)
{
    return f->texts.n > FINDINGS_MAX;
}

static const char *format_finding(struct findings *f, const char *fmt, va_list ap)
    printf_like(2, 0);
static const char *format_finding(struct findings *f, const char *fmt, va_list ap)
{
    cleanup_buf struct buf b = {0};
    if (f->texts.n == FINDINGS_MAX)
        return arena_printf(f->arena, "there are more; only the first %d are listed", FINDINGS_MAX);
    if (f->where)
        buf_printf(&b, "%s: ", f->where);
    buf_vprintf(&b, fmt, ap);
    return b.failed ? NULL : arena_strndup(f->arena, b.p, MIN(b.n, (size_t)TEXT_BYTES_MAX));
}

void find(struct findings *f, const char *fmt, ...)
{
    va_list ap;
    if (findings_are_full(f))
        return;
    va_start(ap, fmt);
    const char *text = format_finding(f, fmt, ap);
    va_end(ap);
    if (!text || strs_add(f->arena, &f->texts, text) < 0)
        f->no_memory = true;
}

bool findings_charge(struct findings *f, uint64_t steps)
{
    struct err why;
    if (f->budget.state != BUDGET_OK || findings_are_full(f))
        return false;
    if (budget_step(&f->budget, steps))
        return true;
    budget_error(&f->budget, &why, 0);
    find(f, "%s", why.text);
    return false;
}

void index_ports(struct findings *f, const struct objs *networks, struct map *labels)
{
    OBJS_FOR (const struct network_resource, n, *networks) {
        OBJS_FOR (const struct port, p, n->reserved_ports)
            first_named(f, labels, p->label, 0);
        OBJS_FOR (const struct port, p, n->dynamic_ports)
            first_named(f, labels, p->label, 0);
    }
}

void findings_enter_group(struct findings *f, const struct task_group *g, const char *where)
{
    findings_free(f);
    f->where = where;
    index_ports(f, &g->networks, &f->group_ports);
    OBJS_FOR (const struct task, t, g->tasks)
        first_named(f, &f->group_tasks, t->name, t_i);
}

void validate_name(struct findings *f, const char *what, const char *name)
{
    for (const char *p = nonull(name); *p; p++)
        if (iscntrl((unsigned char)*p)) {
            find(f, "%s contains a control character", what);
            return;
        }
}

size_t first_named(struct findings *f, struct map *seen, const char *name, size_t i)
{
    uintptr_t known = (uintptr_t)map_get(seen, str_of(nonull(name)));
    if (known)
        return known - 1;
    f->no_memory |= map_put(seen, str_of(nonull(name)), (void *)(uintptr_t)(i + 1), NULL) < 0;
    return i;
}
