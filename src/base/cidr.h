// SPDX-License-Identifier: Apache-2.0
/* IP addresses, and lists of networks in CIDR notation. */
#pragma once
#include <stdint.h>
#include <sys/socket.h>

#include "base/err.h"
#include "base/str.h"

struct link_address {
    int family; /* AF_INET, AF_INET6 */
    uint8_t bytes[16];
    const char *text;
    size_t prefix_length;
};

/* Reads "10.0.0.7/8", and leaves ret->text NULL. Returns -EINVAL for any other text. */
int cidr_parse(struct str text, struct link_address *ret);
/* "10.0.0.0/8,fd00::/8". -EINVAL names the wrong part. */
int network_check_cidrs(const char *cidrs, struct err *err);
/* Is the address in one of these? */
bool network_has(const char *cidrs, const struct link_address *x);
