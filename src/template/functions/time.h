// SPDX-License-Identifier: Apache-2.0
/* Formats and parses times with Go's layouts, for template functions. A layout shows how the
 * reference time, Monday, 2 January 2006, 15:04:05 -0700, would be written. The local zone is that
 * of the process, as set by TZ; UTC needs no zone data. */
#pragma once
#include "template/function.h"

#define TIME_RFC3339 "2006-01-02T15:04:05Z07:00"
#define TIME_RFC3339_NANO "2006-01-02T15:04:05.999999999Z07:00"

/* Appends `t`, formatted by `layout`. */
void time_format_layout(struct buf *b, struct any_time t, struct str layout);
/* Parses `text`. `zone` ("UTC" or "Local") applies if the text names none. Returns false, with Go's
 * zero time in `*ret`, if the text does not match the layout. */
bool time_parse_layout(struct arena *a, struct str layout, struct str text, const char *zone,
                       struct any_time *ret);

/* ---- layout elements, shared by the formatter and the parser ---- */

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
    TIME_OFFSET,          /* -0700, or Z0700 to write UTC as "Z" */
    TIME_FRACTION,        /* .000 or ,000, with a fixed number of digits */
    TIME_FRACTION_TRIMMED /* .999 */
};
struct time_part {
    struct str before; /* The literal text before the element. */
    enum time_element element;
    int digits;                      /* The number of digits in a fraction. */
    char separator;                  /* The fraction's point or comma. */
    bool z, colon, minutes, seconds; /* The format of a TIME_OFFSET. */
};
/* Returns the next element and advances `*layout` past it. The element is TIME_NONE at the end. */
struct time_part time_next_element(struct str *layout);
extern const char *const time_months[12], *const time_days[7];
