// SPDX-License-Identifier: Apache-2.0
/* Tests how a service returns to its old node when its replacement cannot run. */
#include "model/migration.h"
#include "server/apply/disk_rules.h"
#include "server/controllers/garbage.h"
#include "state/instances.h"
#include "model/deployment.h"
#include "tests/unit/server/move_cluster.h"

static void a_service_without_volumes_returns_when_its_only_target_is_lost(void **state)
{
    start("web", "", "", 10);
    add_mover_node(2);
    faults.lingering = "web";
    DRAIN(1, 0);
    set_node_down(2);
    end_transfer();
    assert_kept("web", "1", MOVE_WAIT_ROOM);
    assert_true(is_draining(1));
    add_mover_node(3);
    run_for(120);
    assert_string_equal(nodes_of("web"), "3");
}

/* The replacement on node 2 then waits for the ephemeral disk. */
static void fail_disk_transfer(void)
{
    start("web", "", MIGRATING_DISK, 10);
    add_mover_node(2);
    faults.disk_transfers_fail = true;
    DRAIN(1, 0);
    run_for(10);
    assert_int_equal(move_of("web")->step, MOVE_COPYING);
}

static void a_service_returns_to_its_disk_when_the_drain_is_canceled(void **state)
{
    fail_disk_transfer();
    set_drain(1, NULL);
    run_for(5);
    assert_string_equal(nodes_of("web"), "1");
    assert_int_equal(count_reservations(), 0);
}

static void a_service_returns_to_its_disk_although_its_update_fits_nowhere(void **state)
{
    fail_disk_transfer();
    submit("web", "", MIGRATING_DISK, 5000);
    set_drain(1, NULL);
    run_for(5);
    assert_string_equal(nodes_of("web"), "1");
}

static void a_service_runs_beside_its_disk_when_the_transfer_has_failed(void **state)
{
    fail_disk_transfer();
    run_for(20 * 60);
    assert_kept("web", "1", MOVE_WAIT_TRANSFER);
    assert_matches(move_of("web")->reason, "*node-2: no route");
    assert_int_equal(snap_count(fx_snap(cluster.f), TABLE_ALLOCS), 3);
    faults = (struct move_faults){0};
    DRAIN(1, .deadline = NSEC_HOUR);
    run_for(60);
    assert_string_equal(nodes_of("web"), "2");
}

/* The volume is then on node 2, but the disk is not. */
static void fail_disk_transfer_after_volume(void)
{
    add_volume("db", 1);
    start("db", "", MOUNT("db") MIGRATING_DISK, 10);
    start("reader", "", MOUNT("db"), 10);
    start("shipper", SYSTEM, MOUNT("db"), 10);
    add_mover_node(2);
    faults.disk_transfers_fail = true;
    DRAIN(1, 0);
    run_for(30);
    assert_int_equal(node_of_volume("db"), 2);
    assert_string_equal(nodes_of("reader"), "2");
    assert_string_equal(nodes_of("shipper"), "2");
    assert_int_equal(move_of("db")->step, MOVE_COPYING);
    assert_matches(why_job("db"), "*no route*");
}

static void volumes_return_to_a_disk_when_the_drain_is_canceled(void **state)
{
    fail_disk_transfer_after_volume();
    set_drain(1, NULL);
    run_for(60);
    assert_int_equal(node_of_volume("db"), 1);
    assert_string_equal(nodes_of("db"), "1");
    assert_string_equal(nodes_of("reader"), "1");
    assert_string_equal(nodes_of("shipper"), "1");
    assert_int_equal(count_reservations(), 0);
}

static void volumes_return_to_a_disk_that_cannot_be_fetched(void **state)
{
    start("agent", SYSTEM ON_NODE(1), "", 10);
    fail_disk_transfer_after_volume();
    run_for(20 * 60);
    assert_int_equal(node_of_volume("db"), 1);
    assert_kept("db", "1", MOVE_WAIT_TRANSFER);
    assert_matches(move_of("db")->reason, "*node-2: no route");
    assert_string_equal(nodes_of("reader"), "1");
    assert_string_equal(nodes_of("agent"), "1");
    faults = (struct move_faults){0};
    DRAIN(1, .deadline = NSEC_HOUR);
    run_for(120);
    assert_string_equal(nodes_of("db"), "2");
    assert_false(is_draining(1));
}

static void a_system_job_that_has_started_on_the_volume_stops_for_its_return(void **state)
{
    fail_disk_transfer_after_volume();
    start("late", SYSTEM, MOUNT("db"), 10);
    assert_string_equal(nodes_of("late"), "2");
    run_for(20 * 60);
    assert_string_equal(nodes_of("db"), "1");
    assert_string_equal(nodes_of("late"), "");
}

static void a_failed_return_leaves_the_services_with_their_volume(void **state)
{
    fail_disk_transfer_after_volume();
    faults.transfers_fail = true;
    set_drain(1, NULL);
    run_for(20 * 60);
    assert_int_equal(node_of_volume("db"), 2);
    assert_string_equal(nodes_of("reader"), "2");
    assert_string_equal(nodes_of("shipper"), "2");
    assert_int_equal(count_reservations(), 0);
}

static void a_service_returns_to_its_disk_after_a_second_drain(void **state)
{
    fail_disk_transfer();
    add_mover_node(3);
    DRAIN(2, .deadline = -NSEC_SEC);
    run_for(30);
    assert_string_equal(nodes_of("web"), "3");
    run_for(20 * 60);
    assert_string_equal(nodes_of("web"), "1");
}

/* The copy runs for 20 minutes, and then reports an error that has that age. */
static void fail_long_copy(nsec_t age)
{
    start("web", "", MIGRATING_DISK, 10);
    add_mover_node(2);
    faults.disk_transfers_hang = true;
    DRAIN(1, 0);
    run_for(20 * 60);
    faults =
        (struct move_faults){.disk_transfers_fail = true, .disks_fail_since = cluster.v.now - age};
    run_for(60);
}

static void a_long_copy_of_a_disk_survives_a_short_failure(void **state)
{
    fail_long_copy(0);
    assert_string_equal(nodes_of("web"), "2");
}

static void a_copy_of_a_disk_that_fails_again_and_again_is_given_up(void **state)
{
    fail_long_copy(10 * NSEC_MIN);
    assert_string_equal(nodes_of("web"), "1");
}

static void a_service_returns_if_its_replacement_does_not_start(void **state)
{
    hold_replacement("");
    report_unhealthy("web", ALLOC_PENDING, "Received");
    run_for(5 * 60);
    assert_kept("web", "1", MOVE_WAIT_TRANSFER);
    assert_matches(move_of("web")->reason, "*replacement on node node-2 is not healthy");
    assert_string_equal(nodes_of("agent"), "1");
}

static void a_volume_returns_if_its_user_does_not_start(void **state)
{
    add_volume("db", 1);
    hold_replacement(DB);
    report_unhealthy("web", ALLOC_PENDING, "Received");
    run_for(5 * 60);
    assert_int_equal(node_of_volume("db"), 1);
    assert_kept("web", "1", MOVE_WAIT_TRANSFER);
}

static void a_job_that_was_idle_when_the_volume_left_returns_with_it(void **state)
{
    add_volume("db", 1);
    add_volume("logs", 1);
    start("late", "", MOUNT("db") MOUNT("logs") "count = 0", 10);
    start("slow", BATCH, "", 10);
    hold_replacement(MOUNT("db"));
    DRAIN(1, .allows_downtime = 1); /* The volumes take new users while there is no way back. */
    start("late", "", MOUNT("db") MOUNT("logs"), 10);
    DRAIN(1, 0);
    assert_string_equal(nodes_of("late"), "2");
    report_unhealthy("web", ALLOC_FAILED, LAST_CRASH);
    run_for(60);
    assert_string_equal(nodes_of("web"), "1");
    assert_string_equal(nodes_of("late"), "1");
}

static void a_service_returns_if_its_replacement_fails_soon_after_its_start(void **state)
{
    add_volume("db", 1);
    hold_replacement(DB);
    struct allocation *started = report_of("web", ALLOC_RUNNING, "Started", 0);
    started->deployment_status->healthy = TRI_UNSET;
    send_report(started);
    run_for(10);
    report_unhealthy("web", ALLOC_FAILED, LAST_CRASH);
    run_for(60);
    assert_int_equal(node_of_volume("db"), 1);
    assert_string_equal(nodes_of("web"), "1");
}

static void a_service_whose_target_is_lost_does_not_leave_its_volume(void **state)
{
    start_db("", 10);
    add_mover_node(2);
    add_mover_node(3);
    add_volume("db", 3);
    faults.transfers_hang = true;
    DRAIN(1, 0);
    run_for(10);
    set_node_down(2);
    run_for(5 * 60);
    assert_string_equal(nodes_of("db"), "1");
    DRAIN(1, .deadline = NSEC_HOUR);
    run_for(2 * 60);
    assert_string_equal(nodes_of("db"), "1");
    set_drain(1, NULL);
    DRAIN(1, .deadline = NSEC_HOUR);
    assert_string_equal(nodes_of("db"), "3");
}

static void a_service_returns_if_its_replacement_fails(void **state)
{
    for (int has_volume = 0; has_volume < 2; has_volume++) {
        if (has_volume) {
            move_cluster_reset(state);
            add_volume("db", 1);
        }
        hold_replacement(has_volume ? DB : "");
        add_mover_node(3);
        report_unhealthy("web", ALLOC_FAILED, LAST_CRASH);
        run_for(45);
        assert_string_equal(nodes_of("web"), "1");
    }
}

static void a_service_that_returns_from_another_volume_avoids_that_node(void **state)
{
    add_volume("db", 1);
    start("web", "", DB, 10);
    add_mover_node(2);
    add_volume("db", 2);
    faults.pending_on_node_2 = "web";
    DRAIN(1, 0);
    run_for(30);
    assert_string_equal(nodes_of("web"), "2");
    report_unhealthy("web", ALLOC_FAILED, LAST_CRASH);
    run_for(15 * 60);
    assert_string_equal(nodes_of("web"), "1");
    faults.pending_on_node_2 = NULL;
    DRAIN(1, .deadline = NSEC_HOUR);
    run_for(60);
    assert_string_equal(nodes_of("web"), "2");
}

static void a_failed_service_restarts_beside_a_volume_that_cannot_leave(void **state)
{
    add_volume("db", 1);
    start("web", "", DB, 10);
    start("other", "", "", 10); /* It keeps the drain from ending. */
    send_report(report_of("web", ALLOC_FAILED, LAST_CRASH, 1));
    DRAIN(1, 0);
    run_for(2 * 60);
    assert_string_equal(nodes_of("web"), "1");
}

static int32_t order_for_disk_of(const char *job, nsec_t delay)
{
    const struct allocation *x = newest_alloc(job);
    const struct snap *snap = fx_snap(cluster.f);
    const struct disk_context c = {cluster.f->a, snap, state_get_node(snap, &x->node_id),
                                   cluster.v.now + delay};
    return disk_order_for(&c, &x->id).action;
}

static void a_disk_whose_node_goes_down_is_awaited_until_the_deadline(void **state)
{
    start("web", "", MIGRATING_DISK, 10);
    add_mover_node(2);
    faults.disk_transfers_hang = true;
    DRAIN(1, .deadline = NSEC_HOUR);
    run_for(10);
    set_node_down(1);
    run_for(2 * 60);
    assert_int_equal(order_for_disk_of("web", 0), DISK_WAIT);
    assert_int_equal(order_for_disk_of("web", NSEC_HOUR), DISK_GIVE_UP);
}

static void a_disk_is_awaited_if_its_node_goes_down_while_the_drain_stops_its_holder(void **state)
{
    start("web", "", MIGRATING_DISK, 10);
    start("late", "", MIGRATING_DISK "migrate { max_parallel = 0 }", 10);
    add_mover_node(2);
    faults = (struct move_faults){.lingering = "web", .disk_transfers_hang = true};
    DRAIN(1, .deadline = NSEC_HOUR);
    set_node_down(1);
    run_for(2 * 60);
    assert_int_equal(order_for_disk_of("web", 0), DISK_WAIT);
    assert_int_equal(order_for_disk_of("web", NSEC_HOUR), DISK_GIVE_UP);
    assert_string_equal(nodes_of("late"), "2");
    assert_int_equal(order_for_disk_of("late", 0), DISK_GIVE_UP);
}

static void a_disk_is_awaited_if_its_node_has_just_sent_the_volume(void **state)
{
    begin_transfer(MIGRATING_DISK);
    DRAIN(1, .deadline = -1);
    set_node_down(1);
    faults = (struct move_faults){.disk_transfers_hang = true};
    run_for(10);
    assert_string_equal(nodes_of("db"), "2");
    assert_int_equal(order_for_disk_of("db", 0), DISK_WAIT);
    assert_int_equal(order_for_disk_of("db", 2 * NSEC_MIN), DISK_GIVE_UP);
}

static void a_job_is_not_progressing_while_one_of_its_volumes_cannot_be_copied(void **state)
{
    add_volume("logs", 1);
    begin_transfer(MOUNT("logs"));
    struct volume v = *state_get_volume(fx_snap(cluster.f), (struct uuid[]){fx_id('v', 1)});
    v.failure = "no space";
    v.failing_since = cluster.v.now;
    store_volume(&v);
    run_for(10);
    assert_matches(why_job("db"), "failing: *no space*");
}

static void all_users_of_a_volume_return_if_their_replacements_have_failed(void **state)
{
    add_volume("db", 1);
    start("reader", "", MOUNT("db"), 10);
    faults.also_pending = "reader";
    hold_replacement(MOUNT("db"));
    controller_pause(true);
    report_unhealthy("web", ALLOC_FAILED, LAST_CRASH);
    report_unhealthy("reader", ALLOC_FAILED, LAST_CRASH);
    controller_pause(false);
    run_for(2 * 60);
    assert_int_equal(node_of_volume("db"), 1);
    assert_string_equal(nodes_of("web"), "1");
    assert_string_equal(nodes_of("reader"), "1");
}

static void a_service_that_is_scaled_during_its_move_still_returns(void **state)
{
    add_volume("db", 1);
    start("web", "", MOUNT("db"), 10);
    add_mover_node(2);
    faults = (struct move_faults){.lingering = "web", .pending_on_node_2 = "web"};
    DRAIN(1, 0);
    submit("web", "", MOUNT("db") "migrate { healthy_deadline = \"1m\" }", 10);
    faults.lingering = NULL;
    run_for(30);
    assert_int_equal(newest_alloc("web")->job_version, 1);
    report_unhealthy("web", ALLOC_FAILED, LAST_CRASH);
    run_for(60);
    assert_string_equal(nodes_of("web"), "1");
}

static void the_drained_node_explains_a_return_that_fails(void **state)
{
    add_volume("db", 1);
    hold_replacement(DB);
    faults.transfers_fail = true;
    report_unhealthy("web", ALLOC_FAILED, LAST_CRASH);
    run_for(60);
    assert_matches(why_node(1), "degraded: *\"web\"*no route*");
}

/* Lets the job's newest allocation claim the disk that the servers offer it, and returns that. */
static struct disk_order claim_disk(const char *job)
{
    const struct allocation *x = model_copy(&allocation_schema, cluster.f->a, newest_alloc(job));
    const struct snap *snap = fx_snap(cluster.f);
    const struct disk_context context = {cluster.f->a, snap, state_get_node(snap, &x->node_id),
                                         cluster.v.now};
    const struct disk_order found = disk_order_for(&context, &x->id);
    const struct disk_order *o = model_copy(&disk_order_schema, cluster.f->a, &found);
    struct disk_claim claim = {.alloc_id = x->id, .is_takeover = o->action == DISK_TAKE};
    claim.source = o->source ? o->source->id : claim.source;
    claim.loss = o->action == DISK_GIVE_UP ? o->reason : NULL;
    struct command *c = fx_command(cluster.f, CMD_INSTANCE_SYNC);
    c->instance_sync = (struct instance_sync){x->node_id, .claim = &claim};
    apply(c);
    const struct instance *i = state_instance_of(fx_snap(cluster.f), x);
    assert_memory_equal(&i->disk->id, &x->id, sizeof(x->id));
    return *o;
}

static void a_service_falls_back_to_its_old_disk_if_the_target_is_lost(void **state)
{
    hold_replacement(MIGRATING_DISK);
    const struct uuid old = newest_alloc("web")->previous_allocation;
    assert_int_equal(claim_disk("web").action, DISK_TAKE);
    faults.pending_on_node_2 = NULL;
    faults.disk_transfers_hang = true;
    add_mover_node(3);
    set_node_down(2);
    run_for(60);
    assert_string_equal(nodes_of("web"), "3");
    assert_true(is_draining(1));
    const struct disk_order o = claim_disk("web");
    assert_int_equal(o.action, DISK_TAKE);
    assert_memory_equal(&o.source->id, &old, sizeof(old));
    assert_int_equal(state_instance_of(fx_snap(cluster.f), newest_alloc("web"))->kept.n, 1);
}

static void a_service_that_has_worked_on_its_target_does_not_fall_back(void **state)
{
    hold_replacement(MIGRATING_DISK);
    (void)claim_disk("web");
    send_report(report_of("web", ALLOC_RUNNING, "Started", 1));
    faults = (struct move_faults){.disk_transfers_hang = true};
    add_mover_node(3);
    set_node_down(2);
    run_for(60);
    assert_int_equal(claim_disk("web").action, DISK_GIVE_UP);
}

/* The displaced allocation is newer than the canary, and its disk is a kept copy at home. */
static void a_service_does_not_return_to_a_disk_that_a_promotion_has_displaced(void **state)
{
    const char *group = MIGRATING_DISK "update { canary = 1 }\n";
    for (int is_lost = 0; is_lost < 2; is_lost++) {
        start("web", "", group, 10);
        const struct uuid first = newest_alloc("web")->id;
        start("web", "", group, 20);
        const struct uuid canary = newest_alloc("web")->id;
        stop_alloc(&first);
        run_for(60);
        promote_canaries();
        run_for(60);
        add_mover_node(2);
        faults.pending_on_node_2 = "web";
        DRAIN(1, 0);
        const struct uuid moved = newest_alloc("web")->id;
        assert_memory_equal(&claim_disk("web").source->id, &canary, sizeof(canary));
        if (is_lost)
            set_node_down(2);
        else
            report_unhealthy("web", ALLOC_FAILED, LAST_CRASH);
        pass_seconds(2);
        assert_string_equal(nodes_of("web"), "1");
        const struct uuid source = claim_disk("web").source->id;
        assert_memory_equal(&source, is_lost ? &canary : &moved, sizeof(source));
        move_cluster_reset(state);
    }
}

static void a_service_that_returns_gets_its_sticky_disk_back(void **state)
{
    hold_replacement("ephemeral_disk { sticky = true }");
    const struct uuid old = newest_alloc("web")->previous_allocation;
    assert_int_equal(claim_disk("web").action, DISK_GIVE_UP);
    report_unhealthy("web", ALLOC_FAILED, LAST_CRASH);
    pass_seconds(2);
    assert_string_equal(nodes_of("web"), "1");
    const struct disk_order o = claim_disk("web");
    assert_int_equal(o.action, DISK_TAKE);
    assert_memory_equal(&o.source->id, &old, sizeof(old));
}

static void a_service_that_returns_does_not_wait_long_for_the_newer_disk(void **state)
{
    hold_replacement(MIGRATING_DISK);
    const struct uuid old = newest_alloc("web")->previous_allocation;
    assert_int_equal(claim_disk("web").action, DISK_TAKE);
    report_unhealthy("web", ALLOC_FAILED, LAST_CRASH);
    pass_seconds(2);
    assert_string_equal(nodes_of("web"), "1");
    send_report(transfer_error_of(newest_alloc("web"), ALLOC_PENDING));
    pass_seconds(2 * 60);
    assert_string_equal(nodes_of("web"), "1");
    const struct disk_order o = claim_disk("web");
    assert_memory_equal(&o.source->id, &old, sizeof(old));
}

static void a_service_that_returns_prefers_its_old_disk_to_an_empty_one(void **state)
{
    hold_replacement(MIGRATING_DISK);
    const struct uuid old = newest_alloc("web")->previous_allocation;
    struct command *c = fx_command(cluster.f, CMD_INSTANCE_SYNC);
    c->instance_sync = (struct instance_sync){
        fx_id('n', 2), .claim = &(struct disk_claim){
                           .alloc_id = newest_alloc("web")->id, .source = old, .loss = "no route"}};
    apply(c);
    report_unhealthy("web", ALLOC_FAILED, LAST_CRASH);
    pass_seconds(2);
    const struct disk_order o = claim_disk("web");
    assert_memory_equal(&o.source->id, &old, sizeof(old));
    assert_null(state_instance_of(fx_snap(cluster.f), newest_alloc("web"))->loss);
}

/* The allocation that has returned is lost, and two replacements in turn have an empty disk. */
static void a_service_that_returns_again_gets_the_disk_that_it_had_at_home(void **state)
{
    hold_replacement(MIGRATING_DISK);
    (void)claim_disk("web");
    report_unhealthy("web", ALLOC_FAILED, LAST_CRASH);
    pass_seconds(2);
    (void)claim_disk("web");
    run_for(10);
    const struct uuid returned = newest_alloc("web")->id;
    set_node_down(1);
    run_for(10);
    assert_int_equal(claim_disk("web").action, DISK_GIVE_UP);
    stop_alloc(&newest_alloc("web")->id);
    run_for(10);
    assert_int_equal(claim_disk("web").action, DISK_TAKE);
    report_unhealthy("web", ALLOC_FAILED, LAST_CRASH);
    set_node_status(1, NODE_READY);
    pass_seconds(2);
    assert_string_equal(nodes_of("web"), "1");
    const struct disk_order o = claim_disk("web");
    assert_memory_equal(&o.source->id, &returned, sizeof(returned));
}

static void a_disk_whose_node_is_down_is_still_awaited_after_a_cancel(void **state)
{
    start("web", "", MIGRATING_DISK, 10);
    add_mover_node(2);
    faults.disk_transfers_hang = true;
    DRAIN(1, .deadline = NSEC_HOUR);
    set_node_down(1);
    set_drain(1, NULL);
    assert_int_equal(order_for_disk_of("web", 0), DISK_WAIT);
    run_for(10 * 60);
    assert_int_equal(order_for_disk_of("web", 0), DISK_GIVE_UP);
}

/* --- the old copy of a volume --- */

static void add_claiming_node(unsigned number)
{
    struct node *n = mover_node(number);
    smap_set(cluster.f->a, &n->attributes, DISKS_ATTRIBUTE, "true");
    add_node(n);
}

/* The volume is then on node 2, where no task starts before it has claimed the disk. */
static void hold_disk_after_volume(const char *disk, struct move_faults held)
{
    add_claiming_node(1);
    add_volume("db", 1);
    start("db", "", arena_printf(cluster.f->a, MOUNT("db") "%s", disk), 10);
    (void)claim_disk("db");
    add_claiming_node(2);
    faults = held;
    DRAIN(1, 0);
    run_for(30);
    assert_int_equal(node_of_volume("db"), 2);
    assert_true(has_old_copy("db", 1));
}

static void a_service_returns_to_the_old_copy_if_its_target_is_lost(void **state)
{
    static const char *const disks[] = {MIGRATING_DISK, "ephemeral_disk { required = true }",
                                        MIGRATING_DISK "disconnect { lost_after = \"1h\" }",
                                        MIGRATING_DISK
                                        "disconnect {\nlost_after = \"1h\"\nreplace = false\n}"};
    for (size_t i = 0; i < 2 * ARRAY_LEN(disks); i++) {
        move_cluster_reset(state);
        hold_disk_after_volume(disks[i / 2], (struct move_faults){.disk_transfers_hang = true});
        faults.transfers_fail = true;
        set_node_status(2, i % 2 ? NODE_DISCONNECTED : NODE_DOWN);
        run_for(30);
        if (node_of_volume("db") != 1 || !streq(nodes_of("db"), "1"))
            fail_msg("case %zu runs on \"%s\"", i, nodes_of("db"));
        assert_true(has_old_copy("db", 2));
        assert_true(is_draining(1));
    }
}

static void a_service_returns_to_the_old_copy_if_the_nodes_cannot_reach_each_other(void **state)
{
    hold_disk_after_volume(MIGRATING_DISK, (struct move_faults){.disk_transfers_fail = true});
    faults.transfers_fail = true;
    run_for(7 * 60);
    assert_int_equal(node_of_volume("db"), 1);
    assert_kept("db", "1", MOVE_WAIT_TRANSFER);
    assert_false(has_old_copy("db", 2));
}

static void an_old_copy_is_not_used_once_a_task_may_have_written_to_the_volume(void **state)
{
    hold_disk_after_volume(MIGRATING_DISK, (struct move_faults){.disk_transfers_hang = true});
    (void)claim_disk("db");
    set_node_down(2);
    run_for(30 * 60);
    assert_int_equal(node_of_volume("db"), 2);
    assert_string_equal(nodes_of("db"), "");
    assert_true(has_old_copy("db", 1));
    assert_matches(evidence_of_job("db"), "*old copy*node-1*");
}

static void a_drain_waits_a_minute_for_the_deletion_of_an_old_copy(void **state)
{
    begin_transfer("");
    faults = (struct move_faults){.deletions_hang = true};
    run_for(30);
    assert_string_equal(nodes_of("db"), "2");
    assert_int_equal(move_of("db")->step, MOVE_CLEANING);
    assert_true(is_draining(1));
    run_for(60);
    assert_int_equal(move_of("db")->step, MOVE_DONE);
    assert_false(is_draining(1));
}

static void a_new_drain_does_not_pause_for_the_return_of_an_earlier_one(void **state)
{
    begin_transfer("");
    begin_drain(1, NULL);
    for (int i = 0; i < 10 && isempty(nodes_of("db")); i++)
        run_for(1);
    assert_string_equal(nodes_of("db"), "1");
    begin_drain(1, &(struct drain_strategy){0});
    run_for(15);
    assert_int_equal(move_of("db")->step, MOVE_COPYING);
}

/* --- services that end while their move waits --- */

/* No other node can take the service, whose allocation then ends. */
static void end_kept_service(const char *in_group, bool has_crashed)
{
    add_volume("db", 1);
    start("agent", SYSTEM ON_NODE(1), "", 10);
    start("web", "", in_group, 10);
    add_mover_node(2);
    set_node_down(2);
    DRAIN(1, 0);
    const struct uuid agent = newest_alloc("agent")->id, old = newest_alloc("web")->id;
    if (has_crashed) {
        send_report(report_of("web", ALLOC_FAILED, LAST_CRASH, 1));
    } else {
        controller_pause(true); /* Its next pass finds that the allocation has ended. */
        stop_alloc(&old);
        run_for(10);
        controller_pause(false);
    }
    run_for(2 * 60);
    assert_string_equal(nodes_of("web"), "1");
    assert_false(uuid_eq(&newest_alloc("web")->id, &old));
    assert_true(is_draining(1));
    assert_false(alloc_terminal(state_get_alloc(fx_snap(cluster.f), &agent)));
}

static void a_kept_service_starts_again_beside_its_system_jobs(void **state)
{
    static const char *const groups[] = {"", MIGRATING_DISK, DB, "migrate { max_parallel = 0 }"};
    for (size_t i = 0; i < 2 * ARRAY_LEN(groups); i++) {
        move_cluster_reset(state);
        end_kept_service(groups[i / 2], i % 2);
    }
}

static void a_service_returns_if_its_replacement_is_preempted(void **state)
{
    add_volume("db", 1);
    start("web", "", DB, 600);
    struct command *c = fx_command(cluster.f, CMD_SCHEDULER_CONFIG);
    c->scheduler_config.config = model_copy(&scheduler_config_schema, cluster.f->a,
                                            state_scheduler_config(fx_snap(cluster.f)));
    c->scheduler_config.config->preemption = &(struct preemption_config){.service = 1};
    c->scheduler_config.replaced_index = UINT64_MAX;
    apply(c);
    add_mover_node(2);
    faults.pending_on_node_2 = "web";
    DRAIN(1, 0);
    assert_string_equal(nodes_of("web"), "2");
    start("urgent", "priority = 90", "", 600);
    run_for(60);
    assert_string_equal(nodes_of("urgent"), "2");
    assert_string_equal(nodes_of("web"), "1");
}

static void a_service_that_fails_right_after_its_return_starts_again(void **state)
{
    hold_replacement("");
    const struct uuid agent = newest_alloc("agent")->id;
    controller_pause(true);
    report_unhealthy("web", ALLOC_FAILED, LAST_CRASH);
    controller_pause(false);
    for (int i = 0; i < 1000 && isempty(nodes_of("web")); i++)
        venv_step(&cluster.v);
    assert_string_equal(nodes_of("web"), "1");
    controller_pause(true); /* It never sees the new allocation alive. */
    set_node_down(2);
    report_unhealthy("web", ALLOC_FAILED, LAST_CRASH);
    controller_pause(false);
    run_for(5 * 60);
    assert_string_equal(nodes_of("web"), "1");
    assert_false(alloc_terminal(state_get_alloc(fx_snap(cluster.f), &agent)));
}

static void the_collector_keeps_the_allocation_of_a_move(void **state)
{
    submit("web", "", "", 10);
    const struct uuid never_started = newest_alloc("web")->id;
    add_mover_node(2);
    begin_drain(1, &(struct drain_strategy){0});
    pass_seconds(2);
    faults.pending_on_node_2 = "web";
    struct allocation *ended = report_of("web", ALLOC_COMPLETE, "Received", 0);
    ended->id = never_started;
    ended->deployment_status = NULL;
    send_report(ended);
    run_for(10);
    assert_int_equal(move_of("web")->step, MOVE_STARTING);
    const struct garbage_options forced = {.max_ended = SIZE_MAX, .max_ended_bytes = SIZE_MAX};
    struct garbage found = {0};
    assert_int_equal(garbage_find(cluster.f->a, fx_snap(cluster.f), &forced, cluster.v.now, &found),
                     0);
    for (size_t i = 0; i < found.allocs.n; i++)
        assert_false(uuid_eq(&found.allocs.items[i], &never_started));
}

/* The controller's next pass finds the old allocation ended and the new one placed. */
static void a_drain_waits_for_the_replacement_of_a_task_that_ends_at_once(void **state)
{
    start("web", "", "", 10);
    add_mover_node(2);
    faults.pending_on_node_2 = "web";
    struct command *c = fx_command(cluster.f, CMD_NODE_DRAIN);
    c->now = cluster.v.now;
    c->node_drain.id = fx_id('n', 1);
    c->node_drain.strategy = model_new(&drain_strategy_schema, cluster.f->a);
    leader_apply(&cluster, c);
    for (int i = 0; i < 1000 && !streq(nodes_of("web"), "2"); i++)
        venv_step(&cluster.v);
    controller_pause(true);
    assert_int_equal(move_of("web")->step, MOVE_RESERVED);
    run_for(10);
    controller_pause(false);
    run_for(10);
    assert_true(is_draining(1));
    report_unhealthy("web", ALLOC_FAILED, LAST_CRASH);
    run_for(10);
    assert_string_equal(nodes_of("web"), "1");
}

/* The replacement has started, but has no verdict yet. */
static void a_service_returns_if_its_target_disconnects_and_it_may_be_replaced(void **state)
{
    hold_replacement("disconnect { lost_after = \"1h\" }");
    struct allocation *started = report_of("web", ALLOC_RUNNING, "Started", 0);
    started->deployment_status->healthy = TRI_UNSET;
    send_report(started);
    set_node_status(2, NODE_DISCONNECTED);
    run_for(30);
    assert_string_equal(nodes_of("web"), "12");
}

/* The drain has marked the returned allocation again, but has found no room for it. */
static void a_service_that_has_returned_is_not_stopped_for_an_unproven_duplicate(void **state)
{
    a_service_returns_if_its_target_disconnects_and_it_may_be_replaced(state);
    run_for(3 * 60);
    assert_true(alloc_should_migrate(newest_alloc("web")));
    set_eligibility(2, NODE_INELIGIBLE);
    set_node_status(2, NODE_READY);
    struct allocation *report = report_of("web", ALLOC_RUNNING, "Started", 0);
    report->id = newest_alloc("web")->previous_allocation;
    report->deployment_status->healthy = TRI_UNSET;
    send_report(report);
    run_for(30);
    assert_string_equal(nodes_of("web"), "1");
}

/* A drain that allows downtime keeps no home, so only the disk holds it up. */
static void a_drain_waits_for_a_disk_whose_target_has_just_reconnected(void **state)
{
    for (int8_t downtime = 0; downtime < 2; downtime++, move_cluster_reset(state)) {
        start("web", "", MIGRATING_DISK "disconnect {\nlost_after = \"1h\"\nreplace = false\n}",
              10);
        add_mover_node(2);
        faults.disk_transfers_hang = true;
        DRAIN(1, .allows_downtime = downtime);
        set_node_status(2, NODE_DISCONNECTED);
        run_for(30);
        assert_int_equal(newest_alloc("web")->client_status, ALLOC_UNKNOWN);
        set_node_status(2, NODE_READY);
        run_for(30);
        assert_true(is_draining(1));
    }
}

/* The service was healthy only on node 1, and has to leave node 2 before its verdict there. */
static void a_service_returns_although_it_had_no_verdict_on_its_last_node(void **state)
{
    add_volume("db", 1);
    hold_replacement(DB);
    add_mover_node(3);
    faults.pending_on_node_3 = "web";
    DRAIN(2, .deadline = 2 * NSEC_HOUR);
    stop_alloc(&newest_alloc("web")->id);
    run_for(3 * 60);
    assert_string_equal(nodes_of("web"), "3");
    report_unhealthy("web", ALLOC_FAILED, LAST_CRASH);
    run_for(30);
    assert_int_equal(node_of_volume("db"), 1);
    assert_string_equal(nodes_of("web"), "1");
}

static void both_nodes_of_a_return_keep_their_system_jobs(void **state)
{
    add_volume("db", 1);
    hold_replacement(DB);
    start("probe", SYSTEM ON_NODE(2), "", 10);
    DRAIN(2, 0);
    faults = (struct move_faults){.transfers_fail = true, .pending_on_node_2 = "web"};
    report_unhealthy("web", ALLOC_FAILED, LAST_CRASH);
    run_for(2 * 60);
    assert_int_equal(move_of("web")->cause, MOVE_RETURN);
    assert_string_equal(nodes_of("agent"), "1");
    assert_string_equal(nodes_of("probe"), "2");
    run_for(5 * 60);
    assert_string_equal(nodes_of("web"), "2");
    assert_string_equal(nodes_of("probe"), "2");
}

/* It was rescheduled, or replaced by an update, while its draining node was down. */
static void a_crashed_service_starts_at_home_if_its_replacement_is_preempted(void **state)
{
    for (int is_updated = 0; is_updated < 2; is_updated++, move_cluster_reset(state)) {
        configure_preemption((struct preemption_config){.service = true});
        hold_replacement("");
        fail_replacement();
        send_report(crash_of_healthy_task());
        run_for(2);
        set_node_down(1);
        if (is_updated)
            submit("web", "", "count = 2", 10);
        run_for(2 * 60);
        assert_string_equal(nodes_of("web"), is_updated ? "22" : "2");
        start("urgent", "priority = 90", ON_NODE(2), 1020);
        assert_string_equal(nodes_of("web"), "");
        set_node_status(1, NODE_READY);
        run_for(2 * 60);
        assert_string_equal(nodes_of("web"), "1");
    }
}

static void a_service_returns_to_its_disk_after_a_long_outage_of_the_draining_node(void **state)
{
    fail_disk_transfer();
    set_node_down(1);
    run_for(20 * 60);
    assert_true(is_draining(1));
    assert_int_equal(move_of("web")->step, MOVE_STARTING);
    set_node_status(1, NODE_READY);
    run_for(6 * 60);
    assert_string_equal(nodes_of("web"), "1");
}

/* The service fails on the draining node while the move that has brought its volume still lasts. */
static void system_jobs_stay_on_a_draining_node_while_a_volume_arrives(void **state)
{
    add_volume("db", 1);
    start("web", "", DB, 10);
    add_mover_node(2);
    start("agent", SYSTEM, ON_NODE(2), 10);
    faults.pending_on_node_2 = "web";
    DRAIN(1, 0);
    set_node_down(1);
    DRAIN(2, 0);
    report_unhealthy("web", ALLOC_FAILED, LAST_CRASH);
    run_for(20);
    assert_string_equal(nodes_of("agent"), "2");
}

static void a_drain_takes_a_volume_to_the_copy_that_a_failed_return_has_kept(void **state)
{
    add_volume("db", 1);
    hold_replacement(DB);
    faults.transfers_fail = true;
    fail_replacement();
    run_for(10 * 60);
    assert_int_equal(node_of_volume("db"), 2);
    assert_true(has_old_copy("db", 1));
    faults.transfers_fail = false;
    set_drain(1, NULL);
    set_eligibility(1, NODE_ELIGIBLE);
    DRAIN(2, 0);
    run_for(5 * 60);
    assert_string_equal(nodes_of("web"), "1");
    assert_false(has_old_copy("db", 1));
}

/* Only the transfer of one volume fails, but their old copies belong together. */
static void a_failed_return_keeps_the_old_copies_of_all_its_volumes(void **state)
{
    const struct uuid ids[] = {add_volume("db", 1)->id, add_volume("logs", 1)->id};
    hold_replacement(DB MOUNT("logs"));
    faults.transfers_hang = true;
    fail_replacement();
    struct volume v = *state_get_volume(fx_snap(cluster.f), &ids[0]);
    assert_string_equal(v.unfinished, VOLUME_MOVE);
    v.failure = "Input/output error";
    v.failing_since = cluster.v.now;
    store_volume(&v);
    run_for(10 * 60);
    assert_int_equal(node_of_volume("logs"), 2);
    assert_true(has_old_copy("db", 1) && has_old_copy("logs", 1));
}

/* The target has lost one volume, so no return begins. */
static void a_move_that_fails_without_a_return_keeps_its_old_copies(void **state)
{
    add_volume("db", 1);
    add_volume("logs", 1);
    hold_replacement(DB MOUNT("logs"));
    offer_volume((struct uuid[]){fx_id('n', 2)}, "db", NULL);
    fail_replacement();
    run_for(20 * 60);
    assert_int_equal(node_of_volume("logs"), 2);
    assert_true(has_old_copy("db", 1) && has_old_copy("logs", 1));
}

/* The second move proves nothing about the data, because no service uses them. */
static void a_kept_copy_outlasts_a_later_move_of_its_volume(void **state)
{
    add_volume("db", 1);
    hold_replacement(DB);
    faults.transfers_fail = true;
    fail_replacement();
    run_for(10 * 60);
    faults.transfers_fail = false;
    faults.pending_on_node_2 = NULL;
    add_mover_node(3);
    submit("web", "", DB "count = 0", 10);
    DRAIN(2, 0);
    run_for(5 * 60);
    assert_int_equal(node_of_volume("db"), 3);
    assert_true(has_old_copy("db", 1));
    assert_false(has_old_copy("db", 2));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        MOVE_TEST(a_service_without_volumes_returns_when_its_only_target_is_lost),
        MOVE_TEST(a_service_returns_to_its_disk_when_the_drain_is_canceled),
        MOVE_TEST(a_service_returns_to_its_disk_although_its_update_fits_nowhere),
        MOVE_TEST(a_service_runs_beside_its_disk_when_the_transfer_has_failed),
        MOVE_TEST(volumes_return_to_a_disk_when_the_drain_is_canceled),
        MOVE_TEST(volumes_return_to_a_disk_that_cannot_be_fetched),
        MOVE_TEST(a_system_job_that_has_started_on_the_volume_stops_for_its_return),
        MOVE_TEST(a_failed_return_leaves_the_services_with_their_volume),
        MOVE_TEST(a_service_returns_to_its_disk_after_a_second_drain),
        MOVE_TEST(a_long_copy_of_a_disk_survives_a_short_failure),
        MOVE_TEST(a_copy_of_a_disk_that_fails_again_and_again_is_given_up),
        MOVE_TEST(a_service_returns_if_its_replacement_does_not_start),
        MOVE_TEST(a_volume_returns_if_its_user_does_not_start),
        MOVE_TEST(a_job_that_was_idle_when_the_volume_left_returns_with_it),
        MOVE_TEST(a_service_returns_if_its_replacement_fails_soon_after_its_start),
        MOVE_TEST(a_service_whose_target_is_lost_does_not_leave_its_volume),
        MOVE_TEST(a_service_returns_if_its_replacement_fails),
        MOVE_TEST(a_service_that_returns_from_another_volume_avoids_that_node),
        MOVE_TEST(a_failed_service_restarts_beside_a_volume_that_cannot_leave),
        MOVE_TEST(a_disk_whose_node_goes_down_is_awaited_until_the_deadline),
        MOVE_TEST(a_disk_is_awaited_if_its_node_goes_down_while_the_drain_stops_its_holder),
        MOVE_TEST(a_disk_is_awaited_if_its_node_has_just_sent_the_volume),
        MOVE_TEST(a_job_is_not_progressing_while_one_of_its_volumes_cannot_be_copied),
        MOVE_TEST(all_users_of_a_volume_return_if_their_replacements_have_failed),
        MOVE_TEST(a_service_that_is_scaled_during_its_move_still_returns),
        MOVE_TEST(the_drained_node_explains_a_return_that_fails),
        MOVE_TEST(a_service_falls_back_to_its_old_disk_if_the_target_is_lost),
        MOVE_TEST(a_service_that_has_worked_on_its_target_does_not_fall_back),
        MOVE_TEST(a_service_does_not_return_to_a_disk_that_a_promotion_has_displaced),
        MOVE_TEST(a_service_that_returns_gets_its_sticky_disk_back),
        MOVE_TEST(a_service_that_returns_does_not_wait_long_for_the_newer_disk),
        MOVE_TEST(a_service_that_returns_prefers_its_old_disk_to_an_empty_one),
        MOVE_TEST(a_service_that_returns_again_gets_the_disk_that_it_had_at_home),
        MOVE_TEST(a_disk_whose_node_is_down_is_still_awaited_after_a_cancel),
        MOVE_TEST(a_service_returns_to_the_old_copy_if_its_target_is_lost),
        MOVE_TEST(a_service_returns_to_the_old_copy_if_the_nodes_cannot_reach_each_other),
        MOVE_TEST(an_old_copy_is_not_used_once_a_task_may_have_written_to_the_volume),
        MOVE_TEST(a_drain_waits_a_minute_for_the_deletion_of_an_old_copy),
        MOVE_TEST(a_new_drain_does_not_pause_for_the_return_of_an_earlier_one),
        MOVE_TEST(a_kept_service_starts_again_beside_its_system_jobs),
        MOVE_TEST(a_service_returns_if_its_replacement_is_preempted),
        MOVE_TEST(a_service_that_fails_right_after_its_return_starts_again),
        MOVE_TEST(the_collector_keeps_the_allocation_of_a_move),
        MOVE_TEST(a_drain_waits_for_the_replacement_of_a_task_that_ends_at_once),
        MOVE_TEST(a_service_returns_if_its_target_disconnects_and_it_may_be_replaced),
        MOVE_TEST(a_drain_waits_for_a_disk_whose_target_has_just_reconnected),
        MOVE_TEST(a_service_returns_although_it_had_no_verdict_on_its_last_node),
        MOVE_TEST(both_nodes_of_a_return_keep_their_system_jobs),
        MOVE_TEST(a_crashed_service_starts_at_home_if_its_replacement_is_preempted),
        MOVE_TEST(a_service_returns_to_its_disk_after_a_long_outage_of_the_draining_node),
        MOVE_TEST(system_jobs_stay_on_a_draining_node_while_a_volume_arrives),
        MOVE_TEST(a_failed_return_keeps_the_old_copies_of_all_its_volumes),
        MOVE_TEST(a_service_that_has_returned_is_not_stopped_for_an_unproven_duplicate),
        MOVE_TEST(a_move_that_fails_without_a_return_keeps_its_old_copies),
        MOVE_TEST(a_kept_copy_outlasts_a_later_move_of_its_volume),
        MOVE_TEST(a_drain_takes_a_volume_to_the_copy_that_a_failed_return_has_kept),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
