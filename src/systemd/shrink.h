// SPDX-License-Identifier: Apache-2.0
/* Lowers the memory limit of a cgroup without an OOM kill. The kernel kills a cgroup that it cannot
 * reclaim down to a new memory.max, so the agent first calls shrink_decide(). Reclaiming blocks the
 * process that requests it, and the agent may not write to cgroups. It therefore runs in a one-shot
 * unit, as `nomad memory-shrink`, and not in the agent or in PID 1. */
#pragma once
#include "systemd/cgstat.h"

enum shrink_verdict {
    SHRINK_FITS,    /* The limit can be set at once. */
    SHRINK_RECLAIM, /* The page cache has to be reclaimed first. */
    SHRINK_REFUSED,
};

/* Decides how the cgroup can get a limit of so many bytes. A lower limit must leave some headroom.
 * The function is pure, and gives the reason for a refusal in `err`. */
enum shrink_verdict shrink_decide(const struct cgstat_sample *s, uint64_t limit, struct err *err);

/* The main function of `nomad memory-shrink`. It reads "<bytes> <cgroup path>" from stdin, and
 * reports as client/env/oneshot.h describes. EBUSY means that the memory could not be reclaimed. */
int shrink_main(void);
