// SPDX-License-Identifier: Apache-2.0
/* Decides when the drain controller can safely stop allocations so that their volumes can move. The
 * scheduler reserves no capacity for their replacements during the move, so other migrating
 * allocations could fill the target node first. A "move set" (drain_set.h) is a group of volumes
 * and allocations that move together. The functions are pure. */
#pragma once
#include "server/controllers/drain_set.h"

/* The allocations "in transit": service allocations that drains have marked for migration, and the
 * capacity that they will soon need on other nodes. */
struct transit {
    struct objs allocs;
    struct capacity needed;
};
/* Collects the allocations in transit from all draining nodes. Returns 0 or -ENOMEM. */
int transit_find(struct arena *a, const struct snap *snap, struct transit *ret);
/* Adds an allocation and its capacity. Returns 0 or -ENOMEM. */
int transit_add(struct arena *a, struct transit *t, const struct allocation *x);

/* Returns whether the allocation is marked to stop so that its volume can move, and has no
 * replacement yet. */
bool alloc_awaits_volume(const struct snap *snap, const struct allocation *x);

/* Capacity of a node that is set aside for allocations that wait for their volumes. */
struct set_aside {
    const struct node *node;
    struct capacity needed;
};
/* Returns whether the replacement of `x` might take the capacity, a port or the distinct_* slot of
 * an allocation that waits for its volume. `t` includes the reservations. */
bool drain_hits_reservation(const struct snap *snap, struct objs reservations,
                            const struct allocation *x, const struct transit *t);
/* Returns whether the set fits on its target node even if all allocations in transit are placed
 * there first. */
bool drain_target_fits(const struct snap *snap, const struct move_set *p, const struct transit *t);
/* Returns whether a batch allocation, which may run until the deadline, uses a volume of the
 * set. */
bool move_set_held_by_batch(const struct snap *snap, const struct move_set *p,
                            const struct node *from);
/* Returns whether a volume of the set is used by a service allocation that is neither about to stop
 * nor in `stopping`, a map keyed by allocation ID. */
bool move_set_held_by_service(const struct snap *snap, const struct move_set *p,
                              const struct node *from, const struct map *stopping);
/* Returns whether the system allocation `x` still mounts a volume although a service has already
 * stopped so that this volume can move. */
bool drain_volume_waits_for(const struct snap *snap, const struct allocation *x);
/* Returns whether the job has an evaluation that is due. */
bool job_has_pending_evaluation(const struct snap *snap, const struct job *j);
