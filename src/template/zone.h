// SPDX-License-Identifier: Apache-2.0
/* Times in a zone: this process's own by the C library, which reads TZ, others by calendar/tz.h. */
#pragma once
#include "template/value.h"

/* That of this process: "UTC" or "Local". */
const char *zone_local(void);
/* Sets offset and name as clocks there showed them at that moment. "Local": in this process's zone.
 * -ENOENT: there is no such zone in /usr/share/zoneinfo; another errno: it cannot be read. */
int zone_at(struct arena *a, const char *zone, struct any_time *t);
