// SPDX-License-Identifier: Apache-2.0
/* A step: mounts that tasks have for their secrets go once all have ended, whatever the job says by
 * then. */
#include <errno.h>

#include "client/alloc/alloc_runner.h"
#include "client/env/secrets.h"

static int unmount_next(struct alloc_runner *ar);

static void on_shown(struct client_env *env unused_arg, struct network_ask *ask)
{
    struct alloc_runner *ar = ask->user;
    const struct step_failure f = {.err = ask->err};
    int r = ask->error == -ENOTCONN ? 0 : ask->error; /* A node may have no helper at all. */
    for (size_t i = 0; ask->error == -ENOTCONN && i < ar->home.n_tasks; i++)
        if (secrets_are_mounted(&ar->home.dir, ar->home.tasks[i].task->name))
            r = -EIO;
    if (ask->error == 0)
        r = unmount_next(ar);
    if (r != STEP_WAITS)
        steps_went(&ar->steps, r, &f);
}

static int unmount_next(struct alloc_runner *ar)
{
    enum { BATCH_MAX = 32 }; /* That many directories always fit into one request. */
    struct network_ask *ask = NULL;
    while (ar->next_unmount < ar->home.n_tasks && (!ask || ask->q.directories.n < BATCH_MAX)) {
        const struct task *task = ar->home.tasks[ar->next_unmount++].task;
        /* The helper also finds a mount that a container has renamed (helper/strays.h). */
        if (!secrets_are_mounted(&ar->home.dir, task->name) &&
            !(ar->home.dir.path && secrets_want_own_mount(task)))
            continue;
        if (!ask)
            ask = network_ask_new(ar->home.env, ar, on_shown);
        if (!secrets_add(ask, &ar->home.dir, task->name)) {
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

static int undo_secrets(void *of, struct err *err unused_arg)
{
    struct alloc_runner *ar = of;
    ar->next_unmount = 0;
    return unmount_next(ar);
}

const struct step step_alloc_secrets = {.name = "secrets", .each = true, .undo = undo_secrets};
