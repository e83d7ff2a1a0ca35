// SPDX-License-Identifier: Apache-2.0
#include "model/task_systemd.h"

#include "model/table.h"

#define S struct task_socket
static const struct field socket_fields[] = {
    F(1, name, "Name", NULL, FT_STR, CHG_DESTROY, .flags = FF_KEY | FF_LABEL),
    F(2, port, "Port", "port", FT_STR, CHG_DESTROY),
    F(3, protocol, "Protocol", "protocol", FT_STR, CHG_DESTROY, .def = "tcp"),
};
static SCHEMA(socket_schema, "Socket", socket_fields);
#undef S

#define S struct task_credential
static const struct field credential_fields[] = {
    F(1, name, "Name", NULL, FT_STR, CHG_DESTROY, .flags = FF_KEY | FF_LABEL),
    F(2, file, "File", "file", FT_STR, CHG_DESTROY),
    F(3, value, "Value", "value", FT_STR, CHG_DESTROY),
};
static SCHEMA(credential_schema, "Credential", credential_fields);
#undef S

#define S struct task_systemd
static const struct field systemd_fields[] = {
    F(1, notify, "Notify", "notify", FT_BOOL, CHG_DESTROY),
    F(2, ready_timeout, "ReadyTimeout", "ready_timeout", FT_DUR, CHG_INPLACE, .def = "90s"),
    F(3, watchdog, "Watchdog", "watchdog", FT_DUR, CHG_DESTROY),
    F(4, sockets, "Sockets", "socket", FT_OBJS, CHG_DESTROY, .flags = FF_BLOCK,
      .sub = &socket_schema),
    F(5, credentials, "Credentials", "credential", FT_OBJS, CHG_DESTROY, .flags = FF_BLOCK,
      .sub = &credential_schema),
};
SCHEMA(task_systemd_schema, "Systemd", systemd_fields);
#undef S

const struct task_systemd *task_systemd(const struct task *t)
{
    static const struct task_systemd none;
    return t->systemd ?: &none;
}

const struct port *task_socket_static_port(const struct task_group *g, const struct task_socket *s)
{
    OBJS_FOR (const struct network_resource, n, g->networks)
        OBJS_FOR (const struct port, p, n->reserved_ports)
            if (streq(p->label, task_socket_label(s)))
                return p;
    return NULL;
}

bool group_has_static_socket(const struct task_group *g)
{
    OBJS_FOR (const struct task, t, g->tasks)
        OBJS_FOR (const struct task_socket, s, task_systemd(t)->sockets)
            if (task_socket_static_port(g, s))
                return true;
    return false;
}
