// SPDX-License-Identifier: Apache-2.0
/* The safety rule of docs/updates.md: which allocations serve, and how many of them an update or a
 * drain may stop. The scheduler and the drain controller both decide with these functions. Pure. */
#pragma once
#include "model/alloc.h"

/* What an allocation contributes to its service. Lower values are given up first. */
enum standing {
    STANDING_UNHEALTHY, /* It is unhealthy, has ended, or its node does not answer. */
    STANDING_STARTING,  /* Its tasks do not run yet, or wait for a restart. */
    STANDING_UNPROVEN,  /* It runs, but has not been found healthy. It may well serve. */
    STANDING_RELAPSED,  /* See alloc_has_relapsed(). It may serve again at any moment. */
    STANDING_SERVING,
};

/* Returns whether a main task waits for its start or restart. The allocation's status does not
 * tell, because it stays `running` as long as any task runs, such as a sidecar. */
bool group_awaits_main_task(const struct task_group *g, const struct omap *task_states);
/* Returns whether the last verdict on the allocation was "healthy", or it has recovered since. A
 * verdict counts beyond an in-place update, until the next one arrives. */
bool alloc_was_healthy(const struct allocation *x);
/* Returns whether an allocation that was found healthy is restarting a main task or fails a check.
 */
bool alloc_has_relapsed(const struct allocation *x);
/* Returns whether an unhealthy allocation waits for the start or the restart of a main task. It may
 * do so for ever without failing, for example if a template reads a variable that is missing. */
bool alloc_is_stuck(const struct allocation *x);
/* `node` is the allocation's node, or NULL if that is gone. An unpromoted canary of a service is at
 * most STANDING_UNPROVEN. */
enum standing alloc_standing(const struct allocation *x, const struct node *node);
/* Returns whether the allocation is a canary that would serve if it were promoted now. */
bool alloc_is_ready_canary(const struct allocation *x, const struct node *node);

/* The state of one group. Whatever is missing from `count` is down, whichever version or deployment
 * it belongs to. */
struct availability {
    int64_t count;
    int64_t serving;
    int64_t idle; /* These do not serve, and have relapsed or are candidates for being stopped. */
    int64_t starting; /* These are no candidates and have no verdict yet. */
};

/* Counts an allocation that is to run. A candidate is one that the caller wants to replace. */
void availability_add(struct availability *v, enum standing s, bool is_candidate);
/* Returns whether a candidate may be replaced now, and if so counts it as replaced. Callers offer
 * their candidates in the order of their standing. */
bool availability_take(struct availability *v, enum standing s, int64_t max_parallel);
