// SPDX-License-Identifier: Apache-2.0
/* Signals all descendants of the calling process. The caller must be a child subreaper (prctl(2)),
 * so that a process remains its descendant after setsid() or a double fork. This needs neither
 * privileges nor cgroups, but it needs /proc. */
#pragma once
#include <stdbool.h>
#include <sys/types.h>

#include "base/vec.h"

/* The processes that have received a request to stop. */
struct notified_processes {
    VEC(pid_t) pids;
};

/* Returns whether /proc is mounted and shows the caller's PID namespace. */
bool process_tree_is_visible(void);
/* Sends the signal to each descendant. A process that forks meanwhile can be missed, so repeat
 * SIGKILL until waitpid() reports that no child is left. Returns -EPERM if a process could not be
 * signalled, and another negative errno if the processes cannot be listed. */
int process_tree_signal(int signal);
/* Sends a request to stop to the descendants, and adds them to `notified`. It spares the processes
 * below one that handles the signal, which is left to stop them in its own way. It also spares
 * those in `notified` and below them. The members of `signalled_group` (or 0) already have the
 * signal. Returns a negative errno if the processes cannot be listed. */
int process_tree_forward(int signal, pid_t signalled_group, struct notified_processes *notified);
