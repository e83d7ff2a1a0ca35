// SPDX-License-Identifier: Apache-2.0
/* Keeps the latest CPU and memory samples of a task or a host in a ring, so that a chart has data
 * when it opens. A zeroed struct is an empty history, and it owns no memory. The functions read
 * neither files nor clocks. */
#pragma once
#include "base/clock.h"
#include "base/value.h"

enum { USAGE_HISTORY_MAX = 30 };

struct usage_reading {
    nsec_t at;         /* It is on the wall clock. */
    uint64_t cpu_usec; /* It is a counter, summed over all cores. */
    int64_t memory_bytes;
};

struct usage_sample {
    nsec_t at;
    int64_t cpu_mhz, memory_bytes;
};

struct usage_history {
    struct usage_reading previous;
    struct usage_sample samples[USAGE_HISTORY_MAX];
    size_t oldest, n;
};

/* Call this when the CPU counter starts at zero. Earlier samples are kept. */
void usage_history_reset_counter(struct usage_history *h, nsec_t at);
/* Adds a sample with the average CPU use since the previous reading. If that average is unknown,
 * the reading only becomes the base of the next sample. */
void usage_history_add(struct usage_history *h, struct usage_reading now, double core_mhz);
/* Returns the API's list of samples, oldest first, or null if memory is short. */
struct val usage_history_to_val(const struct usage_history *h, struct arena *a);
