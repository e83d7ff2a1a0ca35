// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/cmocka_all.h"

#include <errno.h>
#include <stdio.h>
#include <time.h>

#include "base/date.h"
#include "model/launch.h"

static const char *facts;

static nsec_t time_of(const char *text)
{
    nsec_t t = 0;
    assert_int_equal(time_parse_rfc3339(str_of(text), &t), 0);
    return t;
}

static bool agrees(char *row)
{
    cleanup_arena struct arena *a = arena_new(0);
    const char *text = strsep(&row, "\t"), *zone = strsep(&row, "\t");
    int64_t at = strtoll(strsep(&row, "\t"), NULL, 10);
    struct timetable t;
    if (timetable_load(a, &text, 1, zone, &t, NULL) < 0)
        return streq(row, "refused\n");
    for (const char *step; (step = strsep(&row, " "));) {
        int64_t next = timetable_next(&t, at);
        if (next == CRON_NEVER)
            return streq(step, "never\n");
        if (next - at != strtoll(step, NULL, 10) ||
            timetable_last(&t, at - DAY_SECONDS, next) != next ||
            timetable_last(&t, at, next - 1) != at)
            return false;
        at = next;
    }
    return true;
}

static void launch_times_are_those_of_nomads_library(void **state)
{
    FILE *f = fopen(facts, "re");
    char row[300];
    size_t n = 0, bad = 0;
    assert_non_null(f);
    for (; fgets(row, sizeof(row), f); n++)
        if (!agrees(row) && bad++ < 20)
            print_message("row %zu: %s\n", n + 1, row);
    fclose(f);
    assert_int_equal(bad, 0);
    assert_true(n >= 1000);
}

static void assert_as_libc(const struct tz *z, time_t t)
{
    struct tm tm;
    assert_non_null(localtime_r(&t, &tm));
    assert_int_equal(tz_at(z, t).offset, tm.tm_gmtoff);
    assert_true(str_eqz(tz_at(z, t).name, tm.tm_zone));
}

static void zones_are_those_of_the_c_library_until_2100(void **state)
{
    static const char *const names[] = {"Europe/Berlin",       "Europe/Dublin",  "America/Santiago",
                                        "America/Nuuk",        "Asia/Kathmandu", "Asia/Jerusalem",
                                        "Australia/Lord_Howe", "Pacific/Apia"};
    cleanup_arena struct arena *a = arena_new(0);
    const struct tz *z;
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        assert_int_equal(tz_load(a, names[i], &z), 0);
        setenv("TZ", names[i], 1);
        tzset();
        for (int64_t t = 0; t < month_start(2100, 1) * DAY_SECONDS;
             t = MIN(tz_at(z, t).until, t + 30 * DAY_SECONDS)) {
            assert_as_libc(z, t - 1);
            assert_as_libc(z, t);
        }
    }
    assert_int_equal(tz_load(a, "Europe", &z), -ENOENT);
    assert_int_equal(tz_load(a, "../../../etc/localtime", &z), -ENOENT);
    assert_int_equal(tz_load(a, "zone.tab", &z), -EBADMSG);
}

static void a_range_of_weekdays_may_end_on_sunday_and_none_goes_backwards(void **state)
{
    struct cron c;
    struct err err;
    assert_int_equal(cron_parse("0 0 * * FRI-SUN", &c, &err), 0);
    assert_int_equal(c.values[CRON_WEEKDAY][0], 0x61);
    assert_int_equal(cron_parse("0 22-2 * * *", &c, &err), -EINVAL);
    assert_string_equal(err.text, "syntax error in hour field: '22-2' (values go up from 0 to 23)");
}

static void a_schedule_is_open_from_its_start_to_its_end_also_overnight(void **state)
{
    static const struct {
        const char *now, *until;
        int open;
    } rows[] = {
        {"2024-01-05T20:59:59Z", "2024-01-05T21:00:00Z", 0}, /* a Friday */
        {"2024-01-05T21:00:00Z", "2024-01-06T05:30:00Z", 1},
        {"2024-01-06T05:29:59Z", "2024-01-06T05:30:00Z", 1},
        {"2024-01-06T05:30:00Z", "2024-01-07T05:30:00Z", 0},
        {"2024-01-06T22:00:00Z", "2024-01-07T05:30:00Z", 0},
    };
    cleanup_arena struct arena *a = arena_new(0);
    struct schedule_cron nights = {"0 22 * * MON-FRI *", "30 6", "Europe/Berlin"};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        nsec_t until = 0;
        assert_int_equal(schedule_is_open(a, &(struct task_schedule){&nights}, time_of(rows[i].now),
                                          &until, NULL),
                         rows[i].open);
        assert_int_equal(until, time_of(rows[i].until));
    }
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(launch_times_are_those_of_nomads_library),
        cmocka_unit_test(zones_are_those_of_the_c_library_until_2100),
        cmocka_unit_test(a_range_of_weekdays_may_end_on_sunday_and_none_goes_backwards),
        cmocka_unit_test(a_schedule_is_open_from_its_start_to_its_end_also_overnight),
    };
    facts = argv[argc - 1];
    return cmocka_run_group_tests(tests, NULL, NULL);
}
