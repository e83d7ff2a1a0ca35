// SPDX-License-Identifier: Apache-2.0
/* Sprig's date functions that consul-template also has. `now` and `date` are in sprig_impure.c. */
#include <errno.h>
#include <inttypes.h>

#include "template/functions/number.h"
#include "template/functions/time.h"

static int check_time(const struct call *c, struct any v)
{
    return any_kind(v) == ANY_TIME
               ? 0
               : call_fail(c, "wrong type for value; expected time.Time; got %s", any_type_name(v));
}

static nsec_t time_since(const struct call *c, struct any_time t)
{
    return call_now(c) - (t.s * NSEC_SEC + t.ns);
}

static int duration_of(const struct call *c, nsec_t d, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    duration_format(&b, d);
    return call_text(c, &b, ret);
}

static int fn_ago(const struct call *c, struct any *ret)
{
    struct any v = c->args[0];
    nsec_t d = any_kind(v) == ANY_TIME ? time_since(c, *v.time)
               : any_is_int(v)         ? time_since(c, (struct any_time){.s = v.i})
                                       : 0;
    nsec_t half = d < 0 ? -NSEC_SEC / 2 : NSEC_SEC / 2;
    return duration_of(c, (d + half) / NSEC_SEC * NSEC_SEC, ret);
}

/* The argument is a number of seconds, as a string or an int64. */
static int fn_duration(const struct call *c, struct any *ret)
{
    int64_t n = 0;
    if (any_is_text(c->args[0]) && !number_from(c->args[0].s, 10, &n))
        n = 0;
    else if (any_kind(c->args[0]) == ANY_INT64)
        n = c->args[0].i;
    return duration_of(c, (nsec_t)((uint64_t)n * (uint64_t)NSEC_SEC), ret);
}

/* Rounds down to the largest unit that the duration exceeds. */
static int fn_duration_round(const struct call *c, struct any *ret)
{
    static const struct {
        nsec_t size;
        const char *name;
    } units[] = {{365 * 24 * NSEC_HOUR, "y"},
                 {30 * 24 * NSEC_HOUR, "mo"},
                 {24 * NSEC_HOUR, "d"},
                 {NSEC_HOUR, "h"},
                 {NSEC_MIN, "m"},
                 {NSEC_SEC, "s"}};
    cleanup_buf struct buf b = {0};
    struct any v = c->args[0];
    nsec_t d = 0;
    if (any_is_text(v) && duration_parse(v.s, &d) < 0)
        d = 0;
    else if (any_kind(v) == ANY_INT64)
        d = v.i;
    else if (any_kind(v) == ANY_TIME)
        d = time_since(c, *v.time);
    uint64_t u = d < 0 ? 0 - (uint64_t)d : (uint64_t)d;
    for (size_t i = 0; i < ARRAY_LEN(units); i++)
        if (u > (uint64_t)units[i].size) {
            buf_printf(&b, "%" PRIu64 "%s", u / (uint64_t)units[i].size, units[i].name);
            return call_text(c, &b, ret);
        }
    *ret = any_strz("0s");
    return 0;
}

static int fn_must_date_modify(const struct call *c, struct any *ret)
{
    nsec_t d;
    int r = check_time(c, c->args[1]);
    if (r == 0 && duration_parse(c->args[0].s, &d) < 0)
        r = call_fail(c, "time: invalid duration \"" STR_FMT "\"", STR_ARG(c->args[0].s));
    if (r < 0)
        return r;
    struct any_time t = *c->args[1].time;
    int64_t ns = t.ns + d % NSEC_SEC;
    t.s += d / NSEC_SEC + (ns < 0 ? -1 : ns >= NSEC_SEC);
    t.ns = (int32_t)((ns + NSEC_SEC) % NSEC_SEC);
    *ret = any_time_of(c->arena, t);
    return ret->type ? 0 : -ENOMEM;
}

static int read_date(const struct call *c, bool must, struct any *ret)
{
    struct any_time t;
    if (!time_parse_layout(c->arena, c->args[0].s, c->args[1].s, call_zone(c), &t) && must)
        return call_fail(c, "parsing time \"" STR_FMT "\" as \"" STR_FMT "\"",
                         STR_ARG(c->args[1].s), STR_ARG(c->args[0].s));
    *ret = any_time_of(c->arena, t);
    return ret->type ? 0 : -ENOMEM;
}

static int fn_to_date(const struct call *c, struct any *ret)
{
    return read_date(c, false, ret);
}

static int fn_must_to_date(const struct call *c, struct any *ret)
{
    return read_date(c, true, ret);
}

static int fn_unix_epoch(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    int r = check_time(c, c->args[0]);
    if (r < 0)
        return r;
    buf_printf(&b, "%" PRId64, c->args[0].time->s);
    return call_text(c, &b, ret);
}

const struct function fn_sprig_date[] = {
    {"ago", "v", fn_ago},
    {"duration", "v", fn_duration},
    {"durationRound", "v", fn_duration_round},
    {"mustDateModify", "sv", fn_must_date_modify},
    {"mustToDate", "ss", fn_must_to_date},
    {"must_date_modify", "sv", fn_must_date_modify},
    {"toDate", "ss", fn_to_date},
    {"unixEpoch", "v", fn_unix_epoch},
    {0},
};
