// SPDX-License-Identifier: Apache-2.0
/* A rebalancing moves allocations of services in two steps. First, a plan (sched/place/rebalance.h)
 * stores a target node in each of them. The drain controller then marks them for migration within
 * their groups' limits, and their replacements prefer the targets. */
#pragma once
#include "model/alloc.h"

enum { REBALANCE_FORMAT = 10, REBALANCE_MOVES_MAX = 10000 };

/* An earlier reason is a stronger one. */
enum rebalance_reason {
    REBALANCE_CONSTRAINT,
    REBALANCE_SPREAD,
    REBALANCE_AFFINITY,
    REBALANCE_CROWDING,
    REBALANCE_LOAD,
    REBALANCE_NO_REASON
};

struct rebalance_move {
    struct uuid alloc_id, from_id, to_id;
    const char *ns, *job_id, *name, *from_name, *to_name;
    int32_t reason; /* It is an enum rebalance_reason. */
    size_t order;   /* A move with a lower number may have to make room for this one. */
};
/* This says why a job or a group was left alone although it may be out of balance. */
struct rebalance_note {
    const char *ns, *job_id, *text;
};
struct rebalance_plan {
    struct objs moves, notes;
};

/* Returns the node to which a rebalancing moves or has moved the allocation, or NULL. */
static inline const struct uuid *alloc_rebalance_target(const struct allocation *a)
{
    const struct desired_transition *t = a->desired_transition;
    return t && !uuid_is_zero(&t->rebalance_node) ? &t->rebalance_node : NULL;
}

static inline bool alloc_is_being_rebalanced(const struct allocation *a)
{
    return alloc_rebalance_target(a) && !alloc_terminal(a);
}

/* Returns whether a move is planned and has no replacement yet. */
static inline bool alloc_awaits_rebalancing(const struct allocation *a)
{
    return alloc_is_being_rebalanced(a) && uuid_is_zero(&a->next_allocation);
}
