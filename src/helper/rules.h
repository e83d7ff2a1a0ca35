// SPDX-License-Identifier: Apache-2.0
/* Our table as commands of nft(8), one a bridge. Mapped ports are elements of its maps, so one more
 * allocation costs no rule. Pure. */
#pragma once
#include "base/buf.h"
#include "helper/address.h"
#include "helper/message.h"

struct rules_table {
    char z[32];
};
struct rules_table rules_table_of(const char *bridge);

enum { RULES_FAMILIES = 2 }; /* These are IPv4 and IPv6. */

/* Says where only the bridge has needed forwarding, so that other packets must still be dropped. */
struct rules_closure {
    struct strs bridges; /* The packets of all our bridges pass. */
    struct strs interfaces[RULES_FAMILIES];
    bool is_global[RULES_FAMILIES]; /* It has been turned on for the whole machine. */
    bool had_ip_forward;            /* That setting was on before the interfaces were examined. */
};

/* The whole table in one transaction. What its maps hold stays. */
void rules_print(const struct helper_bridge *b, const struct subnet *s,
                 const struct rules_closure *closure, struct buf *out);

/* Replaces the table that redirects DNS queries as a HELPER_DNS request says. With
 * `has_rivals`, it also protects them from the NAT rules of others, which takes connection
 * tracking. */
void rules_print_dns(const struct helper_request *q, bool has_rivals, struct buf *out);

extern const char *const rules_maps[]; /* up to NULL */

/* In nft's list of a map: where each element leads. */
struct rules_element {
    struct str key, address;
};
/* The next one behind *at, which moves on; false at the end. */
bool rules_next_element(const char **at, struct rules_element *ret);
