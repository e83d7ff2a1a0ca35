// SPDX-License-Identifier: Apache-2.0
/* Signals all descendants of the calling process. The caller must be a child subreaper (prctl(2)),
 * so that a process remains its descendant after setsid() or a double fork. This needs neither
 * privileges nor cgroups, but it needs /proc. */
#pragma once
#include <stdbool.h>

/* Returns whether /proc is mounted and shows the caller's PID namespace. */
bool process_tree_is_visible(void);
/* Sends the signal to each descendant. A process that forks meanwhile can be missed, so repeat
 * SIGKILL until waitpid() reports that no child is left. Returns -EPERM if a process could not be
 * signalled, and another negative errno if the processes cannot be listed. */
int process_tree_signal(int signal);
