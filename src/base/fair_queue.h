// SPDX-License-Identifier: Apache-2.0
/* A queue that is served round-robin on two levels, so that one busy caller cannot starve others.
 * Each item belongs to an owner (such as an ACL token) and to one of the owner's flows (such as a
 * namespace). Owners take turns, and so do the flows of one owner, so an owner gains nothing by
 * opening more flows. The items of one flow keep their order. The caller owns the items. A queue is
 * not thread-safe. */
#pragma once
#include "base/hash.h"
#include "base/list.h"

/* An empty queue holds no memory, so there is no function to free one. */
struct fair_queue {
    struct list turns;         /* The queues of the next level, or the items on the last one. */
    struct fair_branch *first; /* It is not in the map, so most queues never allocate one. */
    struct map by_key;
};

void fair_queue_init(struct fair_queue *q);
bool fair_queue_is_empty(const struct fair_queue *q);
/* Appends `item` to a flow. Returns 0, or -ENOMEM with the queue unchanged. */
int fair_queue_push(struct fair_queue *q, uint64_t owner, uint64_t flow, struct list *item);
/* Removes and returns the next item, or returns NULL. */
struct list *fair_queue_pop(struct fair_queue *q);
