// SPDX-License-Identifier: Apache-2.0
/* Decides whether an allocation really needs the resources of one that is stopping. The servers
 * count an allocation that waits in addition to those it waits for, so they ask for more waits than
 * are necessary. A replacement may also need less than its predecessor. It runs on the event loop.
 */
#pragma once
#include "client/alloc/alloc_runner.h"

/* Returns whether an allocation is known to wait for the end of another. */
typedef bool alloc_waiting_cb(const struct alloc_runner *ar);

/* Returns an allocation that still has resources which `ar` was given and needs. Returns NULL if
 * `ar` can start now, in whichever order the other waits end. Call it once the predecessor has
 * ended. */
const struct alloc_runner *alloc_room_find_occupant(const struct alloc_runner *ar,
                                                    alloc_waiting_cb *is_waiting);
