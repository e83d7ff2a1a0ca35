// SPDX-License-Identifier: Apache-2.0
#include "server/node_limits.h"

#include <errno.h>

#include "base/hash.h"
#include "model/device.h"
#include "sched/rules/resources.h"

enum {
    NAME_BYTES_MAX = 512,
    ADDRESSES_MAX = 4096,
    RESERVED_PORTS_MAX = 1000000,
    PORT_RANGES_MAX = 65536, /* The scheduler may need a page of counters for each. */
    CPUS_MAX = 8192,
    ATTRIBUTES_MAX = 10000,
};

struct node_size {
    size_t name_bytes, addresses, reserved_ports, port_ranges, cpus;
    size_t devices, device_attributes, device_name_bytes;
    int64_t last_port;
};

static int count_cb(void *ctx, int64_t number unused_arg)
{
    return ++*(size_t *)ctx > RESERVED_PORTS_MAX ? -E2BIG : 0;
}

static int count_port_cb(void *ctx, int64_t port)
{
    struct node_size *z = ctx;
    z->port_ranges += port != z->last_port + 1;
    z->last_port = port;
    return count_cb(&z->reserved_ports, port);
}

static void measure_name(struct node_size *z, const char *name)
{
    z->name_bytes = MAX(z->name_bytes, strlen(nonull(name)));
}

static void measure_resources(struct node_size *z, const struct node_resources *r)
{
    z->cpus = MAX(z->cpus, r->cpu ? r->cpu->reservable_cores.n : 0);
    OBJS_FOR (const struct network_resource, w, r->networks)
        measure_name(z, w->ip);
    OBJS_FOR (const struct node_network, w, r->node_networks) {
        z->addresses += MAX(w->addresses.n, (size_t)1);
        OBJS_FOR (const struct node_address, x, w->addresses) {
            measure_name(z, x->address);
            measure_name(z, x->alias);
            (void)port_ranges(x->reserved_ports, count_port_cb, z);
        }
    }
    z->addresses = MAX(z->addresses, r->networks.n);
}

static void measure_devices(struct node_size *z, const struct device_group *g)
{
    const struct device_name name = device_group_name(g);
    z->devices += g->instances.n;
    z->device_attributes += g->attributes.n;
    z->device_name_bytes = MAX(z->device_name_bytes, name.vendor.n + name.type.n + name.model.n);
    OBJS_FOR (const struct device_instance, x, g->instances)
        z->device_name_bytes = MAX(z->device_name_bytes, strlen(nonull(x->id)));
}

static struct node_size measure_node(const struct node *n)
{
    struct node_size z = {0};
    measure_name(&z, n->name);
    measure_name(&z, n->datacenter);
    measure_name(&z, n->node_class);
    measure_name(&z, n->http_addr);
    for (size_t i = 0; i < n->attributes.n; i++) {
        const struct skv *kv = &n->attributes.items[i];
        if (has_prefix(kv->key, "numa.node") && has_suffix(kv->key, ".cores"))
            (void)port_ranges(kv->value, count_cb, &z.cpus);
    }
    if (n->reserved && n->reserved->networks)
        (void)port_ranges(n->reserved->networks->host_ports, count_port_cb, &z);
    if (n->resources)
        measure_resources(&z, n->resources);
    OBJS_FOR (const struct device_group, g, node_devices(n))
        measure_devices(&z, g);
    return z;
}

/* A device that is listed twice could be given to two tasks. */
static int check_device_names(const struct node *n, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    cleanup_map struct map seen = {0};
    OBJS_FOR (const struct device_group, g, node_devices(n))
        OBJS_FOR (const struct device_instance, x, g->instances) {
            if (isempty(g->vendor) || isempty(g->type) || isempty(g->model) || isempty(x->id))
                return err_set(err, -EINVAL,
                               "each device of a node needs a vendor, a type, a name and an ID");
            char *key =
                a ? arena_printf(a, "%s/%s/%s[%s]", g->vendor, g->type, g->model, x->id) : NULL;
            void *same = NULL;
            if (!key || map_put(&seen, str_of(key), key, &same) < 0)
                return err_set(err, -ENOMEM, "out of memory");
            if (same)
                return err_set(err, -EINVAL, "the node lists the device %s twice", key);
        }
    return 0;
}

int node_check_limits(const struct node *n, struct err *err)
{
    const struct node_size z = measure_node(n);
    const struct {
        const char *what;
        size_t n, max;
    } rows[] = {
        {"bytes in its name, datacenter, class or an address", z.name_bytes, NAME_BYTES_MAX},
        {"addresses", z.addresses, ADDRESSES_MAX},
        {"reserved ports on all of its addresses", z.reserved_ports, RESERVED_PORTS_MAX},
        {"ranges of reserved ports", z.port_ranges, PORT_RANGES_MAX},
        {"CPUs", z.cpus, CPUS_MAX},
        {"attributes", n->attributes.n, ATTRIBUTES_MAX},
        {"groups of devices", node_devices(n).n, DEVICE_GROUPS_MAX},
        {"devices", z.devices, DEVICE_INSTANCES_MAX},
        {"attributes of devices", z.device_attributes, ATTRIBUTES_MAX},
        {"bytes in the name or ID of a device", z.device_name_bytes, NAME_BYTES_MAX},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        if (rows[i].n > rows[i].max)
            return err_set(err, -EINVAL, "the node has too many %s (the limit is %zu)",
                           rows[i].what, rows[i].max);
    return z.devices ? check_device_names(n, err) : 0;
}
