// SPDX-License-Identifier: Apache-2.0
#include "server/cluster.h"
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(entries_are_written_as_the_oldest_server_reads_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
