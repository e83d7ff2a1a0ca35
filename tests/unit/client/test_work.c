// SPDX-License-Identifier: Apache-2.0
/* Namespaces share the thread pool. The works here do nothing, and only their order is examined. */
#include "client/env/env.h"
#include "tests/unit/cmocka_all.h"

enum { WORKS = 8 };

static struct {
    uv_loop_t loop;
    struct client_env env;
    struct env_work works[WORKS];
    char begun[WORKS + 1]; /* The namespaces, in the order of their turns. */
    size_t n_begun, n_done;
} world;

static void run(struct env_work *w)
{
}

static void on_turn(struct env_work *w)
{
    world.begun[world.n_begun++] = *w->ns;
}

static void on_done(struct env_work *w, struct client_env *env)
{
    world.n_done++;
}

static void on_ended(struct client_env *env)
{
}

/* Each letter of `namespaces` is the namespace of one work. */
static void queue(const char *namespaces, enum work_lane lane)
{
    static const struct env_ops ops = {.ended = on_ended};
    static const char *const names[] = {"a", "b", "c"};
    memset(&world, 0, sizeof(world));
    assert_int_equal(uv_loop_init(&world.loop), 0);
    world.env = (struct client_env){.loop = &world.loop, .ops = &ops};
    list_init(&world.env.works);
    for (size_t i = 0; namespaces[i]; i++) {
        world.works[i] =
            (struct env_work){.run = run, .done = on_done, .turn = on_turn, .lane = lane};
        env_work_queue_fairly(&world.env, &world.works[i], names[namespaces[i] - 'a']);
    }
}

static void finish(void)
{
    uv_run(&world.loop, UV_RUN_DEFAULT);
    assert_int_equal(world.n_done, WORKS);
    assert_int_equal(uv_loop_close(&world.loop), 0);
}

static void one_namespace_leaves_a_thread_to_the_others(void **state)
{
    queue("aaaaaaab", LANE_PROGRAMS);
    assert_string_equal(world.begun, "aab");
    finish();
}

static void a_namespace_without_a_thread_gets_the_next_one(void **state)
{
    queue("aabaabbc", LANE_PROGRAMS);
    assert_string_equal(world.begun, "aab");
    finish();
    assert_int_equal(world.begun[3], 'c');
}

static void two_busy_namespaces_do_not_keep_a_third_waiting(void **state)
{
    queue("aaaabbbc", LANE_NETWORKS);
    finish();
    assert_string_equal(world.begun, "abacbaba");
}

static void a_full_lane_does_not_delay_another(void **state)
{
    queue("aabbccc", LANE_TREES);
    struct env_work *w = &world.works[WORKS - 1];
    *w = (struct env_work){.run = run, .done = on_done, .turn = on_turn, .lane = LANE_PROGRAMS};
    env_work_queue_fairly(&world.env, w, "a");
    assert_string_equal(world.begun, "aaba");
    finish();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_namespace_leaves_a_thread_to_the_others),
        cmocka_unit_test(a_namespace_without_a_thread_gets_the_next_one),
        cmocka_unit_test(two_busy_namespaces_do_not_keep_a_third_waiting),
        cmocka_unit_test(a_full_lane_does_not_delay_another),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
