// SPDX-License-Identifier: Apache-2.0
/* Interprets the names below the responder's domain. Pure.
 *
 *   SERVICE.service.DOMAIN               a service of the namespace "default"
 *   SERVICE.service.NAMESPACE.ns.DOMAIN
 *   TAG.SERVICE.service...               only the instances with that tag
 *   _SERVICE._TAG.service...             the same in the form of RFC 2782
 *   HEX.addr.DOMAIN                      that address, as the target of SRV records
 *
 * The labels _tcp and _udp are not tags. */
#pragma once
#include <netinet/in.h>

#include "dns/message.h"

enum dns_name_kind {
    DNS_NAME_FOREIGN,  /* It is in another domain. */
    DNS_NAME_MISSING,  /* It can never exist. */
    DNS_NAME_APEX,     /* It is the domain itself. */
    DNS_NAME_INTERIOR, /* It has no records, but names below it may have some (RFC 8020). */
    DNS_NAME_SERVICE,
    DNS_NAME_ADDRESS,
};

struct dns_address {
    int family;            /* It is 0 if there is no address. */
    struct in6_addr bytes; /* An IPv4 address takes the first four, and the others are zero. */
};

struct dns_name {
    enum dns_name_kind kind;
    char service[LDNS_MAX_LABELLEN + 1], tag[LDNS_MAX_LABELLEN + 1], ns[LDNS_MAX_LABELLEN + 1];
    struct dns_address address;
};

/* Ignores case. The result is in lower case, and its tag is empty if any instance will do. */
struct dns_name dns_name_parse(const ldns_rdf *name, const ldns_rdf *domain);
/* Returns the address's name below the domain, or NULL if memory is short. */
ldns_rdf *dns_name_of_address(const struct dns_address *address, const ldns_rdf *domain);
/* The family of the result is 0 if the text is no IP address. */
struct dns_address dns_address_parse(const char *text);
