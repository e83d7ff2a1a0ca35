// SPDX-License-Identifier: Apache-2.0
#include "relay/notify_server.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/timerfd.h>

#include "base/log.h"
#include "relay/event_source.h"
#include "relay/notify_state.h"

/* This exceeds the length that systemd sets for a socket's queue. */
#define MESSAGES_PER_EVENT 1024
#define MESSAGE_MAX 4096

struct notify_server {
    struct event_source source;
    int workers_fd;
    int events_fd; /* It combines the socket and the timer, so that one worker handles both. */
    int socket_fd, timer_fd, report_fd;
    struct notify_state state;
    /* The mapped file. A write to it does not wake the agent, so it always gets the newest status,
     * which the agent then finds when the task exits. */
    struct notify_report *mapped;
};

static void free_server(struct notify_server *s)
{
    const int fds[] = {s->events_fd, s->socket_fd, s->timer_fd, s->report_fd};
    for (size_t i = 0; i < ARRAY_LEN(fds); i++)
        if (fds[i] >= 0)
            close(fds[i]);
    if (s->mapped)
        munmap(s->mapped, sizeof(*s->mapped));
    free(s);
}

/* The kernel closes the descriptors that come with a message, which is all that BARRIER=1 needs. */
static void receive_messages(struct notify_server *s)
{
    char message[MESSAGE_MAX];
    for (int i = 0; i < MESSAGES_PER_EVENT; i++) {
        const ssize_t n = recv(s->socket_fd, message, sizeof(message), MSG_DONTWAIT);
        if (n < 0)
            return;
        notify_state_receive(&s->state, str_n(message, strnlen(message, (size_t)n)), now_mono());
    }
}

static int await_next_event(struct notify_server *s, int operation, nsec_t deadline)
{
    const struct itimerspec when = {.it_value = {deadline / NSEC_SEC, deadline % NSEC_SEC}};
    if (timerfd_settime(s->timer_fd, TFD_TIMER_ABSTIME, &when, NULL) < 0)
        return -errno;
    return event_source_await(&s->source, s->workers_fd, operation, s->events_fd);
}

static void handle_event(struct event_source *source)
{
    struct notify_server *s = container_of(source, struct notify_server, source);
    const struct notify_report *report = &s->state.published;
    struct stat st;
    if (fstat(s->report_fd, &st) == 0 && st.st_nlink == 0) {
        free_server(s);
        return;
    }
    const nsec_t now = now_mono();
    receive_messages(s);
    if (notify_state_advance(&s->state, now) &&
        pwrite(s->report_fd, report, sizeof(*report), 0) < 0)
        log_error("relay", "cannot record a task's notification: %s", strerror(errno));
    memcpy(s->mapped->status, s->state.report.status, sizeof(report->status));
    const int r = await_next_event(s, EPOLL_CTL_MOD, MAX(notify_state_next(&s->state), now));
    if (r < 0)
        log_error("relay", "cannot wait for a task's notifications: %s", strerror(-r));
}

static int set_up_server(struct notify_server *s)
{
    struct notify_report stored;
    struct epoll_event readable = {.events = EPOLLIN};
    if (s->events_fd < 0 || s->socket_fd < 0 || s->timer_fd < 0 ||
        epoll_ctl(s->events_fd, EPOLL_CTL_ADD, s->socket_fd, &readable) < 0 ||
        epoll_ctl(s->events_fd, EPOLL_CTL_ADD, s->timer_fd, &readable) < 0)
        return -errno;
    if (pread(s->report_fd, &stored, sizeof(stored), 0) != sizeof(stored))
        return -EBADMSG;
    void *mapped = mmap(NULL, sizeof(stored), PROT_WRITE, MAP_SHARED, s->report_fd, 0);
    if (mapped == MAP_FAILED)
        return -errno;
    s->mapped = mapped;
    notify_state_init(&s->state, &stored, now_mono());
    return await_next_event(s, EPOLL_CTL_ADD, now_mono());
}

int notify_server_start(int epoll_fd, int socket_fd, int report_fd)
{
    struct notify_server *s = malloc(sizeof(*s));
    if (!s) {
        close(report_fd);
        return -ENOMEM;
    }
    *s = (struct notify_server){.source = {handle_event},
                                .workers_fd = epoll_fd,
                                .events_fd = epoll_create1(EPOLL_CLOEXEC),
                                .socket_fd = fcntl(socket_fd, F_DUPFD_CLOEXEC, 0),
                                .timer_fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC),
                                .report_fd = report_fd};
    const int r = set_up_server(s);
    if (r < 0)
        free_server(s);
    return r;
}
