// SPDX-License-Identifier: Apache-2.0
/* Builds the authoritative DNS records (A, AAAA, SRV, CNAME, NS and SOA) for a name in the domain
 * of nomad-dns. resolve.c calls this once the service has been looked up. There is no I/O. */
#pragma once
#include "dns/service.h"

#define DNS_TTL 1 /* A client may use an instance for this many seconds after it has gone. */

struct dns_zone_query {
    const ldns_rdf *domain;
    const struct dns_address *server; /* The responder's address, for the NS and SOA records. */
    const ldns_rdf *owner;            /* The question's name, or the target of a CNAME. */
    const struct dns_name *name;      /* The parsed `owner`; never DNS_NAME_FOREIGN. */
    struct dns_service *service; /* NULL if the name is not a service name or the lookup failed. */
    size_t max;                  /* The size to which the response will be truncated. */
};

/* Adds the records for the response's question and sets its RCODE. Returns the target of an added
 * CNAME that the caller should follow, which the response owns, or else NULL. */
const ldns_rdf *dns_zone_answer(const struct dns_zone_query *q, ldns_pkt *response);
