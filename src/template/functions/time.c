// SPDX-License-Identifier: Apache-2.0
/* The types time.Time and time.Duration. */
#include "template/functions/time.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <time.h>

static void month_text(struct buf *b, struct any v)
{
    buf_addz(b, v.i >= 1 && v.i <= 12 ? time_months[v.i - 1] : "%!Month");
}

static void weekday_text(struct buf *b, struct any v)
{
    buf_addz(b, v.i >= 0 && v.i <= 6 ? time_days[v.i] : "%!Weekday");
}

static const struct any_type type_month = {.name = "time.Month",
                                           .kind = ANY_INT,
                                           .text = month_text},
                             type_weekday = {
                                 .name = "time.Weekday", .kind = ANY_INT, .text = weekday_text};

/* ---- methods ---- */

static struct tm clock_of(const struct call *c)
{
    time_t s = (time_t)(c->args[0].time->s + c->args[0].time->offset);
    struct tm tm = {0};
    gmtime_r(&s, &tm);
    return tm;
}

static int add_time(const struct call *c, nsec_t d, struct any *ret)
{
    struct any_time t = *c->args[0].time;
    int64_t ns = t.ns + d % NSEC_SEC;
    t.s += d / NSEC_SEC + (ns < 0 ? -1 : ns >= NSEC_SEC);
    t.ns = (int32_t)((ns + NSEC_SEC) % NSEC_SEC);
    *ret = any_time_of(c->arena, t);
    return ret->type ? 0 : -ENOMEM;
}

static int fn_add(const struct call *c, struct any *ret)
{
    return add_time(c, c->args[1].i, ret);
}

static int fn_date_part(const struct call *c, struct any *ret)
{
    struct tm tm = clock_of(c);
    const struct {
        const char *name;
        int value;
    } parts[] = {{"Day", tm.tm_mday},
                 {"Hour", tm.tm_hour},
                 {"Minute", tm.tm_min},
                 {"Second", tm.tm_sec},
                 {"Year", tm.tm_year + 1900},
                 {"YearDay", tm.tm_yday + 1},
                 {"Nanosecond", c->args[0].time->ns}};
    for (size_t i = 0; i < ARRAY_LEN(parts); i++)
        if (streq(c->name, parts[i].name))
            *ret = any_int(parts[i].value);
    return 0;
}

static int fn_format(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    time_format_layout(&b, *c->args[0].time, c->args[1].s);
    return call_text(c, &b, ret);
}

static int fn_is_zero(const struct call *c, struct any *ret)
{
    *ret = any_bool(c->args[0].time->s == ANY_TIME_ZERO && !c->args[0].time->ns);
    return 0;
}

static int fn_month(const struct call *c, struct any *ret)
{
    *ret = (struct any){.type = &type_month, .i = clock_of(c).tm_mon + 1};
    return 0;
}

static int fn_string(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    any_print(&b, c->args[0]);
    return call_text(c, &b, ret);
}

static int fn_utc(const struct call *c, struct any *ret)
{
    struct any_time t = *c->args[0].time;
    t.offset = 0;
    t.zone = "UTC";
    *ret = any_time_of(c->arena, t);
    return ret->type ? 0 : -ENOMEM;
}

static int fn_unix(const struct call *c, struct any *ret)
{
    *ret = any_int64(c->args[0].time->s);
    return 0;
}

static int fn_unix_milli(const struct call *c, struct any *ret)
{
    *ret = any_int64(c->args[0].time->s * 1000 + c->args[0].time->ns / 1000000);
    return 0;
}

static int fn_unix_nano(const struct call *c, struct any *ret)
{
    uint64_t ns = (uint64_t)c->args[0].time->s * (uint64_t)NSEC_SEC + (uint64_t)c->args[0].time->ns;
    *ret = any_int64((int64_t)ns);
    return 0;
}

static int fn_weekday(const struct call *c, struct any *ret)
{
    *ret = (struct any){.type = &type_weekday, .i = clock_of(c).tm_wday};
    return 0;
}

static const struct function methods[] = {
    {"Add", "d", fn_add},
    {"Day", "", fn_date_part},
    {"Format", "s", fn_format},
    {"Hour", "", fn_date_part},
    {"IsZero", "", fn_is_zero},
    {"Minute", "", fn_date_part},
    {"Month", "", fn_month},
    {"Nanosecond", "", fn_date_part},
    {"Second", "", fn_date_part},
    {"String", "", fn_string},
    {"UTC", "", fn_utc},
    {"Unix", "", fn_unix},
    {"UnixMilli", "", fn_unix_milli},
    {"UnixNano", "", fn_unix_nano},
    {"Weekday", "", fn_weekday},
    {"Year", "", fn_date_part},
    {"YearDay", "", fn_date_part},
    {0},
};

static void duration_text(struct buf *b, struct any v)
{
    duration_format(b, v.i);
}

const struct any_type any_type_duration = {
    .name = "time.Duration", .kind = ANY_INT64, .text = duration_text};

/* Prints a time such as "2026-11-20 12:25:00.5 +0100 CET". */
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

const struct any_type any_type_time = {
    .name = "time.Time", .kind = ANY_TIME, .text = time_text, .methods = methods};

struct any any_time_of(struct arena *a, struct any_time t)
{
    struct any v = {.type = &any_type_time};
    v.time = arena_memdup(a, &t, sizeof(t));
    return v.time ? v : any_nil();
}
