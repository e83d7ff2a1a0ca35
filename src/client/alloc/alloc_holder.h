// SPDX-License-Identifier: Apache-2.0
/* Containers cannot join a network namespace by its path, so a unit beside them holds it. The
 * namespace outlives that holder, and a new holder enters it, so other tasks notice nothing. If it
 * cannot, the network moves into the new holder's namespace and all tasks restart. */
#pragma once
#include "client/alloc/alloc_runner.h"

#define HOLDER_UNIT "network:" /* It stands before the nonce, where units of tasks have a name. */

/* `process` has the namespace into which the network has to be put. It is 0 if the holder has
 * entered the allocation's, and otherwise a negative errno. */
typedef void (*alloc_held_cb)(struct alloc_runner *ar, int process, const struct err *err);

/* These four serve step_alloc_network. The start returns 0 if no task needs a holder, an error, or
 * STEP_WAITS, after which it calls back. It repeats attempts that may succeed later. */
int alloc_holder_start(struct alloc_runner *ar, alloc_held_cb cb);
/* Reports whether the network has been put there. Returns true if it tries again, and so will call
 * back again. */
bool alloc_holder_finish(struct alloc_runner *ar, int r, const struct err *err);
void alloc_holder_hurry(struct alloc_runner *ar);
void alloc_holder_forget(struct alloc_runner *ar);
/* Also removes the unit. The end of the slice would leave one that has failed. */
void alloc_holder_remove(struct alloc_runner *ar);

/* A new agent takes over the holder among these units. */
void alloc_holder_adopt(struct alloc_runner *ar, const struct unit_item *items, size_t n);
/* Returns whether the holder has ended and can be started again now. If so, it reports the outage.
 */
bool alloc_holder_needs_replacement(struct alloc_runner *ar);

/* This hook of a task waits until the task can join the network. */
extern const struct step step_holder;
