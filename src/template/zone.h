// SPDX-License-Identifier: Apache-2.0
/* Time zones, by the C library. It knows one at a time, so other threads must not use its local
 * time meanwhile. */
#pragma once
#include "template/value.h"

/* That of this process: "UTC" or "Local". */
const char *zone_local(void);
/* Sets offset and name as clocks there showed them at that moment. "Local": in this process's zone.
 * -ENOENT: there is no such zone in /usr/share/zoneinfo; another errno: it cannot be read. */
int zone_at(struct arena *a, const char *zone, struct any_time *t);
