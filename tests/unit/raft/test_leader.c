// SPDX-License-Identifier: Apache-2.0
/* What a leader does beside committing: reads, changes of servers, transfers, servers that lag. */
#include "tests/unit/raft/rig.h"

/* A leader of three whose first entry is committed and applied; its log is old + 1 long. */
static void lead(struct rig *g, size_t old)
{
    rig_start(g, 3, 1, &"1111111"[7 - old]);
    rig_win(g);
    rig_persisted(g, g->out.persist.seq);
    rig_ack(g, &two, old + 1);
    assert_int_equal(raft_commit_index(g->r), old + 1);
    rig_step(g, (struct raft_event){.type = RAFT_EV_APPLIED, .index = old + 1});
}

static int propose(struct rig *g, const char *text)
{
    struct raft_entry *e = rig_entry(0, 0, text);
    struct raft_event ev = {.type = RAFT_EV_PROPOSE, .entries = &e, .n_entries = 1};
    int r = rig_step(g, ev);
    if (r < 0)
        raft_entry_unref(e);
    return r;
}

static int answer(struct rig *g, const struct uuid *from, uint64_t round)
{
    return rig_receive(g, (struct raft_msg){.type = RAFT_MSG_APPEND_REPLY,
                                            .from = *from,
                                            .term = raft_term(g->r),
                                            .index = 1,
                                            .round = round});
}

static void a_read_waits_for_a_round_begun_after_it(void **state)
{
    struct rig g;
    lead(&g, 0);
    rig_tick(&g, 100 * NSEC_MSEC);
    uint64_t before = rig_sent(&g, RAFT_MSG_APPEND, &two)->round;
    assert_int_equal(rig_step(&g, (struct raft_event){.type = RAFT_EV_READ, .seq = 7}), 0);
    uint64_t round = rig_sent(&g, RAFT_MSG_APPEND, &two)->round;
    assert_true(round > before);
    answer(&g, &two, before);
    assert_int_equal(g.out.read_seq, 0);
    answer(&g, &three, round);
    assert_int_equal(g.out.read_seq, 7);
    assert_int_equal(g.out.read_index, 1);
    answer(&g, &two, round);
    assert_int_equal(g.out.read_seq, 0);
    rig_end(&g);
}

static void a_new_leaders_read_waits_for_its_first_entry(void **state)
{
    struct rig g;
    rig_start(&g, 3, 2, "12");
    rig_win(&g);
    rig_step(&g, (struct raft_event){.type = RAFT_EV_READ, .seq = 1});
    answer(&g, &two, rig_sent(&g, RAFT_MSG_APPEND, &two)->round);
    assert_int_equal(g.out.read_seq, 1);
    assert_int_equal(g.out.read_index, 3);
    rig_end(&g);
}

static void who_does_not_lead_reads_nothing(void **state)
{
    struct rig g;
    lead(&g, 0);
    rig_step(&g, (struct raft_event){.type = RAFT_EV_READ, .seq = 1});
    uint64_t round = rig_sent(&g, RAFT_MSG_APPEND, &two)->round;
    rig_append(&g, 9, 1, 2, 1, "");
    assert_int_equal(rig_step(&g, (struct raft_event){.type = RAFT_EV_READ, .seq = 2}), -ENOTCONN);
    answer(&g, &two, round);
    assert_int_equal(g.out.read_seq, 0);
    rig_end(&g);
}

static void the_only_voter_answers_reads_at_once(void **state)
{
    struct rig g;
    rig_start(&g, 1, 0, "");
    rig_tick(&g, 0);
    rig_persisted(&g, g.out.persist.seq);
    rig_persisted(&g, g.out.persist.seq);
    rig_step(&g, (struct raft_event){.type = RAFT_EV_READ, .seq = 3});
    assert_int_equal(g.out.read_seq, 3);
    assert_int_equal(g.out.read_index, 1);
    rig_end(&g);
}

static void servers_without_a_vote_get_the_log_and_do_not_count(void **state)
{
    struct rig g;
    struct raft_config c = rig_servers(4);
    const struct uuid four = {{4}};
    lead(&g, 0);
    c.servers[3].voter = false;
    assert_int_equal(rig_propose_config(&g, &c), 0);
    uint64_t seq = g.out.persist.seq;
    assert_non_null(rig_sent(&g, RAFT_MSG_APPEND, &four));
    rig_persisted(&g, seq);
    rig_ack(&g, &four, 2);
    assert_int_equal(raft_commit_index(g.r), 1);
    rig_ack(&g, &three, 2);
    assert_int_equal(raft_commit_index(g.r), 2);
    rig_end(&g);
}

static void a_leader_without_a_vote_steps_down_once_that_is_committed(void **state)
{
    for (size_t removed = 0; removed < 2; removed++) {
        struct rig g;
        struct raft_config c = rig_servers(3);
        lead(&g, 0);
        c.servers[0].voter = false;
        if (removed)
            c.servers[0] = c.servers[--c.n];
        assert_int_equal(rig_propose_config(&g, &c), 0);
        rig_persisted(&g, g.out.persist.seq);
        rig_ack(&g, &two, 2);
        assert_int_equal(raft_commit_index(g.r), 1);
        rig_ack(&g, &three, 2);
        assert_int_equal(raft_commit_index(g.r), 2);
        assert_int_equal(rig_sent(&g, RAFT_MSG_APPEND, &two)->commit, 2);
        assert_int_equal(raft_role(g.r), RAFT_FOLLOWER);
        assert_true(raft_deadline(g.r) == INT64_MAX);
        rig_end(&g);
    }
}

/* The others may hold less of the log than the one that is going. */
static void whose_removal_is_not_committed_stands_for_election(void **state)
{
    struct rig g;
    struct raft_config c = {.n = 1, .servers = {{.id = two, .voter = true}}};
    rig_start(&g, 2, 2, "12");
    struct buf b = {0};
    raft_config_encode(&c, &b);
    struct raft_entry *e = raft_entry_new(RAFT_ENTRY_CONFIG, b.p, b.n);
    buf_free(&b);
    e->index = 3;
    e->term = 2;
    rig_receive(&g, (struct raft_msg){.type = RAFT_MSG_APPEND,
                                      .from = two,
                                      .term = 2,
                                      .index = 2,
                                      .index_term = 2,
                                      .entries = &e,
                                      .n_entries = 1});
    raft_entry_unref(e);
    assert_int_equal(raft_configuration(g.r)->n, 1);
    rig_win(&g);
    rig_persisted(&g, g.out.persist.seq);
    assert_int_equal(raft_commit_index(g.r), 0);
    rig_ack(&g, &two, 4);
    assert_int_equal(raft_commit_index(g.r), 4);
    assert_int_equal(raft_role(g.r), RAFT_FOLLOWER);
    assert_true(raft_deadline(g.r) == INT64_MAX);
    rig_end(&g);
}

static void the_configuration_for_a_snapshot_omits_later_changes(void **state)
{
    struct rig g;
    const struct raft_config four = rig_servers(4);
    lead(&g, 0);
    assert_int_equal(rig_propose_config(&g, &four), 0);
    assert_int_equal(raft_configuration_at(g.r, 1)->n, 3);
    assert_int_equal(raft_configuration_at(g.r, 2)->n, 4);
    rig_end(&g);
}

static void leadership_goes_to_one_that_has_the_whole_log(void **state)
{
    struct rig g;
    lead(&g, 0);
    propose(&g, "x");
    rig_persisted(&g, g.out.persist.seq);
    assert_int_equal(rig_step(&g, (struct raft_event){.type = RAFT_EV_TRANSFER, .to = two}), 0);
    assert_null(rig_sent(&g, RAFT_MSG_TIMEOUT_NOW, &two));
    assert_int_equal(propose(&g, "y"), -EAGAIN);
    rig_ack(&g, &two, 2);
    assert_non_null(rig_sent(&g, RAFT_MSG_TIMEOUT_NOW, &two));
    assert_true(raft_handing_over(g.r));
    for (int i = 0; i < 11; i++) {
        rig_tick(&g, 100 * NSEC_MSEC);
        answer(&g, &three, 0);
    }
    assert_false(raft_handing_over(g.r));
    assert_int_equal(propose(&g, "y"), 0);
    assert_int_equal(rig_step(&g, (struct raft_event){.type = RAFT_EV_TRANSFER, .to = me}),
                     -EINVAL);
    rig_end(&g);
}

static void what_was_proposed_is_committed_before_leadership_goes(void **state)
{
    struct rig g;
    lead(&g, 0);
    propose(&g, "x");
    uint64_t seq = g.out.persist.seq;
    assert_int_equal(rig_step(&g, (struct raft_event){.type = RAFT_EV_TRANSFER, .to = two}), 0);
    rig_ack(&g, &two, 2);
    assert_null(rig_sent(&g, RAFT_MSG_TIMEOUT_NOW, &two));
    rig_persisted(&g, seq);
    assert_int_equal(raft_commit_index(g.r), 2);
    assert_non_null(rig_sent(&g, RAFT_MSG_TIMEOUT_NOW, &two));
    rig_end(&g);
}

static void who_is_told_to_lead_asks_for_votes_at_once(void **state)
{
    struct rig g;
    rig_start(&g, 3, 2, "12");
    rig_append(&g, 2, 2, 2, 2, "");
    rig_receive(&g, (struct raft_msg){.type = RAFT_MSG_TIMEOUT_NOW, .from = two, .term = 2});
    rig_persisted(&g, g.out.persist.seq);
    const struct raft_msg *m = rig_sent(&g, RAFT_MSG_VOTE, &three);
    assert_true(m->transfer);
    assert_int_equal(m->term, 3);
    rig_end(&g);
}

static void entries_that_left_memory_come_from_the_disk(void **state)
{
    struct rig g;
    lead(&g, 4);
    rig_ack(&g, &three, 0);
    assert_int_equal(g.out.n_loads, 0); /* it is heard of, so they stay for now */
    assert_int_equal(rig_sent(&g, RAFT_MSG_APPEND, &three)->n_entries, 5);
    rig_tick(&g, 600 * NSEC_MSEC);
    rig_ack(&g, &two, 5);
    rig_tick(&g, 600 * NSEC_MSEC);
    assert_null(raft_entry_at(g.r, 5));
    assert_int_equal(raft_term_at(g.r, 5), 2);
    /* It comes back, and lost everything on its way. */
    rig_receive(
        &g,
        (struct raft_msg){
            .type = RAFT_MSG_APPEND_REPLY, .from = three, .term = 2, .index = 5, .reject = true});
    rig_ack(&g, &three, 2);
    assert_int_equal(g.out.n_loads, 1);
    assert_int_equal(g.out.loads[0].index, 3);
    struct raft_entry *e[2] = {rig_entry(3, 1, "a"), rig_entry(4, 2, "b")};
    struct raft_event ev = {
        .type = RAFT_EV_LOADED, .to = three, .index = 3, .entries = e, .n_entries = 2};
    rig_step(&g, ev); /* entry 4 is of term 1 here: they were read while the log changed */
    assert_null(rig_sent(&g, RAFT_MSG_APPEND, &three));
    rig_tick(&g, 100 * NSEC_MSEC);
    assert_int_equal(g.out.loads[0].index, 3);
    e[1]->term = 1;
    rig_step(&g, ev);
    assert_int_equal(rig_sent(&g, RAFT_MSG_APPEND, &three)->n_entries, 2);
    assert_int_equal(g.out.loads[0].index, 5);
    raft_entry_unref(e[0]);
    raft_entry_unref(e[1]);
    rig_end(&g);
}

static void only_so_much_is_under_way_to_one_server(void **state)
{
    struct rig g;
    static char big[(1 << 20) + 1];
    memset(big, 'x', sizeof(big) - 1);
    lead(&g, 0);
    rig_ack(&g, &three, 1);
    size_t sent = 0;
    for (int i = 0; i < 12; i++) {
        assert_int_equal(propose(&g, big), 0);
        sent += rig_sent(&g, RAFT_MSG_APPEND, &three) != NULL;
    }
    assert_int_equal(sent, 8);
    rig_ack(&g, &three, 4);
    assert_int_equal(rig_sent(&g, RAFT_MSG_APPEND, &three)->index, 9);
    rig_end(&g);
}

static void a_snapshot_that_cannot_be_had_is_replaced_by_the_newest(void **state)
{
    struct rig g;
    lead(&g, 4);
    rig_step(&g, (struct raft_event){.type = RAFT_EV_SNAPSHOT, .index = 4, .log_index = 4});
    struct raft_msg lost = {
        .type = RAFT_MSG_APPEND_REPLY, .from = three, .term = 2, .index = 4, .reject = true};
    rig_receive(&g, lost);
    assert_int_equal(rig_sent(&g, RAFT_MSG_SNAPSHOT, &three)->index, 4);
    rig_step(&g, (struct raft_event){.type = RAFT_EV_SNAPSHOT, .index = 5, .log_index = 5});
    assert_int_equal(raft_needed_index(g.r), 4);
    rig_tick(&g, 100 * NSEC_MSEC);
    assert_int_equal(rig_sent(&g, RAFT_MSG_SNAPSHOT, &three)->index, 4);
    lost.type = RAFT_MSG_SNAPSHOT_REPLY;
    rig_receive(&g, lost);
    rig_tick(&g, 100 * NSEC_MSEC);
    assert_int_equal(rig_sent(&g, RAFT_MSG_SNAPSHOT, &three)->index, 5);
    rig_end(&g);
}

static void a_cluster_begins_once(void **state)
{
    struct rig g;
    struct raft_config c = rig_servers(1);
    rig_start(&g, 0, 0, "");
    assert_true(raft_deadline(g.r) == INT64_MAX);
    struct raft_event ev = {.type = RAFT_EV_BOOTSTRAP, .config = &c};
    assert_int_equal(rig_step(&g, ev), 0);
    assert_int_equal(g.out.persist.n_entries, 1);
    assert_int_equal(g.out.persist.hard.term, 1);
    assert_int_equal(rig_step(&g, ev), -EEXIST);
    rig_tick(&g, 0);
    assert_int_equal(raft_role(g.r), RAFT_CANDIDATE);
    rig_end(&g);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_read_waits_for_a_round_begun_after_it),
        cmocka_unit_test(a_new_leaders_read_waits_for_its_first_entry),
        cmocka_unit_test(who_does_not_lead_reads_nothing),
        cmocka_unit_test(the_only_voter_answers_reads_at_once),
        cmocka_unit_test(servers_without_a_vote_get_the_log_and_do_not_count),
        cmocka_unit_test(a_leader_without_a_vote_steps_down_once_that_is_committed),
        cmocka_unit_test(whose_removal_is_not_committed_stands_for_election),
        cmocka_unit_test(the_configuration_for_a_snapshot_omits_later_changes),
        cmocka_unit_test(leadership_goes_to_one_that_has_the_whole_log),
        cmocka_unit_test(what_was_proposed_is_committed_before_leadership_goes),
        cmocka_unit_test(who_is_told_to_lead_asks_for_votes_at_once),
        cmocka_unit_test(entries_that_left_memory_come_from_the_disk),
        cmocka_unit_test(only_so_much_is_under_way_to_one_server),
        cmocka_unit_test(a_snapshot_that_cannot_be_had_is_replaced_by_the_newest),
        cmocka_unit_test(a_cluster_begins_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
