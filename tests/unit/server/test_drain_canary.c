// SPDX-License-Identifier: Apache-2.0
/* Tests the drain of a node with a canary that awaits its promotion. */
#include "tests/unit/server/move_cluster.h"

#define WITH_CANARY "update {\ncanary = 1\n}\n"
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

/* The target has room for one allocation, and the old one still runs after the promotion. */
static void a_promoted_instance_asks_for_room_once(void **state)
{
    add_volume("db", 1);
    start("web", "", MOUNT("db") WITH_CANARY MOVES_TWO, 300);
    run_for(30);
    start("web", "", MOUNT("db") WITH_CANARY MOVES_TWO, 301);
    add_mover_node(2);
    start("holder", ON_NODE(2), "", 600);
    DRAIN(1, 0);
    assert_kept("web", "11", MOVE_WAIT_ROOM);
    pause_scheduler(true);
    promote_canaries();
    run_for(10);
    assert_int_equal(move_of("web")->step, MOVE_RESERVED);
    pause_scheduler(false);
    run_for(60);
    assert_string_equal(nodes_of("web"), "2");
    assert_int_equal(node_of_volume("db"), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        MOVE_TEST(the_replacement_of_a_canary_names_its_predecessor),
        MOVE_TEST(a_canary_that_is_placed_after_the_stop_names_its_predecessor),
        MOVE_TEST(a_promoted_instance_asks_for_room_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
