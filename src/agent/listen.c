// SPDX-License-Identifier: Apache-2.0
#include "agent/listen.h"
#include "base/address.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <stdio.h>

bool address_is_socket(const char *z)
{
    return has_prefix(z, SOCKET_SCHEME "/") && z[strlen(SOCKET_SCHEME "/")];
}

bool address_is_loopback(const char *ip)
{
    return has_prefix(ip, "127.") || streq(ip, "::1");
}

bool address_is_wildcard(const char *ip)
{
    return streq(ip, "0.0.0.0") || streq(ip, "::");
}

static bool is_port(const char *z)
{
    int64_t port;
    return parse_i64(str_of(z), &port) == 0 && port >= 1 && port <= 65535;
}

/* A name that ends in a number is an address with a mistake. */
static bool is_host_name(struct str name)
{
    const char *dot = memrchr(name.p, '.', name.n), *last = dot ? dot + 1 : name.p;
    bool letters = false;
    for (size_t i = 0; i < name.n; i++) {
        char x = name.p[i];
        if (!isalnum((unsigned char)x) && !strchr("-_.", x))
            return false;
        letters |= &name.p[i] >= last && !isdigit((unsigned char)x);
    }
    return letters;
}

bool address_is_place(const char *z)
{
    char host[INET6_ADDRSTRLEN + 1];
    if (address_is_ip(z))
        return true;
    bool v6 = has_prefix(z, "[");
    size_t n = strcspn(nonull(z), v6 ? "]" : ":");
    if (v6) {
        snprintf(host, sizeof(host), "%.*s", (int)n - 1, z + 1);
        return z[n] && strchr(host, ':') && address_is_ip(host) &&
               (!z[n + 1] || (z[n + 1] == ':' && is_port(z + n + 2)));
    }
    snprintf(host, sizeof(host), "%.*s", (int)n, nonull(z));
    return (is_host_name(str_n(z, n)) || address_is_ip(host)) && (!z[n] || is_port(z + n + 1));
}

int listen_addresses(struct arena *a, const struct agent_config *c, struct strs *ret)
{
    const char *list = isempty(c->addresses.http) ? c->bind_addr : c->addresses.http;
    *ret = (struct strs){0};
    for (const char *p = list + strspn(list, " "); *p; p += strspn(p, " ")) {
        size_t n = strcspn(p, " ");
        const char *one = arena_strndup(a, p, n);
        if (!one || strs_add(a, ret, one) < 0)
            return -ENOMEM;
        p += n;
    }
    return ret->n ? 0 : strs_add(a, ret, c->bind_addr);
}

/* The first address that other machines may know, IPv4 before IPv6. */
static const char *own_address(struct arena *a)
{
    char best[INET6_ADDRSTRLEN] = "127.0.0.1";
    int rank = 0;
    struct ifaddrs *all;
    if (getifaddrs(&all) < 0)
        return arena_strdup(a, best);
    for (struct ifaddrs *i = all; i; i = i->ifa_next) {
        int family = i->ifa_addr ? i->ifa_addr->sa_family : AF_UNSPEC;
        bool v6 = family == AF_INET6;
        const struct sockaddr_in *v4 = (const void *)i->ifa_addr;
        const struct sockaddr_in6 *six = (const void *)i->ifa_addr;
        if ((family != AF_INET && !v6) || !(i->ifa_flags & IFF_UP) ||
            (i->ifa_flags & IFF_LOOPBACK) || (v6 && IN6_IS_ADDR_LINKLOCAL(&six->sin6_addr)) ||
            rank >= (v6 ? 1 : 2))
            continue;
        rank = v6 ? 1 : 2;
        inet_ntop(family, v6 ? (const void *)&six->sin6_addr : &v4->sin_addr, best, sizeof(best));
    }
    freeifaddrs(all);
    return arena_strdup(a, best);
}

const char *listen_advertised(struct arena *a, const char *advertised, const char *bound,
                              int64_t port)
{
    const char *ip = isempty(advertised) ? bound : advertised;
    if (address_is_wildcard(ip))
        ip = own_address(a);
    bool v6 = strchr(nonull(ip), ':') && address_is_ip(ip);
    if (!isempty(advertised) && !v6 && strchr(ip, ':') && !has_suffix(ip, "]"))
        return ip; /* with its port */
    return arena_printf(a, v6 ? "[%s]:%lld" : "%s:%lld", ip, (long long)port);
}
