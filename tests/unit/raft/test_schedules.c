// SPDX-License-Identifier: Apache-2.0
/* Three whole servers and a network that a test directs: the schedules with which a shipped Raft
 * library lost acknowledged writes. */
#include "tests/unit/cmocka_all.h"

#include "tests/support/raft/replica.h"

enum { A, B, C, N };

struct cluster {
    struct replica r[N];
    bool up[N];
    nsec_t now;
    size_t candidate; /* nobody else's pre-votes pass */
    /* What else may pass. */
    bool (*passes)(size_t from, size_t to, const struct raft_msg *m);
    VEC(uint32_t) acked;
};

static bool everything(size_t from, size_t to, const struct raft_msg *m)
{
    return true;
}

static void on_acked(void *ctx, struct replica *r, uint32_t value)
{
    struct cluster *c = ctx;
    assert_int_equal(vec_push(&c->acked, value), 0);
}

static void start(struct cluster *c, size_t i)
{
    struct err err = {{0}};
    assert_int_equal(replica_start(&c->r[i], c->now, &err), 0);
    c->up[i] = true;
}

static void stop(struct cluster *c, size_t i)
{
    replica_stop(&c->r[i]);
    c->up[i] = false;
}

static void cluster_start(struct cluster *c)
{
    struct raft_config servers = {.n = N};
    *c = (struct cluster){.passes = everything};
    for (size_t i = 0; i < N; i++)
        servers.servers[i] = (struct raft_server){.id = {{(uint8_t)(i + 1)}}, .voter = true};
    for (size_t i = 0; i < N; i++) {
        replica_init(&c->r[i], (uint8_t)(i + 1), i);
        c->r[i].bootstrap = servers;
        c->r[i].ctx = c;
        c->r[i].acked_cb = on_acked;
        c->r[i].batch_entries = 1;
        c->r[i].snapshot_every = 1000;
        start(c, i);
    }
}

static void cluster_end(struct cluster *c)
{
    for (size_t i = 0; i < N; i++)
        replica_free(&c->r[i]);
    vec_free(&c->acked);
}

static void deliver(struct cluster *c, size_t from)
{
    struct replica *r = &c->r[from];
    VEC(struct raft_msg) all = {r->outbox.items, r->outbox.n, r->outbox.cap};
    r->outbox.items = NULL;
    r->outbox.n = r->outbox.cap = 0;
    for (size_t i = 0; i < all.n; i++) {
        size_t to = all.items[i].to.b[0] - 1u;
        bool asks = all.items[i].type == RAFT_MSG_PREVOTE && from != c->candidate;
        if (c->up[to] && !asks && c->passes(from, to, &all.items[i]))
            assert_true(replica_receive(&c->r[to], c->now, &all.items[i]) >= 0);
        raft_msg_clear(&all.items[i]);
    }
    vec_free(&all);
}

static void run(struct cluster *c, int ms)
{
    struct err err = {{0}};
    for (; ms > 0; ms--) {
        c->now += NSEC_MSEC;
        for (size_t i = 0; i < N; i++)
            if (c->up[i] && replica_settle(&c->r[i], c->now, &err) < 0)
                fail_msg("server %zu: %s", i, err.text);
        for (size_t i = 0; i < N; i++)
            if (c->up[i])
                deliver(c, i);
    }
}

static void lead(struct cluster *c, size_t who)
{
    c->candidate = who;
    while (raft_role(c->r[who].raft) != RAFT_LEADER)
        run(c, 1);
}

static bool holds(const struct replica *r, uint32_t value)
{
    for (size_t i = 0; i < r->values.n; i++)
        if (r->values.items[i] == value)
            return true;
    return false;
}

static void all_acked_are_there(const struct cluster *c, size_t who)
{
    for (size_t i = 0; i < c->acked.n; i++)
        if (!holds(&c->r[who], c->acked.items[i]))
            fail_msg("the acknowledged %u is lost", c->acked.items[i]);
}

static bool not_with_a(size_t from, size_t to, const struct raft_msg *m)
{
    return from != A && to != A;
}
static bool not_with_c(size_t from, size_t to, const struct raft_msg *m)
{
    return from != C && to != C;
}
static bool not_with_c_nor_entries(size_t from, size_t to, const struct raft_msg *m)
{
    return from != C && to != C && m->n_entries == 0;
}

/* An old leader holds entries nobody else has. A new one, which is heard only by it, writes while
 * heartbeats are answered. The library answered them with its last entry, checked or not; that
 * counted for the new leader's writes, and they were gone once it failed. */
static void an_old_leaders_entries_do_not_vouch_for_a_new_ones(void **state)
{
    struct cluster c;
    cluster_start(&c);
    c.passes = not_with_c;
    lead(&c, A);
    run(&c, 50);
    c.passes = not_with_a;
    for (uint32_t i = 0; i < 20; i++)
        assert_int_equal(replica_propose(&c.r[A], c.now, 100 + i), 0);
    lead(&c, B);
    run(&c, 50);
    c.passes = not_with_c_nor_entries;
    run(&c, 5);
    size_t before = c.acked.n;
    for (uint32_t i = 0; i < 30; i++)
        assert_int_equal(replica_propose(&c.r[B], c.now, 200 + i), 0);
    run(&c, 900);
    assert_int_equal(raft_role(c.r[B].raft), RAFT_LEADER);
    assert_int_equal(c.acked.n, before);
    stop(&c, B);
    c.passes = everything;
    lead(&c, A);
    run(&c, 500);
    all_acked_are_there(&c, A);
    all_acked_are_there(&c, C);
    cluster_end(&c);
}

static uint64_t last_shown; /* the last entry that A may show to B */

static bool a_shows_old_entries_to_b(size_t from, size_t to, const struct raft_msg *m)
{
    bool old = m->n_entries == 0 || m->entries[m->n_entries - 1]->index <= last_shown;
    return from != C && to != C && old;
}
static bool c_gets_votes_but_no_entries_through(size_t from, size_t to, const struct raft_msg *m)
{
    return from != A && to != A && m->n_entries == 0;
}

/* Figure 8 of the Raft paper. A leader brings an entry of an older term to a majority. The library
 * committed it by counting; then a server with a later term's entry was elected and wrote over what
 * had been acknowledged and applied. */
static void an_older_terms_entry_is_not_committed_by_counting(void **state)
{
    struct cluster c;
    cluster_start(&c);
    c.passes = not_with_c_nor_entries;
    lead(&c, A);
    assert_int_equal(replica_propose(&c.r[A], c.now, 1), 0);
    last_shown = raft_last_index(c.r[A].raft);
    run(&c, 5);
    stop(&c, A);
    c.passes = c_gets_votes_but_no_entries_through;
    lead(&c, C); /* its first entry takes the same place, in a later term */
    run(&c, 5);
    stop(&c, C);
    start(&c, A);
    c.passes = a_shows_old_entries_to_b;
    lead(&c, A);
    run(&c, 900);
    assert_int_equal(raft_term_at(c.r[B].raft, last_shown), 2); /* a majority has it */
    assert_true(raft_commit_index(c.r[A].raft) < last_shown);
    stop(&c, A);
    start(&c, C);
    c.passes = everything;
    lead(&c, C);
    start(&c, A);
    run(&c, 500);
    for (size_t i = 0; i < N; i++)
        assert_false(holds(&c.r[i], 1));
    cluster_end(&c);
}

static bool never(void *ctx, struct replica *r)
{
    return false;
}

static void a_snapshot_waits_until_the_state_may_be_saved(void **state)
{
    struct cluster c;
    cluster_start(&c);
    c.r[A].snapshot_every = 1;
    c.r[A].may_save_cb = never;
    lead(&c, A);
    assert_int_equal(replica_propose(&c.r[A], c.now, 1), 0);
    run(&c, 500);
    assert_int_equal(c.r[A].snap_index, 0);
    c.r[A].may_save_cb = NULL;
    assert_int_equal(replica_propose(&c.r[A], c.now, 2), 0);
    run(&c, 500);
    assert_int_equal(c.r[A].snap_index, c.r[A].applied);
    cluster_end(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_old_leaders_entries_do_not_vouch_for_a_new_ones),
        cmocka_unit_test(an_older_terms_entry_is_not_committed_by_counting),
        cmocka_unit_test(a_snapshot_waits_until_the_state_may_be_saved),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
