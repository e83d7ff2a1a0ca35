// SPDX-License-Identifier: Apache-2.0
/* DNS messages as far as a responder for one domain needs them. Names and compression are
 * libresolv's. Pure. */
#pragma once
#include <arpa/nameser.h>

#include "base/str.h"

#define DNS_UDP_MIN 512
#define DNS_UDP_MAX 1232 /* fits any path without fragments */
#define DNS_TCP_MAX 65535

struct dns_question {
    uint16_t id, type;
    bool recursion, edns;
    size_t max;             /* bytes that an answer over UDP may have */
    int rcode;              /* ns_r_noerror, or what is wrong with it */
    char name[NS_MAXDNAME]; /* in small letters, without a dot at its end; "." is the root */
};

/* -EBADMSG: not worth an answer. */
int dns_read(const void *p, size_t n, struct dns_question *ret);

/* An answer as it grows. */
struct dns_writer {
    unsigned char *p;
    size_t n, max;
    const unsigned char *names[64]; /* for compression */
};

/* Header and question; max: of the whole message, DNS_UDP_MIN at least. */
void dns_begin(struct dns_writer *w, const struct dns_question *q, int rcode, unsigned char *p,
               size_t max);
enum dns_section { DNS_ANSWER, DNS_AUTHORITY, DNS_ADDITIONAL };
/* All return false, and leave the message as it was, once there is no room. Sections in their
 * order. The address is that of a struct in_addr or in6_addr. */
bool dns_add_address(struct dns_writer *w, enum dns_section s, const char *name, uint32_t ttl,
                     int family, const void *address);
bool dns_add_srv(struct dns_writer *w, const char *name, uint32_t ttl, uint16_t port,
                 const char *target);
/* The name is another's. */
bool dns_add_alias(struct dns_writer *w, const char *name, uint32_t ttl, const char *target);
/* Says for how long it may be believed that something is not there. */
bool dns_add_soa(struct dns_writer *w, const char *domain, uint32_t ttl);
static inline bool dns_has_answer(const struct dns_writer *w)
{
    return w->p[6] | w->p[7];
}
void dns_set_cut(struct dns_writer *w); /* ask again over TCP */
/* The whole message's size. */
size_t dns_end(struct dns_writer *w, const struct dns_question *q);
