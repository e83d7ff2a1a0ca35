// SPDX-License-Identifier: Apache-2.0
/* Tests when a server's state counts as stale: after a start, and after losing the leader. */
#include "tests/unit/raft/rig.h"

static bool is_behind(const struct rig *g)
{
    return g->now < raft_behind_until(g->r);
}

static void apply_committed(struct rig *g)
{
    rig_persisted(g, UINT64_MAX);
    const struct raft_event ev = {.type = RAFT_EV_APPLIED, .index = raft_commit_index(g->r)};
    assert_int_equal(rig_step(g, ev), 0);
}

/* Starts a follower that has applied the leader's two entries. */
static void start_current(struct rig *g)
{
    rig_start(g, 3, 1, "11");
    rig_append(g, 1, 2, 1, 2, "");
    apply_committed(g);
    assert_false(is_behind(g));
}

static void a_new_server_is_behind_only_once_it_hears_a_leader(void **state)
{
    struct rig g;
    rig_start(&g, 3, 0, "");
    assert_false(is_behind(&g));
    rig_append(&g, 1, 0, 0, 9, "1");
    apply_committed(&g);
    assert_true(is_behind(&g));
    rig_end(&g);
}

static void a_restarted_server_is_behind_until_it_has_what_the_leader_had(void **state)
{
    struct rig g;
    rig_restart(&g, 3, 1, "11", 2);
    apply_committed(&g);
    assert_true(is_behind(&g));
    rig_append(&g, 1, 2, 1, 4, "1");
    apply_committed(&g);
    assert_true(is_behind(&g));
    rig_append(&g, 1, 3, 1, 9, "1");
    assert_true(is_behind(&g));
    apply_committed(&g);
    assert_false(is_behind(&g));
    rig_end(&g);
}

static void without_a_leader_a_server_resumes_at_its_stored_commit_index(void **state)
{
    struct rig g;
    rig_restart(&g, 3, 1, "111", 2);
    assert_int_equal(raft_commit_index(g.r), 2);
    assert_int_equal(raft_behind_until(g.r), INT64_MAX);
    apply_committed(&g);
    assert_int_equal(raft_behind_until(g.r), 4 * NSEC_SEC);
    rig_end(&g);
}

static void a_follower_is_behind_after_a_silence_but_not_under_load(void **state)
{
    struct rig g;
    start_current(&g);
    g.now += NSEC_SEC / 2;
    rig_append(&g, 1, 2, 1, 3, "1");
    assert_false(is_behind(&g));
    g.now += 2 * NSEC_SEC;
    rig_append(&g, 1, 3, 1, 4, "1");
    assert_true(is_behind(&g));
    apply_committed(&g);
    assert_false(is_behind(&g));
    rig_end(&g);
}

static void a_follower_that_gets_only_heartbeats_knows_that_it_lacks_entries(void **state)
{
    struct rig g;
    start_current(&g);
    assert_false(raft_lacks_entries(g.r));
    rig_append(&g, 1, 2, 1, 3, "");
    assert_true(raft_lacks_entries(g.r));
    rig_append(&g, 1, 2, 1, 3, "1");
    assert_false(raft_lacks_entries(g.r));
    rig_append(&g, 2, 7, 2, 9, ""); /* A new leader's probe is refused. */
    assert_true(raft_lacks_entries(g.r));
    rig_end(&g);
}

static void the_whole_log_of_a_new_leader_counts(void **state)
{
    struct rig g;
    rig_start(&g, 3, 1, "11");
    rig_append(&g, 2, 2, 1, 1, "");
    apply_committed(&g);
    assert_true(is_behind(&g));
    rig_end(&g);
}

static void nobody_waits_for_entries_that_the_next_leader_lacks(void **state)
{
    struct rig g;
    rig_start(&g, 3, 1, "11");
    rig_append(&g, 1, 9, 1, 2, "");
    rig_append(&g, 2, 2, 1, 3, "2");
    apply_committed(&g);
    assert_false(is_behind(&g));
    rig_end(&g);
}

static void a_server_that_wins_is_behind_until_its_first_entry_is_applied(void **state)
{
    struct rig g;
    rig_start(&g, 3, 1, "11");
    rig_win(&g);
    assert_true(is_behind(&g));
    rig_ack(&g, &two, 3);
    apply_committed(&g);
    assert_false(is_behind(&g));
    rig_end(&g);
}

static void a_snapshot_that_contradicts_a_committed_entry_stops_the_server(void **state)
{
    struct rig g;
    rig_restart(&g, 3, 1, "111", 3);
    struct raft_msg m = {
        .type = RAFT_MSG_SNAPSHOT, .from = two, .term = 9, .index = 2, .index_term = 1};
    assert_int_equal(rig_receive(&g, m), 0);
    m.index_term = 9;
    assert_int_equal(rig_receive(&g, m), -EUCLEAN);
    rig_end(&g);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_server_is_behind_only_once_it_hears_a_leader),
        cmocka_unit_test(a_restarted_server_is_behind_until_it_has_what_the_leader_had),
        cmocka_unit_test(without_a_leader_a_server_resumes_at_its_stored_commit_index),
        cmocka_unit_test(a_follower_is_behind_after_a_silence_but_not_under_load),
        cmocka_unit_test(a_follower_that_gets_only_heartbeats_knows_that_it_lacks_entries),
        cmocka_unit_test(the_whole_log_of_a_new_leader_counts),
        cmocka_unit_test(nobody_waits_for_entries_that_the_next_leader_lacks),
        cmocka_unit_test(a_server_that_wins_is_behind_until_its_first_entry_is_applied),
        cmocka_unit_test(a_snapshot_that_contradicts_a_committed_entry_stops_the_server),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
