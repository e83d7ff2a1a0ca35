// SPDX-License-Identifier: Apache-2.0
/* What holds after the last change that a zone's file lists: "CET-1CEST,M3.5.0,M10.5.0/3". */
#pragma once
#include "calendar/tz.h"

struct tz_change {
    char kind; /* M: a weekday of a month's week, 5 the last; J: day of a year without leap day;
                  else from 0 with it */
    int month, week, day;
    int32_t time; /* by the clocks before it */
};

struct tz_rule {
    struct tz_span winter, summer; /* summer without a name: there is none */
    struct tz_change to_summer, to_winter;
};

bool tz_rule_parse(struct str text, struct tz_rule *ret);
struct tz_span tz_rule_at(const struct tz_rule *r, int64_t t);
