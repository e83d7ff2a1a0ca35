// SPDX-License-Identifier: Apache-2.0
/* Tests how reports from clients become log entries. */
#include "rpc/messages_node.h"
#include "server/endpoints.h"
#include "server/alloc_reports.h"
#include "server/server_internal.h"
#include "tests/support/server/venv.h"
#include "tests/unit/cmocka_all.h"
#include "tests/unit/server/fixture.h"

struct world {
    uv_loop_t loop;
    struct rpc_table *rpc;
    struct fx *f;
    struct venv v;
    struct server s;
    unsigned answered;
};

static void note_answer(struct rpc_call *call)
{
    ((struct world *)call->ctx)->answered++;
}

static int set_up(void **state)
{
    struct world *w = calloc(1, sizeof(*w));
    uv_loop_init(&w->loop);
    w->rpc = rpc_table_new(&w->loop);
    rpc_register_endpoint(w->rpc, &node_endpoint, &w->s);
    fx_setup((void **)&w->f);
    fx_add_node(w->f, fx_node(w->f, 1));
    fx_add_job(w->f, fx_job(w->f, "web", 1), 1);
    struct command *plan = fx_plan(w->f, 1, "web");
    objs_add(w->f->a, &plan->plan.placed, fx_alloc(w->f, 1, "web", 1, 0));
    assert_int_equal(fx_apply(w->f, plan)->code, 0);
    venv_init(&w->v, 1, NSEC_HOUR, w->f->st, w->f->index);
    w->v.leading = true;
    w->s = (struct server){.rpc = w->rpc, .env = &w->v.env, .state = w->v.state};
    fx_server(w->f->a, &w->s);
    *state = w;
    return 0;
}

static int tear_down(void **state)
{
    struct world *w = *state;
    venv_free(&w->v);
    fx_teardown((void **)&w->f);
    rpc_table_free(w->rpc);
    uv_run(&w->loop, UV_RUN_DEFAULT);
    int r = uv_loop_close(&w->loop);
    free(w);
    return r;
}

/* Reports an allocation with these two tasks. They can be decoded only if sorted by name. */
static struct rpc_call *report(struct world *w, const char *first, const char *second)
{
    struct rpc_call *call = rpc_call_new(w->rpc, "Node.UpdateAlloc");
    struct alloc_update_args *args = call->args;
    struct allocation *u = model_new(&allocation_schema, call->arena);
    struct okv *tasks = arena_array(call->arena, struct okv, 2);
    tasks[0] = (struct okv){first, model_new(&task_state_schema, call->arena)};
    tasks[1] = (struct okv){second, model_new(&task_state_schema, call->arena)};
    u->id = fx_id('a', 1);
    u->task_states = (struct omap){tasks, 2};
    assert_int_equal(objs_add(call->arena, &args->allocs, u), 0);
    call->done = note_answer;
    call->ctx = w;
    server_handle_report(&w->s, call);
    return call;
}

static void a_report_that_cannot_be_read_back_is_refused_alone(void **state)
{
    struct world *w = *state;
    struct rpc_call *calls[] = {report(w, "a", "b"), report(w, "b", "a"), report(w, "c", "d")};
    venv_run(&w->v, NSEC_HOUR + NSEC_SEC);
    assert_int_equal(w->answered, ARRAY_LEN(calls));
    for (size_t i = 0; i < ARRAY_LEN(calls); i++) {
        assert_int_equal(calls[i]->code, i == 1 ? 400 : 0);
        rpc_call_free(calls[i]);
    }
}

static void the_first_report_goes_at_once_and_those_behind_it_together(void **state)
{
    struct world *w = *state;
    struct rpc_call *calls[3] = {report(w, "a", "b")};
    venv_settle(&w->v);
    assert_int_equal(w->answered, 1);
    for (size_t i = 1; i < ARRAY_LEN(calls); i++) {
        calls[i] = report(w, "a", "b");
        venv_run(&w->v, w->v.now + NSEC_MSEC);
    }
    assert_int_equal(w->answered, 1);
    venv_run(&w->v, NSEC_HOUR + 50 * NSEC_MSEC);
    assert_int_equal(w->answered, ARRAY_LEN(calls));
    assert_int_equal(w->v.log.n, 2);
    for (size_t i = 0; i < ARRAY_LEN(calls); i++)
        rpc_call_free(calls[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_report_that_cannot_be_read_back_is_refused_alone, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(the_first_report_goes_at_once_and_those_behind_it_together,
                                        set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
