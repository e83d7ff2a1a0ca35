// SPDX-License-Identifier: Apache-2.0
#include "sched/rules/ports.h"

#include "base/str.h"

int port_ranges(const char *text, int (*cb)(void *ctx, int64_t port), void *ctx)
{
    const char *at = nonull(text);
    while (*at) {
        int64_t lo, hi;
        if (!range_next(&at, &lo, &hi) || hi > 65535)
            continue;
        for (; lo <= hi; lo++) {
            int e = cb(ctx, lo);
            if (e < 0)
                return e;
        }
    }
    return 0;
}
