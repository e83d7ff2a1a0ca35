// SPDX-License-Identifier: Apache-2.0
/* The threads that handle the relay's events. A task can hold the lock of its FIFO for any time, as
 * splice(2) from an idle socket does, and every call on that FIFO then blocks despite O_NONBLOCK.
 * There is one worker at first, and another is started whenever all of them are blocked. */
#pragma once
#include <signal.h>

typedef void workers_event_cb(void *ctx, void *event_data);

/* Passes the events of `epoll_fd`, which must be registered with EPOLLONESHOT, to `handle` until
 * one of `stop_signals` arrives. These must be blocked. Returns 0 once all workers have ended, or a
 * negative errno if the first cannot start. */
int workers_run(int epoll_fd, const sigset_t *stop_signals, workers_event_cb *handle, void *ctx);
