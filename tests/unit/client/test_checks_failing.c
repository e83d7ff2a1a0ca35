// SPDX-License-Identifier: Apache-2.0
/* Tests when a client tells the servers that the checks of an allocation without a verdict fail. */
#include "client/alloc/alloc_health.h"
#include "tests/unit/client/waiting_node.h"

static bool reports_failure(struct alloc_runner *runner, bool checks_fail)
{
    w.checks_fail = checks_fail;
    alloc_runner_check_health(runner);
    return runner->checks_failing;
}

static void a_system_allocation_outside_a_deployment_follows_its_checks(void **state)
{
    w.job->type = JOB_SYSTEM;
    struct alloc_runner *runner = run_here(A);
    assert_true(reports_failure(runner, true));
    assert_false(reports_failure(runner, false));
    assert_int_equal(runner->health, TRI_UNSET);
}

static void checks_do_not_count_if_the_update_block_ignores_them(void **state)
{
    w.job->type = JOB_SYSTEM;
    w.group->update = model_new(&update_strategy_schema, w.arena);
    w.group->update->health_check = "task_states";
    assert_false(reports_failure(run_here(A), true));
}

static void a_service_allocation_awaits_its_verdict_instead(void **state)
{
    assert_false(reports_failure(run_here(A), true));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(a_system_allocation_outside_a_deployment_follows_its_checks),
        TEST(checks_do_not_count_if_the_update_block_ignores_them),
        TEST(a_service_allocation_awaits_its_verdict_instead),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
