// SPDX-License-Identifier: Apache-2.0
/* The thread pool of the log relay, which copies task output from FIFOs to files. A task can hold
 * the kernel's lock on its FIFO indefinitely, as splice(2) from an idle socket does, and every call
 * on that FIFO then blocks despite O_NONBLOCK. The pool therefore starts with one worker and adds
 * another whenever all of them are blocked. */
#pragma once
#include <signal.h>

/* Passes the events of `epoll_fd` to their sources (event_source.h) until
 * one of `stop_signals` arrives. These must be blocked. Returns 0 once all workers have ended, or a
 * negative errno if the first cannot start. */
int workers_run(int epoll_fd, const sigset_t *stop_signals);
