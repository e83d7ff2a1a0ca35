// SPDX-License-Identifier: Apache-2.0
#include "base/strs.h"

#include <errno.h>

int strs_add(struct arena *a, struct strs *l, const char *z)
{
    size_t size = sizeof(*l->items);
    const char **p = arena_extend(a, l->items, l->n * size, (l->n + 1) * size);
    if (!p)
        return -ENOMEM;
    l->items = p;
    l->items[l->n++] = z;
    return 0;
}
