// SPDX-License-Identifier: Apache-2.0
/* Tests moves and their reservations with the real scheduler. A node has 1024 MiB. */
#include "model/constraint.h"
#include "sched/place/room.h"
#include "server/methods/drain_plan.h"
#include "state/instances.h"
#include "tests/unit/server/move_cluster.h"

#define PER_ALLOC MOUNT_AS(VOLUME_SINGLE_WRITER, "db", "per_alloc = true")
#define IDLE_TASK "task \"idle\" {\ndriver = \"exec\"\nconfig { command = \"x\" }\n}\n"
#define DISTINCT "constraint { distinct_hosts = true }\n"

/* The job "holder" then has that much of the new node 2. */
static void add_occupied_node(int memory)
{
    add_mover_node(2);
    start("holder", ON_NODE(2), "", memory);
}

static void end_job(const char *id)
{
    stop_job(id, false);
    run_for(60);
}

/* --- nothing stops without room --- */

static void a_database_stays_until_a_node_has_every_resource(void **state)
{
    static const struct {
        const char *in_group;
        int memory, max_allocs;
    } rows[] = {
        {"", 600},
        {PORT, 10},
        {"network {\nport \"a\" {}\nport \"b\" {}\n}\n", 10},
        {"ephemeral_disk { size = 6000 }\n", 10},
        {"", 10, .max_allocs = 1},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct node *n = mover_node(2);
        n->max_allocs = rows[i].max_allocs;
        n->resources->min_dynamic_port = 20000;
        n->resources->max_dynamic_port = 20002;
        start_db(rows[i].in_group, rows[i].memory);
        add_node(n);
        start("holder", ON_NODE(2), rows[i].in_group, rows[i].memory);
        DRAIN(1, 0);
        assert_kept("db", "1", MOVE_WAIT_ROOM);
        assert_true(is_draining(1));
        end_job("holder");
        assert_string_equal(nodes_of("db"), "2");
        assert_true(node_of_volume("db") == 2 && !is_draining(1) && !count_reservations());
        move_cluster_reset(state);
    }
}

static void two_services_are_not_stopped_for_the_same_room(void **state)
{
    start_db("", 400);
    start("web", "", "", 400);
    add_occupied_node(400);
    DRAIN(1, 0);
    assert_string_equal(nodes_of("db"), "2");
    assert_kept("web", "1", MOVE_WAIT_ROOM);
}

static void a_replica_that_has_no_distinct_node_stays_unless_downtime_is_allowed(void **state)
{
    add_mover_node(2);
    add_volume("db[0]", 1);
    add_volume("db[1]", 2);
    start("db", "", "count = 2\n" DISTINCT MOUNT_AS(VOLUME_SINGLE_WRITER, "db", "per_alloc = true"),
          10);
    DRAIN(1, 0);
    assert_kept("db", "12", MOVE_WAIT_ROOM);
    DRAIN(1, .allows_downtime = 1);
    assert_string_equal(nodes_of("db"), "2");
    assert_true(node_of_volume("db[0]") == 1 && !is_draining(1));
    set_drain(1, NULL);
    assert_string_equal(nodes_of("db"), "12");
}

static void a_group_that_may_never_migrate_is_reported_as_blocked(void **state)
{
    start("web", "", "migrate { max_parallel = 0 }", 10);
    add_mover_node(2);
    DRAIN(1, 0);
    assert_kept("web", "1", MOVE_WAIT_TOGETHER);
}

static void downtime_is_allowed_for_instances_that_have_no_verdict_yet(void **state)
{
    struct state_iter it;
    struct objs allocs = {0};
    submit("web", ON_NODE(1), "count = 2", 10);
    add_mover_node(2);
    state_allocs_by_job(&it, fx_snap(cluster.f), "default", "web");
    assert_int_equal(state_collect(&it, cluster.f->a, &allocs), 0);
    const struct uuid ids[] = {((struct allocation *)allocs.items[0])->id,
                               ((struct allocation *)allocs.items[1])->id};
    for (size_t i = 0; i < ARRAY_LEN(ids); i++) {
        struct allocation *report = report_of("web", ALLOC_RUNNING, "Started", 0);
        report->id = ids[i];
        report->deployment_status = NULL;
        send_report(report);
    }
    DRAIN(1, .allows_downtime = 1);
    assert_string_equal(nodes_of("web"), "1");
}

static void a_forced_drain_moves_only_the_volume_whose_service_fits(void **state)
{
    start_db("", 400);
    add_volume("other", 1);
    start("other", "", MOUNT("other"), 400);
    add_occupied_node(400);
    DRAIN(1, .deadline = -NSEC_SEC);
    assert_int_equal(node_of_volume("db") + node_of_volume("other"), 3);
    set_drain(1, NULL);
    assert_true(*nodes_of("db") && *nodes_of("other"));
}

static void the_allocation_of_a_purged_job_needs_no_room(void **state)
{
    start_db("", 600);
    DRAIN(1, .deadline = -NSEC_SEC);
    stop_job("db", true);
    set_drain(1, NULL);
    start("db", "", DB, 600);
    add_mover_node(2);
    DRAIN(1, 0);
    assert_string_equal(nodes_of("db"), "2");
}

/* --- work that is tied together by volumes --- */

static void start_on_shared_volume(const char *in_other_job, const char *in_other_group, int memory)
{
    add_volume("both", 1);
    start("app", "", MOUNT("both"), memory);
    start("other", in_other_job, arena_printf(cluster.f->a, MOUNT("both") "%s", in_other_group),
          memory);
}

static void services_that_share_a_volume_stay_until_all_fit(void **state)
{
    start_on_shared_volume("", "", 400);
    add_occupied_node(400);
    DRAIN(1, 0);
    assert_kept("app", "1", MOVE_WAIT_ROOM);
    assert_kept("other", "1", MOVE_WAIT_ROOM);
    end_job("holder");
    assert_true(streq(nodes_of("app"), "2") && streq(nodes_of("other"), "2"));
}

static void an_instance_that_waits_for_the_volume_counts_against_the_limit(void **state)
{
    add_volume("db", 1);
    start("db", "", MOUNT("db"), 10);
    add_occupied_node(1020);
    DRAIN(1, 0);
    start("db", "", MOUNT("db") "count = 2", 10);
    add_mover_node(3);
    run_for(60);
    assert_kept("db", "1", MOVE_WAIT_TOGETHER);
    start("db", "", MOUNT("db") "count = 2\nmigrate { max_parallel = 2 }", 10);
    run_for(60);
    assert_string_equal(nodes_of("db"), "33");
}

static void an_instance_that_is_in_another_move_does_not_wait_for_this_volume(void **state)
{
    add_volume("db", 1);
    add_mover_node(2);
    add_volume("db", 2);
    start("db", "", DB "count = 2", 10);
    add_mover_node(3);
    add_mover_node(4);
    faults.transfers_hang = true;
    DRAIN(1, 0);
    DRAIN(2, 0);
    assert_int_equal(state_get_move(fx_snap(cluster.f), (struct uuid[]){fx_id('v', 2)})->wait,
                     MOVE_WAIT_LIMIT);
}

static void a_canary_does_not_count_against_the_limit_of_its_volume(void **state)
{
    add_volume("both", 1);
    start("app", "", MOUNT("both") "update { canary = 1 }", 10);
    start("app", "", MOUNT("both") "update { canary = 1 }\nmeta { new = 1 }", 20);
    assert_string_equal(nodes_of("app"), "11");
    add_mover_node(2);
    DRAIN(1, 0);
    run_for(60);
    assert_string_equal(nodes_of("app"), "22");
    assert_int_equal(count_reservations(), 0);
}

static void a_system_job_on_the_volume_needs_room_and_follows(void **state)
{
    start_on_shared_volume(SYSTEM, "", 400);
    start("slow", BATCH, "", 10);
    add_occupied_node(400);
    DRAIN(1, 0);
    assert_kept("app", "1", MOVE_WAIT_ROOM);
    end_job("holder");
    assert_true(streq(nodes_of("app"), "2") && streq(nodes_of("other"), "2"));
}

static void a_system_job_that_is_scaled_to_zero_during_a_copy_keeps_no_room(void **state)
{
    add_volume("db", 1);
    start("db", "", MOUNT("db"), 100);
    start("shipper", SYSTEM, MOUNT("db"), 600);
    add_mover_node(2);
    faults.transfers_hang = true;
    DRAIN(1, 0);
    assert_int_equal(count_reservations(), 2);
    start("shipper", SYSTEM, "count = 0\n" MOUNT("db"), 600);
    assert_int_equal(count_reservations(), 1);
}

static void a_service_runs_while_batch_work_holds_its_volume(void **state)
{
    start_on_shared_volume(BATCH, "", 10);
    add_mover_node(2);
    DRAIN(1, 0);
    assert_kept("app", "1", MOVE_WAIT_USERS);
    end_job("other");
    assert_string_equal(nodes_of("app"), "2");
}

static void a_shared_volume_stays_for_the_service_that_is_pinned(void **state)
{
    start_on_shared_volume(ON_NODE(1), "", 10);
    add_mover_node(2);
    DRAIN(1, 0);
    assert_kept("app", "1", MOVE_WAIT_ROOM);
    assert_matches(move_of("app")->reason, "*job \"other\"*");
}

static void a_service_stays_for_one_that_it_shares_no_volume_with_directly(void **state)
{
    add_volume("left", 1);
    add_volume("right", 1);
    start("near", "", MOUNT("left"), 10);
    start("middle", "", MOUNT("left") MOUNT("right"), 10);
    start("far", "", MOUNT("right") "migrate { max_parallel = 0 }", 10);
    add_mover_node(2);
    DRAIN(1, 0);
    assert_kept("near", "1", MOVE_WAIT_TOGETHER);
}

static void a_volume_stays_beside_one_that_cannot_leave(void **state)
{
    static struct constraint here = {"${node.unique.name}", "node-1", "="};
    for (int is_registered = 0; is_registered < 2; is_registered++) {
        add_volume("loose", 1);
        struct volume *tied = add_volume("tied", 1);
        if (is_registered)
            tied->plugin_id = NULL;
        else
            objs_add(cluster.f->a, &tied->constraints, &here);
        store_volume(tied);
        start("app", "", MOUNT("loose") MOUNT("tied"), 10);
        add_mover_node(2);
        DRAIN(1, 0);
        assert_kept("app", "1", MOVE_WAIT_ROOM);
        DRAIN(1, .deadline = -NSEC_SEC);
        assert_true(node_of_volume("loose") == 1 && !is_draining(1));
        move_cluster_reset(state);
    }
}

static void a_volume_with_a_conflict_stays(void **state)
{
    start_db("", 10);
    add_mover_node(2);
    set_volume_conflict("db", false);
    DRAIN(1, 0);
    assert_kept("db", "1", MOVE_WAIT_VOLUME);
    assert_string_equal(move_of("db")->reason, "node-3 has a newer copy");
}

static void a_move_says_why_its_volume_is_not_ready(void **state)
{
    start_db("", 10);
    add_mover_node(2);
    struct volume *v =
        model_copy(&volume_schema, cluster.f->a,
                   state_get_volume(fx_snap(cluster.f), (struct uuid[]){fx_id('v', 1)}));
    v->unfinished = VOLUME_CREATE;
    v->failure = "the disk is full";
    store_volume(v);
    DRAIN(1, 0);
    assert_kept("db", "1", MOVE_WAIT_VOLUME);
    assert_string_equal(move_of("db")->reason, "it is not ready: the disk is full");
}

/* Returns the dry run's target for the job's allocation on node 1, or "none". */
static const char *planned_target_of(const char *job)
{
    const struct snap *snap = fx_snap(cluster.f);
    const struct drain_plan_input in = {snap, state_get_node(snap, (struct uuid[]){fx_id('n', 1)}),
                                        .now = cluster.v.now};
    struct drain_plan_reply plan = {0};
    assert_int_equal(drain_plan(cluster.f->a, &in, &plan), 0);
    OBJS_FOR (const struct drain_plan_entry, e, plan.allocs)
        if (has_prefix(e->name, job))
            return e->node_name ?: "none";
    abort();
}

/* The volume of "first" can move only once "pair" has left for other volumes of the same names. */
static void the_dry_run_gives_scarce_room_to_the_same_volume_as_the_drain(void **state)
{
    add_volume("a", 1);
    add_volume("b", 1);
    add_volume("c", 1);
    start("first", NOT_ON_NODE(3), MOUNT("b"), 400);
    start("second", NOT_ON_NODE(3), MOUNT("c"), 400);
    start("pair", NOT_ON_NODE(2), MOUNT("a") MOUNT("b"), 10);
    start("pinned", ON_NODE(1), MOUNT("a"), 10);
    start("backup", BATCH, MOUNT("c"), 10);
    add_occupied_node(400);
    add_mover_node(3);
    add_volume("a", 3);
    add_volume("b", 3);
    assert_string_equal(planned_target_of("first"), "node-2");
    assert_string_equal(planned_target_of("second"), "none");
    DRAIN(1, 0);
    assert_string_equal(nodes_of("first"), "2");
    assert_string_equal(nodes_of("second"), "1");
}

static void a_volume_is_not_judged_by_an_earlier_run_of_its_job(void **state)
{
    add_volume("kept", 1);
    struct volume *dropped = add_volume("dropped", 1);
    dropped->plugin_id = NULL;
    store_volume(dropped);
    start("app", "", MOUNT("kept") MOUNT("dropped"), 10);
    DRAIN(1, .deadline = -NSEC_SEC);
    stop_job("app", false);
    set_drain(1, NULL);
    start("app", "", MOUNT("kept"), 10);
    add_mover_node(2);
    DRAIN(1, 0);
    assert_string_equal(nodes_of("app"), "2");
}

/* --- reservations --- */

static void a_reservation_keeps_others_out_for_hours_and_under_a_new_leader(void **state)
{
    begin_transfer(PORT);
    start("memory", "", "", 600);
    start("port", "", PORT, 10);
    change_leader();
    run_for(2 * 3600);
    assert_true(!*nodes_of("memory") && !*nodes_of("port"));
    end_transfer();
    assert_string_equal(nodes_of("db"), "2");
    assert_int_equal(count_reservations(), 0);
}

static void a_system_job_that_excludes_the_target_causes_no_renewals(void **state)
{
    start_on_shared_volume(SYSTEM, "", 10);
    add_mover_node(2);
    faults.transfers_hang = true;
    DRAIN(1, 0);
    assert_int_equal(move_of("app")->step, MOVE_COPYING);
    submit("other", SYSTEM ON_NODE(1), MOUNT("both"), 10);
    const uint64_t settled = snap_index(fx_snap(cluster.f));
    run_for(30);
    assert_int_equal(snap_index(fx_snap(cluster.f)), settled);
}

static void an_instance_that_is_scaled_away_during_a_copy_keeps_no_room(void **state)
{
    add_volume("db[0]", 1);
    add_mover_node(3);
    add_volume("db[1]", 3);
    start("db", "", "count = 2\n" PER_ALLOC, 600);
    add_mover_node(2);
    faults.transfers_hang = true;
    DRAIN(3, 0);
    assert_int_equal(count_reservations(), 1);
    submit("db", "", "count = 1\n" PER_ALLOC "}\ngroup \"huge\" {\n" ON_NODE(9) IDLE_TASK, 600);
    run_for(30);
    assert_int_equal(count_reservations(), 0);
}

static void scaling_down_during_a_copy_keeps_the_lowest_index(void **state)
{
    add_volume("db[0]", 1);
    add_mover_node(3);
    add_volume("db[1]", 3);
    start("db", "", "count = 2\n" PER_ALLOC, 600);
    add_mover_node(2);
    faults.transfers_hang = true;
    DRAIN(1, 0);
    submit("db", "", "count = 1\n" PER_ALLOC, 600);
    end_transfer();
    assert_string_equal(nodes_of("db"), "2");
}

static void two_drains_do_not_take_the_same_port(void **state)
{
    start_db(PORT, 10);
    add_mover_node(3);
    start("web", "", PORT, 10);
    add_mover_node(2);
    faults.lingering = "db";
    DRAIN(1, 0);
    DRAIN(3, 0);
    end_transfer();
    assert_string_equal(nodes_of("db"), "2");
    assert_kept("web", "3", MOVE_WAIT_ROOM);
}

static void a_reservation_expires_if_the_scheduler_does_not_use_it(void **state)
{
    struct command *c = fx_command(cluster.f, CMD_SCHEDULER_CONFIG);
    start("web", "", "", 600);
    add_mover_node(2);
    c->scheduler_config.config = &(struct scheduler_config){.pause_eval_broker = true};
    c->scheduler_config.replaced_index = UINT64_MAX;
    apply(c);
    DRAIN(1, 0);
    assert_int_equal(count_reservations(), 1);
    run_for(RESERVATION_TIME / NSEC_SEC - 45);
    assert_int_equal(count_reservations(), 0);
    assert_kept("web", "1", MOVE_WAIT_TURN);
    assert_matches(move_of("web")->reason, "it pauses *: its reservation has expired");
}

static void a_moving_service_keeps_its_share_of_a_quota(void **state)
{
    set_memory_quota(700);
    begin_transfer("");
    start("rival", "", "", 200);
    assert_string_equal(nodes_of("rival"), "");
    set_memory_quota(100);
    end_transfer();
    assert_string_equal(nodes_of("db"), "2");
}

/* --- moves that turn back --- */

static void a_canceled_move_returns_before_waiting_work_takes_its_room(void **state)
{
    start_db("", 600);
    add_mover_node(2);
    faults.lingering = "db";
    DRAIN(1, 0);
    start("rival", "priority = 90\n" ON_NODE(1), "", 600);
    set_drain(1, NULL);
    end_transfer();
    assert_string_equal(nodes_of("db"), "1");
    assert_string_equal(nodes_of("rival"), "");
    assert_int_equal(move_of("db")->step, MOVE_ABANDONED);
}

static void a_service_runs_beside_its_data_when_the_transfer_has_failed(void **state)
{
    begin_transfer("");
    faults.transfers_fail = true;
    run_for(6 * 60);
    assert_kept("db", "1", MOVE_WAIT_TRANSFER);
    assert_matches(move_of("db")->reason, "*node-2: no route");
    faults = (struct move_faults){0};
    DRAIN(1, .deadline = NSEC_HOUR);
    run_for(60);
    assert_string_equal(nodes_of("db"), "2");
}

static void a_service_returns_although_one_that_never_ran_has_no_room_there(void **state)
{
    add_volume("own", 1);
    start_on_shared_volume("", MOUNT("own"), 600);
    struct node *large = mover_node(2);
    large->resources->memory->mb = 2000;
    add_node(large);
    faults.transfers_fail = true;
    DRAIN(1, 0);
    assert_int_equal(count_reservations(), 2);
    run_for(6 * 60);
    assert_kept("app", "1", MOVE_WAIT_TRANSFER);
}

static void system_jobs_stay_while_a_service_may_return(void **state)
{
    start("agent", SYSTEM ON_NODE(1), "", 10);
    begin_transfer("");
    run_for(30);
    assert_string_equal(nodes_of("agent"), "1");
    end_transfer();
    assert_string_equal(nodes_of("agent"), "");
    assert_false(is_draining(1));
}

static void no_transfer_begins_for_a_volume_that_is_in_use(void **state)
{
    start_db("", 10);
    add_mover_node(2);
    struct command *c = fx_command(cluster.f, CMD_VOLUME);
    struct volume *v = c->volume.object =
        model_copy(&volume_schema, cluster.f->a,
                   state_get_volume(fx_snap(cluster.f), (struct uuid[]){fx_id('v', 1)}));
    c->volume.op = VOLUME_OP_SET;
    v->from_node = v->node_id;
    v->node_id = fx_id('n', 2);
    v->unfinished = VOLUME_MOVE;
    assert_int_equal(leader_try_apply(&cluster, c), 409);
}

static void a_move_turns_back_when_its_target_is_drained(void **state)
{
    begin_transfer("");
    DRAIN(2, 0);
    assert_kept("db", "1", MOVE_WAIT_ROOM);
    assert_false(is_draining(2));
}

static void a_move_turns_back_when_its_job_has_outgrown_the_target(void **state)
{
    start_db("", 300);
    add_occupied_node(600);
    faults.transfers_hang = true;
    DRAIN(1, 0);
    submit("db", "", DB ON_NODE(1), 800);
    end_transfer();
    assert_int_equal(strlen(nodes_of("db")), 1);
    assert_int_equal((unsigned)(*nodes_of("db") - '0'), node_of_volume("db"));
}

static void a_version_that_is_submitted_during_a_copy_waits_for_its_canary(void **state)
{
    begin_transfer("");
    submit("db", "", DB "update { canary = 1 }", 500);
    end_transfer();
    assert_string_equal(nodes_of("db"), "2");
    assert_int_equal(newest_alloc("db")->job_version, 0);
}

static void a_volume_that_an_update_adds_during_a_copy_follows_the_others(void **state)
{
    add_volume("logs", 1);
    begin_transfer("");
    struct node *roomy = mover_node(3);
    roomy->resources->disk->mb *= 2;
    add_node(roomy);
    submit("db", "", DB MOUNT("logs"), 100);
    run_for(10);
    end_transfer();
    run_for(120);
    assert_int_equal(node_of_volume("logs"), node_of_volume("db"));
    assert_int_equal(newest_alloc("db")->job_version, 1);
}

static void two_drains_do_not_send_volumes_of_one_name_to_one_node(void **state)
{
    add_mover_node(3);
    add_volume("db", 1);
    add_volume("db", 3);
    start("db", "", "count = 2\nmigrate { max_parallel = 2 }\n" DB, 10);
    add_mover_node(2);
    faults.lingering = "db";
    DRAIN(1, 0);
    DRAIN(3, 0);
    end_transfer();
    assert_string_equal(nodes_of("db"), "23");
}

static void a_volume_is_not_created_under_a_name_that_is_on_its_way(void **state)
{
    start_db("", 10);
    add_mover_node(2);
    faults.lingering = "db";
    DRAIN(1, 0);
    struct command *c = fx_command(cluster.f, CMD_VOLUME);
    c->volume.op = VOLUME_OP_NEW;
    c->volume.object = &(struct volume){
        .id = fx_id('v', 9), .ns = "default", .name = "db", .node_id = fx_id('n', 2)};
    assert_int_equal(leader_try_apply(&cluster, c), 409);
}

static void a_move_turns_back_for_a_job_that_is_purged_and_run_again(void **state)
{
    start_db("", 300);
    add_occupied_node(600);
    faults.transfers_hang = true;
    DRAIN(1, 0);
    stop_job("db", true);
    start("db", "", DB, 800);
    end_transfer();
    assert_int_equal(node_of_volume("db"), 1);
}

static void a_service_is_not_bound_to_a_node_that_has_lost_its_volume(void **state)
{
    begin_transfer("");
    pause_scheduler(true);
    end_transfer();
    assert_int_equal(count_reservations(), 1);
    struct command *c = fx_command(cluster.f, CMD_VOLUME);
    c->volume.op = VOLUME_OP_FORGET;
    c->volume.object = &(struct volume){.id = fx_id('v', 1)};
    apply(c);
    assert_int_equal(count_reservations(), 0);
}

static void the_source_of_a_transfer_is_not_collected(void **state)
{
    begin_transfer("");
    set_node_down(1);
    run_for(5);
    collect_garbage();
    assert_non_null(state_get_node(fx_snap(cluster.f), (struct uuid[]){fx_id('n', 1)}));
}

static void a_volume_keeps_its_claim_when_its_target_is_purged(void **state)
{
    add_volume("db", 1);
    start("db", "", MOUNT_AS(VOLUME_SINGLE_WRITER, "db", "sticky = true"), 10);
    add_mover_node(2);
    faults.transfers_hang = true;
    DRAIN(1, 0);
    struct command *c = fx_command(cluster.f, CMD_NODE_PURGE);
    c->node_purge.id = fx_id('n', 2);
    apply(c);
    assert_int_equal(snap_count(fx_snap(cluster.f), TABLE_VOLUME_CLAIMS), 1);
}

static void the_move_of_a_healthy_canary_ends(void **state)
{
    start("web", "", "update { canary = 1 }", 10);
    start("web", "", "update { canary = 1 }", 20);
    add_mover_node(2);
    DRAIN(1, 0);
    run_for(30);
    struct state_iter it;
    state_allocs_by_job(&it, fx_snap(cluster.f), "default", "web");
    struct objs reports = {0};
    for (const struct allocation *x; (x = state_next(&it));) {
        struct allocation *r = report_of("web", ALLOC_RUNNING, "Started", 1);
        r->id = x->id;
        if (!alloc_terminal(x))
            objs_add(cluster.f->a, &reports, r);
    }
    OBJS_FOR (struct allocation, r, reports)
        send_report(r);
    run_for(30);
    state_iter_all(&it, fx_snap(cluster.f), TABLE_MOVES);
    for (const struct move *m; (m = state_next(&it));)
        assert_int_equal(m->step, MOVE_DONE);
}

/* Node 3 has the most disk space, but the job may not run there. */
static void a_job_that_is_run_again_with_another_volume_keeps_both_together(void **state)
{
    static const char *const not_on_3 =
        "constraint {\nattribute = \"${node.unique.name}\"\noperator = \"!=\"\nvalue = "
        "\"node-3\"\n}\n";
    add_volume("logs", 1);
    begin_transfer(not_on_3);
    struct node *roomy = mover_node(3);
    roomy->resources->disk->mb *= 2;
    add_node(roomy);
    stop_job("db", false);
    run_for(1);
    start("db", not_on_3, DB MOUNT("logs"), 600);
    run_for(30);
    end_transfer();
    run_for(120);
    assert_string_equal(nodes_of("db"), "2");
}

static void a_canceled_drain_does_not_part_a_volume_from_one_that_an_update_has_added(void **state)
{
    add_volume("logs", 1);
    begin_transfer("");
    faults.fast_volume = "logs";
    start("db", "", DB MOUNT("logs"), 100);
    run_for(30);
    set_drain(1, NULL);
    run_for(60);
    assert_int_equal(node_of_volume("logs"), node_of_volume("db"));
}

static void a_move_turns_back_if_a_volume_gets_a_conflict_before_its_copy(void **state)
{
    start_db("", 600);
    add_mover_node(2);
    faults.lingering = "db";
    DRAIN(1, 0);
    set_volume_conflict("db", false);
    end_transfer();
    run_for(15 * 60);
    assert_int_equal(count_reservations(), 0);
    assert_int_equal(move_of("db")->wait, MOVE_WAIT_VOLUME);
}

static void a_move_gives_up_a_target_that_no_longer_suits_it(void **state)
{
    start("web", "constraint {\nattribute = \"${meta.old}\"\noperator = \"is_not_set\"\n}", "", 10);
    struct node *n = mover_node(2);
    add_node(n);
    pause_scheduler(true);
    DRAIN(1, 0);
    assert_int_equal(move_of("web")->step, MOVE_RESERVED);
    smap_set(cluster.f->a, &n->meta, "old", "yes");
    n->computed_class = NULL;
    add_node(n);
    assert_kept("web", "1", MOVE_WAIT_ROOM);
}

static void a_handover_whose_target_is_lost_counts_as_serving(void **state)
{
    start("web", "", "migrate { start_first = true }", 10);
    add_mover_node(2);
    drain_node(1);
    set_node_down(2);
    pass_seconds(5);
    assert_string_equal(nodes_of("web"), "1");
    assert_matches(why_job("web"), "degraded: *cannot be moved*");
}

static void a_service_leaves_with_its_volume_after_its_handover_was_lost(void **state)
{
    start_db("migrate { start_first = true }\n", 10);
    add_mover_node(2);
    add_volume("db", 2);
    faults.pending_on_node_2 = "db";
    DRAIN(1, 0);
    assert_string_equal(nodes_of("db"), "12");
    set_node_down(2);
    run_for(60);
    add_mover_node(3);
    run_for(2 * 60);
    assert_string_equal(nodes_of("db"), "3");
    assert_false(is_draining(1));
}

static void a_failed_handover_is_tried_on_another_node(void **state)
{
    start("web", "",
          "migrate { start_first = true }\n"
          "reschedule {\ndelay = \"5s\"\ndelay_function = \"constant\"\n}",
          10);
    add_mover_node(2);
    add_mover_node(3);
    drain_node(1);
    assert_string_equal(nodes_of("web"), "12");
    send_report(report_of("web", ALLOC_FAILED, LAST_CRASH, 0));
    run_for(60);
    assert_string_equal(nodes_of("web"), "3");
}

/* The replacement is marked before it runs, as if the first drain had been canceled for a moment.
 * No other node can take it. */
static void a_handover_ends_although_its_replacement_cannot_move_on(void **state)
{
    start("web", NOT_ON_NODE(3), "migrate { start_first = true }\n", 10);
    add_mover_node(2);
    start("slow", NOT_ON_NODE(1), "count = 2", 10);
    add_mover_node(3);
    faults.pending_on_node_2 = "web";
    faults.pending_on_node_3 = "slow";
    DRAIN(1, 0);
    DRAIN(2, 0);
    struct command *mark = fx_drain_deadline(cluster.f, newest_alloc("web")->id);
    mark->alloc_transition.transition->migrate_mode = MIGRATE_WITH_ROOM;
    apply(mark);
    faults.pending_on_node_2 = NULL;
    run_for(3 * 60);
    assert_string_equal(nodes_of("web"), "2");
    assert_false(is_draining(1));
}

/* The second group keeps the update from finishing, and the version before it has no volume. */
static void an_instance_that_follows_its_volume_does_not_fall_back_to_another_version(void **state)
{
    add_volume("db", 1);
    start("db", "", "", 10);
    start("db", "", DB "}\ngroup \"huge\" {\n" ON_NODE(9) IDLE_TASK, 10);
    assert_int_equal(newest_alloc("db")->job_version, 1);
    add_mover_node(2);
    faults.transfers_hang = true;
    DRAIN(1, 0);
    assert_string_equal(nodes_of("db"), "");
    end_transfer();
    assert_int_equal(newest_alloc("db")->job_version, 1);
    assert_string_equal(nodes_of("db"), "2");
}

/* The dry run has promised the rest of the target's room to others. */
static void an_instance_gets_the_version_that_was_reserved_after_a_failed_update(void **state)
{
    start("web", "", "", 10);
    start("web", "", "task \"large\" { driver = \"raw_exec\" }\n}\ngroup \"huge\" {\n" ON_NODE(9),
          10);
    fail_deployment(false);
    assert_int_equal(newest_alloc("web")->job_version, 1);
    add_mover_node(2);
    start("filler", "", ON_NODE(2) NO_RESCHEDULING, 1000);
    pause_scheduler(true);
    DRAIN(1, 0);
    assert_int_equal(move_of("web")->step, MOVE_RESERVED);
    report_unhealthy("filler", ALLOC_FAILED, LAST_CRASH);
    pause_scheduler(false);
    run_for(60);
    assert_string_equal(nodes_of("web"), "2");
    assert_int_equal(newest_alloc("web")->job_version, 0);
}

/* The instance of the same name is stuck on the node. Each return would restart the deadline of the
 * deployment, which would then never fail. */
static void a_canary_that_fails_on_its_target_does_not_return(void **state)
{
    start("web", "", ON_NODE(1) "update { canary = 1 }\n", 10);
    start("web", "", "update { canary = 1 }\n", 20);
    add_mover_node(2);
    faults.pending_on_node_2 = "web";
    DRAIN(1, 0);
    assert_string_equal(nodes_of("web"), "12");
    report_unhealthy("web", ALLOC_FAILED, LAST_CRASH);
    run_for(40);
    assert_string_equal(nodes_of("web"), "12");
}

static void a_service_that_is_scaled_to_zero_after_a_failed_move_gets_no_canary(void **state)
{
    begin_transfer("update { canary = 1 }\n");
    set_node_down(2);
    DRAIN(1, .deadline = -NSEC_SEC);
    submit("db", "", DB "update { canary = 1 }\ncount = 0\n", 20);
    set_eligibility(1, NODE_ELIGIBLE);
    run_for(3 * 60);
    assert_int_equal(newest_alloc("db")->job_version, 0);
}

static void a_handover_that_is_not_tried_again_says_why(void **state)
{
    start("web", "", "migrate { start_first = true }\n" NO_RESCHEDULING, 10);
    add_mover_node(2);
    drain_node(1);
    send_report(report_of("web", ALLOC_FAILED, LAST_CRASH, 0));
    run_for(60);
    assert_string_equal(nodes_of("web"), "1");
    assert_matches(move_of("web")->reason, "its replacement is not healthy*");
}

static void a_move_whose_replacement_has_failed_is_not_done(void **state)
{
    start("web", "", NO_RESCHEDULING, 10);
    add_mover_node(2);
    faults.pending_on_node_2 = "web";
    DRAIN(1, .allows_downtime = 1);
    send_report(report_of("web", ALLOC_FAILED, LAST_CRASH, 0));
    run_for(10);
    assert_int_equal(move_of("web")->step, MOVE_ABANDONED);
}

/* Only the newer version forbids a second instance, so the first member fits until then. */
static void instances_move_together_only_if_each_fits_beside_the_others(void **state)
{
    submit("db", "", "count = 0", 10);
    submit("db", "", "count = 0\nconstraint { distinct_hosts = true }", 10);
    const struct snap *snap = fx_snap(cluster.f);
    struct job *j = (struct job *)state_get_job(snap, "default", "db");
    struct job *old = (struct job *)state_get_job_version(snap, "default", "db", 0);
    struct room_member members[] = {{j, {"db.g[0]", j->task_groups.items[0]}},
                                    {j, {"db.g[1]", old->task_groups.items[0], .job = old}}};
    void *nodes[] = {(void *)state_get_node(snap, (struct uuid[]){fx_id('n', 1)})};
    struct ledger *l = ledger_new();
    struct placer *p = placer_new(l);
    struct budget budget = constraint_budget(1);
    struct room_query q = {members, ARRAY_LEN(members), .nodes = {nodes, 1}};
    struct room_answer answer;
    assert_int_equal(ledger_load(l, snap), 0);
    assert_int_equal(room_find(p, cluster.f->a, &q, &budget, NULL, &answer), 0);
    assert_null(answer.node);
    assert_int_equal(ledger_claims(l), 0);
    members[0].request = (struct place_request){"db.g[0]", old->task_groups.items[0], .job = old};
    assert_int_equal(room_find(p, cluster.f->a, &q, &budget, NULL, &answer), 0);
    assert_non_null(answer.node);
    assert_int_equal(ledger_claims(l), 2);
    placer_free(p);
    ledger_free(l);
}

/* The first answer may never be used, and "web" then keeps its room on the node of the disk. */
static void a_query_does_not_count_on_the_stop_that_another_one_assumes(void **state)
{
    start("web", "", "", 600);
    add_mover_node(2);
    submit("db", "", "count = 0\n" MIGRATING_DISK, 600);
    const struct snap *snap = fx_snap(cluster.f);
    struct job *web = (struct job *)state_get_job(snap, "default", "web");
    struct job *db = (struct job *)state_get_job(snap, "default", "db");
    struct room_member leaving = {web,
                                  {"web.g[0]", web->task_groups.items[0],
                                   .previous = (struct allocation *)newest_alloc("web"),
                                   .stop_reason = STOP_MIGRATING}};
    const struct uuid ids[] = {fx_id('n', 1), fx_id('n', 2)};
    struct room_member returning = {db,
                                    {"db.g[0]", db->task_groups.items[0], .disk_node = &ids[0]}};
    void *nodes[] = {(void *)state_get_node(snap, &ids[0]), (void *)state_get_node(snap, &ids[1])};
    struct ledger *l = ledger_new();
    struct placer *p = placer_new(l);
    struct budget budget = constraint_budget(1);
    struct room_query q = {&leaving, 1, .nodes = {&nodes[1], 1}};
    struct room_answer answer;
    assert_int_equal(ledger_load(l, snap), 0);
    assert_int_equal(room_find(p, cluster.f->a, &q, &budget, NULL, &answer), 0);
    assert_non_null(answer.node);
    q = (struct room_query){&returning, 1, .nodes = {&nodes[0], 1}, .terms.seed = {1}};
    assert_int_equal(room_find(p, cluster.f->a, &q, &budget, NULL, &answer), 0);
    assert_null(answer.node);
    placer_free(p);
    ledger_free(l);
}

/* --- upgrades --- */

static void a_transfer_that_began_without_records_of_moves_is_finished(void **state)
{
    move_cluster_teardown(state);
    move_cluster_open(MOVE_FORMAT - 1);
    begin_transfer("");
    cluster.v.env.command_version = MOVE_FORMAT;
    change_leader();
    start("rival", "", "", 10);
    assert_int_equal(move_of("db")->step, MOVE_COPYING);
    assert_int_equal(count_reservations(), 1);
    end_transfer();
    assert_string_equal(nodes_of("db"), "2");
    assert_false(is_draining(1));
}

/* The update has reached only node 1, which is purged. It does not fit on node 2. */
static void a_collection_does_not_take_the_fallback_of_a_system_job_away(void **state)
{
    struct node *small = mover_node(2);
    small->resources->memory->mb = 100;
    add_node(small);
    add_mover_node(3);
    start("agent", SYSTEM, "", 10);
    set_node_down(2);
    set_eligibility(3, NODE_INELIGIBLE);
    start("agent", SYSTEM, "", 500);
    run_for(60);
    assert_true(state_get_job(fx_snap(cluster.f), "default", "agent")->stable);
    struct command *c = fx_command(cluster.f, CMD_NODE_PURGE);
    c->node_purge.id = fx_id('n', 1);
    apply_with_eval(c, "agent");
    run_for(60);
    collect_garbage();
    pause_scheduler(true);
    set_node_down(3);
    add_node(small);
    pause_scheduler(false);
    run_for(60);
    assert_non_null(strchr(nodes_of("agent"), '2'));
}

/* The index of the new instance selects its disk or its claim, but not its volume. */
static void a_new_instance_with_local_data_counts_against_the_limit(void **state)
{
    static const char *const groups[] = {MOUNT("db") MIGRATING_DISK,
                                         MOUNT_AS(VOLUME_MULTI_WRITER, "db", "sticky = true")};
    for (size_t i = 0; i < ARRAY_LEN(groups); i++, move_cluster_reset(state)) {
        add_volume("db", 1);
        start("db", "", groups[i], 10);
        set_eligibility(1, NODE_INELIGIBLE);
        start("db", "", arena_printf(cluster.f->a, "%scount = 2", groups[i]), 10);
        add_mover_node(2);
        DRAIN(1, 0);
        assert_kept("db", "1", MOVE_WAIT_TOGETHER);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        MOVE_TEST(a_database_stays_until_a_node_has_every_resource),
        MOVE_TEST(two_services_are_not_stopped_for_the_same_room),
        MOVE_TEST(a_replica_that_has_no_distinct_node_stays_unless_downtime_is_allowed),
        MOVE_TEST(a_group_that_may_never_migrate_is_reported_as_blocked),
        MOVE_TEST(downtime_is_allowed_for_instances_that_have_no_verdict_yet),
        MOVE_TEST(a_forced_drain_moves_only_the_volume_whose_service_fits),
        MOVE_TEST(the_allocation_of_a_purged_job_needs_no_room),
        MOVE_TEST(services_that_share_a_volume_stay_until_all_fit),
        MOVE_TEST(an_instance_that_waits_for_the_volume_counts_against_the_limit),
        MOVE_TEST(an_instance_that_is_in_another_move_does_not_wait_for_this_volume),
        MOVE_TEST(a_canary_does_not_count_against_the_limit_of_its_volume),
        MOVE_TEST(a_system_job_on_the_volume_needs_room_and_follows),
        MOVE_TEST(a_system_job_that_is_scaled_to_zero_during_a_copy_keeps_no_room),
        MOVE_TEST(a_service_runs_while_batch_work_holds_its_volume),
        MOVE_TEST(a_shared_volume_stays_for_the_service_that_is_pinned),
        MOVE_TEST(a_service_stays_for_one_that_it_shares_no_volume_with_directly),
        MOVE_TEST(a_volume_stays_beside_one_that_cannot_leave),
        MOVE_TEST(a_volume_with_a_conflict_stays),
        MOVE_TEST(a_move_says_why_its_volume_is_not_ready),
        MOVE_TEST(the_dry_run_gives_scarce_room_to_the_same_volume_as_the_drain),
        MOVE_TEST(a_volume_is_not_judged_by_an_earlier_run_of_its_job),
        MOVE_TEST(a_reservation_keeps_others_out_for_hours_and_under_a_new_leader),
        MOVE_TEST(a_system_job_that_excludes_the_target_causes_no_renewals),
        MOVE_TEST(an_instance_that_is_scaled_away_during_a_copy_keeps_no_room),
        MOVE_TEST(scaling_down_during_a_copy_keeps_the_lowest_index),
        MOVE_TEST(two_drains_do_not_take_the_same_port),
        MOVE_TEST(a_reservation_expires_if_the_scheduler_does_not_use_it),
        MOVE_TEST(a_moving_service_keeps_its_share_of_a_quota),
        MOVE_TEST(a_canceled_move_returns_before_waiting_work_takes_its_room),
        MOVE_TEST(a_service_runs_beside_its_data_when_the_transfer_has_failed),
        MOVE_TEST(a_service_returns_although_one_that_never_ran_has_no_room_there),
        MOVE_TEST(system_jobs_stay_while_a_service_may_return),
        MOVE_TEST(no_transfer_begins_for_a_volume_that_is_in_use),
        MOVE_TEST(a_move_turns_back_when_its_target_is_drained),
        MOVE_TEST(a_move_turns_back_when_its_job_has_outgrown_the_target),
        MOVE_TEST(a_version_that_is_submitted_during_a_copy_waits_for_its_canary),
        MOVE_TEST(a_volume_that_an_update_adds_during_a_copy_follows_the_others),
        MOVE_TEST(two_drains_do_not_send_volumes_of_one_name_to_one_node),
        MOVE_TEST(a_volume_is_not_created_under_a_name_that_is_on_its_way),
        MOVE_TEST(a_move_turns_back_for_a_job_that_is_purged_and_run_again),
        MOVE_TEST(a_service_is_not_bound_to_a_node_that_has_lost_its_volume),
        MOVE_TEST(the_source_of_a_transfer_is_not_collected),
        MOVE_TEST(a_volume_keeps_its_claim_when_its_target_is_purged),
        MOVE_TEST(the_move_of_a_healthy_canary_ends),
        MOVE_TEST(a_job_that_is_run_again_with_another_volume_keeps_both_together),
        MOVE_TEST(a_canceled_drain_does_not_part_a_volume_from_one_that_an_update_has_added),
        MOVE_TEST(a_move_turns_back_if_a_volume_gets_a_conflict_before_its_copy),
        MOVE_TEST(a_move_gives_up_a_target_that_no_longer_suits_it),
        MOVE_TEST(a_handover_whose_target_is_lost_counts_as_serving),
        MOVE_TEST(a_service_leaves_with_its_volume_after_its_handover_was_lost),
        MOVE_TEST(a_failed_handover_is_tried_on_another_node),
        MOVE_TEST(instances_move_together_only_if_each_fits_beside_the_others),
        MOVE_TEST(a_query_does_not_count_on_the_stop_that_another_one_assumes),
        MOVE_TEST(a_handover_ends_although_its_replacement_cannot_move_on),
        MOVE_TEST(an_instance_that_follows_its_volume_does_not_fall_back_to_another_version),
        MOVE_TEST(an_instance_gets_the_version_that_was_reserved_after_a_failed_update),
        MOVE_TEST(a_canary_that_fails_on_its_target_does_not_return),
        MOVE_TEST(a_service_that_is_scaled_to_zero_after_a_failed_move_gets_no_canary),
        MOVE_TEST(a_handover_that_is_not_tried_again_says_why),
        MOVE_TEST(a_move_whose_replacement_has_failed_is_not_done),
        MOVE_TEST(a_transfer_that_began_without_records_of_moves_is_finished),
        MOVE_TEST(a_collection_does_not_take_the_fallback_of_a_system_job_away),
        MOVE_TEST(a_new_instance_with_local_data_counts_against_the_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
