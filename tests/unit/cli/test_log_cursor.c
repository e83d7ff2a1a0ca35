// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/cmocka_all.h"

#include "base/base64.h"
#include "cli/log_cursor.h"

/* Feeds a heartbeat and one frame byte by byte, and checks the lines that result. */
static void expect_lines(struct log_cursor *l, int file, int end, const char *data,
                         const char *lines)
{
    cleanup_buf struct buf frame = {0}, out = {0};
    buf_printf(&frame, "{}\n{\"File\":\"a}.stdout.%d\",\"Offset\":%d,\"Data\":\"", file, end);
    base64_encode(&frame, str_of(data));
    buf_addz(&frame, "\"}");
    for (size_t i = 0; i < frame.n; i++)
        assert_int_equal(log_cursor_feed(l, str_n(frame.p + i, 1), &out), 0);
    assert_string_equal(nonull(out.p), lines);
}

static void expect_text(struct log_cursor *l, void (*step)(struct log_cursor *, struct buf *),
                        const char *text)
{
    cleanup_buf struct buf out = {0};
    step(l, &out);
    assert_string_equal(nonull(out.p), text);
}

static void a_resumed_log_repeats_nothing(void **state)
{
    struct log_cursor l = {"> ", 2};
    expect_text(&l, log_cursor_begin, "origin=end&lines=2&offset=240");
    expect_lines(&l, 3, 16, "one\ntw", "> one\n");
    assert_int_equal(log_cursor_feed(&l, str_of("{\"Data\":\"cut"), NULL), 0);
    expect_text(&l, log_cursor_begin, "origin=start&file=3&offset=16");
    expect_lines(&l, 2, 99, "older\n", "");
    expect_lines(&l, 3, 14, "one\n", "");
    expect_lines(&l, 3, 18, "two\n", "> two\n");
    expect_lines(&l, 4, 4, "\nend", "> \n");
    expect_lines(&l, 7, 1, ".",
                 "> [nomad: 2 log files were rotated away before they could be read]\n");
    expect_text(&l, log_cursor_end, "> end.\n");
}

static void a_tail_of_zero_shows_only_new_lines(void **state)
{
    struct log_cursor full = {"", 0}, empty = {"", 0};
    expect_lines(&full, 0, 50, "\n", "");
    expect_text(&full, log_cursor_begin, "origin=start&file=0&offset=50");
    expect_text(&full, log_cursor_end, "");
    log_cursor_caught_up(&empty);
    expect_lines(&empty, 0, 4, "new\n", "new\n");
    expect_text(&empty, log_cursor_end, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_resumed_log_repeats_nothing),
        cmocka_unit_test(a_tail_of_zero_shows_only_new_lines),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
