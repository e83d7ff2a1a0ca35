// SPDX-License-Identifier: Apache-2.0
#include "client/task/task_address.h"

#include <limits.h>
#include <stdio.h>

#include "client/task/task_runner.h"
#include "drivers/traits.h"

enum { POLL_MS = 500 };

struct address_state {
    struct driver_network network;
    struct client_timer *timer;
    bool is_awaited;
};

const struct driver_network *task_driver_network(const struct task_runner *tr)
{
    const struct address_state *s = hooks_state(&tr->hooks, &hook_address);
    return s ? &s->network : NULL;
}

static void read_address(void *owner)
{
    struct task_runner *tr = owner;
    struct address_state *s = hooks_state(&tr->hooks, &hook_address);
    char link[PATH_MAX], text[1 + sizeof(s->network.ip)] = "";
    snprintf(link, sizeof(link), "%s/" DRIVER_ADDRESSES "/%s", tr->ctx->env->config.run_dir,
             task_runner_unit(tr).z);
    if (readlink(link, text, sizeof(text) - 1) < 0 && s->is_awaited) {
        if (s->timer || (s->timer = env_timer_new(tr->ctx->env, tr)))
            env_timer_start(s->timer, read_address, POLL_MS);
        return;
    }
    s->network.advertise = *text == DRIVER_ADDRESS_ADVERTISED;
    memcpy(s->network.ip, text + 1, sizeof(s->network.ip));
    tr->values_version++;
    task_poll_soon(tr);
}

/* A restarted agent also calls this for a unit that is still starting, whose address comes
 * later. */
static void on_started(void *owner)
{
    struct task_runner *tr = owner;
    const struct driver *d = driver_find(tr->task->driver);
    struct address_state *s =
        driver_uses_daemon(d) ? hooks_make_state(&tr->hooks, &hook_address, sizeof(*s)) : NULL;
    if (!s)
        return;
    s->is_awaited = tr->fsm.state == TFS_STARTING && !tr->unit_started;
    read_address(tr);
}

static void stop_polling(void *owner)
{
    const struct task_runner *tr = owner;
    struct address_state *s = hooks_state(&tr->hooks, &hook_address);
    if (s)
        s->timer = env_timer_free(s->timer);
}

static int undo_address(void *owner, struct err *err unused_arg)
{
    stop_polling(owner);
    return 0;
}

const struct hook hook_address = {.name = "address",
                                  .per_attempt = true,
                                  .started = on_started,
                                  .undo = undo_address,
                                  .release = stop_polling};
