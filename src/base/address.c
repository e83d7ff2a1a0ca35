// SPDX-License-Identifier: Apache-2.0
#include "base/address.h"

#include <arpa/inet.h>

struct address address_split(const char *text)
{
    const struct str all = str_of(nonull(text));
    const char *end = all.p + all.n, *colon = strrchr(all.p, ':');
    bool bracket = *all.p == '[';
    if (colon && (bracket ? colon[-1] != ']' : strchr(all.p, ':') != colon))
        colon = NULL; /* The colon is part of an IPv6 address. */
    const char *to = colon ? colon : end;
    struct address r = {.host = str_n(all.p, (size_t)(to - all.p)), .port = str_n(end, 0)};
    if (bracket && r.host.n > 1 && to[-1] == ']')
        r.host = str_n(all.p + 1, r.host.n - 2);
    if (colon)
        r.port = str_n(colon + 1, (size_t)(end - colon) - 1);
    return r;
}

bool address_is_ip(const char *z)
{
    unsigned char bytes[sizeof(struct in6_addr)];
    return inet_pton(AF_INET, nonull(z), bytes) == 1 || inet_pton(AF_INET6, nonull(z), bytes) == 1;
}
