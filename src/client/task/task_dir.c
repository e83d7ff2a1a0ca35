// SPDX-License-Identifier: Apache-2.0
/* Steps: a task's directory, and the payload that a dispatched job brings. Both go with the
 * allocation's directory. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>

#include "client/env/user.h"
#include "client/task/task_runner.h"

int task_runner_make_directory(struct task_runner *tr, struct err *err)
{
    struct user_ids ids = {0};
    int r = user_find(task_runner_user(tr), &ids, err);
    if (r < 0)
        return r;
    r = alloc_dir_make_task(&tr->home->dir, tr->task->name, ids.uid, ids.gid, err);
    return r == 0 && driver_find(tr->task->driver)->own_image
               ? alloc_dir_close_task(&tr->home->dir, tr->task->name, err)
               : r;
}

static int begin_directory(void *of, struct step_failure *f)
{
    task_runner_note(of,
                     &(struct task_note){.type = NOTE_SETUP, .text = "Building Task Directory"});
    int r = task_runner_make_directory(of, &f->err);
    f->final = r == -EINVAL || r == -EXDEV;
    return r;
}

const struct step step_directory = {.name = "directory", .begin = begin_directory};

static int write_payload(struct task_runner *tr, struct err *err)
{
    const struct dispatch_payload *p = tr->task->dispatch_payload;
    struct str bytes = tr->home->alloc->job->payload;
    if (!p || isempty(p->file))
        return 0;
    char rel[1024], dir[1024];
    snprintf(rel, sizeof(rel), "%s/local/%s", tr->task->name, p->file);
    snprintf(dir, sizeof(dir), "%s", rel);
    *strrchr(dir, '/') = 0;
    int r = alloc_dir_make_path(&tr->home->dir, dir, err);
    if (r < 0)
        return r;
    cleanup_fd int fd =
        alloc_dir_open(&tr->home->dir, rel, O_WRONLY | O_CREAT | O_TRUNC, 0666, err);
    if (fd < 0)
        return fd;
    while (bytes.n > 0) {
        ssize_t n = write(fd, bytes.p, bytes.n);
        if (n < 0)
            return err_errno(err, -errno, "cannot write the payload to %s", rel);
        bytes = str_n(bytes.p + n, bytes.n - (size_t)n);
    }
    return 0;
}

static int begin_payload(void *of, struct step_failure *f)
{
    int r = write_payload(of, &f->err);
    f->final = r == -EINVAL || r == -EXDEV;
    return r;
}

const struct step step_payload = {.name = "payload", .begin = begin_payload};
