// SPDX-License-Identifier: Apache-2.0
#include "fingerprint/links.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/if_addr.h>
#include <net/if.h>
#include <netlink/route/addr.h>
#include <netlink/route/link.h>
#include <netlink/route/route.h>
#include <stdio.h>

#include "model/json.h"

/* libnl's codes are its own. */
static int failed(struct err *err, int code, const char *what)
{
    return err_set(err, code == -NLE_NOMEM ? -ENOMEM : -EIO, "%s: %s", what, nl_geterror(code));
}

static int take_address(struct arena *a, struct rtnl_addr *from, struct link_address *ret)
{
    struct nl_addr *local = rtnl_addr_get_local(from);
    struct link_address x = {.family = rtnl_addr_get_family(from),
                             .prefix_length = (size_t)rtnl_addr_get_prefixlen(from)};
    char text[INET6_ADDRSTRLEN];
    if (!local || nl_addr_get_len(local) > sizeof(x.bytes) ||
        rtnl_addr_get_flags(from) &
            (IFA_F_TEMPORARY | IFA_F_TENTATIVE | IFA_F_DEPRECATED | IFA_F_DADFAILED))
        return 0;
    memcpy(x.bytes, nl_addr_get_binary_addr(local), nl_addr_get_len(local));
    if (!inet_ntop(x.family, x.bytes, text, sizeof(text)))
        return 0;
    x.text = arena_strdup(a, text);
    *ret = x;
    return x.text ? 1 : -ENOMEM;
}

static int take_addresses(struct arena *a, struct nl_cache *cache, int index, struct link *l)
{
    l->addresses = arena_array(a, struct link_address, (size_t)nl_cache_nitems(cache));
    if (!l->addresses)
        return -ENOMEM;
    for (struct nl_object *o = nl_cache_get_first(cache); o; o = nl_cache_get_next(o)) {
        struct rtnl_addr *x = (struct rtnl_addr *)o;
        int r = rtnl_addr_get_ifindex(x) == index
                    ? take_address(a, x, &l->addresses[l->n_addresses])
                    : 0;
        if (r < 0)
            return r;
        l->n_addresses += (size_t)r;
    }
    return 0;
}

static int take_link(struct arena *a, struct rtnl_link *from, struct nl_cache *addresses,
                     struct link *ret)
{
    char mac[64];
    struct nl_addr *hw = rtnl_link_get_addr(from);
    struct link l = {.name = arena_strdup(a, rtnl_link_get_name(from)),
                     .loopback = rtnl_link_get_flags(from) & IFF_LOOPBACK};
    if (hw && nl_addr_get_len(hw) > 0 && !nl_addr_iszero(hw))
        l.mac = arena_strdup(a, nl_addr2str(hw, mac, sizeof(mac)));
    *ret = l;
    return l.name ? take_addresses(a, addresses, rtnl_link_get_ifindex(from), ret) : -ENOMEM;
}

/* Asked as a packet would be: no table of a million routes has to be read. The address is one that
 * nobody has (RFC 5737, 3849). */
static int route_out(struct nl_sock *sock, const char *destination)
{
    struct nl_addr *to = NULL;
    struct rtnl_route *route = NULL;
    int index = 0;
    if (nl_addr_parse(destination, AF_UNSPEC, &to) == 0 && rtnl_route_lookup(sock, to, &route) == 0)
        if (rtnl_route_get_type(route) == RTN_UNICAST && rtnl_route_get_nnexthops(route) > 0)
            index = rtnl_route_nh_get_ifindex(rtnl_route_nexthop_n(route, 0));
    if (route)
        rtnl_route_put(route);
    nl_addr_put(to);
    return index;
}

static int take_all(struct arena *a, struct nl_sock *sock, struct nl_cache *links,
                    struct nl_cache *addresses, struct links *ret)
{
    struct links l = {.items = arena_array(a, struct link, (size_t)nl_cache_nitems(links))};
    int out = route_out(sock, "192.0.2.1");
    if (out == 0)
        out = route_out(sock, "2001:db8::1");
    if (!l.items)
        return -ENOMEM;
    for (struct nl_object *o = nl_cache_get_first(links); o; o = nl_cache_get_next(o)) {
        struct rtnl_link *x = (struct rtnl_link *)o;
        if (!(rtnl_link_get_flags(x) & IFF_UP))
            continue;
        int r = take_link(a, x, addresses, &l.items[l.n]);
        if (r < 0)
            return r;
        if (rtnl_link_get_ifindex(x) == out)
            l.default_name = l.items[l.n].name;
        l.n++;
    }
    *ret = l;
    return 0;
}

int links_read(struct arena *a, struct links *ret, struct err *err)
{
    struct nl_cache *links = NULL, *addresses = NULL;
    struct nl_sock *sock = nl_socket_alloc();
    int r = sock ? nl_connect(sock, NETLINK_ROUTE) : -NLE_NOMEM;
    if (r == 0)
        r = rtnl_link_alloc_cache(sock, AF_UNSPEC, &links);
    if (r == 0)
        r = rtnl_addr_alloc_cache(sock, &addresses);
    r = r < 0 ? failed(err, r, "cannot list interfaces") : take_all(a, sock, links, addresses, ret);
    nl_cache_free(links);
    nl_cache_free(addresses);
    nl_socket_free(sock);
    return r;
}

static bool is_link_local_only(const struct link *l)
{
    for (size_t i = 0; i < l->n_addresses; i++)
        if (!cidr_list_contains("fe80::/10", &l->addresses[i]))
            return false;
    return true;
}

void links_write_addresses(const struct links *links, struct buf *out)
{
    struct json_writer w = json_writer(out, 0);
    jw_arr_begin(&w);
    for (size_t i = 0; i < links->n; i++) {
        const struct link *l = &links->items[i];
        const size_t n = is_link_local_only(l) ? 0 : l->n_addresses;
        for (size_t k = 0; k < n; k++) {
            char cidr[INET6_ADDRSTRLEN + 8];
            snprintf(cidr, sizeof(cidr), "%s/%zu", l->addresses[k].text,
                     l->addresses[k].prefix_length);
            jw_obj_begin(&w);
            jw_key(&w, "Interface");
            jw_str(&w, l->name);
            jw_key(&w, "CIDR");
            jw_str(&w, cidr);
            jw_key(&w, "Default");
            jw_bool(&w, streq(l->name, links->default_name));
            jw_obj_end(&w);
        }
    }
    jw_arr_end(&w);
}
