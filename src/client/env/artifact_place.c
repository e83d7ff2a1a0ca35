// SPDX-License-Identifier: Apache-2.0
#include "client/env/artifact_place.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "client/env/alloc_dir.h"

#define DEPTH_MAX 256

static int open_dir(int parent, const char *name)
{
    int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    return fd < 0 ? -errno : fd;
}

/* Calls fn for each entry of the directory; takes over the descriptor. */
static int for_each(int fd, int (*fn)(int dir, const char *name, void *arg, struct err *err),
                    void *arg, struct err *err)
{
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);
    struct dirent *e;
    int r = 0;
    if (!dir) {
        if (fd >= 0)
            close(fd);
        return err_errno(err, fd < 0 ? fd : -errno, "cannot read what was fetched");
    }
    while (r == 0 && (e = readdir(dir)))
        if (!streq(e->d_name, ".") && !streq(e->d_name, ".."))
            r = fn(dirfd(dir), e->d_name, arg, err);
    closedir(dir);
    return r;
}

struct owner {
    uid_t uid;
    gid_t gid;
    int depth;
};

static int give(int dir, const char *name, void *arg, struct err *err)
{
    struct owner o = *(struct owner *)arg;
    struct stat st;
    if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0 || o.depth++ > DEPTH_MAX)
        return err_set(err, -ELOOP, "\"%s\" cannot be given to the task's user", name);
    if ((st.st_uid != o.uid || st.st_gid != o.gid) &&
        fchownat(dir, name, o.uid, o.gid, AT_SYMLINK_NOFOLLOW) < 0)
        return err_errno(err, -errno, "\"%s\" cannot be given to the task's user", name);
    return S_ISDIR(st.st_mode) ? for_each(open_dir(dir, name), give, &o, err) : 0;
}

static int merge(int from, const char *name, void *arg, struct err *err)
{
    int to = *(int *)arg;
    if (renameat(from, name, to, name) == 0)
        return 0;
    if (errno != EEXIST && errno != ENOTEMPTY)
        return err_errno(err, -errno, "cannot place \"%s\"", name);
    cleanup_fd int there = open_dir(to, name);
    return there < 0 ? err_errno(err, there, "cannot place \"%s\"", name)
                     : for_each(open_dir(from, name), merge, &there, err);
}

static int merge_unless_link(int from, const char *name, void *arg, struct err *err)
{
    struct stat st;
    if (fstatat(from, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
        return err_errno(err, -errno, "cannot place \"%s\"", name);
    if (S_ISLNK(st.st_mode))
        return err_set(err, -EPERM,
                       "the link \"%s\" cannot be placed beside the tasks' directories", name);
    return merge(from, name, arg, err);
}

int artifact_place(const char *from, const char *subdir, const struct artifact_target *to,
                   struct err *err)
{
    struct owner o = {to->uid, to->gid, 0};
    const struct alloc_dir root = {.path = (char *)(uintptr_t)from};
    int r = for_each(open_dir(AT_FDCWD, from), give, &o, err);
    if (r < 0)
        return r;
    int fd = alloc_dir_open(&root, nonull(subdir), O_RDONLY | O_DIRECTORY, 0, NULL);
    if (fd < 0)
        return err_set(err, fd, "the artifact has no directory \"%s\"", nonull(subdir));
    struct artifact_target target = *to;
    return for_each(fd, to->refuses_links ? merge_unless_link : merge, &target.dir, err);
}
