// SPDX-License-Identifier: Apache-2.0
/* Tests when an allocation's service registrations are sent to their provider. */
#include "client/service/alloc_services.h"
#include "model/registration.h"
#include "tests/unit/cmocka_all.h"

/* An allocation with main tasks "a" and "b", whose group has the service "web". */
struct world {
    struct arena *a;
    struct node node;
    struct client_env env;
    struct job job;
    struct task_group group;
    struct task tasks[2];
    struct service service;
    struct allocation alloc;
    struct task_runner runners[2];
    struct alloc_runner ar;
    struct service_provider nomad, consul;
    struct service_providers providers;
    struct buf calls; /* "+web" for each put, "-web" for each drop, with "C" for Consul. */
    const char *refusal;
};

static const char *said; /* the status that the service's checks report */

static struct world *world_of(const struct service_provider *p)
{
    return streq(p->name, "nomad") ? container_of(p, struct world, nomad)
                                   : container_of(p, struct world, consul);
}

static void put(struct service_provider *p, struct alloc_runner *ar, const struct service_entry *e)
{
    buf_printf(&world_of(p)->calls, "+%s%s", p == &world_of(p)->consul ? "C" : "", e->is->name);
}

static void drop(struct service_provider *p, struct alloc_runner *ar, const char *id)
{
    buf_printf(&world_of(p)->calls, "-%s%.3s", p == &world_of(p)->consul ? "C" : "",
               id + strlen(id) - 6);
}

static enum service_state state_of(const struct service_provider *p, const char *id,
                                   const char **ret_error)
{
    *ret_error = world_of(p)->refusal;
    return *ret_error ? SERVICE_REFUSED : SERVICE_REGISTERED;
}

static struct service_health health(const struct alloc_runner *ar,
                                    const struct service_instance *is)
{
    return (struct service_health){said};
}

static void ignore_change(struct alloc_context *h)
{
}

static int setup(void **state)
{
    static const struct alloc_context_ops ops = {.changed = ignore_change};
    struct world *w = calloc(1, sizeof(*w));
    w->a = arena_new(0);
    w->env.node = &w->node;
    w->group.name = "g";
    w->job = (struct job){.id = "j", .name = "j"};
    w->service = (struct service){.name = "web", .port_label = "80", .provider = "nomad"};
    objs_add(w->a, &w->group.services, &w->service);
    objs_add(w->a, &w->job.task_groups, &w->group);
    w->alloc = (struct allocation){
        .name = "j.g[0]", .task_group = "g", .job = &w->job, .alloc_modify_index = 7};
    w->alloc.id.b[0] = 1;
    for (int i = 0; i < 2; i++) {
        w->tasks[i].name = i ? "b" : "a";
        objs_add(w->a, &w->group.tasks, &w->tasks[i]);
        w->runners[i] = (struct task_runner){.ctx = &w->ar.ctx, .task = &w->tasks[i]};
        task_status_init(&w->runners[i].status, NULL);
    }
    w->ar.ctx = (struct alloc_context){
        .env = &w->env, .alloc = &w->alloc, .group = &w->group, .tasks = w->runners, .n_tasks = 2};
    w->ar.ctx.ops = &ops;
    w->ar.setup = SETUP_DONE;
    w->nomad = (struct service_provider){"nomad", put, drop, state_of, .wants_health = true};
    w->consul = (struct service_provider){"consul", put, drop, state_of, .delays_health = true};
    w->providers = (struct service_providers){{&w->nomad, &w->consul}, health};
    said = NULL;
    *state = w;
    return 0;
}

static int teardown(void **state)
{
    struct world *w = *state;
    services_forget(&w->ar);
    buf_free(&w->calls);
    for (int i = 0; i < 2; i++)
        task_status_free(&w->runners[i].status);
    arena_free(w->a);
    free(w);
    return 0;
}

static void expect(struct world *w, const char *calls)
{
    buf_reset(&w->calls);
    services_update(&w->providers, &w->ar);
    assert_string_equal(w->calls.n ? w->calls.p : "", calls);
}

static const struct service_entry *web(struct world *w)
{
    return service_entry_find(
        &w->ar, arena_printf(w->a, "_nomad-task-%s-group-g-web-80", UUID_Z(&w->alloc.id)), "nomad");
}

static const struct objs *events(struct world *w)
{
    return &task_status_copy(&w->runners[0].status, w->a)->events;
}

static const char *last_event(struct world *w)
{
    return ((struct task_event *)events(w)->items[events(w)->n - 1])->display_message;
}

static void a_groups_service_lasts_from_the_setup_until_the_stop(void **state)
{
    struct world *w = *state;
    w->ar.setup = SETUP_NONE;
    expect(w, "");
    w->ar.setup = SETUP_DONE;
    expect(w, "+web");
    static const enum task_fsm_state restart[] = {TFS_RUNNING, TFS_KILL_DELAY, TFS_STOPPING,
                                                  TFS_BACKOFF, TFS_SETUP,      TFS_RUNNING};
    for (size_t i = 0; i < ARRAY_LEN(restart); i++) {
        w->runners[0].fsm.state = w->runners[1].fsm.state = restart[i];
        expect(w, "");
    }
    w->runners[0].fsm.killed = true;
    expect(w, "");
    w->runners[1].fsm.killed = true; /* its shutdown_delay begins */
    expect(w, "-web");
}

static void a_name_or_provider_that_the_job_has_no_more_is_taken_back(void **state)
{
    struct world *w = *state;
    expect(w, "+web");
    w->service.name = "api";
    w->alloc.alloc_modify_index++;
    expect(w, "-web+api");
    w->service.provider = "consul";
    w->alloc.alloc_modify_index++;
    expect(w, "-api+Capi");
}

static void a_changed_address_is_reported(void **state)
{
    struct world *w = *state;
    expect(w, "+web");
    smap_set(w->a, &w->node.attributes, "unique.network.ip-address", "192.0.2.9");
    expect(w, "+web");
    assert_string_equal(web(w)->is->address, "192.0.2.9");
}

static void check_results_are_reported(void **state)
{
    struct world *w = *state;
    expect(w, "+web");
    said = REGISTRATION_CRITICAL;
    expect(w, "+web");
    assert_string_equal(web(w)->health.status, "critical");
    expect(w, "");
    said = REGISTRATION_PASSING;
    expect(w, "+web");
}

static void a_refusal_is_reported_once_and_delays_health(void **state)
{
    struct world *w = *state;
    w->service.provider = "consul";
    w->refusal = "400 no dots";
    expect(w, "+Cweb");
    expect(w, "");
    assert_int_equal(events(w)->n, 1);
    assert_string_equal(last_event(w), "service \"web\" is not registered: 400 no dots");
    assert_true(services_delay_health(&w->ar));
    w->refusal = NULL;
    expect(w, "");
    assert_int_equal(events(w)->n, 2);
    assert_false(services_delay_health(&w->ar) || w->runners[0].status.outages);
}

static void an_unresolved_reference_is_registered_with_one_warning(void **state)
{
    struct world *w = *state;
    strs_add(w->a, &w->service.tags, "replacement=/${1}");
    expect(w, "+web");
    assert_int_equal(events(w)->n, 0);
    strs_add(w->a, &w->service.tags, "k=${K}");
    for (int i = 0; i < 2; i++) {
        w->alloc.alloc_modify_index++;
        expect(w, "+web");
    }
    assert_int_equal(events(w)->n, 1);
    assert_non_null(strstr(last_event(w), "the text ${K}"));
}

/* With a search through all entries for each service, this runs for minutes and times out. */
static void many_services_are_registered_and_updated(void **state)
{
    enum { COUNT = 50000 };
    struct world *w = *state;
    struct service *services = arena_array(w->a, struct service, COUNT);
    for (size_t i = 0; i < COUNT; i++) {
        services[i] = w->service;
        services[i].name = arena_printf(w->a, "s%05zu", i);
        objs_add(w->a, &w->group.services, &services[i]);
    }
    services_update(&w->providers, &w->ar);
    w->alloc.alloc_modify_index++;
    services_update(&w->providers, &w->ar);
    assert_int_equal(w->calls.n, 2 * (COUNT * strlen("+s00000") + strlen("+web")));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_groups_service_lasts_from_the_setup_until_the_stop),
        TEST(a_name_or_provider_that_the_job_has_no_more_is_taken_back),
        TEST(a_changed_address_is_reported),
        TEST(check_results_are_reported),
        TEST(a_refusal_is_reported_once_and_delays_health),
        TEST(an_unresolved_reference_is_registered_with_one_warning),
        TEST(many_services_are_registered_and_updated),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
