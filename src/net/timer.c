// SPDX-License-Identifier: Apache-2.0
#include "net/timer.h"

#include "base/macros.h"

struct loop_timer {
    uv_timer_t uv;
    loop_timer_cb cb;
    void *user;
};

static void on_timer(uv_timer_t *uv)
{
    const struct loop_timer *t = container_of(uv, struct loop_timer, uv);
    t->cb(t->user);
}

static void on_closed(uv_handle_t *h)
{
    free(container_of((uv_timer_t *)h, struct loop_timer, uv));
}

struct loop_timer *loop_timer_new(uv_loop_t *loop, void *user)
{
    struct loop_timer *t = calloc(1, sizeof(*t));
    if (!t || uv_timer_init(loop, &t->uv) < 0) {
        free(t);
        return NULL;
    }
    t->user = user;
    return t;
}

struct loop_timer *loop_timer_free(struct loop_timer *t)
{
    if (t)
        uv_close((uv_handle_t *)&t->uv, on_closed);
    return NULL;
}

void loop_timer_start(struct loop_timer *t, loop_timer_cb cb, uint64_t ms)
{
    t->cb = cb;
    (void)uv_timer_start(&t->uv, on_timer, ms, 0); /* refuses only a timer that is being closed */
}

void loop_timer_stop(struct loop_timer *t)
{
    (void)uv_timer_stop(&t->uv);
}

bool loop_timer_is_set(const struct loop_timer *t)
{
    return uv_is_active((const uv_handle_t *)&t->uv);
}
