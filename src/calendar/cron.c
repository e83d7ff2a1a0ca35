// SPDX-License-Identifier: Apache-2.0
#include "calendar/cron.h"

#include "base/date.h"

enum { SUNDAY = 0, MONDAY = 1, FRIDAY = 5, SATURDAY = 6 };

static bool field_matches(const struct cron *c, enum cron_field f, int64_t v)
{
    return c->values[f][v / 64] >> v % 64 & 1;
}

/* Returns the bit set of the days whose nearest working day within the month is `day`. */
static uint64_t days_nearest_to(int day, int weekday, int days)
{
    uint64_t self = UINT64_C(1) << day;
    if (weekday == MONDAY)
        return self | self >> 1 | (day == 3 ? self >> 2 : 0);
    if (weekday == FRIDAY)
        return self | (day < days ? self << 1 : 0) | (day == days - 2 ? self << 2 : 0);
    return weekday == SATURDAY || weekday == SUNDAY ? 0 : self;
}

/* If both day and weekday are restricted, either may match, as in crontab(5). */
static bool day_matches(const struct cron *c, int day, int weekday, int days)
{
    uint64_t near = c->near_days | (uint64_t)c->last_working_day << days;
    unsigned week = 1U << (day + 6) / 7 | (day + 7 > days);
    bool by_day = field_matches(c, CRON_DAY, day) || (c->last_day && day == days) ||
                  near & days_nearest_to(day, weekday, days),
         by_weekday = field_matches(c, CRON_WEEKDAY, weekday) || c->weeks[weekday] & week;
    return c->any[CRON_DAY] ? by_weekday : by_day || (by_weekday && !c->any[CRON_WEEKDAY]);
}

/* Returns the first matching second of a day from `s` on, or at least DAY_SECONDS if there is
 * none. */
static int64_t first_of_day(const struct cron *c, int64_t s)
{
    while (s < DAY_SECONDS) {
        if (!field_matches(c, CRON_HOUR, s / 3600))
            s += 3600 - s % 3600;
        else if (!field_matches(c, CRON_MINUTE, s / 60 % 60))
            s += 60 - s % 60;
        else if (!field_matches(c, CRON_SECOND, s % 60))
            s++;
        else
            break;
    }
    return s;
}

static int64_t first_of_month(const struct cron *c, int64_t year, int month, int64_t from)
{
    int64_t first = month_start(year, month);
    int days = month_days(year, month);
    for (int64_t day = MAX(first, from / DAY_SECONDS); day < first + days; day++) {
        if (!day_matches(c, (int)(day - first) + 1, weekday_of(day), days))
            continue;
        int64_t s = first_of_day(c, MAX(from - day * DAY_SECONDS, (int64_t)0));
        if (s < DAY_SECONDS)
            return day * DAY_SECONDS + s;
    }
    return CRON_NEVER;
}

/* Returns the first match from `from` on, in a local time with a fixed offset. */
static int64_t first_from(const struct cron *c, int64_t from)
{
    int64_t at = CRON_NEVER;
    for (int64_t year = year_of(MAX(from, (int64_t)0) / DAY_SECONDS);
         year <= CRON_LAST_YEAR && at == CRON_NEVER; year++)
        for (int month = 1; month <= 12 && at == CRON_NEVER; month++)
            if (field_matches(c, CRON_YEAR, year - CRON_FIRST_YEAR) &&
                field_matches(c, CRON_MONTH, month))
                at = first_of_month(c, year, month, from);
    return at;
}

int64_t timetable_next(const struct timetable *t, int64_t after)
{
    for (int64_t from = after + 1;;) {
        const struct tz_span span = tz_at(t->zone, from);
        int64_t shown = CRON_NEVER;
        for (size_t i = 0; i < t->n; i++)
            shown = MIN(shown, first_from(&t->crons[i], from + span.offset));
        if (shown == CRON_NEVER)
            return CRON_NEVER;
        if (shown - span.offset < span.until)
            return shown - span.offset;
        /* No UTC offset is as large as the margin, so the transitions that lie well between `from`
         * and the match cannot produce an earlier one. */
        const int64_t margin = 2 * DAY_SECONDS;
        from = span.until - from > margin ? MAX(span.until, shown - margin) : span.until;
    }
}

int64_t timetable_last(const struct timetable *t, int64_t after, int64_t until)
{
    while (after < until) {
        int64_t middle = after + (until - after) / 2, next = timetable_next(t, middle);
        if (next <= until)
            after = next;
        else
            until = middle;
    }
    return after;
}
