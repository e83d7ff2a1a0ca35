// SPDX-License-Identifier: Apache-2.0
/* Tests rebalancing with the real scheduler and controller of moves. Jobs begin on node 1. */
#include "server/controllers/moves/moves.h"
#include "server/controllers/rebalance.h"
#include "tests/unit/server/diagnosed.h"

#define RULE(block, value) block " {\nattribute = \"${meta.rack}\"\nvalue = \"" value "\"\n}\n"
#define SPREAD "spread { attribute = \"${meta.rack}\" }\n"
#define REBALANCE_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

enum { NODES = 4 };

static struct controller *controllers[2];
static nsec_t handled;

static void add_to_rack(unsigned number, const char *rack)
{
    struct node *n = fx_node(cluster.f, number);
    n->resources->disk->mb = 100000;
    smap_set(cluster.f->a, &n->meta, "rack", rack);
    add_node(n);
}

static int set_up(void **state)
{
    cluster_setup(state);
    handled = 0;
    for (size_t i = 0; i < ARRAY_LEN(controllers); i++) {
        controllers[i] = controller_new(&cluster.v.env, cluster.f->st,
                                        i ? &rebalance_controller : &move_controller,
                                        i ? (void *)&handled : cluster.s);
        controller_start(controllers[i]);
    }
    add_to_rack(1, "a");
    return 0;
}

static void ignore_cb(void *ctx)
{
}

static int tear_down(void **state)
{
    for (size_t i = 0; i < ARRAY_LEN(controllers); i++) {
        controller_stop(controllers[i]);
        controller_free(controllers[i], ignore_cb, NULL);
    }
    pass_seconds(1);
    return cluster_teardown(state);
}

/* Ends the allocations that are stopping, and starts new ones. Returns how many it has started. */
static size_t play_clients(void)
{
    struct objs reports = {0};
    struct state_iter it;
    size_t started = 0;
    cleanup_snap struct snap *snap = state_pin(cluster.f->st);
    state_iter_all(&it, snap, TABLE_ALLOCS);
    for (const struct allocation *x; (x = state_next(&it));) {
        if (alloc_terminal(x) ? alloc_client_terminal(x) : x->client_status != ALLOC_PENDING)
            continue;
        struct allocation *r =
            report_of(x->job_id, alloc_terminal(x) ? ALLOC_COMPLETE : ALLOC_RUNNING, "Started", 0);
        r->id = x->id;
        started += !alloc_terminal(x);
        objs_add(cluster.f->a, &reports, r);
    }
    OBJS_FOR (struct allocation, r, reports)
        send_report(r);
    return started;
}

static void settle(void)
{
    for (int idle = 0; idle < 2;)
        idle = play_clients() ? 0 : idle + 1;
}

static void run_job(const char *id, int count, const char *in_group, int memory)
{
    submit(id, "", arena_printf(cluster.f->a, "count = %d\n%s", count, in_group), memory);
    settle();
}

static void configure(struct scheduler_config config)
{
    struct command *c = fx_command(cluster.f, CMD_SCHEDULER_CONFIG);
    c->scheduler_config.config = &config;
    c->scheduler_config.replaced_index = UINT64_MAX;
    apply(c);
}

/* Stores a plan for all jobs. Only the numbers in the result stay valid. */
static struct rebalance_plan rebalance(bool moves_local_data)
{
    struct rebalance_plan plan = {{0}};
    struct command *c = fx_command(cluster.f, CMD_ALLOC_TRANSITION);
    const struct rebalance_input in = {fx_snap(cluster.f), .moves_local_data = moves_local_data};
    assert_int_equal(rebalance_plan(cluster.f->a, &in, &plan), 0);
    rebalance_add_moves(cluster.f->a, c, plan.moves, false);
    apply(c);
    return plan;
}

/* Returns a digit for each node, which counts the allocations that should run there. */
static const char *layout(void)
{
    char *text = arena_alloc(cluster.f->a, NODES + 1);
    for (unsigned i = 0; i < NODES; i++) {
        const struct uuid id = fx_id('n', i + 1);
        text[i] = (char)('0' + state_node_usage(fx_snap(cluster.f), &id).live_allocs);
    }
    return text;
}

static void expect_rebalancing(enum rebalance_reason reason, const char *result)
{
    const struct rebalance_plan plan = rebalance(false);
    assert_true(plan.moves.n > 0);
    assert_int_equal(((struct rebalance_move *)plan.moves.items[0])->reason, reason);
    settle();
    assert_string_equal(layout(), result);
    assert_int_equal(rebalance(false).moves.n, 0);
}

static void instances_leave_a_crowded_node_one_at_a_time(void **state)
{
    run_job("web", 6, "", 50);
    add_to_rack(2, "a");
    add_to_rack(3, "a");
    assert_int_equal(rebalance(false).moves.n, 4);
    assert_int_equal(rebalance(false).moves.n, 0);
    for (int i = 0; i < 4; i++)
        assert_int_equal(play_clients(), 1);
    assert_string_equal(layout(), "2220");
    assert_matches(why_job("web"), "healthy: *Earlier, a rebalancing by token \"ann\"*");
    assert_int_equal(rebalance(false).moves.n, 0);
}

static void a_csi_plugin_stays_on_its_node(void **state)
{
    submit_with_resources("plugin", "", "count = 2",
                          "memory = 10\n}\ncsi_plugin {\nid = \"p\"\ntype = \"node\"");
    settle();
    add_to_rack(2, "a");
    assert_string_equal(layout(), "2000");
    assert_int_equal(rebalance(true).moves.n, 0);
}

static void a_spread_counts_more_than_crowding(void **state)
{
    run_job("web", 8, "spread {\nattribute = \"${meta.rack}\"\ntarget \"a\" { percent = 75 }\n}",
            50);
    add_to_rack(2, "b");
    add_to_rack(3, "c");
    expect_rebalancing(REBALANCE_SPREAD, "6110");
}

static void a_spread_counts_more_than_an_affinity(void **state)
{
    run_job("web", 6, SPREAD RULE("affinity", "a"), 50);
    add_to_rack(2, "b");
    add_to_rack(3, "c");
    expect_rebalancing(REBALANCE_SPREAD, "2220");
}

static void an_unhealthy_replacement_cancels_the_remaining_moves(void **state)
{
    run_job("web", 4, "", 50);
    add_to_rack(2, "a");
    assert_int_equal(rebalance(false).moves.n, 2);
    struct allocation *report = report_of("web", ALLOC_RUNNING, "Started", 0);
    report->deployment_status->healthy = 0;
    send_report(report);
    settle();
    assert_string_equal(layout(), "4000"); /* The instance has returned. */
    assert_int_equal(state_get_job_stats(fx_snap(cluster.f), "default", "web")->rebalancing, 0);
    send_report(report_of("web", ALLOC_RUNNING, "Started", 1));
    assert_int_equal(rebalance(false).moves.n, 2);
}

static void an_allocation_leaves_a_node_that_no_longer_suits_it(void **state)
{
    run_job("web", 1, RULE("constraint", "a"), 50);
    add_to_rack(1, "b");
    assert_int_equal(rebalance(false).notes.n, 1);
    assert_string_equal(layout(), "1000");
    add_to_rack(2, "a");
    expect_rebalancing(REBALANCE_CONSTRAINT, "0100");
}

static void a_move_waits_for_the_room_that_another_one_frees(void **state)
{
    run_job("first", 1, RULE("affinity", "b"), 600);
    add_to_rack(2, "b");
    run_job("second", 1, RULE("affinity", "c"), 600);
    add_to_rack(3, "c");
    expect_rebalancing(REBALANCE_AFFINITY, "0110");
}

static void expect_only_note(const char *pattern)
{
    const struct rebalance_plan plan = rebalance(false);
    assert_int_equal(plan.moves.n, 0);
    assert_int_equal(plan.notes.n, 1);
    assert_matches(((struct rebalance_note *)plan.notes.items[0])->text, pattern);
}

static void a_note_says_that_the_better_node_is_full(void **state)
{
    run_job("web", 2, "", 400);
    assert_int_equal(rebalance(false).notes.n, 0);
    add_to_rack(2, "a");
    run_job("large", 1, "", 900);
    expect_only_note("*has no room*");
}

static void only_the_spread_algorithm_moves_single_instances_apart(void **state)
{
    for (int i = 0; i < 4; i++)
        run_job(arena_printf(cluster.f->a, "job-%d", i), 1, "", 50);
    add_to_rack(2, "a");
    assert_int_equal(rebalance(false).moves.n, 0);
    configure((struct scheduler_config){.algorithm = SCHEDULER_SPREAD});
    expect_rebalancing(REBALANCE_LOAD, "2200");
}

static void local_data_stays_unless_it_is_asked_for(void **state)
{
    run_job("web", 2, "ephemeral_disk { migrate = true }", 50);
    add_to_rack(2, "a");
    assert_int_equal(rebalance(false).moves.n, 0);
    assert_int_equal(rebalance(true).moves.n, 1);
    assert_string_equal(layout(), "1100");
}

/* A job waits for the room that the service leaves on node 1. */
static void move_past_waiting_job(void)
{
    run_job("web", 1, RULE("affinity", "b"), 600);
    submit("rival", "", RULE("constraint", "a"), 600);
    add_to_rack(2, "b");
    rebalance(false);
    struct allocation *ended = report_of("web", ALLOC_COMPLETE, "Started", 0);
    ended->id = newest_alloc("web")->previous_allocation;
    send_report(ended);
    pass_seconds(5);
    assert_null(newest_alloc("rival"));
}

static void a_service_keeps_its_old_room_and_returns_there(void **state)
{
    move_past_waiting_job();
    struct allocation *failed = report_of("web", ALLOC_FAILED, LAST_CRASH, 1);
    failed->deployment_status->healthy = 0;
    send_report(failed);
    pass_seconds(5);
    settle();
    assert_null(newest_alloc("rival"));
    assert_string_equal(layout(), "1000");
    assert_int_equal(snap_count(fx_snap(cluster.f), TABLE_RESERVATIONS), 0);
}

static void a_service_gives_up_its_old_room_once_it_is_healthy(void **state)
{
    move_past_waiting_job();
    settle();
    assert_non_null(newest_alloc("rival"));
    assert_int_equal(snap_count(fx_snap(cluster.f), TABLE_RESERVATIONS), 0);
}

static void start_first_keeps_the_old_instance_until_the_new_one_serves(void **state)
{
    run_job("web", 2, "migrate { start_first = true }", 50);
    add_to_rack(2, "a");
    rebalance(false);
    assert_string_equal(layout(), "2100");
    settle();
    assert_string_equal(layout(), "1100");
}

static void start_first_gives_up_if_the_replacement_does_not_work(void **state)
{
    run_job("web", 4, "migrate { start_first = true }", 50);
    add_to_rack(2, "a");
    for (int has_exited = 0; has_exited <= 1; has_exited++) {
        assert_int_equal(rebalance(false).moves.n, 2);
        assert_string_equal(layout(), "4100");
        struct allocation *report = report_of("web", ALLOC_RUNNING, "Started", 0);
        report->client_status = has_exited ? ALLOC_FAILED : ALLOC_RUNNING;
        report->deployment_status->healthy = 0;
        send_report(report);
        pass_seconds(600);
        assert_int_equal(play_clients(), 0);
        assert_string_equal(layout(), "4000");
        assert_matches(why_job("web"), "healthy: *");
    }
    expect_rebalancing(REBALANCE_CROWDING, "2200");
}

/* Returns the ID of the only allocation of "web", which is on node 1 and suits no other node. */
static struct uuid survive_failed_move(void)
{
    run_job("web", 1, RULE("constraint", "a") "migrate { start_first = true }", 50);
    const struct uuid survivor = newest_alloc("web")->id;
    add_to_rack(1, "b");
    add_to_rack(2, "a");
    rebalance(false);
    send_report(report_of("web", ALLOC_FAILED, LAST_CRASH, 1));
    add_to_rack(1, "a");
    add_to_rack(2, "b");
    assert_string_equal(layout(), "1000");
    return survivor;
}

static void the_survivor_of_a_failed_move_is_rescheduled_by_its_policy(void **state)
{
    const struct uuid survivor = survive_failed_move();
    struct allocation *report = report_of("web", ALLOC_FAILED, LAST_CRASH, 1);
    report->id = survivor;
    send_report(report);
    assert_string_equal(layout(), "0000");
    pass_seconds(60);
    assert_string_equal(layout(), "1000");
    assert_true(uuid_eq(&newest_alloc("web")->previous_allocation, &survivor));
}

static void the_survivor_of_a_failed_move_precedes_a_late_replacement(void **state)
{
    const struct uuid survivor = survive_failed_move();
    set_node_down(1);
    add_to_rack(3, "a");
    assert_string_equal(layout(), "0010");
    assert_true(uuid_eq(&newest_alloc("web")->previous_allocation, &survivor));
}

static void report_health(const struct uuid *id, bool is_healthy)
{
    struct allocation *report = report_of("web", ALLOC_RUNNING, "Started", 0);
    report->id = *id;
    report->deployment_status->healthy = is_healthy;
    send_report(report);
}

enum { CUT_SOURCE = 1, CUT_TARGET = 2, MAY_REPLACE = 4, NEW_IS_HEALTHY = 8, PARTITION_CASES = 16 };

static void partition_during_handover(unsigned flags)
{
    run_job("web", 1,
            arena_printf(
                cluster.f->a,
                "%smigrate { start_first = true }\n"
                "disconnect {\nlost_after = \"1h\"\nreconcile = \"keep_original\"\nreplace = %s\n}",
                RULE("affinity", "b"), flags & MAY_REPLACE ? "true" : "false"),
            50);
    const struct uuid original = newest_alloc("web")->id;
    add_to_rack(2, "b");
    rebalance(false);
    assert_string_equal(layout(), "1100");
    struct allocation *started = report_of("web", ALLOC_RUNNING, "Started", 0);
    started->deployment_status = NULL;
    send_report(started);
    if (flags & CUT_SOURCE)
        set_node_down(1);
    if (flags & CUT_TARGET)
        set_node_down(2);
    else
        report_health(&started->id, flags & NEW_IS_HEALTHY);
    pass_seconds(60);
    add_to_rack(1, "a");
    report_health(&original, true);
    settle();
    if (alloc_terminal(state_get_alloc(fx_snap(cluster.f), &original)))
        fail_msg("case %u has stopped the original", flags);
    assert_int_equal(state_get_job_stats(fx_snap(cluster.f), "default", "web")->rebalancing, 0);
    add_to_rack(2, "b");
    report_health(&started->id, flags & NEW_IS_HEALTHY);
    settle();
    assert_string_equal(layout(), "1000");
    assert_matches(why_job("web"), "healthy: *");
}

static void a_partition_ends_a_move_and_the_disconnect_block_decides(void **state)
{
    for (unsigned flags = 0; flags < PARTITION_CASES; flags++) {
        if (flags & (CUT_SOURCE | CUT_TARGET))
            partition_during_handover(flags);
        tear_down(state);
        set_up(state);
    }
}

static void start_first_needs_room_in_the_quota(void **state)
{
    struct quota_resources r = {.limit.of[QUOTA_MEMORY] = 100};
    void *limits[] = {&(struct quota_limit){.region = "global", .region_limit = &r}};
    struct command *q = fx_command(cluster.f, CMD_QUOTAS),
                   *n = fx_command(cluster.f, CMD_NAMESPACES);
    objs_add(cluster.f->a, &q->objects.stored, &(struct quota){.name = "q", .limits = {limits, 1}});
    objs_add(cluster.f->a, &n->objects.stored,
             &(struct namespace){.name = "default", .quota = "q"});
    apply(q);
    apply(n);
    run_job("web", 2, "migrate { start_first = true }", 50);
    add_to_rack(2, "a");
    expect_only_note("*quota has no room*");
}

static void a_handover_that_a_distinct_property_forbids_names_that(void **state)
{
    struct state_iter it;
    run_job("web", 1,
            "migrate { start_first = true }\n"
            "constraint { distinct_property = \"${meta.rack}\" }\n"
            "affinity {\nattribute = \"${node.unique.name}\"\nvalue = \"node-2\"\n}\n",
            50);
    add_to_rack(2, "a");
    rebalance(false);
    settle();
    assert_string_equal(layout(), "1000");
    state_iter_all(&it, fx_snap(cluster.f), TABLE_MOVES);
    const struct move *m = state_next(&it);
    assert_non_null(m);
    assert_matches(m->reason, "*distinct_property*");
}

static void report_paused(void)
{
    struct allocation *report = report_of("web", ALLOC_PENDING, "Received", 0);
    report->deployment_status = &(struct alloc_deployment_status){.healthy = 1};
    ((struct task_state *)omap_get(&report->task_states, "t"))->paused = PAUSE_SCHEDULED;
    send_report(report);
}

static void a_paused_replacement_does_not_take_over(void **state)
{
    run_job("web", 2, "migrate { start_first = true }", 50);
    add_to_rack(2, "a");
    rebalance(false);
    report_paused();
    assert_string_equal(layout(), "2000");
}

static void a_group_that_must_never_run_twice_stays(void **state)
{
    run_job("web", 2, "disconnect { replace = false }", 50);
    add_to_rack(2, "a");
    expect_only_note("*disconnect block*");
    stop_job("web", true);
    run_job("db", 2, "disconnect { stop_on_client_after = \"1m\" }", 50);
    expect_only_note("*disconnect block*");
}

static void the_replacement_of_a_disconnected_original_can_move_on(void **state)
{
    run_job("web", 1,
            RULE("constraint", "a") "migrate { start_first = true }\ndisconnect {\nlost_after = "
                                    "\"1h\"\nreplace = false\n}",
            50);
    add_to_rack(1, "b");
    add_to_rack(2, "a");
    rebalance(false);
    set_node_down(1);
    settle();
    add_to_rack(2, "b");
    add_to_rack(3, "a");
    expect_rebalancing(REBALANCE_CONSTRAINT, "1010");
}

static void a_paused_allocation_is_not_waited_for(void **state)
{
    run_job("web", 4, "", 50);
    add_to_rack(2, "a");
    assert_int_equal(rebalance(false).moves.n, 2);
    report_paused();
    pass_seconds(60);
    expect_only_note("*is paused*");
}

static void a_group_that_awaits_a_rescheduling_is_skipped(void **state)
{
    run_job("web", 4, "", 50);
    add_to_rack(2, "a");
    send_report(report_of("web", ALLOC_FAILED, LAST_CRASH, 1));
    assert_int_equal(rebalance(false).moves.n, 0);
}

static void a_move_is_cancelled_if_its_target_has_filled_up(void **state)
{
    run_job("web", 4, "", 200);
    add_to_rack(2, "a");
    assert_int_equal(rebalance(false).moves.n, 2);
    submit("large", "", "", 800);
    assert_int_equal(play_clients(), 2);
    assert_int_equal(play_clients(), 0);
    assert_matches(why_job("web"), "healthy: *");
}

static void a_returning_node_starts_a_rebalancing_if_that_is_enabled(void **state)
{
    run_job("web", 3, "", 50);
    add_to_rack(2, "a");
    pass_seconds(3600);
    configure((struct scheduler_config){.rebalance_on_node_return = true});
    add_to_rack(3, "a");
    assert_string_equal(layout(), "3000");
    pass_seconds(40);
    settle();
    assert_string_equal(layout(), "1110");
}

static void a_node_under_pressure_is_the_last_choice(void **state)
{
    struct node *n = fx_node(cluster.f, 2);
    run_job("web", 2, "", 50);
    n->resources->memory->mb = 900;
    n->resources->cpu->shares = 100; /* It would be packed best. */
    smap_set(cluster.f->a, &n->attributes, NODE_PRESSURE_ATTRIBUTE, "io");
    add_node(n);
    assert_int_equal(rebalance(false).moves.n, 0);
    run_job("first", 1, "", 900);
    assert_string_equal(layout(), "3000");
    run_job("second", 1, "", 900);
    assert_string_equal(layout(), "3100");
}

static int count_allocs(void)
{
    int n = 0;
    for (const char *digit = layout(); *digit; digit++)
        n += *digit - '0';
    return n;
}

static void a_second_run_moves_nothing_in_random_clusters(void **state)
{
    static const char *const rules[] = {
        "",
        SPREAD,
        RULE("affinity", "b"),
        RULE("constraint", "a"),
        PORT,
        SPREAD RULE("affinity", "c"),
        "constraint { distinct_hosts = true }",
        "constraint {\ndistinct_property = \"${meta.rack}\"\nvalue = \"2\"\n}"};
    static const char *const racks[] = {"a", "b", "c"};
    size_t moves = 0;
    for (uint64_t seed = 1; seed <= 150; seed++) {
        struct random_stream r = random_stream_named(seed, "cluster", 0);
        tear_down(state);
        set_up(state);
        configure((struct scheduler_config){.algorithm = (int32_t)(seed % 2)});
        add_to_rack(2, "b");
        for (int i = 0; i < 4; i++) {
            const char *rule = rules[random_stream_below(&r, ARRAY_LEN(rules))];
            const int count = 1 + (int)random_stream_below(&r, 4);
            run_job(arena_printf(cluster.f->a, "job-%d", i), count, rule,
                    100 + 50 * (int)random_stream_below(&r, 5));
        }
        for (unsigned i = 1; i <= NODES; i++)
            add_to_rack(i, racks[random_stream_below(&r, ARRAY_LEN(racks))]);
        settle();
        const int before = count_allocs();
        const struct rebalance_plan first = rebalance(false);
        moves += first.moves.n;
        settle();
        if (count_allocs() > before)
            continue; /* The moves have made room for a job that was waiting. */
        const struct rebalance_plan second = rebalance(false);
        if (second.moves.n)
            fail_msg("seed %llu needs %zu more moves", (unsigned long long)seed, second.moves.n);
    }
    assert_true(moves > 300);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        REBALANCE_TEST(instances_leave_a_crowded_node_one_at_a_time),
        REBALANCE_TEST(a_csi_plugin_stays_on_its_node),
        REBALANCE_TEST(a_spread_counts_more_than_crowding),
        REBALANCE_TEST(a_spread_counts_more_than_an_affinity),
        REBALANCE_TEST(an_unhealthy_replacement_cancels_the_remaining_moves),
        REBALANCE_TEST(an_allocation_leaves_a_node_that_no_longer_suits_it),
        REBALANCE_TEST(a_move_waits_for_the_room_that_another_one_frees),
        REBALANCE_TEST(a_note_says_that_the_better_node_is_full),
        REBALANCE_TEST(only_the_spread_algorithm_moves_single_instances_apart),
        REBALANCE_TEST(local_data_stays_unless_it_is_asked_for),
        REBALANCE_TEST(a_service_keeps_its_old_room_and_returns_there),
        REBALANCE_TEST(a_service_gives_up_its_old_room_once_it_is_healthy),
        REBALANCE_TEST(start_first_keeps_the_old_instance_until_the_new_one_serves),
        REBALANCE_TEST(start_first_gives_up_if_the_replacement_does_not_work),
        REBALANCE_TEST(the_survivor_of_a_failed_move_is_rescheduled_by_its_policy),
        REBALANCE_TEST(the_survivor_of_a_failed_move_precedes_a_late_replacement),
        REBALANCE_TEST(a_partition_ends_a_move_and_the_disconnect_block_decides),
        REBALANCE_TEST(start_first_needs_room_in_the_quota),
        REBALANCE_TEST(a_handover_that_a_distinct_property_forbids_names_that),
        REBALANCE_TEST(a_paused_replacement_does_not_take_over),
        REBALANCE_TEST(a_group_that_must_never_run_twice_stays),
        REBALANCE_TEST(the_replacement_of_a_disconnected_original_can_move_on),
        REBALANCE_TEST(a_paused_allocation_is_not_waited_for),
        REBALANCE_TEST(a_group_that_awaits_a_rescheduling_is_skipped),
        REBALANCE_TEST(a_move_is_cancelled_if_its_target_has_filled_up),
        REBALANCE_TEST(a_returning_node_starts_a_rebalancing_if_that_is_enabled),
        REBALANCE_TEST(a_node_under_pressure_is_the_last_choice),
        REBALANCE_TEST(a_second_run_moves_nothing_in_random_clusters),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
