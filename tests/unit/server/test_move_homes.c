// SPDX-License-Identifier: Apache-2.0
/* Tests that a move keeps all that its services need at home, until they are healthy again. */
#include "server/controllers/rebalance.h"
#include "state/homes.h"
#include "state/instances.h"
#include "tests/unit/server/move_cluster.h"

#define UNMARKED "migrate { max_parallel = 0 }\n" /* A drain never marks such an allocation. */
#define NO_RACK "constraint {\nattribute = \"${meta.rack}\"\noperator = \"is_not_set\"\n}\n"
#define DISTINCT_RACKS "constraint { distinct_property = \"${meta.rack}\" }\n"

/* --- what the way back holds --- */

static void the_way_back_keeps_the_share_of_a_quota(void **state)
{
    for (int has_volume = 0; has_volume < 2; has_volume++, move_cluster_reset(state)) {
        set_memory_quota(20);
        add_volume("db", 1);
        hold_replacement(has_volume ? DB NO_RESCHEDULE : NO_RESCHEDULE);
        start("rival", "", "", 10);
        fail_replacement();
        assert_string_equal(nodes_of("web"), "1");
        assert_string_equal(nodes_of("rival"), "");
    }
}

static void the_way_back_takes_no_quota_while_the_replacement_runs(void **state)
{
    set_memory_quota(30);
    hold_replacement("");
    start("rival", "", "", 10);
    assert_int_equal(count_reservations(), 1);
    assert_string_equal(nodes_of("rival"), "2");
}

static void the_way_back_keeps_its_room_after_the_drain_is_canceled(void **state)
{
    start("web", "", "", 600);
    add_mover_node(2);
    faults.pending_on_node_2 = "web";
    DRAIN(1, 0);
    set_drain(1, NULL);
    start("rival", "", "", 600);
    fail_replacement();
    assert_string_equal(nodes_of("web"), "1");
}

static void add_node_in_rack(unsigned number, const char *rack)
{
    struct node *n = mover_node(number);
    smap_set(cluster.f->a, &n->meta, "rack", rack);
    add_node(n);
}

static void the_way_back_keeps_its_distinct_value_until_the_verdict(void **state)
{
    add_node_in_rack(1, "a");
    start("web", "", DISTINCT_RACKS, 10);
    add_node_in_rack(2, "b");
    faults.pending_on_node_2 = "web";
    DRAIN(1, 0);
    add_node_in_rack(3, "a");
    start("web", "", DISTINCT_RACKS "count = 2", 10);
    assert_string_equal(nodes_of("web"), "2");
    faults.pending_on_node_2 = NULL;
    run_for(60);
    assert_string_equal(nodes_of("web"), "23");
    assert_int_equal(count_reservations(), 0);
}

static void an_instance_that_waits_for_such_a_value_is_not_blocked(void **state)
{
    add_node_in_rack(1, "a");
    add_node_in_rack(3, "a");
    start("web", "",
          "count = 2\nmigrate { max_parallel = 2 }\n"
          "constraint {\ndistinct_property = \"${meta.rack}\"\nvalue = \"2\"\n}\n",
          600);
    add_node_in_rack(2, "a");
    faults.pending_on_node_2 = "web";
    DRAIN(1, 0);
    add_node_in_rack(4, "a");
    DRAIN(3, 0);
    assert_string_equal(nodes_of("web"), "23");
    assert_int_equal(move_of("web")->wait, MOVE_WAIT_TURN);
    faults.pending_on_node_2 = NULL;
    run_for(60);
    assert_string_equal(nodes_of("web"), "24");
}

static void an_allocation_that_fails_before_its_stop_leaves_its_room_reserved(void **state)
{
    start_db("", 600);
    add_mover_node(2);
    pause_scheduler(true);
    DRAIN(1, 0);
    controller_pause(true);
    send_report(report_of("db", ALLOC_FAILED, LAST_CRASH, 1));
    const struct allocation *x = newest_alloc("db");
    assert_false(state_reservation_of(fx_snap(cluster.f), x->job, x)->replaces_running);
    controller_pause(false);
}

static void start_new_users(void)
{
    add_volume("db", 1);
    hold_replacement(MOUNT("db"));
    start("backup", BATCH, MOUNT("db"), 10);
    start("late", NOT_ON_NODE(1), MOUNT("db"), 10);
    assert_string_equal(nodes_of("backup"), "");
    assert_string_equal(nodes_of("late"), "");
    assert_matches(why_job("late"), "*is being moved*");
}

static void new_users_of_a_volume_wait_for_the_verdict(void **state)
{
    start_new_users();
    faults.pending_on_node_2 = NULL;
    run_for(60);
    assert_string_equal(nodes_of("backup"), "2");
    assert_string_equal(nodes_of("late"), "2");
}

static void new_users_of_a_volume_do_not_prevent_its_return(void **state)
{
    start_new_users();
    fail_replacement();
    assert_string_equal(nodes_of("web"), "1");
}

static void a_move_says_that_its_return_is_held_up(void **state)
{
    hold_replacement(NO_RACK);
    add_node_in_rack(1, "a");
    report_unhealthy("web", ALLOC_PENDING, "Received");
    run_for(10);
    assert_matches(move_of("web")->reason,
                   "*is not healthy, and it cannot return: *excluded by*rack*");
}

static void a_canceled_move_goes_on_if_its_source_no_longer_suits_it(void **state)
{
    begin_transfer(NO_RACK);
    struct node *n = model_copy(&node_schema, cluster.f->a,
                                state_get_node(fx_snap(cluster.f), (struct uuid[]){fx_id('n', 1)}));
    smap_set(cluster.f->a, &n->meta, "rack", "a");
    add_node(n);
    set_drain(1, NULL);
    end_transfer();
    assert_string_equal(nodes_of("db"), "2");
}

/* --- which node is the home --- */

static void a_service_that_has_returned_restarts_at_home(void **state)
{
    static const char *const groups[] = {"", MIGRATING_DISK, DB};
    for (size_t i = 0; i < 2 * ARRAY_LEN(groups); i++, move_cluster_reset(state)) {
        add_volume("db", 1);
        hold_replacement(groups[i / 2]);
        fail_replacement();
        const struct uuid returned = newest_alloc("web")->id;
        struct allocation *crash = report_of("web", ALLOC_FAILED, LAST_CRASH, 1);
        crash->deployment_status->healthy = (int8_t)(i % 2);
        send_report(crash);
        run_for(3 * 60);
        assert_string_equal(nodes_of("web"), "1");
        assert_true(uuid_eq(&newest_alloc("web")->previous_allocation, &returned));
    }
}

/* The IDs of the two moves decide which one advances first, and each earlier job changes them. */
static void a_service_returns_to_the_node_where_it_was_healthy(void **state)
{
    for (int others = 0; others < 4; others++, move_cluster_reset(state)) {
        for (int i = 0; i < others; i++)
            start(arena_printf(cluster.f->a, "probe-%d", i), SYSTEM, "", 10);
        hold_replacement("");
        add_mover_node(3);
        faults.pending_on_node_3 = "web";
        DRAIN(2, 0);
        stop_alloc(&newest_alloc("web")->id);
        run_for(10);
        assert_string_equal(nodes_of("web"), "3");
        fail_replacement();
        assert_string_equal(nodes_of("web"), "1");
    }
}

static void a_drain_of_the_target_leaves_the_way_back_reserved(void **state)
{
    for (int is_forced = 0; is_forced < 2; is_forced++, move_cluster_reset(state)) {
        start("web", "", "", 600);
        add_mover_node(2);
        faults.pending_on_node_2 = faults.pending_on_node_3 = "web";
        DRAIN(1, 0);
        set_drain(1, NULL);
        set_eligibility(1, NODE_INELIGIBLE);
        add_mover_node(3);
        DRAIN(2, .deadline = -is_forced);
        assert_string_equal(nodes_of("web"), is_forced ? "3" : "2");
        set_eligibility(1, NODE_ELIGIBLE);
        start("rival", ON_NODE(1), "", 600);
        fail_replacement();
        assert_string_equal(nodes_of("web"), "1");
    }
}

/* The rebalancing has stopped the service on node 1, and its replacement stays pending. */
static void hold_rebalanced_replacement(void)
{
    start("web", "", NO_RESCHEDULE, 10);
    add_mover_node(2);
    faults.pending_on_node_2 = "web";
    struct command *c = fx_command(cluster.f, CMD_ALLOC_TRANSITION);
    assert_int_equal(rebalance_add_target(cluster.f->a, c, &newest_alloc("web")->id,
                                          (struct uuid[]){fx_id('n', 2)}),
                     0);
    apply(c);
    run_for(30);
    assert_string_equal(nodes_of("web"), "2");
}

static void a_rebalanced_service_returns_to_a_node_that_is_draining_by_now(void **state)
{
    hold_rebalanced_replacement();
    DRAIN(1, 0);
    set_node_down(2);
    run_for(60);
    assert_string_equal(nodes_of("web"), "1");
}

static void a_rebalanced_service_returns_to_an_ineligible_node_that_was_drained_before(void **state)
{
    DRAIN(1, 0);
    set_eligibility(1, NODE_ELIGIBLE);
    hold_rebalanced_replacement();
    set_eligibility(1, NODE_INELIGIBLE);
    run_for(10);
    fail_replacement();
    assert_string_equal(nodes_of("web"), "1");
}

static void an_updated_service_returns_with_its_volume_if_it_is_preempted(void **state)
{
    add_volume("db", 1);
    start("web", "", DB, 600);
    configure_preemption((struct preemption_config){.service = 1});
    add_mover_node(2);
    faults = (struct move_faults){.transfers_hang = true, .pending_on_node_2 = "web"};
    DRAIN(1, 0);
    start("web", "", DB "meta { v = \"2\" }", 600);
    faults.transfers_hang = false;
    run_for(30);
    assert_string_equal(nodes_of("web"), "2");
    start("urgent", "priority = 90", "", 600);
    run_for(60);
    assert_string_equal(nodes_of("web"), "1");
}

/* The next allocation needs the port, so it is placed only once the stopped one has ended. */
static void a_replacement_that_a_user_stops_does_not_end_the_way_back(void **state)
{
    add_volume("db", 1);
    hold_replacement(DB PORT);
    faults.lingering = "web";
    stop_alloc(&newest_alloc("web")->id);
    run_for(30);
    assert_string_equal(nodes_of("web"), "");
    faults.lingering = NULL;
    run_for(30);
    assert_string_equal(nodes_of("web"), "2");
    fail_replacement();
    assert_string_equal(nodes_of("web"), "1");
}

static void a_volume_returns_if_a_rival_takes_the_room_of_its_stopped_user(void **state)
{
    add_volume("db", 1);
    hold_replacement(DB PORT);
    start("rival", "priority = 55\n" ON_NODE(2), PORT, 10);
    faults.lingering = "web";
    stop_alloc(&newest_alloc("web")->id);
    faults.lingering = NULL;
    run_for(30);
    assert_string_equal(nodes_of("rival"), "2");
    run_for(2 * 60);
    assert_string_equal(nodes_of("web"), "1");
}

static void set_overdue(unsigned number)
{
    struct command *c = fx_command(cluster.f, CMD_NODE_STATUS);
    c->node_status.id = fx_id('n', number);
    c->node_status.status = NODE_READY;
    c->node_status.is_overdue = true;
    apply(c);
}

static void nothing_stops_for_a_target_that_does_not_respond(void **state)
{
    start_db("", 10);
    start("web", "", "", 10);
    add_mover_node(2);
    set_overdue(2);
    DRAIN(1, 0);
    assert_kept("db", "1", MOVE_WAIT_TURN);
    assert_kept("web", "1", MOVE_WAIT_TURN);
    set_node_status(2, NODE_READY);
    run_for(60);
    assert_false(is_draining(1));
}

static void a_move_turns_back_from_a_target_that_does_not_respond(void **state)
{
    begin_transfer("");
    set_overdue(2);
    run_for(30);
    assert_string_equal(nodes_of("db"), "1");
}

/* --- which version returns --- */

#define CANARY "update { canary = 1 }\n"

/* The first version keeps serving, because the second fits nowhere or has been rejected. */
static void a_service_returns_with_the_version_that_it_had(void **state)
{
    static const char *const groups[] = {"", NO_RESCHEDULE "\n", MOUNT("db"),
                                         MOUNT("db") NO_RESCHEDULE "\n"};
    enum { TOO_LARGE, CANARY_TOO_LARGE, REJECTED, UPDATES };
    for (size_t i = 0; i < UPDATES * ARRAY_LEN(groups); i++, move_cluster_reset(state)) {
        const size_t update = i % UPDATES;
        const char *group =
            arena_printf(cluster.f->a, "%s%s", groups[i / UPDATES], update ? CANARY : "");
        add_volume("db", 1);
        start("web", "", group, 10);
        run_for(10);
        submit("web", "", group, update == REJECTED ? 20 : 5000);
        if (update == REJECTED)
            fail_deployment(false);
        run_for(10);
        add_mover_node(2);
        faults.pending_on_node_2 = "web";
        DRAIN(1, 0);
        assert_string_equal(nodes_of("web"), "2");
        report_unhealthy("web", ALLOC_FAILED, LAST_CRASH);
        run_for(20);
        assert_string_equal(nodes_of("web"), "1");
        assert_int_equal(newest_alloc("web")->job_version, 0);
    }
}

/* The old allocation still names the replacement that was stopped. */
static void a_service_gets_a_canary_after_a_handover_that_was_canceled(void **state)
{
    start("web", "", CANARY "migrate { start_first = true }", 10);
    add_mover_node(2);
    faults.pending_on_node_2 = "web";
    DRAIN(1, 0);
    assert_string_equal(nodes_of("web"), "12");
    set_drain(1, NULL);
    assert_string_equal(nodes_of("web"), "1");
    submit("web", "", CANARY "migrate { start_first = true }", 20);
    assert_true(alloc_is_canary(newest_alloc("web")));
}

/* --- an outage of the home --- */

/* The node then reports that its lost allocation has ended. */
static void cut_off_home(const char *job)
{
    struct allocation *end = report_of(job, ALLOC_COMPLETE, "Started,Killing,Killed", 0);
    controller_pause(true); /* The scheduler gives the allocation up first. */
    set_node_down(1);
    run_for(10);
    controller_pause(false);
    run_for(2 * 60);
    assert_true(is_draining(1));
    faults.lingering = NULL;
    set_node_status(1, NODE_READY);
    send_report(end);
    run_for(3 * 60);
}

static void a_volume_moves_after_an_outage_of_its_node(void **state)
{
    start_db("", 10);
    add_mover_node(2);
    faults.lingering = "db";
    DRAIN(1, .deadline = NSEC_HOUR);
    cut_off_home("db");
    assert_string_equal(nodes_of("db"), "2");
    assert_false(is_draining(1));
}

static void a_kept_service_starts_again_after_an_outage_of_its_node(void **state)
{
    static const char *const groups[] = {"", DB, UNMARKED, DB UNMARKED};
    for (size_t i = 0; i < ARRAY_LEN(groups); i++, move_cluster_reset(state)) {
        add_volume("db", 1);
        start("web", "", groups[i], 10);
        add_mover_node(2);
        set_node_down(2);
        DRAIN(1, .deadline = NSEC_HOUR);
        cut_off_home("web");
        assert_kept("web", "1", i < 2 ? MOVE_WAIT_ROOM : MOVE_WAIT_TOGETHER);
    }
}

static void a_service_that_was_lost_in_the_drain_keeps_its_way_back(void **state)
{
    add_volume("db", 1);
    start("web", "", MOUNT("db") NO_RESCHEDULE, 10);
    start("backup", BATCH, MOUNT("db"), 10);
    add_mover_node(2);
    faults.pending_on_node_2 = "web";
    DRAIN(1, 0);
    struct allocation *ends[] = {report_of("web", ALLOC_COMPLETE, "Started,Killed", 0),
                                 report_of("backup", ALLOC_COMPLETE, "Started,Killed", 0)};
    controller_pause(true);
    set_node_down(1);
    run_for(10);
    stop_job("backup", false);
    controller_pause(false);
    run_for(10);
    controller_pause(true);
    set_node_status(1, NODE_READY);
    send_report(ends[0]);
    send_report(ends[1]);
    controller_pause(false);
    run_for(60);
    assert_string_equal(nodes_of("web"), "2");
    fail_replacement();
    assert_string_equal(nodes_of("web"), "1");
}

static void a_return_waits_for_a_home_that_is_down(void **state)
{
    hold_replacement(NO_RESCHEDULE);
    set_node_down(1);
    fail_replacement();
    set_node_status(1, NODE_READY);
    run_for(60);
    assert_string_equal(nodes_of("web"), "1");
}

static void a_drain_does_not_wait_for_a_node_that_was_down_before(void **state)
{
    start_db("", 10);
    add_mover_node(2);
    set_node_down(1);
    run_for(60);
    DRAIN(1, .deadline = NSEC_HOUR);
    assert_false(is_draining(1));
}

static void a_forced_drain_stops_a_service_that_has_just_arrived(void **state)
{
    add_volume("db", 1);
    hold_replacement(DB);
    add_mover_node(3);
    DRAIN(2, .deadline = -NSEC_SEC);
    assert_string_equal(nodes_of("web"), "3");
    assert_false(is_draining(2));
}

/* --- a home outlasts its move --- */

/* The return has begun, and its home goes down before the service has started there. */
static void cut_return_short(void)
{
    const struct uuid failed = newest_alloc("web")->id;
    faults.transfers_hang = true;
    report_unhealthy("web", ALLOC_FAILED, LAST_CRASH);
    pass_seconds(2);
    const struct move *back = state_get_move(fx_snap(cluster.f), &failed);
    assert_true(back && move_is_under_way(back));
    set_node_down(1);
    faults.transfers_hang = false;
    run_for(60);
    assert_string_equal(nodes_of("web"), "2");
    set_node_status(1, NODE_READY);
    run_for(10);
}

static void a_move_resumes_if_its_return_is_cut_short(void **state)
{
    static const char *const groups[] = {NO_RESCHEDULE, DB NO_RESCHEDULE};
    for (size_t i = 0; i < ARRAY_LEN(groups); i++, move_cluster_reset(state)) {
        add_volume("db", 1);
        hold_replacement(groups[i]);
        cut_return_short();
        fail_replacement();
        assert_kept("web", "1", MOVE_WAIT_TRANSFER);
    }
}

static void a_move_does_not_resume_for_ever(void **state)
{
    add_volume("db", 1);
    hold_replacement(DB NO_RESCHEDULE);
    for (int i = 0; i < 6; i++)
        cut_return_short();
    run_for(60);
    assert_false(is_draining(1));
}

static void a_return_waits_until_its_home_is_ready(void **state)
{
    hold_replacement(NO_RESCHEDULE);
    set_node_down(1);
    fail_replacement();
    set_node_status(1, NODE_INIT);
    run_for(10);
    set_node_status(1, NODE_READY);
    run_for(10);
    assert_string_equal(nodes_of("web"), "1");
}

static void the_way_back_outlasts_an_outage_of_the_target(void **state)
{
    add_volume("db", 1);
    hold_replacement(DB NO_RESCHEDULE);
    struct allocation *end = report_of("web", ALLOC_COMPLETE, "Received,Killed", 0);
    end->deployment_status = NULL;
    set_node_down(2);
    run_for(3 * 60);
    set_node_status(2, NODE_READY);
    send_report(end);
    run_for(30);
    assert_string_equal(nodes_of("web"), "2");
    fail_replacement();
    assert_string_equal(nodes_of("web"), "1");
}

/* The scheduler replaces the allocation before the controller has seen its end. */
static void a_kept_service_that_is_replaced_at_once_has_a_way_back(void **state)
{
    for (int has_crashed = 0; has_crashed < 2; has_crashed++, move_cluster_reset(state)) {
        start("web", "", UNMARKED, 10);
        add_mover_node(2);
        faults.pending_on_node_2 = "web";
        DRAIN(1, 0);
        if (has_crashed)
            send_report(crash_of_healthy_task());
        controller_pause(true);
        set_node_down(1);
        run_for(60);
        controller_pause(false);
        assert_string_equal(nodes_of("web"), "2");
        set_node_status(1, NODE_READY);
        fail_replacement();
        assert_string_equal(nodes_of("web"), "1");
    }
}

static void a_move_waits_for_a_late_verdict(void **state)
{
    hold_replacement("migrate { healthy_deadline = \"30m\" }\n" NO_RESCHEDULE);
    run_for(29 * 60);
    fail_replacement();
    assert_string_equal(nodes_of("web"), "1");
}

/* The drain command checks the services of the moves that have ended since its drain began. */
static void a_move_counts_for_a_later_drain_that_ends_its_return(void **state)
{
    add_volume("db", 1);
    hold_replacement(DB);
    faults.transfers_hang = true;
    fail_replacement();
    set_drain(1, NULL);
    const nsec_t began = cluster.v.now;
    DRAIN(1, .deadline = -NSEC_SEC);
    const struct move *first = state_get_move(fx_snap(cluster.f), (struct uuid[]){fx_id('v', 1)});
    assert_true(first && first->step == MOVE_ABANDONED && first->step_time >= began);
}

static void an_instance_that_leaves_its_home_again_has_one_move(void **state)
{
    hold_replacement(NO_RESCHEDULE);
    cut_return_short();
    size_t following = 0;
    struct state_iter it;
    state_moves_by_source(&it, fx_snap(cluster.f), (struct uuid[]){fx_id('n', 1)});
    for (const struct move *m; (m = state_next(&it));)
        following += move_is_under_way(m);
    assert_int_equal(following, 1);
}

/* Each job lacks the instance that waits for the volume of the other drain. */
static void drains_do_not_wait_for_each_others_missing_instances(void **state)
{
#define SHARD MOUNT_AS(VOLUME_MULTI_WRITER, "x", "per_alloc = true")
    add_mover_node(2);
    add_mover_node(3);
    add_volume("x[0]", 1);
    add_volume("x[1]", 2);
    start("k", "", SHARD, 10);
    set_eligibility(1, NODE_INELIGIBLE);
    start("l", "", SHARD "count = 2", 10);
    set_eligibility(2, NODE_INELIGIBLE);
    start("k", "", SHARD "count = 2", 10);
    assert_string_equal(nodes_of("k"), "1");
    assert_string_equal(nodes_of("l"), "2");
    begin_drain(1, &(struct drain_strategy){0});
    begin_drain(2, &(struct drain_strategy){0});
    for (int i = 0; i < 60; i++, run_for(5))
        assert_true(*nodes_of("k") && *nodes_of("l"));
    assert_string_equal(nodes_of("k"), "33");
    assert_string_equal(nodes_of("l"), "33");
}

static void a_move_waits_for_a_target_whose_allocation_must_not_be_replaced(void **state)
{
    hold_replacement("disconnect {\nlost_after = \"1h\"\nreplace = false\n}\n" NO_RESCHEDULE);
    struct allocation *started = report_of("web", ALLOC_RUNNING, "Started", 0);
    started->deployment_status->healthy = TRI_UNSET;
    send_report(started);
    set_node_status(2, NODE_DISCONNECTED);
    run_for(2 * 60);
    set_node_status(2, NODE_READY);
    send_report(started);
    fail_replacement();
    assert_string_equal(nodes_of("web"), "1");
}

/* The old group starts on the target, and makes way there for the new one, which keeps failing. */
static void a_move_does_not_wait_for_an_instance_that_its_job_has_given_up(void **state)
{
    add_volume("db", 1);
    hold_replacement(DB);
    DRAIN(1, .deadline = -NSEC_SEC);
    struct command *c = fx_command(cluster.f, CMD_JOB_REGISTER);
    c->job_register.job = model_copy(&job_schema, cluster.f->a, newest_alloc("web")->job);
    ((struct task_group *)c->job_register.job->task_groups.items[0])->name = "h";
    controller_pause(true);
    apply_with_eval(c, "web");
    run_for(10);
    assert_string_equal(newest_alloc("web")->task_group, "h");
    report_unhealthy("web", ALLOC_FAILED, LAST_CRASH);
    controller_pause(false);
    run_for(10);
    assert_true(move_has_ended(move_of("web")));
}

static void a_move_without_a_home_does_not_wait_for_a_preempted_replacement(void **state)
{
    configure_preemption((struct preemption_config){.service = 1});
    add_volume("db", 1);
    hold_replacement(DB);
    DRAIN(1, .deadline = -NSEC_SEC);
    start("urgent", "priority = 90", "", 1020);
    run_for(60);
    assert_string_equal(nodes_of("web"), "");
    assert_true(move_has_ended(move_of("web")));
}

static void a_move_is_done_if_the_verdict_arrives_before_the_heartbeat(void **state)
{
    hold_replacement("disconnect {\nlost_after = \"1h\"\nreplace = false\n}");
    struct allocation *report = report_of("web", ALLOC_RUNNING, "Started", 0);
    report->deployment_status->healthy = TRI_UNSET;
    send_report(report);
    set_node_status(2, NODE_DISCONNECTED);
    run_for(30);
    report->deployment_status->healthy = 1;
    send_report(report);
    run_for(10);
    assert_int_equal(move_of("web")->step, MOVE_DONE);
}

static void crash_instance(int64_t index)
{
    struct allocation *crash = crash_of_healthy_task();
    struct state_iter it;
    state_allocs_by_job(&it, fx_snap(cluster.f), "default", "web");
    for (const struct allocation *x; (x = state_next(&it));)
        crash->id = alloc_name_index(x->name) == index ? x->id : crash->id;
    send_report(crash);
}

/* Scaling down stops a failed allocation first, so instance 1 is the only one that is left. */
static void start_with_gap(void)
{
    start("web", "", "count = 2\n", 10);
    crash_instance(0);
    start("web", "", "", 10);
    run_for(60);
    assert_string_equal(nodes_of("web"), "1");
}

static void an_instance_beyond_the_count_has_a_way_back(void **state)
{
    enum { REPLACEMENT_FAILS, TARGET_IS_LOST, CRASHES_AT_HOME, CASES };
    for (int i = 0; i < CASES; i++, move_cluster_reset(state)) {
        start_with_gap();
        if (i != CRASHES_AT_HOME)
            add_mover_node(2);
        faults.pending_on_node_2 = "web";
        DRAIN(1, 0);
        if (i == REPLACEMENT_FAILS)
            fail_replacement();
        else if (i == TARGET_IS_LOST)
            set_node_down(2);
        else
            crash_instance(1);
        run_for(3 * 60);
        assert_string_equal(nodes_of("web"), "1");
        assert_string_equal(newest_alloc("web")->name, "web.g[1]");
    }
}

/* --- targets --- */

/* The system job stops only after the service has left, so its volume must not take the room. */
static void a_service_gets_room_before_the_volume_of_a_system_job(void **state)
{
    add_volume("logs", 1);
    start("logger", SYSTEM, MOUNT("logs"), 400);
    start("web", "", "", 400);
    add_mover_node(2);
    start("holder", ON_NODE(2), "", 400);
    DRAIN(1, 0);
    assert_string_equal(nodes_of("web"), "2");
    assert_int_equal(node_of_volume("logs"), 1);
}

static void a_volume_of_a_system_job_moves_only_to_a_node_that_suits_it(void **state)
{
    for (unsigned suitable = 1; suitable <= 3; suitable += 2, move_cluster_reset(state)) {
        add_volume("db", 1);
        start("agent", SYSTEM NOT_ON_NODE(2), MOUNT("db"), 10);
        for (unsigned n = 2; n <= MAX(suitable, 2u); n++)
            add_mover_node(n);
        DRAIN(1, 0);
        run_for(60);
        assert_false(is_draining(1));
        assert_int_equal(node_of_volume("db"), suitable);
    }
}

/* Each of the nodes 2 and 3 suits the other job in one case, and none does in the third. */
static void a_volume_prefers_a_node_that_suits_the_other_jobs_that_name_it(void **state)
{
    static const char *const jobs[][2] = {
        {"", "count = 0\n" MOUNT("db")},
        {BATCH "\nperiodic { cron = \"@yearly\" }\n", MOUNT("db")},
        {SYSTEM, MOUNT("db")},
    };
    static const char *const places[] = {NOT_ON_NODE(3), NOT_ON_NODE(2), ON_NODE(1)};
    for (size_t i = 0; i < ARRAY_LEN(jobs) * ARRAY_LEN(places); i++, move_cluster_reset(state)) {
        const size_t place = i % ARRAY_LEN(places);
        const char *const *job = jobs[i / ARRAY_LEN(places)];
        add_volume("db", 1);
        start("web", "", MOUNT("db"), 10);
        start("other", arena_printf(cluster.f->a, "%s%s", job[0], places[place]), job[1], 10);
        start("misfit", ON_NODE(9), "count = 0\n" MOUNT("db"), 10);
        add_mover_node(2);
        add_mover_node(3);
        DRAIN(1, 0);
        run_for(60);
        assert_false(is_draining(1));
        assert_in_range(node_of_volume("db"), place == 1 ? 3 : 2, place == 0 ? 2 : 3);
    }
}

static void a_forced_drain_waits_for_the_deletion_of_an_old_copy(void **state)
{
    add_volume("db", 1);
    hold_replacement(DB);
    set_drain(1, NULL);
    faults.deletions_hang = true;
    DRAIN(2, .deadline = -NSEC_SEC);
    faults.deletions_hang = false;
    run_for(60);
    assert_string_equal(nodes_of("web"), "1");
}

static void a_drain_says_that_it_waits_for_the_deletion_of_an_old_copy(void **state)
{
    add_volume("db", 1);
    hold_replacement(DB);
    set_drain(1, NULL);
    faults.deletions_hang = true;
    faults.pending_on_node_2 = NULL;
    run_for(3 * 60);
    DRAIN(2, 0);
    assert_int_equal(move_of("web")->wait, MOVE_WAIT_TURN);
    assert_matches(move_of("web")->reason, "*old copy");
}

/* Each job lacks an instance that cannot start on the node which has its volume. */
static void a_move_that_waits_for_a_missing_instance_keeps_its_planned_room(void **state)
{
    start("rival", "priority = 40", "", 400);
    add_mover_node(2);
    add_mover_node(3);
    add_volume("x[0]", 1);
    add_volume("x[1]", 2);
    start("filler", "", ON_NODE(3), 300);
    start("k", "", SHARD NOT_ON_NODE(2) "count = 2", 600);
    start("l", "", SHARD NOT_ON_NODE(1) "count = 2", 10);
    begin_drain(2, &(struct drain_strategy){0});
    DRAIN(1, 0);
    assert_int_equal(move_of("k")->wait, MOVE_WAIT_LIMIT);
    assert_kept("rival", "1", MOVE_WAIT_ROOM);
}

/* A home would otherwise wait for ever, because nothing links the new allocation to the old one. */
static void an_instance_that_was_scaled_away_and_has_started_again_is_not_on_trial(void **state)
{
    start("web", "", "", 10);
    const struct uuid id = newest_alloc("web")->id;
    start("web", "", "count = 0", 10);
    struct allocation *end = report_of("web", ALLOC_COMPLETE, "Started,Killed", 1);
    end->deployment_status->healthy = 1;
    send_report(end);
    struct command *c = fx_command(cluster.f, CMD_REAP); /* A move would keep the allocation. */
    c->reap.seen_index = cluster.v.index;
    objs_add(cluster.f->a, &c->reap.instances,
             model_copy(&instance_schema, cluster.f->a,
                        state_instance_of(fx_snap(cluster.f), newest_alloc("web"))));
    apply(c);
    start("web", "", "", 10);
    run_for(60);
    const struct snap *snap = fx_snap(cluster.f);
    assert_null(state_trial_after(snap, state_get_alloc(snap, &id)).last);
}

static void volumes_go_to_a_node_that_responds(void **state)
{
    for (unsigned silent = 2; silent <= 3; silent++, move_cluster_reset(state)) {
        start_db("", 10);
        add_mover_node(2);
        add_mover_node(3);
        set_overdue(silent);
        DRAIN(1, 0);
        assert_int_equal(node_of_volume("db"), 5 - silent);
    }
}

static void a_service_that_a_restore_has_stopped_starts_again_on_its_draining_node(void **state)
{
    start_db("", 10);
    add_mover_node(2);
    restore_snapshot();
    set_overdue(2);
    DRAIN(1, 0);
    confirm_volumes_on(1);
    send_report(report_of("db", ALLOC_COMPLETE, "Started,Killed", 1));
    run_for(60);
    assert_string_equal(nodes_of("db"), "1");
}

/* The old node was the leader, and stays ready for five minutes after it has fallen silent. */
static void the_way_back_outlasts_a_home_that_does_not_respond(void **state)
{
    for (int is_cut_short = 0; is_cut_short < 2; is_cut_short++, move_cluster_reset(state)) {
        add_volume("db", 1);
        hold_replacement(MOUNT("db") NO_RESCHEDULE "\n");
        if (!is_cut_short)
            set_overdue(1);
        faults.transfers_hang = true;
        fail_replacement();
        set_overdue(1);
        run_for(30);
        if (is_cut_short) /* The return has let it start on node 2 again. */
            fail_replacement();
        run_for(3 * 60);
        faults.transfers_hang = false;
        set_node_status(1, NODE_READY);
        run_for(2 * 60);
        assert_string_equal(nodes_of("web"), "1");
    }
}

/* The scheduler finds the room before the controller does, or makes it by preemption. */
static void an_instance_that_leaves_without_a_reservation_has_a_way_back(void **state)
{
    for (int preempts = 0; preempts < 2; preempts++, move_cluster_reset(state)) {
        configure_preemption((struct preemption_config){.service = preempts});
        set_memory_quota(preempts ? 1200 : 600);
        start("web", "priority = 80", NO_RESCHEDULE, 600);
        if (preempts) {
            add_mover_node(2);
            start("victim", ON_NODE(2), "", 600);
        }
        faults.pending_on_node_2 = "web";
        DRAIN(1, 0);
        controller_pause(true);
        add_mover_node(2);
        run_for(10);
        controller_pause(false);
        run_for(10);
        assert_string_equal(nodes_of("web"), "2");
        assert_int_equal(count_reservations(), 1);
        start("rival", "priority = 80", "", 600);
        fail_replacement();
        assert_string_equal(nodes_of("web"), "1");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        MOVE_TEST(the_way_back_keeps_the_share_of_a_quota),
        MOVE_TEST(the_way_back_takes_no_quota_while_the_replacement_runs),
        MOVE_TEST(the_way_back_keeps_its_room_after_the_drain_is_canceled),
        MOVE_TEST(the_way_back_keeps_its_distinct_value_until_the_verdict),
        MOVE_TEST(an_instance_that_waits_for_such_a_value_is_not_blocked),
        MOVE_TEST(an_allocation_that_fails_before_its_stop_leaves_its_room_reserved),
        MOVE_TEST(new_users_of_a_volume_wait_for_the_verdict),
        MOVE_TEST(new_users_of_a_volume_do_not_prevent_its_return),
        MOVE_TEST(a_move_says_that_its_return_is_held_up),
        MOVE_TEST(a_canceled_move_goes_on_if_its_source_no_longer_suits_it),
        MOVE_TEST(a_service_that_has_returned_restarts_at_home),
        MOVE_TEST(a_service_returns_to_the_node_where_it_was_healthy),
        MOVE_TEST(a_rebalanced_service_returns_to_a_node_that_is_draining_by_now),
        MOVE_TEST(a_rebalanced_service_returns_to_an_ineligible_node_that_was_drained_before),
        MOVE_TEST(an_updated_service_returns_with_its_volume_if_it_is_preempted),
        MOVE_TEST(a_replacement_that_a_user_stops_does_not_end_the_way_back),
        MOVE_TEST(a_volume_returns_if_a_rival_takes_the_room_of_its_stopped_user),
        MOVE_TEST(a_service_returns_with_the_version_that_it_had),
        MOVE_TEST(an_instance_beyond_the_count_has_a_way_back),
        MOVE_TEST(a_service_gets_room_before_the_volume_of_a_system_job),
        MOVE_TEST(a_volume_prefers_a_node_that_suits_the_other_jobs_that_name_it),
        MOVE_TEST(a_service_gets_a_canary_after_a_handover_that_was_canceled),
        MOVE_TEST(a_move_waits_for_a_target_whose_allocation_must_not_be_replaced),
        MOVE_TEST(a_drain_of_the_target_leaves_the_way_back_reserved),
        MOVE_TEST(a_move_does_not_wait_for_an_instance_that_its_job_has_given_up),
        MOVE_TEST(a_volume_of_a_system_job_moves_only_to_a_node_that_suits_it),
        MOVE_TEST(a_drain_says_that_it_waits_for_the_deletion_of_an_old_copy),
        MOVE_TEST(a_forced_drain_waits_for_the_deletion_of_an_old_copy),
        MOVE_TEST(a_move_without_a_home_does_not_wait_for_a_preempted_replacement),
        MOVE_TEST(a_move_is_done_if_the_verdict_arrives_before_the_heartbeat),
        MOVE_TEST(nothing_stops_for_a_target_that_does_not_respond),
        MOVE_TEST(a_move_turns_back_from_a_target_that_does_not_respond),
        MOVE_TEST(a_volume_moves_after_an_outage_of_its_node),
        MOVE_TEST(a_kept_service_starts_again_after_an_outage_of_its_node),
        MOVE_TEST(a_service_that_was_lost_in_the_drain_keeps_its_way_back),
        MOVE_TEST(a_return_waits_for_a_home_that_is_down),
        MOVE_TEST(a_drain_does_not_wait_for_a_node_that_was_down_before),
        MOVE_TEST(a_forced_drain_stops_a_service_that_has_just_arrived),
        MOVE_TEST(a_move_resumes_if_its_return_is_cut_short),
        MOVE_TEST(a_move_does_not_resume_for_ever),
        MOVE_TEST(a_return_waits_until_its_home_is_ready),
        MOVE_TEST(the_way_back_outlasts_an_outage_of_the_target),
        MOVE_TEST(a_kept_service_that_is_replaced_at_once_has_a_way_back),
        MOVE_TEST(a_move_waits_for_a_late_verdict),
        MOVE_TEST(a_move_counts_for_a_later_drain_that_ends_its_return),
        MOVE_TEST(an_instance_that_leaves_its_home_again_has_one_move),
        MOVE_TEST(drains_do_not_wait_for_each_others_missing_instances),
        MOVE_TEST(a_move_that_waits_for_a_missing_instance_keeps_its_planned_room),
        MOVE_TEST(an_instance_that_was_scaled_away_and_has_started_again_is_not_on_trial),
        MOVE_TEST(volumes_go_to_a_node_that_responds),
        MOVE_TEST(a_service_that_a_restore_has_stopped_starts_again_on_its_draining_node),
        MOVE_TEST(the_way_back_outlasts_a_home_that_does_not_respond),
        MOVE_TEST(an_instance_that_leaves_without_a_reservation_has_a_way_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
