// SPDX-License-Identifier: Apache-2.0
/* The host's network interfaces as the kernel lists them. */
#pragma once
#include "base/arena.h"
#include "base/buf.h"
#include "base/cidr.h"

struct link {
    const char *name, *mac; /* mac NULL: none */
    bool loopback;
    struct link_address *addresses; /* that last: no temporary, tentative or outdated ones */
    size_t n_addresses;
};
struct links {
    struct link *items; /* those that are up */
    size_t n;
    const char *default_name; /* where packets to the world leave; NULL: nowhere */
};

int links_read(struct arena *a, struct links *ret, struct err *err);
/* Writes the addresses as JSON, in the form of template/address_template.h. Interfaces that have
 * only link-local IPv6 addresses are left out, because each bridged allocation adds one. */
void links_write_addresses(const struct links *links, struct buf *out);
