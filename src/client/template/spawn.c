// SPDX-License-Identifier: Apache-2.0
#include "client/template/spawn.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/write.h"

#define OUT_MAX (256 << 20)

/* Only this variable of the agent's. */
static char *time_zone(char ret[NAME_MAX + 4])
{
    const char *zone = getenv("TZ");
    snprintf(ret, NAME_MAX + 4, "TZ=%s", nonull(zone));
    return zone ? ret : NULL;
}

/* The signals of the agent's threads are not the child's. */
static int start(const char *program, int in, int out, int words, pid_t *ret)
{
    char zone[NAME_MAX + 4];
    char *const env[] = {time_zone(zone), NULL};
    char *const argv[] = {(char *)(uintptr_t)program, NULL};
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attr;
    sigset_t none, all;
    sigemptyset(&none);
    sigfillset(&all);
    posix_spawn_file_actions_init(&files);
    posix_spawn_file_actions_adddup2(&files, in, STDIN_FILENO);
    posix_spawn_file_actions_adddup2(&files, out, STDOUT_FILENO);
    posix_spawn_file_actions_adddup2(&files, words, STDERR_FILENO);
    posix_spawnattr_init(&attr);
    posix_spawnattr_setsigmask(&attr, &none);
    posix_spawnattr_setsigdefault(&attr, &all);
    posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
    int r = -posix_spawn(ret, program, &files, &attr, argv, env);
    posix_spawnattr_destroy(&attr);
    posix_spawn_file_actions_destroy(&files);
    return r;
}

static int read_back(int fd, struct buf *out)
{
    struct stat st;
    if (fstat(fd, &st) < 0)
        return -errno;
    if (st.st_size > OUT_MAX)
        return -EFBIG;
    char *p = buf_reserve(out, (size_t)st.st_size);
    for (off_t done = 0; p && done < st.st_size;) {
        ssize_t n = pread(fd, p + done, (size_t)(st.st_size - done), done);
        if (n <= 0)
            return n < 0 ? -errno : -EIO;
        done += n;
    }
    if (!p)
        return -ENOMEM;
    p[st.st_size] = '\0';
    out->n += (size_t)st.st_size;
    return 0;
}

static int explain(int status, int words, struct err *err)
{
    cleanup_buf struct buf text = {0};
    if (WIFSIGNALED(status) && (WTERMSIG(status) == SIGALRM || WTERMSIG(status) == SIGXCPU))
        return err_set(err, -ETIME, "it took too long");
    if (WIFSIGNALED(status))
        return err_set(err, -EIO, "it ended by signal %d", WTERMSIG(status));
    int r = -WEXITSTATUS(status);
    return read_back(words, &text) == 0 && text.n > 0 ? err_set(err, r, "%s", text.p)
                                                      : err_errno(err, r, "it failed");
}

int spawn_and_ask(const char *program, struct str in, struct buf *out, struct err *err)
{
    int status = 0;
    pid_t pid;
    cleanup_fd int from = memfd_create("nomad-order", MFD_CLOEXEC);
    cleanup_fd int to = memfd_create("nomad-answer", MFD_CLOEXEC);
    cleanup_fd int words = memfd_create("nomad-words", MFD_CLOEXEC);
    if (from < 0 || to < 0 || words < 0)
        return err_errno(err, -errno, "memfd");
    int r = write_all(from, in);
    if (r == 0 && lseek(from, 0, SEEK_SET) < 0)
        r = -errno;
    if (r == 0)
        r = start(program, from, to, words, &pid);
    if (r < 0)
        return err_errno(err, r, "%s", program);
    while (waitpid(pid, &status, 0) < 0)
        if (errno != EINTR)
            return err_errno(err, -errno, "%s", program);
    return status ? explain(status, words, err) : read_back(to, out);
}
