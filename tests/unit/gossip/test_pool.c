// SPDX-License-Identifier: Apache-2.0
/* Members under virtual time: who sees whom, and how soon. */
#include "tests/unit/cmocka_all.h"

#include <errno.h>

#include "tests/unit/gossip/net.h"

static bool all_see(const struct test_net *t, int n, int whom, int status)
{
    for (int i = 0; i < n; i++)
        if (i != whom && t->pools[i].p && net_sees(t, i, whom) != status)
            return false;
    return true;
}

static bool all_alive(const struct test_net *t, int n)
{
    for (int i = 0; i < n; i++)
        if (!all_see(t, n, i, MEMBER_ALIVE))
            return false;
    return true;
}

static void start(struct test_net *t, int n)
{
    *t = (struct test_net){0};
    net_start(t);
    for (int i = 0; i < n; i++)
        net_boot(t, i, "a");
    for (int i = 1; i < n; i++)
        assert_int_equal(0, net_join(t, i, 0));
    net_wait(t, 10, all_alive(t, n));
}

static void members_hear_of_each_other_and_of_one_that_dies(void **state)
{
    struct test_net t;
    start(&t, 5);
    nsec_t then = t.now;
    net_kill(&t, 3);
    net_wait(&t, 120, all_see(&t, 5, 3, MEMBER_FAILED));
    /* Not rashly: a probe, others asked, and the time to object. */
    assert_true(t.now - then > 30 * NSEC_SEC);
    assert_true(net_sees(&t, 0, 1) == MEMBER_ALIVE);
    net_stop(&t);
}

static void nobody_is_lost_while_datagrams_are(void **state)
{
    struct test_net t;
    start(&t, 8);
    t.loss = 20;
    for (nsec_t until = t.now + NSEC_HOUR; t.now < until; net_step(&t))
        for (int i = 0; i < 8; i++)
            if (net_sees(&t, 0, i) != MEMBER_ALIVE)
                fail_msg("s%d is %d after %lld s", i, net_sees(&t, 0, i),
                         (long long)((t.now - until) / NSEC_SEC + 3600));
    net_stop(&t);
}

static void who_is_only_cut_off_from_one_stays(void **state)
{
    struct test_net t;
    start(&t, 4);
    t.cut[0][1] = t.cut[1][0] = true;
    for (nsec_t until = t.now + 10 * NSEC_MIN; t.now < until; net_step(&t))
        assert_int_equal(MEMBER_ALIVE, net_sees(&t, 0, 1));
    /* Others were asked, and said that it is there. */
    assert_true(t.said[GOSSIP_INDIRECT_PING] > 0);
    assert_int_equal(0, t.said[GOSSIP_SUSPECT]);
    net_stop(&t);
}

static void cut(struct test_net *t, int n, int who, bool off)
{
    for (int i = 0; i < n; i++)
        t->cut[i][who] = t->cut[who][i] = off && i != who;
}

static void a_suspect_can_say_that_it_lives(void **state)
{
    struct test_net t;
    start(&t, 4);
    cut(&t, 4, 2, true);
    for (nsec_t until = t.now + 25 * NSEC_SEC; t.now < until;)
        net_step(&t);
    assert_true(t.said[GOSSIP_SUSPECT] > 0);
    cut(&t, 4, 2, false);
    for (nsec_t until = t.now + 10 * NSEC_MIN; t.now < until; net_step(&t))
        assert_true(all_alive(&t, 4));
    net_stop(&t);
}

static void connections_do_where_datagrams_are_dropped(void **state)
{
    struct test_net t;
    start(&t, 2);
    t.no_udp[1] = true;
    for (nsec_t until = t.now + 5 * NSEC_MIN; t.now < until; net_step(&t))
        assert_int_equal(MEMBER_ALIVE, net_sees(&t, 0, 1));
    net_stop(&t);
}

static void halves_find_each_other_again(void **state)
{
    struct test_net t;
    start(&t, 4);
    for (int a = 0; a < 2; a++)
        for (int b = 2; b < 4; b++)
            t.cut[a][b] = t.cut[b][a] = true;
    net_wait(&t, 600,
             net_sees(&t, 0, 2) == MEMBER_FAILED && net_sees(&t, 0, 3) == MEMBER_FAILED &&
                 net_sees(&t, 2, 0) == MEMBER_FAILED && net_sees(&t, 2, 1) == MEMBER_FAILED);
    /* Nobody tells the dead any more. */
    for (nsec_t until = t.now + 10 * NSEC_MIN; t.now < until;)
        net_step(&t);
    memset(t.cut, 0, sizeof(t.cut));
    net_wait(&t, 600, all_alive(&t, 4));
    net_stop(&t);
}

static void one_that_leaves_has_left_and_not_failed(void **state)
{
    struct test_net t;
    start(&t, 4);
    nsec_t then = t.now;
    pool_leave(t.pools[2].p, t.now);
    net_wait(&t, 12, pool_left(t.pools[2].p));
    net_kill(&t, 2);
    net_wait(&t, 10, all_see(&t, 4, 2, MEMBER_LEFT));
    assert_true(t.now - then < 15 * NSEC_SEC);
    /* It may come back. */
    net_boot(&t, 2, "b");
    assert_int_equal(0, net_join(&t, 2, 0));
    net_wait(&t, 10, all_see(&t, 4, 2, MEMBER_ALIVE));
    net_stop(&t);
}

/* Serf reports a member as failed unless it has accepted that member's leave message first. */
static void a_state_exchange_does_not_cancel_a_leave(void **state)
{
    struct test_net t;
    start(&t, 3);
    pool_leave(t.pools[2].p, t.now);
    assert_int_equal(0, net_join(&t, 2, 0));
    assert_int_equal(0, net_join(&t, 1, 2));
    net_wait(&t, 10, all_see(&t, 3, 2, MEMBER_LEAVING));
    net_wait(&t, 10, all_see(&t, 3, 2, MEMBER_LEFT));
    net_stop(&t);
}

static void a_member_that_knows_of_a_leave_does_not_cancel_it_for_others(void **state)
{
    struct test_net t;
    start(&t, 3);
    pool_leave(t.pools[2].p, t.now);
    t.cut[2][1] = t.cut[0][1] = true;
    net_wait(&t, 10, net_sees(&t, 0, 2) == MEMBER_LEAVING);
    t.cut[2][1] = t.cut[0][1] = false;
    assert_int_equal(MEMBER_ALIVE, net_sees(&t, 1, 2));
    assert_int_equal(0, net_join(&t, 0, 1));
    net_wait(&t, 10, net_sees(&t, 1, 2) == MEMBER_LEAVING);
    net_stop(&t);
}

static void one_that_restarts_is_back_with_its_new_tags(void **state)
{
    struct test_net t;
    start(&t, 3);
    for (int i = 0; i < 3; i++) { /* its incarnation is one that they know already */
        char tag[2] = {(char)('b' + i), 0};
        net_kill(&t, 1);
        net_boot(&t, 1, tag);
        assert_int_equal(0, net_join(&t, 1, 2));
        net_wait(&t, 10, streq(net_tag(&t, 0, 1), tag) && net_sees(&t, 0, 1) == MEMBER_ALIVE);
    }
    net_stop(&t);
}

static void a_failed_one_leaves_by_force(void **state)
{
    struct test_net t;
    start(&t, 4);
    net_kill(&t, 3);
    net_wait(&t, 120, all_see(&t, 4, 3, MEMBER_FAILED));
    assert_int_equal(-ENOENT, pool_force_leave(t.pools[0].p, t.now, "nobody", false));
    assert_int_equal(0, pool_force_leave(t.pools[0].p, t.now, "s3", false));
    net_wait(&t, 10, all_see(&t, 4, 3, MEMBER_LEFT));
    assert_int_equal(0, pool_force_leave(t.pools[1].p, t.now, "s3", true));
    net_wait(&t, 10, all_see(&t, 4, 3, -1));
    net_stop(&t);
}

static void a_living_one_cannot_be_forced_out(void **state)
{
    struct test_net t;
    start(&t, 3);
    assert_int_equal(0, pool_force_leave(t.pools[0].p, t.now, "s1", false));
    assert_int_equal(MEMBER_LEAVING, net_sees(&t, 0, 1));
    net_wait(&t, 10, all_alive(&t, 3));
    net_stop(&t);
}

static bool no_strangers(void *ctx, const struct gossip_member *m, struct err *err)
{
    bool fine = streq(smap_get(&m->tags, "which"), "a");
    if (!fine)
        err_set(err, -EPERM, "member '%s' is not a server", m->name);
    return fine;
}

static void a_stranger_learns_nothing_of_us(void **state)
{
    struct test_net t = {.admit = no_strangers};
    net_start(&t);
    net_boot(&t, 0, "a");
    net_boot(&t, 1, "a");
    t.admit = NULL;
    net_boot(&t, 2, "stranger");
    assert_int_equal(0, net_join(&t, 1, 0));
    assert_int_equal(-EPERM, net_join(&t, 0, 2));
    assert_string_equal("member 's2' is not a server", t.pools[0].refused);
    assert_int_equal(-1, net_sees(&t, 2, 0));
    assert_int_equal(-EPERM, net_join(&t, 2, 0));
    assert_string_equal("refused: member 's2' is not a server", t.pools[2].refused);
    for (nsec_t until = t.now + 10 * NSEC_MIN; t.now < until; net_step(&t))
        assert_true(net_sees(&t, 2, 0) == -1 && net_sees(&t, 0, 2) == -1);
    net_stop(&t);
}

static void who_asks_is_answered_and_not_told_the_news(void **state)
{
    struct test_net t = {0};
    struct gossip_addr from = {.ip = {10, 0, 0, 99}, .ip_n = 4, .port = 4648};
    struct pool_out out = {0};
    cleanup_buf struct buf b = {0};
    net_start(&t);
    net_boot(&t, 0, "a");
    net_boot(&t, 1, "a");
    assert_int_equal(0, net_join(&t, 0, 1)); /* which is news */
    gossip_write(&b, GOSSIP_PING, &gossip_ping_schema, &(struct gossip_ping){.node = "s0"});
    assert_int_equal(0, pool_packet(t.pools[0].p, t.now, &from, buf_str(&b), &out));
    assert_int_equal(1, out.sends.n);
    assert_int_equal(GOSSIP_ACK, out.sends.items[0].plain.p[0]);
    pool_out_clear(&out);
    net_stop(&t);
}

static void a_key_is_changed_while_all_go_on(void **state)
{
    struct test_net t = {0};
    struct pool_out out = {0};
    struct str old = str_of("0123456789abcdef"), new = str_of("fedcba9876543210");
    static const char *const steps[] = {"install-key", "use-key", "remove-key"};
    net_start(&t);
    for (int i = 0; i < 3; i++) {
        keyring_install(&t.pools[i].keys, old, NULL);
        net_boot(&t, i, "a");
    }
    assert_int_equal(0, net_join(&t, 1, 0));
    assert_int_equal(0, net_join(&t, 2, 0));
    for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
        uint32_t id = pool_ask(t.pools[0].p, steps[i], i == 2 ? old : new, 8 * NSEC_SEC, &out);
        t.pools[0].answers.n = 0;
        assert_true(out.keys_changed);
        net_done(&t, 0, &out);
        net_wait(&t, 8, t.pools[0].answers.n == 3);
        for (size_t k = 0; k < 3; k++)
            assert_int_equal(id, t.pools[0].answers.items[k].query);
    }
    for (int i = 0; i < 3; i++) {
        assert_int_equal(1, t.pools[i].keys.n);
        assert_memory_equal(new.p, t.pools[i].keys.keys[0].bytes, 16);
    }
    for (nsec_t until = t.now + 5 * NSEC_MIN; t.now < until; net_step(&t))
        assert_true(all_alive(&t, 3));
    net_stop(&t);
}

/* What pool 0 hears about a member at 10.0.0.<host>. */
static void claim(struct test_net *t, const char *name, char host)
{
    static const char meta[] = "\xff\x80";
    char ip[4] = {10, 0, 0, host};
    struct gossip_alive a = {
        .incarnation = 99,
        .node = name,
        .addr = str_n(ip, 4),
        .port = 4648,
        .meta = str_of(meta),
        .versions = str_n("\1\5\2\2\5\4", GOSSIP_VERSIONS),
    };
    struct gossip_addr from = {.ip = {10, 0, 0, 9}, .ip_n = 4, .port = 4648};
    struct pool_out out = {0};
    cleanup_buf struct buf b = {0};
    gossip_write(&b, GOSSIP_ALIVE, &gossip_alive_schema, &a);
    assert_int_equal(0, pool_packet(t->pools[0].p, t->now, &from, buf_str(&b), &out));
    net_done(t, 0, &out);
}

static void a_name_belongs_to_who_has_it_until_he_leaves(void **state)
{
    struct test_net t;
    start(&t, 2);
    claim(&t, "s1", 77);
    assert_string_equal("a", net_tag(&t, 0, 1));
    claim(&t, "s0", 77);
    assert_true(t.pools[0].name_taken);
    pool_leave(t.pools[1].p, t.now);
    net_wait(&t, 12, net_sees(&t, 0, 1) == MEMBER_LEFT);
    claim(&t, "s1", 77);
    assert_string_equal("", net_tag(&t, 0, 1));
    assert_int_equal(MEMBER_ALIVE, net_sees(&t, 0, 1));
    net_stop(&t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(members_hear_of_each_other_and_of_one_that_dies),
        cmocka_unit_test(nobody_is_lost_while_datagrams_are),
        cmocka_unit_test(who_is_only_cut_off_from_one_stays),
        cmocka_unit_test(a_suspect_can_say_that_it_lives),
        cmocka_unit_test(connections_do_where_datagrams_are_dropped),
        cmocka_unit_test(halves_find_each_other_again),
        cmocka_unit_test(one_that_leaves_has_left_and_not_failed),
        cmocka_unit_test(a_state_exchange_does_not_cancel_a_leave),
        cmocka_unit_test(a_member_that_knows_of_a_leave_does_not_cancel_it_for_others),
        cmocka_unit_test(one_that_restarts_is_back_with_its_new_tags),
        cmocka_unit_test(a_failed_one_leaves_by_force),
        cmocka_unit_test(a_living_one_cannot_be_forced_out),
        cmocka_unit_test(a_stranger_learns_nothing_of_us),
        cmocka_unit_test(a_name_belongs_to_who_has_it_until_he_leaves),
        cmocka_unit_test(who_asks_is_answered_and_not_told_the_news),
        cmocka_unit_test(a_key_is_changed_while_all_go_on),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
