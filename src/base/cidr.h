// SPDX-License-Identifier: Apache-2.0
/* Parses IP addresses in CIDR notation and matches addresses against lists of networks. */
#pragma once
#include <stdint.h>
#include <sys/socket.h>

#include "base/err.h"
#include "base/str.h"

/* An IPv4 or IPv6 address with a prefix length. */
struct link_address {
    int family; /* AF_INET or AF_INET6 */
    uint8_t bytes[16];
    const char *text;
    size_t prefix_length;
};

/* Parses text such as "10.0.0.7/8" and leaves ret->text NULL. Returns -EINVAL if it is
 * malformed. */
int cidr_parse(struct str text, struct link_address *ret);
/* Validates a list such as "10.0.0.0/8,fd00::/8". Returns -EINVAL with an error that names the
 * invalid element. */
int cidr_list_validate(const char *cidrs, struct err *err);
/* Returns whether one of the networks in the comma-separated list contains the address. */
bool cidr_list_contains(const char *cidrs, const struct link_address *x);
