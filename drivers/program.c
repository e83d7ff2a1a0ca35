// SPDX-License-Identifier: Apache-2.0
#include "drivers/program.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/macros.h"
#include "base/str.h"

#define MAX_TIME (30 * NSEC_SEC)

/* *ret_late: there may be more, but it is not waited for. */
static size_t read_until(const struct driver_host *h, int fd, char *to, size_t size, bool *ret_late)
{
    const nsec_t end = now_mono() + (h->probe_timeout ? h->probe_timeout : MAX_TIME);
    size_t n = 0;
    while (n < size) {
        struct pollfd p[] = {{.fd = fd, .events = POLLIN},
                             {.fd = h->stop_fd ? h->stop_fd : -1, .events = POLLIN}};
        nsec_t left = end - now_mono();
        *ret_late = left <= 0 || poll(p, 2, (int)(left / NSEC_MSEC) + 1) <= 0 || p[1].revents;
        ssize_t got = *ret_late ? 0 : read(fd, to + n, size - n);
        if (got <= 0)
            break;
        n += (size_t)got;
    }
    return n;
}

const char *program_says(const struct driver_host *h, struct arena *a, const char *path,
                         const char *argument)
{
    char *const argv[] = {(char *)path, (char *)argument, NULL};
    char *const env[] = {(char[]){"LC_ALL=C"}, NULL};
    posix_spawn_file_actions_t files;
    char text[2000];
    int out[2], status = 0;
    bool late = false;
    pid_t pid;
    if (pipe2(out, O_CLOEXEC) < 0)
        return "";
    posix_spawn_file_actions_init(&files);
    posix_spawn_file_actions_addopen(&files, 0, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_adddup2(&files, out[1], 1);
    posix_spawn_file_actions_adddup2(&files, out[1], 2);
    int r = posix_spawn(&pid, path, &files, NULL, argv, env);
    posix_spawn_file_actions_destroy(&files);
    close(out[1]);
    size_t n = r == 0 ? read_until(h, out[0], text, sizeof(text), &late) : 0;
    close(out[0]);
    if (late)
        kill(pid, SIGKILL);
    if (r != 0 || waitpid(pid, &status, 0) < 0 || status != 0)
        return late ? NULL : "";
    return nonull(arena_strndup(a, text, n));
}

const char *text_behind(struct arena *a, const char *text, const char *word, const char *end)
{
    const char *at = strstr(text, word);
    return at ? arena_strndup(a, at + strlen(word), strcspn(at + strlen(word), end)) : NULL;
}
