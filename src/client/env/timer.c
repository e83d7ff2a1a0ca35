// SPDX-License-Identifier: Apache-2.0
/* Implements client_timer as a loop_timer on the client's event loop. */
#include "net/timer.h"

#include "client/env/env.h"

struct client_timer *env_timer_new(const struct client_env *env, void *user)
{
    return (struct client_timer *)loop_timer_new(env->loop, user);
}

struct client_timer *env_timer_free(struct client_timer *t)
{
    return (struct client_timer *)loop_timer_free((struct loop_timer *)t);
}

void env_timer_start(struct client_timer *t, client_timer_cb cb, uint64_t ms)
{
    loop_timer_start((struct loop_timer *)t, cb, ms);
}

void env_timer_stop(struct client_timer *t)
{
    loop_timer_stop((struct loop_timer *)t);
}

bool env_timer_is_set(const struct client_timer *t)
{
    return loop_timer_is_set((const struct loop_timer *)t);
}
