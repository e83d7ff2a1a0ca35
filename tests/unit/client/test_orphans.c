// SPDX-License-Identifier: Apache-2.0
/* Tests how long a client keeps allocations after its servers have lost their state. */
#include "client/node/client_internal.h"
#include "client/node/client_orphans.h"
#include "tests/unit/cmocka_all.h"

static struct {
    struct client c;
    struct alloc_runner ar;
    struct client_allocs_reply list;
    struct client_settings settings;
    nsec_t elapsed;
} w;

nsec_t now_mono(void)
{
    return NSEC_HOUR + w.elapsed;
}

nsec_t now_wall(void)
{
    return now_mono();
}

void uuid_random(struct uuid *ret)
{
    memset(ret, 0x5a, sizeof(*ret));
}

static int set_up(void **state)
{
    arena_free(w.c.arena);
    memset(&w, 0, sizeof(w));
    w.c.arena = arena_new(0);
    w.c.env.config.settings = &w.settings;
    client_orphans_new(&w.c);
    w.list.epoch = 1;
    list_init(&w.c.allocs.all);
    list_add_tail(&w.c.allocs.all, &w.ar.node);
    return 0;
}

static bool keeps(bool is_blank)
{
    return client_keep_orphans(&w.c, &w.list, is_blank);
}

static void pass(nsec_t time)
{
    w.elapsed += time;
}

static void orphans_are_kept_until_the_operator_decides(void **state)
{
    assert_int_equal(client_release_orphans(&w.c), 0); /* It does not count for a later loss. */
    assert_true(keeps(true));
    pass(100 * NSEC_HOUR);
    assert_true(keeps(true) && w.c.env.servers_in_doubt);
    assert_non_null(strstr(client_orphans_warning(&w.c), "nomad node stop-orphans"));
    assert_int_equal(client_release_orphans(&w.c), 1);
    assert_false(keeps(true));
    client_end_orphans(&w.c);
    assert_null(client_orphans_warning(&w.c));
    assert_true(keeps(true));
}

static void a_timeout_ends_the_wait(void **state)
{
    w.settings.orphan_timeout = 5 * NSEC_MIN;
    assert_true(keeps(true));
    pass(4 * NSEC_MIN);
    assert_true(keeps(true));
    assert_in_range(client_orphans_time_left(&w.c), 1, NSEC_MIN);
    pass(NSEC_MIN);
    assert_false(keeps(true));
}

static void a_growing_index_is_no_decision_but_a_restore_is(void **state)
{
    assert_true(keeps(true));
    assert_true(keeps(false));
    w.list.epoch = 1700000000000;
    assert_false(keeps(false));
}

/* The node's DNS and templates must not be held up by allocations that have ended. */
static void allocations_that_have_ended_are_kept_without_a_warning(void **state)
{
    w.ar.phase = PHASE_ENDED;
    assert_true(keeps(true));
    assert_null(client_orphans_warning(&w.c));
    assert_false(w.c.env.servers_in_doubt);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(orphans_are_kept_until_the_operator_decides, set_up),
        cmocka_unit_test_setup(a_timeout_ends_the_wait, set_up),
        cmocka_unit_test_setup(a_growing_index_is_no_decision_but_a_restore_is, set_up),
        cmocka_unit_test_setup(allocations_that_have_ended_are_kept_without_a_warning, set_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
