// SPDX-License-Identifier: Apache-2.0
/* The hooks that create a task's directory and write a dispatched job's payload. Neither has an
 * undo, because the files are removed with the allocation's directory. */
#include <errno.h>

#include "client/env/alloc_file.h"
#include "client/env/user.h"
#include "client/task/task_runner.h"
#include "drivers/traits.h"

int task_runner_make_directory(struct task_runner *tr, struct err *err)
{
    struct user_ids ids = {0};
    int r = task_runner_user_ids(tr, &ids, err);
    if (r < 0)
        return r;
    r = alloc_dir_make_task(&tr->ctx->dir, tr->task->name, ids.uid, ids.gid, err);
    return r == 0 && !driver_has_host_users(driver_find(tr->task->driver))
               ? alloc_dir_close_task(&tr->ctx->dir, tr->task->name, err)
               : r;
}

static int begin_directory(void *owner, struct hook_failure *f)
{
    task_emit_event(owner,
                    &(struct task_note){.type = NOTE_SETUP, .text = "Building Task Directory"});
    int r = task_runner_make_directory(owner, &f->err);
    f->final = r == -EINVAL || r == -EXDEV;
    return r;
}

const struct hook hook_directory = {.name = "directory", .begin = begin_directory};

static int write_payload(struct task_runner *tr, struct err *err)
{
    const struct dispatch_payload *p = tr->task->dispatch_payload;
    struct str bytes = tr->ctx->alloc->job->payload;
    if (!p || isempty(p->file))
        return 0;
    const struct task_root root = {.alloc = tr->ctx->dir.path, .task = tr->task->name};
    cleanup_arena struct arena *a = arena_new(0);
    const char *rel, *path = a ? arena_printf(a, "local/%s", p->file) : NULL;
    struct user_ids user;
    int r = path ? task_path(&root, a, path, &rel) : -ENOMEM;
    if (r == -EXDEV)
        err_set(err, r, "dispatch_payload: \"%s\" leads out of the task's directory", p->file);
    if (r == 0)
        r = task_runner_user_ids(tr, &user, err);
    if (r < 0)
        return r;
    const struct alloc_file_owner own = {user.uid, user.gid, 0644};
    return alloc_file_write(&tr->ctx->dir, tr->task->name, rel, bytes, &own, err);
}

static int begin_payload(void *owner, struct hook_failure *f)
{
    int r = write_payload(owner, &f->err);
    f->final = r == -EINVAL || r == -EXDEV;
    return r;
}

const struct hook hook_payload = {.name = "payload", .begin = begin_payload};
