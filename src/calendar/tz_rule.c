// SPDX-License-Identifier: Apache-2.0
#include "calendar/tz_rule.h"

#include <ctype.h>

#include "base/date.h"

#define TIME_LIMIT (INT64_C(1) << 40) /* Seconds; far beyond any realistic date. */

static bool take_char(struct str *s, char c)
{
    if (!s->n || *s->p != c)
        return false;
    *s = str_n(s->p + 1, s->n - 1);
    return true;
}

static bool take_number(struct str *s, int min, int max, int *ret)
{
    size_t n = 0;
    for (*ret = 0; n < s->n && n < 3 && isdigit((unsigned char)s->p[n]); n++)
        *ret = *ret * 10 + s->p[n] - '0';
    *s = str_n(s->p + n, s->n - n);
    return n && *ret >= min && *ret <= max;
}

static bool take_name(struct str *s, struct str *ret)
{
    bool quoted = take_char(s, '<');
    size_t n = 0;
    while (n < s->n && (quoted ? s->p[n] != '>' : isalpha((unsigned char)s->p[n])))
        n++;
    *ret = str_n(s->p, n);
    *s = str_n(s->p + n, s->n - n);
    return n && (!quoted || take_char(s, '>'));
}

static bool take_time(struct str *s, int sign, int32_t *ret)
{
    int hours, minutes = 0, seconds = 0;
    if (!take_char(s, '+') && take_char(s, '-'))
        sign = -sign;
    if (!take_number(s, 0, 167, &hours) ||
        (take_char(s, ':') && !take_number(s, 0, 59, &minutes)) ||
        (take_char(s, ':') && !take_number(s, 0, 59, &seconds)))
        return false;
    *ret = sign * (hours * 3600 + minutes * 60 + seconds);
    return true;
}

static bool take_change(struct str *s, struct tz_change *ret)
{
    if (!take_char(s, ','))
        return false;
    *ret = (struct tz_change){.kind = take_char(s, 'M')   ? 'M'
                                      : take_char(s, 'J') ? 'J'
                                                          : '0',
                              .time = 7200};
    bool ok = ret->kind != 'M' ? take_number(s, 0, 365, &ret->day)
                               : take_number(s, 1, 12, &ret->month) && take_char(s, '.') &&
                                     take_number(s, 1, 5, &ret->week) && take_char(s, '.') &&
                                     take_number(s, 0, 6, &ret->day);
    return ok && (!take_char(s, '/') || take_time(s, 1, &ret->time));
}

bool tz_rule_parse(struct str s, struct tz_rule *ret)
{
    struct tz_rule r = {.winter.until = INT64_MAX};
    if (!take_name(&s, &r.winter.name) || !take_time(&s, -1, &r.winter.offset))
        return false;
    r.summer.offset = r.winter.offset + 3600;
    if (s.n && (!take_name(&s, &r.summer.name) ||
                (s.n && *s.p != ',' && !take_time(&s, -1, &r.summer.offset)) ||
                !take_change(&s, &r.to_summer) || !take_change(&s, &r.to_winter) || s.n))
        return false;
    *ret = r;
    return true;
}

static int64_t day_of(const struct tz_change *c, int64_t year)
{
    if (c->kind == 'J')
        return c->day < 60 ? month_start(year, 1) + c->day - 1 : month_start(year, 3) + c->day - 60;
    if (c->kind != 'M')
        return month_start(year, 1) + c->day;
    int64_t first = month_start(year, c->month);
    int day = (c->day - weekday_of(first) + 7) % 7 + 7 * (c->week - 1);
    return first + (day < month_days(year, c->month) ? day : day - 7);
}

static int64_t next_change(const struct tz_change *c, int32_t offset, int64_t t)
{
    for (int64_t year = year_of(t / DAY_SECONDS) - 1;; year++) {
        int64_t at = day_of(c, year) * DAY_SECONDS + c->time - offset;
        if (at > t)
            return at;
    }
}

struct tz_span tz_rule_at(const struct tz_rule *r, int64_t t)
{
    if (!r->summer.name.n || t < -TIME_LIMIT || t > TIME_LIMIT)
        return r->winter;
    int64_t summer = next_change(&r->to_summer, r->winter.offset, t),
            winter = next_change(&r->to_winter, r->summer.offset, t);
    struct tz_span s = winter <= summer ? r->summer : r->winter;
    s.until = MIN(summer, winter);
    return s;
}
