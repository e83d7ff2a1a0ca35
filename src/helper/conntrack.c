// SPDX-License-Identifier: Apache-2.0
#include "helper/conntrack.h"

#include <arpa/inet.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <netlink/attr.h>
#include <netlink/msg.h>
#include <netlink/netfilter/ct.h>
#include <netlink/netfilter/nfnl.h>

#include "base/hash.h"
#include "base/log.h"

enum { FILTER_BY_PROTOCOL = 1 << 3 }; /* The kernel's CTA_FILTER_F_CTA_PROTO_NUM is in no header. */
enum direction { ORIGINAL, REPLY };

struct purge {
    struct nl_sock *lister, *remover;
    bool only_untranslated;
    struct map addresses; /* Its keys are the allocations' addresses as text. */
    bool has_family[2];   /* These are IPv4 and IPv6. */
    bool has_port[UINT16_MAX + 1];
};

/* Only an address of the host can be bound. */
static bool is_local(const struct nl_addr *address)
{
    struct sockaddr_storage at = {0};
    socklen_t size = sizeof(at);
    cleanup_fd int s = socket(nl_addr_get_family(address), SOCK_DGRAM | SOCK_CLOEXEC, 0);
    return s >= 0 && nl_addr_fill_sockaddr(address, (struct sockaddr *)&at, &size) == 0 &&
           bind(s, (const struct sockaddr *)&at, size) == 0;
}

static bool is_sent_by_allocation(const struct purge *p, const struct nfnl_ct *ct, int direction)
{
    char text[INET6_ADDRSTRLEN];
    const struct nl_addr *source = nfnl_ct_get_src(ct, direction);
    return inet_ntop(nl_addr_get_family(source), nl_addr_get_binary_addr(source), text,
                     sizeof(text)) &&
           map_get(&p->addresses, str_of(text));
}

/* Returns whether NAT rewrites the source address in this direction. */
static bool is_source_translated(const struct nfnl_ct *ct, int direction)
{
    return nl_addr_cmp(nfnl_ct_get_src(ct, direction), nfnl_ct_get_dst(ct, !direction)) != 0;
}

static bool is_outdated(const struct purge *p, const struct nfnl_ct *ct)
{
    for (int direction = ORIGINAL; direction <= REPLY; direction++)
        if (!nfnl_ct_get_src(ct, direction) || !nfnl_ct_get_dst(ct, direction))
            return false;
    const bool is_translated =
        is_source_translated(ct, ORIGINAL) || is_source_translated(ct, REPLY);
    if (nfnl_ct_get_proto(ct) != IPPROTO_UDP || (p->only_untranslated && is_translated))
        return false;
    for (int direction = ORIGINAL; direction <= REPLY; direction++)
        if ((p->only_untranslated ? direction == ORIGINAL : is_source_translated(ct, direction)) &&
            is_sent_by_allocation(p, ct, direction))
            return true;
    return p->has_port[nfnl_ct_get_dst_port(ct, ORIGINAL)] &&
           is_local(nfnl_ct_get_dst(ct, ORIGINAL));
}

static int remove_outdated_cb(struct nl_msg *m, void *purge)
{
    const struct purge *p = purge;
    struct nfnl_ct *ct;
    if (nfnlmsg_ct_parse(nlmsg_hdr(m), &ct) < 0)
        return NL_SKIP;
    if (is_outdated(p, ct))
        (void)nfnl_ct_del(p->remover, ct, 0); /* The flow may have expired meanwhile. */
    nfnl_ct_put(ct);
    return NL_OK;
}

/* libnl has no filter for dumps. A kernel before 5.8 ignores it, and lists all protocols. */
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
static int purge_family(struct purge *p, uint8_t family)
{
    struct nl_msg *m =
        nfnlmsg_alloc_simple(NFNL_SUBSYS_CTNETLINK, IPCTNL_MSG_CT_GET, NLM_F_DUMP, family, 0);
    const int r = m && put_udp_filter(m) ? nl_send_auto(p->lister, m) : -NLE_NOMEM;
    nlmsg_free(m);
    nl_socket_modify_cb(p->lister, NL_CB_VALID, NL_CB_CUSTOM, remove_outdated_cb, p);
    return r < 0 ? r : nl_recvmsgs_default(p->lister);
}

static void purge_add(struct purge *p, const struct helper_network *w)
{
    const char *const addresses[] = {w->address, w->address6};
    for (size_t i = 0; i < ARRAY_LEN(addresses); i++)
        if (!isempty(addresses[i]) && map_put(&p->addresses, str_of(addresses[i]), p, NULL) == 0)
            p->has_family[strchr(addresses[i], ':') != NULL] = true;
    OBJS_FOR (const struct helper_port, port, w->ports)
        p->has_port[(uint16_t)port->host] = true;
}

static void purge_run(struct purge *p)
{
    p->lister = nl_socket_alloc();
    p->remover = nl_socket_alloc();
    int r = p->lister && p->remover ? nfnl_connect(p->lister) : -NLE_NOMEM;
    if (r == 0)
        r = nfnl_connect(p->remover);
    for (size_t i = 0; r == 0 && i < ARRAY_LEN(p->has_family); i++)
        r = p->has_family[i] ? purge_family(p, i ? AF_INET6 : AF_INET) : 0;
    if (r < 0)
        log_warn("helper", "cannot remove outdated UDP flows: %s", nl_geterror(r));
    nl_socket_free(p->lister);
    nl_socket_free(p->remover);
    map_free(&p->addresses);
}

void conntrack_purge(const char *address, const char *address6, const struct objs *ports)
{
    struct purge p = {0};
    purge_add(&p,
              &(struct helper_network){.address = address, .address6 = address6, .ports = *ports});
    purge_run(&p);
}

void conntrack_purge_untranslated(const struct objs *networks)
{
    struct purge p = {.only_untranslated = true};
    OBJS_FOR (const struct helper_network, w, *networks)
        purge_add(&p, w);
    purge_run(&p);
}
