// SPDX-License-Identifier: Apache-2.0
#include "client/check/reach.h"

#include <arpa/inet.h>
#include <errno.h>

#include "drivers/table.h"
#include "helper/cni_dir.h"
#include "drivers/traits.h"

/* ---- the reach of an allocation ---- */

/* A container that leaves its group's network for the host's counts for its own checks only. */
static bool shares_host_network(const struct task_group *g, const struct task *task)
{
    if (task)
        return network_is_host(g, task);
    OBJS_FOR (const struct task, t, g->tasks)
        if (streq(network_mode_of(g), "host") && network_is_host(g, t))
            return true;
    return false;
}

static bool has_routes(const struct task_group *g, const struct task *task)
{
    if (task)
        return driver_task_network(g, task) != DRIVER_NETWORK_NONE;
    OBJS_FOR (const struct task, t, g->tasks)
        if (driver_task_network(g, t) != DRIVER_NETWORK_NONE)
            return true;
    return false;
}

static bool cni_maps_ports(const struct client_config *cf, const char *name)
{
    cleanup_json json_t *list = NULL;
    return !isempty(cf->settings->cni_config_dir) &&
           cni_dir_find(cf->settings->cni_config_dir, name, &list, NULL) == 0 &&
           cni_list_maps_ports(list);
}

/* A port that is allocated but not mapped leads to whatever listens on the host. */
static int find_mapped_ports(struct arena *a, const struct alloc_context *ac, struct objs *ret)
{
    const struct allocated_resources *res = ac->alloc->resources;
    const char *mode = network_mode_of(ac->group);
    if (streq(mode, "host")) /* The container engine publishes them. */
        return network_host_ports(a, ac->alloc, ret);
    bool mapped = has_prefix(mode, "cni/") ? cni_maps_ports(&ac->env->config, mode + strlen("cni/"))
                                           : streq(mode, "bridge");
    if (mapped && res && res->shared)
        *ret = res->shared->ports;
    return 0;
}

static int copy_ports(struct arena *a, const struct alloc_context *ac, struct check_reach *r)
{
    const struct client_config *cf = &ac->env->config;
    bool by_engine = streq(network_mode_of(ac->group), "host");
    struct objs ports = {0};
    if (find_mapped_ports(a, ac, &ports) < 0)
        return -ENOMEM;
    OBJS_FOR (const struct port_mapping, m, ports) {
        /* The packet filter cannot map a port of ::1. */
        if (network_agent_port_setting(cf, m->value) || (!by_engine && streq(m->host_ip, "::1")))
            continue;
        const struct port_mapping own = {.host_ip = arena_strdup(a, nonull(m->host_ip)),
                                         .value = m->value};
        struct port_mapping *copy = own.host_ip ? arena_memdup(a, &own, sizeof(own)) : NULL;
        if (!copy || objs_add(a, &r->ports, copy) < 0)
            return -ENOMEM;
        r->on_all_addresses = !by_engine && !network_mapped_address(cf, m);
    }
    return 0;
}

const struct check_reach *check_reach_of(struct arena *a, const struct alloc_context *ac,
                                         const struct task *task)
{
    static const struct check_reach any = {.scope = CHECK_SCOPE_ANY};
    const char *mode = network_mode_of(ac->group);
    if (ac->env->config.settings->unrestricted_checks || shares_host_network(ac->group, task))
        return &any;
    struct check_reach *r = arena_new_of(a, struct check_reach);
    if (!r)
        return NULL;
    if (streq(mode, "host") && !has_routes(ac->group, task)) {
        r->scope = CHECK_SCOPE_OWN;
        return r;
    }
    /* The agent cannot tell where the routes of a CNI network lead. */
    r->scope = streq(mode, "host") || streq(mode, "bridge") ? CHECK_SCOPE_ROUTED : CHECK_SCOPE_OWN;
    if (ac->network && (!(r->addresses[0] = arena_strdup(a, ac->network->address)) ||
                        !(r->addresses[1] = arena_strdup(a, ac->network->address6))))
        return NULL;
    return copy_ports(a, ac, r) < 0 ? NULL : r;
}

const struct check_reach *check_reach_copy(struct arena *a, const struct check_reach *r)
{
    struct check_reach *copy = arena_memdup(a, r, sizeof(*r));
    if (!copy)
        return NULL;
    copy->ports = (struct objs){0};
    for (size_t i = 0; i < ARRAY_LEN(r->addresses); i++)
        if (!(copy->addresses[i] = arena_strdup(a, nonull(r->addresses[i]))))
            return NULL;
    OBJS_FOR (const struct port_mapping, m, r->ports) {
        const struct port_mapping needed = {.host_ip = arena_strdup(a, nonull(m->host_ip)),
                                            .value = m->value};
        void *port = needed.host_ip ? arena_memdup(a, &needed, sizeof(needed)) : NULL;
        if (!port || objs_add(a, &copy->ports, port) < 0)
            return NULL;
    }
    return copy;
}

/* ---- destinations ---- */

/* All addresses are compared as IPv6, so that ::ffff:127.0.0.1 is judged as 127.0.0.1 is. */
static struct in6_addr map_ipv4(struct in_addr ip)
{
    return (struct in6_addr){.s6_addr32 = {0, 0, htonl(0xffff), ip.s_addr}};
}

static bool parse_address(const char *text, struct in6_addr *ret)
{
    struct in_addr ipv4;
    if (inet_pton(AF_INET, nonull(text), &ipv4) != 1)
        return inet_pton(AF_INET6, nonull(text), ret) == 1;
    *ret = map_ipv4(ipv4);
    return true;
}

static bool address_equals(const char *text, const struct in6_addr *ip)
{
    struct in6_addr parsed;
    return parse_address(text, &parsed) && IN6_ARE_ADDR_EQUAL(&parsed, ip);
}

static bool is_ipv4_loopback(const struct in6_addr *ip)
{
    return IN6_IS_ADDR_V4MAPPED(ip) && ip->s6_addr[12] == IN_LOOPBACKNET;
}

/* A connection to the unspecified address goes to the loopback interface. */
static bool is_routed(const struct in6_addr *ip)
{
    const uint8_t *ipv4 = &ip->s6_addr[12];
    if (IN6_IS_ADDR_V4MAPPED(ip))
        return !is_ipv4_loopback(ip) && ipv4[0] != 0 && !(ipv4[0] == 169 && ipv4[1] == 254);
    return !IN6_IS_ADDR_UNSPECIFIED(ip) && !IN6_IS_ADDR_LOOPBACK(ip) && !IN6_IS_ADDR_LINKLOCAL(ip);
}

static bool allows_address(const struct check_reach *r, const struct in6_addr *ip, int64_t port)
{
    if (r->scope == CHECK_SCOPE_ROUTED && is_routed(ip))
        return true;
    OBJS_FOR (const struct port_mapping, m, r->ports)
        if (m->value == port &&
            (address_equals(m->host_ip, ip) || (r->on_all_addresses && is_ipv4_loopback(ip))))
            return true;
    return address_equals(r->addresses[0], ip) || address_equals(r->addresses[1], ip);
}

bool check_reach_allows(const struct check_reach *r, const struct sockaddr *to)
{
    const struct sockaddr_in *ipv4 = (const void *)to;
    const struct sockaddr_in6 *ipv6 = (const void *)to;
    if (r->scope == CHECK_SCOPE_ANY)
        return true;
    if (to->sa_family == AF_INET6)
        return allows_address(r, &ipv6->sin6_addr, ntohs(ipv6->sin6_port));
    const struct in6_addr ip = map_ipv4(ipv4->sin_addr);
    return to->sa_family == AF_INET && allows_address(r, &ip, ntohs(ipv4->sin_port));
}

bool check_reach_allows_text(const struct check_reach *r, const char *address, int64_t port)
{
    struct in6_addr ip;
    return r->scope == CHECK_SCOPE_ANY ||
           (parse_address(address, &ip) && allows_address(r, &ip, port));
}
