// SPDX-License-Identifier: Apache-2.0
/* A binary heap of pointers, from which any item can be removed. The first member of each item is a
 * size_t, in which the queue keeps the item's position. The queue does not own the items. */
#pragma once
#include "base/vec.h"

struct priority_queue {
    bool (*is_before)(const void *a, const void *b);
    VEC(void *) heap;
};

/* Returns 0 or -ENOMEM. It cannot fail if vec_reserve() has made room in `heap`. */
int priority_queue_push(struct priority_queue *q, void *item);
void priority_queue_remove(struct priority_queue *q, void *item);

/* Returns NULL if the queue is empty. */
static inline void *priority_queue_first(const struct priority_queue *q)
{
    return q->heap.n ? q->heap.items[0] : NULL;
}
