// SPDX-License-Identifier: Apache-2.0
/* libcurl reads HTTP/2 frames until the socket is empty, and calls nothing in between. Without TLS
 * there is no layer below that could stop it, so a peer that keeps sending would hold the thread of
 * the probes for ever. This module's own thread shuts such a socket down. It starts with the first
 * socket, and sleeps while there is none. Only one thread may call the functions at a time. */
#pragma once
#include "base/list.h"
#include "client/check/probe_limits.h"

enum { SOCKET_GUARD_MAX_KIB = 32 };

struct socket_guard;

/* The caller embeds this. A zeroed one is not watched. */
struct guarded_socket {
    struct list node;
    struct probe_socket socket;
    bool was_shut_down; /* It may be read after socket_guard_remove(). */
};

/* Returns NULL when memory is short. */
struct socket_guard *socket_guard_new(void);
/* All sockets must have been removed. Accepts NULL and returns NULL. */
struct socket_guard *socket_guard_free(struct socket_guard *g);

/* Watches a socket that is not connected yet, instead of the one that `s` had. Returns 0 or a
 * negative errno. */
int socket_guard_add(struct socket_guard *g, struct guarded_socket *s, int fd);
void socket_guard_remove(struct socket_guard *g, struct guarded_socket *s);
