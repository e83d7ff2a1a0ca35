// SPDX-License-Identifier: Apache-2.0
/* Fuzzes cron expressions, time zone files and TZ rules. The next event must lie in the future. */
#include <assert.h>

#include "calendar/cron.h"
#include "calendar/tz_rule.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    cleanup_arena struct arena *a = arena_new(0);
    const struct str in = str_n((const char *)data, size);
    const char *text = arena_str(a, in);
    const int64_t now = 1700000000;
    struct timetable t;
    struct tz_rule rule;
    const struct tz *z;
    int64_t next = INT64_MAX;
    if (timetable_load(a, &text, 1, "UTC", &t, NULL) == 0)
        next = timetable_next(&t, now);
    else if (tz_rule_parse(in, &rule))
        next = tz_rule_at(&rule, now).until;
    else if (tz_parse(a, in, &z) == 0)
        next = tz_at(z, now).until;
    assert(next > now);
    return 0;
}
