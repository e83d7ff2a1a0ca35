// SPDX-License-Identifier: Apache-2.0
#include "template/zone.h"

#include <errno.h>
#include <time.h>

#include "calendar/tz.h"

static int apply_local_zone(struct arena *a, struct any_time *t)
{
    const time_t s = (time_t)t->s;
    struct tm tm;
    tzset();
    if (!localtime_r(&s, &tm))
        return -EOVERFLOW;
    t->offset = (int32_t)tm.tm_gmtoff;
    t->zone = arena_strdup(a, tm.tm_zone);
    return t->zone ? 0 : -ENOMEM;
}

const char *zone_local(void)
{
    const time_t s = time(NULL);
    struct tm tm;
    tzset();
    return localtime_r(&s, &tm) && (tm.tm_gmtoff || !streq(tm.tm_zone, "UTC")) ? "Local" : "UTC";
}

int zone_at(struct arena *a, const struct tz *z, struct any_time *t)
{
    if (!z)
        return apply_local_zone(a, t);
    struct tz_span s = tz_at(z, t->s);
    t->offset = s.offset;
    t->zone = arena_str(a, s.name);
    return t->zone ? 0 : -ENOMEM;
}
