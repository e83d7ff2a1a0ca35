// SPDX-License-Identifier: Apache-2.0
#include "client/task/task_address.h"

#include <limits.h>
#include <stdio.h>

#include "client/task/task_runner.h"

enum { POLL_MS = 500 };

struct address_state {
    struct driver_network network;
    struct client_timer *timer;
    bool is_awaited;
};

const struct driver_network *task_driver_network(const struct task_runner *tr)
{
    const struct address_state *s = steps_state(&tr->steps, &step_address);
    return s ? &s->network : NULL;
}

static void read_address(void *of)
{
    struct task_runner *tr = of;
    struct address_state *s = steps_state(&tr->steps, &step_address);
    char link[PATH_MAX], text[1 + sizeof(s->network.ip)] = "";
    snprintf(link, sizeof(link), "%s/" DRIVER_ADDRESSES "/%s", tr->home->env->config.run_dir,
             task_runner_unit(tr).z);
    if (readlink(link, text, sizeof(text) - 1) < 0 && s->is_awaited) {
        if (s->timer || (s->timer = env_timer_new(tr->home->env, tr)))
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
static void on_started(void *of)
{
    struct task_runner *tr = of;
    const struct driver *d = driver_find(tr->task->driver);
    struct address_state *s =
        d && d->network ? steps_make_state(&tr->steps, &step_address, sizeof(*s)) : NULL;
    if (!s)
        return;
    s->is_awaited = tr->fsm.state == TFS_STARTING && !tr->unit_started;
    read_address(tr);
}

static void stop_polling(void *of)
{
    const struct task_runner *tr = of;
    struct address_state *s = steps_state(&tr->steps, &step_address);
    if (s)
        s->timer = env_timer_free(s->timer);
}

static int undo(void *of, struct err *err unused_arg)
{
    stop_polling(of);
    return 0;
}

const struct step step_address = {
    .name = "address", .each = true, .started = on_started, .undo = undo, .leave = stop_polling};
