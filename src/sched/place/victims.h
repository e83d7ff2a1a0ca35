// SPDX-License-Identifier: Apache-2.0
/* Finds the allocations of one node that must end to make room for a task group. It counts
 * candidates as ended, from the cheapest up, until the group fits, and then spares each one that is
 * not needed after all. The highest priority among the victims is therefore as low as possible, and
 * no victim could stay. Allocations that are leaving anyway come first and are not victims. */
#pragma once
#include "sched/place/run.h"

/* Less is better, and each member matters only if the earlier ones are equal. */
struct victim_cost {
    int64_t priority; /* It is the highest one, or 0 if there is no victim. */
    int32_t excess;   /* This many victims are beyond the migrate limits of their groups. */
    int32_t count;
    int32_t harm;  /* This counts the last instances of services, and victims with local data. */
    int32_t waste; /* It is the binary logarithm of the victims' size over the needed one. */
};

struct victim_candidate {
    struct resident *resident;
    bool is_irrelevant; /* It has no item of the kind that is missing. */
    bool is_excess;
    uint8_t harm;
    float size; /* It is relative to what is needed. */
    float misfit;
};

struct victim_search {
    struct run *run;
    const struct map *allowed; /* Unless it is NULL, only these IDs may become victims. */
    VEC(struct victim_candidate) chosen;
    struct victim_cost cost;
};

/* Returns 1 if the group fits, 0 if it cannot, or -ENOMEM. With 1, the ledger counts the chosen
 * residents as ended until victims_restore() is called. */
int victims_release(struct victim_search *s, uint32_t slot);
void victims_restore(const struct victim_search *s);
