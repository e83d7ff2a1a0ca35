// SPDX-License-Identifier: Apache-2.0
#include "client/client.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>

#include "base/log.h"
#include "client/env/artifact_cache.h"
#include "client/env/slot.h"
#include "client/node/client_internal.h"
#include "client/template/keys.h"
#include "client/template/restart_slot.h"
#include "client/node/client_node.h"
#include "client/node/host_meter.h"
#include "client/volume/volume_receive.h"
#include "client/volume/volumes.h"
#include "client/volume/volume_manager.h"

const struct artifact_limits artifact_limits_default = {
    .http_read_timeout = 30 * NSEC_MIN,
    .git_timeout = 30 * NSEC_MIN,
    .s3_timeout = 30 * NSEC_MIN,
    .http_max_size = INT64_C(100000000000),
    .decompression_size_limit = INT64_C(100000000000),
    .decompression_file_count_limit = 4096,
    .cache_size = INT64_C(10000000000),
};

/* ---- the deferred pass ---- */

static void on_relay_stopped(void *user, int r unused_arg, const struct err *err unused_arg)
{
    struct client *c = user;
    char fifo[4100];
    snprintf(fifo, sizeof(fifo), "%s/fifo", c->env.config.run_dir);
    (void)rmdir(fifo);
    (void)rmdir(c->env.config.run_dir);
    c->relay_stopping = false;
    client_schedule(c, NULL);
}

/* -dev: the relay it started goes too, unless somebody else's streams are in its hands. True while
 * that is under way. */
static bool stop_relay(struct client *c)
{
    char fifo[4100];
    snprintf(fifo, sizeof(fifo), "%s/fifo", c->env.config.run_dir);
    if (!c->env.config.dev || !c->relay_requested)
        return false;
    c->relay_requested = false;
    if (access("/run/systemd/transient/" RELAY_SOCKET_UNIT, F_OK) < 0 ||
        relay_is_writing(fifo, NULL, NULL))
        return false;
    c->relay_stopping = units_stop(c->env.units, RELAY_SOCKET_UNIT, on_relay_stopped, c) == 0;
    return c->relay_stopping;
}

static void check_stopped(struct client *c)
{
    if (!c->env.stopping || !c->stopped_cb ||
        (c->env.config.dev &&
         (!list_empty(&c->allocs.all) || volume_manager_clear(c->env.volumes) ||
          !list_empty(&c->env.works))) ||
        client_dns_stop(c, c->registered && c->heartbeat_failures == 0) || client_end_networks(c) ||
        c->relay_stopping || stop_relay(c))
        return;
    void (*cb)(void *user) = c->stopped_cb;
    c->stopped_cb = NULL;
    cb(c->stopped_user);
}

static void on_passed(struct allocs *all)
{
    struct client *c = container_of(all, struct client, allocs);
    client_confine_some(c);
    client_maintain_networks(c);
    if (!list_empty(&all->dirty)) /* The pass has only yielded. */
        return;
    client_consul_pass_done(c);
    check_stopped(c);
}

size_t client_n_allocs(const struct client *c)
{
    return c->allocs.by_id.n;
}

nsec_t client_heartbeat(const struct client *c, nsec_t *ret_last)
{
    *ret_last = c->last_heartbeat;
    return c->heartbeat_ttl;
}

const char *client_trouble(const struct client *c, nsec_t *ret_heard)
{
    *ret_heard = c->last_contact;
    return c->last_error[0] ? c->last_error : NULL;
}

const struct node *client_node(const struct client *c)
{
    return c->env.node;
}

/* ---- systemd ---- */

static void on_relay(void *user, int r, const struct err *err)
{
    struct client *c = user;
    c->relay_starting = false;
    if (r < 0 && r != -ECONNRESET)
        log_error("client", "no log relay, so no task can start: %s", err->text);
}

void client_start_relay(struct client *c)
{
    struct err err = {0};
    char fifo[4100];
    snprintf(fifo, sizeof(fifo), "%s/fifo", c->env.config.run_dir);
    struct relay_config relay = {.dir = fifo, .binary = c->env.config.relay};
    if (!c->relay_starting && !c->env.stopping)
        c->relay_starting = relay_ensure(c->env.units, &relay, on_relay, c, &err) == 0;
    c->relay_requested |= c->relay_starting;
}

static void on_relist(void *user)
{
    struct client *c = user;
    struct err err = {0};
    client_start_relay(c);
    client_start_helper(c);
    if (!c->started)
        return;
    if (!c->restored && client_restore(c, &err) < 0)
        log_error("client", "%s", err.text);
    if (!c->restored) /* restoring looks at them all */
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

static int copy_objects(struct arena *a, const struct schema *s, struct omap *map)
{
    const struct omap from = *map;
    int r = 0;
    *map = (struct omap){0};
    for (size_t i = 0; r == 0 && i < from.n; i++) {
        void *copy = model_copy(s, a, from.items[i].value);
        const char *key = arena_strdup(a, from.items[i].key);
        r = copy && key ? omap_set(a, map, key, copy) : -ENOMEM;
    }
    return r;
}

static int copy_smap(struct arena *a, struct smap *to, const struct smap *from)
{
    int r = 0;
    for (size_t i = 0; r == 0 && i < from->n; i++)
        r = smap_set(a, to, arena_strdup(a, from->items[i].key),
                     arena_strdup(a, nonull(from->items[i].value)));
    return r;
}

static int copy_config(struct client *c, const struct client_config *from, struct err *err)
{
    struct client_config *to = &c->env.config;
    *to = *from;
    if (isempty(from->data_dir))
        return err_set(err, -EINVAL, "data_dir is not set");
    const char **texts[] = {&to->data_dir,
                            &to->state_dir,
                            &to->alloc_dir,
                            &to->region,
                            &to->datacenter,
                            &to->node_name,
                            &to->node_class,
                            &to->node_pool,
                            &to->http_addr,
                            &to->intro_token,
                            &to->version,
                            &to->network_interface,
                            &to->launcher,
                            &to->renderer,
                            &to->relay,
                            &to->helper,
                            &to->dns_responder,
                            &to->bridge.name,
                            &to->bridge.subnet,
                            &to->bridge.subnet6,
                            &to->bridge.source_ports,
                            &to->cni_config_dir,
                            &to->cni_path,
                            &to->volumes_dir,
                            &to->volume_plugin_dir,
                            &to->thin_pool,
                            &to->common_plugin_dir,
                            &to->self,
                            &to->run_dir,
                            &to->reservable_cores,
                            &to->reserved_cores,
                            &to->override_host_ports,
                            &to->preferred_address_family,
                            &to->consul.address,
                            &to->consul.token,
                            &to->consul.ns,
                            &to->consul.auth,
                            &to->consul.ca_file,
                            &to->consul.cert_file,
                            &to->consul.key_file,
                            &to->consul_auth_method,
                            &to->names_domain,
                            &to->names_address,
                            &to->artifact.variables};
    for (size_t i = 0; i < ARRAY_LEN(texts); i++)
        *texts[i] = arena_strdup(c->arena, *texts[i]);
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
    if (isempty(to->state_dir))
        to->state_dir = arena_printf(c->arena, "%s/client", to->data_dir);
    to->host.state_dir = to->state_dir;
    to->meta = to->options = to->chroot_env = (struct smap){0};
    to->host.chroot_env = &to->chroot_env;
    if (copy_smap(c->arena, &to->meta, &from->meta) < 0 ||
        copy_smap(c->arena, &to->options, &from->options) < 0 ||
        copy_smap(c->arena, &to->chroot_env, &from->chroot_env) < 0 ||
        copy_objects(c->arena, &host_network_schema, &to->host_networks) < 0 ||
        volumes_configure(&c->env, &c->volumes_arena, &from->volumes) < 0)
        return -ENOMEM;
    to->host.only = env_option(&c->env, "driver.allowlist", "driver.whitelist");
    to->host.except = env_option(&c->env, "driver.denylist", "driver.blacklist");
    return to->alloc_dir && to->state_dir ? 0 : -ENOMEM;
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

static const struct env_ops env_ops = {
    .work_done = on_work_ended, .disk_freed = on_files_freed, .request_relay = on_no_relay};
static void on_looked(struct alloc_runner *ar)
{
    checks_update(client_of(ar)->checks, ar);
    services_update(&client_of(ar)->providers, ar);
    restart_slot_update(ar);
    client_volumes_alloc_ended(ar);
}

static void on_forget(struct alloc_runner *ar)
{
    checks_drop(ar);
    services_forget(ar);
    registry_forget(client_of(ar)->registry, ar);
    client_forget_cores(ar);
    restart_slot_clear(ar);
}

static int add_to_record(const struct alloc_runner *ar, struct arena *a, struct alloc_record *rec)
{
    return registry_list_dropped(client_of(ar)->registry, ar, a, &rec->dropped_services);
}

static const struct allocs_ops allocs_ops = {.pass_done = on_passed,
                                             .changed = client_update_alloc,
                                             .slice_limits = client_slice_limits,
                                             .rebalance = client_share_cores,
                                             .evaluated = on_looked,
                                             .passing_since = checks_passing_since,
                                             .record = add_to_record,
                                             .release = on_forget};

static int make_timers(struct client *c)
{
    c->heartbeat = env_timer_new(&c->env, c);
    c->poll = env_timer_new(&c->env, c);
    c->update = env_timer_new(&c->env, c);
    c->fingerprint_timer = env_timer_new(&c->env, c);
    c->gc = env_timer_new(&c->env, c);
    c->silence = env_timer_new(&c->env, c);
    c->leave = env_timer_new(&c->env, c);
    c->drivers_timer = env_timer_new(&c->env, c);
    c->update_resync_timer = env_timer_new(&c->env, c);
    c->networks.timer = env_timer_new(&c->env, c);
    c->networks.sweep = env_timer_new(&c->env, c);
    c->stall.timer = env_timer_new(&c->env, c);
    c->volumes_timer = env_timer_new(&c->env, c);
    return c->stall.timer && c->volumes_timer && c->heartbeat && c->poll && c->update &&
                   c->fingerprint_timer && c->gc && c->silence && c->leave && c->drivers_timer &&
                   c->update_resync_timer && c->networks.timer && c->networks.sweep
               ? 0
               : -ENOMEM;
}

static int build(struct client *c, const struct client_config *config, struct err *err)
{
    static const struct units_ops ops = {
        .relist_cb = on_relist, .down_cb = on_down, .warn_cb = on_warn};
    static const struct client_calls calls = {client_call_new, client_call_send, client_call_drop};
    int r = copy_config(c, config, err);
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
    host_meter_tick(c->meter, now_mono());
    c->record_dir = arena_printf(c->arena, "%s/allocs", c->env.config.state_dir);
    const char *artifacts = arena_printf(c->arena, "%s/artifacts", c->env.config.state_dir);
    c->env.calls = &calls;
    c->env.client = c;
    c->watches = watches_new(&c->env, &calls, c);
    const struct source_context place = {.env = &c->env, .watches = c->watches};
    c->env.template_keys = template_keys_new(&place, template_sources);
    r = c->record_dir && artifacts && c->watches && c->env.template_keys ? make_timers(c) : -ENOMEM;
    if (r == 0)
        r = record_store_create(c->env.loop, c->record_dir, &c->env.store, err);
    if (r == 0)
        r = units_create(c->env.loop, &ops, c, &c->env.units);
    if (r == 0)
        r = artifact_cache_create(&c->env, artifacts, c->env.config.artifact.cache_size,
                                  &c->env.cache, err);
    if (r == 0)
        r = client_volumes_create(c, err);
    return r < 0 ? r : client_node_build(c, err);
}

int client_create(uv_loop_t *loop, struct rpc_table *rpc, const struct client_config *config,
                  struct client **ret, struct err *err)
{
    struct client *c = calloc(1, sizeof(*c));
    if (!c)
        return -ENOMEM;
    c->env.loop = loop;
    c->env.ops = &env_ops;
    c->env.task_hooks = client_task_hooks;
    c->env.alloc_hooks = client_alloc_hooks;
    c->rpc = rpc;
    list_init(&c->unconfined);
    list_init(&c->calls);
    list_init(&c->env.works);
    list_init(&c->env.ending_slots);
    list_init(&c->env.sessions);
    list_init(&c->env.transfers);
    list_init(&c->env.secrets.tasks);
    c->arena = arena_new(0);
    int r = allocs_init(&c->allocs, &c->env, &allocs_ops);
    if (r == 0)
        r = (c->checks = checks_new(&c->env)) ? 0 : -ENOMEM;
    if (r == 0)
        r = (c->registry = registry_new(&c->allocs)) ? 0 : -ENOMEM;
    if (r == 0)
        c->providers =
            (struct service_providers){{registry_provider(c->registry)}, checks_service_health};
    if (r == 0)
        r = c->arena ? build(c, config, err) : -ENOMEM;
    if (r < 0) {
        client_free(c);
        return r;
    }
    *ret = c;
    return 0;
}

int client_start(struct client *c, struct err *err)
{
    c->started = true;
    user_cache_prefetch(&c->env, USER_OF_TASKS);
    user_cache_prefetch(&c->env, "nobody");
    client_on_gc_timer(c);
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
    c->stopped_cb = done_cb;
    c->stopped_user = user;
    env_timer_stop(c->heartbeat);
    env_timer_stop(c->poll);
    env_timer_stop(c->fingerprint_timer);
    env_timer_stop(c->drivers_timer);
    env_timer_stop(c->gc);
    env_timer_stop(c->networks.timer);
    env_timer_stop(c->networks.sweep);
    env_works_cancel(&c->env);
    if (c->env.config.dev) {
        client_resume_held(c);
        list_for_each_safe (it, &c->allocs.all) {
            struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
            ar->removed = true;
            ar->disk_kept_until = 0;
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
    client_calls_drop(c); /* after those who drop their own */
    c->checks = checks_free(c->checks);
    c->registry = registry_free(c->registry);
    client_peers_free(c);
    volume_receive_cancel_all(&c->env);
    c->env.volumes = volume_manager_free(c->env.volumes);
    client_plugins_end(c);
    c->env.cache = artifact_cache_free(c->env.cache);
    c->meter = host_meter_free(c->meter);
    c->drivers_timer = env_timer_free(c->drivers_timer);
    c->networks.timer = env_timer_free(c->networks.timer);
    c->networks.sweep = env_timer_free(c->networks.sweep);
    env_works_detach(&c->env);
    slots_free(&c->env);
    user_cache_free(&c->env);
    c->env.store = record_store_free(c->env.store);
    if (c->env.units)
        units_cancel(c->env.units, c);
    c->env.units = units_free(c->env.units);
    struct client_timer *timers[] = {
        c->heartbeat, c->poll,  c->update,      c->fingerprint_timer, c->gc,
        c->silence,   c->leave, c->stall.timer, c->volumes_timer,     c->update_resync_timer};
    for (size_t i = 0; i < ARRAY_LEN(timers); i++)
        env_timer_free(timers[i]);
    client_gone_keep(c, NULL);
    map_free(&c->gone);
    vec_free(&c->pull.ids);
    allocs_free(&c->allocs);
    if (c->env.config.wire)
        rpc_table_route(c->rpc, NULL);
    server_list_free(&c->servers);
    credentials_free(&c->credentials);
    arena_free(c->networks.arena);
    arena_free(c->node_arena);
    arena_free(c->volumes_arena);
    arena_free(c->meta_arena);
    arena_free(c->drivers_arena);
    arena_free(c->base_node_arena);
    arena_free(c->arena);
    free(c);
    return NULL;
}
