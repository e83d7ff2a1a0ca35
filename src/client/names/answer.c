// SPDX-License-Identifier: Apache-2.0
#include "client/names/answer.h"

#include <arpa/inet.h>
#include <stdio.h>

#include "base/hash.h"
#include "base/name.h"

#define LABELS_MAX 8

/* ---- names ---- */

struct labels {
    char text[NS_MAXDNAME];
    const char *items[LABELS_MAX]; /* the last one first */
    size_t n;
};

/* False: too many. Labels with dots in them have no meaning here, so none needs its escapes. */
static bool split(const char *name, size_t n, struct labels *ret)
{
    snprintf(ret->text, sizeof(ret->text), "%.*s", (int)n, name);
    for (ret->n = 0; *ret->text; ret->n++) {
        char *dot = strrchr(ret->text, '.');
        if (ret->n == LABELS_MAX)
            return false;
        ret->items[ret->n] = dot ? dot + 1 : ret->text;
        if (!dot) {
            ret->n++;
            break;
        }
        *dot = '\0';
    }
    return true;
}

static bool read_address(const char *hex, struct name_meaning *ret)
{
    size_t n = strlen(hex);
    if (n != 8 && n != 32)
        return false;
    for (size_t i = 0; i < n / 2; i++) {
        unsigned byte;
        if (strspn(hex, "0123456789abcdef") != n || sscanf(hex + 2 * i, "%2x", &byte) != 1)
            return false;
        ret->address.s6_addr[i] = (uint8_t)byte;
    }
    ret->family = n == 8 ? AF_INET : AF_INET6;
    return true;
}

static bool take(char *to, size_t size, const char *label)
{
    return *label && (size_t)snprintf(to, size, "%s", label) < size;
}

/* What is left of "service". */
static bool read_service(const struct labels *l, size_t at, struct name_meaning *ret)
{
    const char *name = at < l->n ? l->items[at] : "", *more = at + 1 < l->n ? l->items[at + 1] : "";
    if (at + 2 < l->n || !*name)
        return false;
    if (*name != '_')
        return take(ret->service, sizeof(ret->service), name) &&
               (!*more || take(ret->tag, sizeof(ret->tag), more));
    return *more == '_' && take(ret->service, sizeof(ret->service), more + 1) &&
           (streq(name, "_tcp") || streq(name, "_udp") ||
            take(ret->tag, sizeof(ret->tag), name + 1));
}

static enum name_kind judge(const struct labels *l, struct name_meaning *ret)
{
    size_t at = 0;
    snprintf(ret->ns, sizeof(ret->ns), "default");
    if (l->n == 2 && streq(l->items[0], "addr"))
        return read_address(l->items[1], ret) ? NAME_ADDRESS : NAME_MISSING;
    if (l->n > 1 && streq(l->items[0], "ns")) {
        /* To the servers, "*" would mean all namespaces. */
        if (!name_is_valid(str_of(l->items[1]), "-_") ||
            !take(ret->ns, sizeof(ret->ns), l->items[1]))
            return NAME_MISSING;
        at = 2;
    }
    if (at == l->n)
        return NAME_DOMAIN;
    if (l->n == 1 && (streq(l->items[0], "ns") || streq(l->items[0], "addr")))
        return NAME_DOMAIN;
    if (!streq(l->items[at], "service"))
        return NAME_MISSING;
    if (at + 1 == l->n)
        return NAME_DOMAIN;
    return read_service(l, at + 1, ret) ? NAME_SERVICE : NAME_MISSING;
}

struct name_meaning name_parse(const char *name, const char *domain)
{
    struct name_meaning ret = {0};
    struct labels l = {0};
    size_t n = strlen(name), d = strlen(domain);
    if (n < d || !streq(name + n - d, domain) || (n > d && name[n - d - 1] != '.'))
        return ret;
    ret.kind = n == d ? NAME_DOMAIN : split(name, n - d - 1, &l) ? judge(&l, &ret) : NAME_MISSING;
    return ret;
}

/* ---- answers ---- */

struct found {
    const struct service_registration *r;
    int family; /* 0: its address is a name */
    struct in6_addr address;
};

struct answer {
    const struct dns_question *q;
    const char *domain;
    struct dns_writer w;
    struct found *items;
    size_t n;
};

static bool has_tag(const struct service_registration *r, const char *tag)
{
    for (size_t i = 0; i < r->tags.n; i++)
        if (strcasecmp(r->tags.items[i], tag) == 0)
            return true;
    return !*tag;
}

/* Those that may be called, in any order. */
static void choose(struct answer *a, const struct objs *services, const char *tag, uint64_t dice)
{
    OBJS_FOR (const struct service_registration, r, *services) {
        struct found f = {.r = r};
        if (isempty(r->address) || streq(nonull(r->status), REGISTRATION_CRITICAL) ||
            !has_tag(r, tag))
            continue;
        if (inet_pton(AF_INET, r->address, &f.address) == 1)
            f.family = AF_INET;
        else if (inet_pton(AF_INET6, r->address, &f.address) == 1)
            f.family = AF_INET6;
        dice = dice * 6364136223846793005u + 1442695040888963407u;
        size_t at = (size_t)((dice >> 33) % (a->n + 1));
        a->items[a->n++] = a->items[at];
        a->items[at] = f;
    }
}

/* As many as there is room for: any of them will do. */
static void add_addresses(struct answer *a)
{
    const char *alias = NULL;
    cleanup_map struct map added = {0};
    for (size_t i = 0; i < a->n; i++) {
        const struct found *f = &a->items[i];
        bool wanted =
            a->q->type == ns_t_any || f->family == (a->q->type == ns_t_a ? AF_INET : AF_INET6);
        alias = f->family ? alias : f->r->address;
        if (!f->family || !wanted || map_get(&added, str_of(f->r->address)))
            continue;
        if (!dns_add_address(&a->w, DNS_ANSWER, a->q->name, NAMES_TTL, f->family, &f->address) ||
            map_put(&added, str_of(f->r->address), a, NULL) < 0)
            return;
    }
    if (added.n == 0 && alias)
        dns_add_alias(&a->w, a->q->name, NAMES_TTL, alias);
}

static void name_address(const struct answer *a, const struct found *f, char ret[NS_MAXDNAME])
{
    size_t n = f->family == AF_INET ? 4 : 16;
    for (size_t i = 0; i < n; i++)
        snprintf(ret + 2 * i, 3, "%02x", f->address.s6_addr[i]);
    snprintf(ret + 2 * n, NS_MAXDNAME - 2 * n, ".addr.%.900s", a->domain);
}

static void add_ports(struct answer *a)
{
    char target[NS_MAXDNAME];
    size_t added = 0;
    for (; added < a->n; added++) {
        const struct found *f = &a->items[added];
        if (f->family)
            name_address(a, f, target);
        if (!dns_add_srv(&a->w, a->q->name, NAMES_TTL, (uint16_t)f->r->port,
                         f->family ? target : f->r->address))
            break;
    }
    if (added < a->n)
        dns_set_cut(&a->w);
    for (size_t i = 0; i < added; i++) { /* HAProxy gives each of these to one instance alone */
        const struct found *f = &a->items[i];
        if (!f->family)
            continue;
        name_address(a, f, target);
        if (!dns_add_address(&a->w, DNS_ADDITIONAL, target, NAMES_TTL, f->family, &f->address))
            break;
    }
}

static void add_service(struct answer *a)
{
    if (a->q->type == ns_t_srv)
        add_ports(a);
    else if (a->q->type == ns_t_a || a->q->type == ns_t_aaaa || a->q->type == ns_t_any)
        add_addresses(a);
}

static void add_own_address(struct answer *a, const struct name_meaning *m)
{
    if (a->q->type == ns_t_any || a->q->type == (m->family == AF_INET ? ns_t_a : ns_t_aaaa))
        dns_add_address(&a->w, DNS_ANSWER, a->q->name, NAMES_TTL, m->family, &m->address);
}

size_t names_answer(const struct dns_question *q, const struct name_meaning *m, const char *domain,
                    const struct objs *services, uint64_t dice, unsigned char *p, size_t max)
{
    cleanup_free struct found *items =
        services && services->n ? calloc(services->n, sizeof(*items)) : NULL;
    struct answer a = {.q = q, .domain = domain, .items = items};
    bool unknown = m->kind == NAME_SERVICE && (!services || (services->n && !items));
    if (m->kind == NAME_SERVICE && !unknown)
        choose(&a, services, m->tag, dice);
    bool missing = m->kind == NAME_MISSING || (m->kind == NAME_SERVICE && a.n == 0);
    int rcode = q->rcode                    ? q->rcode
                : unknown                   ? ns_r_servfail
                : m->kind == NAME_ELSEWHERE ? ns_r_refused
                : missing                   ? ns_r_nxdomain
                                            : ns_r_noerror;
    dns_begin(&a.w, q, rcode, p, max);
    if (rcode == ns_r_noerror && m->kind == NAME_SERVICE)
        add_service(&a);
    if (rcode == ns_r_noerror && m->kind == NAME_ADDRESS)
        add_own_address(&a, m);
    if (!dns_has_answer(&a.w) && (rcode == ns_r_noerror || rcode == ns_r_nxdomain))
        dns_add_soa(&a.w, domain, NAMES_TTL);
    return dns_end(&a.w, q);
}
