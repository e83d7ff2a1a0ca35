// SPDX-License-Identifier: Apache-2.0
/* Cron expressions as Nomad reads them: [second] minute hour day month weekday [year]; six fields
 * end with the year. They match what the clocks of a zone show: never a time that a change of hour
 * leaves out, twice one that it repeats. Times are seconds since 1970. */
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

/* Sets of bits. */
struct cron {
    uint64_t values[CRON_FIELDS][3]; /* years count from the first */
    bool any[CRON_FIELDS];           /* `*` or `?` */
    uint32_t near_days;              /* 15W: the working day next to it */
    uint8_t weeks[7];                /* by weekday. 5#2: bit 2; 5L, the last one: bit 0 */
    bool last_day, last_working_day; /* L, LW */
};

int cron_parse(const char *text, struct cron *ret, struct err *err); /* -EINVAL */

/* Expressions in a zone: a time counts once, however many match it. */
struct timetable {
    const struct cron *crons;
    size_t n;
    const struct tz *zone;
};
/* Reads the zone's file. -EINVAL, -ENOMEM. */
int timetable_load(struct arena *a, const char *const *texts, size_t n, const char *zone,
                   struct timetable *ret, struct err *err);
int64_t timetable_next(const struct timetable *t, int64_t after); /* or CRON_NEVER */
/* The last time after `after` and not after `until`; `after` if there is none. */
int64_t timetable_last(const struct timetable *t, int64_t after, int64_t until);
