// SPDX-License-Identifier: Apache-2.0
/* Parses the DNS names in the domain that nomad-dns serves. All functions are pure.
 *
 *   SERVICE.service.DOMAIN               a service in the namespace "default"
 *   SERVICE.service.NAMESPACE.ns.DOMAIN  a service in another namespace
 *   TAG.SERVICE.service...               only the instances with that tag
 *   _SERVICE._TAG.service...             the same in the form of RFC 2782
 *   HEX.addr.DOMAIN                      that address, as the target of SRV records
 *
 * The labels _tcp and _udp are not tags. */
#pragma once
#include <netinet/in.h>

#include "dns/message.h"

enum dns_name_kind {
    DNS_NAME_FOREIGN,  /* A name in another domain. */
    DNS_NAME_MISSING,  /* A name that can never exist. */
    DNS_NAME_APEX,     /* The domain itself. */
    DNS_NAME_INTERIOR, /* A name without records, but possibly with children (RFC 8020). */
    DNS_NAME_SERVICE,
    DNS_NAME_ADDRESS,
};

struct dns_address {
    int family;            /* 0 if there is no address. */
    struct in6_addr bytes; /* An IPv4 address takes the first four, and the others are zero. */
};

struct dns_name {
    enum dns_name_kind kind;
    char service[LDNS_MAX_LABELLEN + 1], tag[LDNS_MAX_LABELLEN + 1], ns[LDNS_MAX_LABELLEN + 1];
    struct dns_address address;
};

/* Classifies `name`, ignoring case. The result is in lower case, and its tag is empty if all
 * instances match. */
struct dns_name dns_name_parse(const ldns_rdf *name, const ldns_rdf *domain);
/* Returns the name HEX.addr.DOMAIN, which the caller frees, or NULL if memory runs out. */
ldns_rdf *dns_name_of_address(const struct dns_address *address, const ldns_rdf *domain);
/* Parses an IP address. The result's family is 0 if the text is not one. */
struct dns_address dns_address_parse(const char *text);
