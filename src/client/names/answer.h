// SPDX-License-Identifier: Apache-2.0
/* What names below the agent's domain mean, and the answers to them. Pure.
 *
 *   SERVICE.service.DOMAIN               in the namespace "default"
 *   SERVICE.service.NAMESPACE.ns.DOMAIN
 *   TAG.SERVICE.service...               only instances with that tag
 *   _SERVICE._TAG.service...             the same as RFC 2782 has it; _tcp and _udp are no tags
 *   HEX.addr.DOMAIN                      that address, for SRV answers to point to */
#pragma once
#include <netinet/in.h>

#include "client/names/message.h"
#include "model/registration.h"

/* Nobody may believe in an instance that has gone for longer. */
#define NAMES_TTL 1

enum name_kind {
    NAME_ELSEWHERE, /* in another domain */
    NAME_MISSING,   /* in ours, and there will never be one */
    NAME_DOMAIN,    /* a part of the domain itself, above any service */
    NAME_SERVICE,
    NAME_ADDRESS,
};

struct name_meaning {
    enum name_kind kind;
    char service[64], tag[64], ns[129]; /* tag "": any */
    int family;                         /* of NAME_ADDRESS */
    struct in6_addr address;            /* or an in_addr at its beginning */
};
struct name_meaning name_parse(const char *name, const char *domain);

/* A whole message of `max` bytes at most into `p`; returns its size. `services` holds the
 * service_registrations of that name; NULL: that is not known, which is an error for now. */
size_t names_answer(const struct dns_question *q, const struct name_meaning *m, const char *domain,
                    const struct objs *services, uint64_t dice, unsigned char *p, size_t max);
