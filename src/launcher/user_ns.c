// SPDX-License-Identifier: Apache-2.0
/* The two sandbox protections that need a short-lived user namespace: hiding file owners and
 * locking mounts. They are skipped only on a host that forbids user namespaces. Any other failure
 * exits the launcher, because a job could provoke it with its own resource limits. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "launcher/launcher.h"
#include "launcher/mounts.h"

static bool write_map(int proc, const char *file, const char *text)
{
    int fd = openat(proc, file, O_WRONLY | O_CLOEXEC);
    return fd >= 0 && write(fd, text, strlen(text)) >= 0 && close(fd) == 0;
}

static int enter_own_ids(int proc)
{
    char users[40], groups[40];
    snprintf(users, sizeof(users), "%u %u 1", geteuid(), geteuid());
    snprintf(groups, sizeof(groups), "%u %u 1", getegid(), getegid());
    if (unshare(CLONE_NEWUSER) < 0 || !write_map(proc, "self/setgroups", "deny") ||
        !write_map(proc, "self/uid_map", users) || !write_map(proc, "self/gid_map", groups))
        return -1;
    return openat(proc, "self/ns/user", O_RDONLY | O_CLOEXEC);
}

static int enter_copy_of_mounts(int proc)
{
    if (unshare(CLONE_NEWUSER | CLONE_NEWNS) < 0)
        return -1;
    return openat(proc, "self/ns/mnt", O_RDONLY | O_CLOEXEC);
}

/* Retries, because with a pids_limit of 2 the fork succeeds only after systemd has reaped the first
 * process. */
pid_t user_ns_fork(void)
{
    enum { TRIES = 500, PAUSE_MS = 10 };
    for (int i = 1;; i++) {
        const long child = syscall(SYS_clone, CLONE_FILES | SIGCHLD, 0, 0, 0, 0);
        if (child >= 0 || errno != EAGAIN || i == TRIES)
            return (pid_t)child;
        main_pid_wait();
        poll(NULL, 0, PAUSE_MS);
    }
}

static bool is_forbidden_by_host(int proc, int error)
{
    char limit = 0;
    if (error != ENOSPC)
        return error == EPERM || error == EACCES || error == EINVAL;
    int fd = openat(proc, "sys/user/max_user_namespaces", O_RDONLY | O_CLOEXEC);
    return fd >= 0 && read(fd, &limit, 1) == 1 && close(fd) == 0 && limit == '0';
}

/* Returns the descriptor that `enter` opens in a child process, or -1 if the host forbids it. */
static int open_in_child(int proc, int (*enter)(int proc))
{
    int status = 0;
    const int result = fcntl(proc, F_DUPFD_CLOEXEC, 3);
    const pid_t child = result < 0 ? -1 : user_ns_fork();
    if (child == 0) {
        const int fd = enter(proc);
        _exit(fd < 0 || dup3(fd, result, O_CLOEXEC) < 0 || close(fd) < 0 ? errno : 0);
    }
    if (child < 0 || waitpid(child, &status, 0) < 0)
        mounts_fail("making a process", "");
    const int error = WIFEXITED(status) ? WEXITSTATUS(status) : EINTR;
    if (error == 0)
        return result;
    if (!is_forbidden_by_host(proc, error))
        fail(LAUNCH_EXIT_SANDBOX, "making a user namespace", "", error);
    close(result);
    return -1;
}

bool user_ns_map_owners(int tree, int user_ns)
{
    struct mount_attr attr = {.attr_set = MOUNT_ATTR_IDMAP, .userns_fd = (uint64_t)user_ns};
    const bool mapped =
        mount_setattr(tree, "", AT_EMPTY_PATH | AT_RECURSIVE, &attr, sizeof(attr)) == 0 ||
        mount_setattr(tree, "", AT_EMPTY_PATH, &attr, sizeof(attr)) == 0;
    close(user_ns);
    return mapped;
}

bool user_ns_hide_owners(int proc, int tree)
{
    const int ns = open_in_child(proc, enter_own_ids);
    if (ns < 0 || user_ns_map_owners(tree, ns))
        return ns >= 0;
    if (errno == ENOMEM)
        mounts_fail("mapping the owners of files", "");
    return false;
}

/* The kernel locks the mounts that it copies for another user namespace. The second copy keeps the
 * locks, but belongs to the host's user namespace, in which the task may not mount. */
void user_ns_lock_mounts(int proc)
{
    const int ns = open_in_child(proc, enter_copy_of_mounts);
    if (ns >= 0 && (setns(ns, CLONE_NEWNS) < 0 || unshare(CLONE_NEWNS) < 0 || close(ns) < 0))
        mounts_fail("locking the mounts", "");
}
