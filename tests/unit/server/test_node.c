// SPDX-License-Identifier: Apache-2.0
/* What happens to a node is told to the jobs it concerns, in the same entry. */
#include "tests/unit/server/fixture.h"
#include "tests/unit/cmocka_all.h"

static void add_job(struct fx *f, const char *id, int32_t type, const char *pool, const char *dc)
{
    struct job *j = fx_job(f, id, 1);
    struct command *c = fx_command(f, CMD_JOB_REGISTER);
    j->type = type;
    j->node_pool = pool;
    j->datacenters.items[0] = dc;
    c->job_register.job = j;
    assert_int_equal(fx_apply(f, c)->code, 0);
}

/* "job job": which jobs the last entry made evaluations for. */
static const char *told(struct fx *f)
{
    const char *text = "";
    struct state_iter it;
    const struct job *j;
    const struct evaluation *e;
    const struct snap *snap = fx_snap(f);
    state_iter_all(&it, snap, TABLE_JOBS);
    while ((j = state_next(&it))) {
        struct state_iter evals;
        state_evals_by_job(&evals, snap, j->ns, j->id);
        while ((e = state_next(&evals)))
            if (e->create_index == f->index) {
                text = arena_printf(f->a, "%s%s%s", text, *text ? " " : "", j->id);
                assert_string_equal(e->triggered_by, TRIGGER_NODE_UPDATE);
                assert_int_equal(e->status, EVAL_PENDING);
                assert_int_equal(e->type, j->type);
                assert_int_equal(e->priority, 50);
                assert_int_equal(e->create_time, NOW + (nsec_t)(f->index - 1) * NSEC_SEC);
            }
    }
    return text;
}

static const char *after(struct fx *f, enum command_type type, unsigned node, int32_t value)
{
    struct command *c = fx_command(f, type);
    if (type == CMD_NODE_STATUS) {
        c->node_status.id = fx_id('n', node);
        c->node_status.status = value;
    } else {
        c->node_eligibility.id = fx_id('n', node);
        c->node_eligibility.eligibility = value;
    }
    assert_int_equal(fx_apply(f, c)->code, 0);
    return told(f);
}

static void a_usable_node_is_told_to_system_jobs(void **state)
{
    struct fx *f = *state;
    add_job(f, "sys", JOB_SYSTEM, "default", "dc*");
    add_job(f, "once", JOB_SYSBATCH, "all", "dc*");
    add_job(f, "away", JOB_SYSTEM, "all", "dc2");
    add_job(f, "web", JOB_SERVICE, "default", "dc*");
    add_job(f, "gone", JOB_SYSTEM, "default", "dc*");
    struct command *c = fx_command(f, CMD_JOB_DEREGISTER);
    c->job_deregister.ns = "default";
    c->job_deregister.job_id = "gone";
    assert_int_equal(fx_apply(f, c)->code, 0);

    struct node *n = fx_node(f, 1);
    n->status = NODE_INIT;
    fx_add_node(f, n);
    assert_string_equal(told(f), "");
    assert_string_equal(after(f, CMD_NODE_STATUS, 1, NODE_READY), "once sys");
    assert_string_equal(after(f, CMD_NODE_STATUS, 1, NODE_READY), "");
    assert_string_equal(after(f, CMD_NODE_ELIGIBILITY, 1, NODE_INELIGIBLE), "");
    assert_string_equal(after(f, CMD_NODE_EVALUATE, 1, 0), "");
    assert_string_equal(after(f, CMD_NODE_ELIGIBILITY, 1, NODE_ELIGIBLE), "once sys");
    assert_string_equal(after(f, CMD_NODE_ELIGIBILITY, 1, NODE_ELIGIBLE), "");
    assert_string_equal(after(f, CMD_NODE_EVALUATE, 1, 0), "once sys");
    /* It may fit now, or no more. */
    n = fx_node(f, 1);
    fx_add_node(f, n);
    assert_string_equal(told(f), "");
    smap_set(f->a, &n->meta, "rack", "r1");
    fx_add_node(f, n);
    assert_string_equal(told(f), "once sys");
}

static void a_node_that_dies_is_told_once_to_every_job_on_it(void **state)
{
    struct fx *f = *state;
    fx_add_node(f, fx_node(f, 1));
    fx_add_job(f, fx_job(f, "web", 2), 1);
    fx_add_job(f, fx_job(f, "api", 1), 2);
    fx_add_job(f, fx_job(f, "idle", 1), 3);
    struct command *c = fx_plan(f, 1, "web");
    objs_add(f->a, &c->plan.placed, fx_alloc(f, 1, "web", 1, 0));
    fx_apply(f, c);
    c = fx_plan(f, 2, "api");
    objs_add(f->a, &c->plan.placed, fx_alloc(f, 2, "api", 1, 0));
    fx_apply(f, c);
    assert_int_equal(f->r->dropped, 0);
    assert_string_equal(after(f, CMD_NODE_STATUS, 1, NODE_DOWN), "api web");
}

static struct command *status_of(struct fx *f, int32_t status, bool held)
{
    struct command *c = fx_command(f, CMD_NODE_STATUS);
    c->node_status.id = fx_id('n', 1);
    c->node_status.status = status;
    c->node_status.held = held;
    return c;
}

/* The brake of heartbeat.h: jobs hear of such a node only when it is to be given up, or is back. */
static void a_node_that_is_held_keeps_its_work(void **state)
{
    struct fx *f = *state;
    fx_add_node(f, fx_node(f, 1));
    fx_add_job(f, fx_job(f, "web", 1), 1);
    struct command *c = fx_plan(f, 1, "web");
    objs_add(f->a, &c->plan.placed, fx_alloc(f, 1, "web", 1, 0));
    fx_apply(f, c);
    fx_apply(f, status_of(f, NODE_DOWN, true));
    assert_string_equal(told(f), "");
    fx_apply(f, status_of(f, NODE_DOWN, false));
    assert_string_equal(told(f), "web");
    fx_apply(f, status_of(f, NODE_DOWN, true));
    c = fx_command(f, CMD_NODE_DRAIN); /* somebody gives it up */
    c->node_drain.id = fx_id('n', 1);
    c->node_drain.strategy = model_new(&drain_strategy_schema, f->a);
    fx_apply(f, c);
    assert_string_equal(told(f), "web");
    fx_apply(f, status_of(f, NODE_DOWN, true));
    fx_apply(f, status_of(f, NODE_READY, false));
    assert_string_equal(told(f), "web");
    fx_apply(f, status_of(f, NODE_DOWN, true)); /* it still drains */
    assert_string_equal(told(f), "web");
}

static void a_purged_node_is_gone_and_its_work_is_told(void **state)
{
    struct fx *f = *state;
    fx_add_node(f, fx_node(f, 1));
    fx_add_job(f, fx_job(f, "web", 1), 1);
    struct command *c = fx_plan(f, 1, "web");
    objs_add(f->a, &c->plan.placed, fx_alloc(f, 1, "web", 1, 0));
    assert_int_equal(fx_apply(f, c)->dropped, 0);
    c = fx_command(f, CMD_NODE_PURGE);
    c->node_purge.id = fx_id('n', 1);
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_string_equal(told(f), "web");
    assert_null(state_get_node(fx_snap(f), &c->node_purge.id));
    assert_int_equal(fx_apply(f, c)->code, 404);
}

static void a_system_job_has_one_name_on_every_node(void **state)
{
    struct fx *f = *state;
    fx_add_node(f, fx_node(f, 1));
    fx_add_node(f, fx_node(f, 2));
    struct job *j = fx_job(f, "sys", 1);
    j->type = JOB_SYSTEM;
    fx_add_job(f, j, 1);
    struct command *c = fx_plan(f, 1, "sys");
    objs_add(f->a, &c->plan.placed, fx_alloc(f, 1, "sys", 1, 0));
    objs_add(f->a, &c->plan.placed, fx_alloc(f, 2, "sys", 2, 0));
    assert_int_equal(fx_apply(f, c)->dropped, 0);
    c = fx_command(f, CMD_EVAL_UPDATE);
    objs_add(f->a, &c->evals, fx_eval(f, 2, "sys"));
    fx_apply(f, c);
    c = fx_plan(f, 2, "sys");
    objs_add(f->a, &c->plan.placed, fx_alloc(f, 3, "sys", 2, 0));
    assert_int_equal(fx_apply(f, c)->dropped, 1);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, fx_setup, fx_teardown)
    const struct CMUnitTest tests[] = {
        T(a_usable_node_is_told_to_system_jobs),
        T(a_node_that_dies_is_told_once_to_every_job_on_it),
        T(a_node_that_is_held_keeps_its_work),
        T(a_purged_node_is_gone_and_its_work_is_told),
        T(a_system_job_has_one_name_on_every_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
