// SPDX-License-Identifier: Apache-2.0
/* A replacement waits for the allocation that it replaces. */
#include "model/migration.h"
#include "tests/unit/client/waiting_node.h"

/* --- a predecessor on another node --- */

static void a_replacement_waits_until_its_predecessor_has_ended(void **state)
{
    store(A, ALLOC_STOP, ALLOC_RUNNING);
    struct alloc_runner *b = run_here(B);
    pass(20 * NSEC_SEC);
    assert_true(alloc_runner_awaits_setup(b));
    assert_int_equal(w.blocking_queries, 1);
    pass(NSEC_HOUR);
    assert_true(alloc_runner_awaits_setup(b));
    assert_int_equal(count_events(b, "previous allocation 01000000 on node other to stop"), 1);
    store(A, ALLOC_STOP, ALLOC_COMPLETE);
    pass(NSEC_SEC);
    assert_false(alloc_runner_awaits_setup(b));
    assert_null(w.call);
}

static void no_query_blocks_for_a_predecessor_that_is_not_stopping(void **state)
{
    static const int32_t cases[][2] = {{ALLOC_STOP, ALLOC_COMPLETE}, {ALLOC_RUN, ALLOC_FAILED},
                                       {ALLOC_STOP, ALLOC_LOST},     {ALLOC_STOP, ALLOC_UNKNOWN},
                                       {ALLOC_RUN, ALLOC_UNKNOWN},   {ALLOC_RUN, ALLOC_RUNNING}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        store(A, cases[i][0], cases[i][1]);
        struct alloc_runner *b = run_here(B);
        assert_false(alloc_runner_awaits_setup(b));
        assert_int_equal(count_events(b, ALLOC_AWAITS_PREVIOUS), 0);
        alloc_runner_free(b);
    }
    assert_int_equal(w.queries, ARRAY_LEN(cases));
    assert_int_equal(w.blocking_queries, 0);
}

static struct alloc_runner *wait_for_a(void)
{
    store(A, ALLOC_STOP, ALLOC_RUNNING);
    struct alloc_runner *b = run_here(B);
    assert_true(alloc_runner_awaits_setup(b));
    return b;
}

static void the_wait_ends_when_the_servers_forget_the_predecessor(void **state)
{
    struct alloc_runner *b = wait_for_a();
    w.stored[A] = NULL;
    w.index++;
    pass(NSEC_SEC);
    assert_false(alloc_runner_awaits_setup(b));
}

static void the_wait_ends_when_a_restore_takes_the_stop_back(void **state)
{
    struct alloc_runner *b = wait_for_a();
    store(A, ALLOC_RUN, ALLOC_RUNNING);
    pass(NSEC_SEC);
    assert_false(alloc_runner_awaits_setup(b));
}

/* A held node is one of too many that fell silent together, and its work counts as running. */
static void the_wait_ends_when_the_node_is_lost_although_nobody_marks_the_allocation(void **state)
{
    struct alloc_runner *b = wait_for_a();
    w.other_node->status = NODE_DOWN;
    w.other_node->held = true;
    pass(5 * NSEC_MIN);
    assert_true(alloc_runner_awaits_setup(b));
    w.other_node->held = false;
    pass(NSEC_MIN);
    assert_false(alloc_runner_awaits_setup(b));
}

static void the_wait_ends_when_the_node_is_purged(void **state)
{
    struct alloc_runner *b = wait_for_a();
    w.other_node = NULL;
    pass(NSEC_MIN);
    assert_false(alloc_runner_awaits_setup(b));
}

static void the_wait_outlasts_servers_that_are_away(void **state)
{
    struct alloc_runner *b = wait_for_a();
    w.error = 500;
    pass(NSEC_HOUR);
    assert_true(alloc_runner_awaits_setup(b));
    assert_int_equal(count_events(b, "whose status cannot be read: error 500"), 1);
    store(A, ALLOC_STOP, ALLOC_COMPLETE);
    w.error = 0;
    pass(5 * NSEC_SEC);
    assert_false(alloc_runner_awaits_setup(b));
}

static void servers_that_refuse_the_query_delay_the_start_by_a_minute(void **state)
{
    struct alloc_runner *b = wait_for_a();
    w.error = 403;
    pass(50 * NSEC_SEC);
    assert_true(alloc_runner_awaits_setup(b));
    pass(20 * NSEC_SEC);
    assert_false(alloc_runner_awaits_setup(b));
    assert_int_equal(count_events(b, "01000000 may still run"), 1);
}

static void servers_that_have_lost_their_state_do_not_end_the_wait(void **state)
{
    struct alloc_runner *b = wait_for_a();
    w.env.servers_in_doubt = true;
    w.error = 403;
    pass(2 * NSEC_MIN);
    assert_true(alloc_runner_awaits_setup(b));
    w.error = 0;
    w.stored[A] = NULL;
    pass(2 * NSEC_MIN);
    assert_true(alloc_runner_awaits_setup(b));
    w.env.servers_in_doubt = false;
    pass(5 * NSEC_SEC);
    assert_false(alloc_runner_awaits_setup(b));
}

static void a_replacement_that_is_stopped_waits_no_longer(void **state)
{
    struct alloc_runner *b = wait_for_a();
    stop_here(b, ALLOC_PENDING);
    assert_true(alloc_runner_is_gone(b));
    assert_null(w.call);
}

/* --- clocks --- */

static void the_wait_does_not_count_for_the_healthy_deadline(void **state)
{
    struct alloc_runner *b = wait_for_a();
    pass(10 * NSEC_MIN);
    store(A, ALLOC_STOP, ALLOC_COMPLETE);
    pass(4 * NSEC_MIN);
    assert_int_equal(b->health, TRI_UNSET);
    pass(2 * NSEC_MIN);
    assert_int_equal(b->health, false);
}

static void the_wait_does_not_count_for_max_run_duration(void **state)
{
    w.job->type = JOB_BATCH;
    w.group->max_run_duration = NSEC_MIN;
    struct alloc_runner *b = wait_for_a();
    pass(10 * NSEC_MIN);
    store(A, ALLOC_STOP, ALLOC_COMPLETE);
    pass(50 * NSEC_SEC);
    assert_false(b->timed_out);
    pass(20 * NSEC_SEC);
    assert_true(b->timed_out);
}

/* The servers stop the replacement when they learn of the end, but that takes a moment. */
static void a_replacement_does_not_repeat_work_that_its_predecessor_has_finished(void **state)
{
    w.job->type = JOB_BATCH;
    struct alloc_runner *b = wait_for_a();
    struct task_state *main = omap_get(&store(A, ALLOC_STOP, ALLOC_COMPLETE)->task_states, "main");
    main->end = END_FINISHED;
    pass(CLIENT_REPORT_TIME / 2);
    assert_true(alloc_runner_awaits_setup(b));
    pass(CLIENT_REPORT_TIME);
    assert_false(alloc_runner_awaits_setup(b));
}

/* --- restarts of the agent --- */

static void a_new_agent_continues_the_wait(void **state)
{
    struct alloc_runner *b = restore_runner(wait_for_a(), NSEC_SEC);
    assert_true(alloc_runner_awaits_setup(b));
    store(A, ALLOC_STOP, ALLOC_COMPLETE);
    b = restore_runner(b, 10 * NSEC_MIN);
    assert_false(alloc_runner_awaits_setup(b));
    assert_int_equal(b->health, TRI_UNSET);
}

static void an_allocation_that_has_started_needs_no_servers_to_be_set_up_again(void **state)
{
    store(A, ALLOC_RUN, ALLOC_RUNNING);
    struct alloc_runner *b = run_here(B);
    b->ctx.tasks[0].status.head.started_at = now_wall();
    alloc_runner_changed(b);
    pass(NSEC_SEC);
    w.error = 500;
    assert_false(alloc_runner_awaits_setup(restore_runner(b, NSEC_SEC)));
}

/* --- chains, and predecessors on this node --- */

static void assert_waits_for_remote_a(struct alloc_runner *c)
{
    pass(NSEC_MIN);
    assert_true(alloc_runner_awaits_setup(c));
    assert_int_equal(count_events(c, "previous allocation 01000000"), 1);
    store(A, ALLOC_STOP, ALLOC_COMPLETE);
    pass(NSEC_SEC);
    assert_false(alloc_runner_awaits_setup(c));
}

static void the_wait_continues_past_a_remote_predecessor_that_never_started(void **state)
{
    store(A, ALLOC_STOP, ALLOC_RUNNING);
    store(B, ALLOC_STOP, ALLOC_PENDING);
    struct alloc_runner *c = run_here(C);
    store(B, ALLOC_STOP, ALLOC_COMPLETE);
    assert_waits_for_remote_a(c);
}

static void the_wait_continues_past_a_lost_predecessor_that_never_started(void **state)
{
    store(A, ALLOC_STOP, ALLOC_RUNNING);
    store(B, ALLOC_STOP, ALLOC_LOST);
    assert_waits_for_remote_a(run_here(C));
}

static void the_wait_continues_past_a_local_predecessor_that_never_started(void **state)
{
    struct alloc_runner *b = wait_for_a();
    stop_here(b, ALLOC_PENDING);
    struct alloc_runner *c = run_here(C);
    assert_true(alloc_runner_is_needed(b));
    assert_waits_for_remote_a(c);
}

static void assert_waits_for_local_a(struct alloc_runner *a, struct alloc_runner *replacement)
{
    pass(NSEC_MIN);
    assert_true(alloc_runner_awaits_setup(replacement));
    assert_int_equal(count_events(replacement, "previous allocation 01000000"), 1);
    hooks_complete(&a->hooks, 0, NULL);
    pass(NSEC_SEC);
    assert_false(alloc_runner_awaits_setup(replacement));
}

static void a_local_predecessor_is_awaited_without_the_servers(void **state)
{
    struct alloc_runner *a = run_slow_predecessor_here();
    stop_here(a, ALLOC_RUNNING);
    assert_waits_for_local_a(a, run_here(B));
    assert_int_equal(w.queries, 0);
}

static void a_chain_leads_back_to_this_node_whatever_the_servers_believe(void **state)
{
    struct alloc_runner *a = run_slow_predecessor_here();
    store(A, ALLOC_STOP, ALLOC_LOST);
    store(B, ALLOC_STOP, ALLOC_COMPLETE);
    struct alloc_runner *c = run_here(C);
    stop_here(a, ALLOC_LOST);
    assert_waits_for_local_a(a, c);
}

static void a_local_predecessor_is_awaited_before_its_stop_has_arrived(void **state)
{
    struct alloc_runner *a = run_slow_predecessor_here();
    store(A, ALLOC_STOP, ALLOC_RUNNING);
    struct alloc_runner *b = run_here(B);
    stop_here(a, ALLOC_RUNNING);
    assert_waits_for_local_a(a, b);
}

/* The scheduler stops it only when the replacement is healthy. */
static void a_local_predecessor_that_is_to_run_on_is_not_awaited(void **state)
{
    run_slow_predecessor_here();
    assert_false(alloc_runner_awaits_setup(run_here(B)));
}

static void a_sticky_disk_is_not_taken_from_an_allocation_that_runs_on(void **state)
{
    w.group->ephemeral_disk = model_new(&ephemeral_disk_schema, w.arena);
    w.group->ephemeral_disk->sticky = true;
    struct alloc_runner *a = run_slow_predecessor_here();
    assert_true(alloc_runner_awaits_setup(run_here(B)));
    assert_int_not_equal(a->disk.status, DISK_PASSED_ON);
}

/* --- disks that migrate, with servers that keep no records of disks --- */

static struct alloc_runner *replace_lost_allocation_with_a_disk(int32_t node_status)
{
    w.group->ephemeral_disk = model_new(&ephemeral_disk_schema, w.arena);
    w.group->ephemeral_disk->migrate = true;
    w.other_node->status = node_status;
    store(A, ALLOC_STOP, ALLOC_LOST);
    return run_here(B);
}

static void a_disk_is_given_up_while_its_node_is_away(void **state)
{
    struct alloc_runner *b = replace_lost_allocation_with_a_disk(NODE_DISCONNECTED);
    assert_false(alloc_runner_awaits_setup(b));
    assert_int_equal(count_events(b, ALLOC_WITHOUT_DATA), 1);
}

/* The drain of the other node waits for as long as the servers see this description. */
static void an_allocation_reports_that_it_takes_data_from_another_node(void **state)
{
    struct alloc_runner *b = replace_lost_allocation_with_a_disk(NODE_READY);
    const char *description = NULL;
    assert_int_equal(alloc_runner_status(b, &description), ALLOC_PENDING);
    assert_string_equal(description, ALLOC_TAKES_DATA);
}

/* Every transfer fails in this test, because the servers have sent no token. */
static void a_disk_is_requested_from_a_node_that_is_back(void **state)
{
    struct alloc_runner *b = replace_lost_allocation_with_a_disk(NODE_READY);
    pass(NSEC_MIN);
    assert_true(alloc_runner_awaits_setup(b));
    assert_int_equal(count_events(b, "Cannot take over the data"), 1);
    pass(MOVE_RETRY_TIME);
    assert_false(alloc_runner_awaits_setup(b));
    assert_int_equal(b->health, TRI_UNSET);
}

static const char *last_event(struct alloc_runner *runner)
{
    const struct task_state *t = task_status_copy(&runner->ctx.tasks[0].status, w.arena);
    return ((const struct task_event *)t->events.items[t->events.n - 1])->display_message;
}

/* The servers send the instance back five minutes after the time that the event states. */
static void a_new_agent_reports_the_first_failure_of_a_transfer(void **state)
{
    struct alloc_runner *b = replace_lost_allocation_with_a_disk(NODE_READY);
    pass(NSEC_MIN);
    const char *before = last_event(b);
    assert_true(has_prefix(before, ALLOC_TRANSFER_FAILED));
    b = restore_runner(b, 2 * MOVE_RETRY_TIME);
    pass(NSEC_MIN);
    assert_string_equal(last_event(b), before);
    assert_true(alloc_runner_awaits_setup(b));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(a_replacement_waits_until_its_predecessor_has_ended),
        TEST(no_query_blocks_for_a_predecessor_that_is_not_stopping),
        TEST(the_wait_ends_when_the_servers_forget_the_predecessor),
        TEST(the_wait_ends_when_a_restore_takes_the_stop_back),
        TEST(the_wait_ends_when_the_node_is_lost_although_nobody_marks_the_allocation),
        TEST(the_wait_ends_when_the_node_is_purged),
        TEST(the_wait_outlasts_servers_that_are_away),
        TEST(servers_that_have_lost_their_state_do_not_end_the_wait),
        TEST(servers_that_refuse_the_query_delay_the_start_by_a_minute),
        TEST(a_replacement_that_is_stopped_waits_no_longer),
        TEST(the_wait_does_not_count_for_the_healthy_deadline),
        TEST(the_wait_does_not_count_for_max_run_duration),
        TEST(a_replacement_does_not_repeat_work_that_its_predecessor_has_finished),
        TEST(a_new_agent_continues_the_wait),
        TEST(an_allocation_that_has_started_needs_no_servers_to_be_set_up_again),
        TEST(the_wait_continues_past_a_remote_predecessor_that_never_started),
        TEST(the_wait_continues_past_a_lost_predecessor_that_never_started),
        TEST(the_wait_continues_past_a_local_predecessor_that_never_started),
        TEST(a_local_predecessor_is_awaited_without_the_servers),
        TEST(a_chain_leads_back_to_this_node_whatever_the_servers_believe),
        TEST(a_local_predecessor_is_awaited_before_its_stop_has_arrived),
        TEST(a_local_predecessor_that_is_to_run_on_is_not_awaited),
        TEST(a_sticky_disk_is_not_taken_from_an_allocation_that_runs_on),
        TEST(a_disk_is_given_up_while_its_node_is_away),
        TEST(an_allocation_reports_that_it_takes_data_from_another_node),
        TEST(a_disk_is_requested_from_a_node_that_is_back),
        TEST(a_new_agent_reports_the_first_failure_of_a_transfer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
