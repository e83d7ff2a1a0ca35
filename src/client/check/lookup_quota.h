// SPDX-License-Identifier: Apache-2.0
/* Limits how many host names the health checks of one namespace resolve at a time, because each
 * lookup takes a thread. When a check times out, its lookup is "abandoned": the thread runs on
 * until the resolver gives up. Nothing reports when that happens, so abandoned lookups are assumed
 * to end at a fixed rate.
 *
 * Each probe thread (probe_thread.h) owns one quota, which starts zeroed. The functions do no I/O,
 * and times are monotonic. */
#pragma once
#include <stdbool.h>

#include "base/clock.h"

#define LOOKUP_QUOTA_MAX 256

struct lookup_quota {
    unsigned running;
    nsec_t abandoned_until; /* The time by which all abandoned lookups have stopped counting. */
};

/* Counts a new lookup. Returns false if the limit has been reached. */
bool lookup_quota_acquire(struct lookup_quota *q, nsec_t now);
/* Ends a lookup. Pass `is_abandoned` if its thread may still be running. */
void lookup_quota_release(struct lookup_quota *q, bool is_abandoned, nsec_t now);
