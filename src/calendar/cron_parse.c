// SPDX-License-Identifier: Apache-2.0
/* Parses cron expressions; cron.h describes the syntax. */
#include <ctype.h>
#include <errno.h>
#include <strings.h>

#include "calendar/cron.h"

#define BLANKS " \t\r\n"

static const char *const months[] = {"january",  "february", "march",  "april",     "may",
                                     "june",     "july",     "august", "september", "october",
                                     "november", "december", NULL};
static const char *const weekdays[] = {"sunday",   "monday", "tuesday",  "wednesday",
                                       "thursday", "friday", "saturday", NULL};

static const struct {
    const char *name;
    int min, max;
    const char *const *words;
} fields[CRON_FIELDS] = {
    {"second", 0, 59},
    {"minute", 0, 59},
    {"hour", 0, 23},
    {"day-of-month", 1, 31},
    {"month", 1, 12, months},
    {"day-of-week", 0, 6, weekdays},
    {"year", CRON_FIRST_YEAR, CRON_LAST_YEAR},
};

static const char *const shorthands[][2] = {
    {"@hourly", "0 * * * *"},   {"@daily", "0 0 * * *"},   {"@midnight", "0 0 * * *"},
    {"@weekly", "0 0 * * 0"},   {"@monthly", "0 0 1 * *"}, {"@yearly", "0 0 1 1 *"},
    {"@annually", "0 0 1 1 *"},
};

static bool take_prefix(const char **p, const char *word, size_t n)
{
    bool there = strncasecmp(*p, word, n) == 0;
    *p += there ? n : 0;
    return there;
}

static bool take_word(const char **p, const char *word)
{
    return take_prefix(p, word, strlen(word));
}

/* Returns -1 if there is no number in the range. */
static int take_number(const char **p, int min, int max)
{
    int v = isdigit((unsigned char)**p) ? 0 : -1;
    for (; isdigit((unsigned char)**p) && v <= max; ++*p)
        v = v * 10 + **p - '0';
    return v >= min && v <= max ? v : -1;
}

/* Sunday is 7, too. */
static int take_value(const char **p, enum cron_field f)
{
    for (int i = 0; fields[f].words && fields[f].words[i]; i++)
        if (take_word(p, fields[f].words[i]) || take_prefix(p, fields[f].words[i], 3))
            return fields[f].min + i;
    return take_number(p, fields[f].min, fields[f].max + (f == CRON_WEEKDAY));
}

static bool take_range(const char **p, enum cron_field f, int first, int last, struct cron *c)
{
    int step = take_word(p, "/") ? take_number(p, 1, fields[f].max) : 1;
    if (f == CRON_WEEKDAY && first == 7 && last != 7)
        first = 0;
    if (f == CRON_WEEKDAY && first > 0 && last == 0)
        last = 7;
    for (int v = first; step > 0 && v <= last; v += step) {
        int bit = f == CRON_WEEKDAY ? v % 7 : f == CRON_YEAR ? v - CRON_FIRST_YEAR : v;
        c->values[f][bit / 64] |= UINT64_C(1) << bit % 64;
    }
    return step > 0 && first <= last;
}

static bool take_item(const char **p, enum cron_field f, struct cron *c)
{
    if (take_word(p, "*") || take_word(p, "?")) {
        c->any[f] |= **p != '/';
        return take_range(p, f, fields[f].min, fields[f].max, c);
    }
    if (f == CRON_DAY && take_word(p, "L")) {
        *(take_word(p, "W") ? &c->last_working_day : &c->last_day) = true;
        return true;
    }
    int v = take_value(p, f);
    if (v < 0)
        return false;
    if (f == CRON_DAY && take_word(p, "W")) {
        c->near_days |= UINT32_C(1) << v;
        return true;
    }
    if (f == CRON_WEEKDAY && (**p == '#' || toupper((unsigned char)**p) == 'L')) {
        int week = *(*p)++ == '#' ? take_number(p, 1, 5) : 0;
        c->weeks[v % 7] |= (uint8_t)(1U << MAX(week, 0));
        return week >= 0;
    }
    int last = take_word(p, "-") ? take_value(p, f) : **p == '/' ? fields[f].max : v;
    return take_range(p, f, v, last, c);
}

static int parse_field(const char *text, enum cron_field f, struct cron *c, struct err *err)
{
    const char *end = text + strcspn(text, BLANKS), *p = text + strspn(text, ",");
    do {
        if (!take_item(&p, f, c) || (p < end && *p != ','))
            return err_set(err, -EINVAL,
                           "syntax error in %s field: '%.*s' (values go up from %d to %d)",
                           fields[f].name, (int)(end - text), text, fields[f].min, fields[f].max);
        p += strspn(p, ",");
    } while (p < end);
    return 0;
}

/* Nomad ignores what follows the seventh field, or a shorthand. */
int cron_parse(const char *text, struct cron *ret, struct err *err)
{
    const char *words[CRON_FIELDS], *p = text + strspn(text, BLANKS);
    struct cron c = {0};
    int n = 0;
    for (size_t i = 0; i < ARRAY_LEN(shorthands); i++)
        if (str_eqz(str_n(p, strcspn(p, BLANKS)), shorthands[i][0]))
            p = shorthands[i][1];
    for (; *p && n < CRON_FIELDS; p += strspn(p, BLANKS)) {
        words[n++] = p;
        p += strcspn(p, BLANKS);
    }
    if (n < 5)
        return err_set(err, -EINVAL,
                       "missing field(s): write minute, hour, day, month and weekday, or @hourly, "
                       "@daily, @weekly, @monthly, @yearly");
    for (int f = 0; f < CRON_FIELDS; f++) {
        int i = f - (n < CRON_FIELDS);
        if (parse_field(i < 0 ? "0" : i < n ? words[i] : "*", (enum cron_field)f, &c, err) < 0)
            return -EINVAL;
    }
    *ret = c;
    return 0;
}

int timetable_load(struct arena *a, const char *const *texts, size_t n, const char *zone,
                   struct timetable *ret, struct err *err)
{
    struct cron *crons = arena_array(a, struct cron, n + 1);
    const struct tz *z = NULL;
    struct err why;
    if (!crons)
        return err_set(err, -ENOMEM, "out of memory");
    for (size_t i = 0; i < n; i++)
        if (cron_parse(nonull(texts[i]), &crons[i], &why) < 0)
            return err_set(err, -EINVAL, "Invalid cron spec \"%s\": %s", nonull(texts[i]),
                           why.text);
    int r = tz_load(a, zone, &z);
    if (r < 0)
        return err_set(err, -EINVAL, "Invalid time zone \"%s\": %s", zone,
                       r == -ENOENT ? "it is not in /usr/share/zoneinfo" : strerror(-r));
    *ret = (struct timetable){crons, n, z};
    return 0;
}
