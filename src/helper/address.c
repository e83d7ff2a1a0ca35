// SPDX-License-Identifier: Apache-2.0
#include "helper/address.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>

#include "base/cidr.h"
#include "base/hash.h"

#define RESERVED_ADDRESSES 3 /* The network, gateway and broadcast addresses. */

int source_ports_parse(const char *text, struct source_ports *ret, struct err *err)
{
    const char *rest = isempty(text) ? "32768-60999" : text;
    if (range_next(&rest, &ret->min, &ret->max) && !*rest && ret->min > 0 && ret->min < ret->max &&
        ret->max <= UINT16_MAX)
        return 0;
    return err_set(err, -EINVAL, "\"%s\" is not one range of ports, such as \"32768-60999\"",
                   nonull(text));
}

bool bridge_name_is_valid(const char *name)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_";
    size_t n = strlen(nonull(name));
    return n > 0 && n < 16 && *name != '-' && strspn(name, allowed) == n;
}

static int parse_cidr(int family, const char *text, void *ret_ip, unsigned *ret_bits,
                      struct err *err)
{
    struct link_address parsed;
    if (cidr_parse(str_of(text), &parsed) < 0 || parsed.family != family)
        return err_set(err, -EINVAL, "\"%s\" is no subnet such as %s", text,
                       family == AF_INET ? "172.26.64.0/20" : "fd00:a110:c8::/64");
    memcpy(ret_ip, parsed.bytes, family == AF_INET ? sizeof(struct in_addr) : sizeof(parsed.bytes));
    *ret_bits = (unsigned)parsed.prefix_length;
    return 0;
}

int subnet_parse(const char *subnet, const char *subnet6, struct subnet *ret, struct err *err)
{
    struct in_addr ip;
    struct subnet s = {0};
    int r = parse_cidr(AF_INET, nonull(subnet), &ip, &s.bits, err);
    if (r == 0 && !isempty(subnet6))
        r = parse_cidr(AF_INET6, subnet6, &s.base6, &s.bits6, err);
    if (r < 0)
        return r;
    if (s.bits < 8 || s.bits > 29)
        return err_set(err, -EINVAL, "\"%s\": a bridge needs a subnet of /8 to /29", subnet);
    if (!isempty(subnet6) && (s.bits6 < 16 || 128 - s.bits6 < 32 - s.bits))
        return err_set(err, -EINVAL, "\"%s\": a bridge needs a subnet of /16 to /%u", subnet6,
                       128 - (32 - s.bits));
    s.base = ntohl(ip.s_addr) & (UINT32_MAX << (32 - s.bits));
    for (unsigned bit = s.bits6; s.bits6 && bit < 128; bit++)
        s.base6.s6_addr[bit / 8] &= (uint8_t) ~(0x80U >> bit % 8);
    *ret = s;
    return 0;
}

static void nth_address(const struct subnet *s, uint32_t n, struct address *ret)
{
    struct in_addr ip = {htonl(s->base + n)};
    struct in6_addr ip6 = s->base6;
    *ret = (struct address){0};
    inet_ntop(AF_INET, &ip, ret->ip, sizeof(ret->ip));
    for (unsigned i = 0; i < 4; i++)
        ip6.s6_addr[15 - i] |= (uint8_t)(n >> (8 * i));
    if (s->bits6)
        inet_ntop(AF_INET6, &ip6, ret->ip6, sizeof(ret->ip6));
}

void subnet_gateway(const struct subnet *s, struct address *ret)
{
    nth_address(s, 1, ret);
}

uint32_t subnet_size(const struct subnet *s)
{
    return (1U << (32 - s->bits)) - RESERVED_ADDRESSES;
}

/* Starts at a hash of the ID, so that a just-released address is not reused first: peers may still
 * send to it. */
void subnet_choose(const struct subnet *s, const struct uuid *alloc, uint32_t try,
                   struct address *ret)
{
    uint32_t size = subnet_size(s);
    uint64_t first = hash_bytes(alloc->b, sizeof(alloc->b), 0) % size;
    nth_address(s, 2 + (uint32_t)((first + try) % size), ret);
}

void subnet_address(const struct subnet *s, const char *ip, struct address *ret)
{
    struct in_addr x;
    *ret = (struct address){0};
    if (inet_pton(AF_INET, nonull(ip), &x) != 1)
        return;
    uint32_t n = ntohl(x.s_addr) - s->base;
    if (n < subnet_size(s) + RESERVED_ADDRESSES)
        nth_address(s, n, ret);
    else
        snprintf(ret->ip, sizeof(ret->ip), "%s", ip);
}

struct link_name link_name_of(const char *ip)
{
    struct in_addr x;
    struct link_name n = {""};
    if (inet_pton(AF_INET, nonull(ip), &x) == 1)
        snprintf(n.z, sizeof(n.z), LINK_PREFIX "%08x", ntohl(x.s_addr));
    return n;
}

bool link_name_address(const char *name, char ret[INET_ADDRSTRLEN])
{
    unsigned ip;
    int n = 0;
    if (sscanf(name, LINK_PREFIX "%8x%n", &ip, &n) != 1 || n != 11 || name[n])
        return false;
    return inet_ntop(AF_INET, &(struct in_addr){htonl(ip)}, ret, INET_ADDRSTRLEN);
}
