// SPDX-License-Identifier: Apache-2.0
#include "client/env/secrets.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>

#include "client/env/tree_walk.h"
#include "drivers/secrets_tree.h"

#define MB (1 << 20)
#define FILE_BYTES 1024 /* The approximate memory cost of an empty file. */

static bool is_mount(int fd)
{
    struct statx st;
    return fd >= 0 && statx(fd, "", AT_EMPTY_PATH, 0, &st) == 0 &&
           st.stx_attributes & STATX_ATTR_MOUNT_ROOT;
}

/* ---- the node's tmpfs ---- */

static int open_mountpoint(const struct client_env *env)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/" SECRETS_TREES, env->config.run_dir);
    return open(path, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

bool secrets_tmpfs_mounted(const struct client_env *env)
{
    cleanup_fd int fd = open_mountpoint(env);
    return is_mount(fd);
}

bool secrets_tmpfs_in_use(const struct client_env *env)
{
    struct stat st;
    cleanup_fd int fd = open_mountpoint(env);
    return fd >= 0 && fstat(fd, &st) == 0 && st.st_nlink > 2; /* Each subdirectory adds a link. */
}

void secrets_remove_mountpoint(const struct client_env *env)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/" SECRETS_TREES, env->config.run_dir);
    (void)rmdir(path);
}

/* The tmpfs is as large as the host's memory. A task's files are charged to its cgroup, so the task
 * reaches its own limit before it can fill the tmpfs for the others. */
static int64_t host_memory_mb(void)
{
    return MAX((int64_t)sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE) / MB, 1);
}

int secrets_tmpfs_request(struct client_env *env, enum helper_verb verb, void *user,
                          void (*done)(struct client_env *env, struct helper_op *op))
{
    struct helper_op *op = helper_op_new(env, user, done);
    struct helper_directory *d = op ? arena_new_of(op->a, struct helper_directory) : NULL;
    if (!d || objs_add(op->a, &op->q.directories, d) < 0) {
        helper_op_free(op);
        return -ENOMEM;
    }
    *d = (struct helper_directory){
        .base = op->call.run_dir, .path = SECRETS_TREES, .mb = host_memory_mb(), .mode = 0711};
    op->q.verb = verb;
    if (verb == HELPER_MOUNT_TMPFS) {
        const char *path = arena_printf(op->a, "%s/" SECRETS_TREES, op->call.run_dir);
        (void)mkdir(nonull(path), 0711); /* If this fails, the helper reports the error. */
    }
    helper_op_send(env, op);
    return 0;
}

/* Only root can write to `at`. */
static int make_dir(int at, const char *name, mode_t mode, const struct user_ids *user)
{
    if (mkdirat(at, name, 0700) < 0 && errno != EEXIST)
        return -errno;
    cleanup_fd int fd = openat(at, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    return fd < 0 || fchmod(fd, mode) < 0 || (user && fchown(fd, user->uid, user->gid) < 0)
               ? -errno
               : take_fd(&fd);
}

static int make_tree(const struct alloc_dir *d, const char *task, const struct user_ids *user,
                     bool for_all)
{
    cleanup_fd int tree = make_dir(AT_FDCWD, d->secrets, 0711, NULL);
    cleanup_fd int above = tree < 0 ? tree : make_dir(tree, task, for_all ? 0700 : 0711, NULL);
    cleanup_fd int fd = above < 0 ? above : make_dir(above, "secrets", for_all ? 0777 : 0700, user);
    return MIN(fd, 0);
}

/* The task can replace this link, so the agent never follows it. */
static int put_link(const struct alloc_dir *d, const char *task, int dir,
                    const struct user_ids *user)
{
    char to[PATH_MAX];
    if (snprintf(to, sizeof(to), "%s/%s/secrets", d->secrets, task) >= (int)sizeof(to))
        return -ENAMETOOLONG;
    (void)unlinkat(dir, "secrets", 0);
    return symlinkat(to, dir, "secrets") < 0 ||
                   fchownat(dir, "secrets", user->uid, user->gid, AT_SYMLINK_NOFOLLOW) < 0
               ? -errno
               : 0;
}

int secrets_link(const struct alloc_dir *d, const char *task, const struct user_ids *user,
                 bool for_all, struct err *err)
{
    cleanup_fd int dir = alloc_dir_open(d, task, O_RDONLY | O_DIRECTORY, 0, err);
    if (dir < 0)
        return dir;
    if (unlinkat(dir, "secrets", AT_REMOVEDIR) < 0 &&
        (errno == ENOTEMPTY || errno == EEXIST || errno == EBUSY))
        return 0;
    int r = make_tree(d, task, user, for_all);
    if (r == 0)
        r = put_link(d, task, dir, user);
    return r < 0 ? err_errno(err, r, "%s/%s/secrets", d->secrets, task) : 0;
}

bool secrets_exist(const struct alloc_dir *d, const char *task)
{
    char rel[300];
    snprintf(rel, sizeof(rel), "%s/secrets", task);
    cleanup_fd int fd = secrets_tree_open(d->secrets, rel);
    return fd >= 0;
}

bool secrets_exceed(const struct alloc_dir *d, const char *task, int64_t mb, int64_t more_bytes)
{
    char path[PATH_MAX];
    const struct tree_usage max = {.entries = mb * MB / FILE_BYTES, .bytes = mb * MB};
    struct tree_usage used;
    snprintf(path, sizeof(path), "%s/%s/secrets", d->secrets, task);
    (void)tree_measure(path, &max, &used); /* After an error the sum is a lower bound. */
    return used.bytes + used.entries * FILE_BYTES + more_bytes > mb * MB;
}

const char *secrets_base_dir(const struct alloc_dir *d, const char *rel)
{
    cleanup_fd int fd = secrets_tree_open(d->secrets, rel);
    return fd < 0 ? d->path : d->secrets;
}

/* ---- a task's own mount ---- */

struct helper_directory *secrets_add(struct helper_op *op, const char *top, const char *task)
{
    struct helper_directory *d = op ? arena_new_of(op->a, struct helper_directory) : NULL;
    if (!d)
        return NULL;
    d->path = arena_printf(op->a, "%s/secrets", task);
    d->base = arena_strdup(op->a, top);
    return d->base && d->path && objs_add(op->a, &op->q.directories, d) == 0 ? d : NULL;
}

bool secrets_can_be_mounted(const struct alloc_dir *dir, const char *task)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/%s/secrets", dir->secrets, task);
    cleanup_fd int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    return fd >= 0 && !is_mount(fd) && directory_is_empty(take_fd(&fd));
}

bool secrets_are_mounted(const struct alloc_dir *dir, const char *task)
{
    char rel[300];
    snprintf(rel, sizeof(rel), "%s/secrets", task);
    cleanup_fd int fd = alloc_dir_open(dir, rel, O_PATH | O_DIRECTORY, 0, NULL);
    return is_mount(fd);
}
