// SPDX-License-Identifier: Apache-2.0
/* Probes whether the node supports bridge networks, has nomad-helper repair those of running
 * allocations, and removes those that belong to no allocation. */
#include <errno.h>

#include "base/log.h"
#include "client/alloc/stale_networks.h"
#include "client/env/secrets.h"
#include "client/node/client_internal.h"
#include "systemd/socket_unit.h"

#define KEEP_EVERY_MS 2000
/* A request beyond HELPER_MESSAGE_MAX would restore none of its networks. */
#define KEEP_PORTS_MAX 1000
#define SWEEP_EVERY 30 /* In runs of the repair timer. */
#define SWEEP_MIN_MS 1000
#define SWEEP_MAX_MS 60000

static const struct socket_unit unit = {
    .socket = "nomad-helper.socket",
    .service = "nomad-helper.service",
    .description = "Nomad's helper with the rights of root",
    .program = "nomad-helper",
    .type = "exec",
    .kill_mode = "mixed",
    .file = HELPER_SOCKET,
    .usual_dir = "/run/nomad",
    .dir_mode = 0755,
};

static struct client *above(struct client_env *env)
{
    return container_of(env, struct client, env);
}

/* Creates a request that names the node's bridge. Returns NULL if memory is short. */
static struct network_ask *ask_new(struct client *c, enum helper_verb verb,
                                   void (*done)(struct client_env *env, struct network_ask *ask))
{
    struct network_ask *ask = network_ask_new(&c->env, c, done);
    if (!ask)
        return NULL;
    ask->q.verb = verb;
    ask->q.bridge = arena_memdup(ask->a, &c->env.config.bridge, sizeof(c->env.config.bridge));
    if (ask->q.bridge)
        return ask;
    network_ask_free(ask);
    return NULL;
}

static bool send_ask(struct client *c, struct network_ask *ask)
{
    if (ask)
        network_ask_send(&c->env, ask);
    return ask;
}

static void tell_bridge(struct client *c)
{
    if (c->networks.bridge_cb)
        c->networks.bridge_cb(c);
}

/* ---- the sweep for orphaned networks ---- */

static void on_sweep_timer(void *user);

/* The removal names no ports. The next sweep unmaps those of a bridge, and then releases them. */
static void on_cleared(struct client_env *env, struct network_ask *ask)
{
    struct client *c = above(env);
    if (ask->error < 0)
        log_warn("client", "network of an allocation that is gone: %s", ask->err.text);
    else
        c->networks.sweep_ms = SWEEP_MIN_MS;
    if (--c->networks.clearing == 0 && !env->stopping)
        env_timer_start(c->networks.sweep, on_sweep_timer, c->networks.sweep_ms);
}

static void clear(struct client *c, const struct uuid *alloc)
{
    struct network_ask *ask = ask_new(c, HELPER_REMOVE, on_cleared);
    network_files_remove(&c->env, alloc);
    struct helper_network *w = ask ? arena_new_of(ask->a, struct helper_network) : NULL;
    if (!w || objs_add(ask->a, &ask->q.networks, w) < 0) {
        network_ask_free(ask);
        return;
    }
    const struct allocation owner = {
        .ns = stale_networks_namespace(&c->allocs.stale_networks, alloc)};
    w->alloc = *alloc;
    ask->work.lane = LANE_PLUGINS;
    c->networks.clearing++;
    network_ask_send_for(&c->env, ask, &owner);
}

static bool has_slice(const struct uuid *alloc, const struct unit_item *items, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (items[i].parts.kind == UNIT_NAME_SLICE && uuid_eq(&items[i].parts.alloc, alloc))
            return true;
    return false;
}

/* The units are listed after the networks, so another agent's new network has its slice by now.
 * Slices that a killed agent has left may still be stopping. */
static void on_units(void *user, int r, const struct unit_item *items, size_t n,
                     const struct err *err unused_arg)
{
    struct client *c = user;
    const struct uuids *found = &c->networks.found;
    bool again = r < 0;
    if (c->networks.clearing) /* The last of those removals starts another sweep. */
        return;
    for (size_t i = 0; r == 0 && i < found->n; i++) {
        const struct uuid *alloc = &found->items[i];
        const struct alloc_runner *ar = client_find(c, alloc);
        if (ar && !alloc_runner_is_gone(ar))
            continue;
        if (!ar && has_slice(alloc, items, n))
            again = true;
        else
            clear(c, alloc);
    }
    c->networks.sweep_ms = MIN(2 * c->networks.sweep_ms, SWEEP_MAX_MS);
    if (again && !c->env.stopping)
        env_timer_start(c->networks.sweep, on_sweep_timer, c->networks.sweep_ms);
}

static void on_listed(struct client_env *env, struct network_ask *ask)
{
    struct client *c = above(env);
    if (ask->error < 0) {
        c->allocs.left |= !list_empty(&c->allocs.stale_networks);
        client_keep_networks(c);
        return;
    }
    stale_networks_retain(&c->allocs.stale_networks, &ask->answer->allocs);
    if (ask->answer->allocs.n == 0)
        return;
    arena_free(c->networks.arena);
    c->networks.arena = take_ptr(ask->a);
    c->networks.found = ask->answer->allocs;
    (void)units_list(env->units, on_units, c);
}

static void on_sweep_timer(void *user)
{
    struct client *c = user;
    send_ask(c, ask_new(c, HELPER_LIST, on_listed));
}

/* ---- repairing networks ---- */

static void on_keep_timer(void *user);

static bool is_kept(const struct alloc_runner *ar)
{
    return ar->home.network && !alloc_runner_is_gone(ar) &&
           streq(network_mode_of(ar->home.group), "bridge");
}

static int add_network(struct network_ask *ask, const struct alloc_runner *ar)
{
    struct helper_network *w = network_of(&ar->home.env->config, ask->a, ar->home.alloc);
    if (!w || (ar->found && network_add_outdated_addresses(&ar->home.env->config, ask->a,
                                                           ar->home.alloc, w) < 0))
        return -ENOMEM;
    w->address = arena_strdup(ask->a, ar->home.network->address);
    w->address6 = arena_strdup(ask->a, ar->home.network->address6);
    return w->address && w->address6 ? objs_add(ask->a, &ask->q.networks, w) : -ENOMEM;
}

static void on_restored(struct client_env *env, struct network_ask *ask)
{
    if (ask->error < 0)
        above(env)->networks.state = 0; /* The next check restores all of them again. */
}

static size_t count_ports(const struct alloc_runner *ar)
{
    const struct allocated_resources *r = ar->home.alloc->resources;
    return r && r->shared ? r->shared->ports.n : 0;
}

static void restore_all(struct client *c)
{
    struct network_ask *ask = NULL;
    size_t ports = 0;
    list_for_each (it, &c->allocs.all) {
        const struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        if (!is_kept(ar))
            continue;
        if (ask && ports + count_ports(ar) > KEEP_PORTS_MAX)
            send_ask(c, take_ptr(ask));
        ports = (ask ? ports : 0) + count_ports(ar);
        if (!ask && !(ask = ask_new(c, HELPER_KEEP, on_restored)))
            return;
        if (add_network(ask, ar) < 0 || ask->q.networks.n == HELPER_NETWORKS_MAX) {
            send_ask(c, ask);
            ask = NULL;
        }
    }
    send_ask(c, ask);
}

static void on_looked(struct client_env *env, struct network_ask *ask)
{
    struct client *c = above(env);
    c->networks.looking = false;
    if (ask->error == -ENOTCONN)
        client_ask_helper(c);
    if (ask->error < 0) {
        log_warn("client", "bridge networks: %s", ask->err.text);
    } else if (ask->answer->state != c->networks.state) {
        c->networks.state = ask->answer->state;
        restore_all(c);
        tell_bridge(c);
    }
    client_keep_networks(c);
}

static void on_keep_timer(void *user)
{
    struct client *c = user;
    if (++c->networks.looks % SWEEP_EVERY == 0) /* Retry failed removals. */
        on_sweep_timer(c);
    c->networks.looking = send_ask(c, ask_new(c, HELPER_KEEP, on_looked));
}

void client_keep_networks(struct client *c)
{
    bool any = false;
    if (c->allocs.left && c->networks.possible && !c->env.stopping &&
        !env_timer_is_set(c->networks.sweep)) {
        c->allocs.left = false;
        env_timer_start(c->networks.sweep, on_sweep_timer, c->networks.sweep_ms);
    }
    if (!c->allocs.networks || !c->networks.possible || c->networks.looking || c->env.stopping ||
        env_timer_is_set(c->networks.timer))
        return;
    list_for_each (it, &c->allocs.all)
        any |= is_kept(list_item(it, struct alloc_runner, node));
    if (any)
        env_timer_start(c->networks.timer, on_keep_timer, KEEP_EVERY_MS);
}

static void on_bridge(struct client_env *env, struct network_ask *ask)
{
    if (ask->error < 0)
        log_info("client", "bridge for names of services: %s", ask->err.text);
    else
        tell_bridge(above(env));
}

void client_make_bridge(struct client *c)
{
    send_ask(c, ask_new(c, HELPER_KEEP, on_bridge));
}

/* ---- probing ---- */

static void on_probed(struct client_env *env, struct network_ask *ask)
{
    struct client *c = above(env);
    if (ask->error < 0) {
        log_info("client", "no bridge networks on this node: %s", ask->err.text);
        return;
    }
    c->networks.possible = true;
    tell_bridge(c);
    client_look(c);
    c->networks.sweep_ms = SWEEP_MIN_MS;
    on_sweep_timer(c);
    client_keep_networks(c);
}

static void on_socket(void *user, int r, const struct err *err)
{
    struct client *c = user;
    c->networks.asking = false;
    if (r != -ECONNRESET && c->networks.helper_cb)
        c->networks.helper_cb(c, r == 0);
    if (r < 0 && r != -ECONNRESET)
        log_warn("client", "no bridge networks on this node: %s", err->text);
    else if (r == 0 && !c->networks.possible)
        send_ask(c, ask_new(c, HELPER_PROBE, on_probed));
}

void client_ask_helper(struct client *c)
{
    struct err err;
    const struct client_config *cf = &c->env.config;
    const struct socket_unit_at at = {cf->run_dir, cf->helper};
    if (!c->networks.asking && !c->env.stopping && !isempty(cf->bridge.name) && cf->host.is_root)
        c->networks.asking = socket_unit_ensure(c->env.units, &unit, &at, on_socket, c, &err) == 0;
    c->networks.asked |= c->networks.asking;
}

/* ---- the end of a development agent ---- */

static void on_helper_stopped(void *user, int r unused_arg, const struct err *err unused_arg)
{
    struct client *c = user;
    c->networks.ending = false;
    client_soon(c, NULL);
}

static void stop_helper(struct client *c)
{
    if (units_stop(c->env.units, unit.socket, on_helper_stopped, c) < 0)
        on_helper_stopped(c, 0, NULL);
}

static void on_secrets_gone(struct client_env *env, struct network_ask *ask)
{
    if (ask->error == 0)
        secrets_remove_place(env);
    stop_helper(above(env));
}

/* The helper stays if other agents still have networks or secrets on this host. */
static void on_machine_cleared(struct client_env *env, struct network_ask *ask)
{
    struct client *c = above(env);
    if (ask->error < 0 || ask->answer->allocs.n > 0 || secrets_are_in_use(env))
        on_helper_stopped(c, 0, NULL);
    else if (!secrets_are_shared(env) || secrets_ask(env, HELPER_SHOW, c, on_secrets_gone) < 0)
        stop_helper(c);
}

bool client_end_networks(struct client *c)
{
    if (!c->env.config.dev || !c->networks.asked)
        return c->networks.ending;
    c->networks.asked = false;
    c->networks.ending = access("/run/systemd/transient/nomad-helper.socket", F_OK) == 0 &&
                         send_ask(c, ask_new(c, HELPER_CLEAR, on_machine_cleared));
    return c->networks.ending;
}
