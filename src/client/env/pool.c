// SPDX-License-Identifier: Apache-2.0
/* The client's work on libuv's thread pool. */
#include "client/env/env.h"

static void on_work(uv_work_t *w)
{
    struct env_work *cw = container_of(w, struct env_work, work);
    cw->run(cw);
}

static void on_done(uv_work_t *w, int status unused_arg)
{
    env_work_finish(container_of(w, struct env_work, work));
}

void env_work_queue(struct client_env *env, struct env_work *w)
{
    w->env = env;
    list_add_tail(&env->works, &w->node);
    if (uv_queue_work(env->loop, &w->work, on_work, on_done) < 0)
        abort(); /* only without a function to run */
}
