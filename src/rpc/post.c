// SPDX-License-Identifier: Apache-2.0
/* What other threads ask the loop to do. */
#include <errno.h>

#include "rpc/table.h"

#define SLICE (5 * NSEC_MSEC)

struct posted {
    struct list queue;
    void (*fn)(void *arg);
    void *arg;
};

void rpc_drain(struct rpc_table *t)
{
    nsec_t start = now_mono();
    t->draining++;
    pthread_mutex_lock(&t->lock);
    while (!list_empty(&t->posted)) {
        struct list *n = t->posted.next;
        list_del(n);
        list_add_tail(&t->due, n);
    }
    pthread_mutex_unlock(&t->lock);
    while (!t->gone && !list_empty(&t->due) && (t->closing || now_mono() - start < SLICE)) {
        struct posted *p = list_item(t->due.next, struct posted, queue);
        list_del(&p->queue);
        p->fn(p->arg);
        free(p);
    }
    t->draining--;
    if (t->gone && !t->draining)
        free(t);
    else if (!t->gone && !list_empty(&t->due))
        uv_async_send(t->async);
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
