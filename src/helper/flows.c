// SPDX-License-Identifier: Apache-2.0
#include "helper/flows.h"

#include <arpa/inet.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <netlink/attr.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>

#include "base/log.h"

enum { FILTER_BY_PROTOCOL = 1 << 3 }; /* The kernel's CTA_FILTER_F_CTA_PROTO_NUM is in no header. */

/* An IPv4 address takes the first four bytes, and the rest is zero. */
struct tuple {
    struct in6_addr source, destination;
    uint16_t destination_port;
    uint8_t protocol;
};

struct purge {
    struct nl_sock *lister, *remover;
    uint8_t family;
    struct in6_addr address;
    bool has_port[UINT16_MAX + 1];
};

static struct nlattr *child(const struct nlattr *parent, int type)
{
    return parent ? nla_find(nla_data(parent), nla_len(parent), type) : NULL;
}

static struct tuple read_tuple(const struct nlattr *from, bool is_v4)
{
    const struct nlattr *ip = child(from, CTA_TUPLE_IP), *protocol = child(from, CTA_TUPLE_PROTO);
    struct tuple t = {0};
    nla_memcpy(&t.source, child(ip, is_v4 ? CTA_IP_V4_SRC : CTA_IP_V6_SRC), sizeof(t.source));
    nla_memcpy(&t.destination, child(ip, is_v4 ? CTA_IP_V4_DST : CTA_IP_V6_DST),
               sizeof(t.destination));
    nla_memcpy(&t.destination_port, child(protocol, CTA_PROTO_DST_PORT),
               sizeof(t.destination_port));
    nla_memcpy(&t.protocol, child(protocol, CTA_PROTO_NUM), sizeof(t.protocol));
    t.destination_port = ntohs(t.destination_port);
    return t;
}

/* Only an address of the host can be bound. */
static bool is_local(int family, const struct in6_addr *address)
{
    const struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_addr = {address->s6_addr32[0]}};
    const struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_addr = *address};
    cleanup_fd int s = socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    return s >= 0 && (family == AF_INET ? bind(s, (const struct sockaddr *)&v4, sizeof(v4))
                                        : bind(s, (const struct sockaddr *)&v6, sizeof(v6))) == 0;
}

/* The address sends in one direction, and packets of the other direction are translated to it. */
static bool is_translated_to(const struct in6_addr *address, const struct tuple *one,
                             const struct tuple *other)
{
    return IN6_ARE_ADDR_EQUAL(&one->source, address) &&
           !IN6_ARE_ADDR_EQUAL(&other->destination, address);
}

static bool is_outdated(const struct purge *p, struct tuple original, struct tuple reply)
{
    return original.protocol == IPPROTO_UDP &&
           (is_translated_to(&p->address, &original, &reply) ||
            is_translated_to(&p->address, &reply, &original) ||
            (p->has_port[original.destination_port] && is_local(p->family, &original.destination)));
}

static int remove_outdated_cb(struct nl_msg *m, void *user)
{
    const struct purge *p = user;
    struct nlmsghdr *h = nlmsg_hdr(m);
    const struct nlattr *original = nlmsg_find_attr(h, sizeof(struct nfgenmsg), CTA_TUPLE_ORIG),
                        *reply = nlmsg_find_attr(h, sizeof(struct nfgenmsg), CTA_TUPLE_REPLY);
    const bool is_v4 = p->family == AF_INET;
    if (is_outdated(p, read_tuple(original, is_v4), read_tuple(reply, is_v4)) &&
        nl_send_simple(p->remover, NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_DELETE, 0,
                       nlmsg_data(h), (size_t)nlmsg_datalen(h)) >= 0)
        (void)nl_wait_for_ack(p->remover); /* The flow may have expired meanwhile. */
    return NL_OK;
}

/* A kernel before 5.8 ignores this, and lists the flows of all protocols. */
static bool put_udp_filter(struct nl_msg *m)
{
    struct nlattr *tuple = nla_nest_start(m, CTA_TUPLE_ORIG);
    struct nlattr *protocol = nla_nest_start(m, CTA_TUPLE_PROTO);
    if (!tuple || !protocol || nla_put_u8(m, CTA_PROTO_NUM, IPPROTO_UDP) < 0 ||
        nla_nest_end(m, protocol) < 0 || nla_nest_end(m, tuple) < 0)
        return false;
    struct nlattr *filter = nla_nest_start(m, CTA_FILTER | NLA_F_NESTED);
    return filter && nla_put_u32(m, CTA_FILTER_ORIG_FLAGS, FILTER_BY_PROTOCOL) == 0 &&
           nla_nest_end(m, filter) == 0;
}

/* Returns 0 or an error of libnl. */
static int purge_family(struct purge *p, uint8_t family, const char *address)
{
    struct nfgenmsg g = {.nfgen_family = family, .version = NFNETLINK_V0};
    p->family = family;
    p->address = in6addr_any;
    if (inet_pton(family, nonull(address), &p->address) != 1)
        return 0;
    struct nl_msg *m =
        nlmsg_alloc_simple(NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_GET, NLM_F_DUMP);
    const int r = m && nlmsg_append(m, &g, sizeof(g), NLMSG_ALIGNTO) == 0 && put_udp_filter(m)
                      ? nl_send_auto(p->lister, m)
                      : -NLE_NOMEM;
    nlmsg_free(m);
    nl_socket_modify_cb(p->lister, NL_CB_VALID, NL_CB_CUSTOM, remove_outdated_cb, p);
    return r < 0 ? r : nl_recvmsgs_default(p->lister);
}

void flows_forget(const char *address, const char *address6, const struct objs *ports)
{
    struct purge p = {.lister = nl_socket_alloc(), .remover = nl_socket_alloc()};
    OBJS_FOR (const struct helper_port, port, *ports)
        p.has_port[(uint16_t)port->host] = true;
    int r = p.lister && p.remover ? nl_connect(p.lister, NETLINK_NETFILTER) : -NLE_NOMEM;
    if (r == 0)
        r = nl_connect(p.remover, NETLINK_NETFILTER);
    if (r == 0)
        r = purge_family(&p, AF_INET, address);
    if (r == 0)
        r = purge_family(&p, AF_INET6, address6);
    if (r < 0)
        log_warn("helper", "cannot remove the UDP flows of %s: %s", nonull(address),
                 nl_geterror(r));
    nl_socket_free(p.lister);
    nl_socket_free(p.remover);
}
