// SPDX-License-Identifier: Apache-2.0
#include "rpc/messages_job.h"
#include "rpc/messages_node.h"
#include "rpc/messages_volume.h"
#include "server/endpoints.h"
#include "server/methods/job_endpoint.h"
#include "server/alloc_reports.h"
#include "server/write.h"
#include "tests/unit/cmocka_all.h"
#include "tests/unit/server/served.h"

static int applied, refused;

static void on_done(struct rpc_call *call)
{
    applied += call->code == 0;
    refused += call->code == 429;
    rpc_call_free(call);
}

static struct rpc_call *new_call(struct srv *x)
{
    struct rpc_call *call = rpc_call_new(x->rpc, "Test.Write");
    assert_non_null(rpc_reply(call));
    call->done = on_done;
    return call;
}

/* All calls are proposed before the first is applied. */
static void write_often(struct srv *x, const struct command *c, int times)
{
    applied = refused = 0;
    for (int i = 0; i < times; i++)
        server_write(&x->s, new_call(x), c, NULL);
    venv_settle(&x->v);
}

static void mark_stable(struct srv *x, const char *job, int times)
{
    write_often(x, &(struct command){.type = CMD_JOB_STABLE, .job_stable = {"default", job}},
                times);
}

static struct job *large_job(struct fx *f)
{
    struct job *j = fx_job(f, "large", 1);
    smap_set(f->a, &j->meta, "text", arena_printf(f->a, "%3000000s", ""));
    return j;
}

static void lead(struct srv *x)
{
    static const struct rpc_method method = {
        .name = "Test.Write", .args = &volume_args_schema, .reply = &volume_reply_schema};
    rpc_register(x->rpc, &method, 1, &x->s);
    x->v.index = x->f->index;
    x->v.leading = true;
    x->v.env.command_version = COMMAND_VERSION;
}

static void small_changes_of_a_large_job_cannot_pile_up_in_the_log(void **state)
{
    struct srv *x = *state = srv_open();
    fx_add_job(x->f, large_job(x->f), 1);
    fx_add_job(x->f, fx_job(x->f, "small", 1), 2);
    lead(x);
    for (int round = 0; round < 2; round++) {
        mark_stable(x, "large", 100);
        assert_in_range(applied, 19, 22);
        assert_int_equal(refused, 100 - applied);
    }
    mark_stable(x, "small", 100);
    assert_int_equal(applied, 100);
}

static void a_job_counts_before_it_is_stored(void **state)
{
    struct srv *x = *state = srv_open();
    lead(x);
    struct rpc_call *call = new_call(x);
    struct command *c = command_new(call->arena, CMD_JOB_REGISTER);
    c->job_register.job = model_copy(&job_schema, call->arena, large_job(x->f));
    server_write(&x->s, call, c, NULL);
    mark_stable(x, "large", 100);
    assert_in_range(applied, 19, 22);
}

static void a_stop_without_delay_counts_the_allocations(void **state)
{
    struct srv *x = *state = srv_open();
    fx_add_node(x->f, fx_node(x->f, 1));
    fx_add_job(x->f, fx_job(x->f, "web", 1), 1);
    struct command *c = fx_plan(x->f, 1, "web");
    struct allocation *large = fx_alloc(x->f, 1, "web", 1, 0);
    large->desired_description = arena_printf(x->f->a, "%3000000s", "");
    objs_add(x->f->a, &c->plan.placed, large);
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    lead(x);
    const struct command stop = {.type = CMD_JOB_DEREGISTER,
                                 .job_deregister = {"default", "web", .no_shutdown_delay = true}};
    write_often(x, &stop, 100);
    assert_in_range(applied, 19, 22);
}

/* The job was checked against the state before the stop, so it must not undo the stop. */
static void a_registration_cannot_name_the_index_of_a_stop_in_flight(void **state)
{
    static const struct rpc_method method = {.name = "Test.Register",
                                             .args = &job_register_args_schema,
                                             .reply = &job_register_reply_schema};
    struct srv *x = *state = srv_open();
    rpc_register(x->rpc, &method, 1, &x->s);
    fx_add_job(x->f, fx_job(x->f, "web", 1), 1);
    lead(x);
    const struct command stop = {.type = CMD_JOB_DEREGISTER, .job_deregister = {"default", "web"}};
    const struct registration how = {.job_modify_index = x->f->index + 1,
                                     .trigger = TRIGGER_JOB_REGISTER};
    server_write(&x->s, new_call(x), &stop, NULL);
    for (int stop_is_applied = 0; stop_is_applied < 2; stop_is_applied++) {
        struct job *scaled = fx_job(x->f, "web", 2);
        job_find_group(scaled, "g")->ephemeral_disk->size_mb = 300;
        struct rpc_call *call = rpc_call_new(x->rpc, "Test.Register");
        call->done = on_done;
        server_register_job(&x->s, call, scaled, &how);
        venv_settle(&x->v);
        assert_int_equal(state_get_job(fx_snap(x->f), "default", "web")->stop, !stop_is_applied);
    }
}

/* A node can learn of an allocation from a follower before the leader has applied its plan. */
static void a_failure_that_overtakes_its_placement_is_evaluated(void **state)
{
    struct srv *x = *state = srv_open();
    rpc_register_endpoint(x->rpc, &node_endpoint, &x->s);
    fx_add_node(x->f, fx_node(x->f, 1));
    fx_add_job(x->f, fx_job(x->f, "web", 1), 1);
    lead(x);
    struct command *plan = fx_plan(x->f, 1, "web");
    objs_add(x->f->a, &plan->plan.placed, fx_alloc(x->f, 1, "web", 1, 0));
    struct rpc_call *call = rpc_call_new(x->rpc, "Node.UpdateAlloc");
    struct allocation *failed = fx_alloc(x->f, 1, "web", 1, 0);
    failed->client_status = ALLOC_FAILED;
    objs_add(call->arena, &((struct alloc_update_args *)call->args)->allocs, failed);
    call->done = on_done;
    applied = 0;
    server_handle_report(&x->s, call);
    server_write(&x->s, new_call(x), plan, NULL);
    venv_run(&x->v, x->v.now + NSEC_SEC);
    srv_run_loop(x);
    venv_run(&x->v, x->v.now + NSEC_SEC);
    assert_int_equal(applied, 2);
    const struct snap *snap = fx_snap(x->f);
    assert_int_equal(state_get_alloc(snap, &failed->id)->client_status, ALLOC_FAILED);
    struct state_iter it;
    int evaluations = 0;
    state_evals_by_job(&it, snap, "default", "web");
    for (const struct evaluation *e; (e = state_next(&it));)
        evaluations += streq(e->triggered_by, TRIGGER_ALLOC_FAILURE);
    assert_int_equal(evaluations, 1);
}

static struct {
    env_proposed_cb cb;
    void *ctx;
} held;

static int hold_proposal(struct server_env *env, const void *p, size_t n, env_proposed_cb cb,
                         void *ctx)
{
    held.cb = cb;
    held.ctx = ctx;
    return 0;
}

/* Whether a report needs an evaluation depends on the state to which it is applied. */
static void a_report_waits_for_a_restore_that_is_in_flight(void **state)
{
    struct srv *x = *state = srv_open();
    rpc_register_endpoint(x->rpc, &node_endpoint, &x->s);
    lead(x);
    struct rpc_call *call = rpc_call_new(x->rpc, "Node.UpdateAlloc");
    call->done = on_done;
    applied = 0;
    const typeof(x->v.env.propose) propose = x->v.env.propose;
    x->v.env.propose = hold_proposal;
    server_write_internal(&x->s,
                          &(struct command){.type = CMD_RESTORE,
                                            .restore.part = &(struct restore_part){.last = true}});
    x->v.env.propose = propose;
    server_handle_report(&x->s, call);
    venv_run(&x->v, x->v.now + NSEC_SEC);
    assert_int_equal(applied, 0);
    held.cb(held.ctx, 0, &(struct fsm_result){0});
    venv_run(&x->v, x->v.now + NSEC_SEC);
    assert_int_equal(applied, 1);
}

static void two_nodes_cannot_register_one_id_at_the_same_time(void **state)
{
    static const unsigned secrets[] = {1, 2, 1, 2};
    struct srv *x = *state = srv_open();
    lead(x);
    struct command *c = command_new(x->f->a, CMD_NODE_REGISTER);
    struct node *n = c->node_register.node = fx_node(x->f, 1);
    applied = refused = 0;
    for (size_t i = 0; i < ARRAY_LEN(secrets); i++) {
        n->secret_id = fx_id('s', secrets[i]);
        server_write(&x->s, new_call(x), c, NULL);
    }
    venv_settle(&x->v);
    const struct uuid first = fx_id('s', 1);
    assert_true(uuid_eq(&state_get_node(fx_snap(x->f), &n->id)->secret_id, &first));
    assert_int_equal(applied, 2);
    write_often(x, c, 1); /* The ID is free again, as it must be after a purge. */
    assert_int_equal(applied, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_report_waits_for_a_restore_that_is_in_flight, srv_close),
        cmocka_unit_test_teardown(two_nodes_cannot_register_one_id_at_the_same_time, srv_close),
        cmocka_unit_test_teardown(a_registration_cannot_name_the_index_of_a_stop_in_flight,
                                  srv_close),
        cmocka_unit_test_teardown(a_failure_that_overtakes_its_placement_is_evaluated, srv_close),
        cmocka_unit_test_teardown(a_job_counts_before_it_is_stored, srv_close),
        cmocka_unit_test_teardown(a_stop_without_delay_counts_the_allocations, srv_close),
        cmocka_unit_test_teardown(small_changes_of_a_large_job_cannot_pile_up_in_the_log,
                                  srv_close),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
