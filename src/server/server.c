// SPDX-License-Identifier: Apache-2.0
/* Assembly: log, state, controllers, methods. */
#include "server/server.h"

#include <errno.h>
#include <malloc.h>
#include <stdio.h>
#include <unistd.h>

#include "raft-io/raft_net.h"
#include "sched/reconcile/reconcile.h"
#include "server/access/access.h"
#include "server/cluster.h"
#include "server/endpoints.h"
#include "server/events/event_feed.h"
#include "server/access/login.h"
#include "server/keys/kek_sharing.h"
#include "server/keys/rotation.h"
#include "server/large_heap.h"
#include "server/leader.h"
#include "server/machine.h"
#include "server/alloc_reports.h"
#include "server/metrics.h"
#include "server/node_path.h"
#include "server/keys/kek_store.h"
#include "server/query.h"
#include "server/regions/fanout.h"
#include "server/regions/regions.h"
#include "server/regions/replicate.h"
#include "server/route.h"
#include "server/server_internal.h"
#include "server/keys/signing.h"
#include "server/snapshot_schedule.h"
#include "server/uv_env.h"
#include "server/volumes/volume_work.h"

/* A server together with the state that only its creation and shutdown need. */
struct hosted_server {
    struct server server;
    struct arena *arena; /* This holds the struct itself and the components. */
    struct uv_env *uv_env;
    struct env_timer *reclaim_timer;
    uint64_t seen_index, trimmed_index; /* when the heap was trimmed last */
    nsec_t quiet_since;                 /* monotonic */
    struct env_timer *close_timer;      /* keeps the loop running until the threads have answered */
    void (*closed_cb)(void *ctx);
    void *closed_ctx;
};

static struct hosted_server *host_of(struct server *s)
{
    return container_of(s, struct hosted_server, server);
}

/* --- the log's side --- */

static void on_leader_changed(void *ctx, bool is_leader, uint64_t term)
{
    struct server *s = ctx;
    if (is_leader == s->leader)
        return;
    __atomic_store_n(&s->leader, is_leader, __ATOMIC_RELEASE);
    cluster_reset(s);
    log_info("server", is_leader ? "cluster leadership acquired" : "cluster leadership lost");
    replication_stop(s);
    if (is_leader) {
        server_start_controllers(s);
        replication_start(s);
    } else {
        server_stop_controllers(s);
    }
}

static int env_confirm(struct server_env *env, void (*cb)(void *ctx, int r), void *ctx)
{
    return raft_host_read(((struct server *)env->owner)->raft, cb, ctx);
}

/* --- controllers --- */

/* A burst of work leaves freed memory scattered in the heap, and a log that is long to replay. */
static void tidy_when_quiet(struct server *s)
{
    uint64_t applied = raft_host_applied(s->raft);
    nsec_t now = s->env->mono(s->env);
    if (applied != host_of(s)->seen_index) {
        host_of(s)->seen_index = applied;
        host_of(s)->quiet_since = now;
    } else if (host_of(s)->trimmed_index != applied &&
               now - host_of(s)->quiet_since > 2 * NSEC_SEC) {
        host_of(s)->trimmed_index = applied;
        malloc_trim(0);
        raft_host_rest(s->raft);
    }
}

static void reclaim(void *ctx)
{
    struct server *s = ctx;
    bool more = state_reclaim(s->state);
    server_publish_metrics(s);
    access_cache_prune(s->access, s->state);
    large_heap_tune();
    if (!more)
        tidy_when_quiet(s);
    host_of(s)->reclaim_timer = s->env->timer(s->env, more ? 0 : NSEC_SEC / 10, reclaim, s);
}

/* --- life --- */

static struct net_stream *dial_raft(void *ctx, const char *address)
{
    struct server *s = ctx;
    return rpc_wire_dial(s->o->wire, address, s->o->region, NET_RAFT);
}

void server_take_raft(void *server, struct net_stream *stream, const void *p, size_t n)
{
    struct server *s = server;
    if (s->raft_net && rpc_wire_is_server(s->o->wire, stream->peer, s->o->region)) {
        raft_net_take(s->raft_net, stream, p, n);
        return;
    }
    log_warn("server", "%s wants to share the log and %s", stream->peer->text,
             s->raft_net ? "has no certificate of a server" : "this server keeps none");
    net_reset(stream);
}

static int open_raft(struct server *s, struct err *err)
{
    char dir[4096];
    struct raft_host_options ro = {.heartbeat = server_heartbeat(s),
                                   .election_timeout = 10 * server_heartbeat(s)};
    struct raft_transport transport;
    struct raft_host_callbacks cb = server_machine;
    cb.leader_changed = on_leader_changed;
    if (s->o->data_dir) {
        snprintf(dir, sizeof(dir), "%s/raft/peers.json", s->o->data_dir);
        if (access(dir, F_OK) == 0)
            return err_set(err, -EINVAL,
                           "%s is not read here: use `nomad operator raft recover`, then remove it",
                           dir);
        snprintf(dir, sizeof(dir), "%s/raft", s->o->data_dir);
        ro.dir = dir;
        const struct raft_net_options no = {
            .net = s->o->net, .address = s->o->rpc_addr, .dial = dial_raft, .ctx = s};
        if (!(s->raft_net = raft_net_new(&no)))
            return err_set(err, -ENOMEM, "out of memory");
        transport = raft_net_transport(s->raft_net);
        ro.transport = &transport;
    }
    if (!s->o->data_dir || s->o->bootstrap_expect == 1) {
        ro.bootstrap.n = 1;
        ro.bootstrap.servers[0] = (struct raft_server){.voter = true};
        snprintf(ro.bootstrap.servers[0].address, sizeof(ro.bootstrap.servers[0].address), "%s",
                 s->o->rpc_addr);
    }
    int r = raft_host_open(s->loop, &ro, &cb, s, &s->raft, err);
    if (r < 0 || !s->raft_net)
        return r;
    raft_net_bind(s->raft_net, s->raft);
    r = cluster_start(s, err);
    return r < 0 ? r : regions_start(s, err);
}

static void register_methods(struct rpc_table *rpc, struct server *s)
{
#define REGISTER(name) rpc_register_endpoint(rpc, &name##_endpoint, s);
    SERVER_ENDPOINTS(REGISTER)
    REGISTER(object)
#undef REGISTER
}

void server_declare_methods(struct rpc_table *rpc)
{
    register_methods(rpc, NULL);
}

/* Never comes: what is awaited comes from threads, which do not keep the loop running. */
static void closing_took_an_hour(void *ctx)
{
    struct server *s = ctx;
    host_of(s)->close_timer = s->env->timer(s->env, NSEC_HOUR, closing_took_an_hour, s);
}

static void duties_freed(void *ctx)
{
    struct server *s = ctx;
    if (signer_add_pending(s->signer, 0) || snapshot_schedule_is_busy(s->snapshots)) {
        s->env->timer(s->env, 10 * NSEC_MSEC, duties_freed, s);
        return;
    }
    s->env->cancel(s->env, host_of(s)->close_timer);
    void (*cb)(void *) = host_of(s)->closed_cb;
    void *cb_ctx = host_of(s)->closed_ctx;
    server_forget_nodes(s);
    snapshot_schedule_free(s->snapshots);
    uv_env_free(host_of(s)->uv_env);
    while (state_reclaim(s->state))
        ;
    server_components_free(s);
    state_free(s->state);
    keyring_free(s->keys);
    arena_free(host_of(s)->arena);
    cb(cb_ctx);
}

static void raft_closed(void *ctx)
{
    struct server *s = ctx;
    server_free_controllers(s, duties_freed, s);
}

void server_close(struct server *s, void (*closed_cb)(void *ctx), void *ctx)
{
    s->closing = true;
    host_of(s)->closed_cb = closed_cb;
    host_of(s)->closed_ctx = ctx;
    if (host_of(s)->reclaim_timer)
        s->env->cancel(s->env, host_of(s)->reclaim_timer);
    host_of(s)->close_timer = s->env->timer(s->env, NSEC_HOUR, closing_took_an_hour, s);
    snapshot_schedule_stop(s->snapshots);
    server_cancel_queries(s);
    server_cancel_reports(s);
    volume_works_shutdown(s);
    fanouts_cancel(s);
    s->events = event_feed_free(s->events);
    login_shutdown(s);
    regions_stop(s);
    server_stop_kek_sharing(s);
    cluster_stop(s);
    node_paths_free(s);
    if (s->leader) {
        s->leader = false;
        server_stop_controllers(s);
        replication_stop(s);
    }
    if (!s->raft) { /* half-built */
        s->raft_net = raft_net_free(s->raft_net);
        raft_closed(s);
        return;
    }
    raft_host_close(s->raft, raft_closed, s);
    s->raft_net = raft_net_free(s->raft_net);
}

static int open_keys(struct server *s, struct err *err)
{
    char dir[4096];
    if (!(s->keys = keyring_new(true)))
        return err_set(err, -ENOMEM, "out of memory");
    if (!s->o->data_dir)
        return 0;
    snprintf(dir, sizeof(dir), "%s/keys", s->o->data_dir);
    s->key_rotation->dir = arena_strdup(host_of(s)->arena, dir);
    return s->key_rotation->dir ? kek_store_load(dir, s->keys, err)
                                : err_set(err, -ENOMEM, "out of memory");
}

static int make_parts(struct server *s, struct err *err)
{
    s->env = uv_env_get(host_of(s)->uv_env);
    s->env->propose = machine_propose;
    s->env->confirm = env_confirm;
    s->env->owner = s;
    int r = open_keys(s, err);
    if (r < 0)
        return r;
    return (server_new_controllers(s) < 0 || server_new_events(s) < 0 ||
            snapshot_schedule_start(s) < 0)
               ? err_set(err, -ENOMEM, "out of memory")
               : open_raft(s, err);
}

static void nobody_waits(void *ctx unused_arg)
{
}

int server_new(uv_loop_t *loop, struct rpc_table *rpc, const struct server_options *o,
               struct server **ret, struct err *err)
{
    struct arena *a = arena_new(0);
    struct hosted_server *host = a ? arena_new_of(a, struct hosted_server) : NULL;
    struct server *s = host ? &host->server : NULL;
    large_heap_init();
    if (!s || server_components_new(s, a, o) < 0 || !(s->state = state_new()) ||
        !(host->uv_env = uv_env_new(loop, rpc))) {
        state_free(s ? s->state : NULL);
        arena_free(a);
        return err_set(err, -ENOMEM, "starting the server: out of memory");
    }
    host->arena = a;
    replication_mark_outdated(s);
    s->loop = loop;
    s->rpc = rpc;
    int r = make_parts(s, err);
    if (r < 0) {
        server_close(s, nobody_waits, NULL);
        return err_wrap(err, r, "starting the server");
    }
    register_methods(rpc, s);
    host_of(s)->reclaim_timer = s->env->timer(s->env, NSEC_SEC / 10, reclaim, s);
    *ret = s;
    return 0;
}

bool server_is_leader(const struct server *s)
{
    return s->leader;
}

bool server_knows_leader(const struct server *s)
{
    return cluster_leader(s);
}
