// SPDX-License-Identifier: Apache-2.0
/* The types time.Time and time.Duration, with their String() methods. */
#include <stdio.h>
#include <time.h>

#include "template/value.h"

static void duration_text(struct buf *b, struct any v)
{
    duration_format(b, v.i);
}

/* 2026-11-20 12:25:00.5 +0100 CET */
static void time_text(struct buf *b, struct any v)
{
    const struct any_time *t = v.time;
    time_t s = (time_t)(t->s + t->offset);
    int minutes = abs(t->offset) / 60;
    struct tm tm;
    char fraction[16], zone[16];
    if (!gmtime_r(&s, &tm))
        return;
    snprintf(fraction, sizeof(fraction), ".%09d", t->ns);
    for (size_t n = strlen(fraction); n && (fraction[n - 1] == '0' || fraction[n - 1] == '.');)
        fraction[--n] = '\0';
    snprintf(zone, sizeof(zone), "%c%02d%02d", t->offset < 0 ? '-' : '+', minutes / 60,
             minutes % 60);
    buf_printf(b, "%04d-%02d-%02d %02d:%02d:%02d%s %s %s", tm.tm_year + 1900, tm.tm_mon + 1,
               tm.tm_mday, tm.tm_hour, tm.tm_min, tm.tm_sec, fraction, zone,
               *nonull(t->zone) ? t->zone : zone);
}

const struct any_type any_type_duration = {
    .name = "time.Duration", .kind = ANY_INT64, .text = duration_text};
const struct any_type any_type_time = {.name = "time.Time", .kind = ANY_TIME, .text = time_text};
