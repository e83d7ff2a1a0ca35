// SPDX-License-Identifier: Apache-2.0
/* Times by Go's layouts, which show what Monday, 2 January 2006, 15:04:05 -0700 would look like.
 * The local zone is the process's own, as TZ says; "UTC" is known without it. */
#pragma once
#include "template/function.h"

#define TIME_RFC3339 "2006-01-02T15:04:05Z07:00"
#define TIME_RFC3339_NANO "2006-01-02T15:04:05.999999999Z07:00"

void time_add(struct buf *b, struct any_time t, struct str layout);
/* False: the text does not fit the layout, and *ret is Go's zero time. `zone` is the local one. */
bool time_read(struct arena *a, struct str layout, struct str text, const char *zone,
               struct any_time *ret);
/* A time with the methods that templates call. Type NULL: memory is short. */
struct any time_value(struct arena *a, struct any_time t);

/* ---- between fn_time*.c ---- */

enum time_element {
    TIME_NONE,
    TIME_LONG_MONTH,    /* January */
    TIME_MONTH,         /* Jan */
    TIME_NUM_MONTH,     /* 1 */
    TIME_ZERO_MONTH,    /* 01 */
    TIME_LONG_DAY,      /* Monday */
    TIME_DAY,           /* Mon */
    TIME_NUM_DATE,      /* 2 */
    TIME_WIDE_DATE,     /* _2 */
    TIME_ZERO_DATE,     /* 02 */
    TIME_WIDE_YEAR_DAY, /* __2 */
    TIME_ZERO_YEAR_DAY, /* 002 */
    TIME_HOUR,          /* 15 */
    TIME_HOUR12,        /* 3 */
    TIME_ZERO_HOUR12,
    TIME_MINUTE, /* 4 */
    TIME_ZERO_MINUTE,
    TIME_SECOND, /* 5 */
    TIME_ZERO_SECOND,
    TIME_LONG_YEAR, /* 2006 */
    TIME_YEAR,      /* 06 */
    TIME_BIG_PM,
    TIME_SMALL_PM,
    TIME_ZONE_NAME,       /* MST */
    TIME_OFFSET,          /* -0700, or Z0700: "Z" for none */
    TIME_FRACTION,        /* .000 or ,000: always so many digits */
    TIME_FRACTION_TRIMMED /* .999 */
};
struct time_part {
    struct str before; /* the text in front of it */
    enum time_element element;
    int digits;                      /* of a fraction */
    char separator;                  /* its point or comma */
    bool z, colon, minutes, seconds; /* of TIME_OFFSET */
};
/* *layout goes on behind it. */
struct time_part time_next(struct str *layout);
extern const char *const time_months[12], *const time_days[7];
bool time_is_leap(int64_t year);
int time_days_of(int64_t year, int month); /* month 1 to 12 */
/* Days since 1970 of the 1st of January 1 to 12. */
int64_t time_day_number(int64_t year, int month, int day);
