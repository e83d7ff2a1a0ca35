// SPDX-License-Identifier: Apache-2.0
#include "helper/listeners.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdio.h>

/* The files of /proc/net exist in every kernel, whereas socket diagnosis needs a module for each
 * protocol. The kernel prints all TCP listeners before the first connection. */
static const struct socket_table {
    const char *path, *protocol;
    unsigned state; /* The state of a socket that accepts traffic from anybody. */
    bool listeners_first;
} tables[] = {
    {"/proc/self/net/tcp", "TCP", TCP_LISTEN, true},
    {"/proc/self/net/tcp6", "TCP", TCP_LISTEN, true},
    {"/proc/self/net/udp", "UDP", TCP_CLOSE, false},
    {"/proc/self/net/udp6", "UDP", TCP_CLOSE, false},
};

/* An IPv4 address is stored in its IPv4-mapped form. */
struct local_socket {
    struct in6_addr address;
    unsigned port, state;
    unsigned long long inode;
};

static struct in6_addr map_ipv4(uint32_t address)
{
    return (struct in6_addr){.s6_addr32 = {0, 0, htonl(0xffff), address}};
}

/* Parses a line such as "0: 0100007F:1226 00000000:0000 0A ...". The kernel prints each 32-bit word
 * of the address as a number in the machine's byte order. */
static bool parse_socket(const char *line, struct local_socket *ret)
{
    char hex[33];
    uint32_t *words = ret->address.s6_addr32;
    if (sscanf(line, " %*u: %32[0-9A-F]:%x %*s %x %*s %*s %*s %*s %*s %llu", hex, &ret->port,
               &ret->state, &ret->inode) != 4)
        return false;
    int n = sscanf(hex, "%8x%8x%8x%8x", &words[0], &words[1], &words[2], &words[3]);
    if (n == 1)
        ret->address = map_ipv4(words[0]);
    return n == 1 || n == 4;
}

/* A socket on "::" usually accepts IPv4 too, and /proc does not show when it does not. */
static bool mapping_captures(const struct helper_port *p, const struct local_socket *s)
{
    struct in6_addr mapped, any_ipv4 = map_ipv4(INADDR_ANY);
    struct in_addr ipv4;
    if (p->overrides_listener || p->host != s->port)
        return false;
    if (isempty(p->address) || IN6_IS_ADDR_UNSPECIFIED(&s->address))
        return true;
    if (inet_pton(AF_INET, p->address, &ipv4) == 1) {
        mapped = map_ipv4(ipv4.s_addr);
        return IN6_ARE_ADDR_EQUAL(&s->address, &any_ipv4) ||
               IN6_ARE_ADDR_EQUAL(&s->address, &mapped);
    }
    return inet_pton(AF_INET6, p->address, &mapped) != 1 ||
           IN6_ARE_ADDR_EQUAL(&s->address, &mapped);
}

static bool is_spared_resolver(const struct local_socket *s)
{
    const uint32_t ipv4 = ntohl(s->address.s6_addr32[3]);
    return s->port == 53 && IN6_IS_ADDR_V4MAPPED(&s->address) && ipv4 >> 24 == IN_LOOPBACKNET &&
           ipv4 > INADDR_LOOPBACK;
}

struct mappings {
    const struct helper_network *network;
    bool on_bridge;
};

static bool network_captures(const void *ctx, const struct local_socket *s)
{
    const struct mappings *m = ctx;
    OBJS_FOR (const struct helper_port, p, m->network->ports)
        if (mapping_captures(p, s) &&
            !(m->on_bridge && isempty(p->address) && is_spared_resolver(s)))
            return true;
    return false;
}

typedef bool (*socket_filter)(const void *ctx, const struct local_socket *s);

/* Returns 1 and the first matching socket of the table, 0 if there is none, or a negative errno. */
static int find_socket(const struct socket_table *t, socket_filter matches, const void *ctx,
                       struct local_socket *ret)
{
    char line[512];
    int r = 0;
    FILE *f = fopen(t->path, "re");
    if (!f) /* A kernel without IPv6 lacks two of the files. */
        return errno == ENOENT && has_suffix(t->path, "6") ? 0 : -errno;
    while (r == 0 && fgets(line, sizeof(line), f)) {
        if (!parse_socket(line, ret))
            continue;
        if (ret->state != t->state && t->listeners_first)
            break;
        r = ret->state == t->state && matches(ctx, ret);
    }
    if (ferror(f))
        r = -EIO;
    fclose(f);
    return r;
}

static int report_conflict(const struct socket_table *t, const struct local_socket *s,
                           struct err *err)
{
    char address[INET6_ADDRSTRLEN];
    bool ipv4 = IN6_IS_ADDR_V4MAPPED(&s->address);
    inet_ntop(ipv4 ? AF_INET : AF_INET6, &s->address.s6_addr[ipv4 ? 12 : 0], address,
              sizeof(address));
    return err_set(err, -EADDRINUSE,
                   "port %u is not mapped, because a program on the host listens on it (%s, %s); "
                   "client.override_host_ports in the agent's configuration allows the mapping",
                   s->port, t->protocol, address);
}

int listeners_check(const struct helper_network *w, bool on_bridge, int64_t *ret_port,
                    struct err *err)
{
    for (size_t i = 0; w->ports.n && i < ARRAY_LEN(tables); i++) {
        struct local_socket s = {0};
        int r = find_socket(&tables[i], network_captures, &(struct mappings){w, on_bridge}, &s);
        if (r < 0)
            return err_errno(err, r, "%s", tables[i].path);
        if (r == 0)
            continue;
        if (ret_port)
            *ret_port = s.port;
        return report_conflict(&tables[i], &s, err);
    }
    return 0;
}

static bool address_covers(const struct in6_addr *wide, const struct in6_addr *other)
{
    return IN6_IS_ADDR_UNSPECIFIED(wide) || IN6_ARE_ADDR_EQUAL(wide, other) ||
           (IN6_IS_ADDR_V4MAPPED(wide) && !wide->s6_addr32[3] && IN6_IS_ADDR_V4MAPPED(other));
}

static bool sockets_overlap(const void *ctx, const struct local_socket *s)
{
    const struct local_socket *wanted = ctx;
    return s->port == wanted->port && (address_covers(&s->address, &wanted->address) ||
                                       address_covers(&wanted->address, &s->address));
}

int listeners_find(const char *protocol, const char *address, unsigned port, struct listener *ret)
{
    struct local_socket wanted = {.port = port}, s = {0};
    struct in_addr ipv4;
    int found = 0;
    if (inet_pton(AF_INET, address, &ipv4) == 1)
        wanted.address = map_ipv4(ipv4.s_addr);
    else if (inet_pton(AF_INET6, address, &wanted.address) != 1)
        return -EINVAL;
    for (size_t i = 0; i < ARRAY_LEN(tables) && !(found && ret->covers_address); i++) {
        if (strcasecmp(tables[i].protocol, protocol) != 0)
            continue;
        const int r = find_socket(&tables[i], sockets_overlap, &wanted, &s);
        if (r < 0)
            return r;
        if (r > 0)
            *ret = (struct listener){s.inode, address_covers(&s.address, &wanted.address)};
        found |= r;
    }
    return found;
}
