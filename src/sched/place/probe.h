// SPDX-License-Identifier: Apache-2.0
/* A probe finds out whether one allocation fits on a node of a snapshot. It runs the placer's
 * checks of all that placements use up on a private ledger, so any thread of any server may use
 * one. Stored reservations count, and sched/rules/feasible.h is left to the caller. A node's
 * allocations are read only if its sums cannot decide. Once the budget is used up, all results are
 * wrong. */
#pragma once
#include "sched/place/countable.h"
#include "sched/place/volumes.h"
#include "sched/sched.h"
#include "state/moves.h"

struct probe_terms {
    const struct snap *snap;
    struct budget *budget;
    const struct job *job;
    const struct task_group *group;
    const char *name;          /* The reservation for the allocation of this name does not count. */
    const struct map *ignored; /* Nor do those with these IDs. It may be NULL. */
    /* The distinct constraints count these allocations of the job. `nodes` has their nodes and, for
     * a distinct property, all that will be checked. */
    struct objs members, nodes;
};

struct probe_query {
    const struct node *node;
    struct capacity left; /* The node's allocations leave this much, and are so many. */
    int64_t allocs;
    const struct allocation *leaving; /* It is one of them and does not count. It may be NULL. */
    /* If the allocations are read, only those that this accepts count, or none if it is NULL. */
    bool (*stays_cb)(const void *ctx, const struct allocation *x);
    const void *ctx;
    bool reads_allocs;               /* The sums are not used. */
    bool skips_assignment;           /* Dynamic ports are not tried, which is much cheaper. */
    const struct countable *ignored; /* This row is not checked. It may be NULL. */
};
struct probe_query probe_query_of(const struct snap *snap, const struct node *n);

struct probe_verdict {
    enum { PROBE_FITS, PROBE_DISTINCT, PROBE_ROW, PROBE_CAPACITY } kind;
    const struct distinct_property *property; /* It is NULL for distinct_hosts. */
    const struct countable *row;
    const char *text; /* It is the row's reason, and lives as long as the probe. */
    struct capacity needed, lack;
    int64_t free_cores;
    struct volume_conflict volume;
};

/* The probe borrows the arena and what the terms point to. It is NULL if memory or the budget is
 * short. The functions that return an int return -ENOMEM if they fail. */
struct probe *probe_new(struct arena *a, const struct probe_terms *terms);
struct probe *probe_free(struct probe *p);
int probe_check(struct probe *p, const struct probe_query *q, struct probe_verdict *ret);
/* Returns 1 and counts the growth from now on if the node and the quota allow it, or else 0. */
int probe_claim_growth(struct probe *p, const struct node *n, const struct resize_request *q,
                       const struct allocation *resized);
