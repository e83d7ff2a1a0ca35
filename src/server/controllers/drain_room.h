// SPDX-License-Identifier: Apache-2.0
/* The users of a volume have to stop before the volume can move, and the scheduler reserves no room
 * for them meanwhile. These pure functions tell the drain when they may stop. */
#pragma once
#include "server/controllers/drain_party.h"

/* These are the services that drains have told to leave, and that will soon take room on other
 * nodes. */
struct transit {
    struct objs allocs;
    struct capacity needed;
};
/* Both return 0 or -ENOMEM. */
int transit_find(struct arena *a, const struct snap *snap, struct transit *ret);
int transit_add(struct arena *a, struct transit *t, const struct allocation *x);

/* Returns whether the allocation has been told to stop so that its volume can move, and has no
 * replacement yet. */
bool alloc_awaits_volume(const struct snap *snap, const struct allocation *x);

/* This much of the node is meant for allocations that await their volumes. */
struct reservation {
    const struct node *node;
    struct capacity needed;
};
/* Returns whether the replacement of `x` might take the room, a port or the distinct place of an
 * allocation that awaits its volume. `t` includes the reservations. */
bool drain_room_is_reserved(const struct snap *snap, struct objs reservations,
                            const struct allocation *x, const struct transit *t);
/* Returns whether the party's target can take it even if all of `t` goes there first. */
bool drain_room_suffices(const struct snap *snap, const struct party *p, const struct transit *t);
/* Returns whether batch work, which has until the drain's deadline, uses a volume of the party. */
bool party_is_held_by_batch(const struct snap *snap, const struct party *p,
                            const struct node *from);
/* Returns whether a service uses a volume of the party that is neither about to stop nor in
 * `stopping`, which has the IDs of allocations as its keys. */
bool party_is_held_by_service(const struct snap *snap, const struct party *p,
                              const struct node *from, const struct map *stopping);
/* Returns whether the system job's allocation `x` uses a volume for which a service has ended. */
bool drain_volume_waits_for(const struct snap *snap, const struct allocation *x);
