// SPDX-License-Identifier: Apache-2.0
/* A network is created in the order namespace, veth pair, port mappings, and is removed in reverse.
 * If the helper dies midway, a repeated request can therefore find what was left. */
#include <errno.h>
#include <fcntl.h>
#include <netlink/netlink.h>
#include <stdio.h>

#include "base/hash.h"
#include "helper/conntrack.h"
#include "helper/desired.h"
#include "helper/forwarding.h"
#include "helper/links.h"
#include "helper/listeners.h"
#include "helper/netns.h"
#include "helper/network_internal.h"
#include "helper/plugins.h"
#include "helper/unmap.h"

struct networks *networks_free(struct networks *n)
{
    if (!n)
        return NULL;
    nft_free(n->nft);
    nl_socket_free(n->host);
    bridges_free_tables(n);
    free(n);
    return NULL;
}

int networks_new(const char *run_dir, struct networks **ret, struct err *err)
{
    struct networks *n = calloc(1, sizeof(*n));
    if (!n)
        return -ENOMEM;
    snprintf(n->dir, sizeof(n->dir), "%s/" HELPER_NAMESPACES, run_dir);
    n->epoch = (uint64_t)now_mono();
    n->host = nl_socket_alloc();
    int r = n->host && nl_connect(n->host, NETLINK_ROUTE) == 0
                ? nft_new(&n->nft, err)
                : err_set(err, -EIO, "cannot open a netlink socket");
    if (r < 0) {
        networks_free(n);
        return r;
    }
    *ret = n;
    return 0;
}

/* ---- add ---- */

static int allocate_veth(struct networks *n, const struct bridge *b, const struct uuid *alloc,
                         int ns, struct address *ret, struct err *err)
{
    int r = -EEXIST;
    for (uint32_t i = 0; r == -EEXIST && i < subnet_size(&b->subnet); i++) {
        subnet_choose(&b->subnet, alloc, i, ret);
        r = veth_create(n->host, b->index, ns, link_name_of(ret->ip).z, err);
    }
    return r == -EEXIST ? err_set(err, -ENOSPC, "no address of %s is free", b->config->subnet) : r;
}

/* A firewall reload may have removed the table since it was applied. */
static int map_ports(struct networks *n, const struct bridge *b, const struct helper_network *w,
                     const struct address *at, struct err *err)
{
    enum { RETRIES = 20 };
    int r = bridge_map_ports(n, b, w, at, err);
    for (int i = 0; r == -ENOENT && i < RETRIES; i++) {
        *err = (struct err){0};
        r = bridge_ensure_table(n, b, false, err);
        if (r == 0)
            r = bridge_map_ports(n, b, w, at, err);
    }
    return r;
}

static int connect_to_bridge(struct networks *n, const struct bridge *b,
                             const struct helper_network *w, int ns, struct nl_sock *in,
                             struct address *at, struct err *err)
{
    char ip[INET_ADDRSTRLEN];
    int r = 0;
    if (veth_find_address(n->host, in, ip)) {
        subnet_address(&b->subnet, ip, at);
        r = veth_attach(n->host, b->index, link_name_of(ip).z, err);
    } else {
        r = veth_remove(in, err);
        if (r == 0)
            r = allocate_veth(n, b, &w->alloc, ns, at, err);
    }
    if (r == 0 && b->subnet.bits6)
        r = netns_run(ns, forwarding_enable_ipv6, NULL, err);
    if (r == 0)
        r = links_configure_netns(in, &b->subnet, at, err);
    return r < 0 ? r : map_ports(n, b, w, at, err);
}

/* Copies the warnings into the response, because the next request may free the originals. */
static int copy_warnings(struct networks *n, const struct bridge *b, struct arena *a,
                         struct helper_response *ret)
{
    int r = *n->overlap.text ? strs_add(a, &ret->warnings, arena_strdup(a, n->overlap.text)) : 0;
    *n->overlap.text = '\0';
    bridge_update_warnings(n, b);
    for (size_t i = 0; r == 0 && i < b->applied->warnings.n; i++)
        r = strs_add(a, &ret->warnings, arena_strdup(a, b->applied->warnings.items[i]));
    return r;
}

/* The plugin portmap maps a port on all addresses, the responder's included. */
static int protect_dns(struct networks *n, const struct helper_network *w, struct err *err)
{
    OBJS_FOR (const struct helper_port, p, w->ports)
        if (p->host == 53) {
            const int r = desired_write(n->dir, DESIRED_DNS_NAT, (struct str){0}, err);
            return r < 0 ? r : networks_restore_dns(n, err);
        }
    return 0;
}

static int add_network(struct networks *n, const struct helper_request *q, struct arena *a,
                       struct helper_response *ret, struct err *err)
{
    const struct helper_network *w = q->networks.items[0];
    cleanup_fd int ns = -1;
    struct nl_sock *in = NULL;
    struct address at = {0};
    struct bridge b;
    int r = q->bridge ? listeners_check(w, true, NULL, err) : 0;
    if (r == 0 && q->bridge)
        r = bridge_ensure(n, q->bridge, true, &b, err);
    if (r == 0 && q->bridge)
        r = bridge_ensure_table(n, &b, false, err);
    if (r == 0)
        r = netns_open(n->dir, &w->alloc, (int)w->process, &ns, err);
    if (r == 0)
        r = netns_socket(ns, &in, err);
    if (r == 0)
        r = q->bridge ? connect_to_bridge(n, &b, w, ns, in, &at, err)
                      : links_configure_netns(in, NULL, NULL, err);
    nl_socket_free(in);
    if (r == 0 && q->plugins)
        r = protect_dns(n, w, err);
    if (r == 0 && q->plugins)
        return plugins_add(n->dir, q, ns, a, ret, err);
    if (r < 0 || !q->bridge)
        return r;
    conntrack_purge(at.ip, at.ip6, &w->ports);
    ret->interface = ALLOC_IFNAME;
    ret->address = arena_strdup(a, at.ip);
    ret->address6 = arena_strdup(a, at.ip6);
    return ret->address && ret->address6 ? copy_warnings(n, &b, a, ret) : -ENOMEM;
}

/* ---- remove ---- */

static int disconnect_network(struct networks *n, const struct helper_request *q, int ns,
                              struct err *err)
{
    const struct helper_network *w = q->networks.items[0];
    char ip[INET_ADDRSTRLEN];
    struct nl_sock *in = NULL;
    struct subnet subnet;
    struct address at;
    struct elements untie = {0};
    int r = netns_socket(ns, &in, err);
    if (r < 0)
        return r;
    if (q->bridge && veth_find_address(n->host, in, ip) &&
        subnet_parse(q->bridge->subnet, q->bridge->subnet6, &subnet, NULL) == 0) {
        subnet_address(&subnet, ip, &at);
        unmap_ports(n->nft, rules_table_of(q->bridge->name).z, &w->ports, &at);
        unmap_outdated_ports(n->nft, rules_table_of(q->bridge->name).z, w, &at);
        elements_add_link(&untie, &at);
        /* The search takes 10 ms or more. Without mapped ports, all flows are within the source
         * ports, and the next owner of the address removes them. */
        if (w->ports.n)
            conntrack_purge(at.ip, at.ip6, &w->ports);
    }
    r = veth_remove(in, err);
    if (r == 0 && q->bridge)
        (void)nft_delete_elements(n->nft, rules_table_of(q->bridge->name).z, &untie);
    free(untie.items);
    nl_socket_free(in);
    return r;
}

int networks_remove_one(struct networks *n, const struct helper_request *q, struct err *err)
{
    const struct helper_network *w = q->networks.items[0];
    cleanup_fd int ns = -1;
    int r = plugins_remove(n->dir, q, err);
    if (r < 0)
        return r;
    desired_remove(n->dir, desired_name_of(&w->alloc).z);
    r = netns_find(n->dir, &w->alloc, &ns);
    if (r == 0)
        r = disconnect_network(n, q, ns, err);
    return r < 0 && r != -ENOENT ? r : netns_remove(n->dir, &w->alloc, err);
}

/* ---- list ---- */

struct inventory {
    struct arena *a;
    struct uuids *allocs;
    const struct subnet *subnet;
    struct map addresses; /* The addresses in use. */
    bool failed;
};

static void collect_namespace_cb(void *ctx, const struct uuid *alloc)
{
    struct inventory *c = ctx;
    c->failed |= uuids_add(c->a, c->allocs, alloc) < 0;
}

int networks_list(const struct networks *n, struct arena *a, struct uuids *ret)
{
    struct inventory c = {.a = a, .allocs = ret};
    const int r = netns_foreach(n->dir, collect_namespace_cb, &c);
    return c.failed ? -ENOMEM : r;
}

static void collect_address_cb(void *ctx, const char *ip)
{
    struct inventory *c = ctx;
    struct address *at = arena_new_of(c->a, struct address);
    if (at)
        subnet_address(c->subnet, ip, at);
    c->failed |= !at || map_put(&c->addresses, str_of(at->ip), at, NULL) < 0 ||
                 (*at->ip6 && map_put(&c->addresses, str_of(at->ip6), at, NULL) < 0);
}

int networks_unmap_orphans(struct networks *n, const struct helper_bridge *b, struct arena *a,
                           struct err *err)
{
    struct subnet subnet;
    struct inventory c = {.a = a, .subnet = &subnet};
    int r = subnet_parse(b->subnet, b->subnet6, &subnet, err);
    if (r == 0)
        r = veth_foreach(n->host, collect_address_cb, &c);
    if (r == 0)
        r = c.failed ? -ENOMEM
                     : unmap_orphaned_ports(n->nft, rules_table_of(b->name).z, &c.addresses);
    map_free(&c.addresses);
    return r;
}

/* A helper that died between links and ports has left mappings. A repair may have preferred them to
 * those of the port's next owner, so another one follows. */
static int list_networks(struct networks *n, const struct helper_request *q, struct arena *a,
                         struct helper_response *ret, struct err *err)
{
    int r = networks_list(n, a, &ret->allocs);
    if (r == 0)
        r = networks_unmap_orphans(n, q->bridge, a, err);
    if (r > 0)
        nft_invalidate(n->nft);
    return MIN(r, 0);
}

/* ---- clear ---- */

static int clear_host(struct networks *n, const struct helper_request *q, struct arena *a,
                      struct helper_response *ret, struct err *err)
{
    const int r = networks_list(n, a, &ret->allocs);
    return r < 0 || ret->allocs.n ? r : bridges_remove(n, q->bridge, err);
}

/* ---- probe ---- */

/* Creates everything that a network needs. This runs in a temporary namespace, so the host is not
 * affected. */
static int probe_bridge_cb(void *ctx, struct err *err)
{
    const struct helper_request *q = ctx;
    const struct uuid alloc = {{1}};
    cleanup_fd int ns = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
    cleanup_buf struct buf rules = {0};
    struct nl_sock *s = nl_socket_alloc();
    struct nft *nft = NULL;
    struct subnet subnet;
    struct address at;
    bool made;
    int index, r = s && ns >= 0 && nl_connect(s, NETLINK_ROUTE) == 0 ? 0 : -EIO;
    if (r == 0)
        r = subnet_parse(q->bridge->subnet, q->bridge->subnet6, &subnet, err);
    if (r == 0)
        r = links_ensure_bridge(s, q->bridge->name, &subnet, &index, &made, err);
    if (r == 0)
        subnet_choose(&subnet, &alloc, 0, &at);
    if (r == 0)
        r = veth_create(s, index, ns, link_name_of(at.ip).z, err);
    if (r == 0)
        r = nft_new(&nft, err);
    if (r == 0)
        rules_print(q->bridge, &subnet, &(struct rules_forwarding){.is_global = {true}}, &rules);
    if (r == 0)
        r = rules.failed ? -ENOMEM : nft_run(nft, rules.p, err);
    nft_free(nft);
    nl_socket_free(s);
    return r;
}

bool networks_have_plugins(const struct networks *n, const struct uuid *alloc)
{
    return plugins_have_record(n->dir, alloc);
}

int networks_handle(struct networks *n, const struct helper_request *q, struct arena *a,
                    struct helper_response *ret, struct err *err)
{
    switch ((enum helper_verb)q->verb) {
    case HELPER_PROBE:
        return netns_run_temporary(probe_bridge_cb, (void *)q, err);
    case HELPER_ADD:
        return add_network(n, q, a, ret, err);
    case HELPER_REMOVE:
        return networks_remove_one(n, q, err);
    case HELPER_LIST:
        return list_networks(n, q, a, ret, err);
    case HELPER_KEEP:
        ret->state = n->epoch;
        return networks_keep(n, q, a, err);
    case HELPER_DNS:
        return networks_redirect_dns(n, q, err);
    case HELPER_CLEAR:
        return clear_host(n, q, a, ret, err);
    case HELPER_MOUNT_TMPFS:
    case HELPER_UNMOUNT_TMPFS:
    case HELPER_FILTER_SOCKET:
    case HELPER_LIMIT_VOLUME:
    case HELPER_VERB_MAX:
        break;
    }
    return -EINVAL;
}
