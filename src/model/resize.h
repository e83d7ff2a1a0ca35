// SPDX-License-Identifier: Apache-2.0
/* Defines the resize of an allocation: an in-place update that changes `cpu`, `memory` or
 * `memory_max`. The scheduler and the state machine both compute the new resources here. Each
 * changed task gets a resize_index, which its client repeats in the task's state once the new
 * limits are in force. Until then, a task that shrinks holds its earlier memory. All functions are
 * pure. */
#pragma once
#include "model/alloc.h"

enum { RESIZE_FORMAT = 8 }; /* The log format that introduced resizes. */

#define RESIZE_REPLACE "replace"
#define RESIZE_IN_PLACE "in-place"
/* This node attribute lists the drivers whose tasks the client can resize, separated by commas. */
#define RESIZE_DRIVERS_ATTRIBUTE "nomad.resize.drivers"

/* The state of an allocation is the highest of its tasks. */
enum resize_state { RESIZE_DONE, RESIZE_PENDING, RESIZE_FAILED };
extern const struct enum_def resize_state_texts;

/* Returns whether `cpu`, `memory` or `memory_max` differ. It is false if `old` is NULL. */
bool task_size_differs(const struct task *old, const struct task *fresh);
/* Returns whether a task of version `j` may get its size without a restart. */
bool task_resizes_in_place(const struct job *j, const struct task *t);
/* Returns whether every size that `fresh` has changed since `old` is changed in place, and there is
 * at least one. */
bool job_is_resized_in_place(const struct job *old, const struct job *fresh);

/* Returns whether batch work has completed, and only `job resize` has changed the job since. Only
 * the rules of log formats before INSTANCE_FORMAT use it. */
static inline bool is_done_before_resize(const struct job *j, const struct allocation *x)
{
    return j->resized_from_index && x->job && x->job->job_modify_index >= j->resized_from_index &&
           x->client_status == ALLOC_COMPLETE && x->desired_status == ALLOC_RUN;
}

/* Gives `r` the sizes that differ between two versions of its group, and marks those tasks with
 * `index`. Either group may be NULL. Returns whether anything has changed. */
bool resources_resize(struct allocated_resources *r, const struct task_group *old,
                      const struct task_group *fresh, uint64_t index);
/* Updates the memory that the result of a planned resize holds, because `current` may have released
 * some since. Returns the growth from `current`. */
struct capacity resources_rebase_resize(struct allocated_resources *planned,
                                        const struct allocated_resources *current);
bool resources_hold_memory(const struct allocated_resources *r);
/* Returns how much more CPU and memory `to` needs than `from`. No member is negative. */
struct capacity resources_growth(const struct allocated_resources *from,
                                 const struct allocated_resources *to);
/* An overcommitted node still allows a resize that needs nothing more. */
static inline bool growth_fits(struct capacity growth, struct capacity left)
{
    return growth.cpu <= MAX(left.cpu, (int64_t)0) &&
           growth.memory_mb <= MAX(left.memory_mb, (int64_t)0);
}
/* Returns the larger of the requested and the held values. */
struct allocated_memory memory_with_held(const struct allocated_memory *m);
/* Releases the held memory of tasks that have confirmed their resize. Returns whether there was
 * any. */
bool alloc_release_held_memory(struct allocation *a);

/* Either argument may be NULL. */
enum resize_state task_resize_state(const struct allocated_task *t, const struct task_state *s);
enum resize_state alloc_resize_state(const struct allocation *a);
