// SPDX-License-Identifier: Apache-2.0
/* The objects that the relay's workers wait for. Each is registered with EPOLLONESHOT, so only one
 * worker handles it at a time. */
#pragma once
#include <errno.h>
#include <sys/epoll.h>

struct event_source {
    void (*handle)(struct event_source *s); /* It is called on a worker thread. */
};

/* Waits for `fd` to become readable once. From here on, another worker may have the source.
 * `operation` is EPOLL_CTL_ADD or EPOLL_CTL_MOD. Returns 0 or a negative errno. */
static inline int event_source_await(struct event_source *s, int epoll_fd, int operation, int fd)
{
    struct epoll_event e = {.events = EPOLLIN | EPOLLONESHOT, .data.ptr = s};
    return epoll_ctl(epoll_fd, operation, fd, &e) < 0 ? -errno : 0;
}
