// SPDX-License-Identifier: Apache-2.0
/* Aims the faults and the users' actions of server_moves at moves that are under way. Otherwise few
 * of them would hit the seconds that a move takes. */
#include "rpc/messages_alloc.h"
#include "rpc/messages_node.h"
#include "rpc/messages_volume.h"
#include "state/moves.h"
#include "tests/sim/server/moves.h"
#include "tests/sim/server/moves_hosts.h"

/* --- starting moves --- */

static const struct volume_data *any_volume(struct world *w)
{
    const struct objs *all = &host_facts.volumes;
    return all->n ? all->items[venv_roll(&w->v, all->n)] : NULL;
}

void moves_drain_namesakes(struct world *w)
{
    size_t left = 1 + world_decide(w, "concurrent drains", 2);
    const size_t first = world_decide(w, "host", MOVING_HOSTS);
    const struct volume_data *d = any_volume(w);
    for (size_t i = 0; d && left && i < MOVING_HOSTS; i++) {
        const struct host *h = &w->hosts[(first + i) % MOVING_HOSTS];
        if (!volumes_find_named(h, d->definition->name))
            continue;
        moves_set_drain(w, h, &(struct drain_strategy){0});
        left--;
    }
}

static uint64_t count_steps(const struct world *w)
{
    return w->counts[CMD_ALLOC_TRANSITION] + w->counts[CMD_VOLUME] + w->counts[CMD_PLAN];
}

void moves_await_steps(struct world *w)
{
    const uint64_t wanted = count_steps(w) + world_decide(w, "steps", 10);
    const nsec_t end = w->v.now + LONGEST_TRANSFER;
    while (count_steps(w) < wanted && w->v.now < end && !w->failure[0])
        world_run(w, 5 * NSEC_MSEC);
}

/* --- actions --- */

static struct host *pick_end(struct world *w, const struct move *m)
{
    return world_find_host(w, venv_roll(&w->v, 2) ? &m->source_id : &m->target_id);
}

static const struct move_instance *pick_instance(struct world *w, const struct move *m)
{
    return m->instances.n ? m->instances.items[venv_roll(&w->v, m->instances.n)] : NULL;
}

static const struct move_volume *pick_volume(struct world *w, const struct move *m)
{
    return m->volumes.n ? m->volumes.items[venv_roll(&w->v, m->volumes.n)] : NULL;
}

static void cancel_drain(struct world *w, const struct move *m)
{
    moves_set_drain(w, world_find_host(w, &m->source_id), NULL);
}

static void drain_target(struct world *w, const struct move *m)
{
    moves_set_drain(w, world_find_host(w, &m->target_id), &(struct drain_strategy){0});
}

static void rebalance(struct world *w, const struct move *m unused_arg)
{
    people_rebalance(w);
}

static void change_leader(struct world *w, const struct move *m unused_arg)
{
    moves_change_leader(w);
}

static void create_namesake(struct world *w, const struct move *m)
{
    const struct move_volume *v = pick_volume(w, m);
    if (v)
        people_create_volume(w, v->name, venv_roll(&w->v, 2) ? pick_end(w, m) : NULL);
}

static void hurry_drain(struct world *w, const struct move *m)
{
    moves_drain_impatiently(w, pick_end(w, m));
}

static void change_job(struct world *w, const struct move *m)
{
    const struct move_instance *i = pick_instance(w, m);
    if (i)
        moves_change_job(w, i->job_id);
}

void moves_stop_alloc(struct world *w, const struct uuid *id)
{
    struct rpc_call *call = world_call("Alloc.Stop");
    ((struct alloc_stop_args *)call->args)->alloc_id = *id;
    world_trace_event(w, "a user stops %.8s", UUID_Z(id));
    world_send(w, call);
}

static void stop_alloc(struct world *w, const struct move *m)
{
    const struct move_instance *i = pick_instance(w, m);
    if (i)
        moves_stop_alloc(w, &i->alloc_id);
}

static void kill_host(struct world *w, const struct move *m)
{
    moves_kill_host(pick_end(w, m));
}

/* The operator may or may not wait until the servers have noticed the death. */
static void purge_host(struct world *w, const struct move *m)
{
    struct host *h = pick_end(w, m);
    moves_kill_host(h);
    world_run(w, (nsec_t)venv_roll(&w->v, 15000) * NSEC_MSEC);
    struct rpc_call *call = world_call("Node.Deregister");
    ((struct node_args *)call->args)->node_id = h->id;
    world_send(w, call);
}

/* A response with another code leaves it open whether the servers have accepted the request. */
static void on_deletion_response(struct rpc_call *call)
{
    struct volume_data *d = call->ctx;
    d->is_doomed &= call->code != 409 && call->code != 404;
    rpc_call_free(call);
}

static void delete_volume(struct world *w, const struct uuid *id)
{
    struct volume_data *d = volumes_find(id);
    if (!d || d->is_doomed)
        return;
    struct rpc_call *call = world_call("HostVolume.Delete");
    struct volume_args *args = call->args;
    args->id = *id;
    args->force = !venv_roll(&w->v, 3);
    call->done = on_deletion_response;
    call->ctx = d;
    d->is_doomed = true;
    world_trace_event(w, "a user deletes volume %.8s%s", UUID_Z(id),
                      args->force ? " by force" : "");
    world_send(w, call);
}

static void delete_moving_volume(struct world *w, const struct move *m)
{
    const struct move_volume *v = pick_volume(w, m);
    if (v)
        delete_volume(w, &v->id);
}

void moves_change_volumes(struct world *w)
{
    const bool deletes = world_decide(w, "deletion", 2);
    const struct volume_data *d = any_volume(w);
    if (d && deletes)
        delete_volume(w, &d->definition->id);
    else if (d)
        people_create_volume(w, d->definition->name, NULL);
}

/* --- aiming --- */

/* Returns a copy of a move that is under way, or NULL. Moves of volumes are preferred. */
static const struct move *pick_move(struct world *w, struct arena *a)
{
    cleanup_snap struct snap *snap = state_pin(w->v.state);
    const struct move *chosen = NULL;
    struct state_iter it;
    uint64_t total = 0;
    state_iter_all(&it, snap, TABLE_MOVES);
    for (const struct move *m; (m = state_next(&it));) {
        const uint64_t weight = m->volumes.n ? 8 : 1;
        if (!move_is_under_way(m) || uuid_is_zero(&m->target_id))
            continue;
        total += weight;
        chosen = venv_roll(&w->v, total) < weight ? m : chosen;
    }
    return chosen ? model_copy(&move_schema, a, chosen) : NULL;
}

void moves_interfere(struct world *w)
{
    enum { HARMLESS = 5 }; /* The first so many actions must not take a service down. */
    static void (*const actions[])(struct world * w, const struct move *m) = {
        cancel_drain, drain_target, rebalance,  change_leader, create_namesake,
        hurry_drain,  hurry_drain,  change_job, change_job,    change_job,
        change_job,   stop_alloc,   kill_host,  purge_host,    delete_moving_volume};
    cleanup_arena struct arena *a = arena_new(0);
    const size_t action = world_decide(w, "interference", w->quiet ? HARMLESS : ARRAY_LEN(actions));
    moves_await_steps(w);
    const struct move *m = pick_move(w, a);
    if (m)
        actions[action](w, m);
}
