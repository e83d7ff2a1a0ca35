// SPDX-License-Identifier: Apache-2.0
#include "launcher/mounts.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "launcher/launcher.h"
#include "systemd/volume_open.h"

_Noreturn void mounts_fail(const char *what, const char *which)
{
    fail(LAUNCH_EXIT_SANDBOX, what, which, errno);
}

static int open_entry(int at, const char *name, bool dir)
{
    int flags = O_PATH | O_NOFOLLOW | O_CLOEXEC | (dir ? O_DIRECTORY : 0);
    int fd = openat(at, name, flags);
    if (fd >= 0 || errno != ENOENT)
        return fd;
    /* Another task may be creating the same entry. */
    const int r = dir ? mkdirat(at, name, 0755) : mknodat(at, name, S_IFREG | 0644, 0);
    return r < 0 && errno != EEXIST ? -1 : openat(at, name, flags);
}

int mounts_find_target(int base, const char *path, bool is_dir)
{
    char name[NAME_MAX + 1];
    int at = fcntl(base, F_DUPFD_CLOEXEC, 3);
    for (const char *p = path + strspn(path, "/"); at >= 0 && *p;) {
        size_t n = strcspn(p, "/");
        const char *next = p + n + strspn(p + n, "/");
        snprintf(name, sizeof(name), "%.*s", (int)n, p);
        int fd = open_entry(at, name, *next || is_dir);
        close(at);
        at = fd;
        p = next;
    }
    return at;
}

int mounts_clone(int at, const char *path)
{
    return open_tree(at, path, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE);
}

int mounts_clone_volume(const char *source)
{
    const int fd = volume_open(source);
    const int tree =
        fd < 0
            ? fd
            : open_tree(fd, "", OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_EMPTY_PATH | AT_RECURSIVE);
    if (tree < 0) {
        errno = fd < 0 ? -fd : errno;
        mounts_fail("mounting the volume", source);
    }
    close(fd);
    return tree;
}

int mounts_create(const char *type, const char *options)
{
    char text[128], *rest = text;
    const int fs = fsopen(type, FSOPEN_CLOEXEC);
    bool fine = fs >= 0;
    snprintf(text, sizeof(text), "source=%s,%s", type, options);
    for (char *value; fine && (value = strsep(&rest, ",")) && *value;) {
        const char *key = strsep(&value, "=");
        fine = fsconfig(fs, value ? FSCONFIG_SET_STRING : FSCONFIG_SET_FLAG, key, value, 0) == 0;
    }
    fine = fine && fsconfig(fs, FSCONFIG_CMD_CREATE, NULL, NULL, 0) == 0;
    const int tree = fine ? fsmount(fs, FSMOUNT_CLOEXEC, 0) : -1;
    if (tree < 0)
        mounts_fail("making a file system of the type", type);
    close(fs);
    return tree;
}

int mounts_cover(int tree, int base, const char *target, uint64_t attributes)
{
    struct stat st;
    struct mount_attr attr = {.attr_set = attributes};
    if (tree < 0 || fstat(tree, &st) < 0 ||
        mount_setattr(tree, "", AT_EMPTY_PATH | AT_RECURSIVE, &attr, sizeof(attr)) < 0)
        mounts_fail("mounting", target);
    const int at = mounts_find_target(base, target, S_ISDIR(st.st_mode));
    if (at < 0)
        mounts_fail("mounting on", target);
    if (move_mount(tree, "", at, "", MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH) < 0)
        mounts_fail("mounting", target);
    return at;
}

void mounts_attach(int tree, int base, const char *target, uint64_t attributes)
{
    close(mounts_cover(tree, base, target, attributes));
    close(tree);
}
