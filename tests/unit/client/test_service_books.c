// SPDX-License-Identifier: Apache-2.0
/* When a provider is to be told of an allocation's services. */
#include "client/service/alloc_services.h"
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
    struct service_books books;
    unsigned news;
};

static const char *said; /* by the service's checks */

static void on_news(struct service_books *b)
{
    container_of(b, struct world, books)->news++;
}

static const char *status(const struct alloc_runner *ar, const struct service_instance *is)
{
    return said;
}

static int setup(void **state)
{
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
        w->runners[i] = (struct task_runner){.home = &w->ar.home, .task = &w->tasks[i]};
    }
    w->ar.home = (struct task_home){
        .env = &w->env, .alloc = &w->alloc, .group = &w->group, .tasks = w->runners, .n_tasks = 2};
    service_books_init(&w->books, on_news, status);
    said = NULL;
    *state = w;
    return 0;
}

static int teardown(void **state)
{
    struct world *w = *state;
    service_books_forget(&w->ar);
    arena_free(w->a);
    free(w);
    return 0;
}

static void run(struct world *w, int i, bool runs)
{
    w->runners[i].fsm.state = runs ? TFS_RUNNING : TFS_BACKOFF;
    w->runners[i].status.head.started_at = 1;
    service_books_look(&w->books, &w->ar);
}

static struct service_entry *web(struct world *w)
{
    return service_entry_find(
        &w->ar, arena_printf(w->a, "_nomad-task-%s-group-g-web-80", UUID_Z(&w->alloc.id)));
}

/* What the provider has heard by now. */
static void told(struct service_entry *e)
{
    e->wrong = false;
    e->known = e->up;
}

static void a_group_answers_from_its_last_begin_to_its_last_end(void **state)
{
    struct world *w = *state;
    service_books_look(&w->books, &w->ar);
    assert_null(w->ar.services); /* costs nothing yet */
    run(w, 0, true);
    assert_false(web(w)->up);
    run(w, 1, true);
    assert_true(web(w)->up && web(w)->wrong);
    told(web(w));
    w->news = 0;
    run(w, 0, false); /* the other one still answers */
    assert_true(web(w)->up && !web(w)->wrong);
    assert_int_equal(w->news, 0);
    w->runners[1].fsm.killed = true; /* its shutdown_delay begins */
    service_books_look(&w->books, &w->ar);
    assert_true(!web(w)->up && web(w)->wrong && web(w)->known);
    assert_int_equal(w->news, 1);
}

static void a_name_that_the_job_has_no_more_is_taken_back(void **state)
{
    struct world *w = *state;
    run(w, 0, true);
    run(w, 1, true);
    told(web(w));
    w->service.name = "api";
    w->alloc.alloc_modify_index++;
    service_books_look(&w->books, &w->ar);
    assert_int_equal(w->ar.services->n, 2);
    assert_true(!web(w)->up && web(w)->wrong && web(w)->known);
    told(web(w));
    w->alloc.alloc_modify_index++;
    service_books_look(&w->books, &w->ar);
    assert_null(web(w));
    assert_int_equal(w->ar.services->n, 1);
}

static void an_address_that_changes_is_told(void **state)
{
    struct world *w = *state;
    run(w, 0, true);
    run(w, 1, true);
    told(web(w));
    smap_set(w->a, &w->node.attributes, "unique.network.ip-address", "192.0.2.9");
    service_books_look(&w->books, &w->ar);
    assert_true(web(w)->wrong);
    assert_string_equal(web(w)->is->address, "192.0.2.9");
}

static void what_checks_say_is_told(void **state)
{
    struct world *w = *state;
    run(w, 0, true);
    run(w, 1, true);
    told(web(w));
    said = REGISTRATION_CRITICAL;
    service_books_look(&w->books, &w->ar);
    assert_true(web(w)->wrong);
    assert_string_equal(web(w)->status, "critical");
    told(web(w));
    said = REGISTRATION_PASSING;
    service_books_look(&w->books, &w->ar);
    assert_true(web(w)->wrong);
    told(web(w));
    service_books_doubt(&w->books); /* the servers lost their state */
    assert_true(web(w)->wrong && web(w)->known);
}

/* With a search through all entries for each service, this runs for minutes and times out. */
static void many_services_are_registered_updated_and_found(void **state)
{
    enum { COUNT = 50000 };
    struct world *w = *state;
    struct service *services = arena_array(w->a, struct service, COUNT);
    for (size_t i = 0; i < COUNT; i++) {
        services[i] = w->service;
        services[i].name = arena_printf(w->a, "s%zu", i);
        objs_add(w->a, &w->group.services, &services[i]);
    }
    run(w, 0, true);
    w->alloc.alloc_modify_index++;
    run(w, 1, true);
    assert_int_equal(w->ar.services->n, COUNT + 1);
    for (size_t i = 0; i < w->ar.services->n; i++) {
        struct service_entry *e = &w->ar.services->entries[i];
        assert_true(e->up && service_entry_find(&w->ar, e->is->id) == e);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_group_answers_from_its_last_begin_to_its_last_end, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_name_that_the_job_has_no_more_is_taken_back, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(an_address_that_changes_is_told, setup, teardown),
        cmocka_unit_test_setup_teardown(many_services_are_registered_updated_and_found, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(what_checks_say_is_told, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
