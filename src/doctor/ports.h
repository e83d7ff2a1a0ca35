// SPDX-License-Identifier: Apache-2.0
/* Lists the ports on which an agent and its tasks accept traffic. All functions are pure. */
#pragma once
#include "agent/config.h"

enum port_purpose { PORT_FOR_HTTP, PORT_FOR_RPC, PORT_FOR_GOSSIP, PORT_FOR_TASKS };
enum { NEEDED_PORTS_MAX = 6, DEFAULT_FIRST_TASK_PORT = 20000, DEFAULT_LAST_TASK_PORT = 32000 };

struct needed_port {
    enum port_purpose purpose;
    unsigned first, last;
    const char *protocol;   /* "tcp" or "udp" */
    const char *name;       /* "http", "rpc" or "serf", as in the `ports` block, or "tasks". */
    const char *callers;    /* Who connects, such as "other servers". */
    struct strs bound;      /* The IP addresses that the agent binds. Tasks have none. */
    const char *external;   /* The first of them that is not loopback, or NULL. */
    const char *advertised; /* The value in the `advertise` block, or NULL. */
    bool is_public;         /* Other machines can connect, so a firewall has to allow the port. */
};

/* Returns the number of ports, or -ENOMEM. The texts are in `a` or borrowed from `c`. */
int needed_ports_list(struct arena *a, const struct agent_config *c,
                      struct needed_port ret[NEEDED_PORTS_MAX]);
/* Returns "4647", or a range such as "20000-32000" with that separator. */
const char *needed_port_range(struct arena *a, const struct needed_port *p, char separator);
/* Returns a text such as "4647/tcp" or "20000-32000/udp". */
const char *needed_port_text(struct arena *a, const struct needed_port *p);
