// SPDX-License-Identifier: Apache-2.0
/* Creates the sockets of socket activation, with the defaults of systemd.socket(5). */
#pragma once
#include <sys/types.h>

#include "base/macros.h"

/* Returns a bound socket or a negative errno. An empty address selects all IPv4 and IPv6 addresses.
 */
int listen_socket_bind(const char *address, int port, bool is_udp);
/* Makes the socket listen for a new process of this user. It also reverts the shutdown() and the
 * O_NONBLOCK of an earlier process. Returns 0 or a negative errno. */
int listen_socket_prepare(int fd, uid_t uid, gid_t gid);
/* Returns whether a process has connected a UDP socket or shut it down, so that it no longer
 * serves. */
bool listen_socket_is_spoiled(int udp_fd);
