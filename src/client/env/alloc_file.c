// SPDX-License-Identifier: Apache-2.0
#include "client/env/alloc_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>

#include "base/plain_file.h"
#include "base/read.h"
#include "base/write.h"

/* The task may control the directory, so links in it are not followed. */
static int replace_file(int dir, const char *name, struct str bytes,
                        const struct alloc_file_owner *own)
{
    char temporary[300];
    snprintf(temporary, sizeof(temporary), ".%.280s.new", name);
    (void)unlinkat(dir, temporary, 0);
    const struct atomic_write how = {temporary,       O_EXCL | O_NOFOLLOW, .set_owner = true,
                                     .uid = own->uid, .gid = own->gid,     .mode = own->mode};
    return write_file_atomic(dir, name, bytes, &how);
}

static int check_task_path(const char *task, const char *rel, struct err *err)
{
    const struct str top = str_n(rel, strcspn(rel, "/"));
    return task && !str_eqz(top, task) && !str_eqz(top, "alloc")
               ? err_set(err, -EXDEV, "path \"%s\" leads out of the task's directory", rel)
               : 0;
}

int alloc_file_write(const struct alloc_dir *d, const char *task, const char *rel, struct str bytes,
                     const struct alloc_file_owner *own, struct err *err)
{
    const char *slash = strrchr(rel, '/');
    if (!slash || !slash[1])
        return err_set(err, -EISDIR, "\"%s\" names no file", rel);
    cleanup_free char *path = strndup(rel, (size_t)(slash - rel));
    if (!path)
        return -ENOMEM;
    int r = check_task_path(task, path, err);
    cleanup_fd int dir = r < 0 ? r : alloc_dir_open_or_make(d, path, err);
    if (dir < 0)
        return dir;
    r = replace_file(dir, slash + 1, bytes, own);
    return r < 0 ? err_errno(err, r, "cannot write \"%s\"", rel) : 0;
}

static int read_path_fd(int at, const char *name, size_t max, struct buf *out, struct err *err)
{
    struct stat st;
    cleanup_fd int fd = plain_file_open(at, &st);
    int r = fd < 0 ? fd : read_all(fd, out->n + max, out);
    return r < 0 ? err_errno(err, r, "cannot read \"%s\"", name) : 0;
}

int alloc_file_read(const struct alloc_dir *d, const char *task, const char *rel, size_t max,
                    struct buf *out, struct err *err)
{
    const int refused = check_task_path(task, rel, err);
    cleanup_fd int at = refused ? refused : alloc_dir_open_confined(d, rel, O_PATH, err);
    return at < 0 ? at : read_path_fd(at, rel, max, out, err);
}

int plain_file_read(const char *path, size_t max, struct buf *out, struct err *err)
{
    cleanup_fd int at = open(path, O_PATH | O_CLOEXEC);
    return at < 0 ? err_errno(err, -errno, "\"%s\"", path) : read_path_fd(at, path, max, out, err);
}
