// SPDX-License-Identifier: Apache-2.0
#include "helper/unmap.h"

#include <arpa/inet.h>
#include <stdio.h>

/* The elements that one transaction deletes from a map. */
struct removal {
    struct nft *nft;
    const char *table, *map;
    struct buf keys, senders;
    struct map seen; /* A key that is deleted twice would fail the transaction. */
};

static void removal_run(struct removal *r)
{
    cleanup_buf struct buf command = {0};
    buf_printf(&command, "delete element inet %s %s { %s }\n", r->table, r->map, nonull(r->keys.p));
    if (r->senders.n && !r->senders.failed)
        rules_delete_senders(r->table, has_suffix(r->map, "6") ? 6 : 4, r->senders.p, &command);
    if (r->keys.n && !r->keys.failed && !command.failed)
        (void)nft_run(r->nft, command.p, NULL);
    buf_free(&r->keys);
    buf_free(&r->senders);
    map_free_with_values(&r->seen);
}

static void removal_add(struct removal *r, struct str key, struct str target)
{
    buf_printf(&r->keys, "%s" STR_FMT, r->keys.n ? ", " : "", STR_ARG(key));
    if (has_prefix(key.p, "17 . ")) /* It is a UDP port on all addresses. */
        buf_printf(&r->senders, "%s" STR_FMT " . " STR_FMT, r->senders.n ? ", " : "",
                   STR_ARG(target), STR_ARG(key));
}

bool unmap_lost_ports(struct nft *nft, const char *table, const struct map *addresses)
{
    bool has_found = false;
    for (size_t i = 0; rules_maps[i]; i++) {
        struct removal r = {.nft = nft, .table = table, .map = rules_maps[i]};
        struct rules_element e;
        cleanup_buf struct buf list = {0};
        buf_printf(&list, "list map inet %s %s", table, r.map);
        const char *at = !list.failed && nft_run(nft, list.p, NULL) == 0 ? nft_output(nft) : "";
        while (rules_next_element(&at, &e))
            if (!map_get(addresses, e.address))
                removal_add(&r, e.key, e.address);
        has_found |= r.keys.n > 0;
        removal_run(&r);
    }
    return has_found;
}

/* Adds the port's element if the map has it and it leads to `to`. */
static void select_element(struct removal *r, const struct helper_port *p, int protocol,
                           const struct address *to)
{
    enum { PART = 4 }; /* The kernel pads each part of a key to a multiple of four bytes. */
    const int family = has_suffix(r->map, "6") ? AF_INET6 : AF_INET;
    const size_t size = family == AF_INET6 ? sizeof(struct in6_addr) : sizeof(struct in_addr);
    const size_t at = isempty(p->address) ? 0 : size;
    const uint16_t port = htons((uint16_t)p->host);
    char key[sizeof(struct in6_addr) + PART + PART] = {0};
    char address[INET6_ADDRSTRLEN] = "", text[128];
    struct in6_addr target, wanted;
    if (at && (inet_pton(family, p->address, key) != 1 ||
               !inet_ntop(family, key, address, sizeof(address))))
        return;
    if (to && inet_pton(family, family == AF_INET6 ? to->ip6 : to->ip, &wanted) != 1)
        return;
    key[at] = (char)protocol;
    memcpy(key + at + PART, &port, sizeof(port));
    if (!nft_lookup(r->nft, r->table, r->map, str_n(key, at + PART + PART), &target, size) ||
        (to && memcmp(&target, &wanted, size) != 0))
        return;
    snprintf(text, sizeof(text), "%s%s%d . %lld", address, at ? " . " : "", protocol,
             (long long)p->host);
    if (!map_get(&r->seen, str_of(text)) && map_get_or_create(&r->seen, text, 0))
        removal_add(r, str_of(text), str_of(inet_ntop(family, &target, address, sizeof(address))));
}

/* `address` replaces that of each port, unless it is NULL. */
static void unmap_at(struct nft *nft, const char *table, const struct objs *ports,
                     const char *address, const struct address *to)
{
    for (size_t i = 0; rules_maps[i]; i++) {
        struct removal r = {.nft = nft, .table = table, .map = rules_maps[i]};
        OBJS_FOR (const struct helper_port, port, *ports) {
            const struct helper_port p = {.address = address ?: port->address, .host = port->host};
            if (isempty(p.address) == has_prefix(r.map, "address_"))
                continue;
            select_element(&r, &p, IPPROTO_TCP, to);
            select_element(&r, &p, IPPROTO_UDP, to);
        }
        removal_run(&r);
    }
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
