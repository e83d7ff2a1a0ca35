// SPDX-License-Identifier: Apache-2.0
/* Converts template times to a time zone. The process's own zone comes from the C library, which
 * honors TZ; all others come from calendar/tz.h. */
#pragma once
#include "template/value.h"

struct tz;

/* Returns "UTC" if that is the process's zone, and otherwise "Local". */
const char *zone_local(void);
/* Sets the offset and zone name of `t` to those of `z` at that instant. NULL is the process's zone.
 * Returns 0 or a negative errno. */
int zone_at(struct arena *a, const struct tz *z, struct any_time *t);
