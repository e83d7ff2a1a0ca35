// SPDX-License-Identifier: Apache-2.0
/* Runs env_work on libuv's thread pool, and implements env_work_await() on the event loop. */
#include "client/env/env.h"
#include "net/blocking.h"

/* A descriptor that cannot be watched is polled at this interval. */
enum { POLL_INTERVAL_MS = 10 };

struct work_wait {
    struct env_work *work;
    uv_timer_t timer;
    uv_poll_t poll;
    int open_handles;
};

static void work_start(uv_loop_t *loop, struct env_work *w);

/* ---- waiting between two runs ---- */

static void wait_closed_cb(uv_handle_t *h)
{
    struct work_wait *wait = h->data;
    if (--wait->open_handles == 0)
        free(wait);
}

static void wait_end(struct env_work *w)
{
    struct work_wait *wait = w->work.data;
    w->interrupt = NULL;
    if (wait->open_handles == 2)
        uv_close((uv_handle_t *)&wait->poll, wait_closed_cb);
    uv_close((uv_handle_t *)&wait->timer, wait_closed_cb);
    if (w->env)
        work_start(w->env->loop, w);
    else
        env_work_finish(w);
}

static void timeout_cb(uv_timer_t *t)
{
    wait_end(((struct work_wait *)t->data)->work);
}

static void readable_cb(uv_poll_t *p, int status unused_arg, int events unused_arg)
{
    wait_end(((struct work_wait *)p->data)->work);
}

static void wait_begin(uv_loop_t *loop, struct env_work *w)
{
    struct work_wait *wait = calloc(1, sizeof(*wait));
    if (!wait) {
        work_start(loop, w);
        return;
    }
    const bool watched = w->await.fd >= 0 && uv_poll_init(loop, &wait->poll, w->await.fd) == 0;
    wait->work = w;
    wait->open_handles = 1 + watched;
    wait->timer.data = wait->poll.data = w->work.data = wait;
    w->interrupt = wait_end;
    if (watched)
        (void)uv_poll_start(&wait->poll, UV_READABLE, readable_cb);
    (void)uv_timer_init(loop, &wait->timer);
    (void)uv_timer_start(&wait->timer, timeout_cb,
                         watched || w->await.fd < 0 ? w->await.timeout_ms : POLL_INTERVAL_MS, 0);
}

/* ---- running ---- */

static void work_run(void *ctx)
{
    struct env_work *w = ctx;
    w->await.timeout_ms = 0;
    w->run(w);
}

static void work_ran_cb(void *ctx)
{
    struct env_work *w = ctx;
    if (w->env && w->await.timeout_ms > 0)
        wait_begin(w->env->loop, w);
    else
        env_work_finish(w);
}

static void on_work(uv_work_t *w)
{
    work_run(container_of(w, struct env_work, work));
}

static void on_done(uv_work_t *w, int status unused_arg)
{
    work_ran_cb(container_of(w, struct env_work, work));
}

static void work_start(uv_loop_t *loop, struct env_work *w)
{
    static const struct blocking_ops ops = {.run = work_run, .done = work_ran_cb};
    if (w->own_thread && blocking_call_start(loop, &ops, w))
        return;
    if (uv_queue_work(loop, &w->work, on_work, on_done) < 0)
        abort(); /* libuv fails only if the work function is NULL. */
}

void env_work_queue(struct client_env *env, struct env_work *w)
{
    w->env = env;
    list_add_tail(&env->works, &w->node);
    work_start(env->loop, w);
}
