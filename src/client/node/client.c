// SPDX-License-Identifier: Apache-2.0
#include "client/alloc/alloc_listeners.h"
#include "client/client.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>

#include "base/log.h"
#include "client/env/artifact_cache.h"
#include "client/env/listeners.h"
#include "client/env/slot.h"
#include "client/node/client_calls.h"
#include "client/node/client_consul.h"
#include "client/node/client_cores.h"
#include "client/node/client_csi.h"
#include "client/node/client_devices.h"
#include "client/node/client_dns.h"
#include "client/node/client_drivers.h"
#include "client/node/client_gc.h"
#include "client/node/client_gone.h"
#include "client/node/client_identity.h"
#include "client/node/client_leave.h"
#include "client/node/client_meta.h"
#include "client/node/client_networks.h"
#include "client/node/client_node.h"
#include "client/node/client_orphans.h"
#include "client/node/client_peers.h"
#include "client/node/client_plugins.h"
#include "client/node/client_poll.h"
#include "client/node/client_restore.h"
#include "client/node/client_route.h"
#include "client/node/client_servers.h"
#include "client/node/client_shares.h"
#include "client/node/client_silence.h"
#include "client/node/client_transfers.h"
#include "client/node/client_update.h"
#include "client/node/client_volume_sizes.h"
#include "client/node/client_volumes.h"
#include "client/node/host_meter.h"
#include "client/template/keys.h"
#include "client/template/restart_slot.h"
#include "client/volume/volume_manager.h"
#include "client/volume/volume_receive.h"
#include "client/volume/volumes.h"
#include "client/watch/watch.h"
#include "relay/journal_writer.h"
#include "systemd/relay_unit.h"
#include "client/node/client_instances.h"

const struct artifact_limits artifact_limits_default = {
    .http_read_timeout = 30 * NSEC_MIN,
    .git_timeout = 30 * NSEC_MIN,
    .s3_timeout = 30 * NSEC_MIN,
    .http_max_size = INT64_C(100000000000),
    .decompression_size_limit = INT64_C(100000000000),
    .decompression_file_count_limit = 4096,
    .cache_size = INT64_C(10000000000),
};

struct client_lifecycle {
    bool relay_starting, relay_requested, relay_stopping;
    void (*stopped_cb)(void *user);
    void *stopped_user;
};

static const struct {
    bool (*create)(struct client *c);
    void (*free)(struct client *c); /* NULL if the component has nothing outside the arena. */
} components[] = {
    {client_calls_new},
    {client_cores_new},
    {client_devices_new, client_devices_free},
    {client_dns_new},
    {client_drivers_new, client_drivers_free},
    {client_gc_new},
    {client_gone_new, client_gone_free},
    {client_instances_new, client_instances_free},
    {client_leave_new},
    {client_meta_new, client_meta_free},
    {client_networks_new, client_networks_free},
    {client_node_new, client_node_free},
    {client_orphans_new},
    {client_poll_new, client_poll_free},
    {client_restore_new},
    {client_route_new, client_route_free},
    {client_servers_new},
    {client_shares_new},
    {client_silence_new},
    {client_transfers_new, client_transfers_free},
    {client_update_new},
    {client_volume_sizes_new, client_volume_sizes_free},
    {client_volumes_new, client_volumes_free},
};

/* ---- the deferred pass ---- */

static void on_relay_stopped(void *user, int r unused_arg, const struct err *err unused_arg)
{
    struct client *c = user;
    (void)rmdir(c->env.relay_dir);
    (void)rmdir(c->env.config.run_dir);
    c->lifecycle->relay_stopping = false;
    client_schedule(c, NULL);
}

/* -dev: the relay it started goes too, unless somebody else's streams are in its hands. True while
 * that is under way. */
static bool stop_relay(struct client *c)
{
    if (!c->env.config.dev || !c->lifecycle->relay_requested)
        return false;
    c->lifecycle->relay_requested = false;
    if (access("/run/systemd/transient/" RELAY_SOCKET_UNIT, F_OK) < 0 ||
        relay_is_writing(c->env.relay_dir, NULL, NULL))
        return false;
    c->lifecycle->relay_stopping =
        units_stop(c->env.units, RELAY_SOCKET_UNIT, on_relay_stopped, c) == 0;
    return c->lifecycle->relay_stopping;
}

static void check_stopped(struct client *c)
{
    if (!c->env.stopping || !c->lifecycle->stopped_cb ||
        (c->env.config.dev &&
         (!list_empty(&c->allocs.all) || volume_manager_clear(c->env.volumes) ||
          !list_empty(&c->env.works))) ||
        client_dns_stop(c, client_has_servers(c)) || client_end_networks(c) ||
        c->lifecycle->relay_stopping || stop_relay(c))
        return;
    void (*cb)(void *user) = c->lifecycle->stopped_cb;
    c->lifecycle->stopped_cb = NULL;
    cb(c->lifecycle->stopped_user);
}

static void on_passed(struct allocs *all)
{
    struct client *c = container_of(all, struct client, allocs);
    client_confine_some(c);
    client_maintain_networks(c);
    if (!list_empty(&all->dirty)) /* The pass has only yielded. */
        return;
    allocs_sweep_listeners(all);
    client_consul_pass_done(c);
    client_devices_pass_done(c);
    check_stopped(c);
}

size_t client_n_allocs(const struct client *c)
{
    return c->allocs.by_id.n;
}

const struct node *client_node(const struct client *c)
{
    return c->env.node;
}

/* ---- systemd ---- */

static void on_relay(void *user, int r, const struct err *err)
{
    struct client *c = user;
    c->lifecycle->relay_starting = false;
    if (r < 0 && r != -ECONNRESET)
        log_error("client", "no log relay, so no task can start: %s", err->text);
}

void client_start_relay(struct client *c)
{
    struct err err = {0};
    struct relay_config relay = {.dir = c->env.relay_dir, .binary = c->env.config.relay};
    if (!c->lifecycle->relay_starting && !c->env.stopping)
        c->lifecycle->relay_starting = relay_ensure(c->env.units, &relay, on_relay, c, &err) == 0;
    c->lifecycle->relay_requested |= c->lifecycle->relay_starting;
}

static void on_relist(void *user)
{
    struct client *c = user;
    struct err err = {0};
    client_start_relay(c);
    client_start_helper(c);
    if (!c->facts.started)
        return;
    if (!c->facts.restored && client_restore(c, &err) < 0)
        log_error("client", "%s", err.text);
    if (!c->facts.restored) /* restoring looks at them all */
        return;
    client_recheck_limits(c);
    list_for_each (it, &c->allocs.all) {
        struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        for (size_t i = 0; i < ar->ctx.n_tasks; i++)
            if (ar->ctx.tasks[i].fsm.state == TFS_STOPPING)
                task_runner_stop_unit(&ar->ctx.tasks[i]);
        client_schedule(c, ar);
    }
}

static void on_down(void *user unused_arg, const struct err *err)
{
    log_warn("client", "lost the system bus: %s", err->text);
}

static void on_warn(void *user unused_arg, const char *text)
{
    log_warn("client", "%s", text);
}

/* ---- life ---- */

static int apply_config_defaults(struct client *c, const struct client_config *from,
                                 struct err *err)
{
    struct client_config *to = &c->env.config;
    *to = *from;
    if (isempty(from->data_dir))
        return err_set(err, -EINVAL, "data_dir is not set");
    to->host.launcher = to->launcher;
    if (isempty(to->alloc_dir))
        to->alloc_dir = arena_printf(c->arena, "%s/alloc", to->data_dir);
    if (isempty(to->common_plugin_dir))
        to->common_plugin_dir = arena_printf(c->arena, "%s/common_plugins", to->data_dir);
    if (isempty(to->region))
        to->region = "global";
    if (isempty(to->datacenter))
        to->datacenter = "dc1";
    if (isempty(to->node_pool))
        to->node_pool = "default";
    if (isempty(to->run_dir))
        to->run_dir = "/run/nomad";
    to->host.run_dir = to->run_dir;
    c->env.relay_dir = arena_printf(c->arena, "%s/fifo", to->run_dir);
    if (isempty(to->state_dir))
        to->state_dir = arena_printf(c->arena, "%s/client", to->data_dir);
    to->host.state_dir = to->state_dir;
    to->host.chroot_env = &to->settings->chroot_env;
    to->host.only = env_option(&c->env, "driver.allowlist", "driver.whitelist");
    to->host.except = env_option(&c->env, "driver.denylist", "driver.blacklist");
    return to->alloc_dir && to->state_dir && c->env.relay_dir ? 0 : -ENOMEM;
}

void client_set_tls_files(struct client *c, const char *ca, const char *cert, const char *key)
{
    c->env.config.https_ca = ca;
    c->env.config.https_cert = cert;
    c->env.config.https_key = key;
}

static struct client *above(struct client_env *env)
{
    return container_of(env, struct client, env);
}

static void on_work_ended(struct client_env *env)
{
    client_schedule(above(env), NULL);
}

static void on_files_freed(struct client_env *env)
{
    client_gc(above(env));
}

static void on_no_relay(struct client_env *env)
{
    client_start_relay(above(env));
}

static void on_listeners_changed(struct client_env *env)
{
    allocs_wake_listener_waiters(&above(env)->allocs);
}

static const struct env_ops env_ops = {.work_done = on_work_ended,
                                       .disk_freed = on_files_freed,
                                       .request_relay = on_no_relay,
                                       .listeners_changed = on_listeners_changed};
static void on_looked(struct alloc_runner *ar)
{
    checks_update(client_of(ar)->checks, ar);
    services_update(&client_of(ar)->providers, ar);
    restart_slot_update(ar);
    client_volumes_alloc_ended(ar);
    client_csi_alloc_changed(ar);
    client_devices_alloc_changed(ar);
}

static void on_changed(struct alloc_runner *ar)
{
    client_update_alloc(ar);
    client_csi_alloc_changed(ar);
}

static void on_forget(struct alloc_runner *ar)
{
    checks_drop(ar);
    services_forget(ar);
    registry_forget(client_of(ar)->registry, ar);
    client_forget_cores(ar);
    restart_slot_clear(ar);
    client_devices_alloc_changed(ar);
}

static int add_to_record(const struct alloc_runner *ar, struct arena *a, struct alloc_record *rec)
{
    return registry_list_dropped(client_of(ar)->registry, ar, a, &rec->dropped_services);
}

static const struct allocs_ops allocs_ops = {.pass_done = on_passed,
                                             .changed = on_changed,
                                             .delays_stop = client_csi_delays_stop,
                                             .slice_limits = client_slice_limits,
                                             .rebalance = client_share_cores,
                                             .reconciled = on_looked,
                                             .passing_since = checks_passing_since,
                                             .record = add_to_record,
                                             .release = on_forget};

static int build(struct client *c, const struct client_config *config, struct err *err)
{
    static const struct units_ops ops = {
        .relist_cb = on_relist, .down_cb = on_down, .warn_cb = on_warn};
    static const struct client_call_ops calls = {client_call_new, client_call_send,
                                                 client_call_drop};
    int r = apply_config_defaults(c, config, err);
    if (r == 0)
        r = client_peers_create(c, &config->vaults, client_look);
    if (r == 0)
        r = client_load_identity(c, err);
    if (r == 0 && !(c->env.config.host.node_id = arena_strdup(c->arena, UUID_Z(&c->env.node_id))))
        r = -ENOMEM;
    if (r == 0)
        r = client_meta_load(c, err);
    if (r == 0)
        r = client_route(c, err);
    if (r < 0)
        return r;
    c->meter = host_meter_new();
    if (!c->meter)
        return -ENOMEM;
    host_meter_record_history(c->meter, 0); /* The first reading yields no sample. */
    c->facts.record_dir = arena_printf(c->arena, "%s/allocs", c->env.config.state_dir);
    const char *artifacts = arena_printf(c->arena, "%s/artifacts", c->env.config.state_dir);
    c->env.calls = &calls;
    c->env.client = c;
    c->watches = watches_new(&c->env, &calls, c);
    const struct source_context place = {.env = &c->env, .watches = c->watches};
    c->env.template_keys = template_keys_new(&place, template_sources);
    r = c->facts.record_dir && artifacts && c->watches && c->env.template_keys ? 0 : -ENOMEM;
    if (r == 0)
        r = record_store_create(c->env.loop, c->facts.record_dir, &c->env.store, err);
    if (r == 0)
        r = units_create(c->env.loop, &ops, c, &c->env.units);
    if (r == 0)
        r = artifact_cache_create(&c->env, artifacts, c->env.config.artifact.cache_size,
                                  &c->env.cache, err);
    if (r == 0)
        r = client_volumes_create(c, err);
    if (r == 0)
        r = client_csi_create(c, err);
    return r < 0 ? r : client_node_build(c, err);
}

int client_create(uv_loop_t *loop, struct rpc_table *rpc, const struct client_config *config,
                  struct client **ret, struct err *err)
{
    struct arena *a = arena_new(0);
    struct client *c = a ? arena_new_of(a, struct client) : NULL;
    if (!c || !(c->lifecycle = arena_new_of(a, struct client_lifecycle)) ||
        !(c->credentials = arena_new_of(a, struct credentials))) {
        arena_free(a);
        return -ENOMEM;
    }
    c->arena = a;
    c->env.loop = loop;
    c->env.ops = &env_ops;
    c->env.task_hooks = client_task_hooks;
    c->env.alloc_hooks = client_alloc_hooks;
    c->rpc = rpc;
    list_init(&c->env.works);
    list_init(&c->env.ending_slots);
    list_init(&c->env.listeners);
    list_init(&c->env.sessions);
    list_init(&c->env.transfers);
    list_init(&c->env.secrets.tasks);
    for (size_t i = 0; i < ARRAY_LEN(components); i++)
        if (!components[i].create(c)) {
            client_timers_end(c, TIMER_UNTIL_FREE);
            arena_free(a);
            return -ENOMEM;
        }
    int r = allocs_init(&c->allocs, &c->env, &allocs_ops);
    if (r == 0)
        r = (c->checks = checks_new(&c->env)) ? 0 : -ENOMEM;
    if (r == 0)
        r = (c->registry = registry_new(&c->allocs)) ? 0 : -ENOMEM;
    if (r == 0)
        c->providers =
            (struct service_providers){{registry_provider(c->registry)}, checks_service_health};
    if (r == 0)
        r = build(c, config, err);
    if (r < 0) {
        client_free(c);
        return r;
    }
    *ret = c;
    return 0;
}

static void on_devices_ready(struct client *c)
{
    struct err err = {0};
    if (client_restore(c, &err) < 0)
        log_error("client", "%s", err.text);
}

int client_start(struct client *c, struct err *err)
{
    c->facts.started = true;
    user_cache_prefetch(&c->env, USER_OF_TASKS);
    user_cache_prefetch(&c->env, "nobody");
    client_on_gc_timer(c);
    client_devices_start(c, client_look, on_devices_ready);
    client_fingerprint_drivers(c);
    client_adopt_subnet(c);
    client_dns_start(c);
    client_peers_start(c);
    client_plugins_start(c, client_look);
    return client_restore(c, err);
}

void client_stop(struct client *c, void (*done_cb)(void *user), void *user)
{
    c->env.stopping = true;
    c->lifecycle->stopped_cb = done_cb;
    c->lifecycle->stopped_user = user;
    client_timers_end(c, TIMER_UNTIL_STOP);
    env_works_cancel(&c->env);
    client_devices_stop(c);
    if (c->env.config.dev) {
        client_resume_held(c);
        list_for_each_safe (it, &c->allocs.all) {
            struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
            ar->removal = MAX(ar->removal, (enum alloc_removal)REMOVAL_WANTED);
            ar->disk.status = DISK_RELEASED;
            if (!group_has_csi_plugin(ar->ctx.group)) /* A plugin waits for its users. */
                alloc_runner_kill_all(ar);
            client_schedule(c, ar);
        }
    }
    client_schedule(c, NULL);
}

struct client *client_free(struct client *c)
{
    if (!c)
        return NULL;
    c->env.stopping = true; /* units stay for the next agent */
    client_dns_end(c);
    list_for_each_safe (it, &c->allocs.all)
        alloc_runner_free(list_item(it, struct alloc_runner, node));
    c->env.template_keys = template_keys_free(c->env.template_keys);
    c->watches = watches_free(c->watches);
    c->env.csi = csi_manager_free(c->env.csi);
    client_calls_drop(c); /* after those who drop their own */
    c->checks = checks_free(c->checks);
    c->registry = registry_free(c->registry);
    client_peers_free(c);
    volume_receive_cancel_all(&c->env);
    c->env.volumes = volume_manager_free(c->env.volumes);
    client_plugins_end(c);
    client_devices_stop(c);
    c->env.cache = artifact_cache_free(c->env.cache);
    c->meter = host_meter_free(c->meter);
    env_works_detach(&c->env);
    listeners_free(&c->env);
    journal_writer_stop();
    slots_free(&c->env);
    user_cache_free(&c->env);
    c->env.store = record_store_free(c->env.store);
    if (c->env.units)
        units_cancel(c->env.units, c);
    c->env.units = units_free(c->env.units);
    client_timers_end(c, TIMER_UNTIL_FREE);
    allocs_free(&c->allocs);
    for (size_t i = 0; i < ARRAY_LEN(components); i++)
        if (components[i].free)
            components[i].free(c);
    credentials_free(c->credentials);
    arena_free(c->arena);
    return NULL;
}
