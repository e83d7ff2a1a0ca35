// SPDX-License-Identifier: Apache-2.0
/* A watchdog for the sockets of gRPC checks without TLS. libcurl reads HTTP/2 frames until the
 * socket is empty and runs no callback in between, so a peer that keeps sending would hold the
 * probe thread for ever. The guard's own thread shuts a socket down once it has received
 * SOCKET_GUARD_MAX_KIB. That thread starts with the first socket and sleeps while there is none.
 * Only one thread may call the functions at a time. */
#pragma once
#include "base/list.h"
#include "client/check/probe_limits.h"

enum { SOCKET_GUARD_MAX_KIB = 32 };

struct socket_guard;

/* The caller embeds this. A zeroed one is not watched. */
struct guarded_socket {
    struct list node;
    struct probe_socket socket;
    bool was_shut_down; /* Read this only after socket_guard_remove(). */
};

/* Returns NULL when memory is short. */
struct socket_guard *socket_guard_new(void);
/* All sockets must have been removed. Accepts NULL and returns NULL. */
struct socket_guard *socket_guard_free(struct socket_guard *g);

/* Starts watching `fd`, which must not be connected yet, in place of any socket that `s` had.
 * Returns 0 or a negative errno. */
int socket_guard_add(struct socket_guard *g, struct guarded_socket *s, int fd);
void socket_guard_remove(struct socket_guard *g, struct guarded_socket *s);
