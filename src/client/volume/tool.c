// SPDX-License-Identifier: Apache-2.0
#include "client/volume/tool.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "base/str.h"

/* The signals of the agent's threads are not the child's. */
static int start(const char *const *argv, int out, int words, pid_t *ret)
{
    static char *const env[] = {"LC_ALL=C", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", NULL};
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attr;
    sigset_t none, all;
    sigemptyset(&none);
    sigfillset(&all);
    posix_spawn_file_actions_init(&files);
    posix_spawn_file_actions_addopen(&files, 0, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_adddup2(&files, out, 1);
    posix_spawn_file_actions_adddup2(&files, words, 2);
    posix_spawnattr_init(&attr);
    posix_spawnattr_setsigmask(&attr, &none);
    posix_spawnattr_setsigdefault(&attr, &all);
    posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
    int r = -posix_spawnp(ret, argv[0], &files, &attr, (char *const *)argv, env);
    posix_spawnattr_destroy(&attr);
    posix_spawn_file_actions_destroy(&files);
    return r;
}

static int explain(const char *tool, int words, struct err *err)
{
    char text[500];
    off_t size = lseek(words, 0, SEEK_END);
    ssize_t n = pread(words, text, sizeof(text) - 1, MAX(size - (off_t)sizeof(text) + 1, 0));
    text[MAX(n, 0)] = 0;
    const char *advice = strstr(text, "\n       dmesg(1)"); /* mount's, below the reason */
    struct str s = str_n(text, advice ? (size_t)(advice - text) : (size_t)MAX(n, 0));
    while (s.n && s.p[s.n - 1] == '\n')
        s.n--;
    for (const char *nl; (nl = s.n ? memchr(s.p, '\n', s.n) : NULL);)
        s = str_n(nl + 1, s.n - (size_t)(nl + 1 - s.p));
    while (s.n && *s.p == ' ')
        s = str_n(s.p + 1, s.n - 1);
    return err_set(err, -EIO, STR_FMT "%s", STR_ARG(s), s.n ? "" : tool);
}

static int run(const char *const *argv, int out, int words, struct err *err)
{
    int status = 0;
    pid_t pid;
    int r = words < 0 || out < 0 ? -errno : start(argv, out, words, &pid);
    if (r < 0)
        return err_errno(err, r, "cannot run %s", argv[0]);
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
        ;
    return status == 0 ? 0 : explain(argv[0], words, err);
}

int tool_run(const char *const *argv, struct err *err)
{
    cleanup_fd int words = memfd_create("tool", MFD_CLOEXEC);
    return run(argv, words, words, err);
}

int tool_read(const char *const *argv, struct buf *ret, struct err *err)
{
    cleanup_fd int words = memfd_create("tool", MFD_CLOEXEC);
    cleanup_fd int out = memfd_create("tool-output", MFD_CLOEXEC);
    int r = run(argv, out, words, err);
    return r < 0 ? r : tool_file(out, ret);
}

int tool_file(int fd, struct buf *ret)
{
    const off_t size = lseek(fd, 0, SEEK_END);
    char *room = size < 0 ? NULL : buf_reserve(ret, (size_t)size + 1);
    ssize_t n = room ? pread(fd, room, (size_t)size, 0) : -1;
    if (n < 0)
        return size < 0 ? -errno : -ENOMEM;
    ret->n += (size_t)n;
    return 0;
}
