// SPDX-License-Identifier: Apache-2.0
/* One server against a scripted cluster: each rule the step machine must keep, one test each. */
#include "tests/unit/raft/rig.h"

static void a_single_voter_leads_once_its_vote_is_persisted(void **state)
{
    struct rig g;
    rig_start(&g, 1, 0, "");
    assert_int_equal(raft_deadline(g.r), 0);
    rig_tick(&g, 0);
    assert_int_equal(raft_role(g.r), RAFT_CANDIDATE);
    assert_true(g.out.persist.hard_changed);
    assert_int_equal(g.out.persist.hard.term, 1);
    assert_true(uuid_eq(&g.out.persist.hard.vote, &me));
    rig_persisted(&g, g.out.persist.seq);
    assert_int_equal(raft_role(g.r), RAFT_LEADER);
    assert_int_equal(g.out.persist.n_entries, 1);
    assert_int_equal(raft_commit_index(g.r), 0);
    rig_persisted(&g, g.out.persist.seq);
    assert_int_equal(raft_commit_index(g.r), 1);
    assert_int_equal(raft_noop_index(g.r), 1);
    assert_true(raft_deadline(g.r) == INT64_MAX);
    rig_end(&g);
}

static void an_earlier_write_does_not_make_the_own_vote_count(void **state)
{
    struct rig g;
    rig_start(&g, 1, 1, "");
    rig_append(&g, 1, 0, 0, 0, "1");
    const uint64_t entry_seq = g.out.persist.seq;
    rig_tick(&g, 3 * NSEC_SEC);
    const uint64_t vote_seq = g.out.persist.seq;
    rig_persisted(&g, entry_seq);
    assert_int_equal(raft_role(g.r), RAFT_CANDIDATE);
    rig_persisted(&g, vote_seq);
    assert_int_equal(raft_role(g.r), RAFT_LEADER);
    rig_end(&g);
}

static void a_vote_leaves_only_once_it_is_persisted(void **state)
{
    struct rig g;
    rig_start(&g, 3, 1, "1");
    struct raft_msg ask = {
        .type = RAFT_MSG_VOTE, .from = two, .term = 2, .index = 1, .index_term = 1};
    rig_receive(&g, ask);
    assert_int_equal(g.out.n_msgs, 0);
    assert_true(uuid_eq(&g.out.persist.hard.vote, &two));
    rig_persisted(&g, g.out.persist.seq);
    assert_false(rig_sent(&g, RAFT_MSG_VOTE_REPLY, &two)->reject);
    ask.from = three;
    rig_receive(&g, ask);
    assert_true(rig_sent(&g, RAFT_MSG_VOTE_REPLY, &three)->reject);
    rig_end(&g);
}

static void a_vote_in_a_known_term_is_persisted_too(void **state)
{
    struct rig g;
    rig_start(&g, 3, 2, "");
    rig_receive(&g, (struct raft_msg){.type = RAFT_MSG_VOTE, .from = two, .term = 2});
    assert_true(g.out.persist.hard_changed);
    assert_true(uuid_eq(&g.out.persist.hard.vote, &two));
    assert_int_equal(g.out.n_msgs, 0);
    rig_end(&g);
}

static void a_vote_goes_to_no_older_log(void **state)
{
    struct rig g;
    rig_start(&g, 3, 2, "12");
    struct raft_msg ask = {
        .type = RAFT_MSG_VOTE, .from = two, .term = 3, .index = 9, .index_term = 1};
    rig_receive(&g, ask);
    rig_persisted(&g, g.out.persist.seq);
    assert_true(rig_sent(&g, RAFT_MSG_VOTE_REPLY, &two)->reject);
    ask.index = 1;
    ask.index_term = 2;
    rig_receive(&g, ask);
    assert_true(rig_sent(&g, RAFT_MSG_VOTE_REPLY, &two)->reject);
    ask.index = 2;
    rig_receive(&g, ask);
    rig_persisted(&g, g.out.persist.seq);
    assert_false(rig_sent(&g, RAFT_MSG_VOTE_REPLY, &two)->reject);
    rig_end(&g);
}

static void votes_compare_the_persisted_log(void **state)
{
    struct rig g;
    rig_start(&g, 3, 2, "1");
    rig_append(&g, 2, 1, 1, 0, "22");
    g.now += 5 * NSEC_SEC;
    struct raft_msg ask = {
        .type = RAFT_MSG_VOTE, .from = three, .term = 3, .index = 1, .index_term = 1};
    rig_receive(&g, ask);
    rig_persisted(&g, g.out.persist.seq);
    assert_false(rig_sent(&g, RAFT_MSG_VOTE_REPLY, &three)->reject);
    rig_end(&g);
}

static void an_entry_is_acknowledged_once_it_is_persisted(void **state)
{
    struct rig g;
    rig_start(&g, 3, 2, "1");
    rig_append(&g, 2, 1, 1, 0, "22");
    uint64_t seq = g.out.persist.seq;
    assert_int_equal(g.out.n_msgs, 0);
    rig_append(&g, 2, 3, 2, 3, "");
    assert_int_equal(rig_sent(&g, RAFT_MSG_APPEND_REPLY, &two)->index, 1);
    assert_int_equal(raft_commit_index(g.r), 1);
    rig_persisted(&g, seq);
    assert_int_equal(rig_sent(&g, RAFT_MSG_APPEND_REPLY, &two)->index, 3);
    assert_int_equal(raft_commit_index(g.r), 3);
    rig_end(&g);
}

static void a_heartbeat_is_not_answered_with_an_unchecked_suffix(void **state)
{
    struct rig g;
    rig_start(&g, 3, 2, "1111");
    rig_append(&g, 2, 2, 1, 0, "");
    assert_int_equal(rig_sent(&g, RAFT_MSG_APPEND_REPLY, &two)->index, 2);
    rig_end(&g);
}

static void what_one_leader_checked_is_not_reported_to_the_next(void **state)
{
    struct rig g;
    rig_start(&g, 3, 2, "12");
    rig_append(&g, 2, 2, 2, 0, "22");
    rig_persisted(&g, g.out.persist.seq);
    assert_int_equal(rig_sent(&g, RAFT_MSG_APPEND_REPLY, &two)->index, 4);
    rig_append(&g, 3, 2, 2, 0, "");
    rig_persisted(&g, g.out.persist.seq);
    assert_int_equal(rig_sent(&g, RAFT_MSG_APPEND_REPLY, &two)->index, 2);
    rig_end(&g);
}

static void an_append_that_ends_after_a_term_change_is_not_reported(void **state)
{
    struct rig g;
    rig_start(&g, 3, 2, "1");
    rig_append(&g, 2, 1, 1, 0, "22");
    uint64_t seq = g.out.persist.seq;
    rig_receive(
        &g, (struct raft_msg){
                .type = RAFT_MSG_APPEND, .from = three, .term = 3, .index = 1, .index_term = 1});
    uint64_t seq3 = g.out.persist.seq;
    rig_persisted(&g, seq);
    assert_int_equal(g.out.n_msgs, 0);
    rig_persisted(&g, seq3);
    assert_null(rig_sent(&g, RAFT_MSG_APPEND_REPLY, &two));
    assert_int_equal(rig_sent(&g, RAFT_MSG_APPEND_REPLY, &three)->index, 1);
    rig_end(&g);
}

static void a_queued_message_of_an_earlier_term_is_not_sent(void **state)
{
    struct rig g;
    rig_start(&g, 3, 1, "");
    rig_receive(&g, (struct raft_msg){.type = RAFT_MSG_VOTE, .from = two, .term = 2});
    rig_receive(&g, (struct raft_msg){.type = RAFT_MSG_VOTE, .from = three, .term = 3});
    rig_persisted(&g, g.out.persist.seq);
    assert_non_null(rig_sent(&g, RAFT_MSG_VOTE_REPLY, &three));
    assert_null(rig_sent(&g, RAFT_MSG_VOTE_REPLY, &two));
    rig_end(&g);
}

static void a_cut_suffix_does_not_count_as_persisted(void **state)
{
    struct rig g;
    rig_start(&g, 3, 2, "1");
    rig_append(&g, 2, 1, 1, 0, "222");
    uint64_t seq = g.out.persist.seq;
    rig_append(&g, 3, 2, 2, 0, "33");
    assert_int_equal(g.out.persist.truncate_from, 3);
    assert_int_equal(g.out.persist.n_entries, 2);
    uint64_t seq3 = g.out.persist.seq;
    rig_persisted(&g, seq);
    assert_int_equal(g.out.n_msgs, 0);
    rig_append(&g, 3, 4, 3, 0, "");
    rig_persisted(&g, seq3);
    assert_int_equal(g.out.msgs[g.out.n_msgs - 1].index, 4);
    rig_end(&g);
}

static void after_a_cut_the_old_write_does_not_raise_what_is_persisted(void **state)
{
    struct rig g;
    rig_start(&g, 3, 3, "1");
    rig_append(&g, 3, 1, 1, 0, "2222");
    uint64_t seq = g.out.persist.seq;
    rig_append(&g, 3, 1, 1, 0, "33");
    uint64_t seq3 = g.out.persist.seq;
    rig_persisted(&g, seq);
    rig_append(&g, 3, 3, 3, 3, "");
    assert_int_equal(rig_sent(&g, RAFT_MSG_APPEND_REPLY, &two)->index, 1);
    rig_persisted(&g, seq3);
    assert_int_equal(rig_sent(&g, RAFT_MSG_APPEND_REPLY, &two)->index, 3);
    rig_end(&g);
}

static void what_is_cut_from_the_disk_is_not_vouched_for(void **state)
{
    struct rig g;
    rig_start(&g, 3, 3, "1222");
    rig_append(&g, 3, 1, 1, 0, "3");
    uint64_t seq = g.out.persist.seq;
    assert_int_equal(g.out.persist.truncate_from, 2);
    rig_append(&g, 3, 2, 3, 0, "");
    assert_int_equal(rig_sent(&g, RAFT_MSG_APPEND_REPLY, &two)->index, 1);
    rig_persisted(&g, seq);
    assert_int_equal(rig_sent(&g, RAFT_MSG_APPEND_REPLY, &two)->index, 2);
    rig_end(&g);
}

static void entries_of_older_terms_are_not_committed_by_counting(void **state)
{
    struct rig g;
    rig_start(&g, 3, 2, "12");
    rig_win(&g);
    uint64_t seq = g.out.persist.seq;
    rig_ack(&g, &two, 2);
    assert_int_equal(raft_commit_index(g.r), 0);
    rig_ack(&g, &two, 3);
    assert_int_equal(raft_commit_index(g.r), 0);
    rig_persisted(&g, seq);
    assert_int_equal(raft_commit_index(g.r), 3);
    rig_end(&g);
}

static void a_leaders_own_copy_counts_once_it_is_persisted(void **state)
{
    struct rig g;
    rig_start(&g, 3, 1, "");
    rig_win(&g);
    uint64_t seq = g.out.persist.seq;
    rig_ack(&g, &two, 1);
    struct raft_entry *e = rig_entry(0, 0, "x");
    struct raft_event ev = {.type = RAFT_EV_PROPOSE, .entries = &e, .n_entries = 1};
    assert_int_equal(rig_step(&g, ev), 0);
    assert_int_equal(rig_sent(&g, RAFT_MSG_APPEND, &two)->n_entries, 1);
    rig_ack(&g, &two, 2);
    assert_int_equal(raft_commit_index(g.r), 0);
    rig_persisted(&g, seq);
    assert_int_equal(raft_commit_index(g.r), 1);
    rig_persisted(&g, seq + 1);
    assert_int_equal(raft_commit_index(g.r), 2);
    rig_end(&g);
}

static void a_leader_that_contradicts_a_committed_entry_stops_us(void **state)
{
    struct rig g;
    rig_start(&g, 3, 2, "11");
    rig_append(&g, 2, 2, 1, 2, "");
    assert_int_equal(raft_commit_index(g.r), 2);
    assert_int_equal(rig_append(&g, 2, 0, 0, 0, "22"), -EUCLEAN);
    rig_end(&g);
}

static void asking_for_votes_does_not_disturb_a_working_leader(void **state)
{
    struct rig g;
    rig_start(&g, 3, 2, "1");
    rig_append(&g, 2, 1, 1, 0, "");
    struct raft_msg ask = {
        .type = RAFT_MSG_PREVOTE, .from = three, .term = 9, .index = 9, .index_term = 9};
    rig_receive(&g, ask);
    assert_true(rig_sent(&g, RAFT_MSG_PREVOTE_REPLY, &three)->reject);
    ask.type = RAFT_MSG_VOTE;
    rig_receive(&g, ask);
    assert_int_equal(raft_term(g.r), 2);
    assert_int_equal(g.out.n_msgs, 0);
    ask.type = RAFT_MSG_PREVOTE;
    g.now += 2 * NSEC_SEC;
    rig_receive(&g, ask);
    assert_false(rig_sent(&g, RAFT_MSG_PREVOTE_REPLY, &three)->reject);
    assert_int_equal(raft_term(g.r), 2);
    rig_end(&g);
}

static void a_leader_without_its_majority_steps_down(void **state)
{
    struct rig g;
    rig_start(&g, 3, 1, "");
    rig_win(&g);
    rig_persisted(&g, g.out.persist.seq);
    for (int i = 0; i < 25; i++) {
        rig_tick(&g, 100 * NSEC_MSEC);
        rig_ack(&g, &two, 1);
    }
    assert_int_equal(raft_role(g.r), RAFT_LEADER);
    for (int i = 0; i < 25; i++)
        rig_tick(&g, 100 * NSEC_MSEC);
    assert_int_not_equal(raft_role(g.r), RAFT_LEADER);
    struct raft_entry *e = rig_entry(0, 0, "x");
    struct raft_event ev = {.type = RAFT_EV_PROPOSE, .entries = &e, .n_entries = 1};
    assert_int_equal(rig_step(&g, ev), -ENOTCONN);
    raft_entry_unref(e);
    rig_end(&g);
}

static void servers_change_one_at_a_time_and_an_uncommitted_change_rolls_back(void **state)
{
    struct rig g;
    rig_start(&g, 3, 1, "");
    rig_win(&g);
    struct raft_config four = rig_servers(4), five = rig_servers(5);
    assert_int_equal(rig_propose_config(&g, &four), -EBUSY);
    rig_persisted(&g, 2);
    rig_ack(&g, &two, 1);
    assert_int_equal(raft_commit_index(g.r), 1);
    assert_int_equal(rig_propose_config(&g, &five), -EINVAL);
    assert_int_equal(rig_propose_config(&g, &four), 0);
    assert_int_equal(raft_configuration(g.r)->n, 4);
    assert_int_equal(rig_propose_config(&g, &five), -EBUSY);
    rig_append(&g, 9, 1, 2, 1, "9");
    assert_int_equal(raft_configuration(g.r)->n, 3);
    rig_end(&g);
}

static void a_follower_behind_the_log_is_sent_the_snapshot(void **state)
{
    struct rig g;
    rig_start(&g, 3, 1, "111");
    rig_win(&g);
    rig_persisted(&g, g.out.persist.seq);
    rig_ack(&g, &three, 4);
    rig_step(&g, (struct raft_event){.type = RAFT_EV_APPLIED, .index = 4});
    rig_step(&g, (struct raft_event){.type = RAFT_EV_SNAPSHOT, .index = 4, .log_index = 3});
    assert_int_equal(raft_log_index(g.r), 3);
    rig_tick(&g, 100 * NSEC_MSEC);
    rig_receive(
        &g, (struct raft_msg){
                .type = RAFT_MSG_APPEND_REPLY, .from = two, .term = 2, .index = 3, .reject = true});
    const struct raft_msg *m = rig_sent(&g, RAFT_MSG_SNAPSHOT, &two);
    assert_non_null(m);
    assert_int_equal(m->index, 4);
    rig_end(&g);
}

static void an_installed_snapshot_replaces_the_log(void **state)
{
    struct rig g;
    struct raft_config four = rig_servers(4);
    rig_start(&g, 3, 2, "11");
    struct raft_msg m = {
        .type = RAFT_MSG_SNAPSHOT, .from = two, .term = 2, .round = 1, .index = 9, .index_term = 2};
    rig_receive(&g, m);
    assert_non_null(rig_sent(&g, RAFT_MSG_SNAPSHOT_REPLY, &two));
    struct raft_wanted w = raft_wanted_snapshot(g.r);
    assert_int_equal(w.index, 9);
    assert_true(uuid_eq(&w.from, &two));
    rig_step(&g, (struct raft_event){.type = RAFT_EV_FETCHED, .index = 9, .term = 2});
    assert_int_equal(g.out.install, 9);
    assert_int_equal(raft_wanted_snapshot(g.r).index, 0);
    rig_step(
        &g, (struct raft_event){.type = RAFT_EV_INSTALLED, .index = 9, .term = 2, .config = &four});
    assert_int_equal(rig_sent(&g, RAFT_MSG_APPEND_REPLY, &two)->index, 9);
    assert_int_equal(raft_commit_index(g.r), 9);
    assert_int_equal(raft_last_index(g.r), 9);
    assert_int_equal(raft_configuration(g.r)->n, 4);
    rig_append(&g, 2, 9, 2, 9, "2");
    assert_int_equal(g.out.persist.n_entries, 1);
    rig_end(&g);
}

static void servers_with_the_same_seed_have_different_election_timeouts(void **state)
{
    nsec_t deadlines[2];
    for (size_t i = 0; i < 2; i++) {
        const struct raft_options o = {.id = i ? two : me, .seed = 1};
        struct rig g = {0};
        assert_int_equal(raft_new(&o, &(struct raft_boot){.snap_config = rig_servers(3)}, 0, &g.r),
                         0);
        rig_tick(&g, NSEC_MIN);
        deadlines[i] = raft_deadline(g.r);
        rig_end(&g);
    }
    assert_int_not_equal(deadlines[0], deadlines[1]);
}

static void messages_survive_the_wire_and_cut_ones_are_refused(void **state)
{
    struct raft_entry *e[2] = {rig_entry(8, 3, "hello"), rig_entry(9, 4, "")};
    struct raft_msg m = {.type = RAFT_MSG_APPEND,
                         .from = two,
                         .to = me,
                         .term = 4,
                         .index = 7,
                         .index_term = 3,
                         .commit = 6,
                         .round = 300,
                         .entries = e,
                         .n_entries = 2};
    struct raft_msg back;
    struct buf b = {0};
    assert_int_equal(raft_msg_encode(&m, &b), 0);
    assert_int_equal(raft_msg_decode(b.p, b.n, &back), 0);
    assert_int_equal(back.n_entries, 2);
    assert_int_equal(back.entries[0]->index, 8);
    assert_int_equal(back.entries[1]->term, 4);
    assert_memory_equal(back.entries[0]->data, "hello", 5);
    assert_int_equal(back.commit, 6);
    raft_msg_clear(&back);
    for (size_t n = 0; n < b.n; n++)
        assert_int_equal(raft_msg_decode(b.p, n, &back), -EBADMSG);
    b.p[0] = 9;
    assert_int_equal(raft_msg_decode(b.p, b.n, &back), -EPROTO);
    buf_free(&b);
    raft_entry_unref(e[0]);
    raft_entry_unref(e[1]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_single_voter_leads_once_its_vote_is_persisted),
        cmocka_unit_test(an_earlier_write_does_not_make_the_own_vote_count),
        cmocka_unit_test(a_vote_leaves_only_once_it_is_persisted),
        cmocka_unit_test(a_vote_in_a_known_term_is_persisted_too),
        cmocka_unit_test(a_vote_goes_to_no_older_log),
        cmocka_unit_test(votes_compare_the_persisted_log),
        cmocka_unit_test(an_entry_is_acknowledged_once_it_is_persisted),
        cmocka_unit_test(a_heartbeat_is_not_answered_with_an_unchecked_suffix),
        cmocka_unit_test(what_one_leader_checked_is_not_reported_to_the_next),
        cmocka_unit_test(an_append_that_ends_after_a_term_change_is_not_reported),
        cmocka_unit_test(a_queued_message_of_an_earlier_term_is_not_sent),
        cmocka_unit_test(a_cut_suffix_does_not_count_as_persisted),
        cmocka_unit_test(after_a_cut_the_old_write_does_not_raise_what_is_persisted),
        cmocka_unit_test(what_is_cut_from_the_disk_is_not_vouched_for),
        cmocka_unit_test(entries_of_older_terms_are_not_committed_by_counting),
        cmocka_unit_test(a_leaders_own_copy_counts_once_it_is_persisted),
        cmocka_unit_test(a_leader_that_contradicts_a_committed_entry_stops_us),
        cmocka_unit_test(asking_for_votes_does_not_disturb_a_working_leader),
        cmocka_unit_test(a_leader_without_its_majority_steps_down),
        cmocka_unit_test(servers_change_one_at_a_time_and_an_uncommitted_change_rolls_back),
        cmocka_unit_test(a_follower_behind_the_log_is_sent_the_snapshot),
        cmocka_unit_test(an_installed_snapshot_replaces_the_log),
        cmocka_unit_test(servers_with_the_same_seed_have_different_election_timeouts),
        cmocka_unit_test(messages_survive_the_wire_and_cut_ones_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
