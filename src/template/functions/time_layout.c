// SPDX-License-Identifier: Apache-2.0
/* Splits Go time layouts into elements, and formats times with them. */
#include <ctype.h>
#include <stdio.h>
#include <time.h>

#include "template/functions/time.h"

const char *const time_months[] = {"January",   "February", "March",    "April",
                                   "May",       "June",     "July",     "August",
                                   "September", "October",  "November", "December"};
const char *const time_days[] = {"Sunday",   "Monday", "Tuesday", "Wednesday",
                                 "Thursday", "Friday", "Saturday"};

/* An element is listed before those that are its prefixes. With `word`, no lower-case letter may
 * follow. */
static const struct element {
    const char *text;
    enum time_element element;
    bool word;
} elements[] = {
    {"January", TIME_LONG_MONTH},
    {"Jan", TIME_MONTH, true},
    {"Monday", TIME_LONG_DAY},
    {"Mon", TIME_DAY, true},
    {"MST", TIME_ZONE_NAME},
    {"01", TIME_ZERO_MONTH},
    {"02", TIME_ZERO_DATE},
    {"03", TIME_ZERO_HOUR12},
    {"04", TIME_ZERO_MINUTE},
    {"05", TIME_ZERO_SECOND},
    {"06", TIME_YEAR},
    {"002", TIME_ZERO_YEAR_DAY},
    {"15", TIME_HOUR},
    {"1", TIME_NUM_MONTH},
    {"2006", TIME_LONG_YEAR},
    {"2", TIME_NUM_DATE},
    {"__2", TIME_WIDE_YEAR_DAY},
    {"_2", TIME_WIDE_DATE},
    {"3", TIME_HOUR12},
    {"4", TIME_MINUTE},
    {"5", TIME_SECOND},
    {"PM", TIME_BIG_PM},
    {"pm", TIME_SMALL_PM},
};
static const struct offset {
    const char *text; /* The text after the sign or the Z. */
    bool colon, minutes, seconds;
} offsets[] = {
    {"070000", false, true, true}, {"07:00:00", true, true, true}, {"0700", false, true, false},
    {"07:00", true, true, false},  {"07", false, false, false},
};

static bool starts_with(struct str s, const char *z)
{
    return s.n >= strlen(z) && memcmp(s.p, z, strlen(z)) == 0;
}

static size_t offset_at(struct str s, struct time_part *p)
{
    if (!s.n || (*s.p != '-' && *s.p != 'Z'))
        return 0;
    for (size_t i = 0; i < ARRAY_LEN(offsets); i++) {
        const struct offset *o = &offsets[i];
        if (!starts_with(str_n(s.p + 1, s.n - 1), o->text))
            continue;
        p->element = TIME_OFFSET;
        p->z = *s.p == 'Z';
        p->colon = o->colon;
        p->minutes = o->minutes;
        p->seconds = o->seconds;
        return strlen(o->text) + 1;
    }
    return 0;
}

static size_t fraction_at(struct str s, struct time_part *p)
{
    size_t n = 1;
    if (s.n < 2 || (*s.p != '.' && *s.p != ',') || (s.p[1] != '0' && s.p[1] != '9'))
        return 0;
    while (n < s.n && s.p[n] == s.p[1])
        n++;
    if (n < s.n && isdigit((unsigned char)s.p[n]))
        return 0;
    p->element = s.p[1] == '0' ? TIME_FRACTION : TIME_FRACTION_TRIMMED;
    p->digits = (int)MIN(n - 1, (size_t)9);
    p->separator = *s.p;
    return n;
}

static size_t element_at(struct str s, struct time_part *p)
{
    size_t n = offset_at(s, p);
    if (n || (n = fraction_at(s, p)) || starts_with(s, "_2006"))
        return n;
    for (size_t i = 0; i < ARRAY_LEN(elements); i++) {
        n = strlen(elements[i].text);
        if (!starts_with(s, elements[i].text) ||
            (elements[i].word && n < s.n && s.p[n] >= 'a' && s.p[n] <= 'z'))
            continue;
        p->element = elements[i].element;
        return n;
    }
    return 0;
}

struct time_part time_next_element(struct str *layout)
{
    struct time_part p = {.before = *layout};
    for (size_t i = 0; i < layout->n; i++) {
        size_t n = element_at(str_n(layout->p + i, layout->n - i), &p);
        if (!n)
            continue;
        p.before.n = i;
        *layout = str_n(layout->p + i + n, layout->n - i - n);
        return p;
    }
    layout->n = 0;
    return p;
}

/* ---- formatting ---- */

static void add_offset(struct buf *b, const struct time_part *p, int offset)
{
    int size = abs(offset);
    if (p->z && offset == 0) {
        buf_addc(b, 'Z');
        return;
    }
    buf_printf(b, "%c%02d", offset / 60 < 0 ? '-' : '+', size / 3600);
    if (p->minutes)
        buf_printf(b, "%s%02d", p->colon ? ":" : "", size / 60 % 60);
    if (p->seconds)
        buf_printf(b, "%s%02d", p->colon ? ":" : "", size % 60);
}

static void add_fraction(struct buf *b, const struct time_part *p, int ns)
{
    char z[16];
    int n = p->digits;
    snprintf(z, sizeof(z), "%09d", ns);
    while (p->element == TIME_FRACTION_TRIMMED && n && z[n - 1] == '0')
        n--;
    if (n)
        buf_printf(b, "%c%.*s", p->separator, n, z);
}

static void add_clock(struct buf *b, const struct time_part *p, const struct tm *tm)
{
    int hour12 = tm->tm_hour % 12 ? tm->tm_hour % 12 : 12;
    switch (p->element) {
    case TIME_HOUR:
        buf_printf(b, "%02d", tm->tm_hour);
        break;
    case TIME_HOUR12:
    case TIME_ZERO_HOUR12:
        buf_printf(b, "%0*d", p->element == TIME_HOUR12 ? 1 : 2, hour12);
        break;
    case TIME_MINUTE:
    case TIME_ZERO_MINUTE:
        buf_printf(b, "%0*d", p->element == TIME_MINUTE ? 1 : 2, tm->tm_min);
        break;
    case TIME_SECOND:
    case TIME_ZERO_SECOND:
        buf_printf(b, "%0*d", p->element == TIME_SECOND ? 1 : 2, tm->tm_sec);
        break;
    case TIME_BIG_PM:
        buf_addz(b, tm->tm_hour >= 12 ? "PM" : "AM");
        break;
    case TIME_SMALL_PM:
        buf_addz(b, tm->tm_hour >= 12 ? "pm" : "am");
        break;
    default:
        break;
    }
}

static void add_date(struct buf *b, const struct time_part *p, const struct tm *tm)
{
    static const char *const forms[] = {
        [TIME_NUM_MONTH] = "%d",       [TIME_ZERO_MONTH] = "%02d", [TIME_NUM_DATE] = "%d",
        [TIME_WIDE_DATE] = "%2d",      [TIME_ZERO_DATE] = "%02d",  [TIME_WIDE_YEAR_DAY] = "%3d",
        [TIME_ZERO_YEAR_DAY] = "%03d", [TIME_LONG_YEAR] = "%04d",  [TIME_YEAR] = "%02d",
    };
    int year = tm->tm_year + 1900, number = tm->tm_mday;
    switch (p->element) {
    case TIME_LONG_MONTH:
    case TIME_MONTH:
        buf_printf(b, p->element == TIME_MONTH ? "%.3s" : "%s", time_months[tm->tm_mon]);
        return;
    case TIME_LONG_DAY:
    case TIME_DAY:
        buf_printf(b, p->element == TIME_DAY ? "%.3s" : "%s", time_days[tm->tm_wday]);
        return;
    case TIME_NUM_MONTH:
    case TIME_ZERO_MONTH:
        number = tm->tm_mon + 1;
        break;
    case TIME_WIDE_YEAR_DAY:
    case TIME_ZERO_YEAR_DAY:
        number = tm->tm_yday + 1;
        break;
    case TIME_LONG_YEAR:
    case TIME_YEAR:
        number = p->element == TIME_YEAR ? abs(year) % 100 : year;
        break;
    default:
        break;
    }
    buf_printf(b, forms[p->element], number);
}

void time_format_layout(struct buf *b, struct any_time t, struct str layout)
{
    time_t s = (time_t)(t.s + t.offset);
    struct tm tm;
    if (!gmtime_r(&s, &tm))
        return;
    while (layout.n) {
        struct time_part p = time_next_element(&layout);
        buf_add_str(b, p.before);
        if (p.element == TIME_OFFSET || (p.element == TIME_ZONE_NAME && isempty(t.zone)))
            add_offset(b, p.element == TIME_OFFSET ? &p : &(struct time_part){.minutes = true},
                       t.offset);
        else if (p.element == TIME_ZONE_NAME)
            buf_addz(b, t.zone);
        else if (p.element == TIME_FRACTION || p.element == TIME_FRACTION_TRIMMED)
            add_fraction(b, &p, t.ns);
        else if (p.element >= TIME_HOUR && p.element != TIME_LONG_YEAR && p.element != TIME_YEAR)
            add_clock(b, &p, &tm);
        else if (p.element != TIME_NONE)
            add_date(b, &p, &tm);
    }
}
