// SPDX-License-Identifier: Apache-2.0
/* The listening sockets of socket-activated tasks. A socket belongs to a job and a port, not to an
 * allocation, so a replacement finds the socket of its predecessor. The relay holds a copy of each,
 * and returns it to a restarted agent on request.
 *
 * client/task/task_sockets.h opens the sockets, and client/alloc/alloc_listeners.h closes them.
 * Everything runs on the event loop. */
#pragma once
#include "client/env/env.h"

struct listener_spec {
    const char *ns, *job;
    const char *address; /* It is empty for all addresses. */
    int64_t port;
    bool is_udp;
    struct uuid node_id; /* Several agents can share a relay. */
};

struct listener_socket {
    struct list node; /* In client_env.listeners. */
    struct listener_spec *spec;
    struct uuid owner;          /* The allocation that has wanted it last. */
    struct client_timer *timer; /* It limits how long the socket is kept for a failed owner. */
    bool is_busy;               /* It is being opened or closed. */
};

/* Returns whether the operator lets jobs have a socket on this port. */
bool listeners_allow_port(const struct client_env *env, int64_t port);
bool listener_spec_equal(const struct listener_spec *a, const struct listener_spec *b);

/* Returns the borrowed descriptor of the socket, which is bound if necessary. Returns -EINPROGRESS
 * if the caller must try again after env_ops.listeners_changed, or another negative errno. */
int listeners_open(struct client_env *env, const struct listener_spec *spec, struct err *err);
/* Starts closing a socket that is not busy. It stays in the list until the port is free. */
void listeners_close(struct client_env *env, struct listener_socket *l);

/* Lists the sockets of the previous agent. That includes those of another node ID without running
 * units, so that a lost data directory does not leave its ports bound. */
void listeners_restore(struct client_env *env, const struct unit_item *units, size_t n);
/* Closes only the agent's copies. Call it after env_works_detach(). */
void listeners_free(struct client_env *env);
