// SPDX-License-Identifier: Apache-2.0
/* A task's `systemd` block, which selects the parts of systemd's service interface that the task
 * uses: sd_notify(3), socket activation and credentials. Nomad has no such block. */
#pragma once
#include "model/job.h"

/* A client has this attribute if it understands the block and `logs.journal`. */
#define ATTRIBUTE_SYSTEMD_SERVICES "nomad.systemd_services"
/* The privileged ports that the client opens for tasks, separated by commas. */
#define ATTRIBUTE_PRIVILEGED_PORTS "nomad.socket_activation.privileged_ports"

enum {
    FIRST_UNPRIVILEGED_PORT = 1024,
    TASK_SOCKETS_MAX = 16,
    TASK_CREDENTIALS_MAX = 64,
    TASK_CREDENTIALS_BYTES_MAX = 1 << 20, /* For all credentials of a task, as in systemd. */
};

struct task_socket {
    const char *name;     /* It appears in LISTEN_FDNAMES. */
    const char *port;     /* The label of a port of the group. The default is `name`. */
    const char *protocol; /* "tcp" or "udp" */
};

/* Exactly one of `file` and `value` is set. */
struct task_credential {
    const char *name, *file, *value;
};

struct task_systemd {
    bool notify;
    nsec_t ready_timeout, watchdog; /* Each is disabled by 0. */
    struct objs sockets;            /* task_socket */
    struct objs credentials;        /* task_credential */
};

extern const struct schema task_systemd_schema;

/* Returns the task's block, or an empty one. */
const struct task_systemd *task_systemd(const struct task *t);

static inline const char *task_socket_label(const struct task_socket *s)
{
    return isempty(s->port) ? s->name : s->port;
}
/* Returns the socket's port if that is a static one, and otherwise NULL. */
const struct port *task_socket_static_port(const struct task_group *g, const struct task_socket *s);
/* Returns whether an allocation of the group can take over a socket from its predecessor. */
bool group_has_static_socket(const struct task_group *g);
