// SPDX-License-Identifier: Apache-2.0
#include "server/cluster.h"
#include "server/server_internal.h"
#include "tests/unit/server/fixture.h"
#include "tests/unit/cmocka_all.h"

static void entries_are_written_as_the_oldest_server_reads_them(void **state)
{
    struct server_intro said[] = {{.id = fx_id('s', 2), .command_version = 3},
                                  {.id = fx_id('s', 3)},
                                  {.id = fx_id('s', 4), .command_version = 1}};
    struct peer seen[] = {{.said = &said[0]}, {.said = &said[1]}, {.said = &said[2]}};
    struct raft_config c = {.n = 3};
    for (unsigned i = 0; i < 3; i++)
        c.servers[i] = (struct raft_server){.id = fx_id('s', i + 1), .voter = true};
    const struct uuid *self = &c.servers[0].id;
    assert_int_equal(cluster_command_version(&c, self, 3, 0, seen, 3), 1); /* one does not say */
    said[1].command_version = 2;
    assert_int_equal(cluster_command_version(&c, self, 3, 0, seen, 3), 2);
    said[1].command_version = 9;
    assert_int_equal(cluster_command_version(&c, self, 3, 0, seen, 3), 3); /* others do not count */
    assert_int_equal(cluster_command_version(&c, self, 3, 0, seen, 1),
                     1); /* one was not heard yet */
    assert_int_equal(cluster_command_version(&c, self, 3, 2, seen, 1), 2); /* It needs version 2. */
    said[0].command_version = 1;
    assert_int_equal(cluster_command_version(&c, self, 3, 2, seen, 1), 1);
    c.n = 1;
    assert_int_equal(cluster_command_version(&c, self, 3, 0, seen, 0), 3);
}

static unsigned lines, advices;

static void count_line(enum log_level level, const char *subsystem, const char *message)
{
    lines++;
    advices += strstr(message, "remove") != NULL;
}

static nsec_t stopped_clock(struct server_env *env)
{
    return 0;
}

/* A leader in a cluster of `own` servers hears twice from each server of a cluster of `theirs`. */
static const char *meet(struct fx *f, size_t own, size_t theirs, int64_t expect)
{
    struct server_env env = {.mono = stopped_clock};
    struct server s = {.env = &env, .state = f->st, .leader = true};
    struct raft_config c = {.n = own};
    struct uuid ids[3];
    struct server_intro said[3];
    struct peer seen[3];
    fx_server(f->a, &s);
    *OPTIONS(s) =
        (struct server_options){.data_dir = "/var/lib/nomad/server", .bootstrap_expect = expect};
    for (unsigned i = 0; i < 3; i++) {
        c.servers[i].id = fx_id('s', i);
        ids[i] = fx_id('t', i);
        said[i] = (struct server_intro){
            .id = ids[i], .name = "other", .rpc_addr = "10.0.0.1:4647", .cluster = {ids, theirs}};
        seen[i] = (struct peer){.said = &said[i]};
    }
    lines = advices = 0;
    log_tap(LOGL_ERROR, count_line);
    cluster_warn_of_strangers(&s, &c, seen, theirs);
    cluster_warn_of_strangers(&s, &c, seen, theirs);
    log_tap(LOGL_ERROR, NULL);
    assert_int_equal(lines, theirs);
    const char *warning = arena_strdup(f->a, server_cluster_warning(&s));
    cluster_warn_of_strangers(&s, &c, seen, 0);
    assert_null(server_cluster_warning(&s));
    return warning;
}

static void only_an_unused_single_server_is_told_to_remove_its_own_data(void **state)
{
    struct fx *f = *state;
    assert_non_null(strstr(meet(f, 1, 3, 1), "remove /var/lib/nomad/server on this machine"));
    assert_non_null(strstr(meet(f, 1, 1, 0), "this machine has begun a cluster of its own"));
    assert_non_null(strstr(meet(f, 1, 1, 1), "another cluster"));
    assert_int_equal(advices, 0);
    meet(f, 3, 1, 3);
    assert_int_equal(advices, 0);
    fx_add_job(f, fx_job(f, "web", 1), 1);
    meet(f, 1, 3, 3);
    assert_int_equal(advices, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(entries_are_written_as_the_oldest_server_reads_them),
        cmocka_unit_test_setup_teardown(only_an_unused_single_server_is_told_to_remove_its_own_data,
                                        fx_setup, fx_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
