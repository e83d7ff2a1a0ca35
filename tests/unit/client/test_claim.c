// SPDX-License-Identifier: Apache-2.0
/* An allocation gets its instance's ephemeral disk as the servers order, and then claims it. */
#include <errno.h>

#include "client/alloc/alloc_disk.h"
#include "client/env/user_cache.h"
#include "model/migration.h"
#include "tests/unit/client/waiting_node.h"

enum { TOKEN = 7 };

static int set_up_disk(void **state)
{
    set_up(state);
    w.group->ephemeral_disk = model_new(&ephemeral_disk_schema, w.arena);
    w.group->ephemeral_disk->migrate = true;
    w.order = model_new(&disk_order_schema, w.arena);
    w.order->action = DISK_START;
    return 0;
}

static void order(enum disk_action action, unsigned source, const char *reason)
{
    w.order = model_new(&disk_order_schema, w.arena);
    w.order->action = action;
    w.order->source = disk_of_alloc(w.arena, w.stored[source], 1, 1);
    w.order->reason = reason;
    w.claim = NULL;
}

static uint64_t token_of(const struct alloc_runner *ar)
{
    return box_read_token(&w.box, &ar->ctx.id, false);
}

/* Returns A, which has run here and has left its data. The servers then order it to be taken. */
static struct alloc_runner *leave_disk_here(void)
{
    struct alloc_runner *a = run_here(A);
    assert_int_equal(a->disk.status, DISK_CURRENT);
    a->ctx.tasks[0].status.head.started_at = now_wall();
    box_write_token(&w.box, &a->ctx.id, false, TOKEN);
    stop_here(a, ALLOC_COMPLETE);
    order(DISK_TAKE, A, NULL);
    w.order->source->node_id = w.env.node_id;
    return a;
}

static void no_task_starts_before_the_servers_have_accepted_the_claim(void **state)
{
    w.error = 500;
    struct alloc_runner *a = run_here(A);
    pass(NSEC_HOUR);
    assert_true(alloc_runner_awaits_setup(a));
    w.error = 0;
    pass(10 * NSEC_SEC);
    assert_false(alloc_runner_awaits_setup(a));
    assert_null(w.claim->loss);
    assert_int_equal(a->health, TRI_UNSET);
}

/* After a restore, another node may yet report the data. */
static void a_vanished_disk_is_not_given_up_while_the_servers_are_in_doubt(void **state)
{
    store(A, ALLOC_RUN, ALLOC_PENDING);
    order(DISK_OWN, A, "nodes have yet to report");
    struct alloc_runner *a = run_here(A);
    pass(NSEC_MIN);
    assert_true(alloc_runner_awaits_setup(a));
    assert_null(w.claim);
}

static void a_local_disk_moves_to_its_next_allocation(void **state)
{
    struct alloc_runner *a = leave_disk_here(), *b = run_here(B);
    assert_int_equal(token_of(b), TOKEN);
    assert_true(uuid_eq(&w.claim->source, &a->ctx.id));
    assert_int_equal(b->disk.status, DISK_CURRENT);
    assert_false(alloc_disk_is_held(a));
    assert_null(alloc_disk_locate(&w.allocs, &a->ctx.id));
}

static void a_new_agent_completes_a_claim_whose_answer_was_lost(void **state)
{
    struct alloc_runner *a = leave_disk_here();
    w.loses_answer_to_claim = true;
    struct alloc_runner *b = run_here(B);
    assert_int_equal(token_of(a), TOKEN);
    w.error = 0;
    b = restore_runner(b, NSEC_SEC);
    assert_int_equal(token_of(b), TOKEN);
    assert_int_equal(count_events(b, ALLOC_WITHOUT_DATA), 0);
}

static void the_source_of_an_unanswered_claim_outlasts_its_release(void **state)
{
    struct alloc_runner *a = leave_disk_here();
    w.loses_answer_to_claim = true;
    struct alloc_runner *b = run_here(B);
    stop_here(b, ALLOC_PENDING);
    assert_int_equal(alloc_disk_set_status(a, DISK_RELEASED, NULL), 0);
    assert_true(alloc_runner_is_needed(a));
    assert_false(alloc_disk_is_ready_to_send(b));
    assert_int_equal(alloc_disk_set_status(b, DISK_CURRENT, NULL), 0);
    assert_int_equal(token_of(b), TOKEN);
    assert_false(alloc_runner_is_needed(a));
}

static void a_forgotten_allocation_stays_until_its_disk_is_released(void **state)
{
    struct alloc_runner *a = leave_disk_here();
    const struct uuid id = a->ctx.id;
    alloc_runner_remove(a);
    pass(NSEC_HOUR);
    assert_int_equal(box_read_token(&w.box, &id, false), TOKEN);
    assert_int_equal(alloc_disk_set_status(a, DISK_RELEASED, NULL), 0);
    pass(10 * NSEC_SEC);
    assert_null(allocs_find(&w.allocs, &id));
}

static void a_disk_whose_directory_has_vanished_is_reported_as_lost(void **state)
{
    struct alloc_runner *a = leave_disk_here();
    box_write_token(&w.box, &a->ctx.id, false, 0);
    box_remove_dir(&w.box, &a->ctx.id);
    struct alloc_runner *b = run_here(B);
    assert_int_equal(count_events(b, ALLOC_WITHOUT_DATA " of allocation 01000000"), 1);
    assert_true(w.claim->is_source_gone);
}

static void a_disk_that_vanishes_during_its_claim_is_reported_as_lost(void **state)
{
    struct alloc_runner *a = leave_disk_here();
    w.loses_answer_to_claim = true;
    struct alloc_runner *b = run_here(B);
    box_write_token(&w.box, &a->ctx.id, false, 0);
    box_remove_dir(&w.box, &a->ctx.id);
    w.loses_answer_to_claim = false;
    w.error = 0;
    pass(10 * NSEC_SEC);
    assert_int_equal(count_events(b, ALLOC_WITHOUT_DATA), 1);
    assert_true(w.claim->is_source_gone);
}

static void a_disk_that_is_given_up_leaves_an_event_and_a_reason(void **state)
{
    store(A, ALLOC_STOP, ALLOC_LOST);
    order(DISK_GIVE_UP, A, "its node is down");
    struct alloc_runner *b = run_here(B);
    assert_int_equal(count_events(b, "of allocation 01000000: its node is down"), 1);
    assert_string_equal(w.claim->loss, "its node is down");
    assert_false(w.claim->is_source_gone);
}

static void a_released_disk_on_this_node_stays_where_it_is(void **state)
{
    struct alloc_runner *a = leave_disk_here();
    w.order->action = DISK_GIVE_UP;
    w.order->reason = "an operator has released it";
    assert_int_equal(token_of(run_here(B)), 0);
    assert_int_equal(token_of(a), TOKEN);
    assert_true(alloc_disk_is_held(a));
}

/* Every transfer fails, because the order has no token. */
static void a_required_disk_is_never_given_up(void **state)
{
    store(A, ALLOC_STOP, ALLOC_COMPLETE);
    order(DISK_TAKE, A, NULL);
    w.order->is_required = true;
    struct alloc_runner *b = run_here(B);
    pass(2 * MOVE_RETRY_TIME);
    assert_true(alloc_runner_awaits_setup(b));
    assert_null(w.claim);
    w.order->is_required = false;
    pass(10 * NSEC_SEC);
    assert_int_equal(count_events(b, ALLOC_WITHOUT_DATA), 1);
}

static struct alloc_runner *begin_transfer(void)
{
    store(A, ALLOC_STOP, ALLOC_COMPLETE);
    order(DISK_TAKE, A, NULL);
    user_cache_restore(&w.env, "nobody", &(struct user_ids){65534, 65534, "nobody"});
    w.order->token = "token";
    w.order->address = "192.0.2.1:4646";
    struct alloc_runner *b = run_here(B);
    assert_non_null(w.fetcher);
    return b;
}

/* Returns what the servers conclude from the allocation's events. */
static const char *transfer_error_of(struct alloc_runner *ar)
{
    struct allocation reported = {.client_status = ALLOC_PENDING};
    omap_set(w.arena, &reported.task_states, "main",
             task_status_copy(&ar->ctx.tasks[0].status, w.arena));
    return alloc_transfer_error(&reported);
}

static void a_transfer_fails_only_while_it_is_stalled(void **state)
{
    struct alloc_runner *b = begin_transfer();
    for (int64_t bytes = 1; bytes <= 2; bytes++) {
        w.fetcher->stalled(w.fetcher_user, "no route");
        assert_true(has_suffix(nonull(transfer_error_of(b)), ": no route"));
        w.fetcher->progress(w.fetcher_user, bytes, 0);
        assert_null(transfer_error_of(b));
    }
}

static void a_failed_transfer_recovers_with_the_first_data_of_a_retry(void **state)
{
    struct alloc_runner *b = begin_transfer();
    pass(10 * NSEC_SEC);
    w.fetcher->progress(w.fetcher_user, 1, 0);
    take_ptr(w.fetcher)->done(w.fetcher_user, &(struct oneshot_result){.error = -EIO, .text = "x"});
    pass(2 * NSEC_SEC);
    assert_non_null(transfer_error_of(b));
    w.fetcher->progress(w.fetcher_user, 1, 0);
    assert_null(transfer_error_of(b));
}

static void a_poststop_task_does_not_run_without_the_disk(void **state)
{
    struct task *cleanup = model_copy(&task_schema, w.arena, w.group->tasks.items[0]);
    cleanup->name = "cleanup";
    cleanup->lifecycle = model_new(&lifecycle_schema, w.arena);
    cleanup->lifecycle->hook = "poststop";
    objs_add(w.arena, &w.group->tasks, cleanup);
    store(A, ALLOC_STOP, ALLOC_LOST);
    order(DISK_WAIT, A, "its node is down");
    struct alloc_runner *b = run_here(B);
    stop_here(b, ALLOC_PENDING);
    assert_true(alloc_runner_is_gone(b));
    assert_null(w.claim);
}

static void servers_without_records_leave_the_disk_to_the_predecessor(void **state)
{
    leave_disk_here();
    w.order = NULL;
    assert_int_equal(token_of(run_here(B)), TOKEN);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up_disk, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(no_task_starts_before_the_servers_have_accepted_the_claim),
        TEST(a_vanished_disk_is_not_given_up_while_the_servers_are_in_doubt),
        TEST(a_local_disk_moves_to_its_next_allocation),
        TEST(a_new_agent_completes_a_claim_whose_answer_was_lost),
        TEST(the_source_of_an_unanswered_claim_outlasts_its_release),
        TEST(a_forgotten_allocation_stays_until_its_disk_is_released),
        TEST(a_disk_whose_directory_has_vanished_is_reported_as_lost),
        TEST(a_disk_that_vanishes_during_its_claim_is_reported_as_lost),
        TEST(a_disk_that_is_given_up_leaves_an_event_and_a_reason),
        TEST(a_released_disk_on_this_node_stays_where_it_is),
        TEST(a_required_disk_is_never_given_up),
        TEST(a_transfer_fails_only_while_it_is_stalled),
        TEST(a_failed_transfer_recovers_with_the_first_data_of_a_retry),
        TEST(a_poststop_task_does_not_run_without_the_disk),
        TEST(servers_without_records_leave_the_disk_to_the_predecessor),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
