// SPDX-License-Identifier: Apache-2.0
/* Tests queries for service registrations, and their removal with their allocation or node. */
#include "rpc/messages_alloc.h"
#include "rpc/messages_job.h"
#include "rpc/messages_service.h"
#include "server/endpoints.h"
#include "server/methods/job_endpoint.h"
#include "server/query.h"
#include "server/server_internal.h"
#include "tests/unit/server/fixture.h"
#include "tests/unit/cmocka_all.h"

/* Jobs "web" and "api" with allocations 1 and 2 on node 1, and 3 of "web" on node 2. */
struct world {
    struct fx *f;
    uv_loop_t loop;
    struct rpc_table *rpc;
    struct venv v;
    struct server s;
    struct rpc_authorizer gate;
};

/* Places the allocations `eval` and `eval` + 2 on these nodes. Node 0 skips the allocation. */
static void place(struct fx *f, const char *job, unsigned eval, const unsigned nodes[2])
{
    struct command *c = fx_plan(f, eval, job);
    for (int i = 0; i < 2 && nodes[i]; i++)
        objs_add(f->a, &c->plan.placed, fx_alloc(f, eval + 2 * (unsigned)i, job, nodes[i], i));
    assert_int_equal(fx_apply(f, c)->dropped, 0);
}

static int set_up(void **state)
{
    struct world *w = calloc(1, sizeof(*w));
    void *f;
    fx_setup(&f);
    w->f = f;
    for (unsigned i = 1; i <= 2; i++) {
        struct node *n = fx_node(w->f, i);
        n->secret_id = fx_id('s', i);
        fx_add_node(w->f, n);
    }
    fx_add_job(w->f, fx_job(w->f, "web", 2), 1);
    fx_add_job(w->f, fx_job(w->f, "api", 1), 2);
    place(w->f, "web", 1, (unsigned[]){1, 2});
    place(w->f, "api", 2, (unsigned[]){1, 0});
    uv_loop_init(&w->loop);
    w->rpc = rpc_table_new(&w->loop);
    venv_init(&w->v, 1, NOW, w->f->st, w->f->index);
    w->v.leading = true;
    w->s = (struct server){.env = &w->v.env, .state = w->f->st, .rpc = w->rpc, .leader = true};
    fx_server(w->f->a, &w->s);
    fx_guard(&w->s, &w->gate);
    rpc_register_endpoint(w->rpc, &service_endpoint, &w->s);
    *state = w;
    return 0;
}

static int tear_down(void **state)
{
    struct world *w = *state;
    void *f = w->f;
    server_cancel_queries(&w->s);
    server_components_free(&w->s);
    venv_free(&w->v);
    rpc_table_free(w->rpc);
    uv_run(&w->loop, UV_RUN_DEFAULT);
    uv_loop_close(&w->loop);
    fx_teardown(&f);
    free(w);
    return 0;
}

static struct service_registration *instance(struct arena *a, const char *name, unsigned alloc)
{
    struct service_registration *r = model_new(&service_registration_schema, a);
    r->id = arena_printf(a, "_nomad-task-%u-%s", alloc, name);
    r->name = name;
    r->alloc_id = fx_id('a', alloc);
    r->address = "192.0.2.1";
    r->port = 8000 + alloc;
    strs_add(a, &r->tags, alloc % 2 ? "odd" : "even");
    return r;
}

static void put(struct world *w, const char *name, unsigned alloc)
{
    w->f->index = MAX(w->f->index, w->v.index); /* calls have entries of their own */
    struct command *c = fx_command(w->f, CMD_SERVICES);
    objs_add(w->f->a, &c->services.stored, instance(w->f->a, name, alloc));
    assert_int_equal(fx_apply(w->f, c)->code, 0);
}

static void put_all(struct world *w)
{
    put(w, "web", 1);
    put(w, "api", 2);
    put(w, "web", 3);
}

static size_t count(struct world *w)
{
    struct state_iter it;
    size_t n = 0;
    state_iter_all(&it, fx_snap(w->f), TABLE_SERVICES);
    while (state_next(&it))
        n++;
    return n;
}

/* --- lifetime of registrations --- */

static void an_instance_goes_in_the_entry_that_ends_its_allocation(void **state)
{
    struct world *w = *state;
    put_all(w);
    assert_int_equal(count(w), 3);
    for (int32_t s = ALLOC_RUNNING; s <= ALLOC_COMPLETE; s++) {
        struct command *c = fx_command(w->f, CMD_ALLOC_CLIENT);
        struct allocation *u = model_new(&allocation_schema, w->f->a);
        u->id = fx_id('a', 1);
        u->client_status = s;
        objs_add(w->f->a, &c->alloc_client.allocs, u);
        fx_apply(w->f, c);
        assert_int_equal(count(w), s == ALLOC_RUNNING ? 3 : 2);
    }
    put(w, "web", 1); /* a delayed registration */
    assert_int_equal(count(w), 2);
}

static void a_lost_node_has_no_instances_unless_its_work_is_held(void **state)
{
    struct world *w = *state;
    put_all(w);
    struct command *c = fx_command(w->f, CMD_NODE_STATUS);
    c->node_status.id = fx_id('n', 1);
    c->node_status.status = NODE_DOWN;
    c->node_status.held = true;
    fx_apply(w->f, c);
    assert_int_equal(count(w), 3);
    c->node_status.held = false;
    fx_apply(w->f, c);
    assert_int_equal(count(w), 1);
    c = fx_command(w->f, CMD_NODE_PURGE);
    c->node_purge.id = fx_id('n', 2);
    fx_apply(w->f, c);
    assert_int_equal(count(w), 0);
}

static void a_drain_lets_go_of_the_instances_of_a_held_node(void **state)
{
    struct world *w = *state;
    put_all(w);
    struct command *c = fx_command(w->f, CMD_NODE_STATUS);
    c->node_status.id = fx_id('n', 1);
    c->node_status.status = NODE_DOWN;
    c->node_status.held = true;
    fx_apply(w->f, c);
    c = fx_command(w->f, CMD_NODE_DRAIN);
    c->node_drain.id = fx_id('n', 1);
    c->node_drain.strategy = model_new(&drain_strategy_schema, w->f->a);
    assert_int_equal(fx_apply(w->f, c)->code, 0);
    assert_int_equal(count(w), 1);
}

static void an_instance_says_of_its_allocation_what_that_is(void **state)
{
    struct world *w = *state;
    put(w, "web", 1);
    const struct service_registration *r =
        state_get_service(fx_snap(w->f), "default", "_nomad-task-1-web");
    struct uuid node = fx_id('n', 1);
    assert_string_equal(r->job_id, "web");
    assert_true(uuid_eq(&r->node_id, &node));
    uint64_t index = r->modify_index;
    put(w, "web", 1); /* nothing new */
    assert_int_equal(state_get_service(fx_snap(w->f), "default", r->id)->modify_index, index);
}

/* --- calls --- */

struct answer {
    int code;
    char text[400]; /* names and ports */
};

static void note(struct rpc_call *call)
{
    struct answer *a = call->ctx;
    cleanup_buf struct buf b = {0};
    const struct services_reply *reply = call->reply;
    bool list = streq(call->method->name, "ServiceRegistration.List");
    a->code = call->code;
    buf_addz(&b, call->code ? call->err.text : "");
    for (size_t i = 0;
         !call->code && call->method->reply != &index_reply_schema && i < reply->services.n; i++) {
        const struct namespace_services *of = reply->services.items[i];
        const struct service_registration *r = reply->services.items[i];
        for (size_t k = 0; list && k < of->services.n; k++) {
            const struct service_stub *s = of->services.items[k];
            buf_printf(&b, "%s/%s[%s] ", of->ns, s->name, strs_join(call->arena, &s->tags));
        }
        if (!list)
            buf_printf(&b, "%s:%d ", r->name, (int)r->port);
    }
    snprintf(a->text, sizeof(a->text), "%s", nonull(b.p));
    rpc_call_free(call);
}

static struct rpc_call *call_of(struct world *w, const char *method, struct answer *a)
{
    struct rpc_call *call = rpc_call_new(w->rpc, method);
    call->done = note;
    call->ctx = a;
    return call;
}

static void expect_response(struct world *w, struct rpc_call *call, const char *text)
{
    struct answer *a = call->ctx;
    w->v.index = MAX(w->f->index, w->v.index);
    rpc_invoke(w->rpc, call);
    venv_run(&w->v, w->v.now + NSEC_SEC);
    assert_string_equal(a->text, text);
}

static void instances_are_found_by_name_job_and_allocation(void **state)
{
    struct world *w = *state;
    struct answer a;
    put_all(w);
    expect_response(w, call_of(w, "ServiceRegistration.List", &a),
                    "default/api[even] default/web[odd] ");
    struct rpc_call *call = call_of(w, "ServiceRegistration.List", &a);
    rpc_common_of(call)->ns = "*";
    rpc_common_of(call)->prefix = "we";
    expect_response(w, call, "default/web[odd] ");
    call = call_of(w, "ServiceRegistration.List", &a);
    rpc_common_of(call)->ns = "other";
    expect_response(w, call, "");
    for (int everywhere = 0; everywhere < 2; everywhere++) {
        call = call_of(w, "ServiceRegistration.GetService", &a);
        rpc_common_of(call)->ns = everywhere ? "*" : "default";
        ((struct service_name_args *)call->args)->name = "web";
        expect_response(w, call, "web:8001 web:8003 ");
    }
    call = call_of(w, "ServiceRegistration.GetService", &a);
    ((struct service_name_args *)call->args)->name = "web";
    rpc_common_of(call)->filter = "Port == 8003";
    expect_response(w, call, "web:8003 ");
    call = call_of(w, "Alloc.GetServiceRegistrations", &a);
    ((struct alloc_args *)call->args)->alloc_id = fx_id('a', 2);
    expect_response(w, call, "api:8002 ");
    call = call_of(w, "Job.GetServiceRegistrations", &a);
    ((struct job_args *)call->args)->job_id = "web";
    expect_response(w, call, "web:8001 web:8003 ");
    call = call_of(w, "Job.GetServiceRegistrations", &a);
    ((struct job_args *)call->args)->job_id = "nope";
    expect_response(w, call, "job not found");
}

static void a_choice_is_the_same_as_long_as_its_instances_are_there(void **state)
{
    struct world *w = *state;
    struct answer first, again;
    for (unsigned i = 0; i < 20; i++) {
        struct command *c = fx_command(w->f, CMD_SERVICES);
        struct service_registration *r = instance(w->f->a, "web", 1);
        r->id = arena_printf(w->f->a, "%u", i);
        r->port = i;
        objs_add(w->f->a, &c->services.stored, r);
        fx_apply(w->f, c);
    }
    for (int i = 0; i < 2; i++) {
        struct rpc_call *call = call_of(w, "ServiceRegistration.GetService", i ? &again : &first);
        ((struct service_name_args *)call->args)->name = "web";
        ((struct service_name_args *)call->args)->choose = "2|me";
        rpc_invoke(w->rpc, call);
    }
    assert_string_equal(first.text, again.text);
    assert_int_equal(sscanf(first.text, "web:%*d web:%*d %c", again.text), -1);
    struct rpc_call *call = call_of(w, "ServiceRegistration.GetService", &first);
    ((struct service_name_args *)call->args)->name = "web";
    ((struct service_name_args *)call->args)->choose = "two";
    expect_response(w, call,
                    "failed to choose services: parameter must be in form '<number>|<key>'");
}

static void only_its_own_node_speaks_for_an_allocation(void **state)
{
    struct world *w = *state;
    struct answer a;
    for (unsigned i = 1; i <= 2; i++) {
        struct rpc_call *call = call_of(w, "ServiceRegistration.Upsert", &a);
        struct services_upsert_args *args = call->args;
        objs_add(call->arena, &args->services, instance(call->arena, "web", 1));
        struct uuid secret = fx_id('s', 3 - i);
        args->c.auth_token = arena_strdup(call->arena, UUID_Z(&secret));
        expect_response(w, call, i == 1 ? "Permission denied: it belongs to another node" : "");
    }
    assert_int_equal(count(w), 1);

    /* The other node has an allocation of its own, but the ID is taken or names another one. */
    const struct uuid victim = fx_id('a', 1), secret = fx_id('s', 2);
    const char *ids[] = {"_nomad-task-1-web",
                         arena_printf(w->f->a, "_nomad-task-%s-t-api-http", UUID_Z(&victim))};
    struct rpc_call *call;
    for (size_t i = 0; i < ARRAY_LEN(ids); i++) {
        call = call_of(w, "ServiceRegistration.Upsert", &a);
        struct service_registration *same_id = instance(call->arena, "web", 3);
        same_id->id = ids[i];
        objs_add(call->arena, &((struct services_upsert_args *)call->args)->services, same_id);
        rpc_common_of(call)->auth_token = arena_strdup(call->arena, UUID_Z(&secret));
        expect_response(w, call, "Permission denied: another node has registered the service");
    }

    call = call_of(w, "ServiceRegistration.DeleteByID", &a);
    ((struct service_id_args *)call->args)->id = "_nomad-task-1-web";
    expect_response(w, call, "");
    assert_int_equal(count(w), 0);
    call = call_of(w, "ServiceRegistration.DeleteByID", &a);
    ((struct service_id_args *)call->args)->id = "_nomad-task-1-web";
    expect_response(w, call, "service registration not found");
    assert_int_equal(a.code, 404);
    put_all(w);
    call = call_of(w, "ServiceRegistration.DeleteByNodeID", &a);
    ((struct services_of_node_args *)call->args)->node_id = fx_id('n', 1);
    expect_response(w, call, "");
    assert_int_equal(count(w), 1);
}

/* Most job files use the Consul provider. */
static void a_cluster_without_consul_says_so_or_keeps_its_services(void **state)
{
    struct world *w = *state;
    struct arena *a = w->f->a;
    struct service one = {.name = "db", .provider = "consul"}, two = {.name = "web"},
                   three = {.name = "api", .provider = "nomad"};
    struct job *j = fx_job(w->f, "shop", 1);
    struct task_group *g = j->task_groups.items[0];
    struct task *t = g->tasks.items[0];
    objs_add(a, &g->services, &one);
    objs_add(a, &t->services, &two);
    objs_add(a, &t->services, &three);
    struct strs warnings = {0};
    assert_int_equal(server_prepare_services(&w->s, a, j, &warnings), 0);
    assert_int_equal(warnings.n, 1);
    assert_non_null(strstr(warnings.items[0], "so service \"db\", \"web\" is not registered:"));
    assert_string_equal(one.provider, "consul");
    struct node *n = fx_node(w->f, 3);
    smap_set(a, &n->attributes, "consul.version", "1.15.0");
    fx_add_node(w->f, n);
    warnings.n = 0;
    assert_int_equal(server_prepare_services(&w->s, a, j, &warnings), 0);
    assert_int_equal(warnings.n, 1);
    assert_non_null(strstr(warnings.items[0], "2 of the job's nodes have never had Consul"));
    for (int i = 1; i <= 2; i++) {
        n = fx_node(w->f, i);
        smap_set(a, &n->attributes, "consul.version", "1.15.0");
        fx_add_node(w->f, n);
    }
    warnings.n = 0;
    assert_int_equal(server_prepare_services(&w->s, a, j, &warnings), 0);
    assert_int_equal(warnings.n, 0);
    SETTINGS(w->s)->services_without_consul = true;
    assert_int_equal(server_prepare_services(&w->s, a, j, &warnings), 0);
    assert_string_equal(one.provider, "nomad");
    assert_string_equal(two.provider, "nomad");
}

static void nothing_is_registered_while_a_server_cannot_read_it(void **state)
{
    struct world *w = *state;
    struct answer a;
    w->v.env.command_version = 3;
    struct rpc_call *call = call_of(w, "ServiceRegistration.Upsert", &a);
    struct uuid secret = fx_id('s', 1);
    rpc_common_of(call)->auth_token = arena_strdup(call->arena, UUID_Z(&secret));
    expect_response(w, call, "services are registered once all servers of the region are upgraded");
}

static void critical_instances_are_omitted_on_request_or_by_the_setting(void **state)
{
    static const struct {
        const char *critical;
        bool setting;
        const char *expected;
    } cases[] = {{NULL, true, "web:8001 web:8003 "},
                 {CRITICAL_DEFAULT, false, "web:8001 web:8003 "},
                 {CRITICAL_DEFAULT, true, "web:8001 "},
                 {CRITICAL_INCLUDE, true, "web:8001 web:8003 "},
                 {CRITICAL_OMIT, false, "web:8001 "}};
    struct world *w = *state;
    struct command *c = fx_command(w->f, CMD_SERVICES);
    struct service_registration *ill = instance(w->f->a, "web", 3);
    ill->status = REGISTRATION_CRITICAL;
    objs_add(w->f->a, &c->services.stored, ill);
    fx_apply(w->f, c);
    put(w, "web", 1);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct answer a;
        struct rpc_call *call = call_of(w, "ServiceRegistration.GetService", &a);
        SETTINGS(w->s)->omit_critical_services = cases[i].setting;
        ((struct service_name_args *)call->args)->name = "web";
        ((struct service_name_args *)call->args)->critical = cases[i].critical;
        expect_response(w, call, cases[i].expected);
    }
}

#define TEST(NAME) cmocka_unit_test_setup_teardown(NAME, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_instance_goes_in_the_entry_that_ends_its_allocation),
        TEST(a_lost_node_has_no_instances_unless_its_work_is_held),
        TEST(a_drain_lets_go_of_the_instances_of_a_held_node),
        TEST(an_instance_says_of_its_allocation_what_that_is),
        TEST(instances_are_found_by_name_job_and_allocation),
        TEST(a_choice_is_the_same_as_long_as_its_instances_are_there),
        TEST(only_its_own_node_speaks_for_an_allocation),
        TEST(a_cluster_without_consul_says_so_or_keeps_its_services),
        TEST(nothing_is_registered_while_a_server_cannot_read_it),
        TEST(critical_instances_are_omitted_on_request_or_by_the_setting),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
