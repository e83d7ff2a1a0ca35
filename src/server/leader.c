// SPDX-License-Identifier: Apache-2.0
#include <errno.h>

#include "sched/reconcile/reconcile.h"
#include "server/controllers/collector.h"
#include "server/controllers/controller.h"
#include "server/controllers/deployments.h"
#include "server/controllers/locks.h"
#include "server/controllers/moves/moves.h"
#include "server/controllers/periodic.h"
#include "server/controllers/rebalance.h"
#include "server/controllers/scheduling.h"
#include "server/follow.h"
#include "server/keys/rotation.h"
#include "server/leader.h"
#include "server/regions/region_watch.h"
#include "server/volumes/volume_work.h"
#include "server/write.h"

enum { STATE_CONTROLLERS = 9 };

struct controllers {
    /* These controllers decide from the state alone (controllers/controller.h). */
    struct controller *reconcilers[STATE_CONTROLLERS];
    struct deployment_options deployment_options;
    nsec_t rebalanced_until;
    struct region_watch *region_watch;
    size_t n_freed;
    void (*freed_cb)(void *ctx);
    void *freed_ctx;
};

struct controllers *controllers_new(struct arena *a)
{
    return arena_new_of(a, struct controllers);
}

/* --- missed heartbeats --- */

static const char *const verdicts[] = {
    [NODE_IS_LOST] = "Node heartbeat missed",
    [NODE_IS_HELD] = "Node heartbeat missed, with those of too many others: its work is not moved",
    [NODE_IS_RELEASED] = "Node is still missing while others are back: its work is moved",
};

/* Returns whether an allocation on the node may keep running while it is disconnected. */
static bool tolerates_disconnect(const struct snap *snap, const struct uuid *node_id)
{
    struct state_iter it;
    const struct allocation *a;
    state_allocs_by_node(&it, snap, node_id);
    while ((a = state_next(&it)) && !sched_may_return(a))
        ;
    return a;
}

static void mark_overdue(struct server *s, const struct uuid *node_id)
{
    cleanup_arena struct arena *a = arena_new(0);
    struct command *c = a ? command_new(a, CMD_NODE_STATUS) : NULL;
    if (!c || s->env->command_version < 9)
        return;
    c->now = server_stamp(s);
    c->node_status.id = *node_id;
    c->node_status.is_overdue = true;
    (void)server_write_internal(s, c);
}

void server_node_expired(void *ctx, const struct uuid *node_id, enum heartbeat_verdict v)
{
    struct server *s = ctx;
    if (v == NODE_IS_OVERDUE) {
        mark_overdue(s, node_id);
        return;
    }
    struct arena *a = arena_new(0);
    struct snap *snap = state_pin(s->state);
    struct command *c = a ? command_new(a, CMD_NODE_STATUS) : NULL;
    const struct node *n = state_get_node(snap, node_id);
    if (v == NODE_IS_HELD && n && n->drain)
        v = NODE_IS_LOST;
    bool changed = n && (v == NODE_IS_RELEASED ? n->held : !node_is_away(n));
    if (c && changed) {
        log_warn("server", "%s: node_id=%s name=%s", verdicts[v], UUID_Z(node_id), n->name);
        c->now = server_stamp(s);
        c->node_status.id = *node_id;
        c->node_status.status = v != NODE_IS_HELD && tolerates_disconnect(snap, node_id)
                                    ? NODE_DISCONNECTED
                                    : NODE_DOWN;
        c->node_status.held = v == NODE_IS_HELD;
        c->node_status.event = model_new(&node_event_schema, a);
        if (c->node_status.event) {
            c->node_status.event->message = verdicts[v];
            c->node_status.event->subsystem = "Cluster";
            c->node_status.event->timestamp = c->now;
        }
        if (server_write_internal(s, c) < 0)
            heartbeat_reset(s->heartbeat, node_id); /* Retry at the next expiry. */
    }
    state_unpin(snap);
    arena_free(a);
}

/* --- lifecycle --- */

static nsec_t or_default(nsec_t given, nsec_t def)
{
    return given ? given : def;
}

static struct collector *new_collector(struct server *s)
{
    struct garbage_options g = {
        .eval_threshold = or_default(s->settings->eval_gc_threshold, NSEC_HOUR),
        .batch_eval_threshold = or_default(s->settings->batch_eval_gc_threshold, 24 * NSEC_HOUR),
        .job_threshold = or_default(s->settings->job_gc_threshold, 4 * NSEC_HOUR),
        .deployment_threshold = or_default(s->settings->deployment_gc_threshold, NSEC_HOUR),
        .node_threshold = or_default(s->settings->node_gc_threshold, 24 * NSEC_HOUR),
        .token_threshold = or_default(s->settings->acl_token_gc_threshold, NSEC_HOUR),
        .keep_global_tokens = !isempty(s->o->authoritative_region) &&
                              !streq(s->o->authoritative_region, s->o->region),
        .max_ended = (size_t)or_default(s->settings->gc_max_ended, 50000),
    };
    enum { TYPICAL_BYTES = 5 << 10, MIN_BYTES = 256 << 20 };
    const size_t objects = MIN(g.max_ended, SIZE_MAX / TYPICAL_BYTES);
    g.max_ended_bytes = MAX(objects * TYPICAL_BYTES, (size_t)MIN_BYTES);
    return collector_new(s->env, s->state, &g,
                         or_default(s->settings->job_gc_interval, 5 * NSEC_MIN));
}

static struct heartbeat *new_heartbeat(struct server *s)
{
    const struct heartbeat_options ho = {
        .min_ttl = or_default(s->settings->min_heartbeat_ttl, 10 * NSEC_SEC),
        .grace = or_default(s->settings->heartbeat_grace, 10 * NSEC_SEC),
        .failover_ttl = or_default(s->settings->failover_heartbeat_ttl, 5 * NSEC_MIN),
        .max_per_second = or_default(s->settings->max_heartbeats_per_second, 50),
        .loss_share = s->settings->mass_loss_share,
        .loss_window = s->settings->mass_loss_window,
    };
    return heartbeat_new(s->env, &ho, server_node_expired, s);
}

/* Releases a lock that its holder has not renewed. */
static bool release_lock(void *ctx, const struct variable *v)
{
    struct server *s = ctx;
    cleanup_arena struct arena *a = arena_new(0);
    struct command *c = a ? command_new(a, CMD_VARIABLE) : NULL;
    struct variable named = {.ns = v->ns, .path = v->path, .lock = v->lock};
    if (!c)
        return false;
    c->now = server_stamp(s);
    c->variable.op = VARIABLE_RELEASE;
    c->variable.object = &named;
    return server_write_internal(s, c) == 0;
}

int server_new_controllers(struct server *s)
{
    struct controllers *c = s->controllers;
    s->scheduling = scheduling_new(s->env, s->state);
    const struct {
        const struct controller_ops *rules;
        void *ctx;
    } rows[STATE_CONTROLLERS] = {
        {&move_controller, s->scheduling},
        {&restart_slot_controller},
        {&deployment_controller, &c->deployment_options},
        {&periodic_controller},
        {&key_rotation_controller, s->key_rotation},
        {&follow_controller, s},
        {&volume_controller, s},
        {&rebalance_controller, &c->rebalanced_until},
        {&csi_claim_controller},
    };
    c->deployment_options.versions_kept = (uint64_t)s->settings->job_tracked_versions;
    s->key_rotation->ring = s->keys;
    s->key_rotation->rotate_after =
        or_default(s->settings->root_key_rotation_threshold, 720 * NSEC_HOUR);
    s->key_rotation->keep_for = or_default(s->settings->root_key_gc_threshold, NSEC_HOUR);
    if (!s->scheduling || !(s->collector = new_collector(s)))
        return -ENOMEM;
    for (size_t i = 0; i < STATE_CONTROLLERS; i++) {
        if (!(c->reconcilers[i] = controller_new(s->env, s->state, rows[i].rules, rows[i].ctx)))
            return -ENOMEM;
        if (rows[i].rules == &move_controller)
            controller_delegate(c->reconcilers[i], CMD_VOLUME, volume_propose_move, s);
    }
    s->locks = locks_new(s->env, s->state, release_lock, s);
    s->heartbeat = new_heartbeat(s);
    return s->locks && s->heartbeat ? 0 : -ENOMEM;
}

void server_start_controllers(struct server *s)
{
    struct controllers *c = s->controllers;
    cleanup_snap struct snap *snap = state_pin(s->state);
    __atomic_store_n(&c->deployment_options.leading_since, s->env->now(s->env), __ATOMIC_RELAXED);
    scheduling_start(s->scheduling);
    collector_start(s->collector);
    for (size_t i = 0; i < STATE_CONTROLLERS; i++)
        controller_start(c->reconcilers[i]);
    locks_start(s->locks, snap);
    heartbeat_start(s->heartbeat, snap);
    c->region_watch = region_watch_start(s);
}

void server_stop_controllers(struct server *s)
{
    struct controllers *c = s->controllers;
    scheduling_stop(s->scheduling);
    collector_stop(s->collector);
    for (size_t i = 0; i < STATE_CONTROLLERS; i++)
        controller_stop(c->reconcilers[i]);
    volume_works_abort(s);
    locks_stop(s->locks);
    heartbeat_stop(s->heartbeat);
    c->region_watch = region_watch_stop(c->region_watch);
}

/* Frees the controllers one by one, in the order of their creation. The heartbeat is last, because
 * calls about nodes need it until the others have ended. */
static void free_next_controller(void *ctx)
{
    struct server *s = ctx;
    struct controllers *c = s->controllers;
    const size_t i = c->n_freed++;
    if (i == 0 && s->scheduling) {
        scheduling_free(s->scheduling, free_next_controller, s);
    } else if (i == 1 && s->collector) {
        collector_free(s->collector, free_next_controller, s);
    } else if (i >= 2 && i - 2 < STATE_CONTROLLERS && c->reconcilers[i - 2]) {
        controller_free(c->reconcilers[i - 2], free_next_controller, s);
    } else {
        s->locks = locks_free(s->locks);
        s->heartbeat = heartbeat_free(s->heartbeat);
        c->freed_cb(c->freed_ctx);
    }
}

void server_free_controllers(struct server *s, void (*freed_cb)(void *ctx), void *ctx)
{
    s->controllers->freed_cb = freed_cb;
    s->controllers->freed_ctx = ctx;
    free_next_controller(s);
}

struct deployment_options *server_deployment_options(struct server *s)
{
    return &s->controllers->deployment_options;
}
