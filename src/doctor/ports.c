// SPDX-License-Identifier: Apache-2.0
#include "doctor/ports.h"

#include <errno.h>

#include "agent/listen.h"
#include "base/address.h"

static int add_address(struct arena *a, struct needed_port *p, const char *address)
{
    if (!address_is_ip(address))
        return 0;
    if (!p->external && !address_is_loopback(address)) {
        p->external = address;
        p->is_public = true;
    }
    return strs_add(a, &p->bound, address);
}

int needed_ports_list(struct arena *a, const struct agent_config *c,
                      struct needed_port ret[NEEDED_PORTS_MAX])
{
    struct needed_port http = {PORT_FOR_HTTP,
                               c->ports.http,
                               c->ports.http,
                               "tcp",
                               "http",
                               c->client.enabled
                                   ? "the CLI, the web UI and clients that migrate data"
                                   : "the CLI and the web UI",
                               .advertised = c->advertise.http};
    struct needed_port rpc = {PORT_FOR_RPC,
                              c->ports.rpc,
                              c->ports.rpc,
                              "tcp",
                              "rpc",
                              "clients and other servers",
                              .advertised = c->advertise.rpc};
    struct needed_port serf = {PORT_FOR_GOSSIP,
                               c->ports.serf,
                               c->ports.serf,
                               "tcp",
                               "serf",
                               "other servers",
                               .advertised = c->advertise.serf};
    struct needed_port tasks = {PORT_FOR_TASKS,
                                c->client.min_dynamic_port ?: DEFAULT_FIRST_TASK_PORT,
                                c->client.max_dynamic_port ?: DEFAULT_LAST_TASK_PORT,
                                "tcp",
                                "tasks",
                                "users of the tasks' dynamic ports",
                                .is_public = true};
    struct strs addresses;
    int n = 0, r = listen_addresses(a, c, &addresses);
    for (size_t i = 0; r == 0 && i < addresses.n; i++)
        r = add_address(a, &http, addresses.items[i]);
    if (r < 0 ||
        add_address(a, &rpc, isempty(c->addresses.rpc) ? c->bind_addr : c->addresses.rpc) < 0 ||
        add_address(a, &serf, isempty(c->addresses.serf) ? c->bind_addr : c->addresses.serf) < 0)
        return -ENOMEM;
    if (http.bound.n)
        ret[n++] = http;
    if (c->server.enabled) {
        ret[n++] = rpc;
        ret[n++] = serf;
        serf.protocol = "udp";
        ret[n++] = serf;
    }
    if (c->client.enabled) {
        ret[n++] = tasks;
        tasks.protocol = "udp";
        ret[n++] = tasks;
    }
    return n;
}

const char *needed_port_range(struct arena *a, const struct needed_port *p, char separator)
{
    return p->first == p->last ? arena_printf(a, "%u", p->first)
                               : arena_printf(a, "%u%c%u", p->first, separator, p->last);
}

const char *needed_port_text(struct arena *a, const struct needed_port *p)
{
    return arena_printf(a, "%s/%s", needed_port_range(a, p, '-'), p->protocol);
}
