// SPDX-License-Identifier: Apache-2.0
/* Formats the IP address of a socket address like uv_ip_name(), which needs libuv 1.43. */
#pragma once
#include <uv.h>

/* Leaves `text` unchanged for other address families. */
static inline void ip_name_format(const struct sockaddr_storage *address, char *text, size_t size)
{
    if (address->ss_family == AF_INET)
        uv_ip4_name((const void *)address, text, size);
    else if (address->ss_family == AF_INET6)
        uv_ip6_name((const void *)address, text, size);
}
