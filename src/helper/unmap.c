// SPDX-License-Identifier: Apache-2.0
#include "helper/unmap.h"

#include <arpa/inet.h>
#include <stdio.h>

/* The elements that one transaction deletes. */
struct removal {
    struct nft *nft;
    const char *table;
    struct elements list;
};

static int compare_elements(const void *a, const void *b)
{
    const struct element *x = a, *y = b;
    const int order = strcmp(x->set, y->set);
    return order ? order : memcmp(x->key.bytes, y->key.bytes, sizeof(x->key.bytes));
}

/* A key that is deleted twice would fail the transaction. */
static void removal_run(struct removal *r)
{
    struct element *all = r->list.items;
    size_t n = 1;
    if (!r->list.n)
        return;
    qsort(all, r->list.n, sizeof(*all), compare_elements);
    for (size_t i = 1; i < r->list.n; i++)
        if (compare_elements(&all[n - 1], &all[i]) != 0)
            all[n++] = all[i];
    r->list.n = n;
    (void)nft_delete_elements(r->nft, r->table, &r->list);
    free(all);
}

/* Adds the port's elements if the table has them and they lead to `to`, or with NULL anywhere. */
static void select_port(struct removal *r, bool six, const struct helper_port *p, uint8_t protocol,
                        const struct address *to)
{
    char target[INET6_ADDRSTRLEN];
    struct element e;
    if (!element_of_port(six, p, protocol, &e) || (to && six && !*to->ip6) ||
        !nft_lookup(r->nft, r->table, &e) ||
        !inet_ntop(six ? AF_INET6 : AF_INET, e.value.bytes, target, sizeof(target)) ||
        (to && !streq(target, six ? to->ip6 : to->ip)))
        return;
    elements_add(&r->list, &e);
    if (protocol == IPPROTO_UDP && isempty(p->address) &&
        element_of_sender(six, target, p->host, &e) && nft_lookup(r->nft, r->table, &e))
        elements_add(&r->list, &e);
}

/* The key is "PROTOCOL . PORT", or in a map of single addresses "ADDRESS . PROTOCOL . PORT". */
static void select_listed(struct removal *r, const char *map, struct str key)
{
    char text[128], *rest = text;
    snprintf(text, sizeof(text), STR_FMT, STR_ARG(key));
    struct helper_port p = {.address = has_prefix(map, "address_") ? strsep(&rest, " ") : NULL};
    if (!rest)
        return;
    const long protocol = strtol(rest + strspn(rest, ". "), &rest, 10);
    p.host = strtol(rest + strspn(rest, ". "), NULL, 10);
    select_port(r, has_suffix(map, "6"), &p, (uint8_t)protocol, NULL);
}

bool unmap_orphaned_ports(struct nft *nft, const char *table, const struct map *addresses)
{
    struct removal r = {.nft = nft, .table = table};
    for (size_t i = 0; rules_maps[i]; i++) {
        struct rules_element e;
        cleanup_buf struct buf list = {0};
        buf_printf(&list, "list map inet %s %s", table, rules_maps[i]);
        const char *at = !list.failed && nft_run(nft, list.p, NULL) == 0 ? nft_output(nft) : "";
        while (rules_next_element(&at, &e))
            if (!map_get(addresses, e.address))
                select_listed(&r, rules_maps[i], e.key);
    }
    removal_run(&r);
    return r.list.n;
}

/* `address` replaces that of each port, unless it is NULL. */
static void unmap_at(struct nft *nft, const char *table, const struct objs *ports,
                     const char *address, const struct address *to)
{
    struct removal r = {.nft = nft, .table = table};
    OBJS_FOR (const struct helper_port, port, *ports) {
        const struct helper_port p = {.address = address ?: port->address, .host = port->host};
        for (int six = 0; six < 2; six++) {
            select_port(&r, six, &p, IPPROTO_TCP, to);
            select_port(&r, six, &p, IPPROTO_UDP, to);
        }
    }
    removal_run(&r);
}

void unmap_ports(struct nft *nft, const char *table, const struct objs *ports,
                 const struct address *to)
{
    unmap_at(nft, table, ports, NULL, to);
}

void unmap_outdated_ports(struct nft *nft, const char *table, const struct helper_network *w,
                          const struct address *to)
{
    unmap_ports(nft, table, &w->withdrawn, to);
    for (size_t i = 0; i < w->outdated_addresses.n; i++) {
        unmap_at(nft, table, &w->ports, nonull(w->outdated_addresses.items[i]), to);
        unmap_at(nft, table, &w->withdrawn, nonull(w->outdated_addresses.items[i]), to);
    }
}
