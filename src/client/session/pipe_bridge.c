// SPDX-License-Identifier: Apache-2.0
#include "client/session/pipe_bridge.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/socket.h>

#include "base/write.h"

enum { CHUNK = 64 << 10, STACK_BYTES = 512 << 10 };

struct bridge {
    int from, to;
};

static void *copy_until_closed(void *arg)
{
    cleanup_free struct bridge *b = arg;
    cleanup_fd int from = b->from, to = b->to;
    char data[CHUNK];
    for (;;) {
        struct pollfd ends[] = {{.fd = from, .events = POLLIN}, {.fd = to}};
        if (poll(ends, ARRAY_LEN(ends), -1) < 0 && errno == EINTR)
            continue;
        const ssize_t n = ends[1].revents ? 0 : read(from, data, sizeof(data));
        if (n <= 0 || write_all(to, str_n(data, (size_t)n)) < 0)
            return NULL;
    }
}

/* The thread takes no signals, so a write to a closed end only fails. */
static int start_thread(struct bridge *b)
{
    pthread_attr_t attr;
    pthread_t thread;
    sigset_t all;
    sigfillset(&all);
    pthread_attr_init(&attr);
    pthread_attr_setstacksize(&attr, STACK_BYTES);
    pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
    int r = pthread_attr_setsigmask_np(&attr, &all);
    if (r == 0)
        r = pthread_create(&thread, &attr, copy_until_closed, b);
    pthread_attr_destroy(&attr);
    return -r;
}

int pipe_bridge_open(int pipe_fd, bool is_write_end)
{
    int pair[2];
    cleanup_fd int pipe_end = pipe_fd;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0)
        return -errno;
    cleanup_fd int ours = pair[0], threads = pair[1];
    struct bridge *b = malloc(sizeof(*b));
    if (!b)
        return -ENOMEM;
    *b = is_write_end ? (struct bridge){threads, pipe_end} : (struct bridge){pipe_end, threads};
    int r = start_thread(b);
    if (r < 0) {
        free(b);
        return r;
    }
    take_fd(&pipe_end);
    take_fd(&threads);
    return take_fd(&ours);
}
