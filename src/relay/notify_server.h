// SPDX-License-Identifier: Apache-2.0
/* Serves the sd_notify(3) socket of one task: it receives the messages, and writes the report of
 * notify_state.h to its file. The relay's workers run it. It frees itself at its first event after
 * that file has been removed. */
#pragma once

/* Duplicates `socket_fd`, and takes over `report_fd` in every case. Returns 0 or a negative errno.
 */
int notify_server_start(int epoll_fd, int socket_fd, int report_fd);
