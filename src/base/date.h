// SPDX-License-Identifier: Apache-2.0
/* Days of the Gregorian calendar, counted from 1970-01-01. For the years from 1 on. */
#pragma once
#include <stdint.h>

#define DAY_SECONDS INT64_C(86400)

/* month: 1 to 13, which is the next January. */
static inline int64_t month_start(int64_t year, int month)
{
    int64_t y = year - (month < 3), since_march = (month + 9) % 12;
    return 365 * y + y / 4 - y / 100 + y / 400 + (153 * since_march + 2) / 5 - 719468;
}

static inline int month_days(int64_t year, int month)
{
    return (int)(month_start(year, month + 1) - month_start(year, month));
}

/* 0: Sunday */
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
