// SPDX-License-Identifier: Apache-2.0
/* ID-mapped mounts that swap the task's user with the user who owns a volume's files on disk. All
 * other owners are mapped to themselves. */
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "launcher/launcher.h"

#define ID_COUNT 4294967295U

static size_t add_range(char *text, size_t at, unsigned from, unsigned to, unsigned count)
{
    return count ? at + (size_t)sprintf(text + at, "%u %u %u\n", from, to, count) : at;
}

static bool write_swap(int process, const char *file, unsigned a, unsigned b)
{
    char text[5 * 36];
    const unsigned low = a < b ? a : b, high = a < b ? b : a;
    size_t n = add_range(text, 0, 0, 0, low);
    n = add_range(text, n, low, high, 1);
    if (low != high) {
        n = add_range(text, n, low + 1, low + 1, high - low - 1);
        n = add_range(text, n, high, low, 1);
    }
    n = add_range(text, n, high + 1, high + 1, ID_COUNT - high - 1);
    int fd = openat(process, file, O_WRONLY | O_CLOEXEC);
    bool written = fd >= 0 && write(fd, text, n) == (ssize_t)n;
    close(fd);
    return written;
}

/* The parent does not know its child's PID in the host's /proc, so the child opens its own
 * directory there, in the descriptor table that both share. */
static _Noreturn void hold_namespace(int report)
{
    int process = unshare(CLONE_NEWUSER) < 0 ? -1 : open("/proc/self", O_PATH | O_CLOEXEC);
    if (write(report, &process, sizeof(process)) > 0)
        pause();
    _exit(0);
}

/* Returns a descriptor of a user namespace with that mapping, or -1. */
static int open_swapped_namespace(uid_t uid, gid_t gid)
{
    int report[2], process = -1, ns = -1;
    if (pipe2(report, O_CLOEXEC) < 0)
        return -1;
    const pid_t child = user_ns_fork();
    if (child == 0)
        hold_namespace(report[1]);
    if (child > 0 && read(report[0], &process, sizeof(process)) > 0 && process >= 0 &&
        write_swap(process, "uid_map", uid, geteuid()) &&
        write_swap(process, "gid_map", gid, getegid()))
        ns = openat(process, "ns/user", O_RDONLY | O_CLOEXEC);
    if (child > 0 && kill(child, SIGKILL) == 0)
        waitpid(child, NULL, 0);
    close(process);
    close(report[0]);
    close(report[1]);
    return ns;
}

/* A failure is not an error: the task then sees the real owners, which gives it no more access. */
void owner_map_apply(int tree, const char *kind)
{
    struct stat st;
    char *end;
    const char *owner = strchr(kind, LAUNCH_MOUNT_OWNER);
    /* A directory that the operator has given to the task's user needs no mapping. */
    if (!owner || fstat(tree, &st) < 0 || st.st_uid == geteuid())
        return;
    const uid_t uid = (uid_t)strtoul(owner + 1, &end, 10);
    int ns = *end == ':' ? open_swapped_namespace(uid, (gid_t)strtoul(end + 1, NULL, 10)) : -1;
    if (ns >= 0)
        (void)user_ns_map_owners(tree, ns);
}
