// SPDX-License-Identifier: Apache-2.0
/* Works out what a drain would do to the allocations and volumes of a node. The real placer
 * chooses the nodes, but on a private ledger, so each job sees the capacity that the jobs before it
 * have taken, and real evaluations neither wait for the dry run nor notice it. */
#pragma once
#include "base/budget.h"
#include "rpc/messages_drain.h"
#include "state/state.h"

struct drain_plan_input {
    const struct snap *snap;
    const struct node *node;
    struct drain_strategy strategy;
    nsec_t now;
    uint64_t seed[2];
    struct budget_cancel cancel;
};

/* Fills `allocs`, `volumes` and `unplaced`. The entries live in `a` and borrow from the snapshot.
 * It may run on any thread. Returns 0, -ENOMEM or -ECANCELED. */
int drain_plan(struct arena *a, const struct drain_plan_input *in, struct drain_plan_reply *ret);
