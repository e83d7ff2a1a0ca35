// SPDX-License-Identifier: Apache-2.0
/* A step: mounts that tasks have for their secrets go once all have ended, whatever the job says by
 * then. */
#include <errno.h>

#include "client/alloc/alloc_runner.h"
#include "client/env/secrets.h"

static void on_shown(struct client_env *env unused_arg, struct network_ask *ask)
{
    struct alloc_runner *ar = ask->user;
    const struct step_failure f = {.err = ask->err};
    int r = ask->error == -ENOTCONN ? 0 : ask->error; /* A node may have no helper at all. */
    for (size_t i = 0; ask->error == -ENOTCONN && i < ar->home.n_tasks; i++)
        if (secrets_are_mounted(&ar->home.dir, ar->home.tasks[i].task->name))
            r = -EIO;
    steps_went(&ar->steps, r, &f);
}

static int undo_secrets(void *of, struct err *err unused_arg)
{
    struct alloc_runner *ar = of;
    struct network_ask *ask = NULL;
    for (size_t i = 0; i < ar->home.n_tasks; i++) {
        const char *task = ar->home.tasks[i].task->name;
        /* The helper also finds a mount that a container has renamed (helper/strays.h). */
        if (!secrets_are_mounted(&ar->home.dir, task) &&
            !(ar->home.dir.path && secrets_want_own_mount(ar->home.tasks[i].task)))
            continue;
        if (!ask)
            ask = network_ask_new(ar->home.env, ar, on_shown);
        if (!secrets_add(ask, &ar->home.dir, task)) {
            network_ask_free(ask);
            return -ENOMEM;
        }
    }
    if (!ask)
        return 0;
    ask->q.verb = HELPER_SHOW;
    network_ask_send(ar->home.env, ask);
    return STEP_WAITS;
}

const struct step step_alloc_secrets = {.name = "secrets", .each = true, .undo = undo_secrets};
