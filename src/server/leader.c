// SPDX-License-Identifier: Apache-2.0
/* What only the leader does, as one thing: scheduling, heartbeats, collection, draining. */
#include <errno.h>

#include "sched/sched.h"
#include "server/controllers/periodic.h"
#include "server/regions/region_watch.h"
#include "server/volumes/volume_work.h"

/* --- nodes that fall silent --- */

static const char *const verdicts[] = {
    [NODE_IS_LOST] = "Node heartbeat missed",
    [NODE_IS_HELD] = "Node heartbeat missed, with those of too many others: its work is not moved",
    [NODE_IS_RELEASED] = "Node is still missing while others are back: its work is moved",
};

/* Something there may go on without us for a while. */
static bool may_return(const struct snap *snap, const struct uuid *node_id)
{
    struct state_iter it;
    const struct allocation *a;
    state_allocs_by_node(&it, snap, node_id);
    while ((a = state_next(&it)) && !sched_may_return(a))
        ;
    return a;
}

void server_node_expired(void *ctx, const struct uuid *node_id, enum heartbeat_verdict v)
{
    struct server *s = ctx;
    struct arena *a = arena_new(0);
    struct snap *snap = state_pin(s->state);
    struct command *c = a ? command_new(a, CMD_NODE_STATUS) : NULL;
    const struct node *n = state_get_node(snap, node_id);
    if (v == NODE_IS_HELD && n && n->drain)
        v = NODE_IS_LOST;
    bool news = n && (v == NODE_IS_RELEASED ? n->held : !node_is_away(n));
    if (c && news) {
        log_warn("server", "%s: node_id=%s name=%s", verdicts[v], UUID_Z(node_id), n->name);
        c->now = server_stamp(s);
        c->node_status.id = *node_id;
        c->node_status.status =
            v != NODE_IS_HELD && may_return(snap, node_id) ? NODE_DISCONNECTED : NODE_DOWN;
        c->node_status.held = v == NODE_IS_HELD;
        c->node_status.event = model_new(&node_event_schema, a);
        if (c->node_status.event) {
            c->node_status.event->message = verdicts[v];
            c->node_status.event->subsystem = "Cluster";
            c->node_status.event->timestamp = c->now;
        }
        if (server_write_own(s, c) < 0)
            heartbeat_reset(s->heartbeat, node_id); /* it will be missed again */
    }
    state_unpin(snap);
    arena_free(a);
}

/* --- life --- */

static nsec_t or_default(nsec_t given, nsec_t def)
{
    return given ? given : def;
}

static struct collector *new_collector(struct server *s)
{
    const struct server_options *o = &s->o;
    struct garbage_options g = {
        .eval_threshold = or_default(o->eval_gc_threshold, NSEC_HOUR),
        .batch_eval_threshold = or_default(o->batch_eval_gc_threshold, 24 * NSEC_HOUR),
        .job_threshold = or_default(o->job_gc_threshold, 4 * NSEC_HOUR),
        .deployment_threshold = or_default(o->deployment_gc_threshold, NSEC_HOUR),
        .node_threshold = or_default(o->node_gc_threshold, 24 * NSEC_HOUR),
        .token_threshold = or_default(o->token_gc_threshold, NSEC_HOUR),
        .keep_global_tokens =
            !isempty(o->authoritative_region) && !streq(o->authoritative_region, o->region),
        .max_ended = (size_t)or_default(o->gc_max_ended, 50000),
    };
    enum { TYPICAL_BYTES = 5 << 10, MIN_BYTES = 256 << 20 };
    const size_t objects = MIN(g.max_ended, SIZE_MAX / TYPICAL_BYTES);
    g.max_ended_bytes = MAX(objects * TYPICAL_BYTES, (size_t)MIN_BYTES);
    return collector_new(s->env, s->state, &g, or_default(o->job_gc_interval, 5 * NSEC_MIN));
}

static int make_scheduling(struct server *s)
{
    return (s->scheduling = scheduling_new(s->env, s->state)) ? 0 : -ENOMEM;
}

static void start_scheduling(struct server *s, const struct snap *snap unused_arg)
{
    scheduling_start(s->scheduling);
}

static void stop_scheduling(struct server *s)
{
    scheduling_stop(s->scheduling);
}

static void free_scheduling(struct server *s, void (*freed_cb)(void *ctx), void *ctx)
{
    scheduling_free(s->scheduling, freed_cb, ctx);
}

static int make_heartbeat(struct server *s)
{
    const struct server_options *o = &s->o;
    const struct heartbeat_options ho = {
        .min_ttl = or_default(o->heartbeat_ttl, 10 * NSEC_SEC),
        .grace = or_default(o->heartbeat_grace, 10 * NSEC_SEC),
        .failover_ttl = or_default(o->failover_heartbeat_ttl, 5 * NSEC_MIN),
        .max_per_second = or_default(o->max_heartbeats_per_second, 50),
        .loss_share = o->mass_loss_share,
        .loss_window = o->mass_loss_window,
    };
    return (s->heartbeat = heartbeat_new(s->env, &ho, server_node_expired, s)) ? 0 : -ENOMEM;
}

static void start_heartbeat(struct server *s, const struct snap *snap)
{
    heartbeat_start(s->heartbeat, snap);
}

static void stop_heartbeat(struct server *s)
{
    heartbeat_stop(s->heartbeat);
}

static void free_heartbeat(struct server *s, void (*freed_cb)(void *ctx), void *ctx)
{
    s->heartbeat = heartbeat_free(s->heartbeat);
    freed_cb(ctx);
}

static int make_collector(struct server *s)
{
    return (s->collector = new_collector(s)) ? 0 : -ENOMEM;
}

static void start_collector(struct server *s, const struct snap *snap unused_arg)
{
    collector_start(s->collector);
}

static void stop_collector(struct server *s)
{
    collector_stop(s->collector);
}

static void free_collector(struct server *s, void (*freed_cb)(void *ctx), void *ctx)
{
    collector_free(s->collector, freed_cb, ctx);
}

/* Those that follow from the state alone (controllers/controller.h) differ in their rules. */
#define STATE_DUTY(member)                                                                         \
    static void start_##member(struct server *s, const struct snap *snap unused_arg)               \
    {                                                                                              \
        duty_start(s->member);                                                                     \
    }                                                                                              \
    static void stop_##member(struct server *s)                                                    \
    {                                                                                              \
        duty_stop(s->member);                                                                      \
    }                                                                                              \
    static void free_##member(struct server *s, void (*freed_cb)(void *ctx), void *ctx)            \
    {                                                                                              \
        duty_free(s->member, freed_cb, ctx);                                                       \
    }
STATE_DUTY(drainer)
STATE_DUTY(key_keeper)
STATE_DUTY(follower)
STATE_DUTY(volume_keeper)
STATE_DUTY(turns)
STATE_DUTY(deployments)
STATE_DUTY(launcher)

static void start_watching_deployments(struct server *s, const struct snap *snap)
{
    __atomic_store_n(&s->deployment_options.leading_since, s->env->now(s->env), __ATOMIC_RELAXED);
    start_deployments(s, snap);
}

static int make_drainer(struct server *s)
{
    if (!(s->drainer = duty_new(s->env, s->state, &drain_rules, s)))
        return -ENOMEM;
    duty_delegate(s->drainer, CMD_VOLUME, volume_propose_move);
    return 0;
}

static int make_turns(struct server *s)
{
    return (s->turns = duty_new(s->env, s->state, &turn_rules, NULL)) ? 0 : -ENOMEM;
}

static int make_launcher(struct server *s)
{
    return (s->launcher = duty_new(s->env, s->state, &periodic_rules, NULL)) ? 0 : -ENOMEM;
}

static int make_deployments(struct server *s)
{
    s->deployment_options.versions_kept = (uint64_t)s->o.job_tracked_versions;
    s->deployments = duty_new(s->env, s->state, &deployment_rules, &s->deployment_options);
    return s->deployments ? 0 : -ENOMEM;
}

/* Its holder has been silent for too long. */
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
    return server_write_own(s, c) == 0;
}

static int make_locks(struct server *s)
{
    return (s->locks = locks_new(s->env, s->state, release_lock, s)) ? 0 : -ENOMEM;
}

static void start_locks(struct server *s, const struct snap *snap)
{
    locks_start(s->locks, snap);
}

static void stop_locks(struct server *s)
{
    locks_stop(s->locks);
}

static void free_locks(struct server *s, void (*freed_cb)(void *ctx), void *ctx)
{
    s->locks = locks_free(s->locks);
    freed_cb(ctx);
}

static int make_key_keeper(struct server *s)
{
    s->key_care.ring = s->keys;
    s->key_care.rotate_after = or_default(s->o.root_key_rotation_threshold, 720 * NSEC_HOUR);
    s->key_care.keep_for = or_default(s->o.root_key_gc_threshold, NSEC_HOUR);
    return (s->key_keeper = duty_new(s->env, s->state, &key_care_rules, &s->key_care)) ? 0
                                                                                       : -ENOMEM;
}

static int make_follower(struct server *s)
{
    return (s->follower = duty_new(s->env, s->state, &follow_rules, s)) ? 0 : -ENOMEM;
}

static int make_volume_keeper(struct server *s)
{
    return (s->volume_keeper = duty_new(s->env, s->state, &volume_rules, s)) ? 0 : -ENOMEM;
}

static void stop_volumes(struct server *s)
{
    stop_volume_keeper(s);
    volume_works_depose(s);
}

/* Freed in this order: calls about nodes need the heartbeat until the others have ended. */
static const struct {
    int (*make)(struct server *s); /* -ENOMEM */
    void (*start)(struct server *s, const struct snap *snap);
    void (*stop)(struct server *s);
    void (*free)(struct server *s, void (*freed_cb)(void *ctx), void *ctx);
} duties[] = {
    {make_scheduling, start_scheduling, stop_scheduling, free_scheduling},
    {make_collector, start_collector, stop_collector, free_collector},
    {make_drainer, start_drainer, stop_drainer, free_drainer},
    {make_turns, start_turns, stop_turns, free_turns},
    {make_deployments, start_watching_deployments, stop_deployments, free_deployments},
    {make_launcher, start_launcher, stop_launcher, free_launcher},
    {make_locks, start_locks, stop_locks, free_locks},
    {make_key_keeper, start_key_keeper, stop_key_keeper, free_key_keeper},
    {make_follower, start_follower, stop_follower, free_follower},
    {make_volume_keeper, start_volume_keeper, stop_volumes, free_volume_keeper},
    {make_heartbeat, start_heartbeat, stop_heartbeat, free_heartbeat},
};

int server_new_duties(struct server *s)
{
    for (; s->duties_made < ARRAY_LEN(duties); s->duties_made++)
        if (duties[s->duties_made].make(s) < 0)
            return -ENOMEM;
    return 0;
}

void server_start_duties(struct server *s)
{
    cleanup_snap struct snap *snap = state_pin(s->state);
    for (size_t i = 0; i < ARRAY_LEN(duties); i++)
        duties[i].start(s, snap);
    s->region_watch = region_watch_start(s);
}

void server_stop_duties(struct server *s)
{
    for (size_t i = 0; i < ARRAY_LEN(duties); i++)
        duties[i].stop(s);
    s->region_watch = region_watch_stop(s->region_watch);
}

static void free_next(void *ctx)
{
    struct server *s = ctx;
    if (s->duties_freed < s->duties_made)
        duties[s->duties_freed++].free(s, free_next, s);
    else
        s->duties_freed_cb(s->duties_freed_ctx);
}

void server_free_duties(struct server *s, void (*freed_cb)(void *ctx), void *ctx)
{
    s->duties_freed_cb = freed_cb;
    s->duties_freed_ctx = ctx;
    free_next(s);
}
