// SPDX-License-Identifier: Apache-2.0
#include "cli/process_tree.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "base/dir.h"
#include "base/str.h"
#include "base/vec.h"

enum { ANCESTORS_MAX = 4096 };

static pid_t parse_pid(struct str text)
{
    int64_t pid;
    return parse_i64(text, &pid) == 0 && pid >= 0 && pid <= INT32_MAX ? (pid_t)pid : -1;
}

bool process_tree_is_visible(void)
{
    char link[32];
    const ssize_t n = readlink("/proc/self", link, sizeof(link));
    return n > 0 && parse_pid(str_n(link, (size_t)n)) == getpid();
}

/* Returns -1 if the process is gone. The line is "PID (NAME) STATE PARENT ...", and the name may
 * contain any character. */
static pid_t read_parent(pid_t pid)
{
    char path[32], line[256] = "";
    snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
    cleanup_fd int fd = open(path, O_RDONLY | O_CLOEXEC);
    const char *name_end =
        fd >= 0 && read(fd, line, sizeof(line) - 1) > 0 ? strrchr(line, ')') : NULL;
    if (!name_end || strlen(name_end) < strlen(") S 1"))
        return -1;
    const char *parent = name_end + strlen(") S ");
    return parse_pid(str_n(parent, strcspn(parent, " ")));
}

/* If an ancestor has just exited, the process has a new parent, and the search starts again. */
static bool is_descendant(pid_t pid, pid_t root)
{
    pid_t ancestor = pid;
    for (int i = 0; i < ANCESTORS_MAX && ancestor > 0; i++) {
        const pid_t parent = read_parent(ancestor);
        if (parent == root)
            return true;
        ancestor = parent < 0 && ancestor != pid ? pid : parent;
    }
    return false;
}

static int send_signal(pid_t pid, int signal, int result)
{
    return kill(pid, signal) < 0 && errno == EPERM ? -EPERM : result;
}

/* SIGKILL is sent at once, to outrun processes that keep forking. Other signals wait for the end of
 * the search, so that they do not hit the processes that a signal handler starts for cleaning up.
 */
int process_tree_signal(int signal)
{
    cleanup_vec VEC(pid_t) found = {0};
    cleanup_dir DIR *dir = process_tree_is_visible() ? opendir("/proc") : NULL;
    const pid_t self = getpid();
    int r = 0;
    if (!dir)
        return -ENOENT;
    for (const struct dirent *entry; (entry = dir_next(dir));) {
        const pid_t pid = parse_pid(str_of(entry->d_name));
        if (pid > 0 && is_descendant(pid, self) && (signal == SIGKILL || vec_push(&found, pid) < 0))
            r = send_signal(pid, signal, r);
    }
    for (size_t i = 0; i < found.n; i++)
        r = send_signal(found.items[i], signal, r);
    return r;
}
