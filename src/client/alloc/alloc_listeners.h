// SPDX-License-Identifier: Apache-2.0
/* Decides when a listening socket (client/env/listeners.h) is closed. It stays open while a task on
 * this node that has not ended declares it, even a task that still waits for its predecessor. After
 * a failure it stays for a while longer, because the replacement may come to this node. */
#pragma once
#include "client/alloc/alloc_runner.h"

/* Closes the sockets that are no longer needed. Call it after each deferred pass. */
void allocs_sweep_listeners(struct allocs *all);
/* Closes the unused sockets on the allocation's ports. Returns 0 once there are none, HOOK_WAITS
 * until then, or -ENOMEM. */
int alloc_evict_listeners(struct alloc_runner *ar);
/* Schedules the allocations that may be waiting for a busy socket. */
void allocs_wake_listener_waiters(struct allocs *all);
