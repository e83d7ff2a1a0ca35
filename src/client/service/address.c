// SPDX-License-Identifier: Apache-2.0
/* Resolves the address and port of a service or check. The address modes are Nomad's. An allocation
 * on the host's network has the host's address in mode "alloc" too. */
#include <errno.h>

#include "client/service/instance.h"

/* A labelled port, with its number on the host (`value`) and inside the allocation (`to`). */
struct known_port {
    const char *host_ip;
    int64_t value, to;
};

static const char *host_ip(const struct service_context *sc)
{
    return nonull(smap_get(&sc->node->attributes, "unique.network.ip-address"));
}

static bool find_network_port(const struct objs *networks, const char *label,
                              struct known_port *ret)
{
    OBJS_FOR (const struct network_resource, nw, *networks) {
        const struct objs *lists[] = {&nw->reserved_ports, &nw->dynamic_ports};
        for (size_t i = 0; i < ARRAY_LEN(lists); i++)
            OBJS_FOR (const struct port, p, *lists[i])
                if (streq(p->label, label)) {
                    *ret = (struct known_port){nw->ip, p->value, p->to};
                    return true;
                }
    }
    return false;
}

static bool find_port(const struct service_context *sc, const char *label, struct known_port *ret)
{
    const struct allocated_resources *r = sc->alloc->resources;
    const struct allocated_task *t = r && sc->task ? omap_get(&r->tasks, sc->task->name) : NULL;
    if (r && r->shared)
        OBJS_FOR (const struct port_mapping, p, r->shared->ports)
            if (streq(p->label, label)) {
                *ret = (struct known_port){p->host_ip, p->value, p->to};
                return true;
            }
    return (t && find_network_port(&t->networks, label, ret)) ||
           (r && r->shared && find_network_port(&r->shared->networks, label, ret));
}

/* `port` is a label or a number. If it is empty, the result is port 0. */
static int resolve_port(const struct service_context *sc, const char *port, struct known_port *ret,
                        struct err *err)
{
    *ret = (struct known_port){0};
    if (isempty(port) || find_port(sc, port, ret))
        return 0;
    int64_t number;
    if (parse_i64(str_of(port), &number) < 0)
        return err_set(err, -EINVAL, "port \"%s\" is no label of the group's network and no number",
                       port);
    if (number < 1 || number > 65535)
        return err_set(err, -EINVAL, "port %s is not between 1 and 65535", port);
    ret->value = ret->to = number;
    return 0;
}

/* Without a port, the address is that of the allocation's only network, or else the host's. */
static const char *address_on_host(const struct service_context *sc, const struct known_port *p)
{
    const struct allocated_resources *r = sc->alloc->resources;
    const struct allocated_task *t = r && sc->task ? omap_get(&r->tasks, sc->task->name) : NULL;
    const struct objs *networks = t && t->networks.n ? &t->networks
                                  : r && r->shared   ? &r->shared->networks
                                                     : NULL;
    if (!isempty(p->host_ip))
        return p->host_ip;
    if (p->value == 0 && networks && networks->n == 1) {
        const struct network_resource *nw = networks->items[0];
        if (!isempty(nw->ip))
            return nw->ip;
    }
    return host_ip(sc);
}

/* Reads the port from the task's environment, which reflects a container's `port_map`. */
static int64_t port_inside(struct arena *a, const struct service_context *sc, const char *label,
                           const struct known_port *p)
{
    const char *name =
        sc->env ? task_env_name(a, nonull(arena_printf(a, "NOMAD_PORT_%s", label))) : NULL;
    int64_t port;
    if (name && parse_i64(str_of(smap_get(&sc->env->env, name)), &port) == 0 && port > 0 &&
        port <= 65535)
        return port;
    return p->to > 0 ? p->to : p->value;
}

static int alloc_address(const struct service_context *sc, bool ipv6, const struct known_port *p,
                         const char **ret, struct err *err)
{
    *ret = sc->network ? (ipv6 ? sc->network->address_ipv6 : sc->network->address)
                       : address_on_host(sc, p);
    if (isempty(*ret))
        return err_set(err, -EINVAL, "the allocation's network has no %s address",
                       ipv6 ? "IPv6" : "IPv4");
    return 0;
}

/* A container without an address of its own has that of the network which it shares. */
static int resolve_by_mode(struct arena *a, const struct service_context *sc, const char *mode,
                           const char *label, struct known_port *p, const char **ret,
                           struct err *err)
{
    const bool ipv6 = streq(mode, "alloc_ipv6"), is_drivers = streq(mode, "driver");
    if (is_drivers && !sc->driver)
        return err_set(err, -EINVAL, SERVICE_NO_DRIVER_NETWORK);
    int r = resolve_port(sc, label, p, err);
    if (r < 0)
        return r;
    if (is_drivers && *sc->driver->ip) {
        *ret = sc->driver->ip;
        p->value = port_inside(a, sc, nonull(label), p);
        return 0;
    }
    if (streq(mode, "host")) {
        *ret = address_on_host(sc, p);
        return 0;
    }
    if (!ipv6 && !is_drivers && !streq(mode, "alloc"))
        return err_set(err, -EINVAL, "address_mode \"%s\" is not known", mode);
    r = alloc_address(sc, ipv6, p, ret, err);
    p->value = sc->network && p->to > 0 ? p->to : p->value;
    return r;
}

int service_address(struct arena *a, const struct service_context *sc, const char *address,
                    const char *mode, const char *port, const char **ret_address, int64_t *ret_port,
                    struct err *err)
{
    struct known_port p = {0};
    const char *found = address;
    bool any = isempty(mode) || streq(mode, "auto");
    if (!isempty(address) && !any)
        return err_set(err, -EINVAL,
                       "an `address` goes with address_mode \"auto\" alone, not "
                       "\"%s\"",
                       mode);
    int r = !isempty(address) ? resolve_port(sc, port, &p, err)
                              : resolve_by_mode(a, sc,
                                                !any                                  ? mode
                                                : sc->driver && sc->driver->advertise ? "driver"
                                                                                      : "host",
                                                port, &p, &found, err);
    if (r < 0)
        return r;
    if (streq(found, "0.0.0.0") || streq(found, "::"))
        return err_set(err, -EINVAL, "nobody reaches a service at %s", found);
    if (!(*ret_address = arena_strdup(a, nonull(found))))
        return -ENOMEM;
    *ret_port = p.value;
    return 0;
}
