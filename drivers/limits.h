// SPDX-License-Identifier: Apache-2.0
/* Resources of the job specification as cgroup limits. Pure. */
#pragma once
#include "model/alloc.h"
#include "systemd/unit_spec.h"

#define WEIGHT_MAX 10000
#define IO_WEIGHT_DEFAULT 100
#define OOM_SCORE_FIRST_VICTIM 1000
#define EMULATOR_MB 128 /* QEMU needs this beside the guest's memory. */
#define FETCHER_MB 256  /* A download may use this beside its task's memory. */

/* Weights count among the children of one cgroup, and end at 10000 (cgroup-v2, "Weights"). `cpu` in
 * MHz is the weight one to one as long as that holds for all of them; beyond, all are halved, so
 * that they keep their proportion. */
unsigned weight_shift(uint64_t most); /* how often, for the largest share */
/* From 1 to 10000; 0: not set. */
uint64_t weight_of(uint64_t share, unsigned shift);

/* memory becomes MemoryMax without swap; with memory_max (-1: none) that is the limit and the
 * reserve is MemoryLow, which holds when memory is short: MemoryHigh would slow the task down while
 * there is plenty. The weight is that of a task that is alone. */
void driver_limits(const struct allocated_task *r, struct unit_limits *ret);
/* The weight of a task beside the others of its allocation. */
uint64_t driver_weight(const struct allocated_resources *all, const struct allocated_task *r);

/* What an allocation is to have beside others, as its tasks ask for it together: a slice that asks
 * for nothing would undo what they ask for. */
struct slice_share {
    uint64_t cpu, io;    /* sums of weights before they are halved */
    uint64_t memory_low; /* bytes */
    uint64_t memory_max; /* In bytes, or 0 if a task has no limit. */
    bool io_asked;       /* a task has an io_weight of its own */
    bool may_swap;       /* A task has a limit of its own for swap space. */
    bool is_resized;     /* The slice may still have limits that the tasks no longer request. */
};
void driver_slice_share(const struct allocated_resources *r, const struct task_group *g,
                        struct slice_share *ret);
