// SPDX-License-Identifier: Apache-2.0
/* Which address an allocation gets on its bridge. Pure: whether it is free the kernel tells, since
 * the host's end of the link is named after the address. */
#pragma once
#include <netinet/in.h>

#include "base/err.h"
#include "base/str.h"
#include "base/uuid.h"

struct subnet {
    uint32_t base; /* host byte order */
    unsigned bits; /* 8..29 */
    struct in6_addr base6;
    unsigned bits6; /* 0: there is none */
};

struct address {
    char ip[INET_ADDRSTRLEN], ip6[INET6_ADDRSTRLEN]; /* ip6 "": none */
};

#define LINK_PREFIX "nmd"
struct link_name {
    char z[16];
};

/* The ports of the node from which the bridge's allocations reach other machines. */
struct source_ports {
    int64_t min, max;
};

bool bridge_name_is_valid(const char *name);
/* Parses one range. An empty text stands for Linux's ephemeral ports, "32768-60999". */
int source_ports_parse(const char *text, struct source_ports *ret, struct err *err);
/* "172.26.64.0/20", "fd00::/64" or "". What of an address is behind the bits is ignored. */
int subnet_parse(const char *subnet, const char *subnet6, struct subnet *ret, struct err *err);
/* The bridge's own. */
void subnet_gateway(const struct subnet *s, struct address *ret);
/* How many allocations it has room for; the nth try for one, each address once. */
uint32_t subnet_size(const struct subnet *s);
void subnet_choose(const struct subnet *s, const struct uuid *alloc, uint32_t try,
                   struct address *ret);
/* Both addresses of the one that has this. An address of another subnet has no second. */
void subnet_address(const struct subnet *s, const char *ip, struct address *ret);
/* Of the host's end. "": that is no address. */
struct link_name link_name_of(const char *ip);
/* ... and back. False: no link of ours. */
bool link_name_address(const char *name, char ret[INET_ADDRSTRLEN]);
