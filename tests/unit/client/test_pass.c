// SPDX-License-Identifier: Apache-2.0
/* The pass over changed allocations yields to the event loop. This file replaces the clock, the
 * timers and the evaluation of an allocation. */
#include "client/alloc/alloc_runner.h"
#include "tests/unit/cmocka_all.h"

static struct client_timer {
    client_timer_cb cb; /* NULL while the timer is stopped */
    uint64_t ms;
} timer;
static nsec_t clock_now;
static unsigned evaluated, passes;

nsec_t now_mono(void)
{
    return clock_now;
}

nsec_t now_wall(void)
{
    return clock_now;
}

void uuid_random(struct uuid *ret)
{
    fail();
}

struct client_timer *env_timer_new(const struct client_env *env, void *user)
{
    return &timer;
}

struct client_timer *env_timer_free(struct client_timer *t)
{
    return NULL;
}

void env_timer_start(struct client_timer *t, client_timer_cb cb, uint64_t ms)
{
    *t = (struct client_timer){cb, ms};
}

bool env_timer_is_set(const struct client_timer *t)
{
    return t->cb;
}

void alloc_runner_reconcile(struct alloc_runner *ar)
{
    evaluated++;
    clock_now += 60 * NSEC_MSEC;
}

static void on_passed(struct allocs *all)
{
    passes++;
}

static void run_timer(struct allocs *all)
{
    const client_timer_cb cb = timer.cb;
    timer.cb = NULL;
    if (cb)
        cb(all);
}

static void a_long_pass_continues_after_a_turn_of_the_loop(void **state)
{
    static const struct allocs_ops ops = {.pass_done = on_passed};
    static struct alloc_runner runners[3];
    static struct allocs all;
    assert_int_equal(allocs_init(&all, NULL, &ops), 0);
    for (size_t i = 0; i < ARRAY_LEN(runners); i++) {
        list_init(&runners[i].dirty_node);
        allocs_schedule(&all, &runners[i]);
    }
    run_timer(&all);
    assert_int_equal(evaluated, 2);
    assert_int_equal(passes, 1);
    assert_int_not_equal(timer.ms, 0);
    run_timer(&all);
    assert_int_equal(evaluated, 3);
    assert_int_equal(passes, 2);
    allocs_free(&all);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_long_pass_continues_after_a_turn_of_the_loop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
