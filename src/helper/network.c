// SPDX-License-Identifier: Apache-2.0
/* In this order, so that whatever dies in between leaves what a repetition finds: namespace, links,
 * mapped ports; and back. */
#include "helper/network.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netlink/netlink.h>
#include <stdio.h>

#include "base/hash.h"
#include "base/log.h"
#include "helper/doors.h"
#include "helper/flows.h"
#include "helper/forwarding.h"
#include "helper/links.h"
#include "helper/listeners.h"
#include "helper/netns.h"
#include "helper/nft.h"
#include "helper/plugins.h"
#include "helper/rules.h"
#include "helper/unmap.h"

struct networks {
    char dir[PATH_MAX]; /* of the namespaces */
    struct nl_sock *host;
    struct nft *nft;
    char table[128]; /* for which bridge it was made last, and with what subnets; "": none */
    uint64_t state;  /* nft_state() since then */
    struct arena *a; /* has: */
    struct strs obstacles;
};

struct bridge {
    const struct helper_bridge *asked;
    struct subnet subnet;
    struct rules_table table;
    int index;
};

struct networks *networks_free(struct networks *n)
{
    if (!n)
        return NULL;
    nft_free(n->nft);
    nl_socket_free(n->host);
    arena_free(n->a);
    free(n);
    return NULL;
}

int networks_new(const char *run_dir, struct networks **ret, struct err *err)
{
    struct networks *n = calloc(1, sizeof(*n));
    if (!n)
        return -ENOMEM;
    snprintf(n->dir, sizeof(n->dir), "%s/" HELPER_NAMESPACES, run_dir);
    n->host = nl_socket_alloc();
    n->a = arena_new(0);
    int r =
        n->a && n->host && nl_connect(n->host, NETLINK_ROUTE) == 0 ? nft_new(&n->nft, err) : -EIO;
    if (r < 0) {
        networks_free(n);
        return r;
    }
    *ret = n;
    return 0;
}

static int run(struct networks *n, struct buf *commands, struct err *err)
{
    return commands->failed ? -ENOMEM : commands->n ? nft_run(n->nft, commands->p, err) : 0;
}

/* ---- the bridge and its table ---- */

static int make_table(struct networks *n, const struct bridge *b, struct err *err)
{
    bool closed;
    cleanup_buf struct buf rules = {0};
    char key[sizeof(n->table)];
    int r = forwarding_begin(n->dir, b->subnet.bits6, &closed, err);
    if (r < 0)
        return r;
    snprintf(key, sizeof(key), "%s %s %s %s %d", b->asked->name, b->asked->subnet,
             nonull(b->asked->subnet6), nonull(b->asked->source_ports), closed);
    if (streq(key, n->table) && n->state == nft_state(n->nft))
        return 0;
    rules_print(b->asked, &b->subnet, closed, &rules);
    r = run(n, &rules, err);
    if (r < 0)
        return r;
    arena_reset(n->a);
    n->obstacles = (struct strs){0};
    doors_open(n->nft, b->asked->name, n->a, &n->obstacles);
    memcpy(n->table, key, sizeof(key));
    n->state = nft_state(n->nft);
    return 0;
}

static int ensure_bridge(struct networks *n, const struct helper_bridge *asked, struct bridge *b,
                         struct err *err)
{
    bool made = false;
    *b = (struct bridge){.asked = asked, .table = rules_table_of(asked->name)};
    int r = subnet_parse(asked->subnet, asked->subnet6, &b->subnet, err);
    if (r == 0)
        r = links_bridge(n->host, asked->name, &b->subnet, &b->index, &made, err);
    if (r == 0)
        r = forwarding_allow_loopback(asked->name, err);
    if (made) {
        forwarding_ignore_routers(asked->name);
        nft_forget(n->nft); /* links have lost it */
    }
    return r < 0 ? r : make_table(n, b, err);
}

/* ---- mapped ports ---- */

static int open_ports(struct networks *n, const char *table, const struct helper_network *w,
                      const struct address *at, struct err *err)
{
    cleanup_buf struct buf add = {0};
    rules_change_link("add", table, at, &add);
    rules_add_ports(table, w, at, &add);
    int r = run(n, &add, err);
    if (r != -EEXIST)
        return r;
    /* The mapping is a leftover, because the agent maps a port for one allocation at a time. */
    unmap_ports(n->nft, table, &w->ports, NULL);
    return run(n, &add, err);
}

/* ---- add ---- */

static int make_links(struct networks *n, const struct bridge *b, const struct uuid *alloc, int ns,
                      struct address *ret, struct err *err)
{
    int r = -EEXIST;
    for (uint32_t i = 0; r == -EEXIST && i < subnet_size(&b->subnet); i++) {
        subnet_choose(&b->subnet, alloc, i, ret);
        r = links_pair(n->host, b->index, ns, link_name_of(ret->ip).z, err);
    }
    return r == -EEXIST ? err_set(err, -ENOSPC, "no address of %s is free", b->asked->subnet) : r;
}

static int connect_to(struct networks *n, const struct bridge *b, const struct helper_network *w,
                      int ns, struct nl_sock *in, struct address *at, struct err *err)
{
    char ip[INET_ADDRSTRLEN];
    int r = 0;
    if (links_find(n->host, in, ip)) {
        subnet_address(&b->subnet, ip, at);
        r = links_attach(n->host, b->index, link_name_of(ip).z, err);
    } else {
        r = links_remove(in, err);
        if (r == 0)
            r = make_links(n, b, &w->alloc, ns, at, err);
    }
    if (r == 0)
        r = links_inside(in, &b->subnet, at, err);
    return r < 0 ? r : open_ports(n, b->table.z, w, at, err);
}

/* Those of before may be gone with the next request. */
static int tell_obstacles(const struct networks *n, struct arena *a, struct helper_answer *ret)
{
    int r = 0;
    for (size_t i = 0; r == 0 && i < n->obstacles.n; i++)
        r = strs_add(a, &ret->obstacles, arena_strdup(a, n->obstacles.items[i]));
    return r;
}

static int add(struct networks *n, const struct helper_request *q, struct arena *a,
               struct helper_answer *ret, struct err *err)
{
    const struct helper_network *w = q->networks.items[0];
    cleanup_fd int ns = -1;
    struct nl_sock *in = NULL;
    struct address at = {0};
    struct bridge b;
    int r = q->bridge ? listeners_check(w, NULL, err) : 0;
    if (r == 0 && q->bridge)
        r = ensure_bridge(n, q->bridge, &b, err);
    if (r == 0)
        r = netns_open(n->dir, &w->alloc, (int)w->process, &ns, err);
    if (r == 0)
        r = netns_socket(ns, &in, err);
    if (r == 0)
        r = q->bridge ? connect_to(n, &b, w, ns, in, &at, err) : links_inside(in, NULL, NULL, err);
    nl_socket_free(in);
    if (r == 0 && q->plugins)
        return plugins_add(n->dir, q, ns, a, ret, err);
    if (r < 0 || !q->bridge)
        return r;
    flows_forget(at.ip, at.ip6, &w->ports);
    ret->interface = INSIDE_NAME;
    ret->address = arena_strdup(a, at.ip);
    ret->address6 = arena_strdup(a, at.ip6);
    return ret->address && ret->address6 ? tell_obstacles(n, a, ret) : -ENOMEM;
}

/* ---- remove ---- */

static int disconnect(struct networks *n, const struct helper_request *q, int ns, struct err *err)
{
    const struct helper_network *w = q->networks.items[0];
    char ip[INET_ADDRSTRLEN];
    struct nl_sock *in = NULL;
    struct subnet subnet;
    struct address at;
    cleanup_buf struct buf untie = {0};
    int r = netns_socket(ns, &in, err);
    if (r < 0)
        return r;
    if (q->bridge && links_find(n->host, in, ip) &&
        subnet_parse(q->bridge->subnet, q->bridge->subnet6, &subnet, NULL) == 0) {
        subnet_address(&subnet, ip, &at);
        unmap_ports(n->nft, rules_table_of(q->bridge->name).z, &w->ports, &at);
        unmap_outdated_ports(n->nft, rules_table_of(q->bridge->name).z, w, &at);
        rules_change_link("delete", rules_table_of(q->bridge->name).z, &at, &untie);
        /* The search takes 10 ms or more. Without mapped ports, all flows are within the source
         * ports, and the next owner of the address removes them. */
        if (w->ports.n)
            flows_forget(at.ip, at.ip6, &w->ports);
    }
    r = links_remove(in, err);
    if (r == 0)
        (void)run(n, &untie, NULL);
    nl_socket_free(in);
    return r;
}

static int remove_one(struct networks *n, const struct helper_request *q, struct err *err)
{
    const struct helper_network *w = q->networks.items[0];
    cleanup_fd int ns = -1;
    int r = plugins_remove(n->dir, &w->alloc, err);
    if (r < 0)
        return r;
    r = netns_find(n->dir, &w->alloc, &ns);
    if (r == 0)
        r = disconnect(n, q, ns, err);
    return r < 0 && r != -ENOENT ? r : netns_remove(n->dir, &w->alloc, err);
}

/* ---- list ---- */

struct census {
    struct arena *a;
    struct helper_answer *ret;
    const struct subnet *subnet;
    struct map addresses; /* that are somebody's */
    bool failed;
};

static void count_namespace(void *ctx, const struct uuid *alloc)
{
    struct census *c = ctx;
    c->failed |= uuids_add(c->a, &c->ret->allocs, alloc) < 0;
}

static void count_link(void *ctx, const char *ip)
{
    struct census *c = ctx;
    struct address *at = arena_new_of(c->a, struct address);
    if (at)
        subnet_address(c->subnet, ip, at);
    c->failed |= !at || map_put(&c->addresses, str_of(at->ip), at, NULL) < 0 ||
                 (*at->ip6 && map_put(&c->addresses, str_of(at->ip6), at, NULL) < 0);
}

static int list(struct networks *n, const struct helper_request *q, struct arena *a,
                struct helper_answer *ret, struct err *err)
{
    struct subnet subnet;
    struct census c = {.a = a, .ret = ret, .subnet = &subnet};
    int r = subnet_parse(q->bridge->subnet, q->bridge->subnet6, &subnet, err);
    if (r == 0)
        r = netns_each(n->dir, count_namespace, &c);
    if (r == 0)
        r = links_each(n->host, count_link, &c);
    if (r == 0 && !c.failed) /* A helper that died between links and ports has left some. */
        unmap_lost_ports(n->nft, rules_table_of(q->bridge->name).z, &c.addresses);
    map_free(&c.addresses);
    return r == 0 && c.failed ? -ENOMEM : r;
}

/* ---- clear ---- */

static int clear(struct networks *n, const struct helper_request *q, struct arena *a,
                 struct helper_answer *ret, struct err *err)
{
    struct census c = {.a = a, .ret = ret};
    cleanup_buf struct buf delete = {0};
    int r = netns_each(n->dir, count_namespace, &c);
    if (r < 0 || ret->allocs.n)
        return r;
    buf_printf(&delete, "delete table bridge %s", rules_table_of(q->bridge->name).z);
    (void)run(n, &delete, NULL); /* It exists only with IPv6. */
    buf_reset(&delete);
    buf_printf(&delete, "delete table inet %s", rules_table_of(q->bridge->name).z);
    r = run(n, &delete, err);
    *n->table = '\0';
    if (r == 0 || r == -ENOENT)
        r = links_remove_bridge(n->host, q->bridge->name, err);
    if (r == 0)
        forwarding_end(n->dir);
    (void)rmdir(n->dir);
    return r;
}

/* ---- keep ---- */

static int keep_one(struct networks *n, const struct bridge *b, const struct helper_network *w,
                    struct err *err)
{
    struct address at;
    cleanup_fd int ns = -1;
    /* If the network was removed while this request waited, its address may have a new owner. */
    if (netns_find(n->dir, &w->alloc, &ns) == -ENOENT)
        return 0;
    subnet_address(&b->subnet, w->address, &at);
    unmap_outdated_ports(n->nft, b->table.z, w, &at);
    int r = links_attach(n->host, b->index, link_name_of(at.ip).z, err);
    return r < 0 ? r : open_ports(n, b->table.z, w, &at, err);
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
    if (listeners_check(&all, &port, NULL) == -EADDRINUSE)
        log_warn("helper",
                 "port %lld stays mapped to a running allocation, so the program that listens on "
                 "it on the host receives no traffic",
                 (long long)port);
}

/* One that cannot be mended keeps no other from it. */
static int keep(struct networks *n, const struct helper_request *q, struct arena *a,
                struct helper_answer *ret, struct err *err)
{
    struct bridge b;
    int r = ensure_bridge(n, q->bridge, &b, err);
    ret->state = nft_state(n->nft);
    for (size_t i = 0; r == 0 && i < q->networks.n; i++) {
        const struct helper_network *w = q->networks.items[i];
        struct err one;
        if (keep_one(n, &b, w, &one) < 0)
            log_warn("helper", "network of allocation %s: %s", UUID_Z(&w->alloc), one.text);
    }
    warn_of_late_listener(q, a);
    return r;
}

/* ---- probe ---- */

/* All that a network needs, where nobody is disturbed by it. */
static int try_bridge(void *ctx, struct err *err)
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
        r = links_bridge(s, q->bridge->name, &subnet, &index, &made, err);
    if (r == 0)
        subnet_choose(&subnet, &alloc, 0, &at);
    if (r == 0)
        r = links_pair(s, index, ns, link_name_of(at.ip).z, err);
    if (r == 0)
        r = nft_new(&nft, err);
    if (r == 0)
        rules_print(q->bridge, &subnet, true, &rules);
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

int networks_do(struct networks *n, const struct helper_request *q, struct arena *a,
                struct helper_answer *ret, struct err *err)
{
    switch ((enum helper_verb)q->verb) {
    case HELPER_PROBE:
        return netns_try(try_bridge, (void *)q, err);
    case HELPER_ADD:
        return add(n, q, a, ret, err);
    case HELPER_REMOVE:
        return remove_one(n, q, err);
    case HELPER_LIST:
        return list(n, q, a, ret, err);
    case HELPER_KEEP:
        return keep(n, q, a, ret, err);
    case HELPER_CLEAR:
        return clear(n, q, a, ret, err);
    case HELPER_HIDE:
    case HELPER_SHOW:
    case HELPER_LIMIT:
    case HELPER_VERB_MAX:
        break;
    }
    return -EINVAL;
}
