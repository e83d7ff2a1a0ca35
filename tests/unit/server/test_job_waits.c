// SPDX-License-Identifier: Apache-2.0
/* Tests the queues of parameterized jobs and the dependencies between jobs. */
#include "state/job_waits.h"
#include "tests/unit/server/diagnosed.h"

static void set_limit(int limit)
{
    submit("web", arena_printf(cluster.f->a, BATCH "\nparameterized { max_parallel = %d }", limit),
           NO_RESCHEDULE, 50);
}

/* `list` has the quoted IDs. */
static void submit_after(const char *id, const char *list)
{
    submit(id, arena_printf(cluster.f->a, BATCH "\ndepends_on = [%s]", list), NO_RESCHEDULE, 50);
}

static void finish(const char *id, enum alloc_client status)
{
    send_report(
        report_of(id, status, status == ALLOC_FAILED ? LAST_CRASH : "Started,Terminated", 1));
}

static const char *jobs_with_status(enum job_status status)
{
    struct strs ids = {0};
    struct state_iter it;
    state_iter_all(&it, fx_snap(cluster.f), TABLE_JOBS);
    for (const struct job *j; (j = state_next(&it));)
        if (j->status == (int32_t)status && !job_is_template(j))
            strs_add(cluster.f->a, &ids, arena_strdup(cluster.f->a, j->id));
    return nonull(strs_join(cluster.f->a, &ids));
}

#define assert_running(ids) assert_string_equal(jobs_with_status(JOB_RUNNING), ids)
#define assert_pending(ids) assert_string_equal(jobs_with_status(JOB_PENDING), ids)

static void dispatches_start_by_priority_and_then_by_age(void **state)
{
    set_limit(1);
    dispatch("web/first");
    dispatch("web/old");
    dispatch("web/new");
    dispatch_with("web/urgent", (struct dispatch){.priority = 51});
    assert_matches(why_job("web/old"),
                   "progressing: The run is number 2 in the queue of job \"web\"*");
    assert_matches(why_job("web"), "progressing: 3 runs must wait*");
    collect_garbage();
    const char *const order[] = {"web/first", "web/urgent", "web/old", "web/new"};
    for (size_t i = 0; i < ARRAY_LEN(order); i++) {
        assert_running(order[i]);
        finish(order[i], i % 2 ? ALLOC_FAILED : ALLOC_COMPLETE);
    }
    assert_pending("");
}

static void a_stopped_run_keeps_its_slot_until_its_tasks_have_ended(void **state)
{
    set_limit(1);
    dispatch("web/a");
    dispatch("web/b");
    dispatch("web/c");
    dispatch("web/d");
    stop_job("web/b", false);
    stop_job("web/a", false);
    assert_running("");
    finish("web/a", ALLOC_COMPLETE);
    assert_running("web/c");
    stop_job("web/c", true);
    assert_running("web/d");
}

static void a_new_limit_applies_to_earlier_dispatches(void **state)
{
    set_limit(0);
    dispatch("web/a");
    dispatch("web/b");
    set_limit(1);
    dispatch("web/c");
    dispatch("web/d");
    finish("web/a", ALLOC_COMPLETE);
    assert_running("web/b");
    set_limit(2);
    assert_running("web/b, web/c");
    set_limit(0);
    assert_running("web/b, web/c, web/d");
}

static void the_limit_outlives_the_parent(void **state)
{
    set_limit(1);
    dispatch("web/a");
    dispatch("web/b");
    dispatch("web/c");
    stop_job("web", true);
    finish("web/a", ALLOC_COMPLETE);
    assert_running("web/b");
}

static void a_forced_retry_waits_for_a_slot(void **state)
{
    set_limit(1);
    dispatch("web/a");
    dispatch("web/b");
    finish("web/a", ALLOC_FAILED);
    struct command *c = fx_command(cluster.f, CMD_ALLOC_TRANSITION);
    c->alloc_transition.transition = &(struct desired_transition){.force_reschedule = 1};
    uuids_add(cluster.f->a, &c->alloc_transition.ids, &newest_alloc("web/a")->id);
    apply_with_eval(c, "web/a");
    assert_running("web/b");
    finish("web/b", ALLOC_COMPLETE);
    assert_running("web/a");
}

static void a_job_starts_when_all_its_dependencies_have_succeeded(void **state)
{
    submit_after("a", "");
    submit_after("b", "");
    submit_after("c", "\"a\", \"b\", \"a\"");
    submit_after("d", "\"c\"");
    assert_matches(why_job("c"),
                   "progressing: The job waits for job \"a\" and 1 other to succeed.");
    finish("a", ALLOC_COMPLETE);
    collect_garbage();
    submit_after("c", "\"b\", \"a\""); /* Job "a" is gone, but it has succeeded. */
    assert_int_equal(state_get_job(fx_snap(cluster.f), "default", "c")->version, 1);
    assert_running("b");
    finish("b", ALLOC_COMPLETE);
    assert_running("c");
    finish("c", ALLOC_COMPLETE);
    submit_after("e", "\"c\"");
    assert_running("d, e");
    assert_int_equal(snap_count(fx_snap(cluster.f), TABLE_JOB_DEPENDENCIES), 0);
}

static void a_failure_ends_the_chain_until_it_is_submitted_again(void **state)
{
    submit_after("a", "");
    submit_after("slow", "");
    submit_after("b", "\"slow\", \"a\"");
    submit_after("c", "\"b\"");
    finish("a", ALLOC_FAILED);
    assert_pending("");
    assert_matches(why_job("b"), "failing: *its dependency \"a\" has failed.");
    assert_matches(why_job("c"), "failing: *its dependency \"b\" did not run either.");
    finish("slow", ALLOC_COMPLETE);
    apply_with_eval(fx_command(cluster.f, CMD_EVAL_UPDATE), "b");
    assert_running("");
    submit("a", BATCH, "", 60);
    submit_after("b", "\"slow\", \"a\"");
    assert_pending("b");
    finish("a", ALLOC_COMPLETE);
    assert_running("b");
}

static void a_dependency_that_has_succeeded_since_need_not_run_again(void **state)
{
    submit_after("a", "");
    submit_after("b", "\"a\"");
    finish("a", ALLOC_FAILED);
    submit("a", BATCH, "", 60);
    finish("a", ALLOC_COMPLETE);
    assert_matches(why_job("b"), "failing: *\"a\" has failed. That job has succeeded since.");
}

static void a_failed_wait_leaves_a_time_for_garbage_collection(void **state)
{
    struct state_iter it;
    nsec_t changed = 0;
    submit_after("a", "");
    submit_after("b", "\"a\"");
    pass_seconds(5 * 3600);
    const nsec_t failed_at = cluster.v.now;
    finish("a", ALLOC_FAILED);
    state_evals_by_job(&it, fx_snap(cluster.f), "default", "b");
    for (const struct evaluation *e; (e = state_next(&it));)
        changed = MAX(changed, e->modify_time);
    assert_true(changed >= failed_at);
}

static void a_dependency_that_is_scaled_to_zero_is_no_success(void **state)
{
    submit_after("a", "");
    submit_after("b", "\"a\"");
    submit("a", BATCH, "count = 0", 50);
    assert_matches(why_job("b"), "failing: *\"a\" was stopped.");
}

static void the_success_of_an_earlier_version_does_not_count(void **state)
{
    submit_after("a", "");
    finish("a", ALLOC_COMPLETE);
    submit("a", BATCH, NO_RESCHEDULE, 60);
    submit_after("b", "\"a\"");
    finish("a", ALLOC_FAILED);
    assert_matches(why_job("b"), "failing: *\"a\" has failed.");
}

static void a_dependency_may_succeed_while_its_node_seems_lost(void **state)
{
    submit_after("a", "");
    submit_after("b", "\"a\"");
    submit_after("cut-short", "");
    submit_after("c", "\"cut-short\"");
    set_node_down(1);
    finish("a", ALLOC_COMPLETE);
    send_report(report_of("cut-short", ALLOC_COMPLETE, "Started,Killing,Killed", 1));
    add_node(fx_node(cluster.f, 1));
    assert_running("b, cut-short");
}

static void finish_index(int index, enum alloc_client status)
{
    struct allocation *report = report_of("web/a", status, "Started,Terminated", 1);
    struct state_iter it;
    const struct allocation *x;
    state_allocs_by_job(&it, fx_snap(cluster.f), "default", "web/a");
    while ((x = state_next(&it)) && (alloc_terminal(x) || alloc_name_index(x->name) != index))
        ;
    report->id = x ? x->id : (struct uuid){{0}};
    assert_non_null(x);
    send_report(report);
}

/* Ends index 0 of a new run with `first`, scales the run, and lets index 1 succeed. */
static void run_scaled(int from, int to, enum alloc_client first)
{
    set_limit(0);
    dispatch_with("web/a", (struct dispatch){.count = from});
    finish_index(0, first);
    struct command *c = fx_command(cluster.f, CMD_JOB_REGISTER);
    c->job_register.job = model_copy(&job_schema, cluster.f->a,
                                     state_get_job(fx_snap(cluster.f), "default", "web/a"));
    job_find_group(c->job_register.job, "g")->count = to;
    apply_with_eval(c, "web/a");
    collect_garbage();
    finish_index(1, ALLOC_COMPLETE);
}

#define assert_outcome(expected)                                                                   \
    assert_int_equal(state_get_job_summary(fx_snap(cluster.f), "default", "web/a")->outcome,       \
                     expected)

static void
a_disconnected_allocation_keeps_the_slot_after_its_replacement_has_finished(void **state)
{
    submit("web", BATCH "\nparameterized { max_parallel = 1 }",
           "disconnect { lost_after = \"1h\" }", 50);
    dispatch("web/a");
    dispatch("web/b");
    struct allocation *original = report_of("web/a", ALLOC_RUNNING, "Started", 0);
    send_report(original);
    add_node(fx_node(cluster.f, 2));
    set_node_down(1);
    finish("web/a", ALLOC_COMPLETE);
    apply_with_eval(fx_command(cluster.f, CMD_EVAL_UPDATE), "web/a");
    add_node(fx_node(cluster.f, 1));
    send_report(original);
    assert_matches(why_job("web/b"), "*number 1 in the queue*");
    original->client_status = ALLOC_COMPLETE;
    send_report(original);
    assert_running("web/b");
}

static void a_scaled_run_counts_each_index_once(void **state)
{
    run_scaled(2, 3, ALLOC_COMPLETE);
    finish_index(2, ALLOC_COMPLETE);
    finish_index(0, ALLOC_FAILED);
    assert_outcome(RUN_FAILED);
}

static void an_index_beyond_the_count_does_not_make_up_for_a_failed_one(void **state)
{
    run_scaled(3, 2, ALLOC_FAILED);
    assert_outcome(RUN_OPEN);
    finish_index(0, ALLOC_FAILED);
    assert_outcome(RUN_FAILED);
}

static void a_run_that_is_scaled_down_can_succeed(void **state)
{
    run_scaled(3, 2, ALLOC_COMPLETE);
    finish_index(0, ALLOC_COMPLETE);
    assert_outcome(RUN_COMPLETE);
    assert_matches(why_job("web/a"), "inactive: *completed successfully.");
}

static void work_whose_poststart_task_was_killed_is_repeated(void **state)
{
    submit("a", BATCH,
           "task \"after\" {\ndriver = \"raw_exec\"\nlifecycle { hook = \"poststart\" }\n}", 50);
    submit_after("b", "\"a\"");
    set_node_down(1);
    struct allocation *report = report_of("a", ALLOC_COMPLETE, "Started,Terminated", 1);
    const struct allocation *killed = report_of("a", ALLOC_COMPLETE, "Started,Killing,Killed", 1);
    omap_set(cluster.f->a, &report->task_states, "after", omap_get(&killed->task_states, "t"));
    send_report(report);
    add_node(fx_node(cluster.f, 1));
    assert_running("a");
}

static void an_earlier_success_of_an_index_does_not_hide_its_failure(void **state)
{
    submit("web/a", BATCH, NO_RESCHEDULE, 50);
    finish_index(0, ALLOC_COMPLETE);
    submit("web/a", BATCH, "count = 2\n" NO_RESCHEDULE, 60);
    submit_after("b", "\"web/a\"");
    finish_index(0, ALLOC_FAILED);
    submit("web/a", BATCH, NO_RESCHEDULE, 60);
    finish_index(0, ALLOC_FAILED);
    assert_matches(why_job("b"), "failing: *\"web/a\" has failed.");
}

static void a_stopped_or_purged_dependency_is_no_success(void **state)
{
    submit_after("a", "");
    submit_after("b", "\"a\"");
    submit_after("c", "\"b\"");
    submit_after("d", "\"a\"");
    stop_job("b", false);
    assert_matches(why_job("c"), "failing: *\"b\" was stopped.");
    stop_job("a", true);
    assert_matches(why_job("d"), "failing: *\"a\" was purged.");
}

static void cycles_and_impossible_dependencies_are_refused(void **state)
{
    static const char *const rows[][3] = {
        {"b", "b", "*cannot depend on itself"},
        {"b", "d", "*cycle, because job \"c\" depends on \"b\""},
        {"x", "nothing", "*does not exist*"},
        {"x", "web", "*never ends*"},
        {"x", "everywhere", "*sysbatch job*"},
        {"started", "redone", "the job has started, and its dependency \"redone\"*"},
        {"x", "broken", "*has failed; run it again first*-force-reschedule*"},
        {"a", "broken", "the job has started*"},
    };
    set_limit(1);
    submit_after("a", "");
    submit_after("b", "\"a\"");
    submit_after("c", "\"b\"");
    submit_after("d", "\"c\"");
    submit("everywhere", "type = \"sysbatch\"", "", 50);
    finish("everywhere", ALLOC_COMPLETE);
    submit_after("broken", "");
    finish("broken", ALLOC_FAILED);
    submit_after("redone", "");
    finish("redone", ALLOC_COMPLETE);
    submit("started", BATCH "\ndepends_on = [\"redone\"]", "", 60);
    submit("redone", BATCH, "", 60);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct command *c = fx_command(cluster.f, CMD_JOB_REGISTER);
        struct job *j = c->job_register.job = model_copy(
            &job_schema, cluster.f->a, state_get_job(fx_snap(cluster.f), "default", "b"));
        j->id = j->name = rows[i][0];
        j->depends_on.items[0] = rows[i][1];
        assert_matches(fx_apply(cluster.f, c)->err.text, rows[i][2]);
        assert_pending("b, c, d");
    }
}

static void a_dispatch_takes_no_slot_while_it_waits_for_another(void **state)
{
    const struct strs after_a = {(const char *[]){"a"}, 1};
    set_limit(1);
    submit_after("a", "");
    dispatch_with("web/low", (struct dispatch){.depends_on = after_a});
    dispatch_with("web/high", (struct dispatch){.depends_on = after_a, .priority = 90});
    dispatch("web/free");
    assert_running("a, web/free");
    finish("web/free", ALLOC_COMPLETE);
    finish("a", ALLOC_COMPLETE);
    assert_running("web/high");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(dispatches_start_by_priority_and_then_by_age),
        CLUSTER_TEST(a_stopped_run_keeps_its_slot_until_its_tasks_have_ended),
        CLUSTER_TEST(a_new_limit_applies_to_earlier_dispatches),
        CLUSTER_TEST(the_limit_outlives_the_parent),
        CLUSTER_TEST(a_forced_retry_waits_for_a_slot),
        CLUSTER_TEST(a_job_starts_when_all_its_dependencies_have_succeeded),
        CLUSTER_TEST(a_failure_ends_the_chain_until_it_is_submitted_again),
        CLUSTER_TEST(the_success_of_an_earlier_version_does_not_count),
        CLUSTER_TEST(a_dependency_may_succeed_while_its_node_seems_lost),
        CLUSTER_TEST(a_disconnected_allocation_keeps_the_slot_after_its_replacement_has_finished),
        CLUSTER_TEST(a_scaled_run_counts_each_index_once),
        CLUSTER_TEST(an_index_beyond_the_count_does_not_make_up_for_a_failed_one),
        CLUSTER_TEST(a_run_that_is_scaled_down_can_succeed),
        CLUSTER_TEST(work_whose_poststart_task_was_killed_is_repeated),
        CLUSTER_TEST(an_earlier_success_of_an_index_does_not_hide_its_failure),
        CLUSTER_TEST(a_stopped_or_purged_dependency_is_no_success),
        CLUSTER_TEST(a_dependency_that_has_succeeded_since_need_not_run_again),
        CLUSTER_TEST(a_failed_wait_leaves_a_time_for_garbage_collection),
        CLUSTER_TEST(a_dependency_that_is_scaled_to_zero_is_no_success),
        CLUSTER_TEST(cycles_and_impossible_dependencies_are_refused),
        CLUSTER_TEST(a_dispatch_takes_no_slot_while_it_waits_for_another),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
