// SPDX-License-Identifier: Apache-2.0
/* The duties' world on a real loop. */
#include "base/clock.h"
#include "server/uv_env.h"
#include "tests/unit/cmocka_all.h"

struct world {
    uv_loop_t loop;
    struct rpc_table *rpc;
    struct uv_env *uv;
    struct server_env *env;
    size_t rounds;
    bool heard;
};

static void go_on(void *ctx)
{
    struct world *w = ctx;
    for (const nsec_t end = now_mono() + 2 * NSEC_MSEC; now_mono() < end;)
        ; /* The work takes longer than libuv's shortest timer. */
    if (!w->heard && ++w->rounds < 100)
        w->env->timer(w->env, 0, go_on, w);
}

static void hear(uv_async_t *event)
{
    ((struct world *)event->data)->heard = true;
    uv_close((uv_handle_t *)event, NULL);
}

static void must_not_run(void *ctx unused_arg)
{
    fail();
}

static void a_duty_that_goes_on_at_once_leaves_the_loop_to_others(void **state unused_arg)
{
    struct world w = {0};
    uv_loop_init(&w.loop);
    w.rpc = rpc_table_new(&w.loop);
    w.uv = uv_env_new(&w.loop, w.rpc);
    w.env = uv_env_get(w.uv);
    uv_async_t event = {.data = &w};
    uv_async_init(&w.loop, &event, hear);
    w.env->cancel(w.env, w.env->timer(w.env, 0, must_not_run, NULL));
    go_on(&w);
    go_on(&w);
    uv_async_send(&event);
    uv_run(&w.loop, UV_RUN_DEFAULT);
    assert_true(w.heard);
    assert_in_range(w.rounds, 3, 5);
    uv_env_free(w.uv);
    rpc_table_free(w.rpc);
    uv_run(&w.loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&w.loop), 0);
}

static nsec_t wall_clock;

static nsec_t read_wall_clock(struct server_env *env unused_arg)
{
    return wall_clock;
}

static void timestamps_of_commands_do_not_follow_the_clock_backwards(void **state unused_arg)
{
    struct server_env env = {.now = read_wall_clock};
    wall_clock = 2 * NSEC_HOUR;
    assert_int_equal(env_stamp(&env), 2 * NSEC_HOUR);
    wall_clock = NSEC_HOUR;
    assert_int_equal(env_stamp(&env), 2 * NSEC_HOUR);
    wall_clock = 3 * NSEC_HOUR;
    assert_int_equal(env_stamp(&env), 3 * NSEC_HOUR);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_duty_that_goes_on_at_once_leaves_the_loop_to_others),
        cmocka_unit_test(timestamps_of_commands_do_not_follow_the_clock_backwards),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
