// SPDX-License-Identifier: Apache-2.0
#include "dns/message.h"

#include <errno.h>

enum { BADVERS_EXTENSION = 1 }; /* These are the upper bits of RCODE 16 (RFC 6891). */

/* ldns takes the OPT and TSIG records out of the additional section. */
static size_t count_opt_records(struct str wire, const ldns_pkt *query)
{
    return (size_t)LDNS_ARCOUNT(wire.p) - ldns_rr_list_rr_count(ldns_pkt_additional(query)) -
           (ldns_pkt_tsig(query) != NULL);
}

static ldns_pkt_rcode check_query(struct str wire, const ldns_pkt *query)
{
    if (LDNS_OPCODE_WIRE(wire.p) != LDNS_PACKET_QUERY)
        return LDNS_RCODE_NOTIMPL;
    if (!query || ldns_pkt_qdcount(query) != 1 || count_opt_records(wire, query) > 1)
        return LDNS_RCODE_FORMERR;
    const ldns_rr_type type = ldns_rr_get_type(dns_question(query));
    const ldns_rr_class class = ldns_rr_get_class(dns_question(query));
    return (class != LDNS_RR_CLASS_IN && class != LDNS_RR_CLASS_ANY) || type == LDNS_RR_TYPE_AXFR ||
                   type == LDNS_RR_TYPE_IXFR
               ? LDNS_RCODE_REFUSED
               : LDNS_RCODE_NOERROR;
}

static void answer_edns(const ldns_pkt *query, ldns_pkt *response)
{
    ldns_pkt_set_edns_udp_size(response, DNS_UDP_MAX);
    ldns_pkt_set_edns_do(response, ldns_pkt_edns_do(query));
    if (ldns_pkt_edns_version(query) > 0) {
        ldns_pkt_set_rcode(response, LDNS_RCODE_NOERROR);
        ldns_pkt_set_edns_extended_rcode(response, BADVERS_EXTENSION);
    }
}

ldns_pkt *dns_response_new(struct str wire, size_t *ret_udp_max)
{
    ldns_pkt *query = NULL;
    if (wire.n < LDNS_HEADER_SIZE || LDNS_QR_WIRE(wire.p))
        return NULL;
    ldns_pkt *response = ldns_pkt_new();
    if (!response)
        return NULL;
    if (ldns_wire2pkt(&query, (const uint8_t *)wire.p, wire.n) != LDNS_STATUS_OK)
        query = NULL;
    ldns_pkt_set_id(response, LDNS_ID_WIRE(wire.p));
    ldns_pkt_set_qr(response, true);
    ldns_pkt_set_opcode(response, LDNS_OPCODE_WIRE(wire.p));
    ldns_pkt_set_rd(response, LDNS_RD_WIRE(wire.p));
    ldns_pkt_set_cd(response, LDNS_CD_WIRE(wire.p));
    ldns_pkt_set_rcode(response, (uint8_t)check_query(wire, query));
    *ret_udp_max = DNS_UDP_MIN;
    if (query && ldns_pkt_edns(query)) {
        answer_edns(query, response);
        *ret_udp_max = MIN(MAX(ldns_pkt_edns_udp_size(query), DNS_UDP_MIN), DNS_UDP_MAX);
    }
    if (query && ldns_pkt_qdcount(query) == 1) { /* The question keeps the case of its letters. */
        ldns_rr_list *empty = ldns_pkt_question(response);
        ldns_pkt_set_question(response, ldns_pkt_question(query));
        ldns_pkt_set_qdcount(response, 1);
        ldns_pkt_set_question(query, empty);
    }
    ldns_pkt_free(query);
    return response;
}

/* Returns an upper bound of the bytes that this saves, or 0 if there is no record. */
static size_t remove_last_record(ldns_pkt *m, bool may_truncate)
{
    const struct {
        ldns_pkt_section section;
        ldns_rr_list *records;
    } sections[] = {{LDNS_SECTION_ADDITIONAL, ldns_pkt_additional(m)},
                    {LDNS_SECTION_AUTHORITY, ldns_pkt_authority(m)},
                    {LDNS_SECTION_ANSWER, ldns_pkt_answer(m)}};
    for (size_t i = 0; i < ARRAY_LEN(sections); i++) {
        ldns_rr *rr = ldns_rr_list_pop_rr(sections[i].records);
        if (!rr)
            continue;
        const size_t size = ldns_rr_uncompressed_size(rr);
        ldns_rr_free(rr);
        ldns_pkt_set_section_count(m, sections[i].section,
                                   (uint16_t)ldns_rr_list_rr_count(sections[i].records));
        if (may_truncate && sections[i].section != LDNS_SECTION_ADDITIONAL)
            ldns_pkt_set_tc(m, true);
        return size;
    }
    return 0;
}

int dns_message_encode(ldns_pkt *message, size_t max, ldns_buffer *out)
{
#if LDNS_REVISION >= 0x010800
    /* Compression takes longer than all the rest, and most messages fit without it. */
    ldns_buffer_clear(out);
    if (ldns_pkt2buffer_wire_compress(out, message, NULL) == LDNS_STATUS_OK &&
        ldns_buffer_position(out) <= MIN(max, (size_t)DNS_UDP_MIN))
        return 0;
#endif
    for (;;) {
        ldns_buffer_clear(out);
        if (ldns_pkt2buffer_wire(out, message) != LDNS_STATUS_OK)
            return -ENOMEM;
        if (ldns_buffer_position(out) <= max)
            return 0;
        for (size_t saved = 0, one; saved < ldns_buffer_position(out) - max; saved += one)
            /* Over TCP, a client has no way to get more. */
            if (!(one = remove_last_record(message, max < DNS_TCP_MAX)))
                return -ENOMEM;
    }
}
