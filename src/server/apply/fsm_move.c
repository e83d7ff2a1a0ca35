// SPDX-License-Identifier: Apache-2.0
/* Stores moves and their reservations, and ends a reservation with the placement that uses it. The
 * leader's controller decides all steps, so no change of a move is refused here. */
#include "server/apply/fsm_move.h"

#include "base/hash.h"
#include "server/apply/fsm_volumes.h"
#include "state/moves.h"
#include "state/write.h"

/* A renewal may arrive after the placement, and any reservation after the stop. */
static void store_reservation(struct fsm_apply *f, struct reservation *r)
{
    const struct allocation *previous = state_get_alloc(f->snap, &r->previous_id);
    r->replaces_running &= previous && !alloc_terminal(previous);
    const struct reservation *stored = state_get_reservation(f->snap, r);
    const bool is_used =
        !stored || (stored->is_way_back && uuid_eq(&stored->owner_id, &r->owner_id));
    if (r->resources && (!r->create_index || !is_used))
        state_upsert_reservation(f->st, r);
}

void fsm_store_moves(struct fsm_apply *f)
{
    const struct command *c = f->cmd;
    for (size_t i = 0; i < c->alloc_transition.forgotten_moves.n; i++)
        state_delete_move(f->st, &c->alloc_transition.forgotten_moves.items[i]);
    OBJS_FOR (const struct move, m, c->alloc_transition.moves) {
        fsm_judge_old_copies(f, m);
        state_upsert_move(f->st, m);
    }
    OBJS_FOR (const struct reservation, r, c->alloc_transition.released) {
        const struct reservation *stored = state_get_reservation(f->snap, r);
        if (stored && uuid_eq(&stored->id, &r->id))
            state_delete_reservation(f->st, r);
    }
    OBJS_FOR (struct reservation, r, c->alloc_transition.reserved)
        store_reservation(f, r);
}

bool fsm_is_reserved_for_volumes(const struct fsm_apply *f, const struct job *j,
                                 const struct allocation *x, const struct uuid *node_id)
{
    const struct reservation *r =
        f->cmd->version >= MOVE_FORMAT ? state_reservation_of(f->snap, j, x) : NULL;
    return r && r->has_volumes && uuid_eq(node_id, &r->node_id);
}

/* The scheduler can replace an instance that has no reservation, if it sees the room first or makes
 * that by preemption. Describes the reservation that the move would have made, or returns false. */
static bool describe_reservation(const struct fsm_apply *f, const struct allocation *placed,
                                 const struct allocation *moved, struct reservation *ret)
{
    const struct move *m = moved ? state_move_of_alloc(f->snap, moved) : NULL;
    if (!m || !m->keeps_home || m->cause > MOVE_REBALANCE || alloc_terminal(moved) ||
        moved->job->type != JOB_SERVICE || uuid_eq(&moved->node_id, &placed->node_id))
        return false;
    *ret = (struct reservation){
        .owner_id = moved->id,
        .job_create_index = placed->job_create_index,
        .ns = placed->ns,
        .job_id = placed->job_id,
        .task_group = placed->task_group,
        .name = placed->name,
        .is_canary = alloc_is_canary(placed),
        .job_version = placed->job_version,
        .previous_node_id = moved->node_id,
        .previous_resources = moved->resources,
        .expires_at = f->cmd->now + RESERVATION_TIME,
    };
    uint64_t seed[2] = {hash_bytes(&placed->id, sizeof(placed->id), f->result->index),
                        hash_bytes(&moved->id, sizeof(moved->id), f->result->index)};
    uuid_from_seed(seed, &ret->id);
    return true;
}

void fsm_use_reservation(struct fsm_apply *f, const struct job *j, const struct allocation *placed,
                         const struct allocation *moved)
{
    struct reservation missing;
    const struct reservation *r = state_any_reservation_of(f->snap, j, placed);
    if (!r && !describe_reservation(f, placed, moved, &missing))
        return;
    r = r ?: &missing;
    if (!(r->is_way_back || r->previous_resources) ||
        uuid_eq(&r->previous_node_id, &placed->node_id)) {
        state_delete_reservation(f->st, r);
        return;
    }
    struct reservation back = *r;
    back.node_id = r->previous_node_id;
    back.resources = take_ptr(back.previous_resources) ?: back.resources;
    back.previous_id = placed->id;
    back.is_binding = back.has_volumes = false;
    back.is_way_back = back.replaces_running = true;
    state_upsert_reservation(f->st, &back);
}

struct capacity fsm_reserved_capacity(const struct fsm_apply *f, const struct uuid *node_id)
{
    struct capacity sum = {0};
    struct state_iter it;
    state_reservations_by_node(&it, f->snap, node_id);
    for (const struct reservation *r; f->cmd->version >= MOVE_FORMAT && (r = state_next(&it));)
        capacity_add(&sum, alloc_usage(r->resources));
    return sum;
}
