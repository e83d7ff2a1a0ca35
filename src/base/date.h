// SPDX-License-Identifier: Apache-2.0
/* Date arithmetic in the Gregorian calendar, valid from the year 0. A day is represented as the
 * number of days since 1970-01-01. */
#pragma once
#include <stdint.h>

#define DAY_SECONDS INT64_C(86400)

/* Returns the first day of a month. `month` is 1 to 12, or 13 for January of the next year. */
static inline int64_t month_start(int64_t year, int month)
{
    /* One added cycle of 400 years, or 146097 days, keeps the dividends positive. */
    int64_t y = year + 400 - (month < 3), since_march = (month + 9) % 12;
    return 365 * y + y / 4 - y / 100 + y / 400 + (153 * since_march + 2) / 5 - 719468 - 146097;
}

static inline int month_days(int64_t year, int month)
{
    return (int)(month_start(year, month + 1) - month_start(year, month));
}

/* Returns the day of the week, with 0 for Sunday. */
static inline int weekday_of(int64_t day)
{
    return (int)((day % 7 + 11) % 7);
}

static inline int64_t year_of(int64_t day)
{
    int64_t year = 1971 + day * 400 / 146097;
    while (month_start(year, 1) > day)
        year--;
    return year;
}
