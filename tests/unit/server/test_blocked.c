// SPDX-License-Identifier: Apache-2.0
#include "server/controllers/blocked.h"
#include "tests/unit/server/fixture.h"
#include "tests/unit/cmocka_all.h"

static struct ikv classes[] = {{"big", 1}, {"small", 0}};

static struct evaluation eval(unsigned n, const char *job)
{
    return (struct evaluation){.id = fx_id('e', n),
                               .ns = "default",
                               .job_id = job,
                               .status = EVAL_BLOCKED,
                               .class_eligibility = {classes, 2}};
}

/* Each job has a shape of its own, unless its ID begins like that of another one. */
static struct uuid add_seeing(struct blocked *b, const struct evaluation *e,
                              uint64_t capacity_index)
{
    const struct shape shape = {{(uint8_t)e->job_id[0], (uint8_t)e->ns[0]}};
    struct uuid dup;
    assert_int_equal(blocked_add(b, e, &shape, (struct capacity_indexes){capacity_index}, &dup), 0);
    return dup;
}

static void add(struct blocked *b, const struct evaluation *e)
{
    const struct uuid dup = add_seeing(b, e, 0);
    assert_true(uuid_is_zero(&dup));
}

/* Returns the numbers of the evaluations that are woken, as the digits of one number. */
static unsigned woken(struct blocked *b)
{
    unsigned digits = 0;
    cleanup_vec eval_ids ids = {0};
    assert_int_equal(blocked_wake(b, &ids), 0);
    for (size_t i = 0; i < ids.n; i++)
        digits = digits * 10 + ids.items[i].b[2];
    return digits;
}

static unsigned unblocked(struct blocked *b, const char *computed_class)
{
    blocked_unblock(b, computed_class, 10);
    return woken(b);
}

static void capacity_wakes_whom_it_may_serve(void **state)
{
    struct blocked *b = blocked_new();
    struct evaluation e = eval(1, "a"), escaped = eval(2, "b");
    escaped.class_eligibility = (struct imap){0};
    escaped.escaped_computed_class = true;
    add(b, &e);
    add(b, &escaped);
    assert_int_equal(unblocked(b, "small"), 2);
    assert_int_equal(blocked_count(b), 1);
    assert_int_equal(unblocked(b, "big"), 1);
    e.snapshot_index = 10;
    add(b, &e);
    assert_int_equal(woken(b), 0);
    blocked_unblock(b, "never seen", 11);
    assert_int_equal(woken(b), 1);
    blocked_free(b);
}

static void a_second_blocked_evaluation_of_a_job_replaces_the_first(void **state)
{
    struct blocked *b = blocked_new();
    struct evaluation first = eval(1, "a"), second = eval(2, "a"), elsewhere = eval(3, "a");
    struct uuid dup;
    elsewhere.ns = "other";
    add(b, &first);
    add(b, &first); /* again is harmless */
    add(b, &elsewhere);
    dup = add_seeing(b, &second, 0);
    assert_memory_equal(&dup, &first.id, sizeof(dup));
    assert_int_equal(blocked_count(b), 2);
    blocked_remove(b, &first.id);
    assert_int_equal(blocked_count(b), 2);
    blocked_remove(b, &second.id);
    add(b, &first);
    assert_int_equal(blocked_count(b), 2);
    assert_int_equal(unblocked(b, "big"), 13);
    blocked_free(b);
}

static void in_any_order_the_newest_blocked_evaluation_stays(void **state)
{
    struct blocked *b = blocked_new();
    struct evaluation newest = eval(1, "a"), older = eval(2, "a");
    struct uuid dup;
    newest.modify_index = 9;
    older.modify_index = 8;
    add(b, &newest);
    dup = add_seeing(b, &older, 0);
    assert_memory_equal(&dup, &older.id, sizeof(dup));
    assert_int_equal(blocked_count(b), 1);
    blocked_remove(b, &older.id);
    assert_int_equal(unblocked(b, "big"), 1);
    blocked_free(b);
}

static void what_is_kept_does_not_borrow(void **state)
{
    struct blocked *b = blocked_new();
    char job[] = "a", class[] = "small";
    struct ikv own[] = {{class, 0}};
    struct evaluation e = eval(1, job);
    e.class_eligibility = (struct imap){own, 1};
    add(b, &e);
    job[0] = class[0] = 'x';
    assert_int_equal(unblocked(b, "small"), 0);
    assert_int_equal(unblocked(b, "xmall"), 1);
    blocked_free(b);
}

/* Evaluations `first` to `last` form one queue, and are added out of order. */
static void add_queue(struct blocked *b, struct evaluation all[10], unsigned first, unsigned last,
                      int64_t priority)
{
    static char ids[10][3];
    for (unsigned parity = 0; parity < 2; parity++)
        for (unsigned n = first + parity; n <= last; n += 2) {
            ids[n][0] = (char)('a' + first);
            ids[n][1] = (char)('0' + n);
            all[n] = eval(n, ids[n]);
            all[n].create_index = n;
            all[n].priority = priority;
            add(b, &all[n]);
        }
}

static void fail_at(struct blocked *b, struct evaluation *e, uint64_t snapshot, uint64_t capacity)
{
    e->snapshot_index = snapshot;
    add_seeing(b, e, capacity);
}

static void a_queue_wakes_from_its_head_until_one_comes_back(void **state)
{
    struct blocked *b = blocked_new();
    struct evaluation e[10];
    add_queue(b, e, 1, 9, 50);
    assert_int_equal(unblocked(b, "big"), 1);
    assert_int_equal(woken(b), 0);
    blocked_remove(b, &e[1].id);
    assert_int_equal(woken(b), 23);
    blocked_remove(b, &e[2].id);
    assert_int_equal(woken(b), 45);
    fail_at(b, &e[4], 12, 10);
    fail_at(b, &e[3], 11, 10);
    blocked_remove(b, &e[5].id);
    assert_int_equal(woken(b), 0);
    blocked_unblock(b, "big", 20);
    assert_int_equal(woken(b), 3);
    fail_at(b, &e[3], 21, 22); /* More capacity has appeared while it ran. */
    assert_int_equal(woken(b), 3);
    blocked_free(b);
}

static void a_higher_priority_goes_first_but_cannot_starve_a_lower_one(void **state)
{
    struct blocked *b = blocked_new();
    struct evaluation e[10];
    add_queue(b, e, 1, 2, 10);
    add_queue(b, e, 5, 9, 90);
    assert_int_equal(unblocked(b, "big"), 5);
    blocked_remove(b, &e[5].id);
    assert_int_equal(woken(b), 67);
    fail_at(b, &e[6], 11, 12);
    fail_at(b, &e[7], 11, 12);
    assert_int_equal(woken(b), 61);
    blocked_free(b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(capacity_wakes_whom_it_may_serve),
        cmocka_unit_test(a_second_blocked_evaluation_of_a_job_replaces_the_first),
        cmocka_unit_test(in_any_order_the_newest_blocked_evaluation_stays),
        cmocka_unit_test(what_is_kept_does_not_borrow),
        cmocka_unit_test(a_queue_wakes_from_its_head_until_one_comes_back),
        cmocka_unit_test(a_higher_priority_goes_first_but_cannot_starve_a_lower_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
