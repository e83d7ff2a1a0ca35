// SPDX-License-Identifier: Apache-2.0
#include "template/tree.h"

void find_line_column(const struct template *t, const char *p, size_t *ret_line, size_t *ret_column)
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
    if (!name.n)
        return t->first;
    for (size_t low = 0, high = t->n_named; low < high;) {
        size_t middle = low + (high - low) / 2;
        int order = str_cmp(t->named[middle]->name, name);
        if (order == 0)
            return t->named[middle];
        if (order < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return NULL;
}
