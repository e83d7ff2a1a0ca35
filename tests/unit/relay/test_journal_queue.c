// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/cmocka_all.h"

#include "relay/journal_queue.h"

struct fixture {
    struct journal_queue queue;
    struct buf out;
    nsec_t now;
};

static void clear_fixture(struct fixture *f)
{
    (void)journal_queue_clear(&f->queue);
    assert_int_equal(f->queue.bytes, 0);
    buf_free(&f->out);
}
#define FIXTURE(max_bytes)                                                                         \
    __attribute__((cleanup(clear_fixture))) struct fixture fixture = {0};                          \
    struct fixture *f = &fixture;                                                                  \
    journal_queue_init(&f->queue, max_bytes)

static struct journal_source *open_task(struct fixture *f, uint64_t task, uint64_t burst)
{
    const struct journal_options o = {str_of("F=1\n"), task, burst, 30000};
    return journal_queue_open(&f->queue, &o, f->now);
}

static void add(struct fixture *f, struct journal_source *s, const char *text, size_t times)
{
    while (times--)
        journal_queue_add(&f->queue, s, str_of(text), f->now);
}

static void run_task(struct fixture *f, uint64_t task, uint64_t burst, const char *text,
                     size_t times)
{
    struct journal_source *s = open_task(f, task, burst);
    add(f, s, text, times);
    journal_queue_close(&f->queue, s, f->now);
}

static const char *take(struct fixture *f)
{
    buf_reset(&f->out);
    journal_queue_take(&f->queue, f->now, &f->out);
    return f->out.n ? f->out.p : "";
}

static size_t count(const char *text, const char *word)
{
    size_t n = 0;
    for (; (text = strstr(text, word)); text++)
        n++;
    return n;
}

#define ENTRY(priority, message) "F=1\nPRIORITY=" #priority "\nMESSAGE=" message "\n\n"

static void lines_become_entries_however_they_are_written(void **state)
{
    static const char text[] = "<3>bad\r\n\n \n<8>odd\n<0>panic\n  F=2\nlast";
    for (size_t cut = 0; cut < sizeof(text); cut++) {
        FIXTURE(1 << 20);
        struct journal_source *s = open_task(f, 1, 0);
        journal_queue_add(&f->queue, s, str_n(text, cut), 0);
        add(f, s, text + cut, 1);
        assert_string_equal(take(f),
                            ENTRY(3, "bad") ENTRY(6, "<8>odd") ENTRY(1, "panic") ENTRY(6, "  F=2"));
        journal_queue_close(&f->queue, s, 0);
        assert_string_equal(take(f), ENTRY(6, "last"));
    }
}

static void a_long_line_is_split_and_counts_by_its_size(void **state)
{
    FIXTURE(1 << 20);
    run_task(f, 1, JOURNAL_LINE_MAX / JOURNAL_LINE_UNIT, "x", JOURNAL_LINE_MAX + 1);
    assert_int_equal(strspn(strchr(take(f), 'x'), "x"), JOURNAL_LINE_MAX);
    assert_int_equal(count(f->out.p, "N_DROPPED=1\n"), 1);
}

static void a_restarted_task_keeps_its_rate_limit_until_the_interval_ends(void **state)
{
    FIXTURE(1 << 20);
    run_task(f, 1, 5, "a\n", 3);
    assert_int_equal(count(take(f), "=a\n"), 3);
    f->now += 29 * NSEC_SEC;
    run_task(f, 1, 5, "a\n", 9);
    run_task(f, 2, 5, "b\n", 5);
    assert_int_equal(count(take(f), "=a\n"), 2);
    assert_int_equal(count(f->out.p, "=b\n"), 5);
    assert_int_equal(count(f->out.p, "N_DROPPED=7\n"), 1);
    f->now += NSEC_MIN;
    run_task(f, 1, 5, "a\n", 5);
    assert_int_equal(count(take(f), "=a\n"), 5);
    assert_int_equal(f->queue.tasks.n, 1);
}

static void drops_are_reported_although_the_task_falls_silent(void **state)
{
    FIXTURE(1 << 20);
    struct journal_source *s = open_task(f, 1, 1);
    add(f, s, "a\n", 4);
    assert_string_equal(take(f), ENTRY(6, "a"));
    f->now = journal_queue_next(&f->queue);
    assert_int_equal(f->now, JOURNAL_REPORT_DELAY);
    assert_int_equal(count(take(f), "N_DROPPED=3\n"), 1);
    assert_int_equal(journal_queue_next(&f->queue), INT64_MAX);
    journal_queue_close(&f->queue, s, f->now);
}

static void a_flood_neither_displaces_nor_delays_another_task(void **state)
{
    FIXTURE(40000);
    run_task(f, 1, 0, "a\n", 30000);
    run_task(f, 2, 0, "b\n", 1);
    size_t sent = count(take(f), "=a\n");
    assert_true(has_prefix(take(f), ENTRY(6, "b")));
    for (sent += count(f->out.p, "=a\n"); journal_queue_next(&f->queue) == 0;)
        sent += count(take(f), "=a\n");
    assert_in_range(sent, 9000, 10000);
    assert_int_equal(strtoul(strstr(f->out.p, "N_DROPPED=") + 10, NULL, 10), 30000 - sent);
    assert_non_null(strstr(f->out.p, "journald did not keep up"));
}

static void unsent_lines_are_counted_at_the_end(void **state)
{
    FIXTURE(1 << 20);
    run_task(f, 1, 2, "a\n", 5);
    assert_int_equal(journal_queue_clear(&f->queue), 5);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lines_become_entries_however_they_are_written),
        cmocka_unit_test(a_long_line_is_split_and_counts_by_its_size),
        cmocka_unit_test(a_restarted_task_keeps_its_rate_limit_until_the_interval_ends),
        cmocka_unit_test(drops_are_reported_although_the_task_falls_silent),
        cmocka_unit_test(a_flood_neither_displaces_nor_delays_another_task),
        cmocka_unit_test(unsent_lines_are_counted_at_the_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
