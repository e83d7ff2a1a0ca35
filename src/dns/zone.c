// SPDX-License-Identifier: Apache-2.0
#include "dns/zone.h"

enum { RECORD_SIZE_MIN = 16 }; /* This is an A record with a compressed name. */

struct answer {
    const struct dns_zone_query *q;
    ldns_pkt *response;
    ldns_rr_type type;
    size_t count; /* The number of answer records that this call has added. */
    bool failed;
};

static ldns_rdf *int16_new(int64_t value)
{
    return ldns_native2rdf_int16(LDNS_RDF_TYPE_INT16, (uint16_t)value);
}

static ldns_rdf *int32_new(uint32_t value)
{
    return ldns_native2rdf_int32(LDNS_RDF_TYPE_INT32, value);
}

/* Takes ownership of the fields. A NULL field marks the answer as failed. */
static void add_record(struct answer *a, ldns_pkt_section section, const ldns_rdf *owner,
                       ldns_rr_type type, ldns_rdf *const *fields, size_t n)
{
    ldns_rr *rr = ldns_rr_new();
    for (size_t i = 0; i < n; i++)
        if (!rr || !fields[i] || !ldns_rr_push_rdf(rr, fields[i])) {
            ldns_rdf_deep_free(fields[i]);
            a->failed = true;
        }
    if (!a->failed) {
        ldns_rr_set_owner(rr, ldns_rdf_clone(owner));
        ldns_rr_set_type(rr, type);
        ldns_rr_set_ttl(rr, DNS_TTL);
        a->failed = !ldns_rr_owner(rr) || !ldns_pkt_push_rr(a->response, section, rr);
    }
    if (a->failed)
        ldns_rr_free(rr);
    a->count += section == LDNS_SECTION_ANSWER;
}

static void add_address(struct answer *a, ldns_pkt_section section, const ldns_rdf *owner,
                        const struct dns_address *address)
{
    const bool v4 = address->family == AF_INET;
    ldns_rdf *field =
        ldns_rdf_new_frm_data(v4 ? LDNS_RDF_TYPE_A : LDNS_RDF_TYPE_AAAA,
                              v4 ? LDNS_IP4ADDRLEN : LDNS_IP6ADDRLEN, &address->bytes);
    add_record(a, section, owner, v4 ? LDNS_RR_TYPE_A : LDNS_RR_TYPE_AAAA, &field, 1);
}

/* There are no zone transfers, so only the last number, the negative TTL, has an effect. */
static void add_soa(struct answer *a, ldns_pkt_section section)
{
    ldns_rdf *local_part = ldns_dname_new_frm_str("hostmaster");
    ldns_rdf *const fields[] = {dns_name_of_address(a->q->server, a->q->domain),
                                local_part ? ldns_dname_cat_clone(local_part, a->q->domain) : NULL,
                                int32_new(1),
                                int32_new(3600),
                                int32_new(600),
                                int32_new(86400),
                                int32_new(DNS_TTL)};
    ldns_rdf_deep_free(local_part);
    add_record(a, section, a->q->domain, LDNS_RR_TYPE_SOA, fields, ARRAY_LEN(fields));
}

static bool wants_type(const struct answer *a, ldns_rr_type type)
{
    return a->type == type || a->type == LDNS_RR_TYPE_ANY;
}

static bool wants_address(const struct answer *a, const struct dns_address *address)
{
    return address->family &&
           wants_type(a, address->family == AF_INET ? LDNS_RR_TYPE_A : LDNS_RR_TYPE_AAAA);
}

static void answer_apex(struct answer *a)
{
    if (wants_type(a, LDNS_RR_TYPE_SOA))
        add_soa(a, LDNS_SECTION_ANSWER);
    if (!wants_type(a, LDNS_RR_TYPE_NS))
        return;
    ldns_rdf *server = dns_name_of_address(a->q->server, a->q->domain);
    add_record(a, LDNS_SECTION_ANSWER, a->q->owner, LDNS_RR_TYPE_NS, &server, 1);
}

/* HAProxy gives each additional address to one instance only, so equal ones are repeated. */
static void add_srv(struct answer *a, const struct dns_member *m)
{
    ldns_rdf *target = m->address.family ? dns_name_of_address(&m->address, a->q->domain)
                                         : ldns_dname_new_frm_str(m->instance.address);
    ldns_rdf *const fields[] = {int16_new(1), int16_new(1), int16_new(m->instance.port), target};
    add_record(a, LDNS_SECTION_ANSWER, a->q->owner, LDNS_RR_TYPE_SRV, fields, ARRAY_LEN(fields));
    if (!a->failed && m->address.family)
        add_address(a, LDNS_SECTION_ADDITIONAL, target, &m->address);
}

/* A name with a CNAME may have no addresses of its own (RFC 1034, 3.6.2), so a service is an alias
 * only if all its instances have host names. */
static const ldns_rdf *answer_service(struct answer *a)
{
    struct dns_service *s = a->q->service;
    const struct dns_member *alias = NULL, *m;
    bool has_address = false;
    /* One record more than can fit makes the response truncated. */
    for (size_t cursor = 0; a->count <= a->q->max / RECORD_SIZE_MIN &&
                            (m = dns_service_next(s, a->q->name->tag, &cursor));) {
        has_address |= m->address.family != 0;
        alias = m->address.family ? alias : m;
        if (a->type == LDNS_RR_TYPE_SRV && dns_service_claim(s, m->endpoint_pass))
            add_srv(a, m);
        else if (wants_address(a, &m->address) && dns_service_claim(s, m->address_pass))
            add_address(a, LDNS_SECTION_ANSWER, a->q->owner, &m->address);
    }
    if (!has_address && !alias)
        ldns_pkt_set_rcode(a->response, LDNS_RCODE_NXDOMAIN);
    if (has_address || !alias || a->type == LDNS_RR_TYPE_SRV)
        return NULL;
    ldns_rdf *target = ldns_dname_new_frm_str(alias->instance.address);
    add_record(a, LDNS_SECTION_ANSWER, a->q->owner, LDNS_RR_TYPE_CNAME, &target, 1);
    return wants_type(a, LDNS_RR_TYPE_CNAME) ? NULL : target;
}

const ldns_rdf *dns_zone_answer(const struct dns_zone_query *q, ldns_pkt *response)
{
    struct answer a = {.q = q,
                       .response = response,
                       .type = ldns_rr_get_type(dns_question(response)),
                       .failed = q->name->kind == DNS_NAME_SERVICE && !q->service};
    const ldns_rdf *target = NULL;
    if (q->name->kind == DNS_NAME_SERVICE && q->service)
        target = answer_service(&a);
    else if (q->name->kind == DNS_NAME_APEX)
        answer_apex(&a);
    else if (q->name->kind == DNS_NAME_ADDRESS && wants_address(&a, &q->name->address))
        add_address(&a, LDNS_SECTION_ANSWER, q->owner, &q->name->address);
    else if (q->name->kind == DNS_NAME_MISSING)
        ldns_pkt_set_rcode(response, LDNS_RCODE_NXDOMAIN);
    if (a.count == 0 && !a.failed)
        add_soa(&a, LDNS_SECTION_AUTHORITY);
    ldns_pkt_set_aa(response, !a.failed);
    if (a.failed)
        ldns_pkt_set_rcode(response, LDNS_RCODE_SERVFAIL);
    return a.failed ? NULL : target;
}
