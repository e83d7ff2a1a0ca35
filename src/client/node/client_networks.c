// SPDX-License-Identifier: Apache-2.0
/* Probes whether the node supports bridge networks, has nomad-helper repair those of running
 * allocations, and removes those that belong to no allocation. */
#include <errno.h>

#include "base/log.h"
#include "client/alloc/stale_networks.h"
#include "client/env/secrets.h"
#include "client/node/client_networks.h"
#include "systemd/socket_unit.h"

struct client_networks {
    struct client_timer *timer, *sweep;
    uint64_t sweep_ms, n_repairs;
    size_t clearing;     /* The sweep's removals that are in progress. */
    struct arena *arena; /* Owns `found`. */
    struct uuids found;  /* The allocation IDs of the existing networks, which may be orphans. */
    uint64_t state;      /* Identifies the kernel's network state when it was last complete. */
    void (*bridge_cb)(struct client *c); /* Called when the bridge may be new or changed. */
    void (*helper_cb)(struct client *c, bool is_there); /* nomad-helper's socket was started. */
    bool is_starting_helper, is_repairing, has_started_helper, ending;
};

bool client_networks_new(struct client *c)
{
    struct client_networks *self = c->networks = arena_new_of(c->arena, struct client_networks);
    return self && (self->timer = client_timer_new(c, TIMER_UNTIL_STOP)) &&
           (self->sweep = client_timer_new(c, TIMER_UNTIL_STOP));
}

void client_networks_free(struct client *c)
{
    arena_free(c->networks->arena);
}

#define REPAIR_INTERVAL_MS 2000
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
    .default_dir = "/run/nomad",
    .dir_mode = 0755,
};

static struct client *client_of_env(struct client_env *env)
{
    return container_of(env, struct client, env);
}

/* Creates a request that names the node's bridge. Returns NULL if memory is short. */
static struct helper_op *new_bridge_op(struct client *c, enum helper_verb verb,
                                       void (*done)(struct client_env *env, struct helper_op *op))
{
    struct helper_op *op = helper_op_new(&c->env, c, done);
    if (!op)
        return NULL;
    op->q.verb = verb;
    op->q.bridge = arena_memdup(op->a, &c->env.config.bridge, sizeof(c->env.config.bridge));
    if (op->q.bridge)
        return op;
    helper_op_free(op);
    return NULL;
}

static bool send_op(struct client *c, struct helper_op *op)
{
    if (op)
        helper_op_send(&c->env, op);
    return op;
}

static void notify_bridge(struct client *c)
{
    if (c->networks->bridge_cb)
        c->networks->bridge_cb(c);
}

/* ---- the sweep for orphaned networks ---- */

static void on_sweep_timer(void *user);

/* The removal names no ports. The next sweep unmaps those of a bridge, and then releases them. */
static void on_cleared(struct client_env *env, struct helper_op *op)
{
    struct client *c = client_of_env(env);
    if (op->error < 0)
        log_warn("client", "network of an allocation that is gone: %s", op->err.text);
    else
        c->networks->sweep_ms = SWEEP_MIN_MS;
    if (--c->networks->clearing == 0 && !env->stopping)
        env_timer_start(c->networks->sweep, on_sweep_timer, c->networks->sweep_ms);
}

static void remove_network(struct client *c, const struct uuid *alloc)
{
    struct helper_op *op = new_bridge_op(c, HELPER_REMOVE, on_cleared);
    network_files_remove(&c->env, alloc);
    struct helper_network *w = op ? arena_new_of(op->a, struct helper_network) : NULL;
    if (!w || objs_add(op->a, &op->q.networks, w) < 0) {
        helper_op_free(op);
        return;
    }
    const struct allocation owner = {
        .ns = stale_networks_namespace(&c->allocs.stale_networks, alloc)};
    w->alloc = *alloc;
    op->work.lane = LANE_PLUGINS;
    c->networks->clearing++;
    helper_op_send_for(&c->env, op, &owner);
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
    const struct uuids *found = &c->networks->found;
    bool again = r < 0;
    if (c->networks->clearing) /* The last of those removals starts another sweep. */
        return;
    for (size_t i = 0; r == 0 && i < found->n; i++) {
        const struct uuid *alloc = &found->items[i];
        const struct alloc_runner *ar = client_find(c, alloc);
        if (ar && !alloc_runner_is_gone(ar))
            continue;
        if (!ar && has_slice(alloc, items, n))
            again = true;
        else
            remove_network(c, alloc);
    }
    c->networks->sweep_ms = MIN(2 * c->networks->sweep_ms, SWEEP_MAX_MS);
    if (again && !c->env.stopping)
        env_timer_start(c->networks->sweep, on_sweep_timer, c->networks->sweep_ms);
}

static void on_listed(struct client_env *env, struct helper_op *op)
{
    struct client *c = client_of_env(env);
    if (op->error < 0) {
        c->allocs.network_leaked |= !list_empty(&c->allocs.stale_networks);
        client_maintain_networks(c);
        return;
    }
    stale_networks_retain(&c->allocs.stale_networks, &op->response->allocs);
    if (op->response->allocs.n == 0)
        return;
    arena_free(c->networks->arena);
    c->networks->arena = take_ptr(op->a);
    c->networks->found = op->response->allocs;
    (void)units_list(env->units, on_units, c);
}

static void on_sweep_timer(void *user)
{
    struct client *c = user;
    send_op(c, new_bridge_op(c, HELPER_LIST, on_listed));
}

/* ---- repairing networks ---- */

static void on_repair_timer(void *user);

static bool is_on_bridge(const struct alloc_runner *ar)
{
    return ar->ctx.network && !alloc_runner_is_gone(ar) &&
           streq(network_mode_of(ar->ctx.group), "bridge");
}

static int add_network(struct helper_op *op, const struct alloc_runner *ar)
{
    struct helper_network *w = network_for_helper(&ar->ctx.env->config, op->a, ar->ctx.alloc);
    if (!w || (ar->origin != ORIGIN_SERVERS &&
               network_add_outdated_addresses(&ar->ctx.env->config, op->a, ar->ctx.alloc, w) < 0))
        return -ENOMEM;
    w->address = arena_strdup(op->a, ar->ctx.network->address);
    w->address6 = arena_strdup(op->a, ar->ctx.network->address6);
    return w->address && w->address6 ? objs_add(op->a, &op->q.networks, w) : -ENOMEM;
}

static void on_restored(struct client_env *env, struct helper_op *op)
{
    if (op->error < 0)
        client_of_env(env)->networks->state = 0; /* The next check restores all of them again. */
}

static size_t count_ports(const struct alloc_runner *ar)
{
    const struct allocated_resources *r = ar->ctx.alloc->resources;
    return r && r->shared ? r->shared->ports.n : 0;
}

static void restore_all(struct client *c)
{
    struct helper_op *op = NULL;
    size_t ports = 0;
    list_for_each (it, &c->allocs.all) {
        const struct alloc_runner *ar = list_item(it, struct alloc_runner, node);
        if (!is_on_bridge(ar))
            continue;
        if (op && ports + count_ports(ar) > KEEP_PORTS_MAX)
            send_op(c, take_ptr(op));
        ports = (op ? ports : 0) + count_ports(ar);
        if (!op && !(op = new_bridge_op(c, HELPER_KEEP, on_restored)))
            return;
        if (add_network(op, ar) < 0 || op->q.networks.n == HELPER_NETWORKS_MAX) {
            send_op(c, op);
            op = NULL;
        }
    }
    send_op(c, op);
}

static void on_state_checked(struct client_env *env, struct helper_op *op)
{
    struct client *c = client_of_env(env);
    c->networks->is_repairing = false;
    if (op->error == -ENOTCONN)
        client_start_helper(c);
    if (op->error < 0) {
        log_warn("client", "bridge networks: %s", op->err.text);
    } else if (op->response->state != c->networks->state) {
        c->networks->state = op->response->state;
        restore_all(c);
        notify_bridge(c);
    }
    client_maintain_networks(c);
}

static void on_repair_timer(void *user)
{
    struct client *c = user;
    if (++c->networks->n_repairs % SWEEP_EVERY == 0) /* Retry failed removals. */
        on_sweep_timer(c);
    c->networks->is_repairing = send_op(c, new_bridge_op(c, HELPER_KEEP, on_state_checked));
}

void client_maintain_networks(struct client *c)
{
    bool any = false;
    if (c->allocs.network_leaked && c->facts.supports_bridge && !c->env.stopping &&
        !env_timer_is_set(c->networks->sweep)) {
        c->allocs.network_leaked = false;
        env_timer_start(c->networks->sweep, on_sweep_timer, c->networks->sweep_ms);
    }
    if (!c->allocs.networks || !c->facts.supports_bridge || c->networks->is_repairing ||
        c->env.stopping || env_timer_is_set(c->networks->timer))
        return;
    list_for_each (it, &c->allocs.all)
        any |= is_on_bridge(list_item(it, struct alloc_runner, node));
    if (any)
        env_timer_start(c->networks->timer, on_repair_timer, REPAIR_INTERVAL_MS);
}

static void on_bridge(struct client_env *env, struct helper_op *op)
{
    if (op->error < 0)
        log_info("client", "bridge for names of services: %s", op->err.text);
    else
        notify_bridge(client_of_env(env));
}

void client_make_bridge(struct client *c)
{
    send_op(c, new_bridge_op(c, HELPER_KEEP, on_bridge));
}

/* ---- probing ---- */

static void on_probed(struct client_env *env, struct helper_op *op)
{
    struct client *c = client_of_env(env);
    if (op->error < 0) {
        log_info("client", "no bridge networks on this node: %s", op->err.text);
        return;
    }
    c->facts.supports_bridge = true;
    notify_bridge(c);
    client_look(c);
    c->networks->sweep_ms = SWEEP_MIN_MS;
    on_sweep_timer(c);
    client_maintain_networks(c);
}

static void on_socket(void *user, int r, const struct err *err)
{
    struct client *c = user;
    c->networks->is_starting_helper = false;
    if (r != -ECONNRESET && c->networks->helper_cb)
        c->networks->helper_cb(c, r == 0);
    if (r < 0 && r != -ECONNRESET)
        log_warn("client", "no bridge networks on this node: %s", err->text);
    else if (r == 0 && !c->facts.supports_bridge)
        send_op(c, new_bridge_op(c, HELPER_PROBE, on_probed));
}

void client_start_helper(struct client *c)
{
    struct err err;
    const struct client_config *cf = &c->env.config;
    const struct socket_unit_paths at = {cf->run_dir, cf->helper};
    if (!c->networks->is_starting_helper && !c->env.stopping && !isempty(cf->bridge.name) &&
        cf->host.is_root)
        c->networks->is_starting_helper =
            socket_unit_ensure(c->env.units, &unit, &at, on_socket, c, &err) == 0;
    c->networks->has_started_helper |= c->networks->is_starting_helper;
}

/* ---- the end of a development agent ---- */

static void on_helper_stopped(void *user, int r unused_arg, const struct err *err unused_arg)
{
    struct client *c = user;
    c->networks->ending = false;
    client_schedule(c, NULL);
}

static void stop_helper(struct client *c)
{
    if (units_stop(c->env.units, unit.socket, on_helper_stopped, c) < 0)
        on_helper_stopped(c, 0, NULL);
}

static void on_secrets_gone(struct client_env *env, struct helper_op *op)
{
    if (op->error == 0)
        secrets_remove_mountpoint(env);
    stop_helper(client_of_env(env));
}

/* The helper stays if other agents still have networks or secrets on this host. */
static void on_machine_cleared(struct client_env *env, struct helper_op *op)
{
    struct client *c = client_of_env(env);
    if (op->error < 0 || op->response->allocs.n > 0 || secrets_tmpfs_in_use(env))
        on_helper_stopped(c, 0, NULL);
    else if (!secrets_tmpfs_mounted(env) ||
             secrets_tmpfs_request(env, HELPER_UNMOUNT_TMPFS, c, on_secrets_gone) < 0)
        stop_helper(c);
}

bool client_end_networks(struct client *c)
{
    if (!c->env.config.dev || !c->networks->has_started_helper)
        return c->networks->ending;
    c->networks->has_started_helper = false;
    c->networks->ending = access("/run/systemd/transient/nomad-helper.socket", F_OK) == 0 &&
                          send_op(c, new_bridge_op(c, HELPER_CLEAR, on_machine_cleared));
    return c->networks->ending;
}

void client_networks_on_bridge(struct client *c, void (*cb)(struct client *c))
{
    c->networks->bridge_cb = cb;
}

void client_networks_on_helper(struct client *c, void (*cb)(struct client *c, bool is_there))
{
    c->networks->helper_cb = cb;
}
