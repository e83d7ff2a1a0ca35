// SPDX-License-Identifier: Apache-2.0
/* Lets an exec session use a pipe that it shares with a task, without blocking the event loop. The
 * task can hold the pipe's kernel lock indefinitely, as splice(2) from an idle socket does, and
 * every read, write or close of the pipe then blocks despite O_NONBLOCK. A thread therefore copies
 * between the pipe and a socket, and the event loop uses the socket. */
#pragma once
#include <stdbool.h>

/* Takes ownership of `pipe_fd`, even on failure. Returns the socket to use instead, or a negative
 * errno. The thread ends when either side is closed, after it has delivered what it could. */
int pipe_bridge_open(int pipe_fd, bool is_write_end);
