// SPDX-License-Identifier: Apache-2.0
#include "sched/ports.h"

#include "base/str.h"

static bool parse_range(struct str s, int64_t *lo, int64_t *hi)
{
    const char *dash = s.n ? memchr(s.p, '-', s.n) : NULL;
    if (!dash)
        return parse_i64(s, lo) == 0 && (*hi = *lo, true);
    size_t left = (size_t)(dash - s.p);
    return parse_i64(str_n(s.p, left), lo) == 0 &&
           parse_i64(str_n(dash + 1, s.n - left - 1), hi) == 0;
}

int port_ranges(const char *text, int (*cb)(void *ctx, int64_t port), void *ctx)
{
    const char *at = nonull(text);
    while (*at) {
        size_t n = strcspn(at, ", ");
        struct str s = str_n(at, n);
        int64_t lo, hi;
        at += n + strspn(at + n, ", ");
        if (!parse_range(s, &lo, &hi) || lo < 0 || hi > 65535)
            continue;
        for (; lo <= hi; lo++) {
            int e = cb(ctx, lo);
            if (e < 0)
                return e;
        }
    }
    return 0;
}
