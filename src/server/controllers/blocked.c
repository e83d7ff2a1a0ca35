// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/blocked.h"

#include <stdio.h>

#include "base/list.h"
#include "model/lists.h"

enum { WINDOW_MAX = 64 };

struct queue {
    struct shape shape;
    struct list items; /* The oldest one is first. */
    size_t n_asleep, n_awake;
    size_t window; /* At most this many are awake at a time. */
    /* The member that failed on the newest snapshot. It defines what the whole queue waits for. */
    struct evaluation *attempt;
    struct arena *attempt_arena;
    struct list due_link;
    uint64_t due_index; /* The index at which capacity appeared after the attempt, or 0. */
};

struct item {
    struct uuid id;
    uint64_t create_index, modify_index;
    struct queue *queue;
    struct list link;
    bool is_awake;
    char job_key[];
};

struct blocked {
    struct map by_id, by_job;   /* The values are items. */
    struct map by_shape;        /* The values are queues. */
    struct list due;            /* This has at least the queues that are due and have sleepers. */
    VEC(struct queue *) sorted; /* Scratch space for blocked_wake(), sized for all queues. */
    size_t n_asleep;
};

struct blocked *blocked_new(void)
{
    struct blocked *b = calloc(1, sizeof(*b));
    if (b)
        list_init(&b->due);
    return b;
}

void blocked_free(struct blocked *b)
{
    struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&b->by_shape, &i));)
        arena_free(((struct queue *)slot->value)->attempt_arena);
    map_free_with_values(&b->by_shape);
    map_free_with_values(&b->by_id);
    map_free(&b->by_job);
    vec_free(&b->sorted);
    free(b);
}

/* --- queues --- */

static struct str shape_key(const struct shape *shape)
{
    return str_n((const char *)shape->digest, sizeof(shape->digest));
}

static struct queue *get_queue(struct blocked *b, const struct shape *shape)
{
    struct queue *q = map_get(&b->by_shape, shape_key(shape));
    if (q || vec_reserve(&b->sorted, b->by_shape.n + 1) < 0 ||
        !(q = map_get_or_create_str(&b->by_shape, shape_key(shape), sizeof(*q))))
        return q;
    *q = (struct queue){.shape = *shape, .window = 1};
    list_init(&q->items);
    list_init(&q->due_link);
    return q;
}

static void free_queue_if_empty(struct blocked *b, struct queue *q)
{
    if (!list_empty(&q->items))
        return;
    map_del(&b->by_shape, shape_key(&q->shape));
    list_del(&q->due_link);
    arena_free(q->attempt_arena);
    free(q);
}

static int record_attempt(struct queue *q, const struct evaluation *e)
{
    if (q->attempt && q->attempt->snapshot_index > e->snapshot_index)
        return 0;
    struct arena *a = arena_new(0);
    struct evaluation *copy = a ? model_copy(&evaluation_schema, a, e) : NULL;
    if (!copy) {
        arena_free(a);
        return -ENOMEM;
    }
    arena_free(q->attempt_arena);
    q->attempt_arena = a;
    q->attempt = copy;
    if (q->due_index <= e->snapshot_index)
        q->due_index = 0;
    return 0;
}

static void mark_due(struct blocked *b, struct queue *q, uint64_t index)
{
    if (!q->due_index && index > q->attempt->snapshot_index)
        q->due_index = index;
    if (q->due_index && list_empty(&q->due_link))
        list_add_tail(&b->due, &q->due_link);
}

static bool waits_for_nodes(const struct evaluation *e)
{
    return isempty(e->quota_limit_reached) || e->class_eligibility.n || e->escaped_computed_class;
}

/* --- items --- */

static void mark_awake(struct blocked *b, struct item *it)
{
    if (it->is_awake)
        return;
    it->is_awake = true;
    it->queue->n_awake++;
    it->queue->n_asleep--;
    b->n_asleep--;
}

/* Searches from both ends: a reblocked evaluation is among the oldest, a new one among the
 * newest. */
static void join_queue(struct blocked *b, struct queue *q, struct item *it)
{
    struct list *front = q->items.next, *back = q->items.prev;
    while (back != &q->items &&
           list_item(back, struct item, link)->create_index > it->create_index &&
           list_item(front, struct item, link)->create_index < it->create_index) {
        back = back->prev;
        front = front->next;
    }
    if (back == &q->items || list_item(back, struct item, link)->create_index <= it->create_index)
        list_add_head(back, &it->link);
    else
        list_add_tail(front, &it->link);
    it->queue = q;
    q->n_asleep++;
    b->n_asleep++;
}

static void remove_item(struct blocked *b, struct item *it)
{
    struct queue *q = it->queue;
    if (it->is_awake && q->due_index)
        q->window = MIN(q->window + 1, (size_t)WINDOW_MAX);
    mark_awake(b, it);
    q->n_awake--;
    map_del(&b->by_id, uuid_key(&it->id));
    map_del(&b->by_job, str_of(it->job_key));
    list_del(&it->link);
    free(it);
    free_queue_if_empty(b, q);
}

static struct item *new_item(const struct evaluation *e)
{
    const size_t size = strlen(nonull(e->ns)) + strlen(nonull(e->job_id)) + 2;
    struct item *it = malloc(sizeof(*it) + size);
    if (!it)
        return NULL;
    *it = (struct item){e->id, e->create_index, e->modify_index};
    snprintf(it->job_key, size, "%s\1%s", nonull(e->ns), nonull(e->job_id));
    return it;
}

int blocked_add(struct blocked *b, const struct evaluation *e, const struct shape *shape,
                struct capacity_indexes latest, struct uuid *ret_duplicate)
{
    cleanup_free struct item *it = new_item(e);
    *ret_duplicate = (struct uuid){{0}};
    if (!it)
        return -ENOMEM;
    struct item *old = map_get(&b->by_job, str_of(it->job_key));
    struct item *same_id = map_get(&b->by_id, uuid_key(&e->id));
    if (same_id && same_id != old) /* The evaluation was stored before with another job. */
        remove_item(b, same_id);
    const bool is_back = old && uuid_eq(&old->id, &e->id);
    if (old && !is_back && !old->is_awake) {
        *ret_duplicate = old->modify_index > e->modify_index ? e->id : old->id;
        if (old->modify_index > e->modify_index)
            return 0;
    }
    if (old)
        remove_item(b, old);
    struct queue *q = get_queue(b, shape);
    if (!q)
        return -ENOMEM;
    if (record_attempt(q, e) < 0 || map_put(&b->by_id, uuid_key(&it->id), it, NULL) < 0 ||
        map_put(&b->by_job, str_of(it->job_key), it, NULL) < 0) {
        map_del(&b->by_id, uuid_key(&it->id));
        free_queue_if_empty(b, q);
        return -ENOMEM;
    }
    join_queue(b, q, take_ptr(it));
    q->window = 1;
    mark_due(b, q, waits_for_nodes(q->attempt) ? latest.nodes : 0);
    mark_due(b, q, isempty(q->attempt->quota_limit_reached) ? 0 : latest.quotas);
    return 0;
}

void blocked_mark_pending(struct blocked *b, const struct uuid *eval_id)
{
    struct item *it = map_get(&b->by_id, uuid_key(eval_id));
    if (it)
        mark_awake(b, it);
}

void blocked_remove(struct blocked *b, const struct uuid *eval_id)
{
    struct item *it = map_get(&b->by_id, uuid_key(eval_id));
    if (it)
        remove_item(b, it);
}

size_t blocked_count(const struct blocked *b)
{
    return b->n_asleep;
}

/* --- new capacity --- */

static bool may_succeed(const struct evaluation *e, const char *computed_class)
{
    int64_t eligible;
    return waits_for_nodes(e) &&
           (e->escaped_computed_class ||
            !imap_get(&e->class_eligibility, computed_class, &eligible) || eligible);
}

void blocked_unblock(struct blocked *b, const char *computed_class, uint64_t index)
{
    struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&b->by_shape, &i));) {
        struct queue *q = slot->value;
        if (may_succeed(q->attempt, nonull(computed_class)))
            mark_due(b, q, index);
    }
}

void blocked_unblock_quota(struct blocked *b, const char *quota, const char *ns, uint64_t index)
{
    struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&b->by_shape, &i));) {
        struct queue *q = slot->value;
        const struct evaluation *e = q->attempt;
        const bool is_meant = quota ? streq(e->quota_limit_reached, quota) : streq(e->ns, ns);
        if (is_meant && !isempty(e->quota_limit_reached))
            mark_due(b, q, index);
    }
}

/* --- waking --- */

static int by_priority_descending(const void *pa, const void *pb)
{
    const struct evaluation *a = (*(struct queue *const *)pa)->attempt,
                            *b = (*(struct queue *const *)pb)->attempt;
    return COMPARE(b->priority, a->priority) ?: uuid_cmp(&a->id, &b->id);
}

static int wake_queue(struct blocked *b, struct queue *q, eval_ids *out)
{
    for (struct list *l = q->items.next; q->n_asleep && q->n_awake < q->window; l = l->next) {
        struct item *it = list_item(l, struct item, link);
        if (!it->is_awake && vec_push(out, it->id) < 0)
            return -ENOMEM;
        mark_awake(b, it);
    }
    return 0;
}

int blocked_wake(struct blocked *b, eval_ids *out)
{
    struct queue **due = b->sorted.items;
    size_t n = 0;
    list_for_each_safe (l, &b->due) {
        struct queue *q = list_item(l, struct queue, due_link);
        if (q->due_index && q->n_asleep)
            due[n++] = q;
        else
            list_del(l);
    }
    if (n > 1)
        qsort(due, n, sizeof(*due), by_priority_descending);
    /* These are the oldest attempts of the queues that still have sleepers. A queue that has failed
     * since some capacity appeared has had its share of it, so it cannot starve the others. */
    uint64_t of_higher_priority = UINT64_MAX, so_far = UINT64_MAX;
    for (size_t i = 0; i < n; i++) {
        struct queue *q = due[i];
        if (i && q->attempt->priority != due[i - 1]->attempt->priority)
            of_higher_priority = so_far;
        if (of_higher_priority >= q->due_index && wake_queue(b, q, out) < 0)
            return -ENOMEM;
        if (q->n_asleep)
            so_far = MIN(so_far, q->attempt->snapshot_index);
    }
    return 0;
}
