// SPDX-License-Identifier: Apache-2.0
#include <stdio.h>

#include "server/membership/autopilot.h"
#include "tests/unit/server/fixture.h"
#include "tests/unit/cmocka_all.h"

#define T (1000 * NSEC_SEC)

static const struct autopilot_config config = {.cleanup_dead_servers = true,
                                               .server_stabilization_time = 10 * NSEC_SEC};

static const char *const addresses[] = {"10.0.0.0:1", "10.0.0.1:1", "10.0.0.2:1",
                                        "10.0.0.3:1", "10.0.0.4:1", "10.0.0.5:1"};

/* A healthy voter. */
static struct autopilot_row row(unsigned n)
{
    struct autopilot_row r = {.server = {.id = fx_id('s', n), .voter = true},
                              .member = true,
                              .reached_at = addresses[n],
                              .healthy_since = T - 60 * NSEC_SEC};
    snprintf(r.server.address, sizeof(r.server.address), "%s", addresses[n]);
    return r;
}

static struct autopilot_row dead(unsigned n)
{
    struct autopilot_row r = row(n);
    r.dead = true;
    r.reached_at = NULL;
    r.healthy_since = 0;
    return r;
}

static struct autopilot_row without_vote(unsigned n, nsec_t healthy_for)
{
    struct autopilot_row r = row(n);
    r.server.voter = false;
    r.healthy_since = healthy_for ? T - healthy_for : 0;
    return r;
}

static void expect_step(const struct autopilot_row *rows, size_t n, enum autopilot_what what,
                        unsigned server)
{
    struct autopilot_step s = autopilot_next(&config, rows, n, T);
    struct uuid id = fx_id('s', server);
    assert_int_equal(s.what, what);
    if (what)
        assert_true(uuid_eq(&s.server.id, &id));
}

static void healthy_servers_are_left_alone(void **state)
{
    const struct autopilot_row rows[] = {row(1), row(2), row(3)};
    expect_step(rows, 3, AUTOPILOT_NOTHING, 0);
}

static void a_new_server_gets_a_vote_once_it_was_healthy_for_a_while(void **state)
{
    struct autopilot_row rows[] = {row(1), row(2), row(3)};
    rows[2].member = rows[2].server.voter = false;
    expect_step(rows, 3, AUTOPILOT_ADD, 3);
    assert_false(autopilot_next(&config, rows, 3, T).server.voter);
    rows[2] = without_vote(3, 0);
    expect_step(rows, 3, AUTOPILOT_NOTHING, 0);
    rows[2] = without_vote(3, 9 * NSEC_SEC);
    expect_step(rows, 3, AUTOPILOT_NOTHING, 0);
    rows[2] = without_vote(3, 10 * NSEC_SEC);
    expect_step(rows, 3, AUTOPILOT_PROMOTE, 3);
    assert_true(autopilot_next(&config, rows, 3, T).server.voter);
}

static void strangers_stay_outside(void **state)
{
    struct autopilot_row rows[] = {row(1), row(2)};
    rows[1].member = rows[1].server.voter = false;
    rows[1].stranger = true;
    expect_step(rows, 2, AUTOPILOT_NOTHING, 0);
}

static void a_dead_voter_goes_only_where_fewer_have_to_agree_without_it(void **state)
{
    const struct autopilot_row three[] = {row(1), row(2), dead(3)};
    expect_step(three, 3, AUTOPILOT_NOTHING, 0);
    const struct autopilot_row four[] = {row(1), row(2), dead(3), row(4)};
    expect_step(four, 4, AUTOPILOT_REMOVE, 3);
    struct autopilot_config c = config;
    c.min_quorum = 4;
    assert_int_equal(autopilot_next(&c, four, 4, T).what, AUTOPILOT_NOTHING);
    c = config;
    c.cleanup_dead_servers = false;
    assert_int_equal(autopilot_next(&c, four, 4, T).what, AUTOPILOT_NOTHING);
}

static void one_that_comes_back_without_its_disk_replaces_itself(void **state)
{
    struct autopilot_row rows[] = {row(1), row(2), dead(3), row(4)};
    rows[2].dead = false; /* it was there a moment ago */
    rows[3].member = rows[3].server.voter = false;
    rows[3].reached_at = addresses[3];
    expect_step(rows, 4, AUTOPILOT_REMOVE, 3);
    expect_step((struct autopilot_row[]){rows[0], rows[1], rows[3]}, 3, AUTOPILOT_ADD, 4);
}

static void a_server_that_moved_is_followed(void **state)
{
    struct autopilot_row rows[] = {row(1), row(2), row(3)};
    rows[1].reached_at = addresses[5];
    expect_step(rows, 3, AUTOPILOT_MOVE, 2);
    struct autopilot_step s = autopilot_next(&config, rows, 3, T);
    assert_string_equal(s.server.address, addresses[5]);
    assert_true(s.server.voter);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(healthy_servers_are_left_alone),
        cmocka_unit_test(a_new_server_gets_a_vote_once_it_was_healthy_for_a_while),
        cmocka_unit_test(strangers_stay_outside),
        cmocka_unit_test(a_dead_voter_goes_only_where_fewer_have_to_agree_without_it),
        cmocka_unit_test(one_that_comes_back_without_its_disk_replaces_itself),
        cmocka_unit_test(a_server_that_moved_is_followed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
