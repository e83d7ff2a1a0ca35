// SPDX-License-Identifier: Apache-2.0
/* Builds the authoritative records of the responder's domain. Pure. */
#pragma once
#include "dns/service.h"

#define DNS_TTL 1 /* A client may use an instance for this many seconds after it has gone. */

struct dns_zone_query {
    const ldns_rdf *domain;
    const struct dns_address *server; /* The NS and SOA records name it. */
    const ldns_rdf *owner;            /* It is the question's name, or the target of a CNAME. */
    const struct dns_name *name;      /* This is its meaning, which is not DNS_NAME_FOREIGN. */
    struct dns_service *service;      /* It is NULL if the name is no service's or is not known. */
    size_t max;                       /* The response is cut to this size later. */
};

/* Adds the records for the response's question, and sets its RCODE. If it has added a CNAME that
 * should be followed, it returns the target, which belongs to the response. */
const ldns_rdf *dns_zone_answer(const struct dns_zone_query *q, ldns_pkt *response);
