// SPDX-License-Identifier: Apache-2.0
/* The hook that unmounts the tasks' own secrets mounts once all tasks have ended, whatever the job
 * specifies by then. */
#include <errno.h>

#include "client/alloc/alloc_runner.h"
#include "client/env/secrets.h"

static int unmount_next(struct alloc_runner *ar);

static void on_unmounted(struct client_env *env unused_arg, struct helper_op *op)
{
    struct alloc_runner *ar = op->user;
    const struct hook_failure f = {.err = op->err};
    int r = op->error == -ENOTCONN ? 0 : op->error; /* A node may have no helper at all. */
    for (size_t i = 0; op->error == -ENOTCONN && i < ar->ctx.n_tasks; i++)
        if (secrets_are_mounted(&ar->ctx.dir, ar->ctx.tasks[i].task->name))
            r = -EIO;
    if (op->error == -ENOTCONN)
        hooks_drop_state(&ar->hooks, &hook_alloc_secrets);
    /* A batch that fails must not keep the later tasks' mounts. */
    const int next = op->error == -ENOTCONN ? 0 : unmount_next(ar);
    if (next != HOOK_WAITS)
        hooks_complete(&ar->hooks, r < 0 ? r : next, &f);
    else if (r < 0)
        hooks_undo_failed(&ar->hooks, &f.err);
}

/* Earlier releases gave these tasks a mount that a container can rename (helper/strays.h). */
static bool may_have_stray(const struct task *t)
{
    return (t->resources && t->resources->secrets_mb > 0) || strchr(t->name, ':');
}

static int unmount_batch(struct alloc_runner *ar, size_t *next)
{
    enum { BATCH_MAX = 32 }; /* That many directories always fit into one request. */
    struct helper_op *op = NULL;
    while (*next < ar->ctx.n_tasks && (!op || op->q.directories.n < BATCH_MAX)) {
        const struct task *task = ar->ctx.tasks[(*next)++].task;
        const struct alloc_dir *dir = &ar->ctx.dir;
        const bool is_mounted = secrets_are_mounted(dir, task->name);
        const bool in_tree = is_mounted && secrets_exist(dir, task->name);
        const bool on_disk = (is_mounted && !in_tree) || (dir->path && may_have_stray(task));
        if (!op && (in_tree || on_disk))
            op = helper_op_new(ar->ctx.env, ar, on_unmounted);
        if ((in_tree && !secrets_add(op, dir->secrets, task->name)) ||
            (on_disk && !secrets_add(op, dir->path, task->name))) {
            helper_op_free(op);
            return -ENOMEM;
        }
    }
    if (!op)
        return 0;
    op->q.verb = HELPER_UNMOUNT_TMPFS;
    helper_op_send_for(ar->ctx.env, op, ar->ctx.alloc);
    return HOOK_WAITS;
}

/* The hook's state is the index of the task that the next batch begins with. */
static int unmount_next(struct alloc_runner *ar)
{
    size_t *next = hooks_make_state(&ar->hooks, &hook_alloc_secrets, sizeof(*next));
    const int r = next ? unmount_batch(ar, next) : -ENOMEM;
    if (r != HOOK_WAITS)
        hooks_drop_state(&ar->hooks, &hook_alloc_secrets);
    return r;
}

static int undo_secrets(void *owner, struct err *err unused_arg)
{
    return unmount_next(owner);
}

const struct hook hook_alloc_secrets = {
    .name = "secrets", .per_attempt = true, .undo = undo_secrets};
