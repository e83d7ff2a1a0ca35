// SPDX-License-Identifier: Apache-2.0
/* The client repairs service registrations that a delayed request has overwritten. This file
 * replaces the timers and the servers of client_services.c. */
#include "client/node/client_internal.h"
#include "tests/unit/cmocka_all.h"

enum { MINUTE_MS = 60000 };

struct client_timer {
    client_timer_cb cb; /* It is NULL while the timer is stopped. */
    uint64_t due_ms;
};

/* One client with one allocation, whose group has one service. */
static struct world {
    struct arena *arena;
    struct client client;
    struct client_timer timers[2];
    struct node node;
    struct job job;
    struct task_group group;
    struct task task;
    struct service service;
    struct allocation alloc;
    struct task_runner task_runner;
    struct alloc_runner runner;
    uint64_t now_ms;
    struct rpc_call *call; /* The request that has no response yet. */
    client_call_cb response_cb;
    void *response_user;
    unsigned requests;
    bool registered; /* Whether the servers have the service. */
} w;

void env_timer_start(struct client_timer *t, client_timer_cb cb, uint64_t ms)
{
    *t = (struct client_timer){cb, w.now_ms + ms};
}

struct client_timer *env_timer_new(const struct client_env *env, void *user)
{
    abort();
}

struct client_timer *env_timer_free(struct client_timer *t)
{
    abort();
}

void env_timer_stop(struct client_timer *t)
{
    t->cb = NULL;
}

bool env_timer_is_set(const struct client_timer *t)
{
    return t->cb;
}

struct rpc_call *client_call_new(struct client *c, const char *method)
{
    static const struct rpc_method upsert = {.name = "ServiceRegistration.Upsert",
                                             .args = &services_upsert_args_schema};
    static const struct rpc_method delete = {.name = "ServiceRegistration.DeleteByID",
                                             .args = &service_id_args_schema};
    struct rpc_call *call = calloc(1, sizeof(*call));
    if (!call)
        abort();
    call->arena = arena_new(0);
    call->method = streq(method, upsert.name) ? &upsert : &delete;
    call->args = model_new(call->method->args, call->arena);
    return call;
}

bool client_call_send(struct client *c, struct rpc_call *call, client_call_cb cb, void *user)
{
    assert_null(w.call);
    w.call = call;
    w.response_cb = cb;
    w.response_user = user;
    w.requests++;
    return true;
}

/* The servers apply the pending request only if the code is 0. */
static void respond(int code)
{
    struct rpc_call *call = take_ptr(w.call);
    if (code == 0)
        w.registered = streq(call->method->name, "ServiceRegistration.Upsert");
    call->code = code;
    w.response_cb(&w.client, call, w.response_user);
    rpc_call_free(call);
}

static void tick(void)
{
    w.now_ms++;
    for (size_t i = 0; i < ARRAY_LEN(w.timers); i++) {
        client_timer_cb cb = w.timers[i].cb;
        if (!cb || w.timers[i].due_ms > w.now_ms)
            continue;
        w.timers[i].cb = NULL;
        cb(&w.client);
    }
}

static void run_for(uint64_t ms)
{
    for (uint64_t i = 0; i < ms; i++) {
        tick();
        if (w.call)
            respond(0);
    }
}

static void wait_for_request(void)
{
    for (int i = 0; i < MINUTE_MS && !w.call; i++)
        tick();
    assert_non_null(w.call);
}

static void time_out_next_request(void)
{
    wait_for_request();
    respond(500);
}

static void set_task_running(bool running)
{
    w.task_runner.fsm.state = running ? TFS_RUNNING : TFS_BACKOFF;
    w.task_runner.status.head.started_at = 1;
    service_books_look(&w.client.services, &w.runner);
}

static int set_up(void **state)
{
    w = (struct world){.arena = arena_new(0)};
    w.client.env.node = &w.node;
    w.client.registered = true;
    w.client.services_timer = &w.timers[0];
    w.client.services_resync_timer = &w.timers[1];
    w.job = (struct job){.id = "j", .name = "j"};
    w.group.name = "g";
    w.task.name = "t";
    w.service = (struct service){.name = "web", .port_label = "80", .provider = "nomad"};
    objs_add(w.arena, &w.group.services, &w.service);
    objs_add(w.arena, &w.group.tasks, &w.task);
    objs_add(w.arena, &w.job.task_groups, &w.group);
    w.alloc = (struct allocation){
        .id = {{1}}, .name = "j.g[0]", .ns = "default", .task_group = "g", .job = &w.job};
    w.task_runner = (struct task_runner){.home = &w.runner.home, .task = &w.task};
    w.runner.home = (struct task_home){.id = w.alloc.id,
                                       .env = &w.client.env,
                                       .alloc = &w.alloc,
                                       .group = &w.group,
                                       .tasks = &w.task_runner,
                                       .n_tasks = 1};
    service_books_init(&w.client.services, client_on_services, client_service_status);
    return map_put(&w.client.allocs.by_id, uuid_key(&w.alloc.id), &w.runner, NULL);
}

static int tear_down(void **state)
{
    service_books_forget(&w.runner);
    map_free(&w.client.allocs.by_id);
    arena_free(w.arena);
    return 0;
}

static void a_late_deletion_by_the_previous_agent_process_is_repaired(void **state)
{
    client_services_again(&w.client); /* The new process has registered its node. */
    set_task_running(true);
    run_for(1000);
    assert_true(w.registered);
    w.registered = false;
    run_for(MINUTE_MS);
    assert_true(w.registered);
}

static void a_deletion_that_timed_out_and_arrives_late_is_repaired(void **state)
{
    set_task_running(true);
    run_for(MINUTE_MS);
    set_task_running(false);
    time_out_next_request();
    set_task_running(true);
    run_for(2000);
    assert_true(w.registered);
    w.registered = false;
    run_for(MINUTE_MS);
    assert_true(w.registered);
}

static void a_registration_that_timed_out_and_arrives_late_is_repaired(void **state)
{
    set_task_running(true);
    time_out_next_request();
    set_task_running(false);
    run_for(2000);
    assert_false(w.registered);
    w.registered = true;
    run_for(MINUTE_MS);
    assert_false(w.registered);
}

static void the_client_sends_its_services_again_only_once(void **state)
{
    client_services_again(&w.client);
    set_task_running(true);
    run_for(MINUTE_MS);
    assert_int_equal(w.requests, 2);
    run_for(UINT64_C(10) * MINUTE_MS);
    assert_int_equal(w.requests, 2);
}

/* Answers the next request, which must register services of that namespace only. */
static void answer_registration(const char *ns, int code)
{
    wait_for_request();
    const struct services_upsert_args *args = w.call->args;
    OBJS_FOR (const struct service_registration, r, args->services)
        assert_string_equal(r->ns, ns);
    respond(code);
}

static void refused_services_delay_no_other_namespace(void **state)
{
    for (int i = 0; i < 1500; i++) { /* They need two requests. */
        struct service *s = model_copy(&service_schema, w.arena, &w.service);
        s->name = arena_printf(w.arena, "s%d", i);
        objs_add(w.arena, &w.group.services, s);
    }
    set_task_running(true);
    struct allocation alloc = w.alloc;
    struct alloc_runner other = {.home = w.runner.home};
    alloc.ns = "other";
    alloc.id = other.home.id = (struct uuid){{2}};
    other.home.alloc = &alloc;
    assert_int_equal(map_put(&w.client.allocs.by_id, uuid_key(&alloc.id), &other, NULL), 0);
    service_books_look(&w.client.services, &other);
    for (int i = 0; i < 2; i++) {
        answer_registration("default", 400);
        answer_registration("other", 0);
    }
    assert_true(w.now_ms < 1000);
    service_books_forget(&other);
    answer_registration("default", 0);
    assert_true(w.now_ms >= 30000);
}

static void nothing_is_deleted_after_the_servers_know_of_the_end(void **state)
{
    set_task_running(true);
    run_for(1000);
    set_task_running(false);
    w.runner.sent_status = ALLOC_COMPLETE;
    run_for(MINUTE_MS);
    assert_int_equal(w.requests, 1);
}

static void an_update_during_a_registration_is_sent_afterwards(void **state)
{
    set_task_running(true);
    wait_for_request();
    strs_add(w.arena, &w.service.tags, "new");
    w.alloc.alloc_modify_index++;
    service_books_look(&w.client.services, &w.runner);
    respond(0);
    wait_for_request();
    const struct services_upsert_args *args = w.call->args;
    const struct service_registration *sent = args->services.items[0];
    assert_true(strs_has(&sent->tags, "new"));
    respond(0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(a_late_deletion_by_the_previous_agent_process_is_repaired),
        TEST(a_deletion_that_timed_out_and_arrives_late_is_repaired),
        TEST(a_registration_that_timed_out_and_arrives_late_is_repaired),
        TEST(the_client_sends_its_services_again_only_once),
        TEST(an_update_during_a_registration_is_sent_afterwards),
        TEST(refused_services_delay_no_other_namespace),
        TEST(nothing_is_deleted_after_the_servers_know_of_the_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
