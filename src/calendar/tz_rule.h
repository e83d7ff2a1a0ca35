// SPDX-License-Identifier: Apache-2.0
/* Parses and evaluates POSIX TZ strings such as "CET-1CEST,M3.5.0,M10.5.0/3". A zoneinfo file ends
 * with such a rule, which tz.c applies to the times after the last listed transition. Pure. */
#pragma once
#include "calendar/tz.h"

/* The yearly date and time of a daylight saving transition. */
struct tz_change {
    /* With 'M', `day` is a weekday in `week` (5 is the last) of `month`. With 'J', it is the day of
     * the year, not counting February 29. Otherwise it counts from 0, including February 29. */
    char kind;
    int month, week, day;
    int32_t time; /* Seconds after midnight, in the local time before the transition. */
};

struct tz_rule {
    struct tz_span winter, summer; /* `summer` has no name without daylight saving time. */
    struct tz_change to_summer, to_winter;
};

/* Returns false if the text is malformed. The result points into `text`. */
bool tz_rule_parse(struct str text, struct tz_rule *ret);
/* Returns the span that contains the Unix time `t`. */
struct tz_span tz_rule_at(const struct tz_rule *r, int64_t t);
