// SPDX-License-Identifier: Apache-2.0
#include "relay/workers.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <sys/timerfd.h>

#include "base/clock.h"
#include "base/vec.h"
#include "relay/event_source.h"

#define WATCH_INTERVAL (50 * NSEC_MSEC)
#define BLOCKED_AFTER (10 * NSEC_MSEC)
#define STACK_BYTES (512 << 10)

struct workers {
    int epoll_fd, timer_fd;
    pthread_mutex_t lock; /* Guards the members below. */
    VEC(pthread_t) threads;
    size_t busy;
    nsec_t last_begun; /* Monotonic. */
    bool is_watched;   /* The timer is set. An idle relay does not wake up. */
};

static void set_timer(struct workers *w)
{
    const struct itimerspec once = {.it_value.tv_nsec = WATCH_INTERVAL};
    w->is_watched = timerfd_settime(w->timer_fd, 0, &once, NULL) == 0;
}

static void handle_event(struct workers *w, struct event_source *source)
{
    pthread_mutex_lock(&w->lock);
    w->busy++;
    w->last_begun = now_mono();
    if (!w->is_watched)
        set_timer(w);
    pthread_mutex_unlock(&w->lock);
    source->handle(source);
    pthread_mutex_lock(&w->lock);
    w->busy--;
    pthread_mutex_unlock(&w->lock);
}

static void *worker_main(void *arg)
{
    struct workers *w = arg;
    for (;;) {
        struct epoll_event e;
        if (epoll_wait(w->epoll_fd, &e, 1, -1) != 1)
            continue;
        if (e.data.ptr == w)
            return NULL;
        handle_event(w, e.data.ptr);
    }
}

static int add_worker(struct workers *w)
{
    pthread_attr_t attr;
    if (vec_push(&w->threads, (pthread_t){0}) < 0)
        return -ENOMEM;
    pthread_attr_init(&attr);
    pthread_attr_setstacksize(&attr, STACK_BYTES);
    int r = pthread_create(&w->threads.items[w->threads.n - 1], &attr, worker_main, w);
    pthread_attr_destroy(&attr);
    w->threads.n -= r != 0;
    return -r;
}

static void on_timer(struct workers *w)
{
    uint64_t expirations;
    (void)!read(w->timer_fd, &expirations, sizeof(expirations));
    pthread_mutex_lock(&w->lock);
    if (w->busy == w->threads.n && now_mono() - w->last_begun > BLOCKED_AFTER)
        (void)add_worker(w);
    w->is_watched = false;
    if (w->busy == w->threads.n)
        set_timer(w);
    pthread_mutex_unlock(&w->lock);
}

static void watch_until_signal(struct workers *w, int signal_fd)
{
    struct pollfd fds[] = {{.fd = signal_fd, .events = POLLIN},
                           {.fd = w->timer_fd, .events = POLLIN}};
    while (!fds[0].revents)
        if (poll(fds, ARRAY_LEN(fds), -1) > 0 && fds[1].revents)
            on_timer(w);
}

int workers_run(int epoll_fd, const sigset_t *stop_signals)
{
    cleanup_fd int timer_fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK),
                   signal_fd = signalfd(-1, stop_signals, SFD_CLOEXEC),
                   stop_fd = eventfd(0, EFD_CLOEXEC);
    struct workers w = {epoll_fd, timer_fd, .lock = PTHREAD_MUTEX_INITIALIZER};
    struct epoll_event stop = {.events = EPOLLIN, .data.ptr = &w};
    if (timer_fd < 0 || signal_fd < 0 || stop_fd < 0 ||
        epoll_ctl(epoll_fd, EPOLL_CTL_ADD, stop_fd, &stop) < 0)
        return -errno;
    int r = add_worker(&w);
    if (r == 0)
        watch_until_signal(&w, signal_fd);
    (void)eventfd_write(stop_fd, 1);
    for (size_t i = 0; i < w.threads.n; i++)
        pthread_join(w.threads.items[i], NULL);
    vec_free(&w.threads);
    return r;
}
