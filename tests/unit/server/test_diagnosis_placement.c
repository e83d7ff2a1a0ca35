// SPDX-License-Identifier: Apache-2.0
/* Tests the diagnoses of jobs that are not placed. */
#include "diagnosis/cause.h"
#include "state/write.h"
#include "tests/unit/server/diagnosed.h"

static void the_closest_node_is_named(void **state)
{
    for (unsigned i = 2; i <= 3; i++) {
        struct node *n = fx_node(cluster.f, i);
        n->resources->memory->mb = i == 2 ? 1900 : 1500;
        add_node(n);
    }
    submit("web", "", "", 2000);
    assert_matches(why_job("web"),
                   "failing: *memory on all 3 nodes*\"node-2\", is short by 100 MiB.");
}

static void a_lost_node_comes_before_the_lack_of_capacity_elsewhere(void **state)
{
    struct node *small = fx_node(cluster.f, 2);
    small->resources->memory->mb = 50;
    add_node(small);
    deploy("web", "", "");
    set_node_down(1);
    assert_matches(why_job("web"),
                   "failing: *\"node-1\" could run it, but is down. *short by 50 MiB.");
    collect_garbage();
    assert_matches(why_job("web"),
                   "failing: *node \"node-1\", which went down and was removed*memory*");
}

static void an_allocation_that_waits_for_its_node_is_not_healthy(void **state)
{
    deploy("web", "", "disconnect {\nlost_after = \"1h\"\nreplace = false\n}");
    set_node_down(1);
    assert_matches(why_job("web"), "failing: Node \"node-1\" is down*");
}

static void a_canary_conflicts_with_the_port_of_its_own_job(void **state)
{
    deploy("web", "", PORT "update { canary = 1 }");
    submit("web", "", PORT "update { canary = 1 }", 200);
    assert_matches(why_job("web"),
                   "degraded: The update *port 80 *another allocation of this job.");
}

static void a_system_job_that_lacks_one_node_is_degraded(void **state)
{
    struct node *small = fx_node(cluster.f, 2);
    deploy("web", SYSTEM, "");
    small->resources->memory->mb = 50;
    add_node(small);
    collect_garbage();
    assert_matches(why_job("web"), "degraded: *\"node-2\" is short by 50 MiB.");
}

static void the_health_stays_when_the_budget_is_used_up(void **state)
{
    submit("web", "", "", 2000);
    struct diagnoser *d = diagnoser();
    assert_false(budget_step(&d->budget, UINT32_MAX));
    const struct diagnosis *result =
        diagnose_job(d, state_get_job(cluster.f->snap, "default", "web"));
    assert_int_equal(result->health, DIAGNOSIS_FAILING);
    assert_matches(result->summary, "*exhausted on the only node: memory.");
}

static void a_paused_scheduler_is_named(void **state)
{
    struct command *c = fx_command(cluster.f, CMD_SCHEDULER_CONFIG);
    c->scheduler_config.config = model_new(&scheduler_config_schema, cluster.f->a);
    c->scheduler_config.config->pause_eval_broker = true;
    c->scheduler_config.replaced_index = UINT64_MAX;
    apply(c);
    submit("web", "", "", 100);
    assert_matches(why_job("web"), "failing: The scheduler is paused*");
}

static void a_system_job_stays_degraded_when_the_budget_is_used_up(void **state)
{
    struct node *small = fx_node(cluster.f, 2);
    deploy("web", SYSTEM, "");
    small->resources->memory->mb = 50;
    add_node(small);
    struct diagnoser *d = diagnoser();
    assert_false(budget_step(&d->budget, UINT32_MAX));
    assert_int_equal(diagnose_job(d, state_get_job(cluster.f->snap, "default", "web"))->health,
                     DIAGNOSIS_DEGRADED);
}

static void a_queue_needs_attention_only_if_it_stalls(void **state)
{
    submit("web", BATCH "\nparameterized {}", "", 600);
    for (int i = 1; i <= 6; i++)
        dispatch(arena_printf(cluster.f->a, "web/dispatch-%d", i));
    send_report(report_of("web/dispatch-1", ALLOC_RUNNING, "Started", 0));
    assert_matches(why_job("web"), "progressing: 5 runs must wait *");
    assert_matches(why_job("web/dispatch-2"), "progressing: *same job has to finish first.");
    submit("other", BATCH, "", 600);
    assert_matches(why_job("other"), "failing: *not enough memory*");
    pass_seconds(3600);
    assert_matches(why_job("web"), "failing: *not enough memory*");
}

static void a_queue_names_its_draining_node(void **state)
{
    submit("web", BATCH "\nparameterized {}", PORT, 100);
    dispatch("web/dispatch-1");
    dispatch("web/dispatch-2");
    drain_node(1);
    assert_matches(why_job("web"), "failing: *could run it, but is draining.");
}

static void sysbatch_runs_also_form_a_queue(void **state)
{
    submit("web", "type = \"sysbatch\"\nparameterized {}", PORT, 100);
    dispatch("web/dispatch-1");
    dispatch("web/dispatch-2");
    assert_matches(why_job("web"), "progressing: 1 run must wait *");
}

/* Returns whether a lost batch job runs again after its node has reported the events. */
static bool reruns_after_loss(const char *events)
{
    deploy("web", BATCH, "");
    set_node_down(1);
    send_report(report_of("web", ALLOC_COMPLETE, events, 1));
    add_node(fx_node(cluster.f, 2));
    return newest_alloc("web")->client_status == ALLOC_PENDING;
}

static void lost_work_is_placed_again_if_its_node_has_ended_it(void **state)
{
    assert_true(reruns_after_loss("Started,Killing,Terminated,Killed"));
}

static void lost_work_that_has_finished_is_not_repeated(void **state)
{
    assert_false(reruns_after_loss("Started,Terminated"));
}

static void lost_work_whose_leader_has_finished_is_not_repeated(void **state)
{
    assert_false(reruns_after_loss("Started,Leader Task Dead,Killing,Terminated,Killed"));
}

static void a_run_that_can_never_fit_is_not_queued(void **state)
{
    submit("web", BATCH "\nparameterized {}", "", 600);
    dispatch("web/dispatch-1");
    submit("web", BATCH "\nparameterized {}", "", 2000);
    dispatch("web/dispatch-2");
    assert_matches(why_job("web"), "failing: *not enough memory*");
}

/* Stores volume "data" as moving from node 1 to node 2. */
static void move_volume(const char *failure)
{
    const struct volume v = {.id = fx_id('v', 1),
                             .ns = "default",
                             .name = "data",
                             .node_id = fx_id('n', 2),
                             .state = VOLUME_PENDING,
                             .unfinished = VOLUME_MOVE,
                             .from_node = fx_id('n', 1),
                             .failure = failure};
    state_begin(cluster.f->st, cluster.f->index = ++cluster.v.index, 0);
    assert_int_equal(state_upsert_volume(cluster.f->st, &v), 0);
    state_commit(cluster.f->st);
}

static void a_moving_volume_needs_attention_only_if_the_move_fails(void **state)
{
    struct node *target = fx_node(cluster.f, 2);
    struct host_volume listed = {.name = "data", .id = fx_id('v', 1)};
    add_node(target);
    move_volume(NULL);
    submit("web", "", "volume \"v\" {\ntype = \"host\"\nsource = \"data\"\n}", 100);
    assert_matches(why_job("web"), "progressing: *\"data\" is moving to node \"node-2\".");
    omap_set(cluster.f->a, &target->host_volumes, "data", &listed);
    add_node(target);
    move_volume("the disk is full");
    assert_matches(why_job("web"), "failing: *cannot move to node \"node-2\": the disk is full.");
    move_volume(NULL);
    set_node_down(1);
    assert_matches(why_job("web"), "failing: *cannot move *: node \"node-1\" is down.");
}

static void a_system_job_returns_to_a_node_on_which_it_failed_while_lost(void **state)
{
    submit("web", SYSTEM, "", 50);
    set_node_down(1);
    send_report(report_of("web", ALLOC_FAILED, "Started,Killing,Killed", 1));
    add_node(fx_node(cluster.f, 1));
    assert_int_equal(newest_alloc("web")->client_status, ALLOC_PENDING);
}

static void a_blocked_update_of_a_sysbatch_job_is_not_complete(void **state)
{
    submit("web", "type = \"sysbatch\"", "", 100);
    send_report(report_of("web", ALLOC_COMPLETE, "Started", 0));
    submit("web", "type = \"sysbatch\"", "", 2000);
    assert_matches(why_job("web"), "*memory*");
}

static void the_result_of_other_tasks_does_not_complete_a_sysbatch_job(void **state)
{
    submit("web", "type = \"sysbatch\"", "", 100);
    send_report(report_of("web", ALLOC_COMPLETE, "Started", 0));
    set_node_down(1);
    submit("web", "type = \"sysbatch\"\nmeta { v = 2 }", "", 100);
    assert_matches(why_job("web"), "failing: *cannot be placed*");
}

static void a_new_version_runs_only_the_indexes_within_its_count(void **state)
{
    submit("web", BATCH, "count = 2", 100);
    const struct allocation *x;
    struct state_iter it;
    state_allocs_by_job(&it, fx_snap(cluster.f), "default", "web");
    while ((x = state_next(&it)) && alloc_name_index(x->name) != 0)
        ;
    struct allocation *finished = report_of("web", ALLOC_COMPLETE, "Started", 0);
    finished->id = x->id;
    send_report(finished);
    submit("web", BATCH "\nmeta { v = 2 }", "count = 1", 100);
    assert_string_equal(newest_alloc("web")->name, "web.g[0]");
    assert_int_equal(newest_alloc("web")->job_version, 1);
}

static void a_sysbatch_job_misses_its_second_allocation_on_a_node(void **state)
{
    add_node(fx_node(cluster.f, 2));
    submit("web", "type = \"sysbatch\"", "count = 2", 600);
    struct diagnoser *d = diagnoser();
    assert_int_equal(diagnose_job(d, state_get_job(cluster.f->snap, "default", "web"))->desired, 4);
}

static void an_old_failure_does_not_hide_that_a_system_job_lacks_a_node(void **state)
{
    struct node *large = fx_node(cluster.f, 2);
    large->resources->memory->mb = 4096;
    submit("web", SYSTEM, "", 100);
    submit("web", SYSTEM, "", 2000);
    send_report(report_of("web", ALLOC_FAILED, LAST_CRASH, 1));
    add_node(large);
    apply_with_eval(fx_command(cluster.f, CMD_EVAL_UPDATE), "web");
    send_report(report_of("web", ALLOC_RUNNING, "Started", 0));
    struct command *c = fx_command(cluster.f, CMD_JOB_STABLE);
    c->job_stable = (typeof(c->job_stable)){"default", "web", .version = 1, .stable = true};
    apply(c);
    assert_matches(why_job("web"), "degraded: *memory*");
}

static void a_blocked_update_keeps_its_diagnosis_while_it_is_retried(void **state)
{
    deploy("web", "", "");
    submit("web", "", "", 2000);
    add_node(fx_node(cluster.f, 2)); /* The retry stores the failure in the blocked evaluation. */
    collect_garbage();
    struct command *c = fx_command(cluster.f, CMD_EVAL_UPDATE);
    struct state_iter it;
    state_evals_by_job(&it, fx_snap(cluster.f), "default", "web");
    for (const struct evaluation *e; (e = state_next(&it));)
        if (e->status == EVAL_BLOCKED) {
            struct evaluation *retried = model_copy(&evaluation_schema, cluster.f->a, e);
            retried->status = EVAL_PENDING;
            objs_add(cluster.f->a, &c->evals, retried);
        }
    assert_int_equal(c->evals.n, 1);
    leader_apply(&cluster, c);
    assert_matches(why_job("web"), "*memory*");
}

static void each_lack_of_devices_has_its_own_text(void **state)
{
    submit_with_resources("web", "", "", "device \"gpu\" {}");
    assert_matches(why_job("web"), "failing: *device \"gpu\" is missing on*");
    add_node(fx_with_gpu(cluster.f, fx_node(cluster.f, 1), false));
    assert_matches(why_job("web"), "failing: *too few devices \"gpu\" are healthy*");
    add_node(fx_with_gpu(cluster.f, fx_node(cluster.f, 1), true));
    assert_non_null(newest_alloc("web"));
    submit_with_resources("second", "", "", "device \"gpu\" {}");
    assert_matches(why_job("second"), "failing: *too few devices \"gpu\" are free*");
    submit_with_resources("two", "", "", "device \"gpu\" { count = 2 }");
    assert_matches(why_job("two"), "failing: *too few suitable devices*needs 2,*");
    submit_with_resources("blocks", "", "", "device \"gpu\" {}\ndevice \"gpu\" {}");
    assert_matches(why_job("blocks"), "failing: *too few suitable devices*needs 2,*");
    submit_with_resources(
        "y", "", "",
        "device \"gpu\" {\nconstraint {\nattribute = \"${device.model}\"\nvalue = \"y\"\n}\n}");
    assert_matches(why_job("y"), "failing: *meets the constraint \"${device.model} = y\".");
}

static void too_few_dynamic_ports_are_named(void **state)
{
    const char *ports = "network {\nport \"a\" {}\nport \"b\" {}\n}";
    struct node *n = fx_node(cluster.f, 1);
    n->resources->min_dynamic_port = 20000;
    n->resources->max_dynamic_port = 20002;
    add_node(n);
    submit("first", "", ports, 100);
    submit("web", "", ports, 100);
    assert_matches(why_job("web"), "failing: *too few dynamic ports are free on node \"node-1\".");
}

static void the_holder_of_a_port_is_found_among_many(void **state)
{
    submit("others", "", "count = 7\nephemeral_disk { size = 10 }\nnetwork {\nport \"p\" {}\n}",
           10);
    submit("holder", "", PORT, 10);
    submit("web", "", PORT, 10);
    assert_matches(why_job("web"), "failing: *port 80 * is taken by job \"holder\".");
    const char *other_port = "network {\nport \"p\" { static = 81 }\n}";
    submit("second", "", other_port, 10);
    submit("api", "", other_port, 10);
    assert_matches(why_job("api"), "failing: *port 81 * is taken by job \"second\".");
}

static void reserved_capacity_is_named_to_those_who_may_read_its_job(void **state)
{
    submit("moved", "", "count = 0", 600);
    reserve_node(1, "moved", NULL);
    submit("web", "", "", 600);
    assert_matches(why_job("web"),
                   "failing: *short by 176 MiB; *reserved for a move of job \"moved\".");
    struct diagnoser *d =
        diagnoser_new(cluster.f->a, &(struct diagnosis_input){cluster.f->snap, cluster.v.now});
    const char *text = diagnose_job(d, state_get_job(cluster.f->snap, "default", "web"))->summary;
    assert_matches(text, "*reserved for a move of *");
    assert_null(strstr(text, "moved"));
    submit("large", "", "", 2000);
    assert_null(strstr(why_job("large"), "reserved"));
}

static void a_reservation_does_not_count_against_its_own_instance(void **state)
{
    submit("web", "", "count = 0", 600);
    reserve_node(1, "web", NULL);
    drain_node(1);
    submit("web", "", "", 600);
    assert_matches(why_job("web"), "*could run it, but is draining*");
}

static void distinct_constraints_are_named(void **state)
{
    add_node(fx_node(cluster.f, 2));
    submit("hosts", "", "count = 3\nconstraint { distinct_hosts = true }", 10);
    assert_matches(why_job("hosts"), "*distinct_hosts constraint excludes all 2 nodes*");
    submit("dcs", "", "count = 2\nconstraint { distinct_property = \"${node.datacenter}\" }", 10);
    assert_matches(why_job("dcs"), "*distinct_property*all 2 nodes, where that value is used up*");
}

static uint64_t steps_to_diagnose(const char *id)
{
    struct diagnoser *d = diagnoser();
    diagnose_job(d, state_get_job(cluster.f->snap, "default", id));
    return d->budget.steps;
}

static void a_lack_of_memory_is_found_without_reading_allocations(void **state)
{
    submit("web", "", "network {\nport \"p\" {}\n}", 2000);
    const uint64_t steps = steps_to_diagnose("web");
    submit("others", "", "count = 3", 10);
    assert_int_equal(steps_to_diagnose("web"), steps);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(the_closest_node_is_named),
        CLUSTER_TEST(a_lost_node_comes_before_the_lack_of_capacity_elsewhere),
        CLUSTER_TEST(an_allocation_that_waits_for_its_node_is_not_healthy),
        CLUSTER_TEST(a_canary_conflicts_with_the_port_of_its_own_job),
        CLUSTER_TEST(a_system_job_that_lacks_one_node_is_degraded),
        CLUSTER_TEST(the_health_stays_when_the_budget_is_used_up),
        CLUSTER_TEST(a_paused_scheduler_is_named),
        CLUSTER_TEST(a_system_job_stays_degraded_when_the_budget_is_used_up),
        CLUSTER_TEST(a_queue_needs_attention_only_if_it_stalls),
        CLUSTER_TEST(a_queue_names_its_draining_node),
        CLUSTER_TEST(sysbatch_runs_also_form_a_queue),
        CLUSTER_TEST(lost_work_is_placed_again_if_its_node_has_ended_it),
        CLUSTER_TEST(lost_work_that_has_finished_is_not_repeated),
        CLUSTER_TEST(lost_work_whose_leader_has_finished_is_not_repeated),
        CLUSTER_TEST(a_run_that_can_never_fit_is_not_queued),
        CLUSTER_TEST(a_moving_volume_needs_attention_only_if_the_move_fails),
        CLUSTER_TEST(a_system_job_returns_to_a_node_on_which_it_failed_while_lost),
        CLUSTER_TEST(a_blocked_update_of_a_sysbatch_job_is_not_complete),
        CLUSTER_TEST(the_result_of_other_tasks_does_not_complete_a_sysbatch_job),
        CLUSTER_TEST(a_new_version_runs_only_the_indexes_within_its_count),
        CLUSTER_TEST(a_sysbatch_job_misses_its_second_allocation_on_a_node),
        CLUSTER_TEST(an_old_failure_does_not_hide_that_a_system_job_lacks_a_node),
        CLUSTER_TEST(a_blocked_update_keeps_its_diagnosis_while_it_is_retried),
        CLUSTER_TEST(each_lack_of_devices_has_its_own_text),
        CLUSTER_TEST(too_few_dynamic_ports_are_named),
        CLUSTER_TEST(the_holder_of_a_port_is_found_among_many),
        CLUSTER_TEST(reserved_capacity_is_named_to_those_who_may_read_its_job),
        CLUSTER_TEST(a_reservation_does_not_count_against_its_own_instance),
        CLUSTER_TEST(distinct_constraints_are_named),
        CLUSTER_TEST(a_lack_of_memory_is_found_without_reading_allocations),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
