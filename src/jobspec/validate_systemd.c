// SPDX-License-Identifier: Apache-2.0
/* Validates a task's `systemd` block. The rules that depend on the driver are in src/job-check. */
#include "jobspec/validate.h"
#include "model/task_systemd.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-@"

static void validate_label(struct findings *f, struct map *seen, const char *kind, const char *name,
                           size_t index)
{
    if (!*name || *name == '.' || strlen(name) > 128 || name[strspn(name, NAME_CHARACTERS)])
        find(f,
             "systemd: the name of %s \"%s\" must consist of 1 to 128 letters, digits and the "
             "characters _.-@, and must not begin with a dot",
             kind, name);
    if (first_named(f, seen, name, index) != index)
        find(f, "systemd: %s \"%s\" is defined twice", kind, name);
}

static void validate_socket(struct findings *f, const struct task_group *g,
                            const struct task_socket *s)
{
    const char *name = nonull(s->name), *label = nonull(task_socket_label(s));
    if (!streq(s->protocol, "tcp") && !streq(s->protocol, "udp"))
        find(f, "systemd: the protocol of socket \"%s\" must be \"tcp\" or \"udp\", not \"%s\"",
             name, nonull(s->protocol));
    if (!g->networks.n || !map_get(&f->group_ports, str_of(label))) {
        find(f, "systemd: socket \"%s\" needs a port \"%s\" in the group's network block", name,
             label);
        return;
    }
    const struct network_resource *network = g->networks.items[0];
    if (!isempty(network->mode) && !streq(network->mode, "host"))
        find(f,
             "systemd: socket \"%s\" is not supported with the network mode \"%s\"; use \"host\"",
             name, network->mode);
    const struct port *port =
        findings_charge(f, f->group_ports.n) ? task_socket_static_port(g, s) : NULL;
    if (port && port->ignore_collision)
        find(f, "systemd: socket \"%s\" cannot use a port with ignore_collision", name);
}

static void validate_credential(struct findings *f, const struct task_credential *c)
{
    if (isempty(c->file) == isempty(c->value))
        find(f,
             "systemd: credential \"%s\" needs either a file or a value, which must not be empty",
             nonull(c->name));
    else if (!isempty(c->file) && path_escapes(c->file))
        find(f, "systemd: the file of credential \"%s\" escapes the allocation directory",
             nonull(c->name));
}

void validate_systemd(struct findings *f, const struct task_group *g, const struct task *t)
{
    const struct task_systemd *s = task_systemd(t);
    cleanup_map struct map sockets = {0}, credentials = {0};
    if (t->logs && t->logs->disabled && t->logs->journal == 1)
        find(f, "logs: journal = true is not supported together with disabled = true");
    if (s->watchdog > 0 && !s->notify)
        find(f, "systemd: watchdog needs notify = true");
    if (s->watchdog > 0 && s->watchdog < NSEC_SEC)
        find(f, "systemd: watchdog must be at least 1s");
    if (s->ready_timeout > 0 && s->ready_timeout < NSEC_SEC)
        find(f, "systemd: ready_timeout must be at least 1s");
    if (s->sockets.n > TASK_SOCKETS_MAX || s->credentials.n > TASK_CREDENTIALS_MAX) {
        find(f, "systemd: a task can have at most %d sockets and %d credentials", TASK_SOCKETS_MAX,
             TASK_CREDENTIALS_MAX);
        return;
    }
    OBJS_FOR (const struct task_socket, x, s->sockets) {
        validate_label(f, &sockets, "socket", nonull(x->name), x_i);
        validate_socket(f, g, x);
    }
    OBJS_FOR (const struct task_credential, x, s->credentials) {
        validate_label(f, &credentials, "credential", nonull(x->name), x_i);
        validate_credential(f, x);
    }
}
