// SPDX-License-Identifier: Apache-2.0
#include "client/task/runtime_dir.h"

#include <errno.h>
#include <fcntl.h>

#include "base/dir.h"

bool runtime_dir_is_needed(const struct task_runner *tr)
{
    return task_systemd(tr->task)->notify || task_systemd(tr->task)->credentials.n;
}

static const char *base_path(const struct task_runner *tr, struct arena *a)
{
    return a ? arena_printf(a, "%s/tasks", tr->ctx->env->config.run_dir) : NULL;
}

/* The task's name is hashed, because the path of a socket is limited to 107 bytes. */
static const char *outer_path(const struct task_runner *tr, struct arena *a)
{
    const char *base = base_path(tr, a), *task = tr->task->name;
    return base ? arena_printf(a, "%s/%s-%08x", base, UUID_Z(&tr->ctx->id),
                               crc32c(0, task, strlen(task)))
                : NULL;
}

const char *runtime_dir_path(const struct task_runner *tr, struct arena *a, bool own_root,
                             const char *name)
{
    const char *outer = outer_path(tr, a);
    const char *dir = !outer     ? NULL
                      : own_root ? DRIVER_RUNTIME_MOUNT
                                 : arena_printf(a, "%s/run", outer);
    return dir && name ? arena_printf(a, "%s/%s", dir, name) : dir;
}

int runtime_dir_open(const struct task_runner *tr, const char *name)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *path = runtime_dir_path(tr, a, false, name);
    return path ? dir_open_nofollow(AT_FDCWD, path) : -ENOMEM;
}

static int create_directories(void *owner, struct hook_failure *f)
{
    struct task_runner *tr = owner;
    if (!runtime_dir_is_needed(tr))
        return 0;
    cleanup_arena struct arena *a = arena_new(0);
    const struct {
        const char *path;
        mode_t mode;
    } dirs[] = {{base_path(tr, a), 0711},
                {outer_path(tr, a), task_runner_root(tr).own_root ? 0700 : 0711},
                {runtime_dir_path(tr, a, false, NULL), 0711},
                {runtime_dir_path(tr, a, false, RUNTIME_CREDENTIALS), 0755}};
    for (size_t i = 0; i < ARRAY_LEN(dirs); i++) {
        if (!dirs[i].path)
            return -ENOMEM;
        if ((mkdir(dirs[i].path, 0700) < 0 && errno != EEXIST) ||
            chmod(dirs[i].path, dirs[i].mode) < 0)
            return err_errno(&f->err, -errno, "cannot create %s", dirs[i].path);
    }
    return 0;
}

static int remove_directories(void *owner, struct err *err)
{
    struct task_runner *tr = owner;
    if (!runtime_dir_is_needed(tr))
        return 0;
    cleanup_arena struct arena *a = arena_new(0);
    const char *outer = outer_path(tr, a);
    const int r =
        outer ? alloc_dir_destroy(&(struct alloc_dir){.path = (char *)outer}, err) : -ENOMEM;
    (void)rmdir(nonull(base_path(tr, a)));
    return r;
}

const struct hook hook_runtime_dir = {.name = "runtime directory",
                                      .per_attempt = true,
                                      .may_have_begun = true,
                                      .begin = create_directories,
                                      .undo = remove_directories};
