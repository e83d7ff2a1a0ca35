// SPDX-License-Identifier: Apache-2.0
/* Servers that meet for the first time, in one process: who hears of whom, and when, is chance. */
#include "base/hash.h"
#include "server/membership/founding.h"
#include "tests/unit/server/fixture.h"
#include "tests/unit/cmocka_all.h"

enum { SERVERS = 7, EXPECT = 3 };
#define STEP (100 * NSEC_MSEC)

struct heard {
    struct server_intro said;
    nsec_t at; /* when it was asked; 0: never */
};
struct place {
    struct server_intro self;
    struct founding f;
    struct heard heard[SERVERS];
    unsigned taken; /* into so many clusters */
    nsec_t learns;  /* that it has one */
};
struct world {
    struct place places[SERVERS];
    bool link[SERVERS][SERVERS];
    uint64_t dice;
    nsec_t now;
    size_t clusters;
};

static uint64_t roll(struct world *w, uint64_t n)
{
    w->dice = hash_bytes(&w->dice, sizeof(w->dice), 1);
    return w->dice % n;
}

static void boot(struct world *w, size_t i)
{
    struct server_intro self = {.id = fx_id('s', (unsigned)i + 1), .expect = EXPECT};
    w->places[i] =
        (struct place){.self = self, .taken = w->places[i].taken, .learns = w->places[i].learns};
    founding_start(&w->places[i].f, w->now);
}

static void ask(struct world *w, size_t i, size_t k)
{
    struct place *to = &w->places[k];
    if (i != k && w->link[i][k])
        w->places[i].heard[k] = (struct heard){to->self, w->now};
}

static bool has_cluster(const struct world *w, const struct place *p)
{
    return p->learns && w->now >= p->learns;
}

/* As src/server/cluster.c does it. */
static void consider(struct world *w, struct place *p)
{
    const struct server_intro *others[SERVERS];
    size_t n = 0;
    for (size_t k = 0; k < SERVERS; k++)
        if (p->heard[k].at && w->now - p->heard[k].at < FOUNDING_FRESH &&
            !has_cluster(w, &w->places[k]))
            others[n++] = &p->heard[k].said;
    p->self.founder = founding_name(&p->f, &p->self, others, n, w->now);
    size_t with = founding_begin(&p->self.founder, &p->self, others, n);
    if (!with)
        return;
    w->clusters++;
    p->taken++;
    p->learns = w->now;
    for (size_t i = 0; i < with; i++)
        for (size_t k = 0; k < SERVERS; k++)
            if (uuid_eq(&w->places[k].self.id, &others[i]->id)) {
                w->places[k].taken++;
                w->places[k].learns = w->now + (nsec_t)roll(w, 20) * STEP;
            }
}

static void run(struct world *w, size_t servers, size_t steps, bool trouble)
{
    for (size_t i = 0; i < servers; i++)
        boot(w, i);
    for (size_t t = 0; t < steps; t++) {
        w->now += STEP;
        for (size_t i = 0; i < servers; i++) {
            if (trouble && roll(w, 100) == 0)
                w->link[i][roll(w, servers)] ^= true;
            if (trouble && roll(w, 300) == 0)
                boot(w, i);
            ask(w, i, roll(w, servers));
            if (!has_cluster(w, &w->places[i]))
                consider(w, &w->places[i]);
        }
    }
}

static void three_servers_begin_one_cluster_soon(void **state)
{
    for (uint64_t seed = 0; seed < 200; seed++) {
        struct world w = {.dice = seed, .now = NSEC_SEC};
        memset(w.link, true, sizeof(w.link));
        run(&w, 3, 80, false);
        assert_int_equal(w.clusters, 1);
        for (size_t i = 0; i < 3; i++)
            assert_int_equal(w.places[i].taken, 1);
    }
}

static void no_server_is_taken_into_two_clusters(void **state)
{
    size_t clusters = 0;
    for (uint64_t seed = 0; seed < 3000; seed++) {
        struct world w = {.dice = seed, .now = NSEC_SEC};
        run(&w, SERVERS, 600, true);
        clusters += w.clusters;
        for (size_t i = 0; i < SERVERS; i++)
            if (w.places[i].taken > 1)
                fail_msg("seed %llu: server %zu is in %u clusters", (unsigned long long)seed, i,
                         w.places[i].taken);
    }
    assert_true(clusters > 1000);
}

static void nobody_begins_with_fewer_than_expected(void **state)
{
    struct world w = {.dice = 1, .now = NSEC_SEC};
    memset(w.link, true, sizeof(w.link));
    run(&w, 2, 600, false);
    assert_int_equal(w.clusters, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(three_servers_begin_one_cluster_soon),
        cmocka_unit_test(no_server_is_taken_into_two_clusters),
        cmocka_unit_test(nobody_begins_with_fewer_than_expected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
