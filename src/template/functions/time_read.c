// SPDX-License-Identifier: Apache-2.0
/* Parses times with Go's layouts, like time.Parse(). */
#include <ctype.h>
#include <time.h>

#include "base/date.h"
#include "template/functions/time.h"

struct time_parser {
    struct str text; /* The unread input. */
    struct str layout;
    int64_t year;
    int month, day, year_day; /* -1 if not given. */
    int hour, minute, second, ns;
    bool am, pm;
    bool utc, has_offset;
    int offset;
    struct str zone;
};

static void skip_bytes(struct time_parser *r, size_t n)
{
    r->text = str_n(r->text.p + n, r->text.n - n);
}

static bool digit_at(const struct time_parser *r, size_t i)
{
    return i < r->text.n && isdigit((unsigned char)r->text.p[i]);
}

/* Consumes literal text. Any run of spaces matches any other. */
static bool read_literal(struct time_parser *r, struct str what)
{
    for (size_t i = 0; i < what.n;) {
        if (what.p[i] != ' ') {
            if (!r->text.n || *r->text.p != what.p[i++])
                return false;
            skip_bytes(r, 1);
            continue;
        }
        if (r->text.n && *r->text.p != ' ')
            return false;
        while (i < what.n && what.p[i] == ' ')
            i++;
        while (r->text.n && *r->text.p == ' ')
            skip_bytes(r, 1);
    }
    return true;
}

/* Reads a number of `least` to `most` digits. */
static bool read_number(struct time_parser *r, size_t least, size_t most, int *ret)
{
    size_t n = 0;
    for (*ret = 0; n < most && digit_at(r, n); n++)
        *ret = *ret * 10 + (r->text.p[n] - '0');
    skip_bytes(r, n);
    return n >= least && n > 0;
}

static bool read_name(struct time_parser *r, const char *const *names, size_t n_names,
                      size_t length, int *ret)
{
    for (size_t i = 0; i < n_names; i++) {
        size_t n = length ? length : strlen(names[i]);
        if (r->text.n < n || strncasecmp(r->text.p, names[i], n) != 0)
            continue;
        skip_bytes(r, n);
        *ret = (int)i;
        return true;
    }
    return false;
}

/* Reads a fraction such as ".123" with `n` digits. Those after the ninth are ignored. */
static bool read_fraction(struct time_parser *r, size_t n)
{
    if (r->text.n < n + 1 || !strchr(".,", *r->text.p))
        return false;
    r->ns = 0;
    for (size_t i = 1; i <= MAX(n, (size_t)9); i++) {
        if (i <= n && !digit_at(r, i))
            return false;
        if (i <= 9)
            r->ns = r->ns * 10 + (i <= n ? r->text.p[i] - '0' : 0);
    }
    skip_bytes(r, n + 1);
    return true;
}

static size_t fraction_digits(const struct time_parser *r)
{
    size_t n = 0;
    if (r->text.n && strchr(".,", *r->text.p))
        while (digit_at(r, n + 1))
            n++;
    return n;
}

/* A fraction may follow the seconds even if the layout has none. */
static bool read_seconds(struct time_parser *r, size_t least)
{
    if (!read_number(r, least, 2, &r->second) || r->second > 59)
        return false;
    struct str rest = r->layout;
    enum time_element next = time_next_element(&rest).element;
    size_t n = fraction_digits(r);
    return !n || next == TIME_FRACTION || next == TIME_FRACTION_TRIMMED || read_fraction(r, n);
}

static bool read_offset(struct time_parser *r, const struct time_part *p)
{
    int part[3] = {0};
    if (p->z && r->text.n && *r->text.p == 'Z') {
        skip_bytes(r, 1);
        r->utc = true;
        return true;
    }
    if (!r->text.n || !strchr("+-", *r->text.p))
        return false;
    bool minus = *r->text.p == '-';
    skip_bytes(r, 1);
    for (int i = 0; i < 1 + p->minutes + p->seconds; i++)
        if ((i && p->colon && !read_literal(r, str_of(":"))) || !read_number(r, 2, 2, &part[i]) ||
            part[i] > (i ? 60 : 24))
            return false;
    r->offset = (part[0] * 60 + part[1]) * 60 + part[2];
    r->offset = minus ? -r->offset : r->offset;
    r->has_offset = true;
    return true;
}

static size_t signed_hours(struct str s)
{
    size_t n = 1;
    int hours = 0;
    for (; s.n && strchr("+-", *s.p) && n < s.n && isdigit((unsigned char)s.p[n]); n++)
        hours = MIN(hours * 10 + (s.p[n] - '0'), 1000);
    return n > 1 && hours <= 23 ? n : 0;
}

/* Returns the length of a zone abbreviation such as "CET", "ChST" or "GMT+3", or 0. */
static size_t zone_length(struct str s)
{
    size_t n = 0;
    if (s.n >= 4 && (memcmp(s.p, "ChST", 4) == 0 || memcmp(s.p, "MeST", 4) == 0))
        return 4;
    if (s.n >= 3 && memcmp(s.p, "GMT", 3) == 0)
        return 3 + signed_hours(str_n(s.p + 3, s.n - 3));
    if (s.n >= 3 && strchr("+-", *s.p))
        return signed_hours(s);
    while (n < s.n && n < 6 && isupper((unsigned char)s.p[n]))
        n++;
    bool fits = n == 3 || (n == 5 && s.p[4] == 'T') ||
                (n == 4 && (s.p[3] == 'T' || memcmp(s.p, "WITA", 4) == 0));
    return fits ? n : 0;
}

static bool read_zone(struct time_parser *r)
{
    if (r->text.n >= 3 && memcmp(r->text.p, "UTC", 3) == 0) {
        r->utc = true;
        skip_bytes(r, 3);
        return true;
    }
    r->zone = str_n(r->text.p, zone_length(r->text));
    skip_bytes(r, r->zone.n);
    return r->zone.n > 0;
}

static bool read_am_pm(struct time_parser *r, const char *am, const char *pm)
{
    r->am = r->text.n >= 2 && memcmp(r->text.p, am, 2) == 0;
    r->pm = r->text.n >= 2 && memcmp(r->text.p, pm, 2) == 0;
    skip_bytes(r, r->am || r->pm ? 2 : 0);
    return r->am || r->pm;
}

static bool read_date_part(struct time_parser *r, const struct time_part *p)
{
    int i = 0;
    bool fine = true;
    switch (p->element) {
    case TIME_LONG_MONTH:
    case TIME_MONTH:
        fine = read_name(r, time_months, 12, p->element == TIME_MONTH ? 3 : 0, &r->month);
        r->month++;
        return fine;
    case TIME_LONG_DAY:
    case TIME_DAY:
        return read_name(r, time_days, 7, p->element == TIME_DAY ? 3 : 0, &i);
    case TIME_NUM_MONTH:
    case TIME_ZERO_MONTH:
        return read_number(r, p->element == TIME_ZERO_MONTH ? 2 : 1, 2, &r->month) &&
               r->month >= 1 && r->month <= 12;
    case TIME_YEAR:
        fine = read_number(r, 2, 2, &i);
        r->year = i + (i >= 69 ? 1900 : 2000);
        return fine;
    case TIME_LONG_YEAR:
        fine = read_number(r, 4, 4, &i);
        r->year = i;
        return fine;
    case TIME_WIDE_YEAR_DAY:
    case TIME_ZERO_YEAR_DAY:
        for (; i < 2 && p->element == TIME_WIDE_YEAR_DAY && r->text.n && *r->text.p == ' '; i++)
            skip_bytes(r, 1);
        return read_number(r, p->element == TIME_ZERO_YEAR_DAY ? 3 : 1, 3, &r->year_day);
    default:
        if (p->element == TIME_WIDE_DATE && r->text.n && *r->text.p == ' ')
            skip_bytes(r, 1);
        return read_number(r, p->element == TIME_ZERO_DATE ? 2 : 1, 2, &r->day);
    }
}

static bool read_part(struct time_parser *r, const struct time_part *p)
{
    switch (p->element) {
    case TIME_HOUR:
        return read_number(r, 1, 2, &r->hour) && r->hour < 24;
    case TIME_HOUR12:
    case TIME_ZERO_HOUR12:
        return read_number(r, p->element == TIME_HOUR12 ? 1 : 2, 2, &r->hour) && r->hour <= 12;
    case TIME_MINUTE:
    case TIME_ZERO_MINUTE:
        return read_number(r, p->element == TIME_MINUTE ? 1 : 2, 2, &r->minute) && r->minute < 60;
    case TIME_SECOND:
    case TIME_ZERO_SECOND:
        return read_seconds(r, p->element == TIME_SECOND ? 1 : 2);
    case TIME_BIG_PM:
        return read_am_pm(r, "AM", "PM");
    case TIME_SMALL_PM:
        return read_am_pm(r, "am", "pm");
    case TIME_ZONE_NAME:
        return read_zone(r);
    case TIME_OFFSET:
        return read_offset(r, p);
    case TIME_FRACTION:
        return read_fraction(r, (size_t)p->digits);
    case TIME_FRACTION_TRIMMED:
        return !fraction_digits(r) || read_fraction(r, fraction_digits(r));
    default:
        return read_date_part(r, p);
    }
}

/* Completes and validates the date. A day of the year must agree with any given month and day. */
static bool resolve_date(struct time_parser *r)
{
    if (r->year_day >= 0) {
        int month = 1, day = r->year_day;
        if (day < 1 || day > month_start(r->year, 13) - month_start(r->year, 1))
            return false;
        for (; day > month_days(r->year, month); month++)
            day -= month_days(r->year, month);
        if ((r->month >= 0 && r->month != month) || (r->day >= 0 && r->day != day))
            return false;
        r->month = month;
        r->day = day;
    }
    r->month = r->month < 0 ? 1 : r->month;
    r->day = r->day < 0 ? 1 : r->day;
    return r->day >= 1 && r->day <= month_days(r->year, r->month);
}

/* Applies the parsed zone, or else the local one, to the time, its offset and its zone name. */
static void resolve_zone(struct arena *a, const struct time_parser *r, const char *local,
                         struct any_time *t)
{
    bool utc = isempty(local) || streq(local, "UTC");
    time_t wall = (time_t)t->s;
    struct tm tm;
    if (r->has_offset || r->zone.n) {
        t->offset = r->offset;
        if (r->zone.n > 3 && !r->has_offset)
            t->offset = atoi(r->zone.p + 3) * 3600;
        t->s -= r->has_offset ? t->offset : 0; /* "GMT+3" sets the offset but not the instant. */
        t->zone = r->zone.n ? arena_str(a, r->zone) : "";
        if (r->has_offset && !r->offset && utc)
            t->zone = "UTC";
    } else if (!r->utc && !utc && gmtime_r(&wall, &tm)) {
        tm.tm_isdst = -1;
        t->s = mktime(&tm);
        t->offset = (int32_t)tm.tm_gmtoff;
        t->zone = arena_strdup(a, tm.tm_zone);
    }
}

bool time_parse_layout(struct arena *a, struct str layout, struct str text, const char *zone_,
                       struct any_time *ret)
{
    struct time_parser r = {.text = text, .layout = layout, .month = -1, .day = -1, .year_day = -1};
    *ret = (struct any_time){.s = ANY_TIME_ZERO, .zone = "UTC"};
    for (struct time_part p = {.element = TIME_HOUR}; p.element;) {
        p = time_next_element(&r.layout);
        if (!read_literal(&r, p.before) || (p.element && !read_part(&r, &p)))
            return false;
    }
    if (r.text.n || !resolve_date(&r))
        return false;
    r.hour = r.pm && r.hour < 12 ? r.hour + 12 : r.am && r.hour == 12 ? 0 : r.hour;
    ret->s = (month_start(r.year, r.month) + r.day - 1) * DAY_SECONDS +
             (r.hour * 60 + r.minute) * 60 + r.second;
    ret->ns = r.ns;
    resolve_zone(a, &r, zone_, ret);
    return true;
}
