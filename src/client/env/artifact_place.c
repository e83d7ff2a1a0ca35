// SPDX-License-Identifier: Apache-2.0
/* Moves a downloaded artifact to its destination and hands it over to the task's user. */
#include "client/env/artifact_place.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/buf.h"
#include "base/dir.h"
#include "base/plain_file.h"
#include "client/env/alloc_dir.h"
#include "client/fetch/fetch.h"

#define DEPTH_MAX 256

/* Calls fn for each entry of the directory; takes over the descriptor. */
static int for_each_entry(int fd, int (*fn)(int dir, const char *name, void *arg, struct err *err),
                          void *arg, struct err *err)
{
    cleanup_dir DIR *dir = dir_from_fd(fd);
    struct dirent *e;
    int r = 0;
    if (!dir)
        return err_errno(err, fd < 0 ? fd : -errno, "cannot read what was fetched");
    while (r == 0 && (e = dir_next(dir)))
        r = fn(dirfd(dir), e->d_name, arg, err);
    return r;
}

struct owner {
    uid_t uid;
    gid_t gid;
    int depth;
};

static int chown_tree(int dir, const char *name, void *arg, struct err *err)
{
    struct owner o = *(struct owner *)arg;
    struct stat st;
    if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0 || o.depth++ > DEPTH_MAX)
        return err_set(err, -ELOOP, "\"%s\" cannot be given to the task's user", name);
    if ((st.st_uid != o.uid || st.st_gid != o.gid) &&
        fchownat(dir, name, o.uid, o.gid, AT_SYMLINK_NOFOLLOW) < 0)
        return err_errno(err, -errno, "\"%s\" cannot be given to the task's user", name);
    return S_ISDIR(st.st_mode) ? for_each_entry(dir_open_nofollow(dir, name), chown_tree, &o, err)
                               : 0;
}

static int set_mode_and_owner(int fd, const struct stat *st)
{
    return fchmod(fd, st->st_mode & ACCESSPERMS) < 0 || fchown(fd, st->st_uid, st->st_gid) < 0
               ? -errno
               : 0;
}

static int copy_file(int from, const char *name, const struct stat *st, int to, struct err *err)
{
    cleanup_fd int at = openat(from, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    cleanup_fd int in = at < 0 ? -errno : plain_file_open(at, &(struct stat){0});
    if (in < 0)
        return in;
    cleanup_fd int out = openat(to, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    int r = out < 0 ? -errno : fetch_copy_file(in, out, err);
    if (r == 0 && futimens(out, (const struct timespec[]){st->st_atim, st->st_mtim}) < 0)
        r = -errno;
    return r < 0 ? r : set_mode_and_owner(out, st);
}

static int copy_link(int from, const char *name, const struct stat *st, int to)
{
    char text[PATH_MAX] = "";
    struct stat found;
    if (readlinkat(from, name, text, sizeof(text) - 1) < 0 || symlinkat(text, to, name) < 0)
        return -errno;
    /* A running task may have replaced the link with another file, which must keep its owner. */
    cleanup_fd int made = openat(to, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    if (made < 0 || fstat(made, &found) < 0)
        return -errno;
    return S_ISLNK(found.st_mode) && fchownat(made, "", st->st_uid, st->st_gid, AT_EMPTY_PATH) < 0
               ? -errno
               : 0;
}

/* Stands in for a rename where the destination is a file system of its own, such as secrets with a
 * limit. Returns -ENOTEMPTY for a directory, whose entries are left to the caller. */
static int copy_entry(int from, const char *name, int to, struct err *err)
{
    struct stat st;
    if (fstatat(from, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
        return -errno;
    if (S_ISDIR(st.st_mode)) {
        cleanup_fd int made = mkdirat(to, name, 0700) < 0 ? -errno : dir_open_nofollow(to, name);
        int r = made < 0 ? made : set_mode_and_owner(made, &st);
        return r < 0 && r != -EEXIST ? r : -ENOTEMPTY;
    }
    if (unlinkat(to, name, 0) < 0 && errno != ENOENT)
        return -errno;
    return S_ISREG(st.st_mode) ? copy_file(from, name, &st, to, err)
                               : copy_link(from, name, &st, to);
}

struct destination {
    int dir, depth;
};

static int merge_entry(int from, const char *name, void *arg, struct err *err)
{
    struct err why = {0};
    const struct destination *d = arg;
    const int to = d->dir;
    int r = renameat(from, name, to, name) < 0 ? -errno : 0;
    if (r == -EXDEV)
        r = copy_entry(from, name, to, &why);
    if (r == 0)
        return 0;
    if (r == -ENOTDIR)
        err_set(&why, r, "it is a directory, but the destination has a file or link of that name%s",
                streq(name, "secrets") ? "; a task's secrets need an artifact of their own" : "");
    if (r != -EEXIST && r != -ENOTEMPTY)
        return err_set(err, r, "cannot place \"%s\": %s", name,
                       *why.text ? why.text : strerror(-r));
    cleanup_fd int there = d->depth > DEPTH_MAX ? -ELOOP : dir_open_nofollow(to, name);
    return there < 0 ? err_errno(err, there, "cannot place \"%s\"", name)
                     : for_each_entry(dir_open_nofollow(from, name), merge_entry,
                                      &(struct destination){there, d->depth + 1}, err);
}

static int merge_unless_link(int from, const char *name, void *arg, struct err *err)
{
    struct stat st;
    if (fstatat(from, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
        return err_errno(err, -errno, "cannot place \"%s\"", name);
    if (S_ISLNK(st.st_mode))
        return err_set(err, -EPERM,
                       "the link \"%s\" cannot be placed beside the tasks' directories", name);
    return agent_dirs_check(name, err) < 0 ? -EPERM : merge_entry(from, name, arg, err);
}

struct top_match {
    const char *pattern;
    struct buf name;
    size_t count;
};

static int match_top(int dir unused_arg, const char *name, void *arg, struct err *err unused_arg)
{
    struct top_match *m = arg;
    if (fnmatch(m->pattern, name, 0) == 0 && !m->count++)
        buf_addz(&m->name, name);
    return 0;
}

/* The first part of the subdirectory may be a pattern, for an archive whose top directory has a
 * version in its name. Returns a descriptor or a negative errno. */
static int open_matching_subdir(const struct alloc_dir *root, const char *subdir)
{
    cleanup_free char *pattern = strndup(subdir, strcspn(subdir, "/"));
    struct top_match m = {.pattern = pattern};
    int r = pattern ? for_each_entry(dir_open_nofollow(AT_FDCWD, root->path), match_top, &m, NULL)
                    : -ENOMEM;
    buf_addz(&m.name, subdir + strcspn(subdir, "/"));
    if (r == 0 && m.count != 1)
        r = m.count ? -ENOTUNIQ : -ENOENT;
    if (r == 0)
        r = m.name.failed ? -ENOMEM
                          : alloc_dir_open(root, m.name.p, O_RDONLY | O_DIRECTORY, 0, NULL);
    buf_free(&m.name);
    return r;
}

int artifact_place(const char *from, const char *subdir, const struct artifact_target *to,
                   struct err *err)
{
    struct owner o = {to->uid, to->gid, 0};
    const struct alloc_dir root = {.path = (char *)(uintptr_t)from};
    int r = for_each_entry(dir_open_nofollow(AT_FDCWD, from), chown_tree, &o, err);
    if (r < 0)
        return r;
    int fd = alloc_dir_open(&root, nonull(subdir), O_RDONLY | O_DIRECTORY, 0, NULL);
    if (fd == -ENOENT)
        fd = open_matching_subdir(&root, nonull(subdir));
    if (fd == -ENOTUNIQ)
        return err_set(err, -ENOENT, "\"%s\" matches several paths in the artifact", subdir);
    if (fd < 0)
        return err_set(err, fd, "the artifact has no directory \"%s\"", nonull(subdir));
    struct destination target = {.dir = to->dir};
    return for_each_entry(fd, to->refuses_links ? merge_unless_link : merge_entry, &target, err);
}
