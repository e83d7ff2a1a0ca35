// SPDX-License-Identifier: Apache-2.0
#include "helper/routes.h"

#include <arpa/inet.h>
#include <errno.h>
#include <net/if.h>
#include <netlink/msg.h>
#include <netlink/route/route.h>
#include <netlink/route/rtnl.h>

/* Shorter prefixes stand for a default route, as the two halves of a VPN's do. */
enum { SHORTEST_PREFIX = 8, SHORTEST_PREFIX6 = 16 };

struct search {
    struct nl_addr *subnet;
    const char *setting;
    int bridge;
    bool has_own_route;
    int result;
    struct err *err;
};

static void report_overlap(struct search *s, struct rtnl_route *route)
{
    const struct nl_addr *to = rtnl_route_get_dst(route);
    struct rtnl_nexthop *hop = rtnl_route_nexthop_n(route, 0);
    char theirs[64], ours[64], interface[2 * IF_NAMESIZE] = "another interface";
    const bool is_same = nl_addr_get_prefixlen(to) == nl_addr_get_prefixlen(s->subnet);
    if (hop && s->bridge && rtnl_route_nh_get_ifindex(hop) == s->bridge) {
        s->has_own_route |= is_same;
        return;
    }
    if (s->result < 0)
        return;
    if (hop)
        (void)if_indextoname((unsigned)rtnl_route_nh_get_ifindex(hop), interface);
    s->result = is_same ? -EADDRINUSE : 1;
    err_set(s->err, -EADDRINUSE,
            "the bridge's subnet %s overlaps the host's route to %s by %s%s; %s in the agent's "
            "configuration chooses another subnet",
            nl_addr2str(s->subnet, ours, sizeof(ours)), nl_addr2str(to, theirs, sizeof(theirs)),
            interface, is_same ? "" : ", and addresses in both are reached on one side only",
            s->setting);
}

static int compare_route_cb(struct nl_msg *m, void *search)
{
    struct search *s = search;
    struct rtnl_route *route;
    if (rtnl_route_parse(nlmsg_hdr(m), &route) < 0)
        return NL_SKIP;
    const struct nl_addr *to = rtnl_route_get_dst(route);
    const unsigned shortest =
        nl_addr_get_family(s->subnet) == AF_INET ? SHORTEST_PREFIX : SHORTEST_PREFIX6;
    if (rtnl_route_get_type(route) == RTN_UNICAST && nl_addr_get_prefixlen(to) >= shortest &&
        nl_addr_cmp_prefix(to, s->subnet) == 0)
        report_overlap(s, route);
    rtnl_route_put(route);
    return NL_OK;
}

/* A router may have a million routes, so they are not collected in a cache. */
static void search_family(struct search *s, int family, const void *base, unsigned bits)
{
    struct nl_sock *socket = nl_socket_alloc();
    s->subnet = nl_addr_build(family, base, family == AF_INET ? 4 : 16);
    s->setting =
        family == AF_INET ? "client.bridge_network_subnet" : "client.bridge_network_subnet_ipv6";
    if (socket && s->subnet && nl_connect(socket, NETLINK_ROUTE) == 0 &&
        nl_rtgen_request(socket, RTM_GETROUTE, family, NLM_F_DUMP) >= 0) {
        nl_addr_set_prefixlen(s->subnet, (int)bits);
        nl_socket_modify_cb(socket, NL_CB_VALID, NL_CB_CUSTOM, compare_route_cb, s);
        (void)nl_recvmsgs_default(socket);
    }
    nl_addr_put(s->subnet);
    nl_socket_free(socket);
}

int routes_check(const struct subnet *subnet, int bridge, struct err *err)
{
    struct err found = {0};
    struct search s = {.bridge = bridge, .err = &found};
    const uint32_t base = htonl(subnet->base);
    search_family(&s, AF_INET, &base, subnet->bits);
    if (subnet->bits6)
        search_family(&s, AF_INET6, &subnet->base6, subnet->bits6);
    if (s.has_own_route || !s.result)
        return 0;
    *err = found;
    return s.result;
}
