// SPDX-License-Identifier: Apache-2.0
/* Tests task hooks. Whichever hook fails, at once or later, every started hook is undone exactly
 * once, in reverse order. */
#include <errno.h>
#include <stdio.h>

#include "client/task/hooks.h"
#include "tests/unit/cmocka_all.h"

enum { ROWS = 5 };
enum how { FINE, FAILS, WAITS, WAITS_AND_FAILS };

/* The scripted behaviour of each hook, and a trace of the calls, such as "b0 b1 u1 u0". */
struct life {
    struct hooks s;
    enum how begin[ROWS], undo[ROWS];
    bool waiting[ROWS];
    char said[200];
};

static void say(struct life *l, char what, int row)
{
    size_t n = strlen(l->said);
    snprintf(l->said + n, sizeof(l->said) - n, "%s%c%d", n ? " " : "", what, row);
}

static int scripted_result(struct life *l, enum how how, int row, struct err *err)
{
    l->waiting[row] = how >= WAITS;
    return l->waiting[row] ? HOOK_WAITS : how == FAILS ? err_set(err, -EIO, "row %d", row) : 0;
}

#define ROW(i, is_each)                                                                            \
    static int begin_##i(void *of, struct hook_failure *f)                                         \
    {                                                                                              \
        struct life *l = of;                                                                       \
        say(l, 'b', i);                                                                            \
        return scripted_result(l, l->begin[i], i, &f->err);                                        \
    }                                                                                              \
    static void cancel_##i(void *of)                                                               \
    {                                                                                              \
        struct life *l = of;                                                                       \
        say(l, 'c', i);                                                                            \
        assert_true(l->waiting[i]);                                                                \
        l->waiting[i] = false;                                                                     \
    }                                                                                              \
    static int undo_##i(void *of, struct err *err)                                                 \
    {                                                                                              \
        struct life *l = of;                                                                       \
        say(l, 'u', i);                                                                            \
        return scripted_result(l, l->undo[i], i, err);                                             \
    }                                                                                              \
    static const struct hook row_##i = {.name = #i,                                                \
                                        .per_attempt = (is_each),                                  \
                                        .begin = begin_##i,                                        \
                                        .cancel = cancel_##i,                                      \
                                        .undo = undo_##i};

ROW(0, false)
ROW(1, true)
ROW(2, false)
ROW(3, true)
ROW(4, true)

static const struct hook *const rows[] = {&row_0, &row_1, &row_2, &row_3, &row_4, NULL};

static void on_ready(void *of)
{
    say(of, 'R', 0);
}

static void on_failed(void *of, const struct hook *step, const struct hook_failure *f)
{
    char text[20];
    snprintf(text, sizeof(text), "row %s", step->name);
    assert_string_equal(f->err.text, text);
    assert_int_equal(f->error, -EIO);
    say(of, 'F', atoi(step->name));
}

static void on_undone(void *of, bool all, bool broken)
{
    say(of, broken ? 'X' : 'U', all);
}

/* Completes each waiting hook with its scripted result. */
static void finish_waiting(struct life *l)
{
    for (int i = 0; i < ROWS; i++) {
        if (!l->waiting[i])
            continue;
        enum how how = l->s.phase == HOOKS_UNDO ? l->undo[i] : l->begin[i];
        struct hook_failure f = {0};
        int r = how == WAITS_AND_FAILS ? err_set(&f.err, -EIO, "row %d", i) : 0;
        l->waiting[i] = false;
        hooks_complete(&l->s, r, &f);
        i = -1;
    }
}

static struct life begin(enum how all)
{
    static const struct hooks_ops ops = {
        .ready = on_ready, .failed = on_failed, .undone = on_undone};
    struct life l = {0};
    for (int i = 0; i < ROWS; i++)
        l.begin[i] = l.undo[i] = all;
    hooks_init(&l.s, rows, &ops, NULL, false);
    return l;
}

#define SAID(l, text)                                                                              \
    do {                                                                                           \
        assert_string_equal((l)->said, text);                                                      \
        (l)->said[0] = 0;                                                                          \
    } while (0)

static void attempts_repeat_what_is_done_each_time(void **state)
{
    for (enum how how = FINE; how <= WAITS; how += WAITS) {
        struct life l = begin(how);
        l.s.owner = &l;
        hooks_begin(&l.s);
        finish_waiting(&l);
        SAID(&l, "b0 b1 b2 b3 b4 R0");
        assert_true(hooks_setup_done(&l.s));
        hooks_undo(&l.s, false);
        finish_waiting(&l);
        SAID(&l, "u4 u3 u1 U0");
        hooks_begin(&l.s);
        finish_waiting(&l);
        SAID(&l, "b1 b3 b4 R0");
        hooks_undo(&l.s, true);
        finish_waiting(&l);
        SAID(&l, "u4 u3 u2 u1 u0 U1");
        hooks_undo(&l.s, true);
        SAID(&l, "U1");
    }
}

static void a_failure_in_any_row_undoes_what_began(void **state)
{
    static const char *const said[ROWS] = {"b0 F0", "b0 b1 u1 F1", "b0 b1 b2 u1 F2",
                                           "b0 b1 b2 b3 u3 u1 F3", "b0 b1 b2 b3 b4 u4 u3 u1 F4"};
    static const char *const later[ROWS] = {"u0 U1", "u0 U1", "u2 u0 U1", "u2 u0 U1", "u2 u0 U1"};
    for (int bad = 0; bad < ROWS; bad++)
        for (enum how how = FAILS; how <= WAITS_AND_FAILS; how += 2) {
            struct life l = begin(FINE);
            l.s.owner = &l;
            l.begin[bad] = how;
            hooks_begin(&l.s);
            finish_waiting(&l);
            SAID(&l, said[bad]);
            hooks_undo(&l.s, true);
            SAID(&l, later[bad]);
        }
}

static void what_cannot_be_undone_keeps_no_other_from_it(void **state)
{
    for (int bad = 0; bad < ROWS; bad++)
        for (enum how how = FAILS; how <= WAITS_AND_FAILS; how += 2) {
            struct life l = begin(FINE);
            l.s.owner = &l;
            l.undo[bad] = how;
            hooks_begin(&l.s);
            SAID(&l, "b0 b1 b2 b3 b4 R0");
            hooks_undo(&l.s, true);
            finish_waiting(&l);
            SAID(&l, "u4 u3 u2 u1 u0 X1");
        }
}

static void what_is_not_wanted_any_more_is_cancelled_in_any_row(void **state)
{
    static const char *const said[ROWS] = {"b0 c0 U0", "b0 b1 c1 u1 U0", "b0 b1 b2 c2 u1 U0",
                                           "b0 b1 b2 b3 c3 u3 u1 U0",
                                           "b0 b1 b2 b3 b4 c4 u4 u3 u1 U0"};
    for (int slow = 0; slow < ROWS; slow++) {
        struct life l = begin(FINE);
        l.s.owner = &l;
        l.begin[slow] = WAITS;
        hooks_begin(&l.s);
        hooks_undo(&l.s, false);
        SAID(&l, said[slow]);
    }
}

static void what_cannot_be_cancelled_ends_first(void **state)
{
    struct hook slow = row_1;
    const struct hook *const table[] = {&row_0, &slow, &row_2, NULL};
    struct life l = begin(FINE);
    slow.cancel = NULL;
    l.s.owner = &l;
    l.s.table = table;
    for (int fails = 0; fails < 2; fails++) {
        l.begin[1] = fails ? WAITS_AND_FAILS : WAITS;
        hooks_begin(&l.s);
        hooks_undo(&l.s, false);
        SAID(&l, fails ? "b1" : "b0 b1");
        hooks_undo(&l.s, fails);
        finish_waiting(&l);
        SAID(&l, fails ? "u1 u0 U1" : "u1 U0");
    }
    hooks_begin(&l.s);
    hooks_undo(&l.s, false);
    hooks_begin(&l.s);
    l.begin[1] = FINE;
    finish_waiting(&l);
    SAID(&l, "b0 b1 u1 b1 b2 R0");
}

static void the_next_attempt_waits_until_the_last_is_undone(void **state)
{
    struct life l = begin(FINE);
    l.s.owner = &l;
    l.undo[3] = WAITS;
    hooks_begin(&l.s);
    hooks_undo(&l.s, false);
    hooks_begin(&l.s);
    SAID(&l, "b0 b1 b2 b3 b4 R0 u4 u3");
    finish_waiting(&l);
    SAID(&l, "u1 b1 b3 b4 R0");
}

/* An agent that restarts while an image is on its way need not fetch the artifacts again. */
static void what_has_no_begin_is_not_waited_for(void **state)
{
    const struct hook only_started = {.name = "2"};
    const struct hook *const table[] = {&row_0, &row_1, &only_started, NULL};
    struct life l = begin(FINE);
    l.s.owner = &l;
    l.s.table = table;
    assert_false(hooks_setup_done(&l.s));
    l.begin[1] = WAITS;
    hooks_begin(&l.s);
    assert_true(hooks_setup_done(&l.s));
}

static void an_attempt_begins_though_the_last_could_not_be_undone_yet(void **state)
{
    struct life l = begin(FINE);
    l.s.owner = &l;
    l.undo[3] = WAITS;
    hooks_begin(&l.s);
    hooks_undo(&l.s, false);
    hooks_begin(&l.s);
    l.waiting[3] = false;
    hooks_complete(&l.s, -ECONNRESET, NULL);
    SAID(&l, "b0 b1 b2 b3 b4 R0 u4 u3 b1 b3 b4 R0");
    l.undo[3] = FINE;
    hooks_undo(&l.s, true);
    SAID(&l, "u4 u3 u2 u1 u0 U1");
}

static void an_end_that_comes_while_an_attempt_is_undone_undoes_all(void **state)
{
    struct life l = begin(FINE);
    l.s.owner = &l;
    l.undo[1] = WAITS;
    hooks_begin(&l.s);
    hooks_undo(&l.s, false);
    hooks_undo(&l.s, true);
    finish_waiting(&l);
    SAID(&l, "b0 b1 b2 b3 b4 R0 u4 u3 u1 u2 u0 U1");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(attempts_repeat_what_is_done_each_time),
        cmocka_unit_test(a_failure_in_any_row_undoes_what_began),
        cmocka_unit_test(what_cannot_be_undone_keeps_no_other_from_it),
        cmocka_unit_test(what_is_not_wanted_any_more_is_cancelled_in_any_row),
        cmocka_unit_test(what_cannot_be_cancelled_ends_first),
        cmocka_unit_test(the_next_attempt_waits_until_the_last_is_undone),
        cmocka_unit_test(what_has_no_begin_is_not_waited_for),
        cmocka_unit_test(an_attempt_begins_though_the_last_could_not_be_undone_yet),
        cmocka_unit_test(an_end_that_comes_while_an_attempt_is_undone_undoes_all),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
