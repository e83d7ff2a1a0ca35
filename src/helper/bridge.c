// SPDX-License-Identifier: Apache-2.0
/* Maintains the bridge, its nftables tables and the port mappings in them. */
#include <errno.h>
#include <net/if.h>
#include <stdio.h>

#include "base/log.h"
#include "helper/desired.h"
#include "helper/firewall.h"
#include "helper/forwarding.h"
#include "helper/links.h"
#include "helper/listeners.h"
#include "helper/netns.h"
#include "helper/network_internal.h"
#include "helper/routes.h"
#include "helper/unmap.h"

static int run_commands(struct networks *n, const struct buf *commands, struct err *err)
{
    return commands->failed ? -ENOMEM : commands->n ? nft_run(n->nft, commands->p, err) : 0;
}

static int check_routes(struct networks *n, const struct bridge *b, struct err *err)
{
    const int r = routes_check(&b->subnet, (int)if_nametoindex(b->config->name), err);
    if (r > 0) {
        log_warn("helper", "%s", err->text);
        n->overlap = *err;
        *err = (struct err){0};
    }
    return MIN(r, 0);
}

int bridge_ensure(struct networks *n, const struct helper_bridge *config, bool for_networks,
                  struct bridge *b, struct err *err)
{
    const bool has_had_networks = desired_exists(n->dir, desired_name_of_table(config->name).z);
    const struct helper_request record = {.verb = HELPER_KEEP, .bridge = (void *)config};
    bool made = false;
    *b = (struct bridge){.config = config, .table = rules_table_of(config->name)};
    b->applied = map_get_or_create(&n->tables, config->name, sizeof(*b->applied));
    if (!b->applied)
        return -ENOMEM;
    int r = subnet_parse(config->subnet, config->subnet6, &b->subnet, err);
    struct subnet routed = b->subnet;
    if (!for_networks && !has_had_networks)
        routed = (struct subnet){.base = b->subnet.base, .bits = 32};
    else if (r == 0 && (!has_had_networks || !if_nametoindex(config->name)))
        r = check_routes(n, b, err);
    if (r == 0)
        r = desired_save(n->dir, desired_name_of_bridge(config->name).z, &record, err);
    if (r == 0)
        r = links_ensure_bridge(n->host, config->name, &routed, &b->index, &made, err);
    if (made) {
        links_remove_orphans(n->host);
        forwarding_ignore_routers(config->name);
        nft_invalidate(n->nft); /* The allocations' veths must be attached to the new bridge. */
        n->epoch++;
    }
    return r;
}

/* The handles of the table and of some rules change whenever somebody replaces them. */
static uint64_t hash_handles(struct networks *n, const struct bridge *b)
{
    char command[sizeof(b->table.z) + 32];
    snprintf(command, sizeof(command), "list chain inet %s mapped", b->table.z);
    const char *rules = nft_run_with_handles(n->nft, command, NULL) == 0 ? nft_output(n->nft) : "";
    return hash_bytes(rules, strlen(rules), nft_table_handle(n->nft, b->table.z));
}

/* Running allocations get no task event, so each new warning is logged. */
void bridge_update_warnings(struct networks *n, const struct bridge *b)
{
    struct applied_table *t = b->applied;
    cleanup_arena struct arena *a = t->surveyed_state == t->state ? NULL : arena_new(0);
    struct strs found = {0};
    if (!a)
        return;
    t->surveyed_state = t->state;
    firewall_check(n->nft, b->config, desired_exists(n->dir, DESIRED_DNS), a, &found);
    for (size_t i = 0; i < found.n; i++)
        if (!strs_has(&t->warnings, found.items[i]))
            log_warn("helper", "%s", found.items[i]);
    arena_free(t->a);
    t->a = take_ptr(a);
    t->warnings = found;
}

static int apply_rules(struct networks *n, const struct bridge *b, struct buf *rules,
                       struct err *err)
{
    struct applied_table *t = b->applied;
    /* A change by somebody else during this function has to be noticed by the next call. */
    const uint64_t state = nft_state(n->nft);
    if (str_eq(buf_str(rules), buf_str(&t->rules)) && t->state == state)
        return 0;
    t->was_replaced |= hash_handles(n, b) != t->handles;
    const int r = run_commands(n, rules, err);
    if (r < 0)
        return r;
    t->handles = hash_handles(n, b);
    t->was_replaced |= nft_state(n->nft) != state;
    firewall_open(n->nft, b->config);
    buf_swap(&t->rules, rules);
    t->state = state;
    return 0;
}

int bridge_ensure_table(struct networks *n, const struct bridge *b, bool check_interfaces,
                        struct err *err)
{
    const struct helper_bridge *config = b->config;
    char key[sizeof(b->applied->key)];
    snprintf(key, sizeof(key), "%s %s %s %s", config->name, config->subnet, nonull(config->subnet6),
             nonull(config->source_ports));
    if (!check_interfaces && streq(key, b->applied->key) && b->applied->state == nft_state(n->nft))
        return 0;
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf rules = {0};
    struct rules_forwarding forwarding;
    *b->applied->key = '\0';
    int r = a ? desired_write(n->dir, desired_name_of_table(config->name).z, (struct str){0}, err)
              : -ENOMEM;
    if (r == 0)
        r = forwarding_plan(n->dir, b->subnet.bits6, a, &forwarding, err);
    if (r < 0)
        return r;
    rules_print(config, &b->subnet, &forwarding, &rules);
    r = apply_rules(n, b, &rules, err);
    if (r == 0)
        r = forwarding_allow_loopback(config->name, err);
    if (r == 0)
        r = forwarding_enable(&forwarding, config->name, b->subnet.bits6, err);
    if (r == 0)
        memcpy(b->applied->key, key, sizeof(key));
    return r;
}

int bridge_map_ports(struct networks *n, const struct bridge *b, const struct helper_network *w,
                     const struct address *at, struct err *err)
{
    struct helper_network mapped = {
        .alloc = w->alloc, .address = at->ip, .address6 = at->ip6, .ports = w->ports};
    void *items[] = {&mapped};
    const struct helper_request record = {
        .verb = HELPER_KEEP, .bridge = (void *)b->config, .networks = {items, 1}};
    struct elements add = {0};
    elements_add_link(&add, at);
    elements_add_ports(&add, &w->ports, at);
    int r = desired_save(n->dir, desired_name_of(&w->alloc).z, &record, err);
    if (r == 0)
        r = nft_add_elements(n->nft, b->table.z, &add, err);
    if (r == -EEXIST) {
        /* The mapping is a leftover, because the agent maps a port for one allocation at a time. */
        unmap_ports(n->nft, b->table.z, &w->ports, NULL);
        r = nft_add_elements(n->nft, b->table.z, &add, err);
    }
    free(add.items);
    return r;
}

/* A network that cannot be restored must not prevent the restoration of the others. */
void bridge_restore_network(struct networks *n, const struct bridge *b,
                            const struct helper_network *w)
{
    struct address at;
    struct err err = {0};
    cleanup_fd int ns = -1;
    /* If the network was removed while a request waited, its address may have a new owner. */
    if (netns_find(n->dir, &w->alloc, &ns) == -ENOENT)
        return;
    subnet_address(&b->subnet, w->address, &at);
    unmap_outdated_ports(n->nft, b->table.z, w, &at);
    int r = veth_attach(n->host, b->index, link_name_of(at.ip).z, &err);
    if (r == 0)
        r = bridge_map_ports(n, b, w, &at, &err);
    if (r < 0 && nft_state(n->nft) == b->applied->state) /* Otherwise another repair follows. */
        log_warn("helper", "network of allocation %s: %s", UUID_Z(&w->alloc), err.text);
}

/* The mapping of a running allocation stays. Otherwise any user of the host could take its traffic
 * by listening on the port. */
static void warn_of_late_listener(const struct helper_request *q, struct arena *a)
{
    struct helper_network all = {0};
    int64_t port;
    OBJS_FOR (const struct helper_network, w, q->networks)
        OBJS_FOR (struct helper_port, p, w->ports)
            if (objs_add(a, &all.ports, p) < 0)
                return;
    if (listeners_check(&all, true, &port, NULL) == -EADDRINUSE)
        log_warn("helper",
                 "port %lld stays mapped to a running allocation, so the program that listens on "
                 "it on the host receives no traffic",
                 (long long)port);
}

int networks_keep(struct networks *n, const struct helper_request *q, struct arena *a,
                  struct err *err)
{
    struct bridge b;
    int r = bridge_ensure(n, q->bridge, q->networks.n, &b, err);
    if (r == 0 && q->networks.n)
        r = bridge_ensure_table(n, &b, false, err);
    for (size_t i = 0; r == 0 && i < q->networks.n; i++)
        bridge_restore_network(n, &b, q->networks.items[i]);
    warn_of_late_listener(q, a);
    return r;
}

int networks_redirect_dns(struct networks *n, const struct helper_request *q, struct err *err)
{
    cleanup_buf struct buf rules = {0};
    rules_print_dns(q, desired_exists(n->dir, DESIRED_DNS_NAT), &rules);
    const int r = run_commands(n, &rules, err);
    if (r == 0 && q->dns_addresses.n)
        return desired_save(n->dir, DESIRED_DNS, q, err);
    if (r == 0)
        desired_remove(n->dir, DESIRED_DNS);
    return r;
}

int networks_restore_dns(struct networks *n, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct helper_request *q = a ? desired_load(n->dir, DESIRED_DNS, a) : NULL;
    cleanup_buf struct buf rules = {.failed = !a};
    rules_print_dns(q ?: &(struct helper_request){0}, desired_exists(n->dir, DESIRED_DNS_NAT),
                    &rules);
    return run_commands(n, &rules, err);
}

int bridge_remove_table(struct networks *n, const char *table, struct err *err)
{
    char command[sizeof(struct rules_table) + 32];
    snprintf(command, sizeof(command), "delete table bridge %s", table);
    (void)nft_run(n->nft, command, NULL); /* It exists only with IPv6. */
    snprintf(command, sizeof(command), "delete table inet %s", table);
    const int r = nft_run(n->nft, command, err);
    return r == -ENOENT ? 0 : r;
}

void bridges_free_tables(struct networks *n)
{
    const struct map_slot *slot;
    for (size_t i = 0; (slot = map_next(&n->tables, &i));) {
        struct applied_table *t = slot->value;
        buf_free(&t->rules);
        arena_free(t->a);
    }
    map_free_with_values(&n->tables);
}

int bridges_remove(struct networks *n, const struct helper_bridge *also, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct objs all = {0};
    bool six = false;
    int r = 0;
    if (!a || desired_bridges(n->dir, a, &all) < 0 || (also && objs_add(a, &all, (void *)also) < 0))
        return -ENOMEM;
    OBJS_FOR (const struct helper_bridge, b, all)
        six |= !isempty(b->subnet6);
    forwarding_revert(n->dir, six);
    bridges_free_tables(n);
    OBJS_FOR (const struct helper_bridge, b, all) {
        desired_remove(n->dir, desired_name_of_table(b->name).z);
        desired_remove(n->dir, desired_name_of_bridge(b->name).z);
        firewall_close(n->nft, b);
        if (bridge_remove_table(n, rules_table_of(b->name).z, err) < 0 ||
            links_remove_bridge(n->host, b->name, err) < 0)
            r = -EIO;
    }
    links_remove_orphans(n->host);
    desired_remove(n->dir, DESIRED_DNS_NAT);
    (void)rmdir(n->dir);
    return r;
}
