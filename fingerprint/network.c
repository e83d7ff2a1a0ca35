// SPDX-License-Identifier: Apache-2.0
#include "fingerprint/network.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>

#define DEFAULT_SPEED 1000

/* ---- which addresses count ---- */

/* 0: an address; 1: IPv4 of the link alone, for want of a better one; 2: useless, since it needs
 * the interface's name to be reached. */
static int rank_of(const struct link_address *x)
{
    if (x->family == AF_INET6)
        return x->bytes[0] == 0xfe && (x->bytes[1] & 0xc0) == 0x80 ? 2 : 0;
    return x->bytes[0] == 169 && x->bytes[1] == 254;
}

static int best_rank(const struct link *l)
{
    int best = 2;
    for (size_t i = 0; i < l->n_addresses; i++)
        best = MIN(best, rank_of(&l->addresses[i]));
    return best;
}

/* Those of the family preferred first; NULL at the end. */
static const struct link_address *next_address(const struct fingerprint_input *in,
                                               const struct link *l, size_t *at)
{
    int first = streq(in->preferred_address_family, "ipv6") ? AF_INET6 : AF_INET;
    int rank = best_rank(l);
    while (rank < 2 && *at < 2 * l->n_addresses) {
        size_t i = (*at)++;
        const struct link_address *x = &l->addresses[i % l->n_addresses];
        if ((x->family == first) == (i < l->n_addresses) && rank_of(x) == rank)
            return x;
    }
    return NULL;
}

static const struct link *choose(const struct fingerprint_input *in, const struct links *links)
{
    const char *name = isempty(in->interface) ? links->default_name : in->interface;
    const struct link *any = NULL;
    for (size_t i = 0; i < links->n; i++) {
        const struct link *l = &links->items[i];
        if (name ? streq(l->name, name)
                 : best_rank(l) < 2 && !streq(l->name, in->own_bridge) &&
                       !has_prefix(l->name, "podman") && (!any || any->loopback))
            any = l;
    }
    return any;
}

static int64_t speed_of(const struct fingerprint_input *in, struct arena *a, const char *dev)
{
    char path[128];
    int64_t mbits;
    snprintf(path, sizeof(path), "/sys/class/net/%s/speed", dev);
    return fp_read_int(in, a, path, &mbits) == 0 && mbits > 0 ? mbits : DEFAULT_SPEED;
}

/* ---- what is told ---- */

static int add_resource(const struct fingerprint_input *in, struct arena *a, struct node *n,
                        const struct link *l)
{
    size_t at = 0;
    int64_t speed = in->network_speed > 0 ? in->network_speed : speed_of(in, a, l->name);
    for (const struct link_address *x; (x = next_address(in, l, &at));) {
        struct network_resource *r = model_new(&network_resource_schema, a);
        if (!r || objs_add(a, &n->resources->networks, r) < 0)
            return -ENOMEM;
        r->mode = "host";
        r->device = l->name;
        r->ip = x->text;
        r->cidr = arena_printf(a, "%s/%d", x->text, x->family == AF_INET ? 32 : 128);
        r->mbits = speed;
        if (n->resources->networks.n == 1 &&
            fp_set(a, n, "unique.network.ip-address", "%s", x->text) < 0)
            return -ENOMEM;
    }
    return 0;
}

static int add_alias(struct arena *a, struct node_network *w, const struct link_address *x,
                     const char *alias, const char *reserved_ports)
{
    struct node_address *to = model_new(&node_address_schema, a);
    if (!to)
        return -ENOMEM;
    to->family = x->family == AF_INET ? "ipv4" : "ipv6";
    to->alias = alias;
    to->address = x->text;
    to->reserved_ports = reserved_ports;
    return objs_add(a, &w->addresses, to);
}

static int add_address(const struct fingerprint_input *in, struct arena *a, struct node_network *w,
                       const struct link_address *x, bool chosen)
{
    size_t before = w->addresses.n;
    for (size_t i = 0; i < in->host_networks.n; i++) {
        const struct host_network *h = in->host_networks.items[i].value;
        if ((isempty(h->cidr) || cidr_list_contains(h->cidr, x)) &&
            (isempty(h->interface) || streq(h->interface, w->device)) &&
            add_alias(a, w, x, in->host_networks.items[i].key, h->reserved_ports) < 0)
            return -ENOMEM;
    }
    if (chosen && !omap_get(&in->host_networks, "default"))
        return add_alias(a, w, x, "default", NULL);
    return w->addresses.n > before ? 0 : add_alias(a, w, x, "", NULL);
}

static int add_interface(const struct fingerprint_input *in, struct arena *a, struct node *n,
                         const struct link *l, bool chosen)
{
    size_t at = 0;
    struct node_network *w = model_new(&node_network_schema, a);
    if (!w)
        return -ENOMEM;
    w->mode = "host";
    w->device = l->name;
    w->mac = l->mac;
    w->speed = speed_of(in, a, l->name);
    for (const struct link_address *x; (x = next_address(in, l, &at));)
        if (add_address(in, a, w, x, chosen) < 0)
            return -ENOMEM;
    return w->addresses.n ? objs_add(a, &n->resources->node_networks, w) : 0;
}

int network_describe(const struct fingerprint_input *in, struct arena *a, const struct links *links,
                     struct node *n, struct err *err)
{
    const struct link *chosen = choose(in, links);
    int r = chosen ? add_resource(in, a, n, chosen) : 0;
    for (size_t i = 0; r == 0 && i < links->n; i++)
        r = add_interface(in, a, n, &links->items[i], &links->items[i] == chosen);
    if (r == 0 && n->resources->networks.n == 0)
        return err_set(err, -ENODEV, "%s has no address",
                       isempty(in->interface) ? "no interface" : in->interface);
    return r;
}

static int run(const struct fingerprint_input *in, struct arena *a, struct node *n, struct err *err)
{
    struct links links = {0};
    int r = links_read(a, &links, err);
    return r < 0 ? r : network_describe(in, a, &links, n, err);
}

const struct fingerprinter fingerprint_network = {"network", run, .changes = true};
