// SPDX-License-Identifier: Apache-2.0
/* Tests preemption with the leader's scheduling and the state machine. */
#include "sched/reconcile/reconcile.h"
#include "server/controllers/deployments.h"
#include "tests/unit/server/diagnosed.h"

#define KILLED "Started,Killing,Killed"

/* Two of these do not fit on the node. */
static void submit_large(const char *id, const char *type, int priority)
{
    submit(id, arena_printf(cluster.f->a, "type = \"%s\"\npriority = %d", type, priority), "", 600);
}

static void end_job(const char *id)
{
    stop_job(id, false);
    send_report(report_of(id, ALLOC_COMPLETE, KILLED, 1));
}

static void each_type_preempts_once_enabled_and_returns_when_there_is_room(void **state)
{
    static const char *const types[] = {"system", "sysbatch", "batch", "service"};
    for (size_t i = 0; i < ARRAY_LEN(types); i++) {
        const char *low = types[i], *high = arena_printf(cluster.f->a, "high-%zu", i);
        configure_preemption(
            (struct preemption_config){i != 0, i != 1, i != 2, i != 3, .former_system = true});
        submit_large(low, types[i], 40);
        const struct uuid victim = newest_alloc(low)->id;
        submit_large(high, types[i], 50);
        assert_int_equal(newest_alloc(low)->desired_status, ALLOC_RUN);

        configure_preemption((struct preemption_config){i == 0, i == 1, i == 2, i == 3});
        const struct uuid by = newest_alloc(high)->id;
        assert_int_equal(newest_alloc(low)->desired_status, ALLOC_EVICT);
        assert_true(uuid_eq(&newest_alloc(low)->preempted_by, &by));
        send_report(report_of(low, ALLOC_COMPLETE, KILLED, 1));
        assert_matches(why_job(low),
                       "failing: Group \"g\" was preempted and cannot be placed*memory*");

        end_job(high);
        assert_true(uuid_eq(&newest_alloc(low)->previous_allocation, &victim));
        end_job(low);
    }
}

static void a_lowered_priority_wakes_the_job_that_waits(void **state)
{
    configure_preemption((struct preemption_config){.service = true});
    submit_large("low", "service", 50);
    submit_large("high", "service", 50);
    submit_large("low", "service", 10);
    assert_int_equal(newest_alloc("low")->desired_status, ALLOC_EVICT);
}

static void a_victims_job_is_evaluated_before_the_victim_has_ended(void **state)
{
    struct state_iter it;
    size_t evaluations = 0;
    configure_preemption((struct preemption_config){.service = true});
    submit_large("low", "service", 10);
    submit_large("high", "service", 50);
    state_evals_by_job(&it, fx_snap(cluster.f), "default", "low");
    for (const struct evaluation *e; (e = state_next(&it));)
        evaluations += streq(e->triggered_by, TRIGGER_PREEMPTION);
    assert_int_equal(evaluations, 1);
}

static void the_way_to_a_victims_sticky_disk_outlives_garbage_collection(void **state)
{
    static const char *const types[] = {"system", "sysbatch", "batch", "service"};
    configure_preemption((struct preemption_config){.service = true});
    for (size_t i = 0; i < ARRAY_LEN(types); i++) {
        const char *low = types[i], *high = arena_printf(cluster.f->a, "high-%zu", i);
        submit(low, arena_printf(cluster.f->a, "type = \"%s\"\npriority = 10", low),
               "ephemeral_disk { sticky = true }", 600);
        const struct uuid owner = newest_alloc(low)->id;
        /* The second victim has not started, so the first one still has the disk. */
        for (int round = 0; round < 2; round++) {
            const struct uuid victim = newest_alloc(low)->id;
            submit_large(high, "service", 50);
            struct allocation *report = report_of(low, ALLOC_COMPLETE, KILLED, 1);
            ((struct task_state *)omap_get(&report->task_states, "t"))->started_at = round == 0;
            send_report(report);
            collect_garbage();
            if (!state_get_alloc(fx_snap(cluster.f), &owner))
                fail_msg("the disk of a %s job is lost in round %d", low, round);
            end_job(high);
            collect_garbage();
            assert_true(uuid_eq(&newest_alloc(low)->previous_allocation, &victim));
        }
        end_job(low);
    }
}

static void set_eligibility(int32_t eligibility)
{
    struct command *c = fx_command(cluster.f, CMD_NODE_ELIGIBILITY);
    c->node_eligibility.id = fx_id('n', 1);
    c->node_eligibility.eligibility = eligibility;
    apply(c);
}

static void a_sysbatch_victim_is_unfinished_until_its_node_returns(void **state)
{
    configure_preemption((struct preemption_config){.service = true});
    submit_large("low", "sysbatch", 10);
    const struct uuid victim = newest_alloc("low")->id;
    submit_large("high", "service", 50);
    send_report(report_of("low", ALLOC_COMPLETE, KILLED, 1));
    add_node(fx_node(cluster.f, 2));
    send_report(report_of("low", ALLOC_COMPLETE, "Started,Terminated", 1));
    set_eligibility(NODE_INELIGIBLE);
    end_job("high");
    for (int i = 0; i < 2; i++) {
        assert_matches(why_job("low"), "failing: The work did not finish*");
        collect_garbage();
    }
    set_eligibility(NODE_ELIGIBLE);
    assert_true(uuid_eq(&newest_alloc("low")->previous_allocation, &victim));
    send_report(report_of("low", ALLOC_COMPLETE, "Started,Terminated", 1));
    assert_matches(why_job("low"), "inactive: *completed successfully.");
    collect_garbage();
    assert_null(state_get_job(fx_snap(cluster.f), "default", "low"));
}

static void a_victim_is_kept_while_its_node_is_unsuitable_or_down(void **state)
{
    static const char *const types[] = {"system", "sysbatch", "batch", "service"};
    const char *rules =
        "ephemeral_disk { sticky = true }\nconstraint {\nattribute = \"${meta.k}\"\nvalue = "
        "\"1\"\n}";
    struct node *suitable = fx_node(cluster.f, 1);
    smap_set(cluster.f->a, &suitable->meta, "k", "1");
    configure_preemption((struct preemption_config){.service = true});
    for (size_t i = 0; i < ARRAY_LEN(types); i++) {
        const char *low = types[i], *high = arena_printf(cluster.f->a, "high-%zu", i);
        add_node(suitable);
        submit(low, arena_printf(cluster.f->a, "type = \"%s\"\npriority = 10", low), rules, 600);
        const struct uuid victim = newest_alloc(low)->id;
        submit_large(high, "service", 50);
        send_report(report_of(low, ALLOC_COMPLETE, KILLED, 1));
        add_node(fx_node(cluster.f, 1));
        end_job(high);
        submit(low, arena_printf(cluster.f->a, "type = \"%s\"\npriority = 20", low), rules, 600);
        collect_garbage();
        assert_non_null(state_get_alloc(fx_snap(cluster.f), &victim));
        set_node_down(1);
        pass_seconds(60);
        collect_garbage();
        assert_non_null(state_get_node(fx_snap(cluster.f), &suitable->id));
        assert_non_null(state_get_alloc(fx_snap(cluster.f), &victim));
        pass_seconds(24 * 3600);
        collect_garbage();
        assert_null(state_get_node(fx_snap(cluster.f), &suitable->id));
        stop_job(low, true);
    }
}

static void a_lost_allocation_passes_on_its_disk_after_it_has_reported_its_end(void **state)
{
    static const char *const types[] = {"system", "batch", "service"};
    for (size_t i = 0; i < ARRAY_LEN(types); i++) {
        const char *id = types[i];
        submit(id, arena_printf(cluster.f->a, "type = \"%s\"", id),
               "ephemeral_disk { sticky = true }", 600);
        const struct uuid lost = newest_alloc(id)->id;
        set_node_down(1);
        send_report(report_of(id, ALLOC_COMPLETE, KILLED, 1));
        set_eligibility(NODE_INELIGIBLE);
        add_node(fx_node(cluster.f, 1));
        collect_garbage();
        set_eligibility(NODE_ELIGIBLE);
        assert_true(uuid_eq(&newest_alloc(id)->previous_allocation, &lost));
        end_job(id);
    }
}

static void a_freed_node_goes_to_the_victim_whose_disk_it_has(void **state)
{
    add_node(fx_node(cluster.f, 2));
    configure_preemption((struct preemption_config){.service = true});
    submit("low", BATCH "\npriority = 10", "count = 2\nephemeral_disk { sticky = true }", 600);
    submit_large("high-0", "service", 50);
    submit_large("high-1", "service", 50);
    const char *later = NULL;
    struct uuid owner = {{0}};
    for (int i = 0; i < 2; i++) {
        const char *high = arena_printf(cluster.f->a, "high-%d", i);
        struct allocation *report = report_of("low", ALLOC_COMPLETE, KILLED, 1);
        report->id = newest_alloc(high)->preempted_allocations.items[0];
        if (streq(state_get_alloc(fx_snap(cluster.f), &report->id)->name, "low.g[1]")) {
            later = high;
            owner = report->id;
        }
        send_report(report);
    }
    assert_non_null(later);
    end_job(later);
    assert_true(uuid_eq(&newest_alloc("low")->previous_allocation, &owner));
}

static void a_preempted_batch_job_outlives_garbage_collection(void **state)
{
    configure_preemption((struct preemption_config){.service = true});
    submit_large("low", "batch", 10);
    submit_large("high", "service", 50);
    send_report(report_of("low", ALLOC_COMPLETE, KILLED, 1));
    collect_garbage();
    end_job("high");
    assert_int_equal(newest_alloc("low")->client_status, ALLOC_PENDING);
}

static bool deployment_would_fail(void)
{
    struct controller_result result = {0};
    assert_int_equal(deployment_controller.reconcile(&(struct deployment_options){6}, cluster.f->a,
                                                     fx_snap(cluster.f), cluster.v.now,
                                                     (uint64_t[]){1, 2}, &result),
                     0);
    return result.commands.n > 0;
}

static void run_web_beside_low(void)
{
    configure_preemption((struct preemption_config){.service = true});
    submit("web", "", "", 100);
    send_report(report_of("web", ALLOC_RUNNING, "Started", 0));
    submit_large("low", "batch", 10);
}

static void an_update_does_not_stop_an_instance_only_to_wait_for_a_stopping_job(void **state)
{
    run_web_beside_low();
    stop_job("low", false);
    submit("web", "", PORT, 600);
    assert_int_equal(newest_alloc("web")->job_version, 0);
    assert_int_equal(newest_alloc("web")->desired_status, ALLOC_RUN);
    send_report(report_of("low", ALLOC_COMPLETE, KILLED, 1));
    assert_int_equal(newest_alloc("web")->job_version, 1);
}

static void the_progress_deadline_limits_the_wait_of_a_replacement(void **state)
{
    run_web_beside_low();
    submit("web", "", PORT, 600);
    assert_int_equal(newest_alloc("low")->desired_status, ALLOC_EVICT);
    pass_seconds(590);
    assert_false(deployment_would_fail());
    pass_seconds(20);
    assert_true(deployment_would_fail());
}

static void a_victim_does_not_take_its_room_twice_while_it_stops(void **state)
{
    configure_preemption((struct preemption_config){.service = true});
    submit_large("low", "service", 10);
    submit_large("high", "service", 50);
    end_job("high");
    submit("small", "", "", 100);
    assert_int_equal(alloc_awaited(newest_alloc("small")).n, 0);
    send_report(report_of("low", ALLOC_COMPLETE, KILLED, 1));
    assert_int_equal(newest_alloc("low")->desired_status, ALLOC_RUN);
}

static size_t count_failed_evals(void)
{
    struct state_iter it;
    size_t n = 0;
    state_iter_all(&it, fx_snap(cluster.f), TABLE_EVALS);
    for (const struct evaluation *e; (e = state_next(&it));)
        n += e->status == EVAL_FAILED;
    return n;
}

static void an_awaited_device_is_not_taken_back_from_the_waiters_successor(void **state)
{
    static const char sticky[] = "ephemeral_disk { sticky = true }", gpu[] = "device \"gpu\" {}";
    add_node(fx_with_gpu(cluster.f, fx_node(cluster.f, 1), true));
    configure_preemption((struct preemption_config){.service = true});
    submit_with_resources("slow", SYSTEM, sticky, gpu);
    send_report(report_of("slow", ALLOC_RUNNING, "Started", 0));
    stop_job("slow", false);
    submit_with_resources("web", "", "", gpu);
    assert_int_equal(alloc_awaited(newest_alloc("web")).n, 1);
    struct allocation *end = report_of("web", ALLOC_COMPLETE, "Killed", 1);
    submit_with_resources("web", "", PORT, gpu);
    send_report(end);
    assert_int_equal(newest_alloc("web")->job_version, 1);

    submit_with_resources("slow", SYSTEM, sticky, gpu);
    pass_seconds(10);
    assert_int_equal(count_failed_evals(), 0);
    assert_int_equal(newest_alloc("slow")->desired_status, ALLOC_STOP);
}

static void the_progress_deadline_begins_when_the_victim_has_ended(void **state)
{
    configure_preemption((struct preemption_config){.service = true});
    submit_large("low", "batch", 10);
    submit_large("high", "service", 50);
    pass_seconds(700);
    assert_false(deployment_would_fail());
    send_report(report_of("low", ALLOC_COMPLETE, KILLED, 1));
    pass_seconds(590);
    assert_false(deployment_would_fail());
    pass_seconds(20);
    assert_true(deployment_would_fail());
}

/* Returns an empty plan of job "high", whose evaluation the scheduler has not seen yet. */
static struct command *begin_plan(void)
{
    struct command *c = fx_command(cluster.f, CMD_EVAL_UPDATE);
    const unsigned eval = (unsigned)cluster.v.index;
    objs_add(cluster.f->a, &c->evals, fx_eval(cluster.f, eval, "high"));
    leader_apply(&cluster, c);
    return fx_plan(cluster.f, eval, "high");
}

static bool is_admitted(struct allocation *x)
{
    struct command *c = begin_plan();
    objs_add(cluster.f->a, &c->plan.placed, x);
    leader_apply(&cluster, c);
    return state_get_alloc(fx_snap(cluster.f), &x->id);
}

static void the_plan_check_refuses_victims_and_stops_that_do_not_hold(void **state)
{
    configure_preemption((struct preemption_config){.service = true});
    submit("equal", "", "", 100);
    submit("low", "priority = 10", "", 100);
    submit("high", "", "count = 0", 100);
    struct uuid equal = newest_alloc("equal")->id, low = newest_alloc("low")->id;
    struct allocation *x = fx_alloc(cluster.f, 1, "high", 1, 0);
    x->preempted_allocations = (struct uuids){&equal, 1};
    assert_false(is_admitted(x));
    x->preempted_allocations = (struct uuids){&low, 1};
    x->resources->shared = &(struct allocated_shared){.awaited = {&equal, 1}};
    assert_false(is_admitted(x));
    assert_int_equal(newest_alloc("low")->desired_status, ALLOC_RUN);
    x->resources->shared = NULL;
    assert_true(is_admitted(x));
}

static void lose_second_node_before_plan(void *ctx, const struct command *c)
{
    if (c->type != CMD_PLAN || c->plan.placed.n != 2)
        return;
    struct command *change = fx_command(cluster.f, CMD_NODE_STATUS);
    change->node_status.id = fx_id('n', 2);
    change->node_status.status = NODE_DOWN;
    leader_apply(&cluster, change);
}

/* The first replacement goes to node 2, and the second takes the room of both predecessors. */
static void a_disk_owner_that_counts_on_a_refused_stop_is_retried_without_an_error(void **state)
{
    static const char group[] =
        "count = 2\nephemeral_disk { sticky = true }\nupdate { max_parallel = 0 }";
    struct scheduling_stats stats;
    submit("web", "", group, 400);
    add_node(fx_node(cluster.f, 2));
    cluster.v.before = lose_second_node_before_plan;
    submit("web", "", group, 900);
    scheduling_stats(cluster.s, &stats);
    assert_int_equal(stats.dropped, 2);
    assert_int_equal(stats.no_room, 0);
    const struct uuid node = fx_id('n', 1);
    assert_int_equal(state_node_usage(fx_snap(cluster.f), &node).live_memory_mb, 800);
}

static void an_awaited_stop_takes_effect_although_its_replacement_is_refused(void **state)
{
    submit("high", "", "", 100);
    struct stop_record stop = {
        .id = newest_alloc("high")->id, .reason = STOP_MIGRATING, .client_status = -1};
    struct allocation *waiting = fx_alloc(cluster.f, 1, "high", 1, 1);
    struct allocation *refused = fx_alloc(cluster.f, 2, "high", 2, 0); /* There is no node 2. */
    waiting->resources->shared = &(struct allocated_shared){.awaited = {&stop.id, 1}};
    refused->previous_allocation = stop.id;
    struct command *c = begin_plan();
    objs_add(cluster.f->a, &c->plan.stops, &stop);
    objs_add(cluster.f->a, &c->plan.placed, waiting);
    objs_add(cluster.f->a, &c->plan.placed, refused);
    leader_apply(&cluster, c);
    const struct snap *snap = fx_snap(cluster.f);
    assert_non_null(state_get_alloc(snap, &waiting->id));
    assert_null(state_get_alloc(snap, &refused->id));
    assert_int_equal(state_get_alloc(snap, &stop.id)->desired_status, ALLOC_STOP);
}

static void the_plan_check_refuses_a_device_that_is_taken_or_unhealthy(void **state)
{
    add_node(fx_with_gpu(cluster.f, fx_node(cluster.f, 1), true));
    configure_preemption((struct preemption_config){.service = true});
    submit_with_resources("low", "priority = 10", "", "device \"gpu\" {}");
    submit("high", "", "count = 0", 100);
    struct uuid low = newest_alloc("low")->id;
    struct allocation *x = fx_alloc(cluster.f, 1, "high", 1, 0);
    x->resources =
        model_copy(&allocated_resources_schema, cluster.f->a, newest_alloc("low")->resources);
    assert_false(is_admitted(x));
    x->preempted_allocations = (struct uuids){&low, 1};
    for (int is_healthy = 0; is_healthy < 2; is_healthy++) {
        add_node(fx_with_gpu(cluster.f, fx_node(cluster.f, 1), is_healthy));
        assert_int_equal(is_admitted(x), is_healthy);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(each_type_preempts_once_enabled_and_returns_when_there_is_room),
        CLUSTER_TEST(an_update_does_not_stop_an_instance_only_to_wait_for_a_stopping_job),
        CLUSTER_TEST(the_progress_deadline_limits_the_wait_of_a_replacement),
        CLUSTER_TEST(a_victim_does_not_take_its_room_twice_while_it_stops),
        CLUSTER_TEST(an_awaited_device_is_not_taken_back_from_the_waiters_successor),
        CLUSTER_TEST(the_progress_deadline_begins_when_the_victim_has_ended),
        CLUSTER_TEST(a_lowered_priority_wakes_the_job_that_waits),
        CLUSTER_TEST(a_victims_job_is_evaluated_before_the_victim_has_ended),
        CLUSTER_TEST(the_way_to_a_victims_sticky_disk_outlives_garbage_collection),
        CLUSTER_TEST(a_sysbatch_victim_is_unfinished_until_its_node_returns),
        CLUSTER_TEST(a_victim_is_kept_while_its_node_is_unsuitable_or_down),
        CLUSTER_TEST(a_lost_allocation_passes_on_its_disk_after_it_has_reported_its_end),
        CLUSTER_TEST(a_freed_node_goes_to_the_victim_whose_disk_it_has),
        CLUSTER_TEST(a_preempted_batch_job_outlives_garbage_collection),
        CLUSTER_TEST(the_plan_check_refuses_victims_and_stops_that_do_not_hold),
        CLUSTER_TEST(a_disk_owner_that_counts_on_a_refused_stop_is_retried_without_an_error),
        CLUSTER_TEST(an_awaited_stop_takes_effect_although_its_replacement_is_refused),
        CLUSTER_TEST(the_plan_check_refuses_a_device_that_is_taken_or_unhealthy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
