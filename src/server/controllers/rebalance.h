// SPDX-License-Identifier: Apache-2.0
/* Plans a rebalancing (model/rebalance.h) from a snapshot, on a worker thread. The functions return
 * 0 or a negative errno, and their results borrow from the snapshot. */
#pragma once
#include "base/budget.h"
#include "model/rebalance.h"
#include "server/controllers/controller.h"

struct rebalance_input {
    const struct snap *snap;
    const struct job *job; /* NULL selects all service jobs. */
    bool moves_local_data;
    struct budget_cancel cancel;
};

int rebalance_plan(struct arena *a, const struct rebalance_input *in, struct rebalance_plan *out);
/* Lists the moves of earlier plans that have not begun. */
int rebalance_list_pending(struct arena *a, const struct rebalance_input *in,
                           struct rebalance_plan *out);
/* Adds a move to a CMD_ALLOC_TRANSITION. Without a target, it cancels the move. */
int rebalance_add_target(struct arena *a, struct command *c, const struct uuid *alloc_id,
                         const struct uuid *target);
int rebalance_add_moves(struct arena *a, struct command *c, struct objs moves, bool cancels);
/* Returns whether it counts as healthy, but is paused or waits to restart, without a deadline. */
bool alloc_is_suspended(const struct snap *snap, const struct allocation *x);

/* Rebalances all services after a node has returned, if the scheduler's configuration asks for it.
 * Its context is an nsec_t that begins as 0, in which it keeps the last return that it handled. */
extern const struct controller_ops rebalance_controller;
