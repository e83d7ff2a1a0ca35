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

static struct list *next_read(struct rpc_table *t)
{
    return pop_locked(t, &t->reads);
}

static struct list *next_write(struct rpc_table *t)
{
    return pop_locked(t, &t->writes);
}

static struct list *next_urgent(struct rpc_table *t)
{
    return pop_locked(t, &t->urgent);
}

static struct list *next_poll(struct rpc_table *t)
{
    return pop_locked(t, &t->polls);
}

static void run_slice(struct rpc_table *t, struct list *(*next)(struct rpc_table *t), nsec_t slice)
{
    const nsec_t start = now_mono();
    for (struct list *item; !t->gone && (item = next(t));) {
        struct posted *p = list_item(item, struct posted, queue);
        p->fn(p->arg);
        free(p);
        if (!t->closing && now_mono() - start >= slice) {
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
    const bool has_writes = !fair_queue_is_empty(&t->writes) || !fair_queue_is_empty(&t->urgent);
    pthread_mutex_unlock(&t->lock);
    return has_writes || !list_empty(&t->due);
}

void rpc_drain(struct rpc_table *t)
{
    t->draining++;
    collect_messages(t);
    do {
        run_slice(t, next_message, SLICE);
        run_slice(t, next_urgent, SLICE);
        run_slice(t, next_write, SLICE);
        run_slice(t, next_read, SLICE);
        run_slice(t, next_poll, POLL_SLICE);
    } while (t->closing && !t->gone && collect_messages(t));
    t->draining--;
    if (t->gone && !t->draining)
        free(t);
}

void rpc_drain_urgent(struct rpc_table *t)
{
    run_slice(t, next_urgent, SLICE);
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

static struct fair_queue *queue_of(struct rpc_table *t, const struct rpc_method *m)
{
    if (m->flags & RPC_URGENT)
        return &t->urgent;
    if (!(m->flags & RPC_ANY_THREAD))
        return &t->writes;
    return m->flags & RPC_NODE && m->flags & RPC_BLOCKING ? &t->polls : &t->reads;
}

int rpc_post_for(struct rpc_table *t, const struct rpc_call *call, void (*fn)(void *arg), void *arg)
{
    const struct rpc_common *c = call->args;
    struct fair_queue *q = queue_of(t, call->method);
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
