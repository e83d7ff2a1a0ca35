// SPDX-License-Identifier: Apache-2.0
#include "template/zone.h"

#include <errno.h>
#include <time.h>

#include "base/base64.h"
#include "calendar/tz.h"
#include "template/function.h"
#include "template/run.h"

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

/* The renderer of a job's templates cannot open files, so it gets the zone's file as a response. */
static int load_zone(const struct call *c, const char *name, const struct tz **ret)
{
    const struct str word = str_of(name);
    struct val response;
    struct str file;
    if (!c->run->inputs)
        return tz_load(c->arena, name, ret);
    int r = call_lookup(c, "timezone", &word, 1, &response);
    if (r < 0 || response.type != VAL_STR)
        return r < 0 ? r : -ENOENT;
    r = base64_decode(c->arena, response.s, &file);
    return r < 0 ? r : tz_parse(c->arena, file, ret);
}

int zone_at(const struct call *c, const char *zone, struct any_time *t)
{
    struct arena *a = c->arena;
    const struct tz *z;
    if (streq(zone, "Local"))
        return apply_local_zone(a, t);
    int r = load_zone(c, zone, &z);
    if (r < 0)
        return r;
    struct tz_span s = tz_at(z, t->s);
    t->offset = s.offset;
    t->zone = arena_str(a, s.name);
    return t->zone ? 0 : -ENOMEM;
}
