// SPDX-License-Identifier: Apache-2.0
#include "client/volume/tree_clone.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include "base/plain_file.h"
#include "base/uuid.h"
#include "client/env/dir_stack.h"
#include "client/env/tree_walk.h"

struct clone {
    struct dir_stack to; /* Its top is the copy of the directory that the walk is in. */
    /* This temporary directory has a link to each copy of a file with several names, so they take
     * no memory. The link is named after the original's inode. */
    int linked;
    int error;
    struct err *err;
    char names[XATTR_LIST_MAX], value[XATTR_SIZE_MAX];
};

static int target_dir(const struct clone *c)
{
    return dir_stack_top(&c->to);
}

/* An entry that stays the same whatever happens to its name. */
struct entry {
    int fd;
    struct stat st;
    char path[32]; /* It leads to the entry itself, even if that is a link. */
};

/* Returns the descriptor, which the caller closes, or a negative errno. */
static int open_entry(int dir, const char *name, struct entry *ret)
{
    cleanup_fd int fd = openat(dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    *ret = (struct entry){.fd = fd};
    snprintf(ret->path, sizeof(ret->path), "/proc/self/fd/%d", fd);
    return fd < 0 || fstat(fd, &ret->st) < 0 ? -errno : take_fd(&fd);
}

/* ---- attributes ---- */

static int copy_xattrs(struct clone *c, const char *from, const char *to)
{
    const ssize_t size = listxattr(from, c->names, sizeof(c->names));
    if (size < 0)
        return errno == ENOTSUP ? 0 : -errno;
    for (const char *name = c->names; name < c->names + size; name += strlen(name) + 1) {
        const ssize_t n = getxattr(from, name, c->value, sizeof(c->value));
        /* The agent may lack the privilege to set others, such as file capabilities. */
        const bool is_required = has_prefix(name, "user.") || has_prefix(name, "system.");
        if ((n < 0 || setxattr(to, name, c->value, (size_t)n, 0) < 0) && is_required)
            return -errno;
    }
    return 0;
}

/* The owner comes first, because changing it clears set-id bits and capabilities. */
static int copy_attributes(struct clone *c, const struct entry *from, const char *name)
{
    const struct stat *st = &from->st;
    const struct timespec times[2] = {st->st_atim, st->st_mtim};
    struct entry to;
    cleanup_fd int fd = open_entry(target_dir(c), name, &to);
    if (fd < 0)
        return fd;
    if (fchownat(fd, "", st->st_uid, st->st_gid, AT_EMPTY_PATH) < 0)
        return -errno;
    const int r = copy_xattrs(c, from->path, to.path);
    if (r < 0)
        return r;
    if (!S_ISLNK(st->st_mode) && chmod(to.path, st->st_mode & ALLPERMS) < 0)
        return -errno;
    return utimensat(target_dir(c), name, times, AT_SYMLINK_NOFOLLOW) < 0 ? -errno : 0;
}

/* ---- files ---- */

/* btrfs clones only between files that agree about copy-on-write, which databases turn off. */
static void copy_nocow_flag(int from, int to)
{
    int had, has;
    if (ioctl(from, FS_IOC_GETFLAGS, &had) == 0 && ioctl(to, FS_IOC_GETFLAGS, &has) == 0 &&
        (had ^ has) & FS_NOCOW_FL)
        (void)ioctl(to, FS_IOC_SETFLAGS, &(int){has ^ FS_NOCOW_FL});
}

static int clone_data(const struct clone *c, const struct entry *from, const char *name)
{
    cleanup_fd int in = plain_file_open(from->fd, &(struct stat){0});
    if (in < 0)
        return in;
    cleanup_fd int out = openat(target_dir(c), name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (out < 0)
        return -errno;
    copy_nocow_flag(in, out);
    return ioctl(out, FICLONE, in) < 0 ? -errno : 0;
}

static int create_file(struct clone *c, const struct entry *from, const char *name)
{
    if (S_ISREG(from->st.st_mode))
        return clone_data(c, from, name);
    if (!S_ISLNK(from->st.st_mode))
        return mknodat(target_dir(c), name, from->st.st_mode & S_IFMT, from->st.st_rdev) < 0
                   ? -errno
                   : 0;
    const ssize_t n = readlinkat(from->fd, "", c->value, sizeof(c->value) - 1);
    if (n < 0)
        return -errno;
    c->value[n] = '\0';
    return symlinkat(c->value, target_dir(c), name) < 0 ? -errno : 0;
}

static int copy_file(struct clone *c, const struct entry *from, const char *name)
{
    char key[40];
    const bool has_other_names = from->st.st_nlink > 1;
    snprintf(key, sizeof(key), "%llx-%llx", (unsigned long long)from->st.st_dev,
             (unsigned long long)from->st.st_ino);
    if (has_other_names) {
        /* At the file system's limit, the temporary link itself becomes the last name. */
        if (linkat(c->linked, key, target_dir(c), name, 0) == 0 ||
            (errno == EMLINK &&
             renameat2(c->linked, key, target_dir(c), name, RENAME_NOREPLACE) == 0))
            return 0;
        if (errno != ENOENT)
            return -errno;
    }
    const int r = create_file(c, from, name);
    if (r == 0 && has_other_names && linkat(target_dir(c), name, c->linked, key, 0) < 0)
        return -errno;
    return r < 0 ? r : copy_attributes(c, from, name);
}

/* ---- the walk ---- */

static int stop_on_error(struct clone *c, int r, const char *name)
{
    if (r >= 0)
        return 0;
    c->error = err_errno(c->err, r, "cannot copy \"%s\"", name);
    return -ECANCELED;
}

static int enter_cb(void *ctx, const char *name)
{
    struct clone *c = ctx;
    const int r = mkdirat(target_dir(c), name, 0700) < 0 ? -errno : dir_stack_push(&c->to, name);
    return stop_on_error(c, r, name);
}

static int visit_cb(void *ctx, int dir, const char *name, bool is_directory)
{
    struct clone *c = ctx;
    struct entry from;
    cleanup_fd int fd = open_entry(dir, name, &from);
    if (fd < 0 || S_ISDIR(from.st.st_mode) != is_directory)
        return stop_on_error(c, fd < 0 ? fd : -ESTALE, name);
    if (!is_directory)
        return stop_on_error(c, copy_file(c, &from, name), name);
    const int r = dir_stack_pop(&c->to);
    return stop_on_error(c, r < 0 ? r : copy_attributes(c, &from, name), name);
}

static int unlink_cb(void *ctx unused_arg, int dir, const char *name, bool is_directory unused_arg)
{
    return unlinkat(dir, name, 0) < 0 ? -errno : 0;
}

static int copy_contents(struct clone *c, int from)
{
    struct uuid id;
    uuid_random(&id);
    if (mkdirat(target_dir(c), UUID_Z(&id), 0700) < 0)
        return -errno;
    cleanup_fd int linked = openat(target_dir(c), UUID_Z(&id), O_PATH | O_DIRECTORY | O_CLOEXEC);
    c->linked = linked;
    int r = linked < 0 ? -errno : tree_walk_entering(from, enter_cb, visit_cb, c);
    if (r == 0)
        r = tree_walk(linked, unlink_cb, NULL);
    return r == 0 && unlinkat(target_dir(c), UUID_Z(&id), AT_REMOVEDIR) < 0 ? -errno : r;
}

int tree_clone(const char *from, const char *to, struct err *err)
{
    struct entry root;
    cleanup_fd int fd = open_entry(AT_FDCWD, from, &root);
    if (fd < 0)
        return err_errno(err, fd, "%s", from);
    cleanup_fd int to_fd = open(to, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (to_fd < 0)
        return err_errno(err, -errno, "%s", to);
    (void)removexattr(to, "system.posix_acl_default"); /* It may have inherited both. */
    (void)removexattr(to, "system.posix_acl_access");
    struct clone c = {.to.root = to_fd, .err = err};
    int r = dir_stack_push(&c.to, ".");
    if (r == 0)
        r = copy_contents(&c, fd);
    if (r == 0)
        r = copy_attributes(&c, &root, ".");
    dir_stack_free(&c.to);
    if (r == -EBUSY)
        return err_set(err, r, "cannot copy %s: a file system is mounted inside it", from);
    return r == 0 || c.error ? c.error : err_errno(err, r, "cannot copy %s", from);
}
