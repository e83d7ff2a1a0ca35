// SPDX-License-Identifier: Apache-2.0
/* Tests how namespaces share the thread pool. The work items do nothing; only their order
 * matters. */
#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "client/env/network.h"
#include "tests/unit/cmocka_all.h"

enum { WORKS = 8 };

static struct {
    uv_loop_t loop;
    struct client_env env;
    struct env_work works[WORKS];
    char begun[WORKS + 1]; /* The namespaces, in the order in which their work started. */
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
    static const struct env_ops ops = {.work_done = on_ended};
    static const char *const names[] = {"a", "b", "c"};
    memset(&world, 0, sizeof(world));
    assert_int_equal(uv_loop_init(&world.loop), 0);
    world.env = (struct client_env){.loop = &world.loop, .ops = &ops};
    list_init(&world.env.works);
    for (size_t i = 0; namespaces[i]; i++) {
        world.works[i] =
            (struct env_work){.run = run, .done = on_done, .prepare = on_turn, .lane = lane};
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
    queue("aaaaaaab", LANE_TEMPLATES);
    assert_string_equal(world.begun, "aab");
    finish();
}

static void a_namespace_without_a_thread_gets_the_next_one(void **state)
{
    queue("aabaabbc", LANE_TEMPLATES);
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
    *w = (struct env_work){.run = run, .done = on_done, .prepare = on_turn, .lane = LANE_TEMPLATES};
    env_work_queue_fairly(&world.env, w, "a");
    assert_string_equal(world.begun, "aaba");
    finish();
}

/* ---- requests to a slow helper ---- */

enum { PLUGINS_PER_NAMESPACE = 32 };

static void on_answer(struct client_env *env, struct helper_op *ask)
{
    *(int *)ask->user = ask->error;
    world.n_done++;
}

static int accept_request(int listener)
{
    int fd;
    while ((fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC)) < 0)
        uv_run(&world.loop, UV_RUN_NOWAIT);
    return fd;
}

/* The pool has four threads here, so these requests cannot be waiting in it. */
static void slow_plugins_run_concurrently_and_hold_no_thread(void **state)
{
    char dir[] = "/tmp/work-XXXXXX";
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    struct helper_op *ask = NULL;
    int errors[PLUGINS_PER_NAMESPACE + 1] = {0}, fds[PLUGINS_PER_NAMESPACE];
    queue("", LANE_PLUGINS);
    world.env.config.run_dir = mkdtemp(dir);
    snprintf(at.sun_path, sizeof(at.sun_path), "%s/" HELPER_SOCKET, dir);
    cleanup_fd int listener = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0);
    assert_int_equal(bind(listener, (void *)&at, sizeof(at)), 0);
    assert_int_equal(listen(listener, 64), 0);
    for (size_t i = 0; i < ARRAY_LEN(errors); i++) {
        ask = helper_op_new(&world.env, &errors[i], on_answer);
        ask->work.lane = LANE_PLUGINS;
        ask->q.verb = HELPER_LIST;
        helper_op_send_for(&world.env, ask, &(struct allocation){.ns = "a"});
    }
    for (size_t i = 0; i < ARRAY_LEN(fds); i++)
        fds[i] = accept_request(listener);
    assert_true(ask->work.waits);
    helper_op_cancel(ask);

    close(fds[0]); /* The helper has died, so that request is repeated. */
    fds[0] = accept_request(listener);
    cleanup_buf struct buf answer = {0};
    model_encode(&helper_response_schema, &(struct helper_response){.answered = true}, &answer);
    assert_int_equal(send(fds[0], answer.p, answer.n, 0), answer.n);
    while (world.n_done < 2)
        uv_run(&world.loop, UV_RUN_ONCE);
    for (size_t i = 0; i < ARRAY_LEN(errors); i++)
        assert_int_equal(errors[i], i == PLUGINS_PER_NAMESPACE ? -ECANCELED : 0);

    /* A client that shuts down does not wait for the remaining responses. */
    env_works_detach(&world.env);
    uv_run(&world.loop, UV_RUN_DEFAULT);
    assert_int_equal(world.n_done, 2);
    assert_int_equal(uv_loop_close(&world.loop), 0);
    for (size_t i = 0; i < ARRAY_LEN(fds); i++)
        close(fds[i]);
    unlink(at.sun_path);
    rmdir(dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_namespace_leaves_a_thread_to_the_others),
        cmocka_unit_test(a_namespace_without_a_thread_gets_the_next_one),
        cmocka_unit_test(two_busy_namespaces_do_not_keep_a_third_waiting),
        cmocka_unit_test(a_full_lane_does_not_delay_another),
        cmocka_unit_test(slow_plugins_run_concurrently_and_hold_no_thread),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
