// SPDX-License-Identifier: Apache-2.0
/* The hook that unmounts the tasks' own secrets mounts once all tasks have ended, whatever the job
 * specifies by then. */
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
    if (ask->error == -ENOTCONN)
        steps_drop_state(&ar->steps, &step_alloc_secrets);
    /* A batch that fails must not keep the later tasks' mounts. */
    const int next = ask->error == -ENOTCONN ? 0 : unmount_next(ar);
    if (next != STEP_WAITS)
        steps_went(&ar->steps, r < 0 ? r : next, &f);
    else if (r < 0)
        steps_undo_failed(&ar->steps, &f.err);
}

/* Earlier releases gave these tasks a mount that a container can rename (helper/strays.h). */
static bool may_have_stray(const struct task *t)
{
    return (t->resources && t->resources->secrets_mb > 0) || strchr(t->name, ':');
}

static int unmount_batch(struct alloc_runner *ar, size_t *next)
{
    enum { BATCH_MAX = 32 }; /* That many directories always fit into one request. */
    struct network_ask *ask = NULL;
    while (*next < ar->home.n_tasks && (!ask || ask->q.directories.n < BATCH_MAX)) {
        const struct task *task = ar->home.tasks[(*next)++].task;
        const struct alloc_dir *dir = &ar->home.dir;
        const bool is_mounted = secrets_are_mounted(dir, task->name);
        const bool in_tree = is_mounted && secrets_exist(dir, task->name);
        const bool on_disk = (is_mounted && !in_tree) || (dir->path && may_have_stray(task));
        if (!ask && (in_tree || on_disk))
            ask = network_ask_new(ar->home.env, ar, on_shown);
        if ((in_tree && !secrets_add(ask, dir->secrets, task->name)) ||
            (on_disk && !secrets_add(ask, dir->path, task->name))) {
            network_ask_free(ask);
            return -ENOMEM;
        }
    }
    if (!ask)
        return 0;
    ask->q.verb = HELPER_SHOW;
    network_ask_send_for(ar->home.env, ask, ar->home.alloc);
    return STEP_WAITS;
}

/* The hook's state is the index of the task that the next batch begins with. */
static int unmount_next(struct alloc_runner *ar)
{
    size_t *next = steps_make_state(&ar->steps, &step_alloc_secrets, sizeof(*next));
    const int r = next ? unmount_batch(ar, next) : -ENOMEM;
    if (r != STEP_WAITS)
        steps_drop_state(&ar->steps, &step_alloc_secrets);
    return r;
}

static int undo_secrets(void *of, struct err *err unused_arg)
{
    return unmount_next(of);
}

const struct step step_alloc_secrets = {.name = "secrets", .each = true, .undo = undo_secrets};
