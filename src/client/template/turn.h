// SPDX-License-Identifier: Apache-2.0
/* The client's side of rolling template changes. So that a change does not restart all allocations
 * of a group at once, each must get a "restart slot" from the servers (server/duties/turns.h)
 * before its tasks are notified. An allocation requests one slot for all of its tasks, and releases
 * it when it is healthy again. Everything runs on the event loop. */
#pragma once
#include "client/alloc/alloc_runner.h"

enum turn_step {
    TURN_RESTS,
    TURN_ASKS, /* Send a new request. */
    TURN_COMES,
    TURN_ENDS, /* The next allocation may have the slot. */
};

struct turn_facts {
    bool wanted;    /* A task waits for a slot. */
    bool begins;    /* A task is about to use the slot. */
    bool well;      /* All tasks have been healthy for long enough. */
    uint64_t given; /* The request that the servers have granted, or 0. */
};
/* Decides what to do next. It is pure. */
enum turn_step turn_next(const struct own_turn *t, const struct turn_facts *f);

/* Requests, uses or releases the slot. Call it after each evaluation of the allocation. */
void turn_look(struct alloc_runner *ar);
/* Sets `*ret` to the state to report to the servers, or to NULL if there is none. Returns 0 or
 * -ENOMEM. */
int turn_report(struct arena *a, const struct alloc_runner *ar, struct alloc_turn **ret);
/* Frees the slot's timer before the runner is freed. */
void turn_forget(struct alloc_runner *ar);
