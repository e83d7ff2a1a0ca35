// SPDX-License-Identifier: Apache-2.0
/* Tests how a node resolves an allocation's services. */
#include <errno.h>

#include "client/service/instance.h"
#include "tests/unit/cmocka_all.h"

/* One allocation with a group and a task: the group has port "http", 25000 on the host. */
struct world {
    struct arena *a;
    struct node node;
    struct job job;
    struct task_group group;
    struct task task;
    struct port_mapping http;
    struct allocated_shared shared;
    struct allocated_resources resources;
    struct alloc_deployment_status deployment;
    struct allocation alloc;
    struct service service;
    struct task_env env;
    struct service_context home;
};

static int setup(void **state)
{
    struct world *w = calloc(1, sizeof(*w));
    struct arena *a = arena_new(0);
    w->a = a;
    w->http =
        (struct port_mapping){.label = "http", .host_ip = "192.0.2.7", .value = 25000, .to = 8080};
    w->task.name = "main";
    w->group.name = "api";
    w->job = (struct job){.id = "shop", .name = "shop"};
    w->resources.shared = &w->shared;
    w->alloc = (struct allocation){.name = "shop.api[2]",
                                   .ns = "default",
                                   .task_group = "api",
                                   .job = &w->job,
                                   .resources = &w->resources,
                                   .deployment_status = &w->deployment};
    uuid_parse(str_of("b4e61df9-b095-d64e-f241-23860da1375f"), &w->alloc.id);
    objs_add(a, &w->shared.ports, &w->http);
    objs_add(a, &w->group.tasks, &w->task);
    objs_add(a, &w->job.task_groups, &w->group);
    smap_set(a, &w->node.attributes, "unique.network.ip-address", "192.0.2.1");
    w->service = (struct service){
        .name = "web", .port_label = "http", .address_mode = "auto", .provider = "nomad"};
    w->home = (struct service_context){.alloc = &w->alloc, .node = &w->node, .env = &w->env};
    *state = w;
    return 0;
}

static int teardown(void **state)
{
    struct world *w = *state;
    arena_free(w->a);
    free(w);
    return 0;
}

/* The one instance of the world's service. */
static const struct service_instance *only(struct world *w, bool of_task)
{
    struct objs list = {0}, *to = of_task ? &w->task.services : &w->group.services;
    struct task_env_spec spec = {
        .node = &w->node, .alloc = &w->alloc, .task = of_task ? &w->task : NULL};
    to->n = 0;
    objs_add(w->a, to, &w->service);
    assert_int_equal(task_env_build(w->a, &spec, &w->env), 0);
    w->home.task = spec.task;
    assert_int_equal(service_instances(w->a, &w->home, &list), 0);
    assert_int_equal(list.n, 1);
    return list.items[0];
}

static void a_service_is_where_its_port_is_on_the_host(void **state)
{
    struct world *w = *state;
    const struct service_instance *i = only(w, false);
    assert_null(i->problem);
    assert_string_equal(i->id,
                        "_nomad-task-b4e61df9-b095-d64e-f241-23860da1375f-group-api-web-http");
    assert_string_equal(i->address, "192.0.2.7");
    assert_int_equal(i->port, 25000);
    assert_string_equal(i->provider, "nomad");
    assert_null(i->task);
    assert_ptr_equal(i->from, &w->service);
    i = only(w, true);
    assert_string_equal(i->id, "_nomad-task-b4e61df9-b095-d64e-f241-23860da1375f-main-web-http");
    assert_string_equal(i->task, "main");
    w->service.provider = NULL;
    assert_string_equal(only(w, true)->provider, "consul");
}

static void texts_are_interpolated_those_of_checks_too(void **state)
{
    struct world *w = *state;
    struct service_check check = {.name = "of ${NOMAD_TASK_NAME}", .path = "/${NOMAD_ALLOC_INDEX}"};
    w->service.name = "${NOMAD_JOB_NAME}-${NOMAD_GROUP_NAME}";
    strs_add(w->a, &w->service.tags, "dc=${node.datacenter}");
    smap_set(w->a, &w->service.meta, "index", "${NOMAD_ALLOC_INDEX}");
    smap_set(w->a, &w->service.tagged_addresses, "lan", "${NOMAD_IP_http}:80");
    objs_add(w->a, &w->service.checks, &check);
    w->node.datacenter = "dc9";
    const struct service_instance *i = only(w, true);
    assert_string_equal(i->name, "shop-api");
    assert_string_equal(i->tags.items[0], "dc=dc9");
    assert_string_equal(smap_get(&i->meta, "index"), "2");
    assert_string_equal(smap_get(&i->tagged_addresses, "lan"), "192.0.2.7:80");
    const struct service_check *c = i->service->checks.items[0];
    assert_string_equal(c->name, "of main");
    assert_string_equal(c->path, "/2");
    assert_string_equal(check.path, "/${NOMAD_ALLOC_INDEX}");
    /* A group's service belongs to no task. */
    assert_string_equal(((struct service_check *)only(w, false)->service->checks.items[0])->name,
                        "of ${NOMAD_TASK_NAME}");
}

static void a_canary_has_tags_and_meta_of_its_own(void **state)
{
    struct world *w = *state;
    strs_add(w->a, &w->service.tags, "live");
    smap_set(w->a, &w->service.meta, "track", "stable");
    w->deployment.canary = true;
    assert_string_equal(only(w, false)->tags.items[0], "live");
    assert_string_equal(smap_get(&only(w, false)->meta, "track"), "stable");
    strs_add(w->a, &w->service.canary_tags, "canary");
    smap_set(w->a, &w->service.canary_meta, "track", "new");
    assert_string_equal(only(w, false)->tags.items[0], "canary");
    assert_string_equal(smap_get(&only(w, false)->meta, "track"), "new");
    w->deployment.canary = false;
    assert_string_equal(only(w, false)->tags.items[0], "live");
}

static void modes_and_ports_give_the_address(void **state)
{
    struct world *w = *state;
    const struct alloc_network_status inside = {.address = "172.26.64.5",
                                                .address_ipv6 = "fd00::5"};
    struct driver_network container = {.ip = "172.17.0.2"};
    static const struct {
        const char *address, *mode, *port;
        int network; /* 1: the allocation's network; 2: the driver's; 3: the driver's, advertised */
        const char *found;
        int64_t found_port;
    } rows[] = {
        {NULL, "auto", "http", 0, "192.0.2.7", 25000},
        {NULL, NULL, "http", 1, "192.0.2.7", 25000},
        {NULL, "host", "http", 1, "192.0.2.7", 25000},
        {NULL, "host", "7000", 0, "192.0.2.1", 7000},
        {NULL, "host", NULL, 0, "192.0.2.1", 0},
        {"example.org", "auto", "http", 0, "example.org", 25000},
        {"example.org", "auto", "443", 0, "example.org", 443},
        {"example.org", "auto", NULL, 0, "example.org", 0},
        {NULL, "alloc", "http", 1, "172.26.64.5", 8080},
        {NULL, "alloc", "7000", 1, "172.26.64.5", 7000},
        {NULL, "alloc_ipv6", "http", 1, "fd00::5", 8080},
        {NULL, "alloc", "http", 0, "192.0.2.7", 25000},
        {NULL, "driver", "http", 2, "172.17.0.2", 8080},
        {NULL, "driver", "9000", 2, "172.17.0.2", 9000},
        {NULL, "driver", NULL, 2, "172.17.0.2", 0},
        {NULL, "auto", "http", 2, "192.0.2.7", 25000},
        {NULL, "auto", "http", 3, "172.17.0.2", 8080},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        w->home.network = rows[i].network == 1 ? &inside : NULL;
        w->home.driver = rows[i].network > 1 ? &container : NULL;
        container.advertise = rows[i].network == 3;
        w->service.address = rows[i].address;
        w->service.address_mode = rows[i].mode;
        w->service.port_label = rows[i].port;
        const struct service_instance *s = only(w, true);
        if (s->problem)
            fail_msg("row %zu: %s", i, s->problem);
        assert_string_equal(s->address, rows[i].found);
        assert_int_equal(s->port, rows[i].found_port);
    }
}

static void what_cannot_be_reached_says_why(void **state)
{
    static const struct {
        const char *address, *mode, *port, *problem;
    } rows[] = {
        {NULL, "auto", "htpp", "port \"htpp\" is no label of the group's network and no number"},
        {NULL, "auto", "70000", "port 70000 is not between 1 and 65535"},
        {NULL, "near", "http", "address_mode \"near\" is not known"},
        {NULL, "driver", "http",
         "address_mode \"driver\" works only for the services of a container's task"},
        {"10.0.0.1", "host", "http",
         "an `address` goes with address_mode \"auto\" alone, not \"host\""},
        {"0.0.0.0", "auto", "http", "nobody reaches a service at 0.0.0.0"},
    };
    struct world *w = *state;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        w->service.address = rows[i].address;
        w->service.address_mode = rows[i].mode;
        w->service.port_label = rows[i].port;
        const struct service_instance *s = only(w, true);
        assert_string_equal(s->problem, rows[i].problem);
        assert_null(s->address);
    }
}

/* `network` in a task's resources, as before Nomad 0.12. */
static void a_tasks_own_network_has_its_ports(void **state)
{
    struct world *w = *state;
    struct port db = {.label = "db", .value = 25432};
    struct network_resource own = {.ip = "192.0.2.9"};
    struct allocated_task main_task = {0};
    objs_add(w->a, &own.dynamic_ports, &db);
    objs_add(w->a, &main_task.networks, &own);
    omap_set(w->a, &w->resources.tasks, "main", &main_task);
    w->service.port_label = "db";
    const struct service_instance *s = only(w, true);
    assert_string_equal(s->address, "192.0.2.9");
    assert_int_equal(s->port, 25432);
    w->service.port_label = NULL;
    assert_string_equal(only(w, true)->address, "192.0.2.9");
    w->service.port_label = "db";
    assert_non_null(only(w, false)->problem);
}

static void an_id_that_would_leave_consuls_path_is_not_registered(void **state)
{
    struct world *w = *state;
    w->service.name = "x/../../../leave";
    assert_null(only(w, false)->problem);
    w->service.provider = "consul";
    assert_non_null(only(w, false)->problem);
    w->service.name = "x..y";
    assert_null(only(w, false)->problem);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_service_is_where_its_port_is_on_the_host, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(texts_are_interpolated_those_of_checks_too, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_canary_has_tags_and_meta_of_its_own, setup, teardown),
        cmocka_unit_test_setup_teardown(modes_and_ports_give_the_address, setup, teardown),
        cmocka_unit_test_setup_teardown(what_cannot_be_reached_says_why, setup, teardown),
        cmocka_unit_test_setup_teardown(an_id_that_would_leave_consuls_path_is_not_registered,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(a_tasks_own_network_has_its_ports, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
