// SPDX-License-Identifier: Apache-2.0
/* Resolves a request, and follows the CNAME of a service whose address is a host name (RFC 1034,
 * 4.3.2), because the C library does not. */
#include <sys/random.h>

#include "dns/responder.h"

enum { CNAMES_MAX = 8 };

static void finish_request(struct dns_request *r, struct str response)
{
    ldns_pkt_free(take_ptr(r->response));
    r->send(r, response);
}

static struct str encode_message(const struct dns_request *r, ldns_pkt *message, size_t max)
{
    ldns_buffer *wire = r->listener->responder->wire;
    return message && dns_message_encode(message, max, wire) == 0
               ? str_n((const char *)ldns_buffer_begin(wire), ldns_buffer_position(wire))
               : (struct str){0};
}

static void send_response(struct dns_request *r)
{
    ldns_pkt_set_ra(r->response, r->listener->forwards);
    finish_request(r, encode_message(r, r->response, r->max));
}

static void respond_with_error(struct dns_request *r, ldns_pkt_rcode rcode)
{
    ldns_pkt_set_rcode(r->response, (uint8_t)rcode);
    ldns_pkt_set_aa(r->response, false);
    send_response(r);
}

static void on_query_forwarded(struct dns_request *r, struct str response)
{
    if (response.n)
        finish_request(r, response);
    else
        respond_with_error(r, LDNS_RCODE_SERVFAIL);
}

static bool copy_records(ldns_pkt *to, ldns_pkt_section section, const ldns_rr_list *from)
{
    for (size_t i = 0; i < ldns_rr_list_rr_count(from); i++) {
        ldns_rr *rr = ldns_rr_clone(ldns_rr_list_rr(from, i));
        if (!rr || !ldns_pkt_push_rr(to, section, rr)) {
            ldns_rr_free(rr);
            return false;
        }
    }
    return true;
}

/* Returns false if the target could not be resolved. */
static bool merge_target(struct dns_request *r, const ldns_pkt *from)
{
    const ldns_pkt_rcode rcode = ldns_pkt_get_rcode(from);
    if (ldns_pkt_qdcount(from) != 1 ||
        ldns_dname_compare(ldns_rr_owner(dns_question(from)), r->owner) != 0 ||
        (rcode != LDNS_RCODE_NOERROR && !(rcode == LDNS_RCODE_NXDOMAIN && r->listener->forwards)))
        return false;
    ldns_pkt_set_rcode(r->response, (uint8_t)rcode);
    ldns_pkt_set_tc(r->response, ldns_pkt_tc(from));
    return copy_records(r->response, LDNS_SECTION_ANSWER, ldns_pkt_answer(from)) &&
           (ldns_pkt_ancount(from) ||
            copy_records(r->response, LDNS_SECTION_AUTHORITY, ldns_pkt_authority(from)));
}

/* The clients of a listener that does not forward are resolvers, which can follow the CNAME. */
static void on_target_forwarded(struct dns_request *r, struct str response)
{
    ldns_pkt *from = NULL;
    if (response.n < LDNS_HEADER_SIZE ||
        ldns_wire2pkt(&from, (const uint8_t *)response.p, response.n) != LDNS_STATUS_OK)
        from = NULL;
    const bool is_resolved = from && merge_target(r, from);
    ldns_pkt_free(from);
    if (is_resolved || !r->listener->forwards)
        send_response(r);
    else
        respond_with_error(r, LDNS_RCODE_SERVFAIL);
}

static void forward_target(struct dns_request *r)
{
    uint16_t id = 0;
    ldns_rdf *name = getrandom(&id, sizeof(id), 0) > 0 ? ldns_rdf_clone(r->owner) : NULL;
    const ldns_rr_type type = ldns_rr_get_type(dns_question(r->response));
    ldns_pkt *query = name ? ldns_pkt_query_new(name, type, LDNS_RR_CLASS_IN, LDNS_RD) : NULL;
    if (query) {
        ldns_pkt_set_id(query, id);
        ldns_pkt_set_edns_udp_size(query, DNS_UDP_MAX);
    }
    const struct str wire = encode_message(r, query, DNS_UDP_MAX);
    ldns_pkt_free(query);
    if (wire.n)
        dns_forward(r, wire, on_target_forwarded);
    else
        respond_with_error(r, LDNS_RCODE_SERVFAIL);
}

static void answer_from_zone(struct dns_request *r, struct dns_service *service)
{
    struct dns_responder *d = r->listener->responder;
    const struct dns_zone_query q = {.domain = d->domain,
                                     .server = &r->listener->address,
                                     .owner = r->owner,
                                     .name = &r->name,
                                     .service = service,
                                     .max = r->max};
    const ldns_rdf *target = dns_zone_answer(&q, r->response);
    if (!target) {
        send_response(r);
        return;
    }
    r->owner = target;
    r->name = dns_name_parse(target, d->domain);
    if (++r->cnames > CNAMES_MAX)
        respond_with_error(r, LDNS_RCODE_SERVFAIL);
    else if (r->name.kind != DNS_NAME_FOREIGN)
        dns_catalog_find(d, r);
    else if (ldns_pkt_rd(r->response))
        forward_target(r);
    else
        send_response(r);
}

void dns_resolve(struct dns_request *r, struct str query)
{
    struct dns_responder *d = r->listener->responder;
    r->response = dns_response_new(query, &r->max);
    r->max = r->over_tcp ? DNS_TCP_MAX : r->max;
    r->found = answer_from_zone;
    if (!r->response) {
        finish_request(r, (struct str){0});
        return;
    }
    if (dns_has_error(r->response)) {
        send_response(r);
        return;
    }
    r->owner = ldns_rr_owner(dns_question(r->response));
    r->name = dns_name_parse(r->owner, d->domain);
    if (r->name.kind != DNS_NAME_FOREIGN)
        dns_catalog_find(d, r);
    else if (r->listener->forwards)
        dns_forward(r, query, on_query_forwarded);
    else
        respond_with_error(r, LDNS_RCODE_REFUSED);
}
