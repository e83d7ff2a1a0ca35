// SPDX-License-Identifier: Apache-2.0
/* Tests drains that meet an update with a canary. */
#include "tests/unit/server/move_cluster.h"

#define WITH_CANARY "update {\ncanary = 1\n}\n"
#define STARTS_FIRST "migrate { start_first = true }\n"
#define MOVES_TWO "migrate { max_parallel = 2 }\n"

/* The canary is alone on node 2, and does not end when it is stopped. Returns its ID. */
static struct uuid start_canary(void)
{
    start("web", "", WITH_CANARY, 600);
    run_for(30);
    add_mover_node(2);
    start("web", "", WITH_CANARY, 601);
    assert_string_equal(nodes_of("web"), "12");
    faults.lingering = "web";
    return newest_alloc("web")->id;
}

static void assert_replaced_on_node_3(struct uuid old)
{
    assert_string_equal(nodes_of("web"), "13");
    assert_true(alloc_is_canary(newest_alloc("web")));
    assert_true(uuid_eq(&newest_alloc("web")->previous_allocation, &old));
}

static void the_replacement_of_a_canary_names_its_predecessor(void **state)
{
    const struct uuid old = start_canary();
    add_mover_node(3);
    DRAIN(2, 0);
    assert_replaced_on_node_3(old);
}

static void a_canary_that_is_placed_after_the_stop_names_its_predecessor(void **state)
{
    const struct uuid old = start_canary();
    DRAIN(2, .deadline = -NSEC_SEC);
    assert_string_equal(nodes_of("web"), "1");
    add_mover_node(3);
    run_for(10);
    assert_replaced_on_node_3(old);
}

/* A rival gets the room of the allocation that the promotion has stopped, which may be newer than
 * the canary. The move renews its reservations every five minutes. */
static void a_promoted_instance_asks_for_room_once(void **state)
{
    for (int is_newer = 0; is_newer < 2; is_newer++, move_cluster_reset(state)) {
        add_volume("db", 1);
        start("web", "", MOUNT("db") WITH_CANARY MOVES_TWO, 300);
        const struct uuid first = newest_alloc("web")->id;
        run_for(30);
        start("web", "", MOUNT("db") WITH_CANARY MOVES_TWO, 301);
        if (is_newer)
            stop_alloc(&first);
        run_for(30);
        add_mover_node(2);
        faults.transfers_hang = true;
        pause_scheduler(true);
        DRAIN(1, 0);
        assert_int_equal(count_reservations(), 2);
        promote_canaries();
        run_for(10);
        assert_int_equal(count_reservations(), 1);
        pause_scheduler(false);
        run_for(60);
        start("rival", ON_NODE(2), "", 600);
        assert_string_equal(nodes_of("rival"), "2");
        run_for(6 * 60);
        assert_int_equal(move_of("web")->turned_back_at, 0);
        end_transfer();
        assert_string_equal(nodes_of("web"), "2");
    }
}

/* The old allocation serves, and its replacement on node 2 stays pending. */
static struct uuid begin_handover(const char *in_group)
{
    start("web", "", in_group, 10);
    const struct uuid old = newest_alloc("web")->id;
    add_mover_node(2);
    faults.pending_on_node_2 = "web";
    DRAIN(1, 0);
    assert_string_equal(nodes_of("web"), "12");
    return old;
}

static void assert_awaits_promotion(struct uuid old)
{
    const struct snap *snap = fx_snap(cluster.f);
    const struct deployment *d = state_latest_deployment(snap, "default", "web");
    const struct deployment_state *s = omap_get(&d->task_groups, "g");
    assert_int_equal(s->desired_canaries, 1);
    assert_false(alloc_terminal(state_get_alloc(snap, &old)));
}

static void an_update_that_coincides_with_a_canceled_handover_has_a_canary(void **state)
{
    const struct uuid old = begin_handover(WITH_CANARY STARTS_FIRST);
    pause_scheduler(true);
    set_drain(1, NULL);
    submit("web", "", WITH_CANARY STARTS_FIRST, 20);
    pause_scheduler(false);
    run_for(10);
    assert_awaits_promotion(old);
}

static void an_update_has_a_canary_if_the_target_of_a_handover_is_away(void **state)
{
    const struct uuid old = begin_handover(WITH_CANARY STARTS_FIRST);
    add_mover_node(3);
    pause_scheduler(true);
    set_node_down(2);
    submit("web", "", WITH_CANARY STARTS_FIRST, 20);
    pause_scheduler(false);
    faults.pending_on_node_3 = "web";
    run_for(10);
    assert_awaits_promotion(old);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        MOVE_TEST(the_replacement_of_a_canary_names_its_predecessor),
        MOVE_TEST(a_canary_that_is_placed_after_the_stop_names_its_predecessor),
        MOVE_TEST(a_promoted_instance_asks_for_room_once),
        MOVE_TEST(an_update_that_coincides_with_a_canceled_handover_has_a_canary),
        MOVE_TEST(an_update_has_a_canary_if_the_target_of_a_handover_is_away),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
