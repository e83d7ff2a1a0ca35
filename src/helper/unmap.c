// SPDX-License-Identifier: Apache-2.0
#include "helper/unmap.h"

#include <arpa/inet.h>
#include <stdio.h>

typedef bool element_filter(const void *ctx, const struct rules_element *e);

static void delete_elements(struct nft *nft, const char *table, const char *map,
                            element_filter *matches, const void *ctx)
{
    struct rules_element e;
    cleanup_buf struct buf command = {0}, keys = {0};
    buf_printf(&command, "list map inet %s %s", table, map);
    const char *at = !command.failed && nft_run(nft, command.p, NULL) == 0 ? nft_output(nft) : "";
    while (rules_next_element(&at, &e))
        if (matches(ctx, &e))
            buf_printf(&keys, "%s" STR_FMT, keys.n ? ", " : "", STR_ARG(e.key));
    buf_reset(&command);
    buf_printf(&command, "delete element inet %s %s { %s }", table, map, nonull(keys.p));
    if (keys.n && !keys.failed && !command.failed)
        (void)nft_run(nft, command.p, NULL);
}

static bool is_lost(const void *addresses, const struct rules_element *e)
{
    return !map_get(addresses, e->address);
}

void unmap_lost_ports(struct nft *nft, const char *table, const struct map *addresses)
{
    for (size_t i = 0; rules_maps[i]; i++)
        delete_elements(nft, table, rules_maps[i], is_lost, addresses);
}

struct selection {
    struct map keys; /* They are written as nft lists them. */
    const struct address *to;
};

static bool is_selected(const void *ctx, const struct rules_element *e)
{
    const struct selection *s = ctx;
    return map_get(&s->keys, e->key) &&
           (!s->to || str_eqz(e->address, s->to->ip) || str_eqz(e->address, s->to->ip6));
}

static void select_port(struct selection *s, const struct helper_port *p)
{
    static const int protocols[] = {IPPROTO_TCP, IPPROTO_UDP};
    char canonical[INET6_ADDRSTRLEN], key[128];
    struct in6_addr ip6;
    const char *address = nonull(p->address);
    if (inet_pton(AF_INET6, address, &ip6) == 1)
        address = nonull(inet_ntop(AF_INET6, &ip6, canonical, sizeof(canonical)));
    for (size_t i = 0; i < ARRAY_LEN(protocols); i++) {
        snprintf(key, sizeof(key), "%s%s%d . %lld", address, *address ? " . " : "", protocols[i],
                 (long long)p->host);
        (void)map_get_or_create(&s->keys, key, 0);
    }
}

void unmap_ports(struct nft *nft, const char *table, const struct objs *ports,
                 const struct address *to)
{
    struct selection s = {.to = to};
    bool uses[2] = {false, false}; /* The maps without an address, and those with one. */
    OBJS_FOR (const struct helper_port, p, *ports) {
        select_port(&s, p);
        uses[!isempty(p->address)] = true;
    }
    for (size_t i = 0; rules_maps[i]; i++)
        if (uses[has_prefix(rules_maps[i], "address_")])
            delete_elements(nft, table, rules_maps[i], is_selected, &s);
    map_free_with_values(&s.keys);
}
