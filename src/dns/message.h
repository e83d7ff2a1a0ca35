// SPDX-License-Identifier: Apache-2.0
/* Validates DNS queries for nomad-dns, and fits responses into the size that the client accepts.
 * ldns reads and writes the wire format. All functions are pure. */
#pragma once
#include <stdbool.h> /* Without it, ldns defines its own `bool`. */

#include <ldns/ldns.h>

#include "base/str.h"

enum {
    DNS_UDP_MIN = 512,
    DNS_UDP_MAX = 1232, /* Fits any network path without fragmentation. */
    DNS_TCP_MAX = 65535,
};

/* Parses a query and returns a new response without records, which the caller frees. Returns NULL
 * if the bytes should be ignored. The response has an error RCODE if the query is invalid or
 * unsupported; otherwise it has exactly one question. `*ret_udp_max` is set to its size limit over
 * UDP. */
ldns_pkt *dns_response_new(struct str query, size_t *ret_udp_max);

static inline ldns_rr *dns_question(const ldns_pkt *message)
{
    return ldns_rr_list_rr(ldns_pkt_question(message), 0);
}

/* Returns whether the RCODE, or its extension by EDNS, reports an error. */
static inline bool dns_has_error(const ldns_pkt *response)
{
    return ldns_pkt_get_rcode(response) != LDNS_RCODE_NOERROR ||
           ldns_pkt_edns_extended_rcode(response);
}

/* Replaces the content of `out` with the message. Records are removed from the end until it has at
 * most `max` bytes, and TC is set if one of them was not additional. Returns 0 or -ENOMEM. */
int dns_message_encode(ldns_pkt *message, size_t max, ldns_buffer *out);
