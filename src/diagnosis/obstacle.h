// SPDX-License-Identifier: Apache-2.0
/* Finds what keeps a task group off one node. It applies the scheduler's rules
 * (sched/rules/feasible.h) to the snapshot and asks a probe (sched/place/probe.h) what is used up,
 * because an evaluation records only counts, and nothing about nodes that are not ready. Call
 * fit_init(), then fit_obstacle() for each node. Once the diagnoser's budget is used up, the
 * results are wrong and must be discarded. */
#pragma once
#include "diagnosis/cause.h"
#include "sched/place/probe.h"
#include "sched/rules/csi_fit.h"
#include "sched/rules/feasible.h"

/* A node is checked in this order, so one with a later obstacle is closer to running the group. */
enum obstacle_kind {
    OBSTACLE_POOL,
    OBSTACLE_DATACENTER,
    OBSTACLE_CONSTRAINT,
    OBSTACLE_NO_VOLUME,
    OBSTACLE_DRIVER,
    OBSTACLE_NO_DEVICE,
    OBSTACLE_NETWORK,
    OBSTACLE_DISTINCT,
    OBSTACLE_CSI,
    OBSTACLE_VOLUME,
    OBSTACLE_PORT,
    OBSTACLE_DEVICE,
    OBSTACLE_RESOURCE,
    OBSTACLE_NOT_READY,
    OBSTACLE_NONE,
};

/* A node, with what is expensive to find out again for each group. */
struct candidate {
    struct probe_query sums;
    /* Groups with this feasible_signature() pass the checks of the node's class. */
    uint64_t signature[2];
};
struct candidate candidate_of(const struct diagnoser *d, const struct node *n);
/* Returns one for each of all_nodes(), or NULL if memory is short. */
struct candidate *all_candidates(struct diagnoser *d);

/* With OBSTACLE_NO_DEVICE, `passed` says how close the node's devices come. */
enum { DEVICE_IS_ABSENT, DEVICE_IS_REFUSED, DEVICE_IS_SCARCE };

struct obstacle {
    enum obstacle_kind kind;
    const struct node *node;
    const char *name;   /* It names the constraint, volume, driver, device, property or resource. */
    const char *detail; /* It is the volume's refusal or the resource's unit, or NULL. */
    const struct compiled *constraint;
    /* obstacle_find_holder() sets at most one of these. It has what is missing. */
    const struct allocation *holder;
    const struct reservation *reservation;
    bool keeps_all;                          /* It is copied from the fit. */
    int64_t needed, available;               /* These are amounts of a resource. */
    int64_t port;                            /* It is 0 if dynamic ports are missing. */
    const struct device_group *refused;      /* It fails the constraint. */
    const struct device_instance *unhealthy; /* It would be suitable. It may be NULL. */
    size_t passed; /* The node has passed this many checks of the same kind. */
};

struct fit {
    struct diagnoser *d;
    struct feasible *f;
    struct objs allocs; /* These are the job's allocations. */
    struct map by_node; /* It has one of the group's allocations for each node that ever had one. */
    struct probe **probes; /* It has one for each value of `keeps_all`, once that is needed. */
    struct csi_demand csi;
    const struct map *freed; /* The allocations and reservations with these IDs do not count. */
    int64_t cores;
    uint64_t signature[2];
    /* These are the checks that apply, and those that a known signature leaves, as bits by kind. */
    unsigned checks, node_checks;
    const char *alloc_name; /* This is the allocation that is to be placed. */
    bool replaces;          /* It may take the place of an outdated allocation. */
    bool skips_assignment;  /* See struct probe_query. */
    bool keeps_all; /* It takes the place of no allocation, not even of one that migrates. */
};

/* Returns false if the group cannot be examined. The fit must be cleared in either case. */
bool fit_init(struct fit *fit, struct diagnoser *d, const struct job *j, const struct task_group *g,
              struct objs job_allocs, bool replaces);
void fit_clear(struct fit *fit);
#define cleanup_fit __attribute__((cleanup(fit_clear)))
/* A fit is used either with items of all_candidates() or with a single node. */
struct obstacle fit_obstacle(const struct fit *fit, struct candidate *c);
/* Completes an obstacle from OBSTACLE_VOLUME to OBSTACLE_RESOURCE. This costs several checks. */
void obstacle_find_holder(const struct fit *fit, struct obstacle *o);
/* Returns whether the obstacle will pass when recent work of the same batch job ends. */
bool fit_awaits_turn(const struct fit *fit, const struct obstacle *o);

/* --- obstacle_text.c --- */

/* Describes an obstacle that `count` of `total` nodes have. `total` is 0 if only the obstacle's own
 * node is of interest. */
struct cause *obstacle_cause(const struct fit *fit, const struct obstacle *found, int64_t count,
                             int64_t total);
/* Describes a failed placement by the scheduler's counts alone. */
struct cause *metric_cause(struct diagnoser *d, const struct job *j, const struct alloc_metric *m);
