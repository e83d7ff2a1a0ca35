// SPDX-License-Identifier: Apache-2.0
#include "helper/rules.h"

#include <stdio.h>

static const char *const protocols[] = {"tcp", "udp"};
#define TO_DNS "meta l4proto { 6, 17 } th dport 53"
#define ROUTABLE_SOURCE "ip6 saddr != { ::, fe80::/10 }"
const char *const rules_maps[] = {"ports4", "ports6", "address_ports4", "address_ports6", NULL};

struct rules_table rules_table_of(const char *bridge)
{
    struct rules_table t;
    bool usual = streq(bridge, "nomad");
    snprintf(t.z, sizeof(t.z), "nomad%s%s", usual ? "" : "-", usual ? "" : bridge);
    return t;
}

/* ---- the table ---- */

/* The sets senders4 and senders6 hold the UDP ports that have the same number inside and on all
 * addresses of the node. Their owners may send from them. */
static void add_maps(struct buf *out)
{
    static const char inside[] = "inet_proto . inet_service";
    for (unsigned v = 4; v <= 6; v += 2) {
        buf_printf(out, "map ports%u { type %s : ipv%u_addr . inet_service; }\n", v, inside, v);
        buf_printf(out,
                   "map address_ports%u { type ipv%u_addr . %s : ipv%u_addr . inet_service; }\n", v,
                   v, inside, v);
        buf_printf(out, "set senders%u { type ipv%u_addr . %s; }\n", v, v, inside);
    }
}

/* Ports are not mapped on ::1, because the kernel cannot route packets from there to another
 * interface. A client is refused at once and tries 127.0.0.1 next.
 *
 * A mapping of port 53 exempts the resolvers on other loopback addresses, such as systemd-resolved,
 * and nomad-dns on the bridge. */
static void add_dnat_chains(const struct subnet *s, struct buf *out)
{
    static const char port[] = "meta l4proto . th dport";
    struct address gateway;
    subnet_gateway(s, &gateway);
    buf_printf(out, "chain mapped {\n"
                    "ip6 daddr ::1 return\n");
    buf_printf(out, "dnat ip to ip daddr . %s map @address_ports4\n", port);
    buf_printf(out, "ip daddr { 127.0.0.2-127.255.255.255, %s } th dport 53 return\n", gateway.ip);
    buf_printf(out, "dnat ip to %s map @ports4\n", port);
    buf_printf(out, "dnat ip6 to ip6 daddr . %s map @address_ports6\n", port);
    buf_printf(out, "dnat ip6 to %s map @ports6\n}\n", port);
    buf_printf(out, "chain prerouting { type nat hook prerouting priority dstnat;\n"
                    "fib daddr type local jump mapped\n}\n");
    buf_printf(out, "chain output { type nat hook output priority -100;\n"
                    "fib daddr type local jump mapped\n}\n");
}

/* Restricts the source ports. Connection tracking treats every packet that mirrors an outgoing flow
 * as its reply, so a task that could choose its source port on the node would receive what a peer
 * sends to that port. */
static void add_translation(const struct helper_bridge *b, struct buf *out)
{
    struct source_ports p = {0};
    out->failed |= source_ports_parse(b->source_ports, &p, NULL) < 0;
    buf_printf(out, "chain translate {\n");
    for (unsigned v = 4; v <= 6; v += 2)
        buf_printf(out,
                   "ip%s saddr . meta l4proto . udp sport @senders%u masquerade to :udp sport\n",
                   v == 6 ? "6" : "", v);
    /* These protocols have ports: TCP, UDP, DCCP, SCTP and UDP-Lite. */
    buf_printf(out, "meta l4proto { 6, 17, 33, 132, 136 } masquerade to :%lld-%lld\n",
               (long long)p.min, (long long)p.max);
    buf_printf(out, "masquerade\n}\n");
}

/* Masquerades outgoing traffic. Traffic to a mapped port from the host's loopback or from an
 * allocation gets the bridge's address too, because its replies would otherwise bypass the NAT. */
static void add_snat_chain(const struct helper_bridge *b, const struct subnet *s, struct buf *out)
{
    buf_printf(out, "chain postrouting { type nat hook postrouting priority srcnat;\n");
    buf_printf(out, "oifname \"%s\" ct status dnat ip saddr { 127.0.0.0/8, %s } goto translate\n",
               b->name, b->subnet);
    buf_printf(out, "oifname != \"%s\" ip saddr %s goto translate\n", b->name, b->subnet);
    if (s->bits6) {
        buf_printf(out, "oifname \"%s\" ct status dnat ip6 saddr %s goto translate\n", b->name,
                   b->subnet6);
        buf_printf(out, "oifname != \"%s\" ip6 saddr %s goto translate\n", b->name, b->subnet6);
    }
    buf_printf(out, "}\n");
}

/* The bridge may send packets of 127.0.0.0/8, so that mapped ports answer there. An allocation
 * must not use that to reach what listens on the machine's loopback alone (CVE-2020-8558). Nor may
 * it send from an IPv6 address that is not on the bridge. */
static void add_guard_chain(const char *bridge, struct buf *out)
{
    buf_printf(out, "chain guard { type filter hook prerouting priority raw;\n");
    buf_printf(out, "iifname \"nmq*\" drop\n"); /* The host's end of the placeholder port. */
    buf_printf(out, "iifname \"%s\" " ROUTABLE_SOURCE " fib saddr . iif oif missing drop\n",
               bridge);
    buf_printf(out, "iifname \"%s\" ip daddr 127.0.0.0/8 drop\n", bridge);
    buf_printf(out, "iifname \"%s\" ip saddr 127.0.0.0/8 drop\n}\n", bridge);
}

/* With the global setting, there is no telling who else relies on it. Bridges, tunnels and veth
 * pairs belong to somebody who does, such as dockerd. Hardware has no kind and matches no line. */
static void add_global_drop(const char *family, struct buf *out)
{
    static const char *const ways[] = {"i", "o"};
    for (size_t i = 0; i < ARRAY_LEN(ways); i++)
        buf_printf(out,
                   "meta nfproto %s meta %sifkind "
                   "{ \"bridge\", \"tun\", \"wireguard\", \"vxlan\", \"veth\" } accept\n",
                   family, ways[i]);
    buf_printf(out, "meta nfproto %s drop\n", family);
}

/* With br_netfilter, the frames that another bridge switches pass this hook too. */
static void add_interface_drop(const char *family, const struct strs *names, struct buf *out)
{
    buf_printf(out, "meta iifkind \"bridge\" iifname . oifname {");
    for (size_t i = 0; i < names->n; i++)
        buf_printf(out, " \"%s\" . \"%s\",", names->items[i], names->items[i]);
    buf_printf(out, " } accept\nmeta nfproto %s iifname {", family);
    for (size_t i = 0; i < names->n; i++)
        buf_printf(out, " \"%s\",", names->items[i]);
    buf_printf(out, " } drop\n");
}

static void add_forward_chain(const struct rules_forwarding *c, struct buf *out)
{
    static const char *const families[RULES_FAMILIES] = {"ipv4", "ipv6"};
    buf_printf(out, "chain forward { type filter hook forward priority filter;\n");
    for (size_t i = 0; i < c->bridges.n; i++)
        buf_printf(out, "iifname \"%s\" accept\noifname \"%s\" accept\n", c->bridges.items[i],
                   c->bridges.items[i]);
    for (size_t i = 0; i < RULES_FAMILIES; i++)
        if (c->is_global[i])
            add_global_drop(families[i], out);
        else if (c->interfaces[i].n)
            add_interface_drop(families[i], &c->interfaces[i], out);
    buf_printf(out, "}\n");
}

/* Unlike in IPv4, a task needs no capability to send from any IPv6 address (IP_FREEBIND). Only a
 * table of the bridge family sees the link on which a packet has arrived. */
static void add_link_table(const char *table, struct buf *out)
{
    buf_printf(out, "add table bridge %s\nflush table bridge %s\ntable bridge %s {\n", table, table,
               table);
    buf_printf(out, "set links { type ifname; }\n"
                    "set addresses { type ipv6_addr . ifname; }\n"
                    "chain guard { type filter hook prerouting priority filter;\n");
    buf_printf(out,
               ROUTABLE_SOURCE " iifname @links ip6 saddr . iifname != @addresses drop\n}\n}\n");
}

void rules_print(const struct helper_bridge *b, const struct subnet *s,
                 const struct rules_forwarding *forwarding, struct buf *out)
{
    struct rules_table t = rules_table_of(b->name);
    buf_printf(out, "add table inet %s\nflush table inet %s\ntable inet %s {\n", t.z, t.z, t.z);
    add_maps(out);
    add_dnat_chains(s, out);
    add_translation(b, out);
    add_snat_chain(b, s, out);
    add_guard_chain(b->name, out);
    add_forward_chain(forwarding, out);
    buf_printf(out, "}\n");
    if (s->bits6)
        add_link_table(t.z, out);
}

/* The first NAT rule that matches decides, so an address is translated to itself before the rule of
 * a CNI plugin sees it. */
static void add_dns_exemptions(const struct strs *addresses, struct buf *out)
{
    static const char *const hooks[] = {"prerouting", "output"};
    for (size_t k = 0; k < ARRAY_LEN(hooks); k++) {
        buf_printf(out, "chain nat_%s { type nat hook %s priority -101;\n", hooks[k], hooks[k]);
        for (size_t i = 0; i < addresses->n; i++)
            buf_printf(out, "ip daddr %s " TO_DNS " dnat to %s\n", addresses->items[i],
                       addresses->items[i]);
        buf_addz(out, "}\n");
    }
}

/* Queries change their port after all other chains, and responses before them. So the host's
 * firewall and connection tracking see port 53 only, and the table itself needs no tracking. */
void rules_print_dns(const struct helper_request *q, bool bypass_nat, struct buf *out)
{
    static const char table[] = "table ip nomad_dns";
    cleanup_buf struct buf input = {0}, output = {0};
    buf_printf(out, "add %s\ndelete %s\n", table, table);
    if (!q->dns_addresses.n)
        return;
    for (size_t i = 0; i < q->dns_addresses.n * ARRAY_LEN(protocols); i++) {
        const char *address = nonull(q->dns_addresses.items[i / ARRAY_LEN(protocols)]),
                   *p = protocols[i % ARRAY_LEN(protocols)];
        const long long port = q->dns_port;
        buf_printf(&input, "ip daddr %s %s dport 53 %s dport set %lld\n", address, p, p, port);
        buf_printf(&output, "ip saddr %s %s sport %lld %s sport set 53\n", address, p, port, p);
    }
    out->failed |= input.failed || output.failed;
    buf_printf(out,
               "%s {\nchain input { type filter hook input priority 2000000000;\n%s}\n"
               "chain output { type filter hook output priority -450;\n%s}\n",
               table, nonull(input.p), nonull(output.p));
    if (bypass_nat)
        add_dns_exemptions(&q->dns_addresses, out);
    buf_addz(out, "}\n");
}

/* ---- mapped ports ---- */

/* "elements = { tcp . 80 : 172.26.64.2 . 8080,\n udp . 80 : ... }" */
bool rules_next_element(const char **at, struct rules_element *ret)
{
    static const char begin[] = "elements = {", colon[] = " : ", dot[] = " . ";
    const char *p = *at, *first = *p == ',' ? p : strstr(p, begin);
    if (!first)
        return false;
    p = first == p ? p : first + strlen(begin);
    p += strspn(p, ", \t\n");
    const char *to = strstr(p, colon), *end = to ? strstr(to + strlen(colon), dot) : NULL;
    if (!end)
        return false;
    to += strlen(colon);
    *ret = (struct rules_element){str_n(p, (size_t)(to - p) - strlen(colon)),
                                  str_n(to, (size_t)(end - to))};
    *at = end + strcspn(end, ",}");
    return true;
}
