// SPDX-License-Identifier: Apache-2.0
#include "base/fair_queue.h"

#include <errno.h>

/* An owner or a flow. It exists only while it has items. */
struct fair_branch {
    struct list link;
    uint64_t key;
    struct fair_queue queue;
};

void fair_queue_init(struct fair_queue *q)
{
    *q = (struct fair_queue){0};
    list_init(&q->turns);
}

bool fair_queue_is_empty(const struct fair_queue *q)
{
    return list_empty(&q->turns);
}

static struct str key_bytes(const uint64_t *key)
{
    return str_n((const char *)key, sizeof(*key));
}

static struct fair_branch *find_or_add(struct fair_queue *q, uint64_t key)
{
    struct fair_branch *b =
        q->first && q->first->key == key ? q->first : map_get(&q->by_key, key_bytes(&key));
    if (b || !(b = malloc(sizeof(*b))))
        return b;
    b->key = key;
    fair_queue_init(&b->queue);
    if (!q->first) {
        q->first = b;
    } else if (map_put(&q->by_key, key_bytes(&b->key), b, NULL) < 0) {
        free(b);
        return NULL;
    }
    list_add_tail(&q->turns, &b->link);
    return b;
}

static void remove_if_empty(struct fair_queue *q, struct fair_branch *b)
{
    if (!b || !fair_queue_is_empty(&b->queue))
        return;
    list_del(&b->link);
    if (b == q->first)
        q->first = NULL;
    else
        map_del(&q->by_key, key_bytes(&b->key));
    free(b);
    if (fair_queue_is_empty(q))
        map_free(&q->by_key);
}

int fair_queue_push(struct fair_queue *q, uint64_t owner, uint64_t flow, struct list *item)
{
    struct fair_branch *outer = find_or_add(q, owner);
    struct fair_branch *inner = outer ? find_or_add(&outer->queue, flow) : NULL;
    if (!inner) {
        remove_if_empty(q, outer);
        return -ENOMEM;
    }
    list_add_tail(&inner->queue.turns, item);
    return 0;
}

struct list *fair_queue_pop(struct fair_queue *q)
{
    if (fair_queue_is_empty(q))
        return NULL;
    struct fair_branch *owner = list_item(list_rotate(&q->turns), struct fair_branch, link);
    struct fair_branch *flow =
        list_item(list_rotate(&owner->queue.turns), struct fair_branch, link);
    struct list *item = flow->queue.turns.next;
    list_del(item);
    remove_if_empty(&owner->queue, flow);
    remove_if_empty(q, owner);
    return item;
}
