// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/digest.h"

#include <string.h>

#include "base/hash.h"

static struct digest current;

void digest_history(uint64_t time, const void *bytes, size_t length)
{
    const uint64_t record[] = {current.history, time, hash_bytes(bytes, length, 0)};
    current.history = hash_bytes(record, sizeof(record), 0);
}

void digest_schedule(uint64_t time, const char *decision, uint64_t choice)
{
    const uint64_t record[] = {current.schedule, time, hash_bytes(decision, strlen(decision), 0),
                               choice};
    current.schedule = hash_bytes(record, sizeof(record), 0);
}

struct digest digest_take(void)
{
    struct digest taken = current;
    current = (struct digest){0};
    return taken;
}
