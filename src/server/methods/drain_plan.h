// SPDX-License-Identifier: Apache-2.0
/* Computes the dry run of a drain (Node.PlanDrain): what would happen to the node's allocations and
 * volumes. It uses the real placement code on a private copy of the capacity ledger (sched/). Each
 * job thus sees the capacity that earlier jobs have taken, and real evaluations are not
 * affected. */
#pragma once
#include "base/budget.h"
#include "rpc/messages_drain.h"
#include "state/state.h"

struct drain_plan_input {
    const struct snap *snap;
    const struct node *node;
    struct drain_strategy strategy;
    nsec_t now;
    struct budget_cancel cancel;
};

/* Fills `allocs`, `volumes` and `unplaced`. The entries live in `a` and borrow from the snapshot.
 * It may run on any thread. Returns 0, -ENOMEM or -ECANCELED. */
int drain_plan(struct arena *a, const struct drain_plan_input *in, struct drain_plan_reply *ret);
