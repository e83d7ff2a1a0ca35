// SPDX-License-Identifier: Apache-2.0
/* Fuzzes queries to the DNS responder. The first byte varies the size limit, and the response must
 * be a valid DNS message within it. */
#include "dns/zone.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void fill_response(ldns_pkt *response, size_t max, uint8_t seed)
{
    static const char *tags[] = {"v1", "v2"};
    struct dns_instance all[] = {{"10.0.0.1", 80, {tags, 1}},
                                 {"fd00::1", 80, {tags, 2}},
                                 {"a.example.com", 80, {tags + 1, 1}}};
    void *items[] = {&all[0], &all[1], &all[2]};
    const struct dns_address server = dns_address_parse("127.0.0.46");
    ldns_rdf *domain = ldns_dname_new_frm_str("nomad");
    const ldns_rdf *owner = ldns_rr_owner(dns_question(response));
    const struct dns_name name = dns_name_parse(owner, domain);
    const struct dns_zone_query q = {
        domain, &server, owner, &name, dns_service_new(&(struct objs){items, 3}, seed), max};
    if (name.kind != DNS_NAME_FOREIGN)
        (void)dns_zone_answer(&q, response);
    dns_service_free(q.service);
    ldns_rdf_deep_free(domain);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    size_t max;
    ldns_pkt *response =
        size ? dns_response_new(str_n((const char *)data + 1, size - 1), &max) : NULL;
    ldns_pkt *again;
    if (!response)
        return 0;
    max += data[0];
    if (!dns_has_error(response))
        fill_response(response, max, data[0]);
    ldns_buffer *wire = ldns_buffer_new(DNS_UDP_MIN);
    if (dns_message_encode(response, max, wire) < 0 || ldns_buffer_position(wire) > max ||
        ldns_wire2pkt(&again, ldns_buffer_begin(wire), ldns_buffer_position(wire)) !=
            LDNS_STATUS_OK)
        abort();
    ldns_pkt_free(again);
    ldns_pkt_free(response);
    ldns_buffer_free(wire);
    return 0;
}
