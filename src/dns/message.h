// SPDX-License-Identifier: Apache-2.0
/* Validates queries and fits responses into the size that their client accepts. ldns reads and
 * writes the wire format. Pure. */
#pragma once
#include <stdbool.h> /* Without it, ldns defines its own `bool`. */

#include <ldns/ldns.h>

#include "base/str.h"

enum {
    DNS_UDP_MIN = 512,
    DNS_UDP_MAX = 1232, /* It fits any path without fragments. */
    DNS_TCP_MAX = 65535,
};

/* Returns a response without records, or NULL if the bytes deserve none. Its RCODE is not NOERROR
 * if the query is invalid or not supported; otherwise it has one question. `ret_udp_max` gets the
 * size that the response may have over UDP. */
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
