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

static const char *find_bridge_address(const struct driver_task *t, struct arena *a)
{
    const char *name = arena_printf(a, "driver.%s.bridge_ip",
                                    streq(t->task->driver, "podman") ? "podman" : "docker");
    return t->driver && name ? nonull(smap_get(&t->driver->attributes, name)) : "";
}

/* An entry is "NAME:ADDRESS" or "NAME=ADDRESS". dockerd knows "host-gateway" as an address too. The
 * result's key is the address. */
static int parse_extra_host(const struct driver_task *t, const char *entry, struct arena *a,
                            struct skv *ret, struct err *err)
{
    struct in6_addr ip;
    const size_t length = strcspn(entry, ":= \t\r\n#");
    const char *rest = length && strspn(entry + length, ":=") ? entry + length + 1 : "";
    const bool has_brackets = *rest == '[' && has_suffix(rest, "]");
    const char *address =
        streq(rest, "host-gateway") && t->driver
            ? find_bridge_address(t, a)
            : arena_strndup(a, rest + has_brackets, strlen(rest) - 2 * (size_t)has_brackets);
    if (address && !*address && *rest && !has_brackets)
        return err_set(
            err, -EIO,
            "extra_hosts: the address of the engine's bridge is not known for \"%.200s\"", entry);
    if (address && inet_pton(AF_INET, address, &ip) != 1 && inet_pton(AF_INET6, address, &ip) != 1)
        return err_set(err, -EINVAL, "extra_hosts: \"%.200s\" is not of the form \"name:address\"",
                       entry);
    *ret = (struct skv){address, arena_strndup(a, entry, length)};
    return ret->key && ret->value ? 0 : -ENOMEM;
}

static int add_extra_host(const struct driver_task *t, const char *entry, struct arena *a,
                          struct smap *hosts, struct err *err)
{
    struct skv host = {0};
    const int r = parse_extra_host(t, entry, a, &host, err);
    if (r < 0)
        return r;
    const char *before = smap_get(hosts, host.key);
    const char *names = arena_printf(a, "%s%s%s", nonull(before), before ? " " : "", host.value);
    return names ? smap_set(a, hosts, host.key, names) : -ENOMEM;
}

/* podman 4 knows only "NAME:ADDRESS". A rootless one has no bridge, and finds the host itself. */
static int normalize_extra_hosts(const struct request_env *e, struct strs *ret)
{
    for (size_t i = 0; i < e->c->extra_hosts.n; i++) {
        const char *entry = e->c->extra_hosts.items[i];
        struct skv host = {0};
        if (!docker_may_be_rootless(e->o) || !has_suffix(entry, ":host-gateway")) {
            const int r = parse_extra_host(e->t, entry, e->a, &host, e->err);
            if (r < 0)
                return r;
            entry = arena_printf(e->a, "%s:%s", host.value, host.key);
        }
        if (!entry || strs_add(e->a, ret, entry) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* What the task says itself comes first. */
static int put_names(const struct request_env *e)
{
    static const struct dns_config none;
    const struct docker_config *c = e->c;
    const struct dns_config *d = e->t->dns ? e->t->dns : &none;
    struct strs hosts = {0};
    request_put_strs(e->w, "Dns", c->dns_servers.n ? &c->dns_servers : &d->servers);
    request_put_strs(e->w, "DnsSearch",
                     c->dns_search_domains.n ? &c->dns_search_domains : &d->searches);
    request_put_strs(e->w, "DnsOptions", c->dns_options.n ? &c->dns_options : &d->options);
    const int r = docker_uses_podman(e->o) ? normalize_extra_hosts(e, &hosts) : 0;
    request_put_strs(e->w, "ExtraHosts", hosts.n ? &hosts : &c->extra_hosts);
    return r;
}

/* In the group's network, dockerd's containers inherit the holder's name. podman's need one that
 * is in the task's hosts file. It includes a dash, because a name of digits alone is resolved as an
 * IPv4 address. */
const char *request_hostname(const struct request_env *e)
{
    const struct docker_config *c = e->c;
    if (!isempty(c->network_mode) || !e->t->own_network)
        return c->hostname;
    if (!docker_uses_podman(e->o) || streq(c->uts_mode, "host"))
        return NULL;
    if (!isempty(c->hostname) && (c->podman.is_native || isempty(e->t->hostname)))
        return c->hostname;
    return isempty(e->t->hostname) ? arena_strndup(e->a, UUID_Z(&e->t->alloc->id), 13)
                                   : e->t->hostname;
}

int docker_names(const struct docker_options *o, const struct driver_task *t,
                 const struct docker_config *c, struct arena *a, struct driver_names *ret,
                 struct err *err)
{
    const struct request_env e = {.o = o, .t = t, .c = c, .a = a};
    int r = 0;
    if (!isempty(c->network_mode) || !t->own_network)
        return 0;
    ret->hostname = isempty(c->hostname) ? request_hostname(&e) : c->hostname;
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

struct known_port {
    struct port_mapping mapping;
    int64_t inside;          /* It is 0 unless the port is published. */
    struct known_port *next; /* The next published port with the same number inside. */
    bool is_first;           /* The port begins such a list. */
};
typedef void put_port(const struct request_env *e, const struct known_port *p, const char *key);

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

/* Selects a port once, however often it is named. */
static int select_port(const struct request_env *e, const struct map *by_label, const char *label,
                       struct objs *selected)
{
    struct known_port *p = map_get(by_label, str_of(label));
    if (!p)
        return err_set(e->err, -EINVAL, "Port \"%s\" not found, check network block", label);
    if (p->inside)
        return 0;
    const int r = inside(e, &p->mapping, &p->inside);
    return r < 0 ? r : objs_add(e->a, selected, p);
}

/* Several ports of the host can lead to one of the container, which is one key of the request. */
static int put_selected(const struct request_env *e, const struct objs *selected, put_port *put)
{
    cleanup_map struct map last = {0};
    OBJS_FOR (struct known_port, p, *selected) {
        const struct str key = str_n((const char *)&p->inside, sizeof(p->inside));
        struct known_port *before = map_get(&last, key);
        p->is_first = !before;
        if (before)
            before->next = p;
        if (map_put(&last, key, p, NULL) < 0)
            return -ENOMEM;
    }
    OBJS_FOR (const struct known_port, p, *selected)
        for (size_t k = 0; p->is_first && k < ARRAY_LEN(protocols); k++)
            put(e, p, nonull(arena_printf(e->a, "%lld/%s", (long long)p->inside, protocols[k])));
    return 0;
}

/* Those of `ports`, then those that only port_map names, then what else the task has alone. */
static int for_ports(const struct request_env *e, put_port *put)
{
    const struct strs *named = &e->c->ports;
    const struct smap *map = &e->c->port_map;
    cleanup_map struct map by_label = {0};
    struct objs selected = {0};
    struct strs own = {0};
    if (request_joins(e)) /* another container, which has its own */
        return 0;
    int r = index_ports(e, &by_label, &own);
    for (size_t i = 0; r == 0 && i < named->n; i++)
        r = select_port(e, &by_label, named->items[i], &selected);
    for (size_t i = 0; r == 0 && i < map->n; i++)
        r = select_port(e, &by_label, map->items[i].key, &selected);
    for (size_t i = 0; r == 0 && named->n == 0 && i < own.n; i++)
        r = select_port(e, &by_label, own.items[i], &selected);
    return r < 0 ? r : put_selected(e, &selected, put);
}

static void put_exposed(const struct request_env *e, const struct known_port *p unused_arg,
                        const char *key)
{
    jw_key(e->w, key);
    jw_obj_begin(e->w);
    jw_obj_end(e->w);
}

static void put_binding(const struct request_env *e, const struct known_port *p, const char *key)
{
    jw_key(e->w, key);
    jw_arr_begin(e->w);
    for (; p; p = p->next) {
        jw_obj_begin(e->w);
        request_put_str(e->w, "HostIp", p->mapping.host_ip);
        request_put_str(e->w, "HostPort", arena_printf(e->a, "%lld", (long long)p->mapping.value));
        jw_obj_end(e->w);
    }
    jw_arr_end(e->w);
}

static const char *mode_of(const struct request_env *e)
{
    if (!isempty(e->c->network_mode))
        return e->c->network_mode;
    if (!e->t->own_network)
        return "default";
    if (docker_uses_podman(e->o) && !docker_may_be_rootless(e->o))
        return arena_printf(e->a, "ns:%s", nonull(e->t->namespace_path));
    return arena_printf(e->a, "container:%s", nonull(docker_holder_name(e->a, e->t)));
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

bool request_joins_sibling(const struct request_env *e, const char *mode)
{
    return has_prefix(mode, "container:") && is_own_container(e, mode + strlen("container:"));
}

/* Who joins a container's network reaches its loopback, and can take its ports. */
static int check_mode(const struct request_env *e)
{
    const char *mode = nonull(e->c->network_mode);
    const bool joins = has_prefix(mode, "container:") || has_prefix(mode, "ns:");
    if (!joins || e->o->allow_privileged || request_joins_sibling(e, mode) ||
        (!strstr(mode, "/../") && glob_matches_any(&e->o->allowed_modes.network, mode)))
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
        r = put_names(e);
    if (r < 0)
        return r;
    request_put_strs(e->w, "StaticIps", &c->podman.static_ips);
    request_put_str(e->w, "RootlessNetworkMode", c->podman.rootless_network);
    jw_key(e->w, "PortBindings");
    jw_obj_begin(e->w);
    r = for_ports(e, put_binding);
    jw_obj_end(e->w);
    return r;
}
