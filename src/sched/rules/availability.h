// SPDX-License-Identifier: Apache-2.0
/* Limits how many allocations of a task group a rolling update or a drain may stop at once
 * (max_parallel), as described in docs/updates.md. The scheduler and the drain controller count a
 * group's allocations with availability_add(), then call availability_take() for each one that they
 * want to replace. All functions are pure.
 *
 * A verdict is a client's report that an allocation is healthy or unhealthy. A candidate is an
 * allocation that the caller wants to replace. */
#pragma once
#include "model/alloc.h"

/* Ranks how well an allocation serves traffic. Allocations with lower values are stopped first. */
enum standing {
    STANDING_UNHEALTHY, /* Unhealthy, terminal, or on an unresponsive node. */
    STANDING_STARTING,  /* Its tasks are not running yet, or are waiting for a restart. */
    STANDING_UNPROVEN,  /* Running and possibly serving, but not yet found healthy. */
    STANDING_RELAPSED,  /* It would serve but for a fault, which may end at any moment. */
    STANDING_SERVING,
};

/* Returns whether a main task waits for its start or restart. The allocation's status does not
 * tell, because it stays `running` as long as any task runs, such as a sidecar. */
bool group_awaits_main_task(const struct task_group *g, const struct omap *task_states);
/* Returns whether an allocation that was found healthy is restarting a main task, fails a check or
 * has an unhealthy device. */
bool alloc_has_relapsed(const struct allocation *x);
/* Returns whether an unhealthy allocation waits for the start or the restart of a main task. It may
 * do so for ever without failing, for example if a template reads a variable that is missing. */
bool alloc_is_stuck(const struct allocation *x);
/* Returns the allocation's standing. `node` is its node, or NULL if that no longer exists. An
 * unpromoted canary of a service job is at most STANDING_UNPROVEN. */
enum standing alloc_standing(const struct allocation *x, const struct node *node);
/* Returns whether the allocation is a canary that would serve if it were promoted now. */
bool alloc_is_ready_canary(const struct allocation *x, const struct node *node);

/* The counts for one task group. The caller sets `count` to the desired number of allocations. Any
 * shortfall counts as down, whichever version or deployment it belongs to. */
struct availability {
    int64_t count;
    int64_t serving;
    int64_t idle;     /* Relapsed allocations, and candidates that are not serving. */
    int64_t starting; /* Allocations that have no verdict yet and are not candidates. */
};

/* Counts an allocation that is meant to be running. */
void availability_add(struct availability *v, enum standing s, bool is_candidate);
/* Returns whether a candidate with standing `s` may be replaced now, and if so counts it as
 * replaced. Call it for the candidates with the lowest standing first. */
bool availability_take(struct availability *v, enum standing s, int64_t max_parallel);
