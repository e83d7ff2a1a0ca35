// SPDX-License-Identifier: Apache-2.0
/* Tests stop_on_client_after across restarts of the agent. This file replaces the timer and the
 * clock. */
#include <stdio.h>

#include "client/node/client_silence.h"
#include "tests/unit/cmocka_all.h"

static struct world {
    struct client c;
    struct alloc_runner runner;
    char dir[32];
    nsec_t now;
    uint64_t due_s;
    bool is_woken;
} w;

nsec_t now_mono(void)
{
    return w.now;
}

nsec_t now_wall(void)
{
    return w.now;
}

void uuid_random(struct uuid *ret)
{
    *ret = (struct uuid){{1}};
}

struct client_timer *client_timer_new(struct client *c, enum timer_lifetime lifetime)
{
    return (struct client_timer *)c;
}

void env_timer_start(struct client_timer *t, client_timer_cb cb, uint64_t ms)
{
    w.due_s = ms / 1000;
}

void env_timer_stop(struct client_timer *t)
{
    w.due_s = 0;
}

void allocs_schedule(struct allocs *all, struct alloc_runner *ar)
{
    w.is_woken = true;
}

void task_runner_kill(struct task_runner *tr, const struct task_note *why, nsec_t delay)
{
    fail();
}

void task_runner_signal(struct task_runner *tr, int sig, const char *why)
{
    fail();
}

/* Returns the seconds that the allocation has left. */
static uint64_t restart_after(int seconds)
{
    w.now += seconds * NSEC_SEC;
    assert_true(client_silence_new(&w.c));
    client_silence_start(&w.c);
    return w.due_s;
}

static int set_up(void **state)
{
    static struct disconnect_strategy rules = {.stop_on_client_after = NSEC_MIN};
    static struct task_group group = {.disconnect = &rules};
    w = (struct world){.c.arena = arena_new(0),
                       .runner.ctx.group = &group,
                       .dir = "/tmp/nomad-silence-XXXXXX",
                       .now = NSEC_HOUR};
    w.c.env.config.run_dir = mkdtemp(w.dir);
    list_init(&w.c.allocs.all);
    list_add_tail(&w.c.allocs.all, &w.runner.node);
    assert_int_equal(restart_after(0), 60);
    return 0;
}

static int tear_down(void **state)
{
    (void)remove(arena_printf(w.c.arena, "%s/last-contact-%s", w.dir, UUID_Z(&w.c.env.node_id)));
    arena_free(w.c.arena);
    return remove(w.dir);
}

static void each_agent_continues_the_count_until_one_reaches_the_servers(void **state)
{
    assert_int_equal(restart_after(20), 40);
    assert_int_equal(restart_after(20), 20);
    assert_false(w.runner.awaits_contact);
    assert_int_equal(restart_after(600), 5);
    assert_true(w.runner.awaits_contact);
    w.c.facts.last_contact = w.now += NSEC_SEC;
    assert_int_equal(client_watch_silence(&w.c), 20000);
    assert_true(w.is_woken && !w.runner.awaits_contact);
    assert_int_equal(w.due_s, 60);
    assert_int_equal(restart_after(10), 50);
}

static void the_count_of_an_ended_allocation_does_not_apply_to_a_new_one(void **state)
{
    list_del(&w.runner.node);
    assert_int_equal(restart_after(600), 0);
    list_add_tail(&w.c.allocs.all, &w.runner.node);
    client_watch_silence(&w.c);
    assert_int_equal(w.due_s, 60);
}

static void a_restart_does_not_postpone_the_kill(void **state)
{
    struct task task = {.kill_timeout = 30 * NSEC_SEC};
    void *tasks[] = {&task};
    struct task_group group = *w.runner.ctx.group;
    group.tasks = (struct objs){tasks, 1};
    w.runner.ctx.group = &group;
    assert_int_equal(restart_after(70), 5);
    w.now += 5 * NSEC_SEC;
    client_watch_silence(&w.c);
    assert_int_equal(w.due_s, 60 + 30 + 1 - 75);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(each_agent_continues_the_count_until_one_reaches_the_servers),
        TEST(a_restart_does_not_postpone_the_kill),
        TEST(the_count_of_an_ended_allocation_does_not_apply_to_a_new_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
