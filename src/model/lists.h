// SPDX-License-Identifier: Apache-2.0
/* Builds and sorts lists of objects in an arena. Functions that can fail return 0 or -ENOMEM. */
#pragma once
#include <errno.h>

#include "base/hash.h"
#include "model/schema.h"

/* Returns -1, 0 or 1, as the comparators of qsort() do. It evaluates its arguments twice. */
#define COMPARE(a, b) (((a) > (b)) - ((a) < (b)))

/* The comparator gets pointers to the list's items. */
static inline void objs_sort(struct objs l, int (*compare)(const void *, const void *))
{
    if (l.n > 1)
        qsort(l.items, l.n, sizeof(*l.items), compare);
}

/* Adds a shallow copy of the object. */
static inline int objs_add_copy(struct arena *a, struct objs *l, const void *object, size_t size)
{
    void *copy = arena_memdup(a, object, size);
    return copy ? objs_add(a, l, copy) : -ENOMEM;
}

/* Adds the object to the list that the map has for the key, which must outlive the map. */
static inline int objs_add_by_key(struct arena *a, struct map *lists, struct str key,
                                  const void *object)
{
    struct objs *l = map_get(lists, key);
    if (!l && (!(l = arena_new_of(a, struct objs)) || map_put(lists, key, l, NULL) < 0))
        return -ENOMEM;
    return objs_add(a, l, (void *)(uintptr_t)object);
}
