// SPDX-License-Identifier: Apache-2.0
/* Runs periodic jobs for years of virtual time, with leader changes and clock jumps, and checks the
 * launches against docs/batch.md. The C library provides the expected times. */
#include "rpc/messages_job.h"
#include "tests/unit/cmocka_all.h"

#include <time.h>

#include "base/log.h"
#include "base/date.h"
#include "tests/sim/server/world.h"

#define START INT64_C(1672531200) /* 2023-01-01 */

static struct world w;
static VEC(int64_t) launched; /* The launch times in the children's IDs. */

static void after_entry(void *ctx, const struct command *c, const struct fsm_result *r)
{
    const struct evaluation *e = c->type == CMD_PERIODIC && c->evals.n ? c->evals.items[0] : NULL;
    cleanup_snap struct snap *snap = state_pin(w.v.state);
    if (e && state_get_eval(snap, &e->id))
        assert_int_equal(vec_push(&launched, strtoll(strrchr(e->job_id, '-') + 1, NULL, 10)), 0);
}

static void advance_time(nsec_t t)
{
    venv_run(&w.v, w.v.now + t);
}

static void set_clock(int64_t second)
{
    w.v.ahead = second * NSEC_SEC - w.v.now;
}

/* There are no nodes, so a run with a non-zero count never ends. */
static void start_periodic_job(struct periodic_config p, int64_t count)
{
    p.enabled = true;
    world_init(&w, 1, START * NSEC_SEC, NULL, 0);
    w.quiet = true;
    w.v.before = NULL;
    w.v.after = after_entry;
    world_lead(&w);
    world_send(&w, launcher_call("night", &p, count));
    advance_time(NSEC_SEC / 2);
}

static int teardown(void **state)
{
    world_free(&w);
    vec_free(&launched);
    return 0;
}

static struct run_record get_run_record(void)
{
    cleanup_snap struct snap *snap = state_pin(w.v.state);
    const struct run_record *r = state_get_job_summary(snap, "default", "night")->runs;
    return r ? *r : (struct run_record){0};
}

static void change_leader(nsec_t gap)
{
    world_depose(&w);
    advance_time(gap);
    world_lead(&w);
}

static nsec_t up_to_ms(uint64_t n)
{
    return (nsec_t)venv_roll(&w.v, n) * NSEC_MSEC;
}

/* Each year, daylight saving time skips 02:30 once and repeats it once. */
static void three_years_have_each_launch_once_whoever_leads(void **state)
{
    size_t n = 0;
    start_periodic_job((struct periodic_config){.spec = "30 2 * * *", .time_zone = "Europe/Berlin"},
                       0);
    setenv("TZ", "Europe/Berlin", 1);
    tzset();
    for (time_t t = START; t < month_start(2026, 1) * DAY_SECONDS; t += 1800) {
        struct tm tm;
        if (!localtime_r(&t, &tm) || tm.tm_hour != 2 || tm.tm_min != 30)
            continue;
        set_clock(t - 3);
        while (w.v.now + w.v.ahead < (t + 3) * NSEC_SEC) {
            change_leader(up_to_ms(300));
            advance_time(
                up_to_ms(venv_roll(&w.v, 2) ? 100 : 1000)); /* An entry is often in flight. */
        }
        set_clock(t - 1); /* The next leader's clock is slow. */
        change_leader(0);
        advance_time(2 * NSEC_SEC);
        assert_int_equal(launched.n, ++n);
        assert_int_equal(launched.items[n - 1], t);
    }
    assert_int_equal(n, 365 + 366 + 365);
    assert_int_equal(get_run_record().failed, n); /* A run without work counts as stopped. */
    assert_int_equal(get_run_record().missed, 0);
}

static void a_short_outage_and_updates_lose_no_launch(void **state)
{
    const struct periodic_config each_second = {.enabled = true, .spec = "* * * * * * *"};
    start_periodic_job(each_second, 0);
    for (int i = 0; i < 10; i++) {
        change_leader(up_to_ms(50000));
        struct rpc_call *update = launcher_call("night", &each_second, 0);
        ((struct job_register_args *)update->args)->job->priority = 1 + i;
        world_send(&w, update);
        advance_time(5 * NSEC_SEC);
    }
    assert_true((int64_t)launched.n >= w.v.now / NSEC_SEC - START - 1);
    for (size_t i = 0; i < launched.n; i++)
        assert_int_equal(launched.items[i] - START, i + 1);
}

static void after_a_long_outage_the_last_launch_is_made_up_for(void **state)
{
    start_periodic_job((struct periodic_config){.spec = "@hourly"}, 0);
    change_leader(5 * NSEC_HOUR + 20 * NSEC_MIN);
    advance_time(NSEC_MIN);
    assert_int_equal(launched.n, 1);
    assert_int_equal(launched.items[0] - START, 18000);
    assert_int_equal(get_run_record().missed, 4);
}

static void a_clock_that_was_a_year_ahead_costs_one_launch_and_stops_none(void **state)
{
    start_periodic_job((struct periodic_config){.spec = "*/10 * * * *"}, 0);
    set_clock(START + 365 * DAY_SECONDS + 100);
    advance_time(NSEC_MIN);
    set_clock(START + 500);
    advance_time(2 * NSEC_MIN);
    assert_int_equal(launched.n, 2);
    assert_int_equal(launched.items[1], START + 600);
}

static void no_leader_launches_beside_a_run_that_forbids_it(void **state)
{
    start_periodic_job((struct periodic_config){.spec = "* * * * *", .prohibit_overlap = true}, 1);
    for (int i = 0; i < 5; i++) {
        change_leader(NSEC_SEC);
        advance_time(NSEC_MIN);
    }
    assert_int_equal(launched.n, 1);
    assert_int_equal(get_run_record().skipped, 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(three_years_have_each_launch_once_whoever_leads, teardown),
        cmocka_unit_test_teardown(a_short_outage_and_updates_lose_no_launch, teardown),
        cmocka_unit_test_teardown(after_a_long_outage_the_last_launch_is_made_up_for, teardown),
        cmocka_unit_test_teardown(a_clock_that_was_a_year_ahead_costs_one_launch_and_stops_none,
                                  teardown),
        cmocka_unit_test_teardown(no_leader_launches_beside_a_run_that_forbids_it, teardown),
    };
    log_set_level(LOGL_ERROR + 1);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
