// SPDX-License-Identifier: Apache-2.0
/* Chooses the exact best node for each request over all feasible nodes, and claims it in the
 * ledger. Deterministic: same ledger history, same input, same answer. One thread, that of the
 * ledger. */
#pragma once
#include "base/budget.h"
#include "base/hash.h"
#include "sched/place/ledger.h"
#include "sched/sched.h"

struct placer;

/* Borrows the ledger. NULL when memory is short. */
struct placer *placer_new(struct ledger *l);
struct placer *placer_free(struct placer *p);

struct place_input {
    const struct evaluation *eval;
    struct job *job;
    struct uuid deployment_id;            /* of what joins it */
    const struct place_request *requests; /* reconcile_result.place */
    size_t n_requests, first; /* start at `first`; at most SCHED_PIECE_MAX are placed a call */
    /* reconcile_result.stop: no members of the job any more. Claimed with first == 0. */
    const struct stop_request *stops;
    size_t n_stops;
    struct objs resizes; /* The growth of each resize_request is claimed with the first piece. */
    /* place_result.failed of the piece before this one, else empty. */
    struct omap failed;
    nsec_t now;
    uint64_t seed[2]; /* ids of the new allocations; a fresh one for each call */
    bool dry_run;     /* `job plan`: one call places all requests and then undoes its claims. */
    bool empty_first; /* the scheduler algorithm "spread" */
    bool may_preempt; /* It has an effect only with ledger_track_residents(). */
    /* The placer sets this while a request names a CSI plugin's node, which may be ineligible. */
    bool is_pinned_plugin;
    struct budget_cancel cancel; /* It may be empty. */
    bool has_move_format;        /* A reservation for volumes can then use an ineligible node. */

    /* The rest is for sched/place/room.h. The arrays have an item per slot, and may be NULL. */
    bool is_query;
    const uint8_t *usable; /* These nodes may be used, instead of those that are ready. */
    uint8_t *fitting;      /* The placer marks each node on which a request would fit. */
    struct objs arriving;  /* These volumes count as being on every node. */
    const struct task_group *arriving_plugin; /* Its CSI node plugins do too. It may be NULL. */
};

struct place_result {
    struct objs allocs; /* struct allocation, complete but for indexes; previous_allocation set */
    /* Each is a stop_request for an allocation that a placement replaces or displaces. */
    struct objs stops;
    struct objs displaced; /* These allocations have made way for another group. */
    size_t next;           /* first request not looked at; n_requests when done */
    /* By group: requests that would add to a node which the group may not use after all, as its
     * distinct place or its volume is taken. Nothing waits for them. */
    struct imap declined;
    /* Of all pieces so far: */
    struct omap failed; /* alloc_metric by group: evaluation.failed_tg_allocs */
    struct imap queued; /* requests that failed, by group: evaluation.queued_allocations */
    struct imap class_eligibility; /* of the failed groups; empty when escaped */
    bool escaped;
    /* Any room would serve the requests that are left, so a blocked evaluation waits for it. A
     * system job that no node allows waits for nodes, which create evaluations themselves. */
    bool waits_for_room;
    const char *quota_reached; /* the quota that some of them wait for; NULL: none does */
    /* A request has failed while placements that it might preempt were not applied yet. */
    bool has_missed_victims;
    /* So many placements stay with their disks and count on the stops of other allocations. The
     * plan check refuses such a placement if it has refused one of those stops. */
    size_t n_counting_on_stops;
    bool is_late; /* a node that was to replace what runs there may not be used any more: whether
                     that goes on is to be decided anew */
};

/* 0 also when nothing could be placed. -ENOMEM; -E2BIG with text beyond sched_budget(). On error
 * nothing stays claimed. The result lives in `a` and borrows from the input. */
int placer_place(struct placer *p, struct arena *a, const struct place_input *in, struct err *err,
                 struct place_result **ret);

struct ledger *placer_ledger(const struct placer *p);
uint64_t placer_last_steps(const struct placer *p); /* It is the work of the last call. */
/* The placer lists the claims of queries. The second function releases those that were made since
 * the mark, except for the IDs in `kept`, which may be NULL. It returns how many it has found. */
size_t placer_mark_queries(const struct placer *p);
size_t placer_undo_queries(struct placer *p, size_t mark, const struct map *kept);

#define EVAL_BLOCKED_DESC "created to place remaining allocations"
/* The blocked evaluation of `eval`'s failed placements: status blocked, trigger queued-allocs,
 * class eligibility. NULL when memory is short. */
struct evaluation *sched_blocked_eval(struct arena *a, const struct evaluation *eval,
                                      const struct uuid *id, const struct place_result *r);
