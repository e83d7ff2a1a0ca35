// SPDX-License-Identifier: Apache-2.0
/* Preloaded into an agent: ends it, as kill -9 does, before the n-th step that leaves a trace
 * outside of the process. n is in the file that DIE_AT names, and behind it how much later the next
 * start dies: so an agent that is started again and again dies at each step of its life. Without
 * the file it lives. */
#include <dlfcn.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

static atomic_long left = -1;

static __attribute__((constructor)) void read_step(void)
{
    const char *path = getenv("DIE_AT");
    FILE *f = path ? fopen(path, "r+") : NULL;
    long n, more;
    if (!f)
        return;
    if (fscanf(f, "%ld %ld", &n, &more) == 2) {
        left = n;
        rewind(f);
        fprintf(f, "%ld %ld\n", n + more, more);
    }
    fclose(f);
    unsetenv("LD_PRELOAD"); /* what it starts may live */
}

static void step(void)
{
    if (left > 0 && atomic_fetch_sub(&left, 1) == 1)
        kill(getpid(), SIGKILL);
}

/* The real one, after the step. */
#define STEP(type, name, args, call)                                                               \
    type name args                                                                                 \
    {                                                                                              \
        static type(*real) args;                                                                   \
        if (!real)                                                                                 \
            *(void **)&real = dlsym(RTLD_NEXT, #name);                                             \
        step();                                                                                    \
        return real call;                                                                          \
    }

STEP(int, rename, (const char *from, const char *to), (from, to))
STEP(int, renameat2, (int from_dir, const char *from, int to_dir, const char *to, unsigned flags),
     (from_dir, from, to_dir, to, flags))
STEP(int, unlink, (const char *path), (path))
STEP(int, mkdirat, (int dir, const char *path, mode_t mode), (dir, path, mode))
STEP(int, fdatasync, (int fd), (fd))
STEP(int, fsync, (int fd), (fd))
STEP(ssize_t, send, (int fd, const void *p, size_t n, int flags), (fd, p, n, flags))
STEP(ssize_t, sendmsg, (int fd, const struct msghdr *m, int flags), (fd, m, flags))
STEP(ssize_t, pwrite64, (int fd, const void *p, size_t n, off64_t at), (fd, p, n, at))
