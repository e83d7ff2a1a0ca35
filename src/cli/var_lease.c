// SPDX-License-Identifier: Apache-2.0
#include "cli/var_lease.h"

#define DURATION_MAX (24 * NSEC_HOUR)

struct lease_schedule lease_schedule_of(nsec_t ttl, nsec_t delay)
{
    ttl = MIN(ttl, DURATION_MAX);
    delay = MIN(MAX(delay, (nsec_t)0), DURATION_MAX);
    const nsec_t step = MIN(ttl / 10, NSEC_SEC);
    /* The margin covers the time that killing takes, and clocks that run at different rates. */
    const nsec_t latest_kill = ttl + delay - step - (ttl + delay) / 1000;
    const nsec_t renew = MAX(MIN(ttl / 10, delay / 3 - step), step);
    /* An outage may begin just before a renewal is due. To outlast one that is almost as long as
     * the TTL, the holder uses the beginning of the delay. */
    const nsec_t terminate = MIN(ttl + renew + step, latest_kill - step / 2);
    return (struct lease_schedule){.renew = renew,
                                   .terminate = terminate,
                                   .kill = MIN(terminate + MAX(delay, step) / 2, latest_kill),
                                   .retry = step / 2};
}

nsec_t lease_clock(void)
{
    struct timespec now;
    clock_gettime(LEASE_CLOCK, &now);
    return now.tv_sec * NSEC_SEC + now.tv_nsec;
}
