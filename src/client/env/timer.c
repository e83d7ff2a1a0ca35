// SPDX-License-Identifier: Apache-2.0
/* The client's timers on libuv. */
#include "client/env/env.h"

struct client_timer {
    uv_timer_t uv;
    client_timer_cb cb;
    void *user;
};

static void on_timer(uv_timer_t *uv)
{
    const struct client_timer *t = container_of(uv, struct client_timer, uv);
    t->cb(t->user);
}

static void on_closed(uv_handle_t *h)
{
    free(container_of((uv_timer_t *)h, struct client_timer, uv));
}

struct client_timer *env_timer_new(const struct client_env *env, void *user)
{
    struct client_timer *t = calloc(1, sizeof(*t));
    if (!t || uv_timer_init(env->loop, &t->uv) < 0) {
        free(t);
        return NULL;
    }
    t->user = user;
    return t;
}

struct client_timer *env_timer_free(struct client_timer *t)
{
    if (t)
        uv_close((uv_handle_t *)&t->uv, on_closed);
    return NULL;
}

void env_timer_start(struct client_timer *t, client_timer_cb cb, uint64_t ms)
{
    t->cb = cb;
    (void)uv_timer_start(&t->uv, on_timer, ms, 0); /* refuses only a timer that is being closed */
}

void env_timer_stop(struct client_timer *t)
{
    (void)uv_timer_stop(&t->uv);
}

bool env_timer_is_set(const struct client_timer *t)
{
    return uv_is_active((const uv_handle_t *)&t->uv);
}
