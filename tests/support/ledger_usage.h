// SPDX-License-Identifier: Apache-2.0
/* Reads a node's sums out of a ledger. */
#pragma once
#include "sched/place/ledger_impl.h"

/* Returns false if the ledger does not know the node. */
static inline bool ledger_usage(const struct ledger *l, const struct uuid *node_id,
                                struct capacity *ret_cap, struct capacity *ret_used)
{
    const uint32_t i = ledger_slot(l, node_id);
    if (i == SLOT_NONE)
        return false;
    *ret_cap = (struct capacity){l->cap_cpu[i], l->cap_mem[i], l->cap_disk[i]};
    *ret_used = (struct capacity){l->used_cpu[i], l->used_mem[i], l->used_disk[i]};
    return true;
}
