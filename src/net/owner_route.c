// SPDX-License-Identifier: Apache-2.0
/* Uses the kernel's routes to decide whether an address belongs to this machine or to a container
 * on it. */
#include "net/owner_route.h"

#include <linux/if_link.h>
#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <netinet/in.h>
#include <string.h>

#include "base/str.h"
#include "net/netlink.h"

union response {
    struct nlmsghdr h;
    char buffer[NETLINK_RESPONSE_MAX];
};

struct address {
    uint8_t family, n;
    const void *p;
};

static struct address address_in(const struct sockaddr *sa)
{
    return sa->sa_family == AF_INET
               ? (struct address){AF_INET, 4,
                                  &((const struct sockaddr_in *)(const void *)sa)->sin_addr}
               : (struct address){AF_INET6, 16,
                                  &((const struct sockaddr_in6 *)(const void *)sa)->sin6_addr};
}

static int route_call(struct netlink_request *q, union response *ret)
{
    return netlink_call(NETLINK_ROUTE, q, ret->buffer);
}

/* Gets an interface's name and its kind, such as "veth" or "bridge". The kind stays "" for
 * hardware. */
static void get_link_kind(unsigned link, char ret[32], char ret_name[16])
{
    const struct ifinfomsg m = {.ifi_index = (int)link};
    union response a;
    struct netlink_request q;
    netlink_begin(&q, RTM_GETLINK, &m, sizeof(m));
    if (route_call(&q, &a) < 0)
        return;
    const struct nlattr *name = netlink_find(&a, sizeof(m), IFLA_IFNAME);
    const struct nlattr *info = netlink_find(&a, sizeof(m), IFLA_LINKINFO);
    const struct nlattr *kind = netlink_find_nested(info, IFLA_INFO_KIND);
    if (name)
        memccpy(ret_name, netlink_value(name), '\0', 15);
    if (kind)
        memccpy(ret, netlink_value(kind), '\0', 31);
}

/* Returns the index of the bridge port that leads to the address, or 0 if it is unknown. */
static unsigned find_port(unsigned bridge, struct address at)
{
    struct ndmsg m = {.ndm_family = at.family, .ndm_ifindex = (int)bridge};
    union response a;
    struct netlink_request q;
    char mac[6];
    netlink_begin(&q, RTM_GETNEIGH, &m, sizeof(m));
    netlink_add(&q, NDA_DST, at.p, at.n);
    const struct nlattr *found =
        route_call(&q, &a) < 0 ? NULL : netlink_find(&a, sizeof(m), NDA_LLADDR);
    if (!found || found->nla_len != NLA_HDRLEN + sizeof(mac))
        return 0;
    memcpy(mac, netlink_value(found), sizeof(mac));
    m = (struct ndmsg){.ndm_family = AF_BRIDGE};
    netlink_begin(&q, RTM_GETNEIGH, &m, sizeof(m));
    netlink_add(&q, NDA_MASTER, &bridge, sizeof(bridge));
    netlink_add(&q, NDA_LLADDR, mac, sizeof(mac));
    return route_call(&q, &a) < 0 ? 0 : (unsigned)((struct ndmsg *)NLMSG_DATA(&a.h))->ndm_ifindex;
}

static bool is_container(const char *kind)
{
    return streq(kind, "veth") || streq(kind, "netkit");
}

/* The host's end of a container's veth pair is either a bridge port or has a host route to the
 * container. A machine that is itself a container also reaches others through a veth, but with a
 * route to a whole network. */
enum owner_location owner_classify_route(const struct owner_route *r)
{
    if (r->own)
        return OWNER_LOCAL;
    if (r->gateway)
        return OWNER_REMOTE;
    return is_container(streq(r->link, "bridge") ? r->port
                        : r->host                ? r->link
                                                 : "")
               ? OWNER_CONTAINER
               : OWNER_REMOTE;
}

enum owner_location owner_locate_address(const struct sockaddr *theirs, char ret_link[16])
{
    const struct address at = address_in(theirs);
    const struct rtmsg m = {
        .rtm_family = at.family, .rtm_dst_len = (uint8_t)(at.n * 8), .rtm_flags = RTM_F_FIB_MATCH};
    char link[32] = "", port[32] = "", name[16];
    union response a;
    struct netlink_request q;
    unsigned out = 0, behind;
    netlink_begin(&q, RTM_GETROUTE, &m, sizeof(m));
    netlink_add(&q, RTA_DST, at.p, at.n);
    if (route_call(&q, &a) < 0)
        return OWNER_REMOTE;
    const struct rtmsg *found = NLMSG_DATA(&a.h);
    const struct nlattr *oif = netlink_find(&a, sizeof(m), RTA_OIF);
    struct owner_route r = {
        .own = found->rtm_type == RTN_LOCAL,
        .gateway = netlink_find(&a, sizeof(m), RTA_GATEWAY) ||
                   netlink_find(&a, sizeof(m), RTA_VIA) ||
                   netlink_find(&a, sizeof(m), RTA_MULTIPATH),
        .host = found->rtm_dst_len == at.n * 8,
        .link = link,
        .port = port,
    };
    if (oif)
        memcpy(&out, netlink_value(oif), sizeof(out));
    if (r.own || r.gateway || !out)
        return owner_classify_route(&r);
    get_link_kind(out, link, ret_link);
    if (streq(link, "bridge") && (behind = find_port(out, at)))
        get_link_kind(behind, port, name);
    return owner_classify_route(&r);
}
