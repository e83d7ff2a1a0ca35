// SPDX-License-Identifier: Apache-2.0
/* Tests when a client registers (client_servers.c). This file replaces the timer and the
 * servers. */
#include "client/csi/manager.h"
#include "client/dns/manager.h"
#include "client/node/client_calls.h"
#include "client/node/client_identity.h"
#include "client/node/client_internal.h"
#include "client/node/client_node.h"
#include "client/node/client_poll.h"
#include "client/node/client_route.h"
#include "client/node/client_servers.h"
#include "client/node/client_silence.h"
#include "client/node/client_update.h"
#include "tests/unit/cmocka_all.h"

enum { NEVER = -1, TTL_MS = 10000 };

static struct world {
    struct client c;
    struct arena *arena;
    struct node *node;
    int64_t due_ms;        /* when the timer fires */
    struct rpc_call *call; /* the call in flight */
    client_call_cb answered;
    const char *known; /* the node's name, as the servers have it */
} w;

struct client_timer *client_timer_new(struct client *c, enum timer_lifetime lifetime)
{
    return (struct client_timer *)c;
}

void env_timer_start(struct client_timer *t, client_timer_cb cb, uint64_t ms)
{
    w.due_ms = (int64_t)ms;
}

struct rpc_call *client_call_new(struct client *c, const char *method)
{
    bool registers = streq(method, "Node.Register");
    struct rpc_call *call = arena_new_of(w.arena, struct rpc_call);
    call->arena = w.arena;
    call->ctx = registers ? &w : NULL;
    call->args =
        model_new(registers ? &node_register_args_schema : &node_status_args_schema, w.arena);
    call->reply = model_new(&node_update_reply_schema, w.arena);
    return call;
}

void client_call_send(struct client *c, struct rpc_call *call, client_call_cb cb, void *user)
{
    assert_null(w.call); /* two could arrive in either order */
    w.call = call;
    w.answered = cb;
}

int csi_manager_fill_node(const struct csi_manager *m, struct arena *a, struct node *n)
{
    return 0;
}

int client_node_legacy(struct arena *a, struct node *n)
{
    return 0;
}

void client_save_identity(struct client *c)
{
}

void client_learn_servers(struct client *c, const struct node_update_reply *reply)
{
}

void dns_manager_servers_up(struct dns_manager *n)
{
}

uint64_t client_watch_silence(struct client *c)
{
    return UINT64_MAX;
}

void client_update_all(struct client *c)
{
}

void allocs_schedule(struct allocs *all, struct alloc_runner *ar)
{
}

void registry_pause(struct registry *r)
{
}

void registry_resume(struct registry *r)
{
}

void client_restart_poll(struct client *c)
{
}

static int set_up(void **state)
{
    w = (struct world){.arena = arena_new(0), .due_ms = NEVER};
    w.c.arena = w.arena;
    w.c.credentials = arena_new_of(w.arena, struct credentials);
    client_servers_new(&w.c);
    w.c.env.node = w.node = model_new(&node_schema, w.arena);
    w.node->name = "first";
    w.c.credentials->heartbeats_without_identity =
        UINT_MAX; /* These servers are known to sign none. */
    list_init(&w.c.allocs.all);
    client_servers_start(&w.c);
    return 0;
}

static int tear_down(void **state)
{
    arena_free(w.arena);
    return 0;
}

static void answer(int code)
{
    struct rpc_call *call = take_ptr(w.call);
    assert_non_null(call);
    if (call->ctx && !code)
        w.known = ((const struct node_register_args *)call->args)->node->name;
    ((struct node_update_reply *)call->reply)->heartbeat_ttl = TTL_MS * NSEC_MSEC;
    call->code = code;
    w.answered(&w.c, call, NULL);
}

static void ring(void)
{
    assert_int_not_equal(w.due_ms, NEVER);
    w.due_ms = NEVER;
    client_on_heartbeat_timer(&w.c);
}

/* Runs all calls and timers that are due without advancing the clock. */
static void settle(void)
{
    for (int steps = 0; w.call || w.due_ms == 0; steps++) {
        assert_in_range(steps, 0, 10);
        if (w.due_ms == 0)
            ring();
        else
            answer(0);
    }
}

static void change(const char *name)
{
    w.node->name = name;
    client_register_again(&w.c);
}

static void assert_at_rest_as(const char *name)
{
    settle();
    assert_string_equal(w.known, name);
    assert_true(w.c.facts.registered && w.c.facts.ready);
    assert_int_equal(w.due_ms, TTL_MS * 9 / 10);
}

static void a_change_is_sent_at_once_and_delays_no_report(void **state)
{
    assert_at_rest_as("first");
    change("second");
    assert_true(w.c.facts.registered);
    assert_at_rest_as("second");
}

static void a_node_without_identity_retries_soon_but_not_for_ever(void **state)
{
    w.c.credentials->heartbeats_without_identity = 0;
    for (int i = 0; i < 12; i++) {
        settle();
        assert_in_range(w.due_ms, 1, 600);
        ring();
    }
    assert_at_rest_as("first");
}

static void a_change_during_the_first_registration_is_sent(void **state)
{
    change("second");
    assert_at_rest_as("second");
}

static void a_change_during_a_later_registration_waits_for_it(void **state)
{
    settle();
    change("second");
    ring();
    change("third");
    assert_at_rest_as("third");
}

static void a_change_during_a_heartbeat_follows_it_at_once(void **state)
{
    settle();
    ring();
    change("second");
    answer(0);
    assert_at_rest_as("second");
}

static void a_change_that_did_not_arrive_is_sent_again(void **state)
{
    settle();
    change("second");
    ring();
    answer(500);
    assert_in_range(w.due_ms, 500, 1500);
    ring();
    assert_at_rest_as("second");
}

static void a_node_requests_an_identity_until_it_has_one(void **state)
{
    settle();
    ring();
    assert_true(((const struct node_status_args *)w.call->args)->renew_identity);
    ((struct node_update_reply *)w.call->reply)->signed_identity = "a.b.c";
    answer(0);
    ring();
    assert_false(((const struct node_status_args *)w.call->args)->renew_identity);
    credentials_free(w.c.credentials);
}

static void a_node_that_leaves_does_not_register(void **state)
{
    settle();
    change("second");
    w.c.facts.leaving = true;
    change("third");
    assert_at_rest_as("first");
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(a_change_is_sent_at_once_and_delays_no_report),
        TEST(a_change_during_the_first_registration_is_sent),
        TEST(a_node_without_identity_retries_soon_but_not_for_ever),
        TEST(a_change_during_a_later_registration_waits_for_it),
        TEST(a_change_during_a_heartbeat_follows_it_at_once),
        TEST(a_change_that_did_not_arrive_is_sent_again),
        TEST(a_node_requests_an_identity_until_it_has_one),
        TEST(a_node_that_leaves_does_not_register),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
