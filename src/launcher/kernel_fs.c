// SPDX-License-Identifier: Apache-2.0
/* Mounts the task's private /dev, /proc and /sys. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "launcher/launcher.h"
#include "launcher/mounts.h"

/* This file of the task's /dev exists only while the masks are mounted. */
#define EMPTY_FILE ".empty"

/* Returns the descriptor of the new mount. */
static int mount_new(int base, const char *target, const char *type, const char *options,
                     uint64_t attributes)
{
    const int tree = mounts_create(type, options);
    close(mounts_cover(tree, base, target, attributes));
    return tree;
}

/* Returns 0 if the entry does not exist. */
static mode_t mode_of(int base, const char *path)
{
    struct stat st;
    if (fstatat(base, path, &st, AT_SYMLINK_NOFOLLOW) == 0)
        return st.st_mode;
    if (errno != ENOENT)
        mounts_fail("hiding", path);
    return 0;
}

/* Covers a file or directory of the kernel, if it exists, with an empty one. */
static void mask_path(int dev, int base, const char *path)
{
    const mode_t mode = mode_of(base, path);
    if (mode)
        mounts_attach(S_ISDIR(mode) ? mounts_create("tmpfs", "size=4k")
                                    : mounts_clone(dev, EMPTY_FILE),
                      base, path, ATTR_DATA | MOUNT_ATTR_RDONLY);
}

/* `proc` is the working directory. It is still read-only, and a bind mount inherits that. */
static void protect_proc_entry(int dev, int proc, const char *name)
{
    const mode_t mode = mode_of(proc, name);
    if (S_ISLNK(mode))
        return;
    if (!(mode & S_IROTH) || strcmp(name, "keys") == 0)
        mask_path(dev, proc, name);
    else if (mount(name, name, NULL, MS_BIND, NULL) < 0)
        mounts_fail("protecting the entry of /proc", name);
}

/* Only the directories of processes are the task's. All other entries are the host's, and with its
 * default capabilities a task could write to them, change their modes, or read those that are for
 * root. The kernel lists them before the processes. */
static int mount_proc(int root, int dev)
{
    struct mount_attr writable = {.attr_clr = MOUNT_ATTR_RDONLY};
    const int proc = mount_new(root, "/proc", "proc", "", ATTR_DATA | MOUNT_ATTR_RDONLY);
    DIR *list = fchdir(proc) < 0 ? NULL : opendir(".");
    const struct dirent *e = NULL;
    while (list && (e = readdir(list)) && (*e->d_name < '0' || *e->d_name > '9'))
        if (*e->d_name != '.')
            protect_proc_entry(dev, proc, e->d_name);
    if (!e || mount_setattr(proc, "", AT_EMPTY_PATH, &writable, sizeof(writable)) < 0 ||
        chdir("/") < 0)
        mounts_fail("mounting", "/proc");
    closedir(list);
    return proc;
}

static int mount_dev(int root, bool own_ipc)
{
    static const char *const nodes[] = {"null", "zero", "full", "random", "urandom", "tty"};
    static const char *const links[][2] = {{"/proc/self/fd", "fd"},
                                           {"/proc/self/fd/0", "stdin"},
                                           {"/proc/self/fd/1", "stdout"},
                                           {"/proc/self/fd/2", "stderr"},
                                           {"pts/ptmx", "ptmx"}};
    char path[40];
    const int dev = mount_new(root, "/dev", "tmpfs", "mode=755,size=64k", ATTR_DATA);
    for (size_t i = 0; i < sizeof(nodes) / sizeof(*nodes); i++) {
        snprintf(path, sizeof(path), "/dev/%s", nodes[i]);
        const int tree = mounts_clone(AT_FDCWD, path);
        if (tree < 0)
            mounts_fail("opening", path);
        mounts_attach(tree, dev, nodes[i], ATTR_DEVICE);
    }
    for (size_t i = 0; i < sizeof(links) / sizeof(*links); i++)
        if (symlinkat(links[i][0], dev, links[i][1]) < 0)
            mounts_fail("making /dev/", links[i][1]);
    mounts_attach(mounts_create("devpts", "newinstance,ptmxmode=0666,mode=0620,gid=5"), dev, "pts",
                  MOUNT_ATTR_NOSUID | MOUNT_ATTR_NOEXEC);
    mounts_attach(mounts_create("mqueue", ""), dev, "mqueue", ATTR_DATA);
    if (own_ipc)
        mounts_attach(mounts_create("tmpfs", "mode=1777"), dev, "shm", ATTR_PLAIN);
    else
        mounts_attach(mounts_clone(AT_FDCWD, "/dev/shm"), dev, "shm", 0);
    return dev;
}

/* In its own cgroup namespace a program finds its limits where it looks for them first. */
static void mount_sys(int root, int dev)
{
    const int sys = mount_new(root, "/sys", "sysfs", "", ATTR_DATA | MOUNT_ATTR_RDONLY);
    mounts_attach(mounts_create("cgroup2", ""), sys, "fs/cgroup", ATTR_DATA | MOUNT_ATTR_RDONLY);
    mask_path(dev, sys, "firmware");
    mask_path(dev, sys, "devices/virtual/powercap");
    close(sys);
}

/* Device files do not work in the task's /dev, so this one is covered with a mount where it does.
 */
static void create_node(int dev, const struct launch_mount *m)
{
    struct mount_attr usable = {.attr_clr = MOUNT_ATTR_NODEV};
    char parent[PATH_MAX], *rest;
    const char *below = m->target + strlen("/dev"), *name = strrchr(m->target, '/') + 1;
    const mode_t mode = (mode_t)strtoul(m->source, &rest, 8);
    snprintf(parent, sizeof(parent), "%.*s", (int)(name - below), below);
    const int dir = mounts_find_target(dev, parent, true);
    if (dir < 0 || mknodat(dir, name, mode, strtoull(rest, NULL, 10)) < 0 ||
        fchmodat(dir, name, mode & 0777, 0) < 0)
        mounts_fail("creating the device file", m->target);
    const int tree = mounts_clone(dir, name);
    if (tree < 0 || mount_setattr(tree, "", AT_EMPTY_PATH, &usable, sizeof(usable)) < 0)
        mounts_fail("mounting", m->target);
    mounts_attach(tree, dir, name, ATTR_DEVICE);
    close(dir);
}

int kernel_fs_mount(int root, const struct launch_input *in)
{
    const int dev = mount_dev(root, in->h.flags & LAUNCH_FLAG_OWN_IPC);
    for (uint32_t i = 0; i < in->h.n_mounts; i++)
        if (*in->mounts[i].kind == *LAUNCH_MOUNT_NODE)
            create_node(dev, &in->mounts[i]);
    if (mknodat(dev, EMPTY_FILE, S_IFREG | 0444, 0) < 0)
        mounts_fail("making /dev/", EMPTY_FILE);
    const int proc = mount_proc(root, dev);
    mount_sys(root, dev);
    if (unlinkat(dev, EMPTY_FILE, 0) < 0)
        mounts_fail("removing /dev/", EMPTY_FILE);
    close(dev);
    return proc;
}
