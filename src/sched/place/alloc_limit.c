// SPDX-License-Identifier: Apache-2.0
/* Defines the countable resource of a node's allocations, which client.node_max_allocs limits. */
#include "sched/place/run.h"
#include "state/state.h"

static int allocs_begin(struct run *r)
{
    return r->l->n_exhausted[COUNTABLE_ALLOCS] ? USES_SCAN : USES_CHECK;
}

static bool allocs_has_enough(const struct run *r, uint32_t slot, const struct allocation *previous)
{
    return !ledger_is_crowded(r->l, slot, previous != NULL);
}

static bool allocs_admits(const struct admission *x)
{
    const struct node *n = x->node;
    return !n->max_allocs ||
           state_node_usage(x->snap, &n->id).live_allocs - (int64_t)x->leaving.n < n->max_allocs;
}

const struct countable allocs_countable = {
    .begin = allocs_begin,
    .has_enough = allocs_has_enough,
    .shortage = "max allocation exceeded",
    .admits = allocs_admits,
    .is_capacity = true,
};
