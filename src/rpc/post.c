// SPDX-License-Identifier: Apache-2.0
/* Queues callbacks from any thread and runs them on the event loop in time slices. */
#include <errno.h>

#include "rpc/table.h"

#define SLICE (5 * NSEC_MSEC)
/* The blocking queries of nodes get the smallest share of a busy loop. The later a node is
 * answered, the more changes it learns and reports with the same calls. */
#define POLL_SLICE NSEC_MSEC

struct posted {
    struct list queue;
    void (*fn)(void *arg);
    void *arg;
};

static struct list *next_message(struct rpc_table *t)
{
    struct list *first = t->due.next;
    if (list_empty(&t->due))
        return NULL;
    list_del(first);
    return first;
}

static struct list *pop_locked(struct rpc_table *t, struct fair_queue *q)
{
    pthread_mutex_lock(&t->lock);
    struct list *first = fair_queue_pop(q);
    pthread_mutex_unlock(&t->lock);
    return first;
}

/* Runs the calls of the queue, or the due messages if it is NULL. */
static void run_slice(struct rpc_table *t, struct fair_queue *q, nsec_t slice)
{
    nsec_t end = 0;
    for (struct list *item; !t->gone && (item = q ? pop_locked(t, q) : next_message(t));) {
        struct posted *p = list_item(item, struct posted, queue);
        end = end ?: now_mono() + slice;
        p->fn(p->arg);
        free(p);
        if (!t->closing && now_mono() >= end) {
            uv_async_send(t->async);
            return;
        }
    }
}

/* Returns whether any message or write is due. */
static bool collect_messages(struct rpc_table *t)
{
    pthread_mutex_lock(&t->lock);
    while (!list_empty(&t->posted)) {
        struct list *n = t->posted.next;
        list_del(n);
        list_add_tail(&t->due, n);
    }
    const bool has_writes = !fair_queue_is_empty(&t->queues[RPC_QUEUE_WRITES]) ||
                            !fair_queue_is_empty(&t->queues[RPC_QUEUE_URGENT]);
    pthread_mutex_unlock(&t->lock);
    return has_writes || !list_empty(&t->due);
}

void rpc_drain(struct rpc_table *t)
{
    t->draining++;
    collect_messages(t);
    do {
        run_slice(t, NULL, SLICE);
        for (size_t i = 0; i < RPC_QUEUES; i++)
            run_slice(t, &t->queues[i], i == RPC_QUEUE_POLLS ? POLL_SLICE : SLICE);
    } while (t->closing && !t->gone && collect_messages(t));
    t->draining--;
    if (t->gone && !t->draining)
        free(t);
}

void rpc_drain_urgent(struct rpc_table *t)
{
    run_slice(t, &t->queues[RPC_QUEUE_URGENT], SLICE);
}

bool rpc_has_posted(struct rpc_table *t)
{
    pthread_mutex_lock(&t->lock);
    bool any = !list_empty(&t->posted) || !list_empty(&t->due);
    for (size_t i = 0; i < RPC_QUEUES; i++)
        any |= !fair_queue_is_empty(&t->queues[i]);
    pthread_mutex_unlock(&t->lock);
    return any;
}

bool rpc_on_loop(const struct rpc_table *t)
{
    return pthread_equal(pthread_self(), t->loop_thread);
}

int rpc_post(struct rpc_table *t, void (*fn)(void *arg), void *arg)
{
    struct posted *p = malloc(sizeof(*p));
    if (!p)
        return -ENOMEM;
    p->fn = fn;
    p->arg = arg;
    pthread_mutex_lock(&t->lock);
    list_add_tail(&t->posted, &p->queue);
    pthread_mutex_unlock(&t->lock);
    uv_async_send(t->async);
    return 0;
}

static uint64_t hash_text(const char *text, uint64_t seed)
{
    return hash_bytes(nonull(text), strlen(nonull(text)), seed);
}

static size_t queue_of(const struct rpc_method *m)
{
    if (m->flags & RPC_URGENT)
        return RPC_QUEUE_URGENT;
    if (!(m->flags & RPC_ANY_THREAD))
        return RPC_QUEUE_WRITES;
    return m->flags & RPC_NODE && m->flags & RPC_BLOCKING ? RPC_QUEUE_POLLS : RPC_QUEUE_READS;
}

int rpc_post_for(struct rpc_table *t, const struct rpc_call *call, void (*fn)(void *arg), void *arg)
{
    const struct rpc_common *c = call->args;
    struct fair_queue *q = &t->queues[queue_of(call->method)];
    struct posted *p = malloc(sizeof(*p));
    if (!p)
        return -ENOMEM;
    *p = (struct posted){.fn = fn, .arg = arg};
    /* Each stage of a call has its own flow, so responses are consumed as fast as they are
     * produced. */
    const uint64_t flow = hash_text(c->ns, hash_text(call->method->name, (uintptr_t)fn));
    const uint64_t owner = hash_text(c->auth_token, 0);
    pthread_mutex_lock(&t->lock);
    int r = fair_queue_push(q, owner, flow, &p->queue);
    pthread_mutex_unlock(&t->lock);
    if (r < 0)
        free(p);
    else
        uv_async_send(t->async);
    return r;
}
