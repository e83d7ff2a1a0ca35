// SPDX-License-Identifier: Apache-2.0
/* Parses network addresses without resolving them. */
#pragma once
#include "base/str.h"

struct address {
    struct str host; /* The host, without the brackets of an IPv6 address. */
    struct str port; /* The rest of the text after the colon; empty if there is no port. */
};
/* Splits an address such as "10.0.0.1:80", "[::1]:80", "example.org" or "::1". The result points
 * into `text`, which may be NULL. */
struct address address_split(const char *text);
/* Returns whether the text, which may be NULL, is an IPv4 or IPv6 address without a port. */
bool address_is_ip(const char *z);
