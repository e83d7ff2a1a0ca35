// SPDX-License-Identifier: Apache-2.0
/* Suggests the resources of a task from what its allocations have used. docs/resources.md states
 * the rules. The module is pure. */
#pragma once
#include "model/job.h"
#include "model/usage.h"

enum advice_note {
    ADVICE_OOM_KILLED,
    ADVICE_PAGE_CACHE,
    ADVICE_MEMORY_STALLED,
    ADVICE_THROTTLED,
    ADVICE_CPU_STALLED,
    ADVICE_SAMPLED,
    ADVICE_SHORT_RUN,
    ADVICE_NOTES
};

/* Each number is INT_UNSET if it is not known or does not apply to the task. */
struct usage_advice {
    int64_t used_cpu;    /* The highest average of an allocation, in MHz. */
    int64_t used_memory; /* The highest peak without the page cache, in bytes. */
    int64_t cpu, memory_mb, memory_max_mb;
    unsigned notes; /* It has a bit for each enum advice_note. */
};

/* `runs` has one task_usage for each allocation. */
struct usage_advice usage_advise(const struct resources *requested, bool is_service,
                                 const struct objs *runs);
const char *advice_note_text(enum advice_note note);
