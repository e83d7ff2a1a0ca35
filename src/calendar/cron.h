// SPDX-License-Identifier: Apache-2.0
/* Parses cron expressions and computes their next and previous times, for periodic jobs and task
 * schedules. The syntax is Nomad's: [second] minute hour day month weekday [year]; with six fields,
 * the last is the year. Expressions match the local time of a zone, so a time that a daylight
 * saving change skips never matches, and one that it repeats matches twice. Times are Unix seconds.
 * All functions are thread-safe. */
#pragma once
#include "base/err.h"
#include "calendar/tz.h"

enum cron_field {
    CRON_SECOND,
    CRON_MINUTE,
    CRON_HOUR,
    CRON_DAY,
    CRON_MONTH,
    CRON_WEEKDAY,
    CRON_YEAR,
    CRON_FIELDS
};
enum { CRON_FIRST_YEAR = 1970, CRON_LAST_YEAR = 2099 };
#define CRON_NEVER INT64_MAX

/* A parsed expression, as bit sets of the matching values. */
struct cron {
    uint64_t values[CRON_FIELDS][3]; /* Years count from CRON_FIRST_YEAR. */
    bool any[CRON_FIELDS];           /* The field is `*` or `?`. */
    uint32_t near_days;              /* Bit 15 for `15W`, the working day nearest to the 15th. */
    uint8_t weeks[7]; /* Indexed by weekday: `5#2` sets bit 2, and `5L` (the last) sets bit 0. */
    bool last_day, last_working_day; /* `L` and `LW` */
};

int cron_parse(const char *text, struct cron *ret, struct err *err); /* Returns 0 or -EINVAL. */

/* A set of expressions in one time zone. A time that several of them match occurs once. */
struct timetable {
    const struct cron *crons;
    size_t n;
    const struct tz *zone;
};
/* Parses `n` expressions and reads the zone's file, allocating in `a`. Returns 0, -EINVAL or
 * -ENOMEM. */
int timetable_load(struct arena *a, const char *const *texts, size_t n, const char *zone,
                   struct timetable *ret, struct err *err);
/* Returns the first matching time later than `after`, or CRON_NEVER. */
int64_t timetable_next(const struct timetable *t, int64_t after);
/* Returns the last matching time in (`after`, `until`], or `after` if there is none. */
int64_t timetable_last(const struct timetable *t, int64_t after, int64_t until);
