// SPDX-License-Identifier: Apache-2.0
#include "client/names/message.h"

#include <ctype.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <sys/socket.h>

#define HEADER 12
#define OPT_SIZE 11 /* of the record that answers EDNS */

/* ---- questions ---- */

static int read_name(const ns_msg *m, struct dns_question *ret)
{
    ns_rr rr;
    ns_msg copy = *m;
    if (ns_parserr(&copy, ns_s_qd, 0, &rr) < 0)
        return -EBADMSG;
    size_t n = strlen(ns_rr_name(rr));
    if (n >= sizeof(ret->name))
        return -EBADMSG;
    for (size_t i = 0; i <= n; i++)
        ret->name[i] = (char)tolower((unsigned char)ns_rr_name(rr)[i]);
    if (n > 1 && ret->name[n - 1] == '.')
        ret->name[n - 1] = '\0';
    ret->type = (uint16_t)ns_rr_type(rr);
    return ns_rr_class(rr) == ns_c_in || ns_rr_class(rr) == ns_c_any ? 0 : ns_r_refused;
}

/* How much the asker takes over UDP. */
static void read_edns(const ns_msg *m, struct dns_question *ret)
{
    ns_rr rr;
    ns_msg copy = *m;
    for (int i = 0; i < ns_msg_count(copy, ns_s_ar); i++)
        if (ns_parserr(&copy, ns_s_ar, i, &rr) == 0 && ns_rr_type(rr) == ns_t_opt) {
            size_t size = ns_rr_class(rr); /* that is where it stands */
            ret->edns = true;
            ret->max = MIN(MAX(size, (size_t)DNS_UDP_MIN), (size_t)DNS_UDP_MAX);
        }
}

int dns_read(const void *p, size_t n, struct dns_question *ret)
{
    ns_msg m;
    const unsigned char *b = p;
    if (n < HEADER || n > DNS_TCP_MAX || b[2] & 0x80) /* an answer */
        return -EBADMSG;
    *ret = (struct dns_question){
        .id = (uint16_t)ns_get16(b), .recursion = b[2] & 1, .max = DNS_UDP_MIN};
    if (((b[2] >> 3) & 15) != ns_o_query) {
        ret->rcode = ns_r_notimpl;
        return 0;
    }
    if (ns_initparse(p, (int)n, &m) < 0 || ns_msg_count(m, ns_s_qd) != 1) {
        ret->rcode = ns_r_formerr;
        return 0;
    }
    int r = read_name(&m, ret);
    read_edns(&m, ret);
    ret->rcode = r < 0 ? ns_r_formerr : r;
    return 0;
}

/* ---- answers ---- */

static void put16(struct dns_writer *w, size_t at, unsigned v)
{
    ns_put16(v, w->p + at);
}

static bool add_name(struct dns_writer *w, const char *name)
{
    int n = ns_name_compress(name, w->p + w->n, w->max - w->n, w->names,
                             w->names + ARRAY_LEN(w->names));
    if (n < 0)
        return false;
    w->n += (size_t)n;
    return true;
}

void dns_begin(struct dns_writer *w, const struct dns_question *q, int rcode, unsigned char *p,
               size_t max)
{
    *w = (struct dns_writer){.p = p, .n = HEADER, .max = max - (q->edns ? OPT_SIZE : 0)};
    w->names[0] = p;
    memset(p, 0, HEADER);
    put16(w, 0, q->id);
    p[2] = (unsigned char)(0x84 | q->recursion); /* an answer, with authority */
    p[3] = (unsigned char)(0x80 | rcode); /* recursion is there, as far as anybody needs it */
    if (!*q->name || !add_name(w, q->name))
        return;
    put16(w, w->n, q->type);
    put16(w, w->n + 2, ns_c_in);
    w->n += 4;
    put16(w, 4, 1);
}

/* Name and head of a record; what it holds follows. */
static bool begin_record(struct dns_writer *w, const char *name, int type, uint32_t ttl)
{
    if (!add_name(w, name) || w->max - w->n < 10)
        return false;
    put16(w, w->n, (unsigned)type);
    put16(w, w->n + 2, ns_c_in);
    ns_put32(ttl, w->p + w->n + 4);
    w->n += 10;
    return true;
}

static bool end_record(struct dns_writer *w, size_t start, size_t data, enum dns_section s, bool ok)
{
    if (!ok) {
        ns_name_rollback(w->p + start, w->names, w->names + ARRAY_LEN(w->names));
        w->n = start;
        return false;
    }
    size_t count = 6 + 2 * (size_t)s;
    put16(w, data - 2, (unsigned)(w->n - data));
    put16(w, count, ns_get16(w->p + count) + 1u);
    return true;
}

static bool add_bytes(struct dns_writer *w, const void *p, size_t n)
{
    if (w->max - w->n < n)
        return false;
    memcpy(w->p + w->n, p, n);
    w->n += n;
    return true;
}

bool dns_add_address(struct dns_writer *w, enum dns_section s, const char *name, uint32_t ttl,
                     int family, const void *address)
{
    size_t start = w->n;
    bool v4 = family == AF_INET, ok = begin_record(w, name, v4 ? ns_t_a : ns_t_aaaa, ttl);
    size_t data = w->n;
    ok = ok && add_bytes(w, address, v4 ? sizeof(struct in_addr) : sizeof(struct in6_addr));
    return end_record(w, start, data, s, ok);
}

bool dns_add_srv(struct dns_writer *w, const char *name, uint32_t ttl, uint16_t port,
                 const char *target)
{
    unsigned char head[6] = {0, 1, 0, 1}; /* priority, weight */
    size_t start = w->n;
    bool ok = begin_record(w, name, ns_t_srv, ttl);
    size_t data = w->n;
    ns_put16(port, head + 4);
    ok = ok && add_bytes(w, head, sizeof(head)) && add_name(w, target);
    return end_record(w, start, data, DNS_ANSWER, ok);
}

bool dns_add_alias(struct dns_writer *w, const char *name, uint32_t ttl, const char *target)
{
    size_t start = w->n;
    bool ok = begin_record(w, name, ns_t_cname, ttl);
    size_t data = w->n;
    return end_record(w, start, data, DNS_ANSWER, ok && add_name(w, target));
}

bool dns_add_soa(struct dns_writer *w, const char *domain, uint32_t ttl)
{
    /* serial, refresh, retry, expire, minimum: nobody copies this zone */
    const uint32_t numbers[] = {1, 3600, 600, 86400, ttl};
    unsigned char bytes[sizeof(numbers)];
    char mailbox[NS_MAXDNAME];
    size_t start = w->n;
    bool ok = begin_record(w, domain, ns_t_soa, ttl);
    size_t data = w->n;
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++)
        ns_put32(numbers[i], bytes + 4 * i);
    snprintf(mailbox, sizeof(mailbox), "hostmaster.%.900s", domain);
    ok = ok && add_name(w, domain) && add_name(w, mailbox) && add_bytes(w, bytes, sizeof(bytes));
    return end_record(w, start, data, DNS_AUTHORITY, ok);
}

void dns_set_cut(struct dns_writer *w)
{
    w->p[2] |= 2;
}

size_t dns_end(struct dns_writer *w, const struct dns_question *q)
{
    unsigned char opt[OPT_SIZE] = {0, 0, ns_t_opt, DNS_UDP_MAX >> 8, DNS_UDP_MAX & 255};
    if (!q->edns)
        return w->n;
    w->max += OPT_SIZE;
    add_bytes(w, opt, sizeof(opt));
    put16(w, 10, ns_get16(w->p + 10) + 1u);
    return w->n;
}
