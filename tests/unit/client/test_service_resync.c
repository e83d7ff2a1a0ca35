// SPDX-License-Identifier: Apache-2.0
/* The client repairs service registrations that a delayed request has overwritten. This file
 * replaces the servers of registry.c, and time is simulated. */
#include "client/service/registry.h"
#include "rpc/messages.h"
#include "rpc/messages_service.h"
#include "tests/sim/host/box.h"
#include "tests/support/server/venv.h"
#include "tests/unit/cmocka_all.h"

enum { MINUTE_MS = 60000 };

/* One client with one allocation, whose group has one service. */
static struct world {
    struct arena *arena;
    struct venv clock;
    struct box box;
    struct client_env env;
    struct allocs allocs;
    struct registry *registry;
    struct service_providers providers;
    struct node node;
    struct job job;
    struct task_group group;
    struct task task;
    struct service service;
    struct allocation alloc;
    struct task_runner task_runner;
    struct alloc_runner runner;
    struct request {
        struct rpc_call *call;
        client_call_cb cb;
        void *user;
    } pending[100]; /* The requests that have no response yet, oldest first. */
    size_t n_pending;
    unsigned requests;
    bool registered; /* Whether the servers have the service. */
} w;

static struct rpc_call *begin_call(struct client *c, const char *method)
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

static void send_call(struct client *c, struct rpc_call *call, client_call_cb cb, void *user)
{
    assert_true(w.n_pending < ARRAY_LEN(w.pending));
    w.pending[w.n_pending++] = (struct request){call, cb, user};
    w.requests++;
}

/* The servers apply the oldest request only if the code is 0. */
static void respond(int code)
{
    const struct request r = w.pending[0];
    memmove(w.pending, w.pending + 1, --w.n_pending * sizeof(r));
    if (code == 0)
        w.registered = streq(r.call->method->name, "ServiceRegistration.Upsert");
    r.call->code = code;
    err_set(&r.call->err, 0, "%s", code == 403 ? "rpc error: Permission denied" : code ? "no" : "");
    r.cb(NULL, r.call, r.user);
    rpc_call_free(r.call);
}

static void run_for(nsec_t ms)
{
    for (const nsec_t end = w.clock.now + ms * NSEC_MSEC;
         w.n_pending || venv_next(&w.clock) <= end;) {
        if (w.n_pending)
            respond(0);
        else
            venv_step(&w.clock);
    }
}

static const struct services_upsert_args *wait_for_request(void)
{
    while (!w.n_pending)
        assert_true(venv_step(&w.clock));
    return w.pending[0].call->args;
}

static void time_out_next_request(void)
{
    wait_for_request();
    respond(500);
}

static void set_task_running(bool running)
{
    w.task_runner.fsm.state = running ? TFS_RUNNING : TFS_DEAD;
    services_update(&w.providers, &w.runner);
}

static struct service_health no_checks(const struct alloc_runner *ar,
                                       const struct service_instance *is)
{
    return (struct service_health){0};
}

void allocs_schedule(struct allocs *all, struct alloc_runner *ar)
{
}

static int set_up(void **state)
{
    static const struct client_call_ops calls = {.create = begin_call, .send = send_call};
    w = (struct world){.arena = arena_new(0), .env = {.node = &w.node, .calls = &calls}};
    venv_init(&w.clock, 1, NSEC_HOUR, NULL, 0);
    box_init(&w.box, &w.clock.env, NULL, 1, 0);
    box_enter(&w.box);
    w.job = (struct job){.id = "j", .name = "j"};
    w.group.name = "g";
    w.task.name = "t";
    w.service = (struct service){.name = "web", .port_label = "80", .provider = "nomad"};
    objs_add(w.arena, &w.group.services, &w.service);
    objs_add(w.arena, &w.group.tasks, &w.task);
    objs_add(w.arena, &w.job.task_groups, &w.group);
    w.alloc = (struct allocation){
        .id = {{1}}, .name = "j.g[0]", .ns = "default", .task_group = "g", .job = &w.job};
    w.task_runner = (struct task_runner){.ctx = &w.runner.ctx, .task = &w.task};
    w.runner.ctx = (struct alloc_context){.id = w.alloc.id,
                                          .env = &w.env,
                                          .alloc = &w.alloc,
                                          .group = &w.group,
                                          .tasks = &w.task_runner,
                                          .n_tasks = 1};
    w.runner.setup = SETUP_DONE;
    w.allocs.env = &w.env;
    list_init(&w.allocs.all);
    list_add_tail(&w.allocs.all, &w.runner.node);
    w.registry = registry_new(&w.allocs);
    w.providers = (struct service_providers){{registry_provider(w.registry)}, no_checks};
    registry_resume(w.registry);
    run_for(MINUTE_MS);
    return 0;
}

static int tear_down(void **state)
{
    run_for(0);
    services_forget(&w.runner);
    registry_free(w.registry);
    venv_free(&w.clock);
    arena_free(w.arena);
    return 0;
}

static void a_late_deletion_by_the_previous_agent_process_is_repaired(void **state)
{
    registry_resume(w.registry); /* The new process has registered its node. */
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
    registry_resume(w.registry);
    set_task_running(true);
    run_for(MINUTE_MS);
    assert_int_equal(w.requests, 2);
    run_for(INT64_C(10) * MINUTE_MS);
    assert_int_equal(w.requests, 2);
}

static bool has_service(const struct services_upsert_args *args, const char *name)
{
    OBJS_FOR (const struct service_registration, r, args->services)
        if (streq(r->name, name))
            return true;
    return false;
}

static void a_refused_service_delays_no_other(void **state)
{
    enum { COUNT = 1500 };
    struct map accepted = {0};
    for (int i = 0; i < COUNT; i++) {
        struct service *s = model_copy(&service_schema, w.arena, &w.service);
        s->name = arena_printf(w.arena, "s%d", i);
        objs_add(w.arena, &w.group.services, s);
    }
    set_task_running(true);
    struct allocation alloc = w.alloc;
    struct alloc_runner other = {.ctx = w.runner.ctx, .setup = SETUP_DONE};
    alloc.ns = "other";
    alloc.id = other.ctx.id = (struct uuid){{2}};
    other.ctx.alloc = &alloc;
    services_update(&w.providers, &other);
    const nsec_t begin = w.clock.now;
    while (accepted.n < 2 * COUNT + 1) {
        const struct services_upsert_args *args = wait_for_request();
        const char *ns = ((const struct service_registration *)args->services.items[0])->ns;
        const bool is_refused = streq(ns, "default") && has_service(args, "web");
        OBJS_FOR (const struct service_registration, r, args->services) {
            assert_string_equal(r->ns, ns);
            if (!is_refused)
                map_put(&accepted, str_of(arena_strdup(w.arena, r->id)), &w, NULL);
        }
        respond(is_refused ? 400 : 0);
        assert_true(w.clock.now - begin < 2 * NSEC_SEC);
    }
    map_free(&accepted);
    services_forget(&other);
    registry_forget(w.registry, &other);
}

static void a_deletion_is_recorded_until_the_servers_confirm_it(void **state)
{
    struct strs before = {0}, after = {0};
    set_task_running(true);
    run_for(1000);
    set_task_running(false);
    time_out_next_request();
    assert_int_equal(registry_list_dropped(w.registry, &w.runner, w.arena, &before), 0);
    assert_int_equal(before.n, 1);
    run_for(2000);
    assert_int_equal(registry_list_dropped(w.registry, &w.runner, w.arena, &after), 0);
    assert_int_equal(after.n, 0);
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
    services_update(&w.providers, &w.runner);
    respond(0);
    const struct services_upsert_args *args = wait_for_request();
    const struct service_registration *sent = args->services.items[0];
    assert_true(strs_has(&sent->tags, "new"));
    respond(0);
}

static void a_denied_deletion_is_done_but_a_denied_registration_is_not(void **state)
{
    set_task_running(true);
    wait_for_request();
    respond(403);
    run_for(MINUTE_MS);
    assert_true(w.registered);
    set_task_running(false);
    wait_for_request();
    respond(403);
    w.requests = 0;
    run_for(MINUTE_MS);
    assert_int_equal(w.requests, 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_denied_deletion_is_done_but_a_denied_registration_is_not,
                                        set_up, tear_down),
        TEST(a_late_deletion_by_the_previous_agent_process_is_repaired),
        TEST(a_deletion_that_timed_out_and_arrives_late_is_repaired),
        TEST(a_registration_that_timed_out_and_arrives_late_is_repaired),
        TEST(the_client_sends_its_services_again_only_once),
        TEST(an_update_during_a_registration_is_sent_afterwards),
        TEST(a_refused_service_delays_no_other),
        TEST(a_deletion_is_recorded_until_the_servers_confirm_it),
        TEST(nothing_is_deleted_after_the_servers_know_of_the_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
