// SPDX-License-Identifier: Apache-2.0
/* Chooses the node on which a request that fits nowhere costs other jobs the least. The placer has
 * one struct preemption for each run, which begins as zeros. docs/preemption.md has the rules. */
#pragma once
#include "sched/place/victims.h"

struct preempting_alloc {
    struct allocation *alloc;
    size_t position; /* The plan has the allocations in this order. */
    uint32_t slot;
    bool is_repeatable; /* Nothing but its group has determined its resources. */
};

struct preemption {
    struct victim_search search;
    struct slot_estimate *estimates;
    VEC(struct preempting_alloc) placed; /* They are claimed, and take others' resources. */
};
void preemption_clear(struct preemption *p);
/* Reports that the stop of an allocation on the slot has been claimed. */
void preemption_note_leaving(struct preemption *p, uint32_t slot);

struct placement {
    uint32_t slot; /* It is SLOT_NONE if no node fits. */
    struct allocated_resources *resources;
    struct score_ask credit; /* This much of what is used there will become free. */
    struct uuids victims;
    double preemption_score;
};

/* Leaves `out` alone if no node fits. Nothing is claimed yet. Returns 0 or -ENOMEM. */
int preemption_choose(struct preemption *p, struct run *r, const struct place_request *q,
                      const struct uuid *alloc_id, struct placement *out);
/* Does the same for one slot that is known to be feasible. */
int preemption_offer(struct preemption *p, const struct uuid *alloc_id, uint32_t slot,
                     struct placement *out);

/* The victim of a later placement may leave so much room that an earlier victim can stay. This
 * changes such allocations of p->placed and their claims, so it must be the run's last step. */
int preemption_spare_victims(struct preemption *p);
