// SPDX-License-Identifier: Apache-2.0
/* Reads time zones from the system's zoneinfo files (RFC 8536). The C library has one zone for the
 * whole process, whereas servers need many at once on several threads. A loaded zone is immutable
 * and lives in the caller's arena. Times are Unix seconds. */
#pragma once
#include "base/arena.h"
#include "base/str.h"

struct tz;

/* A period during which a zone's offset is constant. */
struct tz_span {
    int32_t offset;  /* Seconds east of UTC. */
    struct str name; /* The abbreviation, such as "CEST". */
    int64_t until;   /* The next transition, or INT64_MAX if there is none. */
};

/* Loads a zone such as "Europe/Berlin". An empty name means "UTC", and "Local" is the machine's
 * zone. Returns 0, -ENOENT for an unknown zone, -EBADMSG for a corrupt file, or another negative
 * errno. */
int tz_load(struct arena *a, const char *name, const struct tz **ret);
/* Reads the zoneinfo file of a named zone for tz_parse(). It fails like tz_load(). */
int tz_read(struct arena *a, const char *name, struct str *ret);
/* Parses the content of a zoneinfo file, which must outlive the zone. Returns 0, -EBADMSG or
 * -ENOMEM. */
int tz_parse(struct arena *a, struct str file, const struct tz **ret);
/* Returns the span that contains the time `t`. */
struct tz_span tz_at(const struct tz *z, int64_t t);
