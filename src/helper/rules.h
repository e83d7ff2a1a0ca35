// SPDX-License-Identifier: Apache-2.0
/* Generates nomad-helper's nftables rules as nft(8) commands. Each bridge has one table, which
 * handles port mapping, masquerading and forwarding. Mapped ports are elements of the table's maps
 * (elements.h), so an additional allocation needs no new rule. All functions are pure. */
#pragma once
#include "base/buf.h"
#include "helper/address.h"
#include "helper/message.h"

struct rules_table {
    char z[32];
};
/* Returns the name of the bridge's table: "nomad" for the default bridge, else "nomad-BRIDGE". */
struct rules_table rules_table_of(const char *bridge);

enum { RULES_FAMILIES = 2 }; /* Index 0 is IPv4, and index 1 is IPv6. */

/* Describes where forwarding is enabled only for the bridge's sake, so that the rules can drop all
 * other forwarded packets there. forwarding_plan() fills it in. */
struct rules_forwarding {
    struct strs bridges; /* The helper's bridges, whose packets are always forwarded. */
    /* The interfaces on which the helper enables forwarding. */
    struct strs interfaces[RULES_FAMILIES];
    bool is_global[RULES_FAMILIES]; /* The helper enables forwarding for the whole machine. */
    bool had_ip_forward; /* net.ipv4.ip_forward was on before the interfaces were examined. */
};

/* Appends commands that replace all rules of the table in one transaction. The elements of its maps
 * are preserved. */
void rules_print(const struct helper_bridge *b, const struct subnet *s,
                 const struct rules_forwarding *forwarding, struct buf *out);

/* Appends commands that replace the table that redirects DNS queries, as a HELPER_DNS request
 * specifies. With `bypass_nat`, the table also exempts the queries from other programs' NAT rules,
 * which requires connection tracking. */
void rules_print_dns(const struct helper_request *q, bool bypass_nat, struct buf *out);

extern const char *const rules_maps[]; /* The names of the port maps, NULL-terminated. */

/* An element in the output of "nft list map": its key and its target address. */
struct rules_element {
    struct str key, address;
};
/* Parses the next element of such output and advances `*at`. Returns false at the end. */
bool rules_next_element(const char **at, struct rules_element *ret);
