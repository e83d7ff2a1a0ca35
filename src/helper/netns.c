// SPDX-License-Identifier: Apache-2.0
#include "helper/netns.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <netlink/netlink.h>
#include <sched.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include "base/dir.h"

#define SELF "/proc/self/ns/net"

static int host_ns = -1; /* The host's network namespace. */

static int open_host_ns(void)
{
    if (host_ns < 0)
        host_ns = open(SELF, O_RDONLY | O_CLOEXEC);
    return host_ns < 0 ? -errno : 0;
}

/* Aborts on failure, because the helper must not continue in another namespace. systemd restarts
 * it. */
static void return_to_host(void)
{
    if (setns(host_ns, CLONE_NEWNET) < 0)
        abort();
}

static void path_of(const char *dir, const struct uuid *alloc, char ret[PATH_MAX])
{
    snprintf(ret, PATH_MAX, "%s/%s", dir, UUID_Z(alloc));
}

/* A file that nothing is bound to was left by a helper that died. */
int netns_find(const char *dir, const struct uuid *alloc, int *ret_fd)
{
    char path[PATH_MAX];
    struct statfs st;
    path_of(dir, alloc, path);
    cleanup_fd int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 || fstatfs(fd, &st) < 0)
        return -errno;
    if (st.f_type != NSFS_MAGIC)
        return -ENOENT;
    *ret_fd = take_fd(&fd);
    return 0;
}

static int create_mount_point(const char *dir, const char *path)
{
    if (mkdir(dir, 0755) < 0 && errno != EEXIST)
        return -errno;
    cleanup_fd int place = open(path, O_RDONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0444);
    return place < 0 ? -errno : 0;
}

static int create_namespace(const char *path)
{
    int r = open_host_ns();
    if (r < 0 || unshare(CLONE_NEWNET) < 0)
        return r < 0 ? r : -errno;
    r = mount(SELF, path, NULL, MS_BIND, NULL) < 0 ? -errno : 0;
    return_to_host();
    return r;
}

/* Returns whether both paths are the same namespace. The mounted one may belong to an earlier
 * process. */
static bool is_same_namespace(const char *path, const char *bound)
{
    struct stat a, b;
    return stat(path, &a) == 0 && stat(bound, &b) == 0 && a.st_ino == b.st_ino;
}

static int adopt_namespace(const char *path, int process)
{
    char of[40];
    snprintf(of, sizeof(of), "/proc/%d/ns/net", process);
    if (is_same_namespace(of, path))
        return 0;
    if (is_same_namespace(of, SELF))
        return -EINVAL; /* The process is in the host's namespace. */
    while (umount2(path, MNT_DETACH | UMOUNT_NOFOLLOW) == 0)
        ;
    return mount(of, path, NULL, MS_BIND, NULL) < 0 ? -errno : 0;
}

int netns_open(const char *dir, const struct uuid *alloc, int process, int *ret_fd, struct err *err)
{
    char path[PATH_MAX];
    path_of(dir, alloc, path);
    int r = process ? -ENOENT : netns_find(dir, alloc, ret_fd);
    if (r == 0)
        return 0;
    r = create_mount_point(dir, path);
    if (r == 0)
        r = process ? adopt_namespace(path, process) : create_namespace(path);
    if (r == 0)
        r = netns_find(dir, alloc, ret_fd);
    return r < 0 ? err_errno(err, r, "network namespace %s", path) : 0;
}

int netns_remove(const char *dir, const struct uuid *alloc, struct err *err)
{
    char path[PATH_MAX];
    path_of(dir, alloc, path);
    while (umount2(path, MNT_DETACH | UMOUNT_NOFOLLOW) == 0)
        ;
    if (unlink(path) < 0 && errno != ENOENT)
        return err_errno(err, -errno, "%s", path);
    return 0;
}

int netns_foreach(const char *dir, void (*cb)(void *ctx, const struct uuid *alloc), void *ctx)
{
    struct uuid alloc;
    cleanup_dir DIR *d = opendir(dir);
    if (!d)
        return errno == ENOENT ? 0 : -errno;
    for (struct dirent *e; (e = dir_next(d));)
        if (uuid_parse(str_of(e->d_name), &alloc) == 0 && !uuid_is_zero(&alloc))
            cb(ctx, &alloc);
    return 0;
}

int netns_run(int ns, int (*cb)(void *ctx, struct err *err), void *ctx, struct err *err)
{
    int r = open_host_ns();
    if (r < 0 || setns(ns, CLONE_NEWNET) < 0)
        return err_errno(err, r < 0 ? r : -errno, "entering a network namespace");
    r = cb(ctx, err);
    return_to_host();
    return r;
}

static int connect_socket(void *socket, struct err *err)
{
    return nl_connect(socket, NETLINK_ROUTE) < 0 ? err_errno(err, -EIO, "netlink socket") : 0;
}

int netns_socket(int ns, struct nl_sock **ret, struct err *err)
{
    struct nl_sock *s = nl_socket_alloc();
    const int r = s ? netns_run(ns, connect_socket, s, err) : -ENOMEM;
    if (r < 0)
        nl_socket_free(s);
    else
        *ret = s;
    return r;
}

int netns_run_temporary(int (*cb)(void *ctx, struct err *err), void *ctx, struct err *err)
{
    int r = open_host_ns();
    if (r < 0 || unshare(CLONE_NEWNET) < 0)
        return err_errno(err, r < 0 ? r : -errno, "making a network namespace");
    r = cb(ctx, err);
    return_to_host();
    return r;
}
