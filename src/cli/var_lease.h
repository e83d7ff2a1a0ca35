// SPDX-License-Identifier: Apache-2.0
/* Computes when the holder of a variable's lock must renew it, and when its command must end. The
 * servers pass a lock on no earlier than its TTL plus its delay after they have received the last
 * acquisition or renewal. The holder therefore counts from the time at which it sent that request.
 * Only lease_clock() is not pure. */
#pragma once
#include <time.h>

#include "base/clock.h"

/* All times count from the sending of the last successful request. */
struct lease_schedule {
    nsec_t renew;     /* The next renewal is sent. */
    nsec_t terminate; /* The command gets SIGTERM. */
    nsec_t kill;      /* The command gets SIGKILL. */
    nsec_t retry;     /* This is the interval between renewals while none has succeeded. */
};

/* The TTL must be positive. */
struct lease_schedule lease_schedule_of(nsec_t ttl, nsec_t delay);

/* Unlike now_mono(), this clock goes on while the machine is suspended, as the servers' does. */
#define LEASE_CLOCK CLOCK_BOOTTIME
nsec_t lease_clock(void);
