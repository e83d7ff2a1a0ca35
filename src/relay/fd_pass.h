// SPDX-License-Identifier: Apache-2.0
/* A text and a descriptor with it, through a socket of AF_UNIX. What was sent stays open in the
 * socket's queue until it is received, whoever dies meanwhile. */
#pragma once
#include <sys/socket.h>
#include <sys/un.h>

#include "base/macros.h"

struct fd_address {
    struct sockaddr_un un;
    socklen_t len;
};
/* "@name" is an abstract one. -EINVAL: neither that nor absolute, -ENAMETOOLONG. */
int fd_pass_address(const char *path, struct fd_address *ret);
/* A connection of SOCK_SEQPACKET that never blocks. -EAGAIN: too many wait to be accepted. */
int fd_pass_connect(const struct fd_address *to);
/* fd -1: none; to NULL: the socket is connected. */
int fd_pass_send(int sock, const struct fd_address *to, const char *text, int fd);
int fd_pass_send_bytes(int sock, const struct fd_address *to, const void *bytes, size_t n, int fd);
/* Receives a message, cut to size and NUL-terminated, and its descriptor or -1. Returns its length,
 * or 0 if the other side is done. */
int fd_pass_receive(int sock, char *text, size_t size, int *ret_fd);
