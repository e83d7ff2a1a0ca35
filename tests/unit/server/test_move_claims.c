// SPDX-License-Identifier: Apache-2.0
/* Tests that a move keeps a service with its own volume, although others have the same name. */
#include "model/migration.h"
#include "model/move_text.h"
#include "model/volume_size.h"
#include "state/volume_ties.h"
#include "tests/unit/server/move_cluster.h"

/* Node 3 has an empty volume of the same name. */
static void add_service_with_namesake(void)
{
    add_volume("db", 1);
    start("web", "", DB, 10);
    add_mover_node(2);
    add_mover_node(3);
    add_volume("db", 3);
}

static void a_service_whose_volume_has_come_back_does_not_take_a_namesake(void **state)
{
    enum { STOPPED, CRASHED, UPDATED, ENDINGS };
    for (int i = 0; i < 2 * ENDINGS; i++, move_cluster_reset(state)) {
        add_service_with_namesake();
        faults = (struct move_faults){.pending_on_node_2 = "web", .transfers_hang = i >= ENDINGS};
        DRAIN(1, 0);
        if (faults.transfers_hang)
            DRAIN(2, 0);
        else
            fail_replacement();
        assert_string_equal(nodes_of("web"), "1");
        if (i % ENDINGS == STOPPED)
            stop_alloc(&newest_alloc("web")->id);
        else if (i % ENDINGS == CRASHED)
            send_report(crash_of_healthy_task());
        else
            submit("web", "", DB, 20);
        run_for(3 * 60);
        assert_string_equal(nodes_of("web"), "1");
    }
}

static void a_service_waits_for_its_volume_after_a_failed_move_and_the_deadline(void **state)
{
    for (int transfer_fails = 0; transfer_fails < 2; transfer_fails++, move_cluster_reset(state)) {
        add_service_with_namesake();
        faults = (struct move_faults){.pending_on_node_2 = "web", .transfers_fail = transfer_fails};
        DRAIN(1, .deadline = 3 * NSEC_MIN);
        if (!transfer_fails)
            fail_replacement();
        run_for(30 * 60);
        assert_false(is_draining(1));
        assert_string_equal(nodes_of("web"), "");
        DRAIN(1, .deadline = -NSEC_SEC, .ignore_system_jobs = true);
        assert_null(strchr(nodes_of("web"), '3'));
    }
}

static void a_job_that_is_run_again_does_not_take_a_namesake_of_its_moving_volume(void **state)
{
    for (int i = 0; i < 4; i++, move_cluster_reset(state)) {
        const bool purges = i % 2, is_copying = i / 2;
        add_service_with_namesake();
        faults = (struct move_faults){.pending_on_node_2 = "web", .transfers_hang = is_copying};
        DRAIN(1, 0);
        if (!is_copying)
            fail_replacement();
        stop_job("web", purges);
        run_for(10);
        submit("web", "", DB, 10);
        run_for(60);
        assert_null(strchr(nodes_of("web"), '3'));
    }
}

static void a_move_gives_up_its_claim_when_its_source_is_eligible_again(void **state)
{
    add_service_with_namesake();
    faults.pending_on_node_2 = "web";
    DRAIN(1, .deadline = 3 * NSEC_MIN);
    fail_replacement();
    run_for(30 * 60);
    assert_true(move_of("web")->claims_volumes);
    set_eligibility(1, NODE_ELIGIBLE);
    run_for(10 * 60);
    assert_int_equal(strlen(nodes_of("web")), 1);
    assert_int_equal(snap_count(fx_snap(cluster.f), TABLE_MOVES), 0);
}

/* The volume of node 3 is the placer's choice, because that node is fuller. */
static void a_service_that_waits_for_its_volume_gets_it_when_the_node_is_eligible(void **state)
{
    for (int has_deadline = 0; has_deadline < 2; has_deadline++, move_cluster_reset(state)) {
        add_service_with_namesake();
        start("holder", ON_NODE(3), "", 800);
        faults.pending_on_node_2 = "web";
        DRAIN(1, .deadline = has_deadline * 3 * NSEC_MIN);
        fail_replacement();
        submit("web", "", DB, 20);
        run_for(10 * 60);
        set_drain(1, NULL);
        assert_string_equal(nodes_of("web"), "1");
        run_for(10 * 60);
        assert_int_equal(snap_count(fx_snap(cluster.f), TABLE_MOVES), 0);
    }
}

static void a_job_that_is_purged_and_run_again_during_a_copy_keeps_its_volume(void **state)
{
    for (int is_shared = 0; is_shared < 2; is_shared++, move_cluster_reset(state)) {
        add_volume("db", 1);
        start("web", "", MOUNT("db"), 10);
        if (is_shared)
            start("other", "", MOUNT("db"), 10);
        add_mover_node(2);
        faults.transfers_hang = true;
        DRAIN(1, 0);
        stop_job("web", true);
        run_for(5);
        submit("web", NOT_ON_NODE(2), MOUNT("db"), 10);
        run_for(10);
        faults.transfers_hang = false;
        run_for(5 * 60);
        assert_int_equal(node_of_volume("db"), 1);
        assert_string_equal(nodes_of("web"), "1");
        assert_string_equal(nodes_of("other"), is_shared ? "1" : "");
    }
}

static void a_group_that_is_renamed_during_a_copy_follows_its_volume(void **state)
{
    add_service_with_namesake();
    faults.transfers_hang = true;
    DRAIN(1, 0);
    struct command *c = fx_command(cluster.f, CMD_JOB_REGISTER);
    struct job *j =
        model_copy(&job_schema, cluster.f->a, state_get_job(fx_snap(cluster.f), "default", "web"));
    ((struct task_group *)j->task_groups.items[0])->name = "renamed";
    c->job_register.job = j;
    apply_with_eval(c, "web");
    run_for(60);
    faults.transfers_hang = false;
    run_for(5 * 60);
    assert_string_equal(nodes_of("web"), "2");
}

static void a_service_whose_volume_has_arrived_does_not_take_a_namesake(void **state)
{
    for (int is_lost = 0; is_lost < 2; is_lost++, move_cluster_reset(state)) {
        add_service_with_namesake();
        faults.pending_on_node_2 = "web";
        DRAIN(1, .deadline = 2 * NSEC_MIN);
        assert_string_equal(nodes_of("web"), "2");
        if (is_lost)
            set_node_down(2);
        run_for(3 * 60);
        if (!is_lost)
            fail_replacement();
        run_for(20 * 60);
        assert_null(strchr(nodes_of("web"), '3'));
    }
}

static void services_that_a_limit_keeps_on_their_volume_do_not_take_a_namesake(void **state)
{
    add_volume("db", 1);
    start("web", "", "count = 2\n" MOUNT("db"), 10);
    add_mover_node(2);
    add_mover_node(3);
    add_volume("db", 3);
    DRAIN(1, 0);
    assert_kept("web", "11", MOVE_WAIT_TOGETHER);
    stop_alloc(&newest_alloc("web")->id);
    run_for(60);
    assert_string_equal(nodes_of("web"), "11");
}

/* The second instance of "big" waits for the volume, and no node has room for it. */
static void a_pending_evaluation_does_not_let_services_take_a_namesake(void **state)
{
    add_volume("db", 1);
    start("web", "", MOUNT("db"), 10);
    start("big", "", "count = 2\n" MOUNT("db") ON_NODE(1), 600);
    add_mover_node(2);
    add_mover_node(3);
    add_volume("db", 3);
    DRAIN(1, 0);
    assert_kept("big", "1", MOVE_WAIT_TOGETHER);
    pause_scheduler(true);
    apply_with_eval(fx_command(cluster.f, CMD_ALLOC_TRANSITION), "big");
    run_for(10);
    assert_kept("big", "1", MOVE_WAIT_TOGETHER);
    pause_scheduler(false);
    run_for(60);
    assert_string_equal(nodes_of("web"), "1");
}

/* A drain of node 1 then waits ten seconds for the sizes of its volumes. */
static void add_measuring_node(void)
{
    struct node *n = mover_node(1);
    smap_set(cluster.f->a, &n->attributes, STORAGE_HOLDS_VOLUMES_ATTRIBUTE, "true");
    add_node(n);
}

static void a_service_does_not_take_a_namesake_while_its_volume_is_being_measured(void **state)
{
    add_measuring_node();
    add_service_with_namesake();
    begin_drain(1, &(struct drain_strategy){0});
    run_for(1);
    assert_int_equal(move_of("web")->wait, MOVE_WAIT_VOLUME);
    stop_alloc(&newest_alloc("web")->id);
    run_for(3 * 60);
    assert_string_equal(nodes_of("web"), "2");
}

/* Nothing else changes when the measurement ends and shows that the volume cannot move. */
static void a_stopped_service_takes_a_namesake_once_its_volume_turns_out_to_stay(void **state)
{
    add_measuring_node();
    add_volume("db", 1);
    start("web", "", DB, 10);
    add_mover_node(2);
    add_volume("db", 2);
    begin_drain(1, &(struct drain_strategy){.allows_downtime = 1});
    run_for(1);
    stop_alloc(&newest_alloc("web")->id);
    run_for(3 * 60);
    assert_string_equal(nodes_of("web"), "2");
}

/* As without a drain, a service that is not sticky does not wait for a node that is down. */
static void a_move_that_has_not_begun_claims_no_volume_on_a_lost_node(void **state)
{
    add_volume("db", 1);
    start("web", "", MOUNT("db"), 10);
    start("backup", BATCH, MOUNT("db"), 10);
    add_mover_node(2);
    add_mover_node(3);
    add_volume("db", 3);
    DRAIN(1, 0);
    assert_int_equal(move_of("web")->wait, MOVE_WAIT_USERS);
    controller_pause(true);
    set_node_down(1);
    run_for(60);
    controller_pause(false);
    assert_string_equal(nodes_of("web"), "3");
}

/* Every node has a volume of that name, so none can move. Node 2 is full at first. */
static void a_restart_on_the_draining_node_does_not_tie_a_service_to_its_volume(void **state)
{
    add_volume("db", 1);
    start("web", "", DB, 600);
    add_mover_node(2);
    add_volume("db", 2);
    start("holder", ON_NODE(2), "", 600);
    DRAIN(1, 0);
    stop_alloc(&newest_alloc("web")->id);
    run_for(60);
    assert_string_equal(nodes_of("web"), "1");
    stop_job("holder", false);
    run_for(3 * 60);
    assert_string_equal(nodes_of("web"), "2");
}

/* The service "other" has used the volume, but has no allocation when the move begins. */
static void a_sharer_that_resumes_during_a_move_follows_its_volume(void **state)
{
    enum { ARRIVES, IS_CANCELED, ENDINGS };
    for (int i = 0; i < 2 * ENDINGS; i++, move_cluster_reset(state)) {
        add_volume("db", 1);
        start("web", "", MOUNT("db"), 10);
        start("other", "", MOUNT("db"), 10);
        if (i < ENDINGS)
            start("other", "", MOUNT("db") "count = 0", 10);
        else
            stop_job("other", false);
        add_mover_node(2);
        add_mover_node(3);
        add_volume("db", 3);
        start("magnet", ON_NODE(3), "", 600); /* The placer prefers the fuller node. */
        faults.transfers_hang = true;
        DRAIN(1, 0);
        start("other", "", MOUNT("db"), 10);
        assert_string_equal(nodes_of("other"), "");
        if (i % ENDINGS == IS_CANCELED)
            set_drain(1, NULL);
        end_transfer();
        run_for(10 * 60);
        assert_string_equal(nodes_of("other"), i % ENDINGS == ARRIVES ? "2" : "1");
        assert_int_equal(snap_count(fx_snap(cluster.f), TABLE_MOVES), 0);
    }
}

/* The service "other" starts on node 2 when the return from there has failed. */
static void a_sharer_that_has_joined_on_the_target_waits_for_its_volume(void **state)
{
    add_volume("db", 1);
    start("web", "", MOUNT("db"), 10);
    add_mover_node(2);
    add_mover_node(3);
    add_volume("db", 3);
    faults.pending_on_node_2 = "web";
    DRAIN(1, 0);
    faults.transfers_hang = true;
    fail_replacement();
    start("other", NOT_ON_NODE(3), MOUNT("db"), 10);
    set_node_down(1);
    run_for(10);
    start("other", "", MOUNT("db"), 10);
    assert_string_equal(nodes_of("other"), "2");
    set_node_down(2);
    run_for(60);
    assert_string_equal(nodes_of("other"), "");
}

/* The service "other" has no allocation on node 2, through which its volume goes to node 4. */
static void a_sharer_follows_its_volume_through_several_moves(void **state)
{
    for (int waits_already = 0; waits_already < 2; waits_already++, move_cluster_reset(state)) {
        add_volume("db", 1);
        start("web", "", MOUNT("db"), 10);
        start("other", "", MOUNT("db"), 10);
        start("other", "", MOUNT("db") "count = 0", 10);
        add_mover_node(2);
        add_mover_node(3);
        add_volume("db", 3);
        start("magnet", ON_NODE(3), "", 600);
        faults.pending_on_node_2 = waits_already ? "web" : NULL;
        DRAIN(1, 0);
        if (waits_already)
            start("other", "", MOUNT("db"), 10);
        else
            run_for(10 * 60);
        add_mover_node(4);
        faults.transfers_hang = true;
        DRAIN(2, 0);
        faults.pending_on_node_2 = NULL;
        run_for(30);
        start("other", "", MOUNT("db"), 10);
        assert_null(strchr(nodes_of("other"), '3'));
        end_transfer();
        run_for(3 * 60);
        assert_string_equal(nodes_of("other"), "4");
    }
}

/* The service has gone to the volume of the same name on node 2, and has no verdict there. */
static void a_volume_stays_while_an_instance_may_return_to_it(void **state)
{
    for (int works = 0; works < 2; works++, move_cluster_reset(state)) {
        add_volume("db", 1);
        start("web", "", DB NO_RESCHEDULING, 10);
        add_mover_node(2);
        add_volume("db", 2);
        faults.pending_on_node_2 = "web";
        DRAIN(1, 0);
        assert_string_equal(nodes_of("web"), "2");
        add_mover_node(3);
        run_for(60);
        assert_int_equal(node_of_volume("db"), 1);
        if (works)
            faults.pending_on_node_2 = NULL;
        else
            fail_replacement();
        run_for(3 * 60);
        /* After its return, the service tries the next node, and takes its volume along. */
        assert_string_equal(nodes_of("web"), works ? "2" : "3");
        assert_int_equal(node_of_volume("db"), 3);
    }
}

/* The job is run again with a second volume, which is on another draining node. */
static void no_room_is_reserved_at_home_for_a_service_that_lacks_a_volume_there(void **state)
{
    add_mover_node(3);
    add_volume("logs", 3);
    start("slow", BATCH "\n" ON_NODE(3), "", 10);
    DRAIN(3, 0);
    add_volume("db", 1);
    start("web", "", DB, 10);
    start("slower", BATCH, "", 10);
    add_mover_node(2);
    faults.transfers_hang = true;
    DRAIN(1, 0);
    stop_job("web", true);
    submit("web", "", DB MOUNT("logs"), 10);
    DRAIN(2, 0);
    run_for(3 * 60);
    for (int i = 0; i < 10; i++, run_for(7))
        assert_int_equal(count_reservations(), 0);
}

/* The scheduler sees the room on node 2 before the controller does. */
static void a_service_that_the_scheduler_takes_to_a_namesake_has_a_way_back(void **state)
{
    add_volume("db", 1);
    start("web", "", DB NO_RESCHEDULING, 600);
    add_mover_node(2);
    add_volume("db", 2);
    start("holder", ON_NODE(2), "", 600);
    faults.pending_on_node_2 = "web";
    DRAIN(1, 0);
    controller_pause(true);
    stop_job("holder", false);
    run_for(10);
    assert_string_equal(nodes_of("web"), "2");
    controller_pause(false);
    run_for(10);
    assert_true(is_draining(1));
    fail_replacement();
    assert_string_equal(nodes_of("web"), "1");
}

static void a_volume_stays_if_it_finds_a_target_just_as_its_service_takes_a_namesake(void **state)
{
    add_volume("db", 1);
    start("web", "", DB NO_RESCHEDULING, 600);
    add_mover_node(2);
    add_volume("db", 2);
    start("holder", ON_NODE(2), "", 600);
    faults.pending_on_node_2 = "web";
    DRAIN(1, 0);
    controller_pause(true);
    stop_job("holder", false);
    run_for(10);
    add_mover_node(3);
    controller_pause(false);
    run_for(30);
    assert_int_equal(node_of_volume("db"), 1);
}

static void a_return_keeps_its_room_while_its_node_comes_back(void **state)
{
    add_volume("db", 1);
    start("web", "", DB NO_RESCHEDULING, 10);
    add_mover_node(2);
    add_volume("db", 2);
    faults.pending_on_node_2 = "web";
    DRAIN(1, 0);
    pause_scheduler(true);
    report_unhealthy("web", ALLOC_FAILED, "Started");
    run_for(5);
    set_node_down(1);
    pause_scheduler(false);
    run_for(2 * 60);
    set_node_status(1, NODE_INIT);
    run_for(5);
    const struct move *back = state_get_move(fx_snap(cluster.f), &newest_alloc("web")->id);
    assert_int_equal(back->cause, MOVE_RETURN);
    assert_false(move_has_ended(back));
}

static void a_move_says_that_its_service_takes_a_namesake(void **state)
{
    add_volume("db", 1);
    start("web", "", DB, 10);
    const struct uuid old = newest_alloc("web")->id;
    add_mover_node(2);
    add_volume("db", 2);
    faults.pending_on_node_2 = "web";
    DRAIN(1, 0);
    assert_matches(nonull(move_explain(state_get_move(fx_snap(cluster.f), &old), true)),
                   "*another volume of the same name*");
}

static void a_drain_that_is_repeated_during_an_outage_keeps_the_home(void **state)
{
    add_volume("db", 1);
    start("web", "", DB NO_RESCHEDULING "disconnect { lost_after = \"2m\" }\n", 10);
    add_mover_node(2);
    add_volume("db", 2);
    faults.pending_on_node_2 = "web";
    DRAIN(1, 0);
    fail_replacement();
    assert_string_equal(nodes_of("web"), "1");
    struct allocation *end = report_of("web", ALLOC_COMPLETE, "Started,Killing,Killed", 0);
    set_node_status(1, NODE_DISCONNECTED);
    run_for(10);
    DRAIN(1, 0);
    fail_replacement();
    run_for(60);
    set_node_status(1, NODE_READY);
    send_report(end);
    run_for(60);
    assert_string_equal(nodes_of("web"), "1");
}

static const struct smap *details_of_finished_drain(void)
{
    assert_false(is_draining(1));
    const struct objs events =
        state_get_node(fx_snap(cluster.f), (struct uuid[]){fx_id('n', 1)})->events;
    return &((const struct node_event *)events.items[events.n - 1])->details;
}

static void a_drain_has_failed_if_a_volume_stays_after_its_copy_has_begun(void **state)
{
    add_volume("db", 1);
    start("web", "", DB "count = 0", 10);
    add_mover_node(2);
    faults.transfers_hang = true;
    DRAIN(1, 0);
    assert_int_equal(move_of("web")->step, MOVE_COPYING);
    set_node_down(2);
    run_for(60);
    assert_non_null(smap_get(details_of_finished_drain(), DRAIN_FAILED));
}

/* The volume has come back to node 1 since the snapshot was saved. */
static void a_restored_drain_waits_until_its_volumes_are_located(void **state)
{
    const struct uuid id = add_volume("db", 1)->id;
    hold_replacement(DB);
    const struct uuid replacement = newest_alloc("web")->id;
    restore_snapshot();
    offer_volume((struct uuid[]){fx_id('n', 1)}, "db", &id);
    offer_volume((struct uuid[]){fx_id('n', 2)}, "db", NULL);
    stop_alloc(&replacement);
    run_for(11 * 60); /* The move's own times have passed, as with an old snapshot. */
    assert_int_equal(move_of("web")->step, MOVE_STARTING);
    assert_true(is_draining(1));
    faults.pending_on_node_2 = NULL;
    locate_volume("db", 1);
    run_for(3 * 60);
    assert_string_equal(nodes_of("web"), "2");
    assert_int_equal(node_of_volume("db"), 2);
    assert_false(is_draining(1));
}

/* The reservation would otherwise hold the service down for ten minutes. */
static void a_move_does_not_wait_for_a_conflict_that_bars_no_placement(void **state)
{
    begin_transfer("");
    pause_scheduler(true);
    end_transfer();
    assert_int_equal(move_of("db")->step, MOVE_STARTING);
    set_volume_conflict("db", false);
    struct node *shrunk = model_copy(&node_schema, cluster.f->a,
                                     state_get_node(fx_snap(cluster.f), &move_of("db")->target_id));
    shrunk->resources->memory->mb = 100;
    add_node(shrunk);
    pause_scheduler(false);
    run_for(90);
    assert_int_not_equal(move_of("db")->step, MOVE_STARTING);
}

static void a_restored_move_waits_until_each_of_its_volumes_is_located(void **state)
{
    static const char *const names[] = {"left", "right"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++, move_cluster_reset(state)) {
        add_volume("left", 1);
        add_volume("right", 1);
        hold_replacement(MOUNT("left") MOUNT("right"));
        restore_snapshot();
        set_volume_conflict(names[i], true);
        run_for(30 * 60);
        assert_int_equal(move_of("web")->step, MOVE_STARTING);
    }
}

static void a_drain_lists_an_old_copy_and_has_failed_if_that_is_the_only_one(void **state)
{
    for (int is_missing = 0; is_missing < 2; is_missing++, move_cluster_reset(state)) {
        const struct uuid id = add_volume("db", 1)->id;
        start("web", "", DB, 10);
        add_mover_node(2);
        faults.deletions_hang = true;
        begin_drain(1, &(struct drain_strategy){0});
        run_for(30);
        assert_int_equal(move_of("web")->step, MOVE_CLEANING);
        if (is_missing)
            add_mover_node(2); /* It registers again, without the volume. */
        run_for(60);
        const struct smap *details = details_of_finished_drain();
        const char *why =
            smap_get(details, arena_printf(cluster.f->a, DRAIN_LEFT "db (%.8s)", UUID_Z(&id)));
        assert_matches(nonull(why), is_missing ? "*old copy*node-2*only*" : "*old copy*node-2");
        assert_int_equal(smap_get(details, DRAIN_FAILED) != NULL, is_missing);
    }
}

/* The service has left its own volume for the one on node 2. */
static void the_way_back_keeps_the_only_write_access_to_a_volume(void **state)
{
    add_volume("db", 1);
    start("web", "", DB, 10);
    add_mover_node(2);
    add_volume("db", 2);
    faults.pending_on_node_2 = "web";
    DRAIN(1, 0);
    assert_string_equal(nodes_of("web"), "2");
    set_drain(1, NULL);
    start("rival", "", DB, 10);
    assert_string_equal(nodes_of("rival"), "");
    fail_replacement();
    assert_string_equal(nodes_of("web"), "1");
}

/* The group also names "logs", of which another draining node has a volume that cannot move. */
static void a_move_does_not_plan_with_a_namesake_of_its_own_volume(void **state)
{
    add_volume("db", 1);
    add_volume("logs", 1);
    start("web", NOT_ON_NODE(3), DB MOUNT("logs"), 600);
    start("web", NOT_ON_NODE(3), DB MOUNT("logs") "count = 0", 600);
    start("pinned", ON_NODE(1), "", 10); /* While a move is stuck, the others ask in each pass. */
    start("backup", BATCH, MOUNT("logs"), 900);
    start("web", NOT_ON_NODE(3), DB MOUNT("logs"), 600);
    add_mover_node(3);
    add_volume("logs", 3);
    start("holder", ON_NODE(3), "", 10);
    DRAIN(3, 0);
    set_eligibility(1, NODE_INELIGIBLE);
    add_mover_node(2);
    DRAIN(1, 0);
    const uint64_t stored = move_of("web")->modify_index;
    run_for(30);
    assert_int_equal(move_of("web")->wait, MOVE_WAIT_USERS);
    assert_int_equal(move_of("web")->modify_index, stored);
}

static void a_drain_keeps_its_system_jobs_while_its_volumes_are_being_located(void **state)
{
    add_volume("db", 1);
    start("agent", SYSTEM ON_NODE(1), "", 10);
    start("web", "", DB "count = 0", 10);
    add_mover_node(2);
    restore_snapshot();
    submit("web", "", DB, 10);
    DRAIN(1, 0);
    assert_string_equal(nodes_of("agent"), "1");
}

static void an_old_copy_stays_while_its_move_may_resume(void **state)
{
    const struct uuid id = add_volume("db", 1)->id, home = fx_id('n', 1);
    hold_replacement(DB);
    faults.transfers_hang = faults.deletions_hang = true;
    fail_replacement();
    controller_pause(true);
    struct move back = *move_of("web");
    assert_int_equal(back.cause, MOVE_RETURN);
    back.step = MOVE_ABANDONED;
    state_begin(cluster.f->st, cluster.f->index = ++cluster.v.index, 0);
    state_upsert_move(cluster.f->st, &back);
    state_commit(cluster.f->st);
    struct volume v = *state_get_volume(fx_snap(cluster.f), &id);
    v.node_id = v.from_node;
    v.unfinished = NULL;
    assert_true(state_move_keeps_copy(fx_snap(cluster.f), &v, &home));
    controller_pause(false);
}

static void a_drain_lists_a_volume_of_which_the_servers_have_no_record(void **state)
{
    const struct uuid id = fx_id('v', 9), node = fx_id('n', 1);
    offer_volume(&node, "forgotten", &id);
    DRAIN(1, 0);
    const char *key = arena_printf(cluster.f->a, DRAIN_LEFT "forgotten (%.8s)", UUID_Z(&id));
    assert_matches(nonull(smap_get(details_of_finished_drain(), key)), "*no record*");
}

/* The drain's move has the ID of the one that has failed, and so replaces its record. */
static void a_claim_outlasts_the_drain_of_the_node_on_which_the_move_has_failed(void **state)
{
    add_service_with_namesake();
    faults.pending_on_node_2 = "web";
    DRAIN(1, 0);
    faults.transfers_fail = true;
    fail_replacement();
    run_for(10 * 60);
    faults = (struct move_faults){0};
    run_for(10 * 60);
    assert_string_equal(nodes_of("web"), "2");
    DRAIN(2, 0);
    assert_string_equal(nodes_of("web"), "2");
}

/* The update is unfinished, so the scheduler would fall back to the version without the volume. */
static void a_service_that_a_limit_keeps_does_not_leave_without_a_reservation(void **state)
{
    add_volume("db", 1);
    start("web", "", "count = 3\n", 10);
    run_for(60);
    start("web", "", "count = 3\n" MOUNT("db"), 500);
    run_for(60);
    add_mover_node(2);
    DRAIN(1, 0);
    assert_string_equal(nodes_of("web"), "112");
}

static void a_service_follows_its_volume_through_a_move_that_a_restore_has_erased(void **state)
{
    for (int is_off = 0; is_off < 2; is_off++, move_cluster_reset(state)) {
        add_service_with_namesake();
        const struct uuid id =
            state_volume_on(fx_snap(cluster.f),
                            state_get_node(fx_snap(cluster.f), (struct uuid[]){fx_id('n', 1)}),
                            "db")
                ->id;
        set_eligibility(2, NODE_INELIGIBLE);
        restore_snapshot();
        confirm_volumes_on(3);
        if (is_off)
            set_node_down(1);
        run_for(30);
        offer_volume((struct uuid[]){fx_id('n', 2)}, "db", &id);
        locate_volume("db", 2);
        start("web", "", DB, 10); /* The fixture's correction brings no evaluation. */
        collect_garbage();
        start("web", "", DB, 10);
        run_for(60);
        assert_null(strchr(nodes_of("web"), '3'));
        set_eligibility(2, NODE_ELIGIBLE);
        run_for(60);
        assert_string_equal(nodes_of("web"), "2");
    }
}

static void a_restored_service_starts_on_the_draining_node_that_has_its_volume(void **state)
{
    const struct uuid id = add_volume("db", 1)->id, target = fx_id('n', 2);
    start("web", "", DB, 10);
    add_mover_node(2);
    restore_snapshot();
    set_node_down(1);
    offer_volume(&target, "db", &id);
    DRAIN(2, 0);
    locate_volume("db", 2);
    run_for(60);
    assert_string_equal(nodes_of("web"), "2");
}

static void a_restored_service_leaves_the_namesake_that_has_come_to_its_node(void **state)
{
    const struct uuid own = add_volume("db", 1)->id, first = fx_id('n', 1), second = fx_id('n', 2);
    start("web", "", DB, 10);
    add_mover_node(2);
    restore_snapshot();
    set_eligibility(2, NODE_INELIGIBLE);
    offer_volume(&first, "db", NULL);
    offer_volume(&second, "db", &own);
    locate_volume("db", 2);
    add_volume("db", 1);
    DRAIN(1, 0);
    send_report(report_of("web", ALLOC_COMPLETE, "Started,Killed", 1));
    run_for(60);
    assert_string_equal(nodes_of("web"), "");
    set_eligibility(2, NODE_ELIGIBLE);
    run_for(2 * 60);
    assert_string_equal(nodes_of("web"), "2");
}

static void a_restored_service_waits_for_its_volume_while_that_has_a_conflict(void **state)
{
    add_service_with_namesake();
    restore_snapshot();
    confirm_volumes_on(3);
    set_volume_conflict("db", true);
    set_node_down(1);
    run_for(2 * 60);
    assert_string_equal(nodes_of("web"), "");
}

static void a_service_that_a_restore_has_cut_short_keeps_its_volume(void **state)
{
    add_service_with_namesake();
    restore_snapshot();
    confirm_volumes_on(1);
    confirm_volumes_on(3);
    set_eligibility(1, NODE_INELIGIBLE);
    send_report(report_of("web", ALLOC_COMPLETE, "Started,Killed", 1));
    start("web", "", DB, 10);
    assert_string_equal(nodes_of("web"), "");
    set_eligibility(1, NODE_ELIGIBLE);
    run_for(60);
    assert_string_equal(nodes_of("web"), "1");
}

static void a_service_that_a_move_has_stopped_waits_for_its_lost_source_after_a_cancel(void **state)
{
    add_service_with_namesake();
    faults.transfers_hang = true;
    DRAIN(1, 0);
    set_node_down(1);
    run_for(60);
    set_drain(1, NULL);
    run_for(2 * 60);
    assert_string_equal(nodes_of("web"), "");
    set_node_status(1, NODE_READY);
    run_for(2 * 60);
    assert_string_equal(nodes_of("web"), "1");
}

/* Node 3 is fuller, so the placer would choose it. */
static void a_service_prefers_the_volume_that_it_has_last_used(void **state)
{
    enum { UPDATED, ALLOC_STOPPED, JOB_STOPPED, JOB_PURGED, ENDINGS };
    for (int i = 0; i < 2 * ENDINGS; i++, move_cluster_reset(state)) {
        add_service_with_namesake();
        start("magnet", ON_NODE(3), "", 600);
        if (i >= ENDINGS)
            DRAIN(1, 0);
        run_for(10 * 60);
        if (i % ENDINGS == ALLOC_STOPPED)
            stop_alloc(&newest_alloc("web")->id);
        else if (i % ENDINGS != UPDATED)
            stop_job("web", i % ENDINGS == JOB_PURGED);
        run_for(10);
        start("web", "", DB, 20);
        assert_string_equal(nodes_of("web"), i >= ENDINGS ? "2" : "1");
    }
}

static void a_service_leaves_its_volume_if_that_node_does_not_suit_it(void **state)
{
    enum { IS_EXCLUDED, IS_DOWN, IS_INELIGIBLE, REASONS };
    for (int i = 0; i < REASONS; i++, move_cluster_reset(state)) {
        add_service_with_namesake();
        DRAIN(1, 0);
        if (i == IS_DOWN)
            set_node_down(2);
        else if (i == IS_INELIGIBLE)
            set_eligibility(2, NODE_INELIGIBLE);
        start("web", i == IS_EXCLUDED ? NOT_ON_NODE(2) : "", DB, 20);
        run_for(60);
        assert_string_equal(nodes_of("web"), "3");
    }
}

static void forget_volume(const struct uuid *id)
{
    struct command *c = fx_command(cluster.f, CMD_VOLUME);
    c->volume.op = VOLUME_OP_FORGET;
    c->volume.object = &(struct volume){*id};
    apply(c);
}

/* The volume has returned to node 1, which is lost. The records of moves expire meanwhile. */
static void a_displaced_service_waits_until_a_user_gives_up_its_volume(void **state)
{
    for (int deletes_volume = 0; deletes_volume < 2; deletes_volume++, move_cluster_reset(state)) {
        add_service_with_namesake();
        faults.transfers_hang = true;
        DRAIN(1, 0);
        const struct uuid own = move_of("web")->id;
        set_node_down(1);
        run_for(60);
        set_drain(1, NULL);
        run_for(20 * 60);
        assert_int_equal(snap_count(fx_snap(cluster.f), TABLE_MOVES), 0);
        collect_garbage();
        start("web", "", DB, 20);
        assert_string_equal(nodes_of("web"), "");
        assert_matches(evidence_of_job("web"), "*uses only its own host volume*");
        if (deletes_volume) {
            forget_volume(&own);
            run_for(10);
        } else {
            stop_job("web", false);
            start("web", "", DB, 20);
        }
        assert_string_equal(nodes_of("web"), "3");
    }
}

/* The second instance has failed on node 3. Its volume has left, and has come back to that lost
 * node. */
static void a_displaced_instance_that_has_failed_makes_way_in_a_scale_down(void **state)
{
    add_volume("db", 1);
    start("web", "", DB, 600);
    const struct uuid first = newest_alloc("web")->id;
    add_mover_node(3);
    add_volume("db", 3);
    start("web", "", DB "count = 2\nreschedule { delay = \"10m\" }\n", 600);
    add_mover_node(2);
    send_report(crash_of_healthy_task());
    faults.transfers_hang = true;
    DRAIN(3, 0);
    set_node_down(3);
    set_drain(3, NULL);
    set_eligibility(1, NODE_INELIGIBLE);
    stop_alloc(&first);
    start("web", "", DB "count = 1\nreschedule { delay = \"10m\" }\n", 600);
    set_eligibility(1, NODE_ELIGIBLE);
    run_for(20 * 60);
    assert_string_equal(nodes_of("web"), "1");
}

/* The scheduler acts before the controller has seen the drain. */
static void a_drain_holds_a_volume_before_its_move_is_planned(void **state)
{
    enum { UPDATED, ALLOC_STOPPED, RUN_AGAIN, RUN_ELSEWHERE, CHANGES };
    for (int i = 0; i < CHANGES; i++, move_cluster_reset(state)) {
        add_service_with_namesake();
        if (i >= RUN_AGAIN)
            stop_job("web", false);
        start("slow", BATCH "\n" ON_NODE(1), "", 10);
        controller_pause(true);
        begin_drain(1, &(struct drain_strategy){});
        if (i == ALLOC_STOPPED)
            stop_alloc(&newest_alloc("web")->id);
        else
            submit("web", i == RUN_ELSEWHERE ? NOT_ON_NODE(1) : "", DB, 20);
        run_for(10);
        controller_pause(false);
        run_for(3 * 60);
        assert_string_equal(nodes_of("web"), "2");
    }
}

/* Node 2 has a volume of that name, so the one of node 1 cannot move. */
static void a_drain_lets_go_of_a_volume_that_cannot_move(void **state)
{
    for (int is_registered = 0; is_registered < 2; is_registered++, move_cluster_reset(state)) {
        struct volume *own = add_volume("db", 1);
        own->plugin_id = is_registered ? NULL : own->plugin_id;
        store_volume(own);
        start("web", "", DB, 10);
        stop_job("web", false);
        add_mover_node(2);
        add_volume("db", 2);
        start("slow", BATCH "\n" ON_NODE(1), "", 10);
        controller_pause(true);
        begin_drain(1, &(struct drain_strategy){});
        start("web", "", DB, 10);
        controller_pause(false);
        run_for(60);
        assert_string_equal(nodes_of("web"), "2");
    }
}

/* The first instance takes the volume that has arrived on node 2, and frees that of node 1. */
static void an_instance_that_is_scaled_away_during_a_copy_waits_for_no_volume(void **state)
{
    add_service_with_namesake();
    const struct uuid first = newest_alloc("web")->id;
    start("web", "", DB "count = 2", 10);
    faults.transfers_hang = true;
    DRAIN(3, 0);
    start("web", "", DB, 10);
    end_transfer();
    run_for(60);
    set_eligibility(1, NODE_INELIGIBLE);
    stop_alloc(&first);
    run_for(60);
    assert_string_equal(nodes_of("web"), "2");
    set_eligibility(1, NODE_ELIGIBLE);
    start("web", "", DB "count = 2", 10);
    assert_string_equal(nodes_of("web"), "12");
}

/* Since the snapshot, the volume of "web" has been deleted, and that of "other" has come to its
 * node. */
static void a_restore_gives_no_service_the_volume_that_another_has_brought(void **state)
{
    static const char *const groups[] = {DB, MOUNT_AS(VOLUME_SINGLE_WRITER, "db", "sticky = true")};
    for (size_t i = 0; i < ARRAY_LEN(groups); i++, move_cluster_reset(state)) {
        const struct uuid deleted = add_volume("db", 1)->id, first = fx_id('n', 1),
                          second = fx_id('n', 2);
        start("web", "", groups[i], 10);
        add_mover_node(2);
        const struct uuid brought = add_volume("db", 2)->id;
        start("other", "", groups[i], 10);
        restore_snapshot();
        offer_volume(&second, "db", NULL);
        offer_volume(&first, "db", &brought);
        forget_volume(&deleted);
        pause_scheduler(true);
        locate_volume("db", 1);
        send_report(report_of("web", ALLOC_COMPLETE, "Started,Killed", 1));
        pause_scheduler(false);
        start("web", "", groups[i], 10); /* The fixture's correction brings no evaluation. */
        start("other", "", groups[i], 10);
        run_for(60);
        assert_string_equal(nodes_of("other"), "1");
        assert_string_equal(nodes_of("web"), "");
    }
}

/* The volume is found on node 2, which has no room left for its user. */
static void a_volume_is_kept_for_a_displaced_writer_until_that_is_stopped(void **state)
{
    add_volume("db", 1);
    start("web", "", DB, 600);
    add_mover_node(2);
    restore_snapshot();
    start("holder", ON_NODE(2), "", 600);
    offer_volume(
        (struct uuid[]){fx_id('n', 2)}, "db",
        &state_volume_on(fx_snap(cluster.f),
                         state_get_node(fx_snap(cluster.f), (struct uuid[]){fx_id('n', 1)}), "db")
             ->id);
    locate_volume("db", 2);
    start("web", "", DB, 600);
    start("rival", "", DB, 10);
    assert_string_equal(nodes_of("rival"), "");
    stop_job("web", false);
    run_for(10);
    assert_string_equal(nodes_of("rival"), "2");
}

/* The first instance has lost its node. The volume of the second is found on a draining one. */
static void a_drain_starts_the_displaced_instance_on_its_volume(void **state)
{
    const struct uuid lost = add_volume("db", 1)->id, found = fx_id('n', 3);
    start("web", "", DB, 10);
    add_mover_node(2);
    const struct uuid own = add_volume("db", 2)->id;
    start("web", "", DB "count = 2", 10);
    add_mover_node(3);
    set_node_down(1);
    forget_volume(&lost);
    restore_snapshot();
    set_node_down(2);
    offer_volume(&found, "db", &own);
    DRAIN(3, 0);
    locate_volume("db", 3);
    run_for(30);
    assert_string_equal(nodes_of("web"), "3");
    assert_string_equal(newest_alloc("web")->name, "web.g[1]");
}

/* The old version is replaced on node 1 while the canary runs on node 3, so it is the newer one. */
static void a_promoted_canary_decides_which_volume_its_instance_has(void **state)
{
    for (int is_stopped = 0; is_stopped < 2; is_stopped++, move_cluster_reset(state)) {
        add_service_with_namesake();
        const struct uuid old = newest_alloc("web")->id;
        start("web", "", DB "update { canary = 1 }\n", 20);
        stop_alloc(&old);
        run_for(30);
        assert_string_equal(nodes_of("web"), "13");
        promote_canaries();
        run_for(60);
        assert_string_equal(nodes_of("web"), "3");
        if (is_stopped)
            stop_job("web", false);
        run_for(10);
        start("web", "", DB, 30);
        assert_string_equal(nodes_of("web"), "3");
    }
}

/* Under another name, its replacement would have no tie. */
static void an_instance_beyond_the_count_keeps_its_name_while_a_move_claims_its_volume(void **state)
{
    add_service_with_namesake();
    faults.pending_on_node_2 = "web";
    DRAIN(1, .deadline = 3 * NSEC_MIN);
    fail_replacement();
    run_for(30 * 60);
    struct move claimer = *move_of("web");
    struct move_instance second = *(struct move_instance *)claimer.instances.items[0];
    assert_true(claimer.claims_volumes && move_has_ended(&claimer) && !claimer.keeps_home);
    second.name = "web.g[1]";
    claimer.instances = (struct objs){(void *[]){&second}, 1};
    controller_pause(true);
    state_begin(cluster.f->st, cluster.f->index = ++cluster.v.index, 0);
    state_upsert_move(cluster.f->st, &claimer);
    state_commit(cluster.f->st);
    struct allocation x = *newest_alloc("web");
    x.name = second.name;
    assert_true(state_move_keeps_name(fx_snap(cluster.f), &x, x.job->task_groups.items[0]));
    controller_pause(false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        MOVE_TEST(a_service_whose_volume_has_come_back_does_not_take_a_namesake),
        MOVE_TEST(a_service_waits_for_its_volume_after_a_failed_move_and_the_deadline),
        MOVE_TEST(a_job_that_is_run_again_does_not_take_a_namesake_of_its_moving_volume),
        MOVE_TEST(a_move_gives_up_its_claim_when_its_source_is_eligible_again),
        MOVE_TEST(a_service_that_waits_for_its_volume_gets_it_when_the_node_is_eligible),
        MOVE_TEST(a_job_that_is_purged_and_run_again_during_a_copy_keeps_its_volume),
        MOVE_TEST(a_group_that_is_renamed_during_a_copy_follows_its_volume),
        MOVE_TEST(a_service_whose_volume_has_arrived_does_not_take_a_namesake),
        MOVE_TEST(services_that_a_limit_keeps_on_their_volume_do_not_take_a_namesake),
        MOVE_TEST(a_pending_evaluation_does_not_let_services_take_a_namesake),
        MOVE_TEST(a_service_does_not_take_a_namesake_while_its_volume_is_being_measured),
        MOVE_TEST(a_stopped_service_takes_a_namesake_once_its_volume_turns_out_to_stay),
        MOVE_TEST(a_move_that_has_not_begun_claims_no_volume_on_a_lost_node),
        MOVE_TEST(a_restart_on_the_draining_node_does_not_tie_a_service_to_its_volume),
        MOVE_TEST(a_sharer_that_resumes_during_a_move_follows_its_volume),
        MOVE_TEST(a_sharer_that_has_joined_on_the_target_waits_for_its_volume),
        MOVE_TEST(a_move_does_not_plan_with_a_namesake_of_its_own_volume),
        MOVE_TEST(a_drain_keeps_its_system_jobs_while_its_volumes_are_being_located),
        MOVE_TEST(an_old_copy_stays_while_its_move_may_resume),
        MOVE_TEST(a_drain_lists_a_volume_of_which_the_servers_have_no_record),
        MOVE_TEST(a_volume_stays_if_it_finds_a_target_just_as_its_service_takes_a_namesake),
        MOVE_TEST(a_return_keeps_its_room_while_its_node_comes_back),
        MOVE_TEST(a_sharer_follows_its_volume_through_several_moves),
        MOVE_TEST(a_volume_stays_while_an_instance_may_return_to_it),
        MOVE_TEST(no_room_is_reserved_at_home_for_a_service_that_lacks_a_volume_there),
        MOVE_TEST(a_service_that_the_scheduler_takes_to_a_namesake_has_a_way_back),
        MOVE_TEST(a_move_says_that_its_service_takes_a_namesake),
        MOVE_TEST(a_drain_that_is_repeated_during_an_outage_keeps_the_home),
        MOVE_TEST(a_restored_drain_waits_until_its_volumes_are_located),
        MOVE_TEST(a_move_does_not_wait_for_a_conflict_that_bars_no_placement),
        MOVE_TEST(a_restored_move_waits_until_each_of_its_volumes_is_located),
        MOVE_TEST(a_drain_lists_an_old_copy_and_has_failed_if_that_is_the_only_one),
        MOVE_TEST(a_drain_has_failed_if_a_volume_stays_after_its_copy_has_begun),
        MOVE_TEST(the_way_back_keeps_the_only_write_access_to_a_volume),
        MOVE_TEST(a_claim_outlasts_the_drain_of_the_node_on_which_the_move_has_failed),
        MOVE_TEST(a_service_that_a_limit_keeps_does_not_leave_without_a_reservation),
        MOVE_TEST(a_service_follows_its_volume_through_a_move_that_a_restore_has_erased),
        MOVE_TEST(a_restored_service_starts_on_the_draining_node_that_has_its_volume),
        MOVE_TEST(a_restored_service_leaves_the_namesake_that_has_come_to_its_node),
        MOVE_TEST(a_restored_service_waits_for_its_volume_while_that_has_a_conflict),
        MOVE_TEST(a_service_that_a_restore_has_cut_short_keeps_its_volume),
        MOVE_TEST(a_service_that_a_move_has_stopped_waits_for_its_lost_source_after_a_cancel),
        MOVE_TEST(a_service_prefers_the_volume_that_it_has_last_used),
        MOVE_TEST(a_service_leaves_its_volume_if_that_node_does_not_suit_it),
        MOVE_TEST(a_displaced_service_waits_until_a_user_gives_up_its_volume),
        MOVE_TEST(a_displaced_instance_that_has_failed_makes_way_in_a_scale_down),
        MOVE_TEST(a_drain_holds_a_volume_before_its_move_is_planned),
        MOVE_TEST(a_drain_lets_go_of_a_volume_that_cannot_move),
        MOVE_TEST(an_instance_that_is_scaled_away_during_a_copy_waits_for_no_volume),
        MOVE_TEST(a_restore_gives_no_service_the_volume_that_another_has_brought),
        MOVE_TEST(a_volume_is_kept_for_a_displaced_writer_until_that_is_stopped),
        MOVE_TEST(a_drain_starts_the_displaced_instance_on_its_volume),
        MOVE_TEST(a_promoted_canary_decides_which_volume_its_instance_has),
        MOVE_TEST(an_instance_beyond_the_count_keeps_its_name_while_a_move_claims_its_volume),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
