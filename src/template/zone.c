// SPDX-License-Identifier: Apache-2.0
#include "template/zone.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>

static int look(struct arena *a, struct any_time *t)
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

static int find_zone(const char *zone)
{
    char path[PATH_MAX];
    struct stat st;
    if (*zone == '/' || strstr(zone, ".."))
        return -ENOENT;
    snprintf(path, sizeof(path), "/usr/share/zoneinfo/%s", zone);
    return stat(path, &st) < 0 ? -errno : S_ISREG(st.st_mode) ? 0 : -ENOENT;
}

int zone_at(struct arena *a, const char *zone, struct any_time *t)
{
    if (streq(zone, "Local"))
        return look(a, t);
    const char *own = getenv("TZ"), *before = own ? arena_strdup(a, own) : NULL,
               *name = arena_printf(a, ":%s", zone);
    int r = find_zone(zone);
    if (r < 0 || !name || (own && !before) || setenv("TZ", name, 1) < 0)
        return r < 0 ? r : -ENOMEM;
    r = look(a, t);
    (void)(before ? setenv("TZ", before, 1) : unsetenv("TZ"));
    tzset();
    return r;
}
