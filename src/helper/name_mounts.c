// SPDX-License-Identifier: Apache-2.0
#include "helper/name_mounts.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <libgen.h>
#include <limits.h>
#include <linux/nsfs.h>
#include <sched.h>
#include <stdio.h>
#include <sys/inotify.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include "base/log.h"
#include "helper/message.h"
#include "base/mount_api.h"

#define ALL_TASKS "/sys/fs/cgroup{,/unified}/nomad.slice/nomad-*.slice/nomad-*.service"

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

/* Opens the mount point in the task's namespace, or returns -1 if no mount is needed. */
typedef int (*open_target_cb)(const char *target, const struct stat *of_host);

/* A process that sees anything but the host's file has its own, and is left alone. */
static int open_host_file(const char *target, const struct stat *of_host)
{
    struct stat seen;
    cleanup_fd int at = open(target, O_PATH | O_CLOEXEC);
    return at >= 0 && fstat(at, &seen) == 0 && is_same_file(&seen, of_host) ? take_fd(&at) : -1;
}

/* The mount covers the link itself, so nothing is created in the task's directories. */
static int open_dangling_link(const char *target, const struct stat *of_host unused_arg)
{
    return access(target, F_OK) < 0 && errno == ENOENT
               ? open(target, O_PATH | O_NOFOLLOW | O_CLOEXEC)
               : -1;
}

static void remount_file(int ns, int host_ns, const char *source, const char *target,
                         open_target_cb open_target)
{
    struct mount_attr read_only = {.attr_set = MOUNT_ATTR_RDONLY, .propagation = MS_PRIVATE};
    struct stat of_host;
    cleanup_fd int tree = open_tree(AT_FDCWD, source, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
    if (tree < 0 || stat(target, &of_host) < 0)
        return;
    if (mount_setattr(tree, "", AT_EMPTY_PATH, &read_only, sizeof(read_only)) < 0 ||
        setns(ns, CLONE_NEWNS) < 0) {
        log_warn("helper", "cannot mount %s again: %s", source, strerror(errno));
        return;
    }
    cleanup_fd int at = open_target(target, &of_host);
    if (at >= 0)
        (void)move_mount(tree, "", at, "", MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH);
    if (setns(host_ns, CLONE_NEWNS) < 0)
        abort(); /* The helper must not continue in a task's namespace. */
}

static bool is_same_namespace(int a, int b)
{
    struct stat of_a, of_b;
    return fstat(a, &of_a) == 0 && fstat(b, &of_b) == 0 && is_same_file(&of_a, &of_b);
}

/* Returns the peer group of a process's root mount, 0 if that is not shared, or -1 on error. */
static long read_root_peer_group(long pid)
{
    char path[64], point[3];
    cleanup_free char *line = NULL;
    size_t size = 0;
    long group = 0;
    snprintf(path, sizeof(path), "/proc/%ld/mountinfo", pid);
    FILE *f = fopen(path, "re");
    if (!f)
        return -1;
    while (getline(&line, &size, f) > 0) {
        if (sscanf(line, "%*s %*s %*s %*s %2s", point) != 1 || !streq(point, "/"))
            continue;
        const char *tag = strstr(line, " shared:");
        group = tag ? strtol(tag + strlen(" shared:"), NULL, 10) : 0;
        break;
    }
    fclose(f);
    return group;
}

/* The launcher first creates a task's namespace, and then makes its mounts slaves of the host's. A
 * mount between these steps would cover the host's own file. It is not needed either, because the
 * launcher has yet to mount the task's files. */
static bool may_propagate_to_host(long pid)
{
    const long group = read_root_peer_group(pid), of_host = read_root_peer_group(getpid());
    return group < 0 || of_host < 0 || (group > 0 && group == of_host);
}

/* The task's namespace is that of its first process, unless that has entered the host's. */
static int open_task_namespace(const char *cgroup, int host_ns)
{
    char path[PATH_MAX], text[32] = "";
    snprintf(path, sizeof(path), "%s/cgroup.procs", cgroup);
    cleanup_fd int processes = open(path, O_RDONLY | O_CLOEXEC);
    if (processes < 0 || read(processes, text, sizeof(text) - 1) <= 0)
        return -1;
    const long pid = strtol(text, NULL, 10);
    snprintf(path, sizeof(path), "/proc/%ld/ns/mnt", pid);
    cleanup_fd int ns = open(path, O_RDONLY | O_CLOEXEC);
    return is_same_namespace(ns, host_ns) || may_propagate_to_host(pid) ? -1 : take_fd(&ns);
}

/* The files are beside the link to the task's cgroup. */
static void restore_own_files(const char *cgroup, int ns, int host_ns)
{
    char path[PATH_MAX];
    for (size_t i = 0; i < ARRAY_LEN(host_files); i++) {
        snprintf(path, sizeof(path), "%.*s%s", (int)(strrchr(cgroup, '/') - cgroup), cgroup,
                 strrchr(host_files[i], '/'));
        remount_file(ns, host_ns, path, host_files[i], open_host_file);
    }
}

/* A task could make the mount writable in a namespace that it has created itself. */
static void restore_linked_files(const char *cgroup unused_arg, int ns, int host_ns)
{
    cleanup_fd int owner = ioctl(ns, NS_GET_USERNS), own = ioctl(host_ns, NS_GET_USERNS);
    if (!is_same_namespace(owner, own))
        return;
    for (size_t i = 0; i < ARRAY_LEN(host_files); i++)
        remount_file(ns, host_ns, host_files[i], host_files[i], open_dangling_link);
}

static void restore_tasks(const char *cgroups, void (*restore)(const char *, int ns, int host_ns))
{
    glob_t found;
    cleanup_fd int host_ns = open("/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC);
    if (host_ns < 0 || glob(cgroups, GLOB_NOSORT | GLOB_BRACE, NULL, &found) != 0)
        return;
    for (size_t i = 0; i < found.gl_pathc; i++) {
        cleanup_fd int ns = open_task_namespace(found.gl_pathv[i], host_ns);
        if (ns >= 0)
            restore(found.gl_pathv[i], ns, host_ns);
    }
    globfree(&found);
}

/* A new file may have the inode number of the old one, and a new link may lead to the old file. */
static bool host_files_have_changed(void)
{
    static struct stat last[2 * ARRAY_LEN(host_files)];
    bool has_changed = false;
    for (size_t i = 0; i < ARRAY_LEN(last); i++) {
        struct stat now = {0};
        (void)fstatat(AT_FDCWD, host_files[i / 2], &now, i % 2 ? AT_SYMLINK_NOFOLLOW : 0);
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
    snprintf(pattern, sizeof(pattern), "%s/" HELPER_NAME_FILES "/*/*/" HELPER_NAME_FILES_CGROUP,
             run_dir);
    restore_tasks(pattern, restore_own_files);
    restore_tasks(ALL_TASKS, restore_linked_files);
}
