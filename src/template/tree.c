// SPDX-License-Identifier: Apache-2.0
#include "template/tree.h"

void place_find(const struct template *t, const char *p, size_t *ret_line, size_t *ret_column)
{
    *ret_line = t->line;
    *ret_column = t->column;
    for (const char *at = t->text; at < p; at++) {
        *ret_column = *at == '\n' ? 1 : *ret_column + 1;
        *ret_line += *at == '\n';
    }
}

const struct definition *definition_named(const struct template *t, struct str name)
{
    const struct definition *d = t->first;
    while (d && !str_eq(d->name, name))
        d = d->next;
    return d;
}
