// SPDX-License-Identifier: Apache-2.0
/* Computes the IP addresses and interface names of allocations on a bridge network. All functions
 * are pure, and no leases are stored. Instead, the host's end of an allocation's veth pair is named
 * after its address, so the kernel refuses to create the pair if the address is taken. */
#pragma once
#include <netinet/in.h>

#include "base/err.h"
#include "base/str.h"
#include "base/uuid.h"

/* A bridge's IPv4 subnet and its optional IPv6 subnet. */
struct subnet {
    uint32_t base; /* In host byte order. */
    unsigned bits; /* The prefix length, 8 to 29. */
    struct in6_addr base6;
    unsigned bits6; /* The IPv6 prefix length, or 0 without IPv6. */
};

struct address {
    char ip[INET_ADDRSTRLEN], ip6[INET6_ADDRSTRLEN]; /* `ip6` is "" without IPv6. */
};

#define LINK_PREFIX "nmd"
struct link_name {
    char z[16];
};

/* The range of the node's source ports for connections from allocations to other machines. */
struct source_ports {
    int64_t min, max;
};

bool bridge_name_is_valid(const char *name);
/* Parses one range. An empty text stands for Linux's ephemeral ports, "32768-60999". */
int source_ports_parse(const char *text, struct source_ports *ret, struct err *err);
/* Parses `subnet`, such as "172.26.64.0/20", and `subnet6`, such as "fd00::/64" or "" for none.
 * Host bits are ignored. */
int subnet_parse(const char *subnet, const char *subnet6, struct subnet *ret, struct err *err);
/* Gets the address of the bridge itself. */
void subnet_gateway(const struct subnet *s, struct address *ret);
/* Returns the number of addresses available to allocations. */
uint32_t subnet_size(const struct subnet *s);
/* Gets a candidate address for an allocation. The values of `try` from 0 to subnet_size() - 1 yield
 * each address once. */
void subnet_choose(const struct subnet *s, const struct uuid *alloc, uint32_t try,
                   struct address *ret);
/* Gets the IPv4 address `ip` together with its IPv6 counterpart. An address outside the subnet has
 * no counterpart. */
void subnet_address(const struct subnet *s, const char *ip, struct address *ret);
/* Returns the name of the host's end of the veth pair for `ip`, or "" if that is not an IPv4
 * address. */
struct link_name link_name_of(const char *ip);
/* Recovers the address from a name made by link_name_of(). Returns false for any other name. */
bool link_name_address(const char *name, char ret[INET_ADDRSTRLEN]);
