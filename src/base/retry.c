// SPDX-License-Identifier: Apache-2.0
#include "base/retry.h"

#include <limits.h>

#include "base/uuid.h"

nsec_t jitter(nsec_t limit)
{
    struct uuid random;
    uint64_t number;
    if (limit <= 0)
        return 0;
    uuid_random(&random);
    memcpy(&number, random.b, sizeof(number));
    return (nsec_t)(number % (uint64_t)limit);
}

nsec_t retry_delay(const struct retry_policy *policy, unsigned *failures)
{
    nsec_t delay = MIN(policy->first, policy->max);
    for (unsigned i = 0; i < *failures && delay > 0 && delay < policy->max; i++)
        delay = delay > policy->max / 2 ? policy->max : 2 * delay;
    *failures += *failures < UINT_MAX;
    return delay - jitter(delay / 2);
}

uint64_t retry_delay_ms(const struct retry_policy *policy, unsigned *failures)
{
    return (uint64_t)(retry_delay(policy, failures) / NSEC_MSEC);
}
