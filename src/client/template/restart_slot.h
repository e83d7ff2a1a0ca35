// SPDX-License-Identifier: Apache-2.0
/* Keeps a changed `rolling` template from restarting all allocations of a group at once. Before its
 * tasks are restarted or signaled, an allocation must get a "restart slot" from the servers
 * (server/controllers/restart_slots.c). One slot serves all of its tasks, and is released when the
 * allocation is healthy again. Everything runs on the event loop.
 *
 * Both sides communicate through allocation.turn, a struct alloc_turn. The client reports a new
 * request number in its member `asked`, the servers grant the slot by copying that number to
 * `given`, and the client releases it by reporting 0. */
#pragma once
#include "client/alloc/alloc_runner.h"

enum restart_slot_action {
    RESTART_SLOT_NO_ACTION,
    RESTART_SLOT_REQUEST, /* Request a slot from the servers. */
    /* The slot is granted, so notify the waiting tasks. */
    RESTART_SLOT_USE,
    RESTART_SLOT_RELEASE, /* Give the slot back, or withdraw the request. */
};

/* The current situation of the allocation. */
struct restart_slot_inputs {
    bool wanted;       /* A task waits for a slot. */
    bool is_notifying; /* A task has the slot and is about to be notified. */
    bool healthy;      /* All tasks have been healthy for min_healthy_time. */
    uint64_t granted;  /* The number of the last granted request (alloc_turn.given), or 0. */
};
/* Returns the next action for `t`, which is alloc_runner.restart_slot. This is the pure part of
 * restart_slot_update(). */
enum restart_slot_action restart_slot_decide(const struct restart_slot_state *t,
                                             const struct restart_slot_inputs *in);

/* Requests, uses or releases the slot. Call it whenever the allocation or one of its tasks has
 * changed, which allocs_ops.reconciled reports. */
void restart_slot_update(struct alloc_runner *ar);
/* Builds allocation.turn in `a` for the next status report to the servers. Sets `*ret` to NULL if
 * the allocation has never requested a slot. Returns 0 or -ENOMEM. */
int restart_slot_report(struct arena *a, const struct alloc_runner *ar, struct alloc_turn **ret);
/* Frees the slot's timer before the runner is freed. */
void restart_slot_clear(struct alloc_runner *ar);
