// SPDX-License-Identifier: Apache-2.0
/* Tests the diagnoses that depend on time, or that are expensive to provoke on real hosts.
 * tests/cluster/test_why.py has the others. */
#include "diagnosis/cause.h"
#include "diagnosis/records.h"
#include "model/deployment.h"
#include "tests/unit/server/diagnosed.h"

static struct task_state *task_of(const struct allocation *report)
{
    return report->task_states.items[0].value;
}

/* --- tasks --- */

static void a_single_crash_needs_attention_for_half_a_minute(void **state)
{
    deploy("web", "", "");
    send_report(report_of("web", ALLOC_RUNNING, CRASH "Started", 100));
    assert_matches(why_job("web"), "degraded: Task \"t\" exited with code 3.");
    pass_seconds(30);
    assert_matches(why_job("web"), "healthy: * Earlier, task \"t\" exited with code 3.");
}

static void a_slow_crash_loop_is_failing_while_its_task_runs(void **state)
{
    deploy("web", "", "");
    send_report(report_of("web", ALLOC_RUNNING, CRASH CRASH "Started", 100));
    pass_seconds(190);
    assert_matches(why_job("web"), "failing: Task \"t\" exited with code 3.");
    pass_seconds(10);
    assert_matches(why_job("web"), "healthy: *");
}

static void a_requested_restart_is_no_failure(void **state)
{
    deploy("web", "", "");
    send_report(report_of("web", ALLOC_RUNNING,
                          "Started,Restart Signaled,Terminated,Reloading,Started", 1));
    assert_matches(why_job("web"), "healthy: *");
}

static void a_failed_download_is_over_once_the_task_runs(void **state)
{
    submit("web", "", "", 100);
    send_report(report_of("web", ALLOC_PENDING,
                          "Failed Artifact Download,Restarting,Downloading Artifacts", 1));
    assert_matches(why_job("web"), "failing: *cannot get an artifact*");
    send_report(report_of("web", ALLOC_RUNNING, "Failed Artifact Download,Restarting,Started", 1));
    assert_matches(why_job("web"), "healthy: *");
}

static void a_replacement_has_the_problem_of_its_predecessor_at_first(void **state)
{
    deploy("web", "", "");
    send_report(report_of("web", ALLOC_FAILED, LAST_CRASH, 1));
    pass_seconds(40);
    assert_int_equal(newest_alloc("web")->client_status, ALLOC_PENDING);
    assert_matches(why_job("web"), "failing: Task \"t\" exited with code 3.");
    send_report(report_of("web", ALLOC_RUNNING, "Started", 0));
    assert_matches(why_job("web"), "degraded: Task \"t\" exited with code 3.");
    collect_garbage();
    assert_matches(why_job("web"), "degraded: Task \"t\" exited with code 3.");
    pass_seconds(30);
    assert_matches(why_job("web"), "healthy: *");
}

static void an_oom_kill_names_the_limit_even_if_the_client_does_not(void **state)
{
    deploy("web", "", NO_RESCHEDULE);
    struct allocation *report = report_of("web", ALLOC_FAILED, LAST_CRASH, 1);
    struct task_event *e = task_of(report)->events.items[1];
    e->message = "OOM Killed";
    smap_set(cluster.f->a, &e->details, "oom_killed", "true");
    send_report(report);
    assert_matches(why_job("web"), "failing: *out of memory*: memory limit 100 MiB.");
}

static void a_check_may_fail_while_its_task_initializes(void **state)
{
    submit("web", "", "", 100);
    struct allocation *report = report_of("web", ALLOC_RUNNING, "Started", 0);
    report->deployment_status = NULL;
    report->check_failure = "Check \"a\" failed: no\n\033[2Jdatabase";
    send_report(report);
    assert_matches(why_job("web"), "progressing: Check \"a\" failed: no  [2Jdatabase.");
    pass_seconds(200);
    assert_matches(why_job("web"), "progressing: *");
    report->deployment_status = &(struct alloc_deployment_status){.healthy = 0};
    send_report(report);
    assert_matches(why_job("web"), "failing: Check \"a\" failed*");
}

static void a_missing_token_explains_a_waiting_template(void **state)
{
    submit("web", "", "", 100);
    struct allocation *report = report_of("web", ALLOC_PENDING, "Received", 0);
    smap_set(cluster.f->a, &task_of(report)->outages, "templates", "waiting for secret kv/db");
    send_report(report);
    assert_matches(why_job("web"), "failing: *waiting for Vault secret \"kv/db\"*");
    smap_set(cluster.f->a, &task_of(report)->outages, "vault", "Vault is sealed");
    send_report(report);
    assert_matches(why_job("web"), "failing: Task \"t\" cannot start: Vault is sealed.");
}

static void an_allocation_whose_device_has_failed_is_not_healthy(void **state)
{
    deploy("web", "", "");
    struct allocation *report = report_of("web", ALLOC_RUNNING, "Started", 0);
    smap_set(cluster.f->a, &task_of(report)->outages, "devices", "device a is unhealthy");
    send_report(report);
    assert_matches(why_job("web"), "degraded: *device a is unhealthy.");
    struct diagnoser *d = diagnoser();
    assert_int_equal(diagnose_job(d, state_get_job(d->in.snap, "default", "web"))->healthy, 0);
}

static void a_start_that_takes_minutes_needs_attention(void **state)
{
    submit("web", BATCH, "", 100);
    send_report(report_of("web", ALLOC_PENDING, "Downloading Artifacts", 0));
    assert_matches(why_job("web"), "progressing: *downloading Artifacts.");
    pass_seconds(300);
    assert_matches(why_job("web"), "degraded: *downloading Artifacts.");
}

static void urls_lose_their_credentials_and_queries(void **state)
{
    assert_string_equal(
        phrase_quote(diagnoser(), " get https://u:p@ss@h/a@b?sig=1: no\n\"s3://k:s@h\" "),
        "get https://h/a@b: no \"s3://h\"");
}

/* --- updates and earlier events --- */

static void a_late_allocation_explains_its_failed_update(void **state)
{
    deploy("web", "", "");
    submit("web", "", "update { canary = 1 }\nmeta { v = 2 }", 100);
    struct allocation *report = report_of("web", ALLOC_RUNNING, "Started", 0);
    report->deployment_status->healthy = 0;
    report->deployment_status->timestamp = cluster.v.now;
    send_report(report);
    fail_deployment(false);
    report->deployment_status->recovered = true;
    send_report(report);
    assert_matches(why_job("web"), "failing: The update *only after its healthy_deadline.");
}

static void a_manual_health_check_is_named(void **state)
{
    submit("web", "", "update { health_check = \"manual\" }", 100);
    struct allocation *report = report_of("web", ALLOC_RUNNING, "Started", 0);
    report->deployment_status = NULL;
    send_report(report);
    assert_matches(why_job("web"), "progressing: *nobody has set its health yet.");
    fail_deployment(false);
    assert_matches(why_job("web"), "degraded: *nobody has set its health in time.");
}

static void a_revert_names_the_placement_failure_for_a_day(void **state)
{
    deploy("web", "", "");
    submit("web", "", "", 2000);
    collect_garbage();
    assert_matches(why_job("web"), "degraded: The update * is blocked*short by 976 MiB.");
    fail_deployment(true);
    for (int i = 0; i < 2; i++)
        send_report(report_of("web", ALLOC_RUNNING, "Started", 0));
    collect_garbage();
    assert_matches(why_job("web"), "degraded: Version 1 *reverted*could not be placed*memory.");
    pass_seconds(INT64_C(24) * 3600);
    assert_matches(why_job("web"), "healthy: *");
}

static void fail_batch_job(const char *id)
{
    submit(id, BATCH, NO_RESCHEDULE, 100);
    send_report(report_of(id, ALLOC_FAILED, LAST_CRASH, 1));
}

static void a_collected_job_is_explained_for_three_days(void **state)
{
    fail_batch_job("web");
    collect_garbage();
    assert_null(newest_alloc("web"));
    pass_seconds(INT64_C(71) * 3600);
    collect_garbage();
    assert_matches(why_job("web"), "failing: Task \"t\" exited with code 3.");
    pass_seconds(3600);
    collect_garbage();
    assert_matches(why_job("web"), "none");
}

static void a_purged_or_successful_job_leaves_no_record(void **state)
{
    deploy("web", "", "");
    send_report(report_of("web", ALLOC_FAILED, LAST_CRASH, 1));
    deploy("report", BATCH, "");
    send_report(report_of("report", ALLOC_COMPLETE, "Started,Terminated", 1));
    assert_matches(why_job("report"), "inactive: *completed successfully.");
    pass_seconds(40);
    collect_garbage();
    assert_int_equal(snap_count(fx_snap(cluster.f), TABLE_CAUSE_RECORDS), 1);
    stop_job("web", true);
    assert_int_equal(snap_count(fx_snap(cluster.f), TABLE_CAUSE_RECORDS), 0);
}

static void a_namespace_keeps_only_its_newest_records(void **state)
{
    for (int i = 0; i <= CAUSE_RECORDS_PER_NAMESPACE; i++) {
        fail_batch_job(arena_printf(cluster.f->a, "job-%d", i));
        if (i % 100 == 0)
            collect_garbage();
    }
    assert_matches(why_job("job-0"), "none");
    assert_matches(why_job("job-1"), "failing: *");
}

static void older_servers_get_no_records(void **state)
{
    fail_batch_job("web");
    cluster.v.env.command_version = DIAGNOSIS_FORMAT - 1;
    collect_garbage();
    assert_matches(why_job("web"), "none");
}

/* --- nodes --- */

static void mark_ineligible(void)
{
    struct command *c = fx_command(cluster.f, CMD_NODE_ELIGIBILITY);
    c->node_eligibility.id = fx_id('n', 1);
    c->node_eligibility.eligibility = NODE_INELIGIBLE;
    apply(c);
}

static void a_node_says_who_has_made_it_ineligible(void **state)
{
    mark_ineligible();
    assert_matches(why_node(1), "degraded: *marked ineligible by token \"ann\".");
}

static void a_drain_names_the_batch_job_that_it_waits_for(void **state)
{
    deploy("report", BATCH, "");
    drain_node(1);
    assert_matches(why_node(1), "progressing: *batch work of job \"report\" to finish*");
}

static void drained_work_has_not_failed_while_it_is_stopping(void **state)
{
    deploy("report", BATCH, "");
    send_report(report_of("report", ALLOC_RUNNING, "Started", 1));
    drain_node(1);
    apply_with_eval(fx_drain_deadline(cluster.f, newest_alloc("report")->id), "report");
    assert_matches(why_job("report"), "progressing: *may still finish*is still running.");
    send_report(report_of("report", ALLOC_COMPLETE, "Started,Killing,Killed", 1));
    assert_matches(why_job("report"), "failing: The work did not finish*");
}

static void a_service_that_is_scaled_to_zero_is_active_until_it_has_stopped(void **state)
{
    deploy("web", "", "");
    submit("web", "", "count = 0", 100);
    assert_matches(why_job("web"), "progressing: *count of 0*It is still stopping*");
    assert_matches(why_node(1), "healthy: *has 1 allocation.");
    send_report(report_of("web", ALLOC_COMPLETE, "Started,Killing,Killed", 1));
    assert_matches(why_job("web"), "inactive: *count of 0*");
    assert_matches(why_node(1), "inactive: *has no work*");
}

static void a_new_node_says_that_work_does_not_move_by_itself(void **state)
{
    deploy("web", "", "");
    add_node(fx_node(cluster.f, 2));
    assert_matches(why_node(2), "inactive: *do not move by themselves.");
    assert_matches(why_node(1), "healthy: *has 1 allocation.");
}

static void an_ineligible_node_does_not_hide_a_failed_system_job(void **state)
{
    deploy("web", SYSTEM, "");
    mark_ineligible();
    send_report(report_of("web", ALLOC_FAILED, LAST_CRASH, 1));
    assert_matches(why_job("web"), "failing: Task \"t\" exited with code 3.");
}

static void a_sysbatch_job_that_loses_a_node_has_not_succeeded(void **state)
{
    deploy("sweep", "type = \"sysbatch\"", "");
    add_node(fx_node(cluster.f, 2));
    send_report(report_of("sweep", ALLOC_COMPLETE, "Started,Terminated", 1));
    set_node_down(1);
    assert_matches(why_job("sweep"),
                   "failing: The work did not finish: node \"node-1\" went down*");
}

static void a_late_success_of_sysbatch_work_covers_its_node(void **state)
{
    deploy("sweep", "type = \"sysbatch\"", "");
    struct allocation *late = report_of("sweep", ALLOC_COMPLETE, "Started,Terminated", 1);
    set_node_down(1);
    add_node(fx_node(cluster.f, 1));
    assert_int_equal(newest_alloc("sweep")->client_status, ALLOC_PENDING);
    send_report(late);
    assert_matches(why_job("sweep"), "inactive: All allocations have completed*");
}

static void set_driver(unsigned node, bool is_detected)
{
    struct node *n = fx_node(cluster.f, node);
    omap_set(cluster.f->a, &n->drivers, "raw_exec",
             &(struct driver_info){.detected = is_detected, .health_description = "no daemon"});
    add_node(n);
}

static void a_system_job_misses_a_node_only_if_its_driver_is_broken(void **state)
{
    deploy("web", SYSTEM, "");
    set_driver(2, false);
    assert_matches(why_job("web"), "healthy: *");
    set_driver(2, true);
    assert_matches(why_job("web"), "degraded: *\"raw_exec\" is unhealthy*node-2: no daemon*");
}

static void a_task_that_waits_for_its_daemon_names_the_driver(void **state)
{
    deploy("web", SYSTEM, "");
    set_driver(1, true);
    send_report(report_of("web", ALLOC_PENDING, "Started,Terminated,Reloading", 1));
    assert_matches(why_job("web"), "failing: *unhealthy on node \"node-1\": no daemon.");
}

static void a_blocked_update_of_a_system_job_outlives_its_evaluations(void **state)
{
    deploy("web", SYSTEM, "");
    submit("web", SYSTEM "datacenters = [\"paris\"]", "", 100);
    collect_garbage();
    assert_matches(why_job("web"), "degraded: *blocked*\"paris\"*");
}

static void a_consul_service_needs_consul_on_its_node(void **state)
{
    struct node *n = fx_node(cluster.f, 1);
    submit("web", "", "service { name = \"www\" }", 100);
    send_report(report_of("web", ALLOC_RUNNING, "Started", 0));
    assert_matches(why_job("web"), "degraded: Service \"www\" *\"node-1\" has no Consul.");
    smap_set(cluster.f->a, &n->attributes, "consul.version", "1.20.0");
    add_node(n);
    assert_matches(why_job("web"), "healthy: *");
}

static void a_full_disk_counts_until_a_task_starts(void **state)
{
    submit("web", "", NO_RESCHEDULE, 100);
    struct allocation *report = report_of("web", ALLOC_FAILED, "Setup Failure,Not Restarting", 0);
    ((struct task_event *)task_of(report)->events.items[0])->display_message =
        "mkdir private: No space left on device";
    send_report(report);
    assert_matches(why_node(1), "degraded: * failed: No space left on device.");
    deploy("other", "", "");
    assert_matches(why_node(1), "healthy: *");
}

static void a_later_success_does_not_hide_a_failed_dispatch(void **state)
{
    submit("web", BATCH "\nparameterized {}", NO_RESCHEDULE, 100);
    dispatch("web/dispatch-1");
    dispatch("web/dispatch-2");
    send_report(report_of("web/dispatch-2", ALLOC_COMPLETE, "Started,Terminated", 1));
    send_report(report_of("web/dispatch-1", ALLOC_FAILED, LAST_CRASH, 1));
    assert_matches(why_job("web"), "degraded: A recent run failed: *code 3.");
    pass_seconds(3600);
    assert_matches(why_job("web"), "healthy: *");
}

static void a_task_is_not_failing_during_the_delay_of_a_planned_restart(void **state)
{
    deploy("web", "", "");
    pass_seconds(600);
    struct allocation *report =
        report_of("web", ALLOC_RUNNING, "Started,Restart Signaled,Waiting for shutdown delay", 200);
    report->checks_failing = true;
    send_report(report);
    assert_matches(why_job("web"), "progressing: Task \"t\" is being restarted: *");
    report->check_failure = "Check \"a\" failed";
    send_report(report);
    assert_matches(why_job("web"), "failing: Check \"a\" failed.");
}

static const struct diagnosis *diagnose_web(void)
{
    struct diagnoser *d = diagnoser();
    return diagnose_job(d, state_get_job(d->in.snap, "default", "web"));
}

static void an_event_keeps_its_time_when_the_node_reports_again(void **state)
{
    deploy("web", "", "");
    struct allocation *first = report_of("web", ALLOC_COMPLETE, "Started,Killed", 0);
    for (int version = 1; version <= 2; version++) {
        pass_seconds(100);
        deploy("web", "", arena_printf(cluster.f->a, "meta { v = %d }", version));
    }
    const nsec_t first_update = state_get_alloc(fx_snap(cluster.f), &first->id)->modify_time;
    pass_seconds(100);
    send_report(first);
    const struct diagnosis *d = diagnose_web();
    assert_matches(d->summary, "*Earlier, the update to version 2 *");
    assert_int_equal(((struct cause *)d->causes.items[d->causes.n - 1])->time, first_update);
}

static void a_suggested_command_quotes_the_id_of_its_job(void **state)
{
    fail_batch_job("x$(id)");
    struct diagnoser *d = diagnoser();
    const struct cause *c =
        diagnose_job(d, state_get_job(d->in.snap, "default", "x$(id)"))->causes.items[0];
    assert_matches(strs_join(cluster.f->a, &c->evidence),
                   "*`nomad job eval -force-reschedule 'x$(id)'`*");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(a_single_crash_needs_attention_for_half_a_minute),
        CLUSTER_TEST(a_slow_crash_loop_is_failing_while_its_task_runs),
        CLUSTER_TEST(a_requested_restart_is_no_failure),
        CLUSTER_TEST(a_failed_download_is_over_once_the_task_runs),
        CLUSTER_TEST(a_replacement_has_the_problem_of_its_predecessor_at_first),
        CLUSTER_TEST(an_oom_kill_names_the_limit_even_if_the_client_does_not),
        CLUSTER_TEST(a_check_may_fail_while_its_task_initializes),
        CLUSTER_TEST(a_missing_token_explains_a_waiting_template),
        CLUSTER_TEST(an_allocation_whose_device_has_failed_is_not_healthy),
        CLUSTER_TEST(a_start_that_takes_minutes_needs_attention),
        CLUSTER_TEST(urls_lose_their_credentials_and_queries),
        CLUSTER_TEST(a_late_allocation_explains_its_failed_update),
        CLUSTER_TEST(a_manual_health_check_is_named),
        CLUSTER_TEST(a_revert_names_the_placement_failure_for_a_day),
        CLUSTER_TEST(a_collected_job_is_explained_for_three_days),
        CLUSTER_TEST(a_purged_or_successful_job_leaves_no_record),
        CLUSTER_TEST(a_namespace_keeps_only_its_newest_records),
        CLUSTER_TEST(older_servers_get_no_records),
        CLUSTER_TEST(a_node_says_who_has_made_it_ineligible),
        CLUSTER_TEST(a_drain_names_the_batch_job_that_it_waits_for),
        CLUSTER_TEST(drained_work_has_not_failed_while_it_is_stopping),
        CLUSTER_TEST(a_service_that_is_scaled_to_zero_is_active_until_it_has_stopped),
        CLUSTER_TEST(a_new_node_says_that_work_does_not_move_by_itself),
        CLUSTER_TEST(an_ineligible_node_does_not_hide_a_failed_system_job),
        CLUSTER_TEST(a_sysbatch_job_that_loses_a_node_has_not_succeeded),
        CLUSTER_TEST(a_late_success_of_sysbatch_work_covers_its_node),
        CLUSTER_TEST(a_system_job_misses_a_node_only_if_its_driver_is_broken),
        CLUSTER_TEST(a_task_that_waits_for_its_daemon_names_the_driver),
        CLUSTER_TEST(a_blocked_update_of_a_system_job_outlives_its_evaluations),
        CLUSTER_TEST(a_consul_service_needs_consul_on_its_node),
        CLUSTER_TEST(a_full_disk_counts_until_a_task_starts),
        CLUSTER_TEST(a_later_success_does_not_hide_a_failed_dispatch),
        CLUSTER_TEST(a_task_is_not_failing_during_the_delay_of_a_planned_restart),
        CLUSTER_TEST(an_event_keeps_its_time_when_the_node_reports_again),
        CLUSTER_TEST(a_suggested_command_quotes_the_id_of_its_job),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
