// SPDX-License-Identifier: Apache-2.0
/* The user of a volume has to stop before the volume can move, and the scheduler reserves no room
 * for it meanwhile. These pure functions tell the drain whether that room is likely to be there. */
#pragma once
#include "base/hash.h"
#include "state/state.h"

/* Returns the resources of the services that drains have told to leave, and that will soon take
 * room on other nodes. */
struct capacity drain_room_in_transit(const struct snap *snap);
/* Adds the resources of an allocation to the sum. */
void drain_room_add(struct capacity *sum, const struct allocation *x);
/* Returns whether the node has the CPU and the memory for `x` even if all of `in_transit` goes
 * there first. */
bool drain_room_suffices(const struct snap *snap, const struct node *n, const struct allocation *x,
                         struct capacity in_transit);
/* Returns whether batch work, which has until the drain's deadline, uses the volume. */
bool drain_volume_is_held(const struct snap *snap, const struct volume *v);
/* Returns whether a service uses the volume that is neither about to stop nor in `stopping`, which
 * has the IDs of allocations as its keys. */
bool drain_volume_has_other_service(const struct snap *snap, const struct volume *v,
                                    const struct map *stopping);
/* Returns whether the system job's allocation `x` uses a volume for which a service has ended. */
bool drain_volume_waits_for(const struct snap *snap, const struct allocation *x);
