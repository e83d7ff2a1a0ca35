// SPDX-License-Identifier: Apache-2.0
#include "base/priority_queue.h"

#include <errno.h>

static void set_position(struct priority_queue *q, size_t position, void *item)
{
    q->heap.items[position] = item;
    *(size_t *)item = position;
}

/* Moves the item up or down from the free position `i` to where it belongs. */
static void sift(struct priority_queue *q, size_t i, void *item)
{
    void **all = q->heap.items;
    for (; i && q->is_before(item, all[(i - 1) / 2]); i = (i - 1) / 2)
        set_position(q, i, all[(i - 1) / 2]);
    for (size_t child; (child = 2 * i + 1) < q->heap.n; i = child) {
        child += child + 1 < q->heap.n && q->is_before(all[child + 1], all[child]);
        if (!q->is_before(all[child], item))
            break;
        set_position(q, i, all[child]);
    }
    set_position(q, i, item);
}

int priority_queue_push(struct priority_queue *q, void *item)
{
    if (vec_push(&q->heap, item) < 0)
        return -ENOMEM;
    sift(q, q->heap.n - 1, item);
    return 0;
}

void priority_queue_remove(struct priority_queue *q, void *item)
{
    void *last = q->heap.items[--q->heap.n];
    if (last != item)
        sift(q, *(const size_t *)item, last);
}
