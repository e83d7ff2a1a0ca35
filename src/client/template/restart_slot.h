// SPDX-License-Identifier: Apache-2.0
/* The client's side of rolling template changes. So that a change does not restart all allocations
 * of a group at once, each must get a "restart slot" from the servers
 * (server/controllers/restart_slots.h) before its tasks are notified. An allocation requests one
 * slot for all of its tasks, and releases it when it is healthy again. Everything runs on the event
 * loop. */
#pragma once
#include "client/alloc/alloc_runner.h"

enum restart_slot_action {
    RESTART_SLOT_NO_ACTION,
    RESTART_SLOT_REQUEST, /* Send a new request. */
    RESTART_SLOT_USE,
    RESTART_SLOT_RELEASE, /* The next allocation may have the slot. */
};

struct restart_slot_inputs {
    bool wanted;      /* A task waits for a slot. */
    bool begins;      /* A task is about to use the slot. */
    bool healthy;     /* All tasks have been healthy for long enough. */
    uint64_t granted; /* The request that the servers have granted, or 0. */
};
/* Decides what to do next. It is pure. */
enum restart_slot_action restart_slot_decide(const struct restart_slot_state *t,
                                             const struct restart_slot_inputs *f);

/* Requests, uses or releases the slot. Call it after each evaluation of the allocation. */
void restart_slot_update(struct alloc_runner *ar);
/* Sets `*ret` to the state to report to the servers, or to NULL if there is none. Returns 0 or
 * -ENOMEM. */
int restart_slot_report(struct arena *a, const struct alloc_runner *ar, struct alloc_turn **ret);
/* Frees the slot's timer before the runner is freed. */
void restart_slot_clear(struct alloc_runner *ar);
