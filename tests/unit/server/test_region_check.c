// SPDX-License-Identifier: Apache-2.0
/* Tests how one region checks with another before it deletes or replaces an object. Both regions
 * share one method table, and a router hands each call to the server of its region. */
#include "model/multiregion.h"
#include "rpc/messages_job.h"
#include "rpc/messages_object.h"
#include "rpc/route.h"
#include "server/endpoints.h"
#include "server/methods/region_check.h"
#include "tests/unit/server/served.h"
#include "tests/unit/cmocka_all.h"

struct two_regions {
    struct srv *eu, *us;
    struct rpc_router router;
    struct rpc_authorizer gate;
    bool is_down, is_older; /* These describe region "us". */
    const char *token;
    unsigned calls_to_us;
};

static bool here(void *ctx, const struct rpc_call *sent)
{
    struct two_regions *r = ctx;
    struct rpc_call *call = (struct rpc_call *)(uintptr_t)sent;
    call->own = !streq(rpc_common_of(call)->region, "us"); /* Only that region authorizes calls. */
    if (call->own)
        return true;
    r->calls_to_us++;
    call->impl = r->is_older && strstr(call->method->name, ".CheckDelete") ? NULL : &r->us->s;
    return !r->is_down;
}

static enum rpc_where no_path(void *ctx, struct rpc_call *call, struct rpc_target *ret)
{
    call->code = 500;
    err_set(&call->err, 0, "No path to region");
    return RPC_NOWHERE;
}

static int open_regions(void **state)
{
    struct two_regions *r = *state = calloc(1, sizeof(*r));
    struct srv *x = r->eu = srv_open();
    r->us = srv_open();
    OPTIONS(r->us->s)->region = "us";
    r->us->s.rpc = x->rpc;
    OPTIONS(x->s)->region = "eu";
#define REGISTER(subject) rpc_register_endpoint(x->rpc, &subject##_endpoint, &x->s)
    REGISTER(object), REGISTER(job), REGISTER(alloc), REGISTER(node), REGISTER(volume);
    REGISTER(variable), REGISTER(token);
    fx_guard(&r->us->s, &r->gate);
    r->router = (struct rpc_router){.ctx = r, .here = here, .find = no_path};
    rpc_table_route(x->rpc, &r->router);
    return 0;
}

static int close_regions(void **state)
{
    struct two_regions *r = *state;
    server_components_free(&r->us->s);
    srv_close((void **)&r->eu);
    srv_close((void **)&r->us);
    free(r);
    return 0;
}

static struct state *begin(struct srv *x)
{
    state_begin(x->f->st, x->f->index = ++x->v.index, CMD_NONE);
    return x->f->st;
}

#define CHANGE(x, function, ...)                                                                   \
    (assert_int_equal(function(begin(x), __VA_ARGS__), 0), state_commit((x)->f->st))

static void answered(struct rpc_call *call)
{
    struct srv *x = call->ctx;
    x->code = call->code;
    snprintf(x->text, sizeof(x->text), "%s", call->err.text);
    rpc_call_free(call);
}

static struct rpc_call *new_call(struct srv *x, const char *method)
{
    struct rpc_call *call = rpc_call_new(x->rpc, method);
    call->done = answered;
    call->ctx = x;
    x->code = -1;
    return call;
}

static void on_unused(struct server *s, struct rpc_call *call)
{
    rpc_reply(call);
    rpc_finish(call);
}

/* Checks the deletion of "spare" and "t". */
static int check(struct two_regions *r, enum state_table table)
{
    const char *method = table == TABLE_NAMESPACES ? "Namespace.CheckDeleteNamespaces"
                                                   : "NodePool.CheckDeleteNodePools";
    struct rpc_call *call = new_call(r->eu, method);
    const char *names[] = {"spare", "t"}, *regions[] = {"us"};
    rpc_common_of(call)->auth_token = r->token;
    ((struct object_keys_args *)call->args)->keys.names = (struct strs){names, 2};
    region_check_start(&r->eu->s,
                       &(struct region_check){call, table, method, {regions, 1}, on_unused});
    srv_run_loop(r->eu);
    return r->eu->code;
}

/* A region with the method and an older one must come to the same result. */
static void expect(struct two_regions *r, enum state_table table, int code, const char *text)
{
    for (int older = 0; older < 2; older++) {
        r->is_older = older;
        assert_int_equal(check(r, table), code);
        if (code && !(strstr(r->eu->text, "region \"us\"") && strstr(r->eu->text, text)))
            fail_msg("\"%s\" lacks the region or \"%s\"", r->eu->text, text);
    }
}

static void each_kind_of_use_in_another_region_prevents_the_deletion(void **state)
{
    struct two_regions *r = *state;
    struct srv *us = r->us;
    struct job *j = fx_job(us->f, "web", 1);
    struct allocation *x = fx_alloc(us->f, 1, "web", 1, 0);
    struct node *n = fx_node(us->f, 1);
    const struct volume v = {.id = fx_id('v', 1), .ns = "t", .name = "db"};
    j->ns = j->node_pool = x->ns = n->node_pool = "t";
    CHANGE(us, state_upsert_object, TABLE_NODE_POOLS, &(struct node_pool){.name = "t"});
    expect(r, TABLE_NAMESPACES, 0, NULL);
    expect(r, TABLE_NODE_POOLS, 0, NULL);
    CHANGE(us, state_upsert_job, j, JOB_NEW_VERSION);
    expect(r, TABLE_NAMESPACES, 409, "non-terminal job");
    expect(r, TABLE_NODE_POOLS, 409, "non-terminal job");
    x->desired_status = ALLOC_STOP;
    CHANGE(us, state_upsert_alloc, x);
    expect(r, TABLE_NAMESPACES, 409, "non-terminal allocations");
    x->client_status = ALLOC_COMPLETE;
    CHANGE(us, state_upsert_alloc, x);
    expect(r, TABLE_NAMESPACES, 0, NULL);
    CHANGE(us, state_upsert_variable, &(struct variable){.ns = "t", .path = "db"});
    expect(r, TABLE_NAMESPACES, 409, "variable");
    CHANGE(us, state_upsert_volume, &v);
    expect(r, TABLE_NAMESPACES, 409, "host volume");
    CHANGE(us, state_upsert_node, n);
    expect(r, TABLE_NODE_POOLS, 409, "has nodes");
}

static void a_region_that_does_not_answer_prevents_the_deletion(void **state)
{
    struct two_regions *r = *state;
    r->is_down = true;
    expect(r, TABLE_NAMESPACES, 500, "force-leave");
}

static void a_token_that_sees_only_a_part_proves_nothing(void **state)
{
    struct two_regions *r = *state;
    const struct uuid secret = fx_id('s', 1);
    OPTIONS(r->us->s)->acl = true;
    CHANGE(r->us, state_upsert_object, TABLE_ACL_POLICIES,
           &(struct acl_policy){.name = "anonymous",
                                .rules = "namespace \"*\" { policy = \"read\" }\n"
                                         "node_pool \"*\" { policy = \"write\" }\n"
                                         "node { policy = \"read\" }\n"});
    CHANGE(r->us, state_upsert_object, TABLE_ACL_TOKENS,
           &(struct acl_token){
               .accessor_id = fx_id('t', 1), .secret_id = secret, .type = "management"});
    expect(r, TABLE_NAMESPACES, 500, "Use a global token");
    r->is_older = true; /* Its list of jobs would be filtered. */
    assert_int_equal(check(r, TABLE_NODE_POOLS), 500);
    OPTIONS(r->eu->s)->replication_token = arena_strdup(r->eu->f->a, UUID_Z(&secret));
    expect(r, TABLE_NAMESPACES, 0, NULL);
}

static void the_copy_of_a_multiregion_job_changes_only_its_own_region(void **state)
{
    struct two_regions *r = *state;
    struct job_region eu = {.name = "eu"}, us = {.name = "us"};
    struct job *j = fx_job(r->eu->f, "web", 1);
    ((struct task_group *)j->task_groups.items[0])->ephemeral_disk->size_mb = 300;
    j->multiregion = &(struct multiregion){.regions = {(void *[]){&eu, &us}, 2}};
    j->create_index = 77;
    r->is_down = true;
    for (int i = 0; i < 2; i++) { /* First the job is missing, and then it has another index. */
        struct rpc_call *call = new_call(r->eu, "Job.Register");
        ((struct job_register_args *)call->args)->job = j;
        rpc_invoke(r->eu->rpc, call);
        venv_settle(&r->eu->v);
        srv_run_loop(r->eu);
        assert_int_equal(r->calls_to_us, 0);
        assert_int_equal(r->eu->code, 0);
        assert_int_equal(state_get_job(fx_snap(r->eu->f), "default", "web")->create_index, 1);
    }
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, open_regions, close_regions)
    const struct CMUnitTest tests[] = {
        T(each_kind_of_use_in_another_region_prevents_the_deletion),
        T(a_region_that_does_not_answer_prevents_the_deletion),
        T(a_token_that_sees_only_a_part_proves_nothing),
        T(the_copy_of_a_multiregion_job_changes_only_its_own_region),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
