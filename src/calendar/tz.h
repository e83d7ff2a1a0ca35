// SPDX-License-Identifier: Apache-2.0
/* Time zones from the system's files (RFC 8536). The C library knows one zone for the whole
 * process, and servers need many at once on several threads. Times are seconds since 1970. */
#pragma once
#include "base/arena.h"
#include "base/str.h"

struct tz;

struct tz_span {
    int32_t offset;  /* of the clocks there, east of UTC */
    struct str name; /* "CEST" */
    int64_t until;   /* it may be another from then on; INT64_MAX: never */
};

/* "Europe/Berlin"; "UTC" or empty; "Local": the machine's. -ENOENT, -EBADMSG, or why it cannot be
 * read. */
int tz_load(struct arena *a, const char *name, const struct tz **ret);
/* Borrows the bytes. -EBADMSG, -ENOMEM. */
int tz_parse(struct arena *a, struct str file, const struct tz **ret);
struct tz_span tz_at(const struct tz *z, int64_t t);
