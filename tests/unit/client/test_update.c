// SPDX-License-Identifier: Apache-2.0
/* Tests when a client sends allocation updates (client_update.c). This file replaces the clock, the
 * timer and the servers. */
#include "client/node/client_calls.h"
#include "client/node/client_gc.h"
#include "client/node/client_internal.h"
#include "client/node/client_update.h"
#include "client/task/task_usage.h"
#include "client/template/restart_slot.h"
#include "rpc/messages_node.h"
#include "tests/unit/cmocka_all.h"
#include "client/node/client_instances.h"

static struct world {
    struct client c;
    struct alloc_runner ar;
    bool is_record_behind;
    struct allocation alloc;
    nsec_t now, due; /* `due` is when the timer fires, or 0 if it is stopped. */
    struct rpc_call call;
    client_call_cb answered;
    void *user;
    client_timer_cb resync_cb; /* the callback of the second timer */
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
    memset(ret, 0x5a, sizeof(*ret));
}

struct client_timer *client_timer_new(struct client *c, enum timer_lifetime lifetime)
{
    return (struct client_timer *)c;
}

void env_timer_start(struct client_timer *t, client_timer_cb cb, uint64_t ms)
{
    if (cb == client_on_update_timer)
        w.due = w.now + (nsec_t)ms * NSEC_MSEC;
    else
        w.resync_cb = cb;
}

struct task_usage *task_usage_copy_ended(const struct task_runner *tr, struct arena *a)
{
    return NULL;
}

void env_timer_stop(struct client_timer *t)
{
    w.due = 0;
}

bool env_timer_is_set(const struct client_timer *t)
{
    return w.due;
}

struct rpc_call *client_call_new(struct client *c, const char *method)
{
    w.call.args = model_new(&alloc_update_args_schema, w.call.arena);
    return &w.call;
}

void client_call_send(struct client *c, struct rpc_call *call, client_call_cb cb, void *user)
{
    w.answered = cb;
    w.user = user;
}

struct rpc_call *rpc_call_free(struct rpc_call *call)
{
    return NULL;
}

void client_gc(struct client *c)
{
}

void client_instances_sync(struct client *c)
{
}

int32_t alloc_runner_status(struct alloc_runner *ar, const char **ret_text)
{
    *ret_text = "";
    return ar->client_status;
}

bool record_store_is_behind(struct record_store *s, const struct uuid *alloc)
{
    return w.is_record_behind;
}

int restart_slot_report(struct arena *a, const struct alloc_runner *ar, struct alloc_turn **ret)
{
    return 0;
}

static int set_up(void **state)
{
    w = (struct world){.c.facts.registered = true, .now = NSEC_HOUR, .call.arena = arena_new(0)};
    w.c.arena = w.call.arena;
    client_update_new(&w.c);
    w.alloc.ns = "default";
    w.ar = (struct alloc_runner){.ctx.alloc = &w.alloc, .allocs = &w.c.allocs, .health = TRI_UNSET};
    w.ar.ctx.env = &w.c.env;
    list_init(&w.c.allocs.all);
    list_add_tail(&w.c.allocs.all, &w.ar.node);
    return map_put(&w.c.allocs.by_id, uuid_key(&w.ar.ctx.id), &w.ar, NULL);
}

static int tear_down(void **state)
{
    map_free(&w.c.allocs.by_id);
    arena_free(w.call.arena);
    return 0;
}

static void change_status(int32_t status)
{
    w.ar.client_status = status;
    w.ar.version++;
    client_update_alloc(&w.ar);
}

/* Advances the clock until the report is sent, and returns the elapsed milliseconds. */
static nsec_t send_report(void)
{
    assert_true(w.due);
    nsec_t waited = w.due - w.now;
    w.now = w.due;
    w.due = 0;
    client_on_update_timer(&w.c);
    assert_true(w.answered);
    return waited / NSEC_MSEC;
}

static void answer(int code)
{
    w.call.code = code;
    take_ptr(w.answered)(&w.c, &w.call, w.user);
}

static void events_wait_for_their_record_and_a_new_status_does_not(void **state)
{
    w.is_record_behind = true;
    change_status(ALLOC_RUNNING);
    assert_int_equal(send_report(), 0);
    answer(0);
    change_status(ALLOC_RUNNING); /* Neither does a health verdict. */
    assert_int_equal(send_report(), 200);
    answer(0);
    w.ar.ctx.has_unreported_events = true;
    change_status(ALLOC_RUNNING);
    w.now = w.due;
    client_on_update_timer(&w.c);
    assert_false(w.answered);
    w.is_record_behind = false;
    assert_int_equal(send_report(), 200);
}

static void a_new_status_goes_at_once_and_events_wait_for_more(void **state)
{
    change_status(ALLOC_PENDING);
    assert_int_equal(w.due - w.now, 200 * NSEC_MSEC);
    change_status(ALLOC_RUNNING);
    assert_int_equal(send_report(), 0);
    answer(0);
    assert_false(w.due);
    change_status(ALLOC_RUNNING);
    assert_int_equal(send_report(), 200);
}

static void expect_another_report_later(void)
{
    assert_false(w.due);
    assert_non_null(w.resync_cb);
    take_ptr(w.resync_cb)(&w.c);
    send_report();
    answer(0);
    assert_null(w.resync_cb);
}

static void a_report_that_may_arrive_late_is_followed_by_another(void **state)
{
    change_status(ALLOC_PENDING);
    send_report();
    answer(500);
    change_status(ALLOC_RUNNING);
    send_report();
    answer(0);
    expect_another_report_later();

    client_update_all(&w.c); /* A new agent process has registered the node. */
    send_report();
    answer(0);
    expect_another_report_later();
}

static void an_end_goes_at_once_when_nothing_is_left(void **state)
{
    change_status(ALLOC_COMPLETE);
    assert_int_equal(w.due - w.now, 200 * NSEC_MSEC);
    w.ar.phase = PHASE_GONE;
    client_update_alloc(&w.ar);
    assert_int_equal(send_report(), 0);
}

static void reports_in_a_row_get_further_apart(void **state)
{
    static const nsec_t pauses[] = {0, 12, 25, 50, 100, 200, 200};
    change_status(ALLOC_RUNNING);
    for (size_t i = 0; i < ARRAY_LEN(pauses); i++) {
        assert_int_equal(send_report(), pauses[i]);
        change_status(i % 2 ? ALLOC_RUNNING : ALLOC_PENDING);
        assert_false(w.due); /* one at a time */
        answer(0);
    }
    send_report();
    answer(0);
    w.now += NSEC_SEC;
    change_status(ALLOC_RUNNING);
    assert_int_equal(send_report(), 0);
}

static void a_refused_report_is_retried_with_back_off(void **state)
{
    static const unsigned limits[] = {1000, 2000, 4000, 4000};
    change_status(ALLOC_RUNNING);
    send_report();
    for (size_t i = 0; i < ARRAY_LEN(limits); i++) {
        answer(500);
        assert_in_range(send_report(), limits[i] / 2, limits[i]);
    }
    answer(0);
    change_status(ALLOC_PENDING);
    send_report();
    answer(500);
    assert_in_range(send_report(), 500, 1000);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(a_new_status_goes_at_once_and_events_wait_for_more),
        TEST(events_wait_for_their_record_and_a_new_status_does_not),
        TEST(an_end_goes_at_once_when_nothing_is_left),
        TEST(a_report_that_may_arrive_late_is_followed_by_another),
        TEST(reports_in_a_row_get_further_apart),
        TEST(a_refused_report_is_retried_with_back_off),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
