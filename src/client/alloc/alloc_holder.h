// SPDX-License-Identifier: Apache-2.0
/* Manages the "holder" of an allocation's network, which Nomad calls the pause container. A
 * container cannot join a network namespace by its path, only that of another container. The holder
 * is this other container, and runs as an extra unit in the allocation.
 *
 * The namespace outlives a holder that dies, and a new holder enters it without disturbing other
 * tasks. If it cannot enter, the network is set up again in the new holder's namespace and all
 * tasks restart. hook_alloc_network calls these functions on the event loop. */
#pragma once
#include "client/alloc/alloc_runner.h"

#define HOLDER_UNIT "network:" /* Takes the place of the task name in the holder's unit name. */

/* A positive `process` is the PID of the holder, in whose namespace the caller must now set up the
 * network. 0 means that the holder has entered the existing namespace. A negative value is an
 * errno. */
typedef void (*alloc_holder_cb)(struct alloc_runner *ar, int process, const struct err *err);

/* Starts the holder, and retries temporary failures. Returns 0 if no task needs a holder, a
 * negative errno, or HOOK_WAITS, after which `cb` is called. */
int alloc_holder_start(struct alloc_runner *ar, alloc_holder_cb cb);
/* Call this with the result `r` of setting up the network in the holder's namespace. Returns true
 * if the start is retried, in which case the callback of alloc_holder_start() runs again. */
bool alloc_holder_finish(struct alloc_runner *ar, int r, const struct err *err);
/* Cuts a start in progress short, because the allocation is stopping. */
void alloc_holder_interrupt(struct alloc_runner *ar);
/* Frees the holder's state and leaves its unit running. */
void alloc_holder_release(struct alloc_runner *ar);
/* Frees the state and removes the unit. Stopping the slice alone would leave a failed unit
 * behind. */
void alloc_holder_remove(struct alloc_runner *ar);

/* Takes over a running holder after an agent restart. `items` lists the existing units. */
void alloc_holder_adopt(struct alloc_runner *ar, const struct unit_item *items, size_t n);
/* Returns whether the holder has ended and can be started again now. If so, it reports the outage.
 */
bool alloc_holder_needs_replacement(struct alloc_runner *ar);

/* A task hook that waits until the task can join the network. */
extern const struct hook hook_holder;
