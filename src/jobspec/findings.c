// SPDX-License-Identifier: Apache-2.0
#include <ctype.h>
#include <stdarg.h>

#include "jobspec/validate.h"

void find(struct findings *f, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    const char *text = arena_vprintf(f->arena, fmt, ap);
    va_end(ap);
    if (text && f->where)
        text = arena_printf(f->arena, "%s: %s", f->where, text);
    if (!text || strs_add(f->arena, &f->texts, text) < 0)
        f->no_memory = true;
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
