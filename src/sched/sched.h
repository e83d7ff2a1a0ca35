// SPDX-License-Identifier: Apache-2.0
/* The scheduler: pure functions, no I/O, no clock, no randomness (time and seeds are arguments).
 * An evaluation splits in two. *Reconcile* compares a job with its allocations and says what to
 * stop, update and place; it reads only that job, so any worker on any server may run it.
 * *Place* chooses nodes for the requests; one thread on the leader runs it against the ledger
 * (sched/place/ledger.h, sched/place/placer.h).
 *
 *   worker:  reconcile(arena, &input, &result)
 *   placer:  placer_place(placer, arena, &place_input, &placed), repeated while placed->next < n
 *   worker:  one plan entry a piece: stops first, then placed->allocs; afterwards
 *            sched_blocked_eval() for what failed, and result->followups
 *
 * reconcile/ and place/ have the two steps, and rules/ has what both of them and the diagnosis
 * use. This header has the requests that the first step makes of the second.
 *
 * Rules and texts are those of Nomad's schedulers (1.0.18, 2.0.5). */
#pragma once
#include "base/budget.h"
#include "base/err.h"
#include "model/eval.h"
#include "model/quota.h"
#include "model/launch.h"
#include "model/lists.h"
#include "model/preemption.h"
#include "state/instances.h"

#define SCHED_PIECE_MAX 1000 /* placements of one plan entry, and its stops beside them */
/* The placements of one plan entry take at most half of what the log allows for an entry. */
#define SCHED_PIECE_BYTES (2 << 20)
/* A reason in a metric is cut to this length, because every placement repeats it. */
#define SCHED_REASON_BYTES 512

/* Returns whether the placements of the job, which may be NULL, may preempt others. */
static inline bool job_preempts_in(const struct snap *snap, const struct job *j, uint8_t format)
{
    return j && format >= PREEMPTION_FORMAT &&
           scheduler_preempts_for(state_scheduler_config(snap), j->type);
}

struct stop_request {
    const struct allocation *alloc;
    enum stop_reason reason; /* STOP_LOST also sets the client status to ALLOC_LOST. */
    /* Its volumes are to follow, so it stops only if its move still has a reservation. */
    bool needs_reservation;
};

/* An in-place update that changes the CPU or memory of an allocation. */
struct resize_request {
    const struct allocation *alloc;
    struct capacity growth; /* No member is negative. */
    struct quota_use quota_growth;
    /* If `alloc` holds memory, whose release would change the growth, these are its resources after
     * the resize. Otherwise this is NULL. */
    struct allocated_resources *planned;
};

/* The place of a running allocation of another group, which stops if a request takes it. */
struct vacancy {
    const struct allocation *alloc; /* Its resources include those of `others`. */
    struct objs others;             /* These allocations of the same node stop with it. */
    const struct node *node;
    bool is_spent; /* The placer sets it once the place is taken or has proved useless. */
};

/* The requests of one group share these terms, and the placer updates them. */
struct vacancy_terms {
    enum stop_reason stop_reason;
    int64_t most, taken;
};

/* One allocation to place. With stop_reason, `previous` is stopped in the same plan entry, and
 * only when the placement succeeds; on its own node the room of `previous` counts as free. */
struct place_request {
    const char *name; /* "job.group[3]" */
    struct task_group *group;
    const struct node *node;            /* only there; NULL: on the best one, but of a system or
                                           sysbatch job on none: why does no node fit it? */
    const struct allocation *previous;  /* or NULL */
    enum stop_reason stop_reason;       /* STOP_NONE: nothing to stop with it */
    struct reschedule_tracker *tracker; /* of the new allocation; NULL unless rescheduled */
    struct job *job;    /* the version it is of, whose group `group` is; NULL: the newest */
    bool needs_no_room; /* It only marks place_input.fitting, and uses no reservation. */
    bool canary, joins; /* joins: it belongs to the deployment */
    const struct uuid *disk_node; /* The instance's disk is there. It may be NULL. */
    /* Before any request is placed elsewhere, a copy of each that has a disk tries only the disk's
     * node. The two share `is_placed`, which is NULL if there is no such copy. */
    bool is_disk_trial;
    bool *is_placed;
    const struct node *first_choice; /* It is tried before the best node, and may be NULL. */
    /* These nodes are tried next. Requests share the list, and the placer clears a taken item. */
    struct objs *other_choices;
    /* A request for an earlier version, which is tried if this one fails. It may be NULL. */
    const struct place_request *fallback;
    /* These places are tried before the fallback. Several requests may share the list. */
    struct objs vacancies;
    struct vacancy_terms *terms; /* It is NULL if the group is offered none. */
};
