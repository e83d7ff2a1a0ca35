// SPDX-License-Identifier: Apache-2.0
#include "client/check/lookup_quota.h"

#include "base/macros.h"

#define RELEASE_INTERVAL (250 * NSEC_MSEC)

bool lookup_quota_acquire(struct lookup_quota *q, nsec_t now)
{
    const nsec_t abandoned =
        (MAX(q->abandoned_until - now, (nsec_t)0) + RELEASE_INTERVAL - 1) / RELEASE_INTERVAL;
    if (q->running + abandoned >= LOOKUP_QUOTA_MAX)
        return false;
    q->running++;
    return true;
}

void lookup_quota_release(struct lookup_quota *q, bool is_abandoned, nsec_t now)
{
    q->running--;
    if (is_abandoned)
        q->abandoned_until = MAX(q->abandoned_until, now) + RELEASE_INTERVAL;
}
