// SPDX-License-Identifier: Apache-2.0
/* Says how an allocation has ended, and why the servers have stopped it. Clients report the end of
 * each task, and a plan stores the reason of each stop. Nomad's agents, earlier releases and log
 * formats before INSTANCE_FORMAT have neither, so this module, and no other, guesses both from
 * their texts and events. The functions are pure. */
#pragma once
#include "model/alloc.h"

#define ALLOC_TIMED_OUT "allocation exceeded max_run_duration" /* It is a client_description. */

/* Returns the desired_description for a reason, which is Nomad's. A preemption's has an ID too. */
const char *stop_reason_text(enum stop_reason reason);
/* Returns `stored`, or else the reason that has this description. */
enum stop_reason stop_reason_or_guess(int64_t stored, const char *description);
static inline enum stop_reason alloc_stop_reason(const struct allocation *x)
{
    if (x->desired_status != ALLOC_STOP)
        return x->desired_status == ALLOC_EVICT ? STOP_PREEMPTED : STOP_NONE;
    return stop_reason_or_guess(x->stop_reason, x->desired_description);
}

/* Returns END_NONE until the allocation's client has reported its end. Work has finished if its
 * leader has, or else all tasks that are neither sidecars nor poststop tasks. */
enum work_end alloc_end(const struct allocation *x);

/* Returns whether its work has failed, and its replacement need not wait for the poststop tasks
 * that still run. Those may use a volume or a sticky disk, so a group with either does wait. */
bool alloc_only_cleans_up(const struct allocation *x);

/* Returns whether the events show that a main or poststart task was told to end. Only the rules of
 * earlier log formats may use this instead of alloc_end(). */
bool alloc_has_kill_event(const struct allocation *x);
