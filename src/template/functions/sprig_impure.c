// SPDX-License-Identifier: Apache-2.0
/* Sprig's functions that depend on the clock, random numbers or the environment. Nomad offers them
 * only for the CLI's `-t` option. */
#include <ctype.h>
#include <errno.h>

#include "base/base64.h"
#include "base/uuid.h"
#include "calendar/tz.h"
#include "template/functions/text.h"
#include "template/functions/time.h"
#include "template/run.h"
#include "template/zone.h"

/* ---- times ---- */

static struct any_time current_time(const struct call *c)
{
    nsec_t t = call_now(c);
    return (struct any_time){.s = t / NSEC_SEC, .ns = (int32_t)(t % NSEC_SEC), .zone = "UTC"};
}

/* Accepts a time or Unix seconds. Any other value means the current time. */
static struct any_time time_of(const struct call *c, struct any v)
{
    if (any_kind(v) == ANY_TIME)
        return *v.time;
    bool seconds = any_kind(v) == ANY_INT || any_kind(v) == ANY_INT64 || any_kind(v) == ANY_INT32;
    return seconds ? (struct any_time){.s = v.i, .zone = "UTC"} : current_time(c);
}

/* The renderer of a job's templates cannot open files, so it gets the zone's file as a response.
 * Returns -ENOENT if the zone is unknown, or if the response is still missing. */
static int load_zone(const struct call *c, const char *name, const struct tz **ret)
{
    const struct str word = str_of(name);
    struct val response;
    struct str file;
    if (!c->run->inputs)
        return tz_load(c->arena, name, ret);
    int r = call_lookup(c, "timezone", &word, 1, &response);
    if (r < 0 || response.type != VAL_STR)
        return r < 0 ? r : -ENOENT;
    r = base64_decode(c->arena, response.s, &file);
    return r < 0 ? r : tz_parse(c->arena, file, ret);
}

/* Converts to the zone's local time, or to UTC if the zone is unknown. */
static int in_zone(const struct call *c, struct str zone, struct any_time *t)
{
    const char *name = call_strz(c, zone);
    if (!name)
        return -ENOMEM;
    t->offset = 0;
    t->zone = "UTC";
    if (!*name || streq(name, "UTC"))
        return 0;
    const struct tz *z = NULL;
    int r = streq(name, "Local") ? 0 : load_zone(c, name, &z);
    if (r == 0)
        r = zone_at(c->arena, z, t);
    return r < 0 && r != -ENOENT
               ? call_fail(c, "time zone \"%s\" is not known here: %s", name, strerror(-r))
               : 0;
}

static int format_date(const struct call *c, struct str layout, struct any date, struct str zone,
                       struct any *ret)
{
    cleanup_buf struct buf b = {0};
    struct any_time t = time_of(c, date);
    int r = in_zone(c, zone, &t);
    if (r < 0)
        return r;
    time_format_layout(&b, t, layout);
    return call_text(c, &b, ret);
}

static int fn_date(const struct call *c, struct any *ret)
{
    return format_date(c, c->args[0].s, c->args[1], str_of("Local"), ret);
}

static int fn_date_in_zone(const struct call *c, struct any *ret)
{
    return format_date(c, c->args[0].s, c->args[1], c->args[2].s, ret);
}

static int fn_html_date(const struct call *c, struct any *ret)
{
    return format_date(c, str_of("2006-01-02"), c->args[0], str_of("Local"), ret);
}

static int fn_html_date_in_zone(const struct call *c, struct any *ret)
{
    return format_date(c, str_of("2006-01-02"), c->args[0], c->args[1].s, ret);
}

/* An invalid duration leaves the time unchanged. */
static int fn_date_modify(const struct call *c, struct any *ret)
{
    nsec_t d;
    *ret = c->args[1];
    if (any_kind(*ret) == ANY_TIME && duration_parse(c->args[0].s, &d) < 0)
        return 0;
    return call_function(c, "sprig_mustDateModify", c->args, 2, ret);
}

static int fn_now(const struct call *c, struct any *ret)
{
    struct any_time t = current_time(c);
    int r = in_zone(c, str_of("Local"), &t);
    *ret = any_time_of(c->arena, t);
    return r < 0 ? r : ret->type ? 0 : -ENOMEM;
}

/* ---- random texts ---- */

static int random_text(const struct call *c, int (*fits)(int c), struct any *ret)
{
    cleanup_buf struct buf b = {0};
    int64_t n = c->args[0].i;
    if (n < 0 || call_check_size(c, 1, (size_t)n) < 0 || call_steps(c, (size_t)n) < 0)
        return n < 0 ? call_text(c, &b, ret) : -EINVAL;
    while (!b.failed && b.n < (size_t)n) {
        unsigned char some[64];
        int r = call_random(c, some, sizeof(some));
        if (r < 0)
            return r;
        for (size_t i = 0; i < sizeof(some) && b.n < (size_t)n; i++)
            if (some[i] < 0x80 && fits(some[i]))
                buf_addc(&b, (char)some[i]);
    }
    return call_text(c, &b, ret);
}

static int fn_rand_alpha(const struct call *c, struct any *ret)
{
    return random_text(c, isalpha, ret);
}

static int fn_rand_alpha_num(const struct call *c, struct any *ret)
{
    return random_text(c, isalnum, ret);
}

static int fn_rand_ascii(const struct call *c, struct any *ret)
{
    return random_text(c, isprint, ret);
}

static int fn_rand_numeric(const struct call *c, struct any *ret)
{
    return random_text(c, isdigit, ret);
}

static int fn_rand_bytes(const struct call *c, struct any *ret)
{
    cleanup_buf struct buf b = {0};
    int64_t n = c->args[0].i;
    if (n < 0)
        return call_fail(c, "runtime error: makeslice: len out of range");
    if (call_check_size(c, 1, (size_t)n) < 0)
        return -EINVAL;
    char *bytes = arena_alloc(c->arena, (size_t)n + 1);
    int r = bytes ? call_random(c, bytes, (size_t)n) : -ENOMEM;
    if (r < 0)
        return r;
    base64_encode(&b, str_n(bytes, (size_t)n));
    return call_text(c, &b, ret);
}

static int fn_uuidv4(const struct call *c, struct any *ret)
{
    struct uuid id;
    int r = call_random(c, id.b, sizeof(id.b));
    if (r < 0)
        return r;
    id.b[6] = (uint8_t)((id.b[6] & 0x0f) | 0x40);
    id.b[8] = (uint8_t)((id.b[8] & 0x3f) | 0x80);
    return call_str(c, str_of(UUID_Z(&id)), ret);
}

/* ---- the environment ---- */

static int fn_env(const struct call *c, struct any *ret)
{
    const char *value = NULL;
    int r = call_env(c, c->args[0].s, &value);
    return r < 0 ? r : call_str(c, str_of(nonull(value)), ret);
}

static int fn_refused(const struct call *c, struct any *ret)
{
    return call_fail(c, "%s is not supported", c->name);
}

const struct function fn_sprig_outside[] = {
    {"date", "sv", fn_date},
    {"dateInZone", "svs", fn_date_in_zone},
    {"dateModify", "sv", fn_date_modify},
    {"date_in_zone", "svs", fn_date_in_zone},
    {"date_modify", "sv", fn_date_modify},
    {"env", "s", fn_env},
    {"expandenv", "s", fn_refused},
    {"getHostByName", "s", fn_refused},
    {"htmlDate", "v", fn_html_date},
    {"htmlDateInZone", "vs", fn_html_date_in_zone},
    {"now", "", fn_now},
    {"randAlpha", "i", fn_rand_alpha},
    {"randAlphaNum", "i", fn_rand_alpha_num},
    {"randAscii", "i", fn_rand_ascii},
    {"randBytes", "i", fn_rand_bytes},
    {"randNumeric", "i", fn_rand_numeric},
    {"uuidv4", "", fn_uuidv4},
    {0},
};
