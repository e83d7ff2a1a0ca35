// SPDX-License-Identifier: Apache-2.0
#include "helper/name_mounts.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <libgen.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <sys/inotify.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include "base/log.h"
#include "helper/message.h"

static const char *const host_files[] = {"/etc/hosts", "/etc/resolv.conf"};

static void watch_host_files(int inotify)
{
    enum { EVENTS = IN_MOVED_TO | IN_CREATE | IN_ONLYDIR };
    char buffer[PATH_MAX];
    while (read(inotify, buffer, sizeof(buffer)) > 0)
        ;
    (void)inotify_add_watch(inotify, "/etc", EVENTS);
    for (size_t i = 0; i < ARRAY_LEN(host_files); i++)
        if (realpath(host_files[i], buffer))
            (void)inotify_add_watch(inotify, dirname(buffer), EVENTS);
}

static bool is_same_file(const struct stat *a, const struct stat *b)
{
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino;
}

/* A process that sees anything but the host's file has its own, and is left alone. */
static void mount_again(int ns, int home, const char *source, const char *target)
{
    struct mount_attr read_only = {.attr_set = MOUNT_ATTR_RDONLY, .propagation = MS_PRIVATE};
    struct stat of_host, seen;
    cleanup_fd int tree = open_tree(AT_FDCWD, source, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
    if (tree < 0 || stat(target, &of_host) < 0)
        return;
    if (mount_setattr(tree, "", AT_EMPTY_PATH, &read_only, sizeof(read_only)) < 0 ||
        setns(ns, CLONE_NEWNS) < 0) {
        log_warn("helper", "cannot mount %s again: %s", source, strerror(errno));
        return;
    }
    cleanup_fd int at = open(target, O_PATH | O_CLOEXEC);
    /* systemd makes a unit's mounts slaves of the host's, so this one does not propagate there. */
    if (at >= 0 && fstat(at, &seen) == 0 && is_same_file(&seen, &of_host))
        (void)move_mount(tree, "", at, "", MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH);
    if (setns(home, CLONE_NEWNS) < 0)
        abort(); /* Anywhere else, the helper would change what is not its own. */
}

/* The task's namespace is that of its first process, unless that has entered the host's. */
static void restore_task(const char *dir, int home)
{
    char path[PATH_MAX], text[32] = "";
    struct stat ours, theirs;
    snprintf(path, sizeof(path), "%s/" HELPER_NAME_FILES_CGROUP "/cgroup.procs", dir);
    cleanup_fd int processes = open(path, O_RDONLY | O_CLOEXEC);
    if (processes < 0 || read(processes, text, sizeof(text) - 1) <= 0)
        return;
    snprintf(path, sizeof(path), "/proc/%ld/ns/mnt", strtol(text, NULL, 10));
    cleanup_fd int ns = open(path, O_RDONLY | O_CLOEXEC);
    if (ns < 0 || fstat(ns, &theirs) < 0 || fstat(home, &ours) < 0 || is_same_file(&ours, &theirs))
        return;
    for (size_t i = 0; i < ARRAY_LEN(host_files); i++) {
        snprintf(path, sizeof(path), "%s%s", dir, strrchr(host_files[i], '/'));
        mount_again(ns, home, path, host_files[i]);
    }
}

/* A new file may have the inode number of the old one. */
static bool host_files_have_changed(void)
{
    static struct stat last[ARRAY_LEN(host_files)];
    bool has_changed = false;
    for (size_t i = 0; i < ARRAY_LEN(host_files); i++) {
        struct stat now = {0};
        (void)stat(host_files[i], &now);
        has_changed |= !is_same_file(&now, &last[i]) ||
                       now.st_ctim.tv_sec != last[i].st_ctim.tv_sec ||
                       now.st_ctim.tv_nsec != last[i].st_ctim.tv_nsec;
        last[i] = now;
    }
    return has_changed;
}

void name_mounts_update(const char *run_dir, int inotify)
{
    watch_host_files(inotify);
    if (!host_files_have_changed())
        return;
    char pattern[PATH_MAX];
    glob_t links;
    cleanup_fd int home = open("/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC);
    snprintf(pattern, sizeof(pattern), "%s/" HELPER_NAME_FILES "/*/*/" HELPER_NAME_FILES_CGROUP,
             run_dir);
    if (home < 0 || glob(pattern, GLOB_NOSORT, NULL, &links) != 0)
        return;
    for (size_t i = 0; i < links.gl_pathc; i++)
        restore_task(dirname(links.gl_pathv[i]), home);
    globfree(&links);
}
