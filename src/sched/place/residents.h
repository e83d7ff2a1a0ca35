// SPDX-License-Identifier: Apache-2.0
/* The ledger has only sums for each node. While preemption is enabled, it also keeps a resident for
 * each allocation that holds resources, which says what its end would free and what that would
 * cost. ledger.c maintains them, and preempt.c reads them on the same thread.
 *
 * An allocation is "promised" once a later one has been placed to wait for its resources. The
 * ledger always tracks that, because those resources must not be given away twice. */
#pragma once
#include "base/hash.h"
#include "sched/place/countable.h"

/* The residents of one task group share this. */
struct resident_group {
    int64_t residents, serving;
    int64_t chosen; /* A search counts its victims here, and resets the count to 0. */
    char key[];
};

struct resident {
    struct uuid id;
    const struct members *job; /* It identifies the job, and may be stale with is_stopping. */
    struct resident_group *group;
    struct capacity use;
    uint64_t create_index;
    int64_t priority;
    /* The group's migrate block wants this many to keep serving. Without one it is -1. */
    int64_t min_serving;
    uint32_t slot, position;
    bool is_stopping, has_claimed_stop;
    bool is_leaving; /* It is stopping, or the placer has decided that it will. */
    bool is_serving, has_local_data;
    size_t n_items;
    struct held_item items[];
};

struct slot_residents {
    VEC(struct resident *) all;
    int64_t n_leaving;
    int64_t lowest_priority; /* It covers those that are not leaving. 0 means that it is unknown. */
};

struct residents {
    bool are_tracked;
    VEC(struct slot_residents) slots;
    struct map by_id, groups;
    struct map promised; /* It counts the waiting allocations for each promised ID. */
};

/* Call this only while residents are tracked. */
int residents_add(struct residents *all, uint32_t slot, const struct allocation *x,
                  const struct members *job, const held_items *items);
/* These two ignore an ID that has no resident. */
void residents_remove(struct residents *all, const struct uuid *id);
void residents_set_stop_claimed(struct residents *all, const struct uuid *id, bool is_claimed);
void residents_untrack(struct residents *all);

/* Counts an allocation that waits for these (1), or that does so no longer (-1). It preempts the
 * first `n_victims` of them. */
int residents_count_promises(struct residents *all, struct uuids ids, size_t n_victims, int sign);
bool residents_is_promised(const struct residents *all, const struct uuid *id);

/* Returns NULL if the slot has no residents. Otherwise, lowest_priority is known. */
const struct slot_residents *residents_of_slot(struct residents *all, uint32_t slot);
