// SPDX-License-Identifier: Apache-2.0
/* Keeps the bridge's subnet while allocations use it. Its firewall rules and DNS responder serve
 * only one subnet, so a change would cut running allocations off. The subnet in use is read from
 * the kernel: the bridge keeps its addresses, and each interface is named after its allocation's
 * address. */
#include <arpa/inet.h>
#include <ifaddrs.h>

#include "base/log.h"
#include "client/node/client_networks.h"
#include "helper/address.h"

static uint32_t number_of(const struct sockaddr *address)
{
    return ntohl(((const struct sockaddr_in *)(const void *)address)->sin_addr.s_addr);
}

static bool has_links(const struct ifaddrs *all, uint32_t base, uint32_t mask)
{
    char text[INET_ADDRSTRLEN];
    for (const struct ifaddrs *i = all; i; i = i->ifa_next)
        if (link_name_address(i->ifa_name, text) && (ntohl(inet_addr(text)) & mask) == base)
            return true;
    return false;
}

/* Returns the bridge's first subnet that has allocations. Its `bits` are 0 if there is none. */
static struct subnet find_used(const struct ifaddrs *all, const char *bridge,
                               const struct subnet *preferred)
{
    struct subnet found = {0};
    for (const struct ifaddrs *i = all; i; i = i->ifa_next) {
        if (!streq(i->ifa_name, bridge) || !i->ifa_addr || i->ifa_addr->sa_family != AF_INET)
            continue;
        const uint32_t mask = number_of(i->ifa_netmask), base = number_of(i->ifa_addr) & mask;
        const unsigned bits = (unsigned)__builtin_popcount(mask);
        const bool is_preferred = base == preferred->base && bits == preferred->bits;
        if ((!found.bits || is_preferred) && number_of(i->ifa_addr) == base + 1 &&
            has_links(all, base, mask))
            found = (struct subnet){.base = base, .bits = bits};
    }
    return found;
}

void client_adopt_subnet(struct client *c)
{
    struct helper_bridge *bridge = &c->env.config.bridge;
    struct ifaddrs *all;
    struct subnet wanted;
    char base[INET_ADDRSTRLEN];
    if (isempty(bridge->name) || subnet_parse(bridge->subnet, NULL, &wanted, NULL) < 0 ||
        getifaddrs(&all) < 0)
        return;
    const struct subnet used = find_used(all, bridge->name, &wanted);
    freeifaddrs(all);
    c->facts.bridge_was_in_use = used.bits;
    if (!used.bits || (used.base == wanted.base && used.bits == wanted.bits))
        return;
    inet_ntop(AF_INET, &(struct in_addr){htonl(used.base)}, base, sizeof(base));
    const char *subnet = arena_printf(c->arena, "%s/%u", base, used.bits);
    if (!subnet)
        return;
    log_warn("client",
             "the bridge keeps the subnet %s, in which allocations run: drain the node and restart "
             "the agent to use %s",
             subnet, bridge->subnet);
    bridge->subnet = subnet;
}
