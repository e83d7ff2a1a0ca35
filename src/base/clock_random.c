// SPDX-License-Identifier: Apache-2.0
/* The sources of nondeterminism: clocks and random numbers. They are in a file of their own so that
 * a simulation can link replacements. */
#include <errno.h>
#include <sys/random.h>
#include <time.h>

#include "base/clock.h"
#include "base/uuid.h"

static nsec_t read_clock(clockid_t id)
{
    struct timespec ts;
    clock_gettime(id, &ts);
    return ts.tv_sec * NSEC_SEC + ts.tv_nsec;
}

nsec_t now_wall(void)
{
    return read_clock(CLOCK_REALTIME);
}

nsec_t now_mono(void)
{
    return read_clock(CLOCK_MONOTONIC);
}

void uuid_random(struct uuid *ret)
{
    static _Thread_local uint8_t pool[4096];
    static _Thread_local size_t left;
    do {
        if (left < sizeof(*ret)) {
            size_t got = 0;
            while (got < sizeof(pool)) {
                ssize_t n = getrandom(pool + got, sizeof(pool) - got, 0);
                if (n < 0 && errno != EINTR)
                    abort(); /* getrandom(0) cannot fail otherwise on a kernel we support */
                got += n > 0 ? (size_t)n : 0;
            }
            left = sizeof(pool);
        }
        left -= sizeof(*ret);
        memcpy(ret, pool + left, sizeof(*ret));
    } while (uuid_is_zero(ret));
}
