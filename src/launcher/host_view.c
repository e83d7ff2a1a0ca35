// SPDX-License-Identifier: Apache-2.0
/* Gives a task without a sandbox the host's file system with some mounts of its own. systemd's
 * BindPaths= has the same effect, but parses the whole mount table several times for each start.
 * Mount points are the host's paths, so their links are followed. */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

#include "launcher/launcher.h"
#include "launcher/mounts.h"
#include "relay/fd_pass.h"

/* --- paths --- */

/* Works like realpath(), but the path may be missing, also at the end of a dangling link. */
static bool resolve_path(const char *path, char ret[PATH_MAX])
{
    char copy[2 * PATH_MAX], parent[PATH_MAX], link[PATH_MAX] = "";
    if (realpath(path, ret))
        return true;
    if (errno != ENOENT)
        return false;
    snprintf(copy, sizeof(copy), "%s", path);
    if (!resolve_path(dirname(copy), parent))
        return false;
    snprintf(copy, sizeof(copy), "%s", path);
    const char *name = basename(copy);
    /* Behind a missing directory, ".." could lead back to the same link. */
    errno = ENOENT;
    if (strcmp(name, "..") == 0 ||
        snprintf(ret, PATH_MAX, "%s/%s", parent[1] ? parent : "", name) >= PATH_MAX)
        return false;
    if (readlink(ret, link, sizeof(link) - 1) < 0)
        return true;
    snprintf(copy, sizeof(copy), "%s/%s", *link == '/' ? "" : parent, link);
    return resolve_path(copy, ret);
}

static bool is_below(const char *path, const char *dir)
{
    return strncmp(path, dir, strlen(dir)) == 0 && path[strlen(dir)] == '/';
}

/* The kernel also removes and restores the capabilities that override file permissions. */
static void set_file_user(bool is_root)
{
    const int saved = errno;
    setfsuid(is_root ? 0 : getuid());
    setfsgid(is_root ? 0 : getgid());
    errno = saved;
}

/* Creates the mount point if it is missing. Returns -1 and sets errno on failure. */
static int open_mount_point(const struct launch_mount *m, const char *path)
{
    struct stat st;
    cleanup_fd int root = open("/", O_PATH | O_CLOEXEC);
    if (fstat(m->tree, &st) < 0)
        return -1;
    const bool is_dir = S_ISDIR(st.st_mode);
    if (!is_dir && stat(path, &st) == 0 && S_ISDIR(st.st_mode)) {
        errno = EISDIR;
        return -1;
    }
    const bool is_restricted = strstr(m->kind, LAUNCH_MOUNT_AS_USER);
    set_file_user(!is_restricted);
    const int fd = mounts_find_target(root, path, is_dir);
    set_file_user(true);
    if (fd < 0 && is_restricted && errno == EACCES)
        mounts_fail("reaching or creating, as the task's user, the mount point", m->target);
    return fd;
}

/* --- the order --- */

/* A mount is due unless it is done, or waits for one above it, which changes where its path leads.
 * `ret_path` then receives its mount point, or an empty text if that cannot be resolved. */
static bool is_due(const struct launch_input *in, const struct launch_mount *m,
                   char ret_path[PATH_MAX])
{
    if (m->tree < 0)
        return false;
    for (uint32_t i = 0; i < in->h.n_mounts; i++)
        if (in->mounts[i].tree >= 0 && is_below(m->target, in->mounts[i].target))
            return false;
    if (!resolve_path(m->target, ret_path))
        *ret_path = '\0';
    return true;
}

/* Returns the due mount with the shortest mount point, which is inside no other, or NULL. */
static struct launch_mount *find_next(const struct launch_input *in)
{
    struct launch_mount *next = NULL;
    size_t shortest = SIZE_MAX;
    char path[PATH_MAX];
    for (uint32_t i = 0; i < in->h.n_mounts; i++) {
        const size_t length = !is_due(in, &in->mounts[i], path) ? SIZE_MAX
                              : *path                           ? strlen(path)
                                                                : PATH_MAX;
        if (length < shortest) {
            next = &in->mounts[i];
            shortest = length;
        }
    }
    /* Its path may pass through another mount point before a link leads elsewhere. */
    for (uint32_t i = 0; next && i < in->h.n_mounts; i++)
        if (is_due(in, &in->mounts[i], path) && *path && is_below(next->target, path))
            return &in->mounts[i];
    return next;
}

/* --- mounting --- */

/* The host may be replacing a mount point such as /etc/hosts. */
static void attach(const struct launch_mount *m, char ret_path[PATH_MAX])
{
    enum { ATTEMPTS = 10 };
    for (int i = 1;; i++) {
        cleanup_fd int at = resolve_path(m->target, ret_path) ? open_mount_point(m, ret_path) : -1;
        if (at >= 0 &&
            move_mount(m->tree, "", at, "", MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH) == 0)
            return;
        if (errno != ENOENT || i == ATTEMPTS)
            mounts_fail("mounting on", m->target);
    }
}

static void make_read_only(int tree, const char *target)
{
    struct mount_attr attr = {.attr_set = MOUNT_ATTR_RDONLY};
    if (mount_setattr(tree, "", AT_EMPTY_PATH | AT_RECURSIVE, &attr, sizeof(attr)) < 0)
        mounts_fail("mounting", target);
}

/* Of the mounts for one place, the first is made, and it is read-only if any of them is. A
 * directory gets the mount points of others before it becomes read-only. A file is protected at
 * once, because it is detached again if the host replaces its mount point. */
static void add_mount(const struct launch_input *in, struct launch_mount *m)
{
    char point[PATH_MAX], path[PATH_MAX];
    struct stat st;
    bool needs_protection = *m->kind != *LAUNCH_MOUNT_WRITE;
    const bool is_protected = needs_protection && fstat(m->tree, &st) == 0 && !S_ISDIR(st.st_mode);
    if (is_protected)
        make_read_only(m->tree, m->target);
    attach(m, point);
    cleanup_fd int tree = take_fd(&m->tree);
    for (struct launch_mount *other = m; other < in->mounts + in->h.n_mounts; other++)
        if (*m->kind != *LAUNCH_MOUNT_HIDE && is_due(in, other, path) && strcmp(path, point) == 0) {
            needs_protection |= *other->kind != *LAUNCH_MOUNT_WRITE;
            close(take_fd(&other->tree));
        }
    if (!needs_protection || is_protected)
        return;
    for (uint32_t i = 0; i < in->h.n_mounts; i++)
        if (is_due(in, &in->mounts[i], path) && is_below(path, point))
            close(open_mount_point(&in->mounts[i], path));
    make_read_only(tree, m->target);
}

/* All sources are opened first, because a mount may hide them. */
static void add_mounts(const struct launch_input *in)
{
    for (struct launch_mount *m = in->mounts; m < in->mounts + in->h.n_mounts; m++)
        m->tree = *m->kind == *LAUNCH_MOUNT_HIDE ? mounts_create("tmpfs", "mode=711")
                                                 : mounts_clone_volume(m->source);
    for (struct launch_mount *m; (m = find_next(in));)
        add_mount(in, m);
}

static void set_propagation(unsigned long type)
{
    if (mount(NULL, "/", NULL, type | MS_REC, NULL) < 0)
        mounts_fail("preparing the root", "/");
}

/* A mount may hide the socket later. */
static int connect_to_systemd(void)
{
    struct fd_address to;
    const char *path = getenv("NOTIFY_SOCKET");
    const int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || !path || fd_pass_address(path, &to) < 0 ||
        connect(fd, (struct sockaddr *)&to.un, to.len) < 0)
        mounts_fail("connecting to systemd", "");
    return fd;
}

void host_view_enter(const struct launch_input *in)
{
    cleanup_fd int systemd = connect_to_systemd();
    if (unshare(CLONE_NEWNS) < 0)
        mounts_fail("making the task's namespaces", "");
    set_propagation(MS_SLAVE);
    /* Mount points stay on the host, so they belong to root where possible. */
    umask(022);
    set_file_user(true);
    add_mounts(in);
    set_file_user(false);
    /* The new peer groups reach the namespaces that the task creates, but not the host. */
    set_propagation(MS_SHARED);
    if (getuid() != 0)
        sandbox_set_caps(0);
    if (send(systemd, "READY=1", strlen("READY=1"), 0) < 0)
        mounts_fail("telling systemd of the task", "");
}
