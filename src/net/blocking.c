// SPDX-License-Identifier: Apache-2.0
#include "net/blocking.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "base/macros.h"

struct blocking_call {
    uv_async_t finished;
    pthread_t thread;
    pthread_mutex_t lock; /* Keeps the thread from signaling a handle that is being closed. */
    bool abandoned;
    atomic_int references; /* The thread and the handle have one each. */
    const struct blocking_ops *ops;
    void *ctx;
};

static void call_unref(struct blocking_call *c)
{
    if (atomic_fetch_sub(&c->references, 1) > 1)
        return;
    if (c->abandoned)
        c->ops->discard(c->ctx);
    pthread_mutex_destroy(&c->lock);
    free(c);
}

static void *thread_main(void *arg)
{
    struct blocking_call *c = arg;
    c->ops->run(c->ctx);
    pthread_mutex_lock(&c->lock);
    if (!c->abandoned)
        (void)uv_async_send(&c->finished);
    pthread_mutex_unlock(&c->lock);
    call_unref(c);
    return NULL;
}

static void closed_cb(uv_handle_t *h)
{
    call_unref(h->data);
}

static void finished_cb(uv_async_t *h)
{
    struct blocking_call *c = h->data;
    pthread_join(c->thread, NULL);
    uv_close((uv_handle_t *)h, closed_cb);
    c->ops->done(c->ctx);
}

struct blocking_call *blocking_call_start(uv_loop_t *loop, const struct blocking_ops *ops,
                                          void *ctx)
{
    struct blocking_call *c = malloc(sizeof(*c));
    if (!c)
        return NULL;
    *c = (struct blocking_call){
        .lock = PTHREAD_MUTEX_INITIALIZER, .references = 2, .ops = ops, .ctx = ctx};
    if (uv_async_init(loop, &c->finished, finished_cb) < 0) {
        free(c);
        return NULL;
    }
    c->finished.data = c;
    if (pthread_create(&c->thread, NULL, thread_main, c) == 0)
        return c;
    c->references = 1;
    uv_close((uv_handle_t *)&c->finished, closed_cb);
    return NULL;
}

struct blocking_call *blocking_call_abandon(struct blocking_call *c)
{
    if (!c)
        return NULL;
    pthread_mutex_lock(&c->lock);
    c->abandoned = true;
    pthread_mutex_unlock(&c->lock);
    pthread_detach(c->thread);
    uv_close((uv_handle_t *)&c->finished, closed_cb);
    return NULL;
}
