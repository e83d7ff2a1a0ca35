// SPDX-License-Identifier: Apache-2.0
/* Two hashes of a simulated run, by which runs are compared.
 *
 * The history is what the system did, and when. The same seeds give the same history in every
 * build. The schedule is what was done to the system: the users' actions and the injected faults,
 * with their times and targets. It must not depend on how the system responds. */
#pragma once
#include <stddef.h>
#include <stdint.h>

struct digest {
    uint64_t history, schedule;
};

void digest_history(uint64_t time, const void *bytes, size_t length);
void digest_schedule(uint64_t time, const char *decision, uint64_t choice);

/* Returns the hashes of all that was recorded since the last call, and starts again. */
struct digest digest_take(void);
