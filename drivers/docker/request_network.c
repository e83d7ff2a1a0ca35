// SPDX-License-Identifier: Apache-2.0
/* Network mode, names, and the group's ports as those of the container. */
#include <arpa/inet.h>
#include <errno.h>

#include "base/hash.h"
#include "drivers/docker/order.h"
#include "drivers/docker/request.h"
#include "model/json.h"

/* ---- names, and the container that holds the network of an allocation ---- */

/* As Nomad calls it. No task's is called so: those have a "-" before the id. */
const char *docker_holder_name(struct arena *a, const struct driver_task *t)
{
    return arena_printf(a, DOCKER_HOLDER_PREFIX "%s", UUID_Z(&t->alloc->id));
}

/* What the task says itself comes first. */
static void put_names(struct json_writer *w, const struct driver_task *t,
                      const struct docker_config *c)
{
    static const struct dns_config none;
    const struct dns_config *d = t->dns ? t->dns : &none;
    request_put_strs(w, "Dns", c->dns_servers.n ? &c->dns_servers : &d->servers);
    request_put_strs(w, "DnsSearch",
                     c->dns_search_domains.n ? &c->dns_search_domains : &d->searches);
    request_put_strs(w, "DnsOptions", c->dns_options.n ? &c->dns_options : &d->options);
    request_put_strs(w, "ExtraHosts", &c->extra_hosts);
}

/* An entry is "NAME:ADDRESS" or "NAME=ADDRESS". dockerd knows "host-gateway" as an address too. */
static int add_extra_host(const struct driver_task *t, const char *entry, struct arena *a,
                          struct smap *hosts, struct err *err)
{
    struct in6_addr ip;
    const int length = (int)strcspn(entry, ":= \t\r\n#");
    const char *rest = length && strspn(entry + length, ":=") ? entry + length + 1 : "";
    const bool has_brackets = *rest == '[' && has_suffix(rest, "]");
    const char *address =
        streq(rest, "host-gateway") && t->driver
            ? nonull(smap_get(&t->driver->attributes, "driver.docker.bridge_ip"))
            : arena_strndup(a, rest + has_brackets, strlen(rest) - 2 * (size_t)has_brackets);
    if (address && !*address && *rest && !has_brackets)
        return err_set(err, -EIO,
                       "extra_hosts: the address of dockerd's bridge is not known for \"%.200s\"",
                       entry);
    if (address && inet_pton(AF_INET, address, &ip) != 1 && inet_pton(AF_INET6, address, &ip) != 1)
        return err_set(err, -EINVAL, "extra_hosts: \"%.200s\" is not of the form \"name:address\"",
                       entry);
    const char *before = address ? smap_get(hosts, address) : NULL;
    const char *names =
        arena_printf(a, "%s%s%.*s", nonull(before), before ? " " : "", length, entry);
    return address && names ? smap_set(a, hosts, address, names) : -ENOMEM;
}

int docker_names(const struct driver_task *t, const struct docker_config *c, struct arena *a,
                 struct driver_names *ret, struct err *err)
{
    int r = 0;
    if (!isempty(c->network_mode) || !t->own_network)
        return 0;
    ret->hostname = c->hostname;
    ret->dns = (struct dns_config){c->dns_servers, c->dns_search_domains, c->dns_options};
    for (size_t i = 0; r == 0 && i < c->extra_hosts.n; i++)
        r = add_extra_host(t, c->extra_hosts.items[i], a, &ret->hosts, err);
    return r;
}

/* ---- ports ---- */

static const char *const protocols[] = {"tcp", "udp"};

bool request_joins(const struct request_env *e)
{
    return isempty(e->c->network_mode) ? e->t->own_network
                                       : has_prefix(e->c->network_mode, "container:");
}

typedef void put_port(const struct request_env *e, const struct port_mapping *p, const char *key);

struct known_port {
    struct port_mapping mapping;
    bool is_put;
};

static int add_port(const struct request_env *e, struct map *by_label, struct port_mapping p)
{
    if (map_get(by_label, str_of(nonull(p.label))))
        return 0;
    struct known_port *k = arena_new_of(e->a, struct known_port);
    if (!k)
        return -ENOMEM;
    *k = (struct known_port){.mapping = p};
    return map_put(by_label, str_of(nonull(p.label)), k, NULL);
}

/* The ports of networks in the task's own resources come first, and their labels go to *ret_own. */
static int index_ports(const struct request_env *e, struct map *ret, struct strs *ret_own)
{
    static const struct objs none;
    const struct allocated_resources *all = e->t->alloc->resources;
    OBJS_FOR (const struct network_resource, w,
              e->t->resources ? e->t->resources->networks : none) {
        const size_t fixed = w->reserved_ports.n;
        for (size_t i = 0; i < fixed + w->dynamic_ports.n; i++) {
            const struct port *p =
                i < fixed ? w->reserved_ports.items[i] : w->dynamic_ports.items[i - fixed];
            if (add_port(e, ret, (struct port_mapping){p->label, w->ip, p->value, p->to}) < 0 ||
                strs_add(e->a, ret_own, nonull(p->label)) < 0)
                return -ENOMEM;
        }
    }
    OBJS_FOR (const struct port_mapping, p, all && all->shared ? all->shared->ports : none)
        if (add_port(e, ret, *p) < 0)
            return -ENOMEM;
    return 0;
}

/* The port inside: port_map's, the network block's `to`, or the same. */
static int inside(const struct request_env *e, const struct port_mapping *p, int64_t *ret)
{
    const char *mapped = smap_get(&e->c->port_map, p->label);
    *ret = p->to > 0 ? p->to : p->value;
    if (mapped && (parse_i64(str_of(mapped), ret) < 0 || *ret < 1 || *ret > 65535))
        return err_set(e->err, -EINVAL, "port_map: %s = \"%s\" is not a port", p->label, mapped);
    return 0;
}

/* Puts a port once, however often it is named. */
static int put_one(const struct request_env *e, const struct map *by_label, const char *label,
                   put_port *put)
{
    struct known_port *p = map_get(by_label, str_of(label));
    int64_t port;
    if (!p)
        return err_set(e->err, -EINVAL, "Port \"%s\" not found, check network block", label);
    if (p->is_put)
        return 0;
    p->is_put = true;
    int r = inside(e, &p->mapping, &port);
    for (size_t k = 0; r == 0 && k < ARRAY_LEN(protocols); k++)
        put(e, &p->mapping, nonull(arena_printf(e->a, "%lld/%s", (long long)port, protocols[k])));
    return r;
}

/* Those of `ports`, then those that only port_map names, then what else the task has alone. */
static int for_ports(const struct request_env *e, put_port *put)
{
    const struct strs *named = &e->c->ports;
    const struct smap *map = &e->c->port_map;
    cleanup_map struct map by_label = {0};
    struct strs own = {0};
    if (request_joins(e)) /* another container, which has its own */
        return 0;
    int r = index_ports(e, &by_label, &own);
    for (size_t i = 0; r == 0 && i < named->n; i++)
        r = put_one(e, &by_label, named->items[i], put);
    for (size_t i = 0; r == 0 && i < map->n; i++)
        r = put_one(e, &by_label, map->items[i].key, put);
    for (size_t i = 0; r == 0 && named->n == 0 && i < own.n; i++)
        r = put_one(e, &by_label, own.items[i], put);
    return r;
}

static void put_exposed(const struct request_env *e, const struct port_mapping *p unused_arg,
                        const char *key)
{
    jw_key(e->w, key);
    jw_obj_begin(e->w);
    jw_obj_end(e->w);
}

static void put_binding(const struct request_env *e, const struct port_mapping *p, const char *key)
{
    jw_key(e->w, key);
    jw_arr_begin(e->w);
    jw_obj_begin(e->w);
    request_put_str(e->w, "HostIp", p->host_ip);
    request_put_str(e->w, "HostPort", arena_printf(e->a, "%lld", (long long)p->value));
    jw_obj_end(e->w);
    jw_arr_end(e->w);
}

static const char *mode_of(const struct request_env *e)
{
    if (isempty(e->c->network_mode) && e->t->own_network)
        return arena_printf(e->a, "container:%s", nonull(docker_holder_name(e->a, e->t)));
    return isempty(e->c->network_mode) ? "default" : e->c->network_mode;
}

/* Names and addresses are those in one network. */
static void put_endpoint(const struct request_env *e)
{
    const struct docker_config *c = e->c;
    if (c->network_aliases.n == 0 && isempty(c->ipv4_address) && isempty(c->ipv6_address))
        return;
    jw_key(e->w, "NetworkingConfig");
    jw_obj_begin(e->w);
    jw_key(e->w, "EndpointsConfig");
    jw_obj_begin(e->w);
    jw_key(e->w, mode_of(e));
    jw_obj_begin(e->w);
    request_put_strs(e->w, "Aliases", &c->network_aliases);
    jw_key(e->w, "IPAMConfig");
    jw_obj_begin(e->w);
    request_put_str(e->w, "IPv4Address", c->ipv4_address);
    request_put_str(e->w, "IPv6Address", c->ipv6_address);
    jw_obj_end(e->w);
    jw_obj_end(e->w);
    jw_obj_end(e->w);
    jw_obj_end(e->w);
}

int request_put_exposed(const struct request_env *e)
{
    put_endpoint(e);
    jw_key(e->w, "ExposedPorts");
    jw_obj_begin(e->w);
    int r = for_ports(e, put_exposed);
    jw_obj_end(e->w);
    return r;
}

static bool is_own_container(const struct request_env *e, const char *name)
{
    const struct driver_task *t = e->t;
    const struct task_group *g =
        t->alloc->job ? job_find_group(t->alloc->job, t->alloc->task_group) : NULL;
    for (size_t i = 0; g && i < g->tasks.n; i++) {
        const struct driver_task sibling = {.task = g->tasks.items[i], .alloc = t->alloc};
        if (streq(name, docker_container_name(e->a, &sibling)))
            return true;
    }
    return streq(name, docker_holder_name(e->a, t));
}

/* Who joins a container's network reaches its loopback, and can take its ports. */
static int check_mode(const struct request_env *e)
{
    const char *mode = nonull(e->c->network_mode);
    if (!has_prefix(mode, "container:") || is_own_container(e, mode + strlen("container:")) ||
        glob_matches_any(&e->o->allowed_modes.network, mode))
        return 0;
    return err_set(
        e->err, -EPERM,
        "network_mode \"%s\" names no container of this allocation and is not allowed on "
        "this node (allowed_modes.network in the agent's configuration of the driver)",
        mode);
}

int request_put_network(const struct request_env *e)
{
    const struct docker_config *c = e->c;
    struct in6_addr ip;
    for (size_t i = 0; i < c->dns_servers.n; i++)
        if (inet_pton(AF_INET, c->dns_servers.items[i], &ip) != 1 &&
            inet_pton(AF_INET6, c->dns_servers.items[i], &ip) != 1)
            return err_set(e->err, -EINVAL, "dns_servers: \"%s\" is not an IP address",
                           c->dns_servers.items[i]);
    int r = check_mode(e);
    if (r < 0)
        return r;
    request_put_str(e->w, "NetworkMode", mode_of(e));
    if (!isempty(c->network_mode) || !e->t->own_network)
        put_names(e->w, e->t, c);
    jw_key(e->w, "PortBindings");
    jw_obj_begin(e->w);
    r = for_ports(e, put_binding);
    jw_obj_end(e->w);
    return r;
}
