// SPDX-License-Identifier: Apache-2.0
#include "base/cidr.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>

int cidr_parse(struct str text, struct link_address *ret)
{
    char z[INET6_ADDRSTRLEN + 8];
    const char *slash = memchr(text.p, '/', text.n);
    uint64_t bits;
    if (!slash || text.n >= sizeof(z) ||
        parse_u64(str_n(slash + 1, text.n - (size_t)(slash + 1 - text.p)), &bits) < 0)
        return -EINVAL;
    snprintf(z, sizeof(z), "%.*s", (int)(slash - text.p), text.p);
    struct link_address x = {.family = strchr(z, ':') ? AF_INET6 : AF_INET};
    if (inet_pton(x.family, z, x.bytes) != 1 || bits > (x.family == AF_INET ? 32 : 128))
        return -EINVAL;
    x.prefix_length = bits;
    *ret = x;
    return 0;
}

static bool is_in_cidr(const struct link_address *x, struct str cidr)
{
    struct link_address net;
    if (cidr_parse(cidr, &net) < 0 || net.family != x->family)
        return false;
    size_t bits = net.prefix_length, rest = bits % 8;
    unsigned mask = rest ? 0xffU << (8 - rest) & 0xff : 0;
    return memcmp(net.bytes, x->bytes, bits / 8) == 0 &&
           (rest == 0 || ((net.bytes[bits / 8] ^ x->bytes[bits / 8]) & mask) == 0);
}

/* Takes the next element of a list such as "a, b". Returns false at the end. */
static bool next_part(const char **list, struct str *ret)
{
    *list += strspn(*list, ", ");
    *ret = str_n(*list, strcspn(*list, ", "));
    *list += ret->n;
    return ret->n > 0;
}

bool cidr_list_contains(const char *cidrs, const struct link_address *x)
{
    struct str part;
    for (const char *p = cidrs; next_part(&p, &part);)
        if (is_in_cidr(x, part))
            return true;
    return false;
}

int cidr_list_validate(const char *cidrs, struct err *err)
{
    struct str part;
    struct link_address x;
    for (const char *p = nonull(cidrs); next_part(&p, &part);)
        if (cidr_parse(part, &x) < 0)
            return err_set(err, -EINVAL, "\"" STR_FMT "\" is no network such as 10.0.0.0/8",
                           STR_ARG(part));
    return 0;
}
