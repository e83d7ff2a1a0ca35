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
#include <string.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "launcher/launcher.h"
#include "launcher/mounts.h"

/* Creates what is missing, also at the end of a dangling link. Returns -1 and sets errno on
 * failure. */
static int open_mount_point(int at, const char *path, bool is_dir)
{
    char above[PATH_MAX], copy[PATH_MAX], link[PATH_MAX] = "";
    int fd = openat(at, path, O_PATH | O_CLOEXEC);
    if (fd >= 0 || errno != ENOENT || strcmp(path, ".") == 0)
        return fd;
    snprintf(above, sizeof(above), "%s", path);
    snprintf(copy, sizeof(copy), "%s", path);
    const char *name = basename(copy);
    const int parent = open_mount_point(at, dirname(above), true);
    if (parent < 0)
        return -1;
    fd = readlinkat(parent, name, link, sizeof(link) - 1) > 0
             ? open_mount_point(parent, link, is_dir)
             : mounts_find_target(parent, name, is_dir);
    close(parent);
    return fd;
}

static bool is_read_only(const struct launch_mount *m)
{
    return *m->kind != *LAUNCH_MOUNT_WRITE;
}

static void set_attributes(const struct launch_mount *m, unsigned flags, struct mount_attr attr)
{
    if (mount_setattr(m->tree, "", AT_EMPTY_PATH | flags, &attr, sizeof(attr)) < 0)
        mounts_fail("mounting", m->target);
}

/* The top of a read-only tree stays writable for now, because it may get mount points. */
static void attach(const struct launch_mount *m)
{
    struct statvfs fs;
    struct stat st;
    if (is_read_only(m)) {
        const bool was_writable = fstatvfs(m->tree, &fs) == 0 && !(fs.f_flag & ST_RDONLY);
        set_attributes(m, AT_RECURSIVE, (struct mount_attr){.attr_set = MOUNT_ATTR_RDONLY});
        if (was_writable)
            set_attributes(m, 0, (struct mount_attr){.attr_clr = MOUNT_ATTR_RDONLY});
    }
    const int at =
        fstat(m->tree, &st) < 0 ? -1 : open_mount_point(AT_FDCWD, m->target, S_ISDIR(st.st_mode));
    if (at < 0 ||
        move_mount(m->tree, "", at, "", MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH) < 0)
        mounts_fail("mounting on", m->target);
    close(at);
}

/* A mount can be inside one with a shorter path, which therefore comes first. */
static void sort_by_depth(struct launch_mount *mounts, size_t n)
{
    for (size_t i = 1; i < n; i++) {
        const struct launch_mount m = mounts[i];
        size_t k = i;
        for (; k > 0 && strlen(mounts[k - 1].target) > strlen(m.target); k--)
            mounts[k] = mounts[k - 1];
        mounts[k] = m;
    }
}

static void set_propagation(unsigned long type)
{
    if (mount(NULL, "/", NULL, type | MS_REC, NULL) < 0)
        mounts_fail("preparing the root", "/");
}

/* All sources are opened first, because a mount may hide them. */
static void add_mounts(struct launch_mount *mounts, size_t n)
{
    sort_by_depth(mounts, n);
    for (size_t i = 0; i < n; i++)
        mounts[i].tree = *mounts[i].kind == *LAUNCH_MOUNT_HIDE
                             ? mounts_create("tmpfs", "mode=711")
                             : mounts_clone_volume(mounts[i].source);
    for (size_t i = 0; i < n; i++)
        attach(&mounts[i]);
    for (size_t i = 0; i < n; i++) {
        if (is_read_only(&mounts[i]))
            set_attributes(&mounts[i], 0, (struct mount_attr){.attr_set = MOUNT_ATTR_RDONLY});
        close(mounts[i].tree);
    }
}

void host_view_enter(const struct launch_input *in)
{
    if (unshare(CLONE_NEWNS) < 0)
        mounts_fail("making the task's namespaces", "");
    set_propagation(MS_SLAVE);
    /* Mount points stay on the host, so they must not belong to the task's user. */
    umask(022);
    setfsuid(0);
    setfsgid(0);
    add_mounts(in->mounts, in->h.n_mounts);
    setfsgid(getgid());
    setfsuid(getuid());
    /* The new peer groups reach the namespaces that the task creates, but not the host. */
    set_propagation(MS_SHARED);
    if (getuid() != 0)
        sandbox_set_caps(0);
}
