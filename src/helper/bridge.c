// SPDX-License-Identifier: Apache-2.0
/* The bridge, the nftables tables and the mapped ports in them. */
#include <errno.h>
#include <net/if.h>
#include <stdio.h>

#include "base/log.h"
#include "helper/desired.h"
#include "helper/doors.h"
#include "helper/forwarding.h"
#include "helper/links.h"
#include "helper/listeners.h"
#include "helper/netns.h"
#include "helper/network_internal.h"
#include "helper/routes.h"
#include "helper/unmap.h"

int networks_run_nft(struct networks *n, const struct buf *commands, struct err *err)
{
    return commands->failed ? -ENOMEM : commands->n ? nft_run(n->nft, commands->p, err) : 0;
}

static int check_routes(struct networks *n, const struct subnet *subnet, struct err *err)
{
    const int r = routes_check(subnet, err);
    if (r > 0) {
        log_warn("helper", "%s", err->text);
        n->overlap = *err;
        *err = (struct err){0};
    }
    return MIN(r, 0);
}

int bridge_ensure(struct networks *n, const struct helper_bridge *asked, struct bridge *b,
                  struct err *err)
{
    const struct helper_request record = {.verb = HELPER_KEEP, .bridge = (void *)asked};
    bool made = false;
    *b = (struct bridge){.asked = asked, .table = rules_table_of(asked->name)};
    int r = subnet_parse(asked->subnet, asked->subnet6, &b->subnet, err);
    if (r == 0 && !if_nametoindex(asked->name))
        r = check_routes(n, &b->subnet, err);
    if (r == 0)
        r = desired_save(n->dir, DESIRED_BRIDGE, &record, err);
    if (r == 0)
        r = links_bridge(n->host, asked->name, &b->subnet, &b->index, &made, err);
    if (made) {
        forwarding_ignore_routers(asked->name);
        nft_forget(n->nft); /* The networks' links have lost the bridge. */
        n->epoch++;
    }
    return r;
}

static bool table_has_rules(struct networks *n, const struct bridge *b)
{
    char command[sizeof(b->table.z) + 32];
    snprintf(command, sizeof(command), "list chain inet %s mapped", b->table.z);
    return nft_run(n->nft, command, NULL) == 0 && strstr(nft_output(n->nft), "dnat");
}

static int apply_rules(struct networks *n, const struct bridge *b, struct buf *rules,
                       struct err *err)
{
    if (str_eq(buf_str(rules), buf_str(&n->rules)) && n->table_state == nft_state(n->nft))
        return 0;
    /* A change by somebody else during this function has to be noticed by the next call. */
    const uint64_t state = nft_state(n->nft);
    n->rules_were_lost |= !table_has_rules(n, b);
    const int r = networks_run_nft(n, rules, err);
    if (r < 0)
        return r;
    arena_reset(n->a);
    n->obstacles = (struct strs){0};
    doors_open(n->nft, b->asked->name, n->a, &n->obstacles);
    buf_swap(&n->rules, rules);
    n->table_state = state;
    return 0;
}

int bridge_ensure_table(struct networks *n, const struct bridge *b, bool check_interfaces,
                        struct err *err)
{
    const struct helper_bridge *asked = b->asked;
    char key[sizeof(n->table_key)];
    snprintf(key, sizeof(key), "%s %s %s %s", asked->name, asked->subnet, nonull(asked->subnet6),
             nonull(asked->source_ports));
    if (!check_interfaces && streq(key, n->table_key) && n->table_state == nft_state(n->nft))
        return 0;
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_buf struct buf rules = {0};
    struct rules_closure closure;
    *n->table_key = '\0';
    int r = a ? desired_write(n->dir, DESIRED_TABLE, (struct str){0}, err) : -ENOMEM;
    if (r == 0)
        r = forwarding_plan(n->dir, asked->name, b->subnet.bits6, a, &closure, err);
    if (r < 0)
        return r;
    rules_print(asked, &b->subnet, &closure, &rules);
    r = apply_rules(n, b, &rules, err);
    if (r == 0)
        r = forwarding_allow_loopback(asked->name, err);
    if (r == 0)
        r = forwarding_enable(&closure, asked->name, b->subnet.bits6, err);
    if (r == 0)
        memcpy(n->table_key, key, sizeof(key));
    return r;
}

int bridge_map_ports(struct networks *n, const struct bridge *b, const struct helper_network *w,
                     const struct address *at, struct err *err)
{
    struct helper_network mapped = {
        .alloc = w->alloc, .address = at->ip, .address6 = at->ip6, .ports = w->ports};
    void *items[] = {&mapped};
    const struct helper_request record = {
        .verb = HELPER_KEEP, .bridge = (void *)b->asked, .networks = {items, 1}};
    cleanup_buf struct buf add = {0};
    rules_change_link("add", b->table.z, at, &add);
    rules_add_ports(b->table.z, w, at, &add);
    int r = desired_save(n->dir, desired_name_of(&w->alloc).z, &record, err);
    if (r == 0)
        r = networks_run_nft(n, &add, err);
    if (r != -EEXIST)
        return r;
    /* The mapping is a leftover, because the agent maps a port for one allocation at a time. */
    unmap_ports(n->nft, b->table.z, &w->ports, NULL);
    return networks_run_nft(n, &add, err);
}

/* A network that cannot be restored must not keep the others from it. */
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
    if (links_attach(n->host, b->index, link_name_of(at.ip).z, &err) < 0 ||
        bridge_map_ports(n, b, w, &at, &err) < 0)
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
    int r = bridge_ensure(n, q->bridge, &b, err);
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
    rules_print_dns(q, &rules);
    const int r = networks_run_nft(n, &rules, err);
    if (r == 0 && q->dns_addresses.n)
        return desired_save(n->dir, DESIRED_DNS, q, err);
    if (r == 0)
        desired_remove(n->dir, DESIRED_DNS);
    return r;
}

int bridge_remove(struct networks *n, const struct helper_bridge *asked, struct err *err)
{
    static const char *const families[] = {"bridge", "inet"};
    const struct rules_table table = rules_table_of(asked->name);
    desired_remove(n->dir, DESIRED_TABLE);
    forwarding_end(n->dir);
    doors_close(n->nft, asked->name);
    *n->table_key = '\0';
    buf_reset(&n->rules);
    int r = links_remove_bridge(n->host, asked->name, err);
    for (size_t i = 0; r == 0 && i < ARRAY_LEN(families); i++) {
        char command[sizeof(table.z) + 32];
        snprintf(command, sizeof(command), "delete table %s %s", families[i], table.z);
        r = nft_run(n->nft, command, err);
        r = r == -ENOENT || i == 0 ? 0 : r; /* The kernel may lack the bridge family. */
    }
    if (r == 0)
        desired_remove(n->dir, DESIRED_BRIDGE);
    return r;
}
