// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/broker.h"

#include <errno.h>

#include "base/hash.h"
#include "base/list.h"
#include "base/priority_queue.h"

#define OVERDUE_AFTER NSEC_SEC
enum { OVERDUE_MAX = 2 };

struct item {
    size_t position; /* It belongs to the queue. */
    struct uuid id;
    struct str job_key; /* It points to `job`. Each job has at most one outstanding item. */
    struct tenant *tenant;
    int64_t priority;
    uint64_t create_index;
    nsec_t due; /* wall clock; 0: at once */
    int attempts;
    bool outstanding;
    bool overdue;              /* It is outstanding through broker_next_overdue(). */
    bool again;                /* while outstanding: pending once more after the next ack */
    bool removed;              /* while outstanding: gone with the next ack */
    struct priority_queue *in; /* NULL: outstanding, or behind its job */
    struct list link;          /* in the outstanding item's `behind` */
    struct list behind;        /* while outstanding: others of the job */
    char job[];                /* "namespace\0job" */
};

/* A namespace that has evaluations. */
struct tenant {
    struct priority_queue ready;
    struct list link; /* It is in the broker's `waiting` while `ready` is not empty. */
    size_t n_items, n_outstanding;
    nsec_t overdue_at; /* It is 0 until all runs are found busy while evaluations are ready. */
};

struct broker {
    struct map by_id;    /* uuid bytes -> item */
    struct map busy_job; /* job_key -> outstanding item */
    struct map tenants;  /* by namespace */
    struct list waiting; /* The tenant that was served last is at the end. */
    struct priority_queue later;
    size_t n_behind, n_overdue;
};

/* --- queues --- */

static bool is_better(const void *left, const void *right)
{
    const struct item *a = left, *b = right;
    if (a->priority != b->priority)
        return a->priority > b->priority;
    if (a->create_index != b->create_index)
        return a->create_index < b->create_index;
    return uuid_cmp(&a->id, &b->id) < 0;
}

static bool is_sooner(const void *left, const void *right)
{
    const struct item *a = left, *b = right;
    return a->due != b->due ? a->due < b->due : is_better(a, b);
}

static void take_out(struct item *it)
{
    priority_queue_remove(take_ptr(it->in), it);
    if (it->tenant->ready.heap.n == 0) {
        list_del(&it->tenant->link);
        it->tenant->overdue_at = 0;
    }
}

/* --- items --- */

struct broker *broker_new(void)
{
    struct broker *b = calloc(1, sizeof(*b));
    if (b) {
        list_init(&b->waiting);
        b->later.is_before = is_sooner;
    }
    return b;
}

static int join_tenant(struct broker *b, struct item *it)
{
    struct tenant *t = it->tenant = map_get_or_create(&b->tenants, it->job, sizeof(*t));
    if (!t)
        return -ENOMEM;
    if (t->n_items++ == 0) {
        t->ready.is_before = is_better;
        list_init(&t->link);
    }
    return vec_reserve(&t->ready.heap, t->n_items);
}

static void free_item(struct broker *b, struct item *it)
{
    if (it->tenant && --it->tenant->n_items == 0) {
        vec_free(&it->tenant->ready.heap);
        free(map_del(&b->tenants, str_of(it->job)));
    }
    free(it);
}

void broker_free(struct broker *b)
{
    struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&b->by_id, &i));)
        free_item(b, slot->value);
    map_free(&b->by_id);
    map_free(&b->busy_job);
    map_free(&b->tenants);
    vec_free(&b->later.heap);
    free(b);
}

static void add_behind(struct broker *b, struct item *busy, struct item *it)
{
    list_add_tail(&busy->behind, &it->link);
    b->n_behind++;
}

/* It cannot fail, because each queue has room for all items that it can get. */
static void put(struct broker *b, struct item *it)
{
    struct item *busy = it->due ? NULL : map_get(&b->busy_job, it->job_key);
    if (busy)
        add_behind(b, busy, it);
    else
        priority_queue_push(it->in = it->due ? &b->later : &it->tenant->ready, it);
    if (it->tenant->ready.heap.n && list_empty(&it->tenant->link))
        list_add_tail(&b->waiting, &it->tenant->link);
}

static void make_ready(struct broker *b, struct item *delayed)
{
    take_out(delayed);
    delayed->due = 0;
    put(b, delayed);
}

/* Those whose time has come. */
static void promote(struct broker *b, nsec_t now)
{
    for (struct item *it; (it = priority_queue_first(&b->later)) && it->due <= now;)
        make_ready(b, it);
}

static struct item *new_item(const struct evaluation *e, nsec_t now)
{
    size_t n = strlen(nonull(e->ns)), m = strlen(nonull(e->job_id));
    struct item *it = calloc(1, sizeof(*it) + n + m + 2);
    if (!it)
        return NULL;
    memcpy(it->job, nonull(e->ns), n + 1);
    memcpy(it->job + n + 1, nonull(e->job_id), m + 1);
    it->job_key = str_n(it->job, n + m + 2);
    it->id = e->id;
    it->priority = e->priority;
    it->create_index = e->create_index;
    it->due = e->wait_until ?: (e->wait ? now + e->wait : 0);
    list_init(&it->link);
    list_init(&it->behind);
    return it;
}

int broker_enqueue(struct broker *b, const struct evaluation *e, nsec_t now)
{
    struct item *it = map_get(&b->by_id, uuid_key(&e->id));
    if (it && it->removed) {
        it->removed = false;
        it->again = true;
    }
    if (it)
        return 0;
    it = new_item(e, now);
    if (!it)
        return -ENOMEM;
    if (join_tenant(b, it) < 0 || vec_reserve(&b->later.heap, b->by_id.n + 1) < 0 ||
        map_put(&b->by_id, uuid_key(&it->id), it, NULL) < 0) {
        free_item(b, it);
        return -ENOMEM;
    }
    put(b, it);
    return 0;
}

static void release_job(struct broker *b, struct item *it)
{
    map_del(&b->busy_job, it->job_key);
    it->tenant->n_outstanding--;
    b->n_overdue -= it->overdue;
    it->outstanding = it->overdue = it->again = false;
    list_for_each_safe (l, &it->behind) {
        list_del(l);
        b->n_behind--;
        put(b, list_item(l, struct item, link));
    }
}

static void forget(struct broker *b, struct item *it)
{
    map_del(&b->by_id, uuid_key(&it->id));
    if (it->outstanding) {
        release_job(b, it);
    } else if (it->in) {
        take_out(it);
    } else {
        list_del(&it->link);
        b->n_behind--;
    }
    free_item(b, it);
}

void broker_remove(struct broker *b, const struct uuid *eval_id)
{
    struct item *it = map_get(&b->by_id, uuid_key(eval_id));
    if (it && !it->outstanding)
        forget(b, it);
    else if (it)
        it->again = !(it->removed = true);
}

void broker_end_delay(struct broker *b, const struct uuid *eval_id)
{
    struct item *it = map_get(&b->by_id, uuid_key(eval_id));
    if (it && it->in == &b->later && !it->attempts)
        make_ready(b, it);
}

/* Returns false if memory is short. */
static bool hand_out(struct broker *b, struct item *it, struct uuid *ret_id)
{
    if (map_put(&b->busy_job, it->job_key, it, NULL) < 0)
        return false;
    list_del(&it->tenant->link);
    list_add_tail(&b->waiting, &it->tenant->link);
    take_out(it);
    it->outstanding = true;
    it->tenant->n_outstanding++;
    it->attempts++;
    *ret_id = it->id;
    return true;
}

static struct item *best_ready(const struct broker *b)
{
    struct item *best = NULL;
    list_for_each (l, &b->waiting) {
        struct item *it = priority_queue_first(&list_item(l, struct tenant, link)->ready);
        if (!best || is_better(it, best))
            best = it;
    }
    return best;
}

bool broker_next(struct broker *b, nsec_t now, struct uuid *ret_id)
{
    promote(b, now);
    for (struct item *it; (it = best_ready(b));) {
        struct item *busy = map_get(&b->busy_job, it->job_key);
        if (!busy)
            return hand_out(b, it, ret_id);
        take_out(it);
        add_behind(b, busy, it);
    }
    return false;
}

static bool may_overtake(const struct broker *b, const struct tenant *t)
{
    return t->n_outstanding == 0 && b->n_overdue < OVERDUE_MAX;
}

bool broker_next_overdue(struct broker *b, nsec_t now, struct uuid *ret_id)
{
    promote(b, now);
    list_for_each (l, &b->waiting) {
        struct tenant *t = list_item(l, struct tenant, link);
        struct item *it = priority_queue_first(&t->ready);
        if (!t->overdue_at || t->overdue_at > now + OVERDUE_AFTER) /* The clock can go back. */
            t->overdue_at = now + OVERDUE_AFTER;
        if (now < t->overdue_at || !may_overtake(b, t))
            continue;
        it->overdue = hand_out(b, it, ret_id);
        b->n_overdue += it->overdue;
        return it->overdue;
    }
    return false;
}

size_t broker_count_overdue(const struct broker *b)
{
    return b->n_overdue;
}

void broker_ack(struct broker *b, const struct uuid *eval_id)
{
    struct item *it = map_get(&b->by_id, uuid_key(eval_id));
    if (it && it->again) {
        release_job(b, it);
        it->due = it->attempts = 0;
        put(b, it);
    } else if (it) {
        forget(b, it);
    }
}

void broker_nack(struct broker *b, const struct uuid *eval_id, nsec_t now)
{
    struct item *it = map_get(&b->by_id, uuid_key(eval_id));
    if (it && it->removed) {
        forget(b, it);
    } else if (it && it->outstanding) {
        release_job(b, it);
        it->due = now + (it->attempts <= 1 ? NSEC_SEC : 20 * NSEC_SEC);
        put(b, it);
    }
}

nsec_t broker_wake_time(const struct broker *b)
{
    const struct item *first = priority_queue_first(&b->later);
    nsec_t at = first ? first->due : INT64_MAX;
    list_for_each (l, &b->waiting) {
        const struct tenant *t = list_item(l, struct tenant, link);
        if (t->overdue_at && may_overtake(b, t))
            at = MIN(at, t->overdue_at);
    }
    return at;
}

struct broker_stats broker_stats(const struct broker *b)
{
    return (struct broker_stats){.ready =
                                     b->by_id.n - b->later.heap.n - b->busy_job.n - b->n_behind,
                                 .waiting = b->later.heap.n,
                                 .outstanding = b->busy_job.n,
                                 .behind_job = b->n_behind};
}
