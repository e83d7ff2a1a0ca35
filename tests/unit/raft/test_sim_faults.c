// SPDX-License-Identifier: Apache-2.0
/* Tests that the faults of raft_sim stay within what Raft tolerates. The test replaces the rest of
 * the simulator, and takes the first alternative of each random choice. */
#include <limits.h>

#include "tests/sim/raft/sim.h"
#include "tests/unit/cmocka_all.h"

uint64_t sim_roll(struct sim *s, uint64_t n)
{
    return 0;
}

uint64_t sim_decide(struct sim *s, uint64_t n)
{
    return 0;
}

uint64_t sim_downtime(struct random_stream *from)
{
    return 0;
}

size_t sim_number(const struct sim *s, const struct node *n)
{
    return 0;
}

nsec_t sim_clock(const struct sim *s)
{
    return 0;
}

void sim_note(struct sim *s, const char *fmt, ...)
{
}

void sim_take_down(struct sim *s, struct node *n, bool power, uint64_t downtime)
{
}

/* With its old ID, it could vote twice in a term and lack entries that it has acknowledged. */
static void a_removed_server_whose_disk_is_wiped_gets_a_new_id(void **state)
{
    static struct sim s = {.n = 1, .calm = UINT_MAX, .settled = 1, .config_index = 1};
    struct node *removed = &s.nodes[0];
    replica_init(&removed->r, 1, 1);
    removed->word.term = 1;
    const struct uuid old_id = removed->r.id;
    trouble_make(&s);
    assert_int_equal(removed->word.term, 0);
    assert_false(uuid_eq(&removed->r.id, &old_id));
    replica_free(&removed->r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_removed_server_whose_disk_is_wiped_gets_a_new_id),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
