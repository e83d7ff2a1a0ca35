// SPDX-License-Identifier: Apache-2.0
/* Copies an agent's past log to a socket. These functions block, so they need their own thread.
 * They return 0 at the end of the log, -EPIPE when the other end of the socket has been closed, or
 * another negative errno. */
#pragma once
#include "base/clock.h"

/* Copies the messages of a unit, and those of systemd about it, from the wall-clock time `since`
 * on. Audit events are left out. With `follow` it waits for new entries instead of returning 0. */
int log_history_copy_journal(const char *unit, nsec_t since, bool follow, int socket_fd);
int log_history_copy_file(int fd, int socket_fd);
