// SPDX-License-Identifier: Apache-2.0
/* Converts template times to a time zone. The process's own zone comes from the C library, which
 * honors TZ; all others come from calendar/tz.h. */
#pragma once
#include "template/value.h"

struct call;

/* Returns "UTC" if that is the process's zone, and otherwise "Local". */
const char *zone_local(void);
/* Sets the offset and zone name of `t` to those of `zone` at that instant. "Local" is the process's
 * zone. Returns 0, -ENOENT if /usr/share/zoneinfo has no such zone or the response for it is still
 * missing, or another negative errno if it cannot be read. */
int zone_at(const struct call *c, const char *zone, struct any_time *t);
