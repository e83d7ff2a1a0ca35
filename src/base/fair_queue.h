// SPDX-License-Identifier: Apache-2.0
/* A queue with round-robin service on two levels. Owners take turns, and so do the flows of one
 * owner, so an owner gains nothing by opening more flows. The items of one flow keep their order.
 */
#pragma once
#include "base/hash.h"
#include "base/list.h"

/* It holds no memory while it is empty. */
struct fair_queue {
    struct list turns; /* The queues of the next level, or the items on the last one. */
    struct map by_key;
};

void fair_queue_init(struct fair_queue *q);
bool fair_queue_is_empty(const struct fair_queue *q);
/* Returns -ENOMEM, and then the queue is unchanged. */
int fair_queue_push(struct fair_queue *q, uint64_t owner, uint64_t flow, struct list *item);
/* Removes and returns the next item, or returns NULL. */
struct list *fair_queue_pop(struct fair_queue *q);
