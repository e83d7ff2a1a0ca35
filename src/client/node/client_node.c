// SPDX-License-Identifier: Apache-2.0
#include "client/node/client_node.h"

#include <errno.h>
#include <limits.h>

#include "base/buf.h"
#include "base/hash.h"
#include "base/log.h"
#include "client/env/listeners.h"
#include "client/node/client_devices.h"
#include "client/node/client_orphans.h"
#include "client/node/client_peers.h"
#include "client/node/client_plugins.h"
#include "client/node/client_servers.h"
#include "client/node/client_volume_sizes.h"
#include "client/node/host_meter.h"
#include "client/task/task_usage.h"
#include "client/volume/volume_manager.h"
#include "client/volume/volume_probe.h"
#include "client/volume/volumes.h"
#include "fingerprint/fingerprint.h"
#include "helper/cni_dir.h"
#include "model/csi.h"
#include "model/orphans.h"
#include "model/resize.h"
#include "model/task_systemd.h"

struct client_node {
    struct arena *arena, *base_arena; /* These own env.node and `base`. */
    /* The part of the node that is fixed while the agent runs. Each env.node is built from it. */
    struct node *base;
    struct client_timer *timer;
    uint64_t cni_error; /* A hash of the last logged problem with the CNI configuration files. */
};

bool client_node_new(struct client *c)
{
    struct client_node *self = c->node = arena_new_of(c->arena, struct client_node);
    return self && (self->timer = client_timer_new(c, TIMER_UNTIL_STOP));
}

void client_node_free(struct client *c)
{
    arena_free(c->node->arena);
    arena_free(c->node->base_arena);
}

#define LOOK_EVERY_MS 60000

static struct fingerprint_input input_of(const struct client *c)
{
    const struct client_config *cf = &c->env.config;
    return (struct fingerprint_input){
        .root = cf->host.root,
        .alloc_dir = cf->alloc_dir,
        .interface = cf->settings->network_interface,
        .own_bridge = cf->bridge.name,
        .preferred_address_family = cf->settings->preferred_address_family,
        .network_speed = cf->settings->network_speed,
        .cpu_total = cf->settings->cpu_total_compute,
        .memory_total_mb = cf->settings->memory_total_mb,
        .disk_total_mb = cf->settings->disk_total_mb,
        .pressure_threshold = cf->settings->pressure_threshold,
        .reported_pressure =
            c->env.node ? smap_get(&c->env.node->attributes, NODE_PRESSURE_ATTRIBUTE) : NULL,
        .disk_free_mb = cf->settings->disk_free_mb,
        .reservable_cores = cf->settings->reservable_cores,
        .reserved_cores = cf->settings->reserved.cores,
        .host_networks = cf->settings->host_network,
        .only = env_option(&c->env, "fingerprint.allowlist", "fingerprint.whitelist"),
        .except = env_option(&c->env, "fingerprint.denylist", "fingerprint.blacklist"),
        .version = cf->version,
        .release = cf->release,
        .http_addr = cf->http_addr,
    };
}

static int add_resize_drivers(struct arena *a, struct node *n)
{
    size_t count;
    const struct driver *const *all = driver_all(&count);
    struct strs names = {0};
    for (size_t i = 0; i < count; i++)
        if (all[i]->resize && strs_add(a, &names, all[i]->name) < 0)
            return -ENOMEM;
    const char *list = strs_join(a, &names);
    return list ? smap_set(a, &n->attributes, RESIZE_DRIVERS_ATTRIBUTE, list) : -ENOMEM;
}

static int add_drivers(struct client *c, struct arena *a, struct node *n)
{
    for (size_t i = 0; i < c->facts.drivers.n; i++) {
        const char *name = arena_strdup(a, c->facts.drivers.items[i].key);
        struct driver_info *info =
            model_copy(&driver_info_schema, a, c->facts.drivers.items[i].value);
        if (!name || !info || omap_set(a, &n->drivers, name, info) < 0)
            return -ENOMEM;
        for (size_t k = 0; k < info->attributes.n; k++)
            smap_set(a, &n->attributes, info->attributes.items[k].key,
                     info->attributes.items[k].value);
    }
    return add_resize_drivers(a, n);
}

static int add_mode(struct arena *a, struct node *n, const char *mode, const char *device)
{
    struct network_resource *r = model_new(&network_resource_schema, a);
    struct node_network *w = model_new(&node_network_schema, a);
    if (!r || !w || !mode)
        return -ENOMEM;
    r->mode = w->mode = mode;
    w->device = device;
    int e = objs_add(a, &n->resources->networks, r);
    return e < 0 ? e : objs_add(a, &n->resources->node_networks, w);
}

static int add_bridge(const struct client *c, struct arena *a, struct node *n)
{
    /* Nomad's servers constrain every group with a bridge to nodes that have these plugins. The
     * helper does their work, so the version only serves to satisfy the constraints. */
    static const char *const plugins[] = {
        "plugins.cni.version.bridge",     "plugins.cni.version.firewall",
        "plugins.cni.version.host-local", "plugins.cni.version.loopback",
        "plugins.cni.version.portmap",
    };
    if (!c->facts.supports_bridge)
        return 0;
    int r = add_mode(a, n, "bridge", c->env.config.bridge.name);
    for (size_t i = 0; r >= 0 && i < ARRAY_LEN(plugins); i++)
        r = smap_set(a, &n->attributes, plugins[i], "v1.0.0");
    return r < 0 ? r : smap_set(a, &n->attributes, "nomad.bridge.hairpin_mode", "true");
}

static int add_systemd_services(const struct client *c, struct arena *a, struct node *n)
{
    cleanup_buf struct buf ports = {0};
    for (int port = 1; port < FIRST_UNPRIVILEGED_PORT; port++)
        if (listeners_allow_port(&c->env, port))
            buf_printf(&ports, "%s%d", ports.n ? "," : "", port);
    const char *list = arena_strdup(a, nonull(ports.p));
    if (!list || (*list && smap_set(a, &n->attributes, ATTRIBUTE_PRIVILEGED_PORTS, list) < 0))
        return -ENOMEM;
    return smap_set(a, &n->attributes, ATTRIBUTE_SYSTEMD_SERVICES, "true");
}

/* The owner may add some at any time. */
static int add_cni(struct client *c, struct arena *a, struct node *n)
{
    struct strs names = {0};
    struct err err = {0};
    if (!c->facts.supports_bridge || isempty(c->env.config.settings->cni_config_dir))
        return 0;
    int r = cni_dir_names(c->env.config.settings->cni_config_dir, a, &names, &err);
    uint64_t trouble = hash_bytes(err.text, strlen(err.text), 0);
    if (*err.text && trouble != c->node->cni_error)
        log_warn("client", "CNI networks: %s", err.text);
    c->node->cni_error = trouble;
    for (size_t i = 0; r != -ENOMEM && i < names.n; i++)
        r = add_mode(a, n, arena_printf(a, "cni/%s", names.items[i]), NULL);
    return r == -ENOMEM ? r : 0;
}

static void fill_identity(const struct client *c, struct node *n)
{
    const struct client_config *cf = &c->env.config;
    n->id = c->env.node_id;
    n->secret_id = c->facts.secret_id;
    n->datacenter = cf->datacenter;
    n->node_class = cf->settings->node_class;
    n->node_pool = cf->node_pool;
    n->http_addr = cf->http_addr;
    n->tls_enabled = !isempty(cf->https_cert);
    n->meta = c->facts.meta;
    n->status = NODE_INIT;
    n->eligibility = cf->settings->default_ineligible ? NODE_INELIGIBLE : NODE_ELIGIBLE;
    n->max_allocs = cf->settings->node_max_allocs;
    n->reserved = cf->reserved;
    n->host_networks = cf->settings->host_network;
    n->gc_volumes = cf->settings->gc_volumes_on_node_gc;
}

/* The scheduler treats the agent's ports like those in client.reserved.reserved_ports. */
static int reserve_agent_ports(const struct client_config *cf, struct arena *a, struct node *n)
{
    const int64_t ports[] = {cf->agent_ports.http, cf->agent_ports.rpc, cf->agent_ports.serf};
    cleanup_buf struct buf list = {0};
    if (n->reserved && n->reserved->networks)
        buf_addz(&list, nonull(n->reserved->networks->host_ports));
    size_t configured = list.n;
    for (size_t i = 0; i < ARRAY_LEN(ports); i++)
        if (ports[i] > 0)
            buf_printf(&list, "%s%lld", list.n ? "," : "", (long long)ports[i]);
    if (list.failed || list.n == configured)
        return list.failed ? -ENOMEM : 0;
    struct reserved_resources *r = n->reserved
                                       ? model_copy(&reserved_resources_schema, a, n->reserved)
                                       : model_new(&reserved_resources_schema, a);
    if (!r || (!r->networks && !(r->networks = model_new(&reserved_networks_schema, a))))
        return -ENOMEM;
    n->reserved = r;
    return (r->networks->host_ports = arena_strdup(a, list.p)) ? 0 : -ENOMEM;
}

/* Identity, and what the machine is made of. */
static int build_lasting(struct client *c, const struct fingerprint_input *in, struct err *err)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct node *n = a ? model_new(&node_schema, a) : NULL;
    if (!n)
        return -ENOMEM;
    fill_identity(c, n);
    int r = reserve_agent_ports(&c->env.config, a, n);
    if (r == 0)
        r = fingerprint_run(in, false, a, n, err);
    if (r < 0)
        return r;
    if (n->resources && c->env.config.settings->min_dynamic_port)
        n->resources->min_dynamic_port = c->env.config.settings->min_dynamic_port;
    if (n->resources && c->env.config.settings->max_dynamic_port)
        n->resources->max_dynamic_port = c->env.config.settings->max_dynamic_port;
    char host[HOST_NAME_MAX + 1] = "";
    gethostname(host, sizeof(host) - 1);
    n->name = isempty(c->env.config.node_name) ? arena_strdup(a, host) : c->env.config.node_name;
    c->node->base_arena = take_ptr(a);
    c->node->base = n;
    return 0;
}

/* The node as of now. */
static int look(struct client *c, const struct fingerprint_input *in, struct arena *a,
                struct node **ret, struct err *err)
{
    c->node->base->meta = c->facts.meta;
    struct node *n = model_copy(&node_schema, a, c->node->base);
    int r = n ? fingerprint_run(in, true, a, n, err) : -ENOMEM;
    if (r == 0)
        r = add_drivers(c, a, n);
    if (r == 0)
        r = client_devices_add(c, a, n);
    if (r == 0)
        r = add_bridge(c, a, n);
    if (r == 0)
        r = add_systemd_services(c, a, n);
    if (r == 0)
        r = add_cni(c, a, n);
    if (r == 0)
        r = smap_set(a, &n->attributes, CSI_ATTRIBUTE, "true");
    if (r == 0)
        r = smap_set(a, &n->attributes, DISKS_ATTRIBUTE, "true");
    if (r == 0 && client_orphans_warning(c))
        r = smap_set(a, &n->attributes, NODE_ORPHANS_ATTRIBUTE, "true");
    if (r == 0)
        r = volumes_add_configured(&c->env, a, n);
    if (r == 0)
        r = client_peers_add(c, a, &n->attributes);
    if (r == 0)
        r = volume_manager_fill_node(c->env.volumes, a, n);
    if (r == 0)
        r = client_volume_sizes_add(c, a, n);
    if (r == 0)
        r = client_plugins_add(c, a, &n->attributes);
    if (r < 0)
        return r;
    n->computed_class = node_computed_class(a, n);
    *ret = n;
    return 0;
}

static void replace_node(struct client *c, struct arena *a, struct node *n)
{
    arena_free(c->node->arena);
    c->node->arena = a;
    c->env.node = n;
}

/* Drains compare the free space with the sizes of volumes, so it is more exact when it is short. */
static bool moved_a_little(const char *told, const char *now, const char *total)
{
    int64_t a, b, all;
    return parse_i64(str_of(nonull(told)), &a) == 0 && parse_i64(str_of(nonull(now)), &b) == 0 &&
           parse_i64(str_of(nonull(total)), &all) == 0 &&
           llabs(a - b) < MIN(all / 20, MAX(a / 10, (int64_t)64 << 20));
}

bool node_is_news(const struct node *told, const struct node *now)
{
    static const char key[] = "unique.storage.bytesfree";
    const char *before = smap_get(&told->attributes, key);
    if (!moved_a_little(before, smap_get(&now->attributes, key),
                        smap_get(&now->attributes, "unique.storage.bytestotal")))
        return !model_equal(&node_schema, told, now, true);
    cleanup_arena struct arena *a = arena_new(0);
    struct node *same = a ? model_copy(&node_schema, a, now) : NULL;
    return !same || smap_set(a, &same->attributes, key, before) < 0 ||
           !model_equal(&node_schema, told, same, true);
}

void client_look(struct client *c)
{
    struct err err = {0};
    struct node *n = NULL;
    cleanup_arena struct arena *a = arena_new(0);
    const struct fingerprint_input in = input_of(c);
    volumes_probe(&c->env, client_look);
    client_devices_probe(c);
    int r = a ? look(c, &in, a, &n, &err) : -ENOMEM;
    if (r < 0) {
        log_warn("client", "cannot look at the host again: %s", strerror(-r));
    } else if (node_is_news(c->env.node, n)) {
        if (!model_equal(&node_schema, &(struct node){.meta = c->env.node->meta},
                         &(struct node){.meta = n->meta}, true)) {
            c->env.meta_version++;
            allocs_wake_services(&c->allocs);
        }
        replace_node(c, take_ptr(a), n);
        if (c->facts.drivers_known)
            log_info("client", "the host has changed; registering the node again");
        client_register_again(c);
    }
}

static void record_usage_history(struct client *c)
{
    const struct node_cpu *cpu = c->env.node->resources->cpu;
    host_meter_record_history(c->meter, cpu ? (double)cpu->shares : 0);
    list_for_each (it, &c->allocs.all) {
        struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        for (size_t i = 0; i < ar->ctx.n_tasks; i++)
            task_usage_record_history(&ar->ctx.tasks[i]);
    }
}

static void on_look_timer(void *user)
{
    struct client *c = user;
    env_timer_start(c->node->timer, on_look_timer, LOOK_EVERY_MS);
    record_usage_history(c);
    volume_manager_retry(c->env.volumes);
    client_look(c);
}

int client_node_build(struct client *c, struct err *err)
{
    const struct fingerprint_input in = input_of(c);
    struct node *n = NULL;
    int r = fingerprint_check(&in, err);
    if (r == 0)
        r = build_lasting(c, &in, err);
    cleanup_arena struct arena *a = arena_new(0);
    if (r == 0)
        r = a ? look(c, &in, a, &n, err) : -ENOMEM;
    if (r < 0)
        return r;
    replace_node(c, take_ptr(a), n);
    env_timer_start(c->node->timer, on_look_timer, LOOK_EVERY_MS);
    volumes_probe(&c->env, client_look);
    client_orphans_subscribe(c, client_look);
    return 0;
}
