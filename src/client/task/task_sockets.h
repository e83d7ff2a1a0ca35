// SPDX-License-Identifier: Apache-2.0
/* Socket activation for a task's `socket` blocks. The hook opens the sockets before each attempt
 * (client/env/listeners.h), and the start passes them to the launcher. */
#pragma once
#include "client/env/listeners.h"
#include "client/task/task_runner.h"

extern const struct hook hook_sockets;

/* Returns whether one of the task's blocks refers to this socket. */
bool task_sockets_include(const struct task_runner *tr, const struct listener_spec *spec);
/* Adds the LISTEN_* variables, and returns the unit's stdout for LAUNCH_FLAG_SOCKETS in `ret_fd`.
 * It does nothing for a task without sockets. */
int task_sockets_pass(struct task_runner *tr, struct arena *a, struct smap *vars, struct err *err,
                      int *ret_fd);
