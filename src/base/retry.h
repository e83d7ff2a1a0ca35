// SPDX-License-Identifier: Apache-2.0
/* Exponential back-off with jitter, for every operation that is retried after a failure. */
#pragma once
#include "base/clock.h"

/* The delay doubles with each consecutive failure, from `first` up to `max`. */
struct retry_policy {
    nsec_t first, max;
};

/* Counts one more failure in `*failures` and returns the delay before the next attempt. The delay
 * is random within the upper half of the policy's value, so that callers which failed together do
 * not retry together. The caller sets `*failures` to 0 after a success. */
nsec_t retry_delay(const struct retry_policy *policy, unsigned *failures);
/* Returns retry_delay() in milliseconds, for a timer. */
uint64_t retry_delay_ms(const struct retry_policy *policy, unsigned *failures);

/* Returns a random duration from 0 up to, but not including, `limit`, or 0 if that is not
 * positive. */
nsec_t jitter(nsec_t limit);
