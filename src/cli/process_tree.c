// SPDX-License-Identifier: Apache-2.0
#include "cli/process_tree.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "base/dir.h"
#include "base/read.h"
#include "base/str.h"
#include "base/vec.h"

enum { ANCESTORS_MAX = 4096, SEARCHES_MAX = 16, CHILDREN_TEXT_MAX = 1 << 20 };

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

struct process_status {
    pid_t parent, group; /* The parent is -1 if the process is gone. */
    uint64_t ignored, caught;
};

/* The line is "PID (NAME) STATE PARENT ...", and the name may contain any character. The fields
 * are numbered as in proc_pid_stat(5). */
static struct process_status read_status(pid_t pid)
{
    enum { STATE = 3, PARENT, GROUP, IGNORED = 33, CAUGHT };
    char path[32], line[1024] = "";
    uint64_t fields[CAUGHT + 1] = {0};
    snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
    cleanup_fd int fd = open(path, O_RDONLY | O_CLOEXEC);
    const char *p = fd >= 0 && read(fd, line, sizeof(line) - 1) > 0 ? strrchr(line, ')') : NULL;
    if (!p)
        return (struct process_status){.parent = -1};
    for (int i = STATE; i <= CAUGHT && (p = strchr(p, ' ')); i++)
        fields[i] = strtoull(++p, NULL, 10);
    return (struct process_status){(pid_t)fields[PARENT], (pid_t)fields[GROUP], fields[IGNORED],
                                   fields[CAUGHT]};
}

/* If an ancestor has just exited, the process has a new parent, and the search starts again. An
 * ancestor that /proc hides looks the same, so the searches are limited. */
static bool is_descendant(pid_t pid, pid_t root)
{
    pid_t ancestor = pid;
    for (int i = 0, searches = 0; i < ANCESTORS_MAX && ancestor > 0 && searches < SEARCHES_MAX;
         i++) {
        const pid_t parent = read_status(ancestor).parent;
        if (parent == root)
            return true;
        searches += parent < 0;
        ancestor = parent < 0 && ancestor != pid ? pid : parent;
    }
    return false;
}

static int send_signal(pid_t pid, int signal, int result)
{
    return kill(pid, signal) < 0 && errno == EPERM ? -EPERM : result;
}

/* With hidepid or ProtectProc=, /proc omits even the caller's own processes if they are not
 * dumpable. The caller is a subreaper, so each of them becomes its child in the end. */
static int signal_hidden_children(int signal, int result)
{
    char path[64];
    cleanup_buf struct buf text = {0};
    snprintf(path, sizeof(path), "/proc/self/task/%d/children", (int)getpid());
    cleanup_fd int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 || read_all(fd, CHILDREN_TEXT_MAX, &text) < 0)
        return result;
    for (char *rest = text.p, *word; (word = strsep(&rest, " "));) {
        const pid_t pid = parse_pid(str_of(word));
        if (pid > 0 && read_status(pid).parent < 0)
            result = send_signal(pid, signal, result);
    }
    return result;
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
    return signal_hidden_children(signal, r);
}

static bool has_signal(uint64_t set, int signal)
{
    return set >> (signal - 1) & 1;
}

static bool is_notified(const struct notified_processes *notified, pid_t pid)
{
    for (size_t i = 0; i < notified->pids.n; i++)
        if (notified->pids.items[i] == pid)
            return true;
    return false;
}

/* A shell catches SIGINT even without a trap, but never passes it on. A process therefore counts
 * as a handler only if it also catches SIGTERM. */
static bool needs_signal(pid_t pid, int signal, const struct notified_processes *notified)
{
    const pid_t self = getpid();
    for (int i = 0; i < ANCESTORS_MAX && pid > 0 && !is_notified(notified, pid); i++) {
        const struct process_status status = read_status(pid);
        if (i > 0 && has_signal(status.caught, signal) && has_signal(status.caught, SIGTERM))
            return false;
        if (status.parent == self)
            return true;
        pid = status.parent;
    }
    return false;
}

int process_tree_forward(int signal, pid_t signalled_group, struct notified_processes *notified)
{
    cleanup_vec VEC(pid_t) found = {0};
    cleanup_dir DIR *dir = process_tree_is_visible() ? opendir("/proc") : NULL;
    if (!dir)
        return -ENOENT;
    for (const struct dirent *entry; (entry = dir_next(dir));) {
        const pid_t pid = parse_pid(str_of(entry->d_name));
        if (needs_signal(pid, signal, notified) && vec_push(&found, pid) < 0)
            return -ENOMEM;
    }
    for (size_t i = 0; i < found.n; i++) {
        const struct process_status status = read_status(found.items[i]);
        if (!signalled_group || status.group != signalled_group)
            (void)kill(found.items[i], signal);
        if (!has_signal(status.ignored, signal))
            (void)vec_push(&notified->pids, found.items[i]); /* At worst, it is signalled again. */
    }
    return 0;
}
