// SPDX-License-Identifier: Apache-2.0
/* The agent's side of the sockets that the relay keeps open for tasks (relay/sockets.h). */
#pragma once
#include "base/buf.h"
#include "base/err.h"
#include "relay/format.h"

struct relay_socket {
    const char *dir;  /* The relay's directory. */
    const char *kind; /* RELAY_LISTENER or RELAY_NOTIFY */
    char id[RELAY_ID_LEN + 1];
};

/* Gives the relay a copy of `fd`, creates the socket's file with this content, and sets `s->id`. */
int relay_socket_add(struct relay_socket *s, int fd, struct str content, struct err *err);
/* Appends the content of the socket's file to `out`. */
int relay_socket_read(const struct relay_socket *s, struct buf *out);
/* Calls `cb` for each socket of this kind that has a file. */
void relay_sockets_list(const char *dir, const char *kind,
                        void (*cb)(void *user, const struct relay_socket *s), void *user);
/* Returns a copy of the socket, -ENOENT if the relay has lost it, or another negative errno. It
 * blocks until the relay responds. */
int relay_socket_get(const struct relay_socket *s, struct err *err);
/* Has the relay close the socket, and removes its file. With `wait`, it blocks until the relay
 * responds. */
void relay_socket_close(const struct relay_socket *s, bool wait);
