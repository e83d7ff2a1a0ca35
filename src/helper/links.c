// SPDX-License-Identifier: Apache-2.0
#include "helper/links.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/if_addr.h>
#include <linux/if_link.h>
#include <net/if.h>
#include <netlink/route/addr.h>
#include <netlink/route/link.h>
#include <netlink/route/link/veth.h>
#include <netlink/route/route.h>

/* Converts a libnl error code to a negative errno and sets `err`. */
static int libnl_error(struct err *err, int code, const char *what, const char *which)
{
    static const struct {
        int nl, r;
    } known[] = {{NLE_EXIST, -EEXIST}, {NLE_NODEV, -ENODEV},        {NLE_OBJ_NOTFOUND, -ENODEV},
                 {NLE_NOMEM, -ENOMEM}, {NLE_PERM, -EPERM},          {NLE_NOACCESS, -EPERM},
                 {NLE_BUSY, -EBUSY},   {NLE_OPNOTSUPP, -EOPNOTSUPP}};
    int r = -EIO;
    for (size_t i = 0; i < ARRAY_LEN(known); i++)
        if (abs(code) == known[i].nl)
            r = known[i].r;
    return err_set(err, r, "%s %s: %s", what, which, nl_geterror(code));
}

static int set_flags(struct nl_sock *s, int index, unsigned flags)
{
    struct rtnl_link *it = rtnl_link_alloc(), *change = rtnl_link_alloc();
    int r = it && change ? 0 : -NLE_NOMEM;
    if (r == 0) {
        rtnl_link_set_ifindex(it, index);
        rtnl_link_set_flags(change, flags);
        r = rtnl_link_change(s, it, change, 0);
    }
    rtnl_link_put(it);
    rtnl_link_put(change);
    return r;
}

static int set_up(struct nl_sock *s, int index)
{
    return set_flags(s, index, IFF_UP);
}

/* ---- addresses and routes ---- */

/* Skips duplicate address detection, which would delay tasks. The unique interface names already
 * rule out duplicates. */
static int add_address(struct nl_sock *s, int index, const char *ip, unsigned bits)
{
    struct nl_addr *local = NULL;
    struct rtnl_addr *a = rtnl_addr_alloc();
    int r = a ? nl_addr_parse(ip, AF_UNSPEC, &local) : -NLE_NOMEM;
    if (r == 0) {
        nl_addr_set_prefixlen(local, (int)bits);
        rtnl_addr_set_ifindex(a, index);
        r = rtnl_addr_set_local(a, local);
        if (nl_addr_get_family(local) == AF_INET6)
            rtnl_addr_set_flags(a, IFA_F_NODAD);
    }
    if (r == 0)
        r = rtnl_addr_add(s, a, 0);
    nl_addr_put(local);
    rtnl_addr_put(a);
    return r == -NLE_EXIST ? 0 : r;
}

static int add_default_route(struct nl_sock *s, int index, const char *gateway)
{
    struct nl_addr *via = NULL, *all = NULL;
    struct rtnl_route *route = rtnl_route_alloc();
    struct rtnl_nexthop *hop = rtnl_route_nh_alloc();
    int r = route && hop ? nl_addr_parse(gateway, AF_UNSPEC, &via) : -NLE_NOMEM;
    if (r == 0)
        r = nl_addr_parse("default", nl_addr_get_family(via), &all);
    if (r == 0)
        r = rtnl_route_set_dst(route, all);
    if (r == 0) {
        rtnl_route_nh_set_ifindex(hop, index);
        rtnl_route_nh_set_gateway(hop, via);
        rtnl_route_add_nexthop(route, hop);
        hop = NULL;
        r = rtnl_route_add(s, route, NLM_F_REPLACE);
    }
    if (hop)
        rtnl_route_nh_free(hop);
    nl_addr_put(via);
    nl_addr_put(all);
    rtnl_route_put(route);
    return r;
}

/* The kernel adds this route together with the address, but not again once it has been deleted. */
static void restore_subnet_route(struct nl_sock *s, int index, int family, const void *base,
                                 unsigned bits)
{
    enum { KERNEL_METRIC6 = 256 };
    struct nl_addr *subnet = nl_addr_build(family, base, family == AF_INET ? 4 : 16);
    struct rtnl_route *route = rtnl_route_alloc();
    struct rtnl_nexthop *hop = subnet && route ? rtnl_route_nh_alloc() : NULL;
    if (hop) {
        nl_addr_set_prefixlen(subnet, (int)bits);
        rtnl_route_nh_set_ifindex(hop, index);
        rtnl_route_add_nexthop(route, hop);
        rtnl_route_set_protocol(route, RTPROT_KERNEL);
        rtnl_route_set_priority(route, family == AF_INET ? 0 : KERNEL_METRIC6);
        if (rtnl_route_set_dst(route, subnet) == 0)
            (void)rtnl_route_add(s, route, NLM_F_EXCL);
    }
    nl_addr_put(subnet);
    rtnl_route_put(route);
}

/* ---- the bridge ---- */

/* Derives a MAC address from an IP address in host byte order. Neighbors' ARP caches thus stay
 * valid when another allocation gets the address or the bridge is recreated. */
static struct nl_addr *mac_of(uint32_t ip)
{
    uint8_t mac[] = {0x02, 0x6e, ip >> 24 & 0xff, ip >> 16 & 0xff, ip >> 8 & 0xff, ip & 0xff};
    return nl_addr_build(AF_LLC, mac, sizeof(mac));
}

static int create_bridge(struct nl_sock *s, const char *name, const struct subnet *subnet)
{
    struct rtnl_link *l = rtnl_link_alloc();
    struct nl_addr *address = mac_of(subnet->base + 1);
    int r = l && address ? rtnl_link_set_type(l, "bridge") : -NLE_NOMEM;
    if (r == 0) {
        rtnl_link_set_name(l, name);
        rtnl_link_set_addr(l, address);
        rtnl_link_set_flags(l, IFF_UP);
        r = rtnl_link_add(s, l, NLM_F_CREATE | NLM_F_EXCL);
    }
    nl_addr_put(address);
    rtnl_link_put(l);
    return r;
}

static int find_bridge(struct nl_sock *s, const char *name, int *ret_index, struct err *err)
{
    struct rtnl_link *l = NULL;
    int r = rtnl_link_get_kernel(s, 0, name, &l);
    if (r < 0)
        return libnl_error(err, r, "bridge", name);
    bool ours = streq(rtnl_link_get_type(l), "bridge");
    *ret_index = rtnl_link_get_ifindex(l);
    rtnl_link_put(l);
    return ours ? 0 : err_set(err, -EEXIST, "interface %s is there and is no bridge", name);
}

static int index_of(struct nl_sock *s, const char *name)
{
    struct rtnl_link *l = NULL;
    int r = rtnl_link_get_kernel(s, 0, name, &l);
    if (r == 0)
        r = rtnl_link_get_ifindex(l);
    rtnl_link_put(l);
    return r;
}

/* Returns the name of one end of the bridge's placeholder port. A bridge without ports has no
 * carrier, and systemd-resolved sends no queries through such an interface. */
static struct link_name placeholder_name(int bridge, char end)
{
    struct link_name n;
    snprintf(n.z, sizeof(n.z), "nm%c%d", end, bridge);
    return n;
}

/* The placeholder's other end must not answer ARP for the host's addresses, because the rules drop
 * its packets. */
static int add_placeholder_port(struct nl_sock *host, int bridge)
{
    struct link_name port = placeholder_name(bridge, 'p'), other = placeholder_name(bridge, 'q');
    int index = index_of(host, other.z);
    if (index > 0) {
        (void)veth_attach(host, bridge, port.z, NULL);
        return set_flags(host, index, IFF_UP | IFF_NOARP);
    }
    struct rtnl_link *l = rtnl_link_veth_alloc();
    struct rtnl_link *peer = l ? rtnl_link_veth_get_peer(l) : NULL;
    int r = peer ? 0 : -NLE_NOMEM;
    if (r == 0) {
        rtnl_link_set_name(l, port.z);
        rtnl_link_set_master(l, bridge);
        rtnl_link_set_flags(l, IFF_UP);
        rtnl_link_set_name(peer, other.z);
        r = rtnl_link_add(host, l, NLM_F_CREATE | NLM_F_EXCL);
    }
    rtnl_link_put(peer);
    if (l)
        rtnl_link_veth_release(l);
    index = r < 0 ? r : index_of(host, other.z);
    return index < 0 ? index : set_flags(host, index, IFF_UP | IFF_NOARP);
}

int links_ensure_bridge(struct nl_sock *host, const char *name, const struct subnet *s,
                        int *ret_index, bool *ret_made, struct err *err)
{
    struct address at;
    int r = find_bridge(host, name, ret_index, err);
    *ret_made = r == -ENODEV;
    if (*ret_made) {
        r = create_bridge(host, name, s);
        if (r < 0)
            return libnl_error(err, r, "making bridge", name);
        r = find_bridge(host, name, ret_index, err);
    }
    if (r < 0)
        return r;
    subnet_gateway(s, &at);
    r = add_address(host, *ret_index, at.ip, s->bits);
    if (r == 0 && s->bits6)
        r = add_address(host, *ret_index, at.ip6, s->bits6);
    if (r == 0)
        r = set_up(host, *ret_index);
    if (r == 0)
        r = add_placeholder_port(host, *ret_index);
    const uint32_t base = htonl(s->base);
    if (r == 0 && s->bits < 32)
        restore_subnet_route(host, *ret_index, AF_INET, &base, s->bits);
    if (r == 0 && s->bits6)
        restore_subnet_route(host, *ret_index, AF_INET6, &s->base6, s->bits6);
    return r < 0 ? libnl_error(err, r, "setting up bridge", name) : 0;
}

/* ---- veth pairs ---- */

/* Enables hairpin mode, so that an allocation can reach itself through its mapped port even if
 * br_netfilter passes bridged packets to the firewall. */
static int enable_hairpin(struct nl_sock *s, int index)
{
    struct ifinfomsg i = {.ifi_family = AF_BRIDGE, .ifi_index = index};
    struct nl_msg *m = nlmsg_alloc_simple(RTM_SETLINK, NLM_F_REQUEST | NLM_F_ACK);
    if (!m)
        return -NLE_NOMEM;
    int r = nlmsg_append(m, &i, sizeof(i), NLMSG_ALIGNTO);
    struct nlattr *port = r < 0 ? NULL : nla_nest_start(m, IFLA_PROTINFO | NLA_F_NESTED);
    r = port ? nla_put_u8(m, IFLA_BRPORT_MODE, 1) : -NLE_NOMEM;
    if (r < 0) {
        nlmsg_free(m);
        return r;
    }
    nla_nest_end(m, port);
    return nl_send_sync(s, m);
}

int veth_create(struct nl_sock *host, int bridge, int ns, const char *name, struct err *err)
{
    struct rtnl_link *l = rtnl_link_veth_alloc();
    struct rtnl_link *peer = l ? rtnl_link_veth_get_peer(l) : NULL;
    char ip[INET_ADDRSTRLEN] = "0.0.0.0";
    (void)link_name_address(name, ip);
    struct nl_addr *mac = mac_of(ntohl(inet_addr(ip)));
    int r = peer && mac ? 0 : -NLE_NOMEM;
    if (r == 0) {
        rtnl_link_set_addr(peer, mac);
        rtnl_link_set_name(l, name);
        rtnl_link_set_master(l, bridge);
        rtnl_link_set_flags(l, IFF_UP);
        rtnl_link_set_name(peer, ALLOC_IFNAME);
        rtnl_link_set_ns_fd(peer, ns);
        r = rtnl_link_add(host, l, NLM_F_CREATE | NLM_F_EXCL);
    }
    nl_addr_put(mac);
    rtnl_link_put(peer);
    if (l)
        rtnl_link_veth_release(l);
    int index = r < 0 ? r : index_of(host, name);
    r = index < 0 ? index : enable_hairpin(host, index);
    return r < 0 ? libnl_error(err, r, "making link", name) : 0;
}

int veth_attach(struct nl_sock *host, int bridge, const char *name, struct err *err)
{
    struct rtnl_link *l = NULL, *change = rtnl_link_alloc();
    int r = change ? rtnl_link_get_kernel(host, 0, name, &l) : -NLE_NOMEM;
    if (r == 0 && (rtnl_link_get_master(l) != bridge || !(rtnl_link_get_flags(l) & IFF_UP))) {
        rtnl_link_set_master(change, bridge);
        rtnl_link_set_flags(change, IFF_UP);
        r = rtnl_link_change(host, l, change, 0);
        if (r == 0)
            r = enable_hairpin(host, rtnl_link_get_ifindex(l));
    }
    rtnl_link_put(l);
    rtnl_link_put(change);
    return r < 0 ? libnl_error(err, r, "link", name) : 0;
}

int links_configure_netns(struct nl_sock *in, const struct subnet *s, const struct address *at,
                          struct err *err)
{
    struct address gateway;
    int r = set_up(in, 1); /* The loopback always has index 1. */
    if (r < 0 || !at)
        return r < 0 ? libnl_error(err, r, "interface", "lo") : 0;
    subnet_gateway(s, &gateway);
    int index = r = index_of(in, ALLOC_IFNAME);
    if (r > 0)
        r = add_address(in, index, at->ip, s->bits);
    if (r == 0 && s->bits6)
        r = add_address(in, index, at->ip6, s->bits6);
    if (r == 0)
        r = set_up(in, index);
    if (r == 0)
        r = add_default_route(in, index, gateway.ip);
    if (r == 0 && s->bits6)
        r = add_default_route(in, index, gateway.ip6);
    return r < 0 ? libnl_error(err, r, "interface of the allocation with address", at->ip) : 0;
}

bool veth_find_address(struct nl_sock *host, struct nl_sock *in, char ret_ip[INET_ADDRSTRLEN])
{
    struct rtnl_link *inner = NULL, *outer = NULL;
    bool found = rtnl_link_get_kernel(in, 0, ALLOC_IFNAME, &inner) == 0 &&
                 rtnl_link_get_kernel(host, rtnl_link_get_link(inner), NULL, &outer) == 0 &&
                 link_name_address(rtnl_link_get_name(outer), ret_ip);
    rtnl_link_put(inner);
    rtnl_link_put(outer);
    return found;
}

static int remove_link(struct nl_sock *s, const char *name, struct err *err)
{
    struct rtnl_link *l = NULL;
    int r = rtnl_link_get_kernel(s, 0, name, &l);
    if (r == 0)
        r = rtnl_link_delete(s, l);
    rtnl_link_put(l);
    return r == 0 || r == -NLE_NODEV || r == -NLE_OBJ_NOTFOUND
               ? 0
               : libnl_error(err, r, "removing link", name);
}

int veth_remove(struct nl_sock *in, struct err *err)
{
    return remove_link(in, ALLOC_IFNAME, err);
}

int links_remove_bridge(struct nl_sock *host, const char *name, struct err *err)
{
    int index, r = find_bridge(host, name, &index, err);
    if (r < 0)
        return r == -ENODEV ? 0 : r;
    r = remove_link(host, placeholder_name(index, 'p').z, err); /* the other end goes with it */
    return r < 0 ? r : remove_link(host, name, err);
}

void links_remove_orphans(struct nl_sock *host)
{
    struct nl_cache *all = NULL;
    if (rtnl_link_alloc_cache(host, AF_UNSPEC, &all) < 0)
        return;
    for (struct nl_object *o = nl_cache_get_first(all); o; o = nl_cache_get_next(o)) {
        struct rtnl_link *l = (struct rtnl_link *)o;
        const char *name = rtnl_link_get_name(l);
        int64_t bridge;
        if (has_prefix(name, "nmp") && parse_i64(str_of(name + strlen("nmp")), &bridge) == 0 &&
            rtnl_link_is_veth(l) && !rtnl_link_get_master(l))
            (void)rtnl_link_delete(host, l);
    }
    nl_cache_free(all);
}

bool veth_any_detached(struct nl_sock *host)
{
    char ip[INET_ADDRSTRLEN];
    struct nl_cache *all = NULL;
    bool found = false;
    if (rtnl_link_alloc_cache(host, AF_UNSPEC, &all) < 0)
        return true;
    for (struct nl_object *o = nl_cache_get_first(all); o; o = nl_cache_get_next(o)) {
        struct rtnl_link *l = (struct rtnl_link *)o;
        found |= link_name_address(rtnl_link_get_name(l), ip) &&
                 !(rtnl_link_get_master(l) && (rtnl_link_get_flags(l) & IFF_UP));
    }
    nl_cache_free(all);
    return found;
}

int veth_foreach(struct nl_sock *host, void (*cb)(void *ctx, const char *ip), void *ctx)
{
    char ip[INET_ADDRSTRLEN];
    struct nl_cache *all = NULL;
    if (rtnl_link_alloc_cache(host, AF_UNSPEC, &all) < 0)
        return -EIO;
    for (struct nl_object *o = nl_cache_get_first(all); o; o = nl_cache_get_next(o))
        if (link_name_address(rtnl_link_get_name((struct rtnl_link *)o), ip))
            cb(ctx, ip);
    nl_cache_free(all);
    return 0;
}
