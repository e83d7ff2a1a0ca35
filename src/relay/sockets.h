// SPDX-License-Identifier: Apache-2.0
/* The sockets that the relay keeps open for tasks, so that they outlive the task and the agent:
 * listening sockets, which it only holds, and sd_notify sockets, which it serves. Each has a copy
 * in systemd's file descriptor store and a file in the relay's directory (format.h).
 *
 * Only the worker that handles the relay's own socket uses the table. */
#pragma once
#include "base/hash.h"
#include "relay/format.h"

struct held_socket {
    char id[RELAY_ID_LEN + 1];
    int fd;
};

struct sockets {
    int dir_fd, epoll_fd;
    struct map by_id; /* held_socket */
};

/* Takes over `fd`. Pass `stored` if systemd has a copy already. A socket without a file is no
 * longer wanted, and is closed. */
void sockets_add(struct sockets *all, const char *id, int fd, bool stored);
/* Carries out a RELAY_GET or RELAY_CLOSE, and responds on the connection. */
void sockets_respond(struct sockets *all, const char *request, int connection);
