// SPDX-License-Identifier: Apache-2.0
/* Keeps the event loop away from a pipe that is shared with a task. The task can hold the pipe's
 * lock for any time, as splice(2) from an idle socket does, and every read, write or close of the
 * pipe then blocks despite O_NONBLOCK. So a thread copies between the pipe and a socket. */
#pragma once
#include <stdbool.h>

/* Takes `pipe_fd` in every case. Returns a socket that stands for it, or a negative errno. The
 * thread ends when either side is closed, after it has delivered what it could. */
int pipe_bridge_open(int pipe_fd, bool is_write_end);
