// SPDX-License-Identifier: Apache-2.0
/* Node.PlanDrain, the dry run of a drain. Node 1 is the one to be drained. Each node has room for
 * two allocations. */
#include "model/move.h"
#include "rpc/messages_drain.h"
#include "rpc/messages_node.h"
#include "server/controllers/scheduling.h"
#include "server/endpoints.h"
#include "state/image.h"
#include "tests/unit/cmocka_all.h"
#include "tests/unit/server/volume_mock.h"

static unsigned n_allocs;

static int set_up(void **state)
{
    open_srv(state);
    struct srv *x = *state;
    rpc_register_endpoint(x->rpc, &node_endpoint, &x->s);
    fx_add_node(x->f, volume_node(x->f, 1));
    n_allocs = 0;
    return 0;
}

/* Registers the job and places all its instances on that node. */
static void run_on(struct srv *x, struct job *j, unsigned node_number)
{
    const unsigned eval = 100 + n_allocs;
    fx_add_job(x->f, j, eval);
    struct command *c = fx_plan(x->f, eval, j->id);
    for (int i = 0; i < ((struct task_group *)j->task_groups.items[0])->count; i++)
        objs_add(x->f->a, &c->plan.placed, fx_alloc(x->f, ++n_allocs, j->id, node_number, i));
    assert_int_equal(fx_apply(x->f, c)->dropped, 0);
}

static struct job *job_of_type(struct srv *x, const char *id, int32_t type)
{
    struct job *j = fx_job(x->f, id, 1);
    j->type = type;
    return j;
}

struct response {
    struct arena *arena;
    int code;
    struct drain_plan_reply *reply;
};

static void answered_cb(struct rpc_call *call)
{
    struct response *r = call->ctx;
    r->code = call->code;
    r->reply = call->code ? NULL : model_copy(&drain_plan_reply_schema, r->arena, call->reply);
    rpc_call_free(call);
}

static void freed_cb(void *ctx)
{
}

/* The scheduler is paused, so that the dry run is the only thing that could change the state. */
static struct response request(struct srv *x, unsigned node_number, struct drain_strategy *strategy,
                               struct acl *acl)
{
    struct response r = {.arena = x->f->a, .code = -1};
    struct command *pause = fx_command(x->f, CMD_SCHEDULER_CONFIG);
    pause->scheduler_config.config = model_new(&scheduler_config_schema, x->f->a);
    pause->scheduler_config.config->pause_eval_broker = true;
    assert_int_equal(fx_apply(x->f, pause)->code, 0);
    sync_index(x);
    x->s.scheduling = scheduling_new(&x->v.env, x->f->st);
    scheduling_start(x->s.scheduling);
    settle(x);
    const uint64_t before = state_hash(fx_snap(x->f));
    struct rpc_call *call = rpc_call_new(x->rpc, "Node.PlanDrain");
    struct node_drain_args *args = call->args;
    args->node_id = fx_id('n', node_number);
    args->strategy = strategy;
    call->acl = acl;
    call->done = answered_cb;
    call->ctx = &r;
    rpc_invoke(x->rpc, call);
    settle(x);
    assert_int_equal(state_hash(fx_snap(x->f)), before);
    scheduling_stop(x->s.scheduling);
    scheduling_free(take_ptr(x->s.scheduling), freed_cb, NULL);
    settle(x);
    return r;
}

static struct drain_plan_reply *plan(struct srv *x, struct drain_strategy *strategy)
{
    const struct response r = request(x, 1, strategy, NULL);
    assert_int_equal(r.code, 0);
    return r.reply;
}

/* Returns a text such as "web.g[0] move node-2, db.g[0] no-place". */
static const char *summary(struct srv *x, struct objs entries)
{
    const char *text = "";
    OBJS_FOR (const struct drain_plan_entry, e, entries)
        text = arena_printf(x->f->a, "%s%s%s %s%s%s", text, *text ? ", " : "", e->name,
                            enum_text(&drain_action_texts, e->action),
                            isempty(e->node_name) ? "" : " ", nonull(e->node_name));
    return text;
}

static void services_move_to_other_nodes(void **state)
{
    struct srv *x = *state;
    fx_add_node(x->f, volume_node(x->f, 2));
    run_on(x, fx_job(x->f, "web", 2), 1);
    const struct drain_plan_reply *p = plan(x, NULL);
    assert_string_equal(summary(x, p->allocs), "web.g[0] move node-2, web.g[1] move node-2");
    assert_int_equal(p->unplaced, 0);
}

static void jobs_take_capacity_from_each_other_in_the_order_of_priority(void **state)
{
    struct srv *x = *state;
    struct job *urgent = fx_job(x->f, "urgent", 1);
    urgent->priority = 90;
    fx_add_node(x->f, volume_node(x->f, 2));
    run_on(x, fx_job(x->f, "settled", 1), 2);
    run_on(x, fx_job(x->f, "api", 1), 1);
    run_on(x, urgent, 1);
    const struct drain_plan_reply *p = plan(x, NULL);
    assert_string_equal(summary(x, p->allocs), "urgent.g[0] move node-2, api.g[0] no-place");
    assert_int_equal(p->unplaced, 1);
    const struct drain_plan_entry *api = p->allocs.items[1];
    assert_string_equal(api->metrics->dimension_exhausted.items[0].key, "cpu");
}

static void a_constraint_that_only_the_drained_node_meets_is_named(void **state)
{
    struct srv *x = *state;
    struct job *j = fx_job(x->f, "pinned", 1);
    struct constraint here = {"${node.unique.name}", "node-1", "="};
    objs_add(x->f->a, &j->constraints, &here);
    fx_add_node(x->f, volume_node(x->f, 2));
    run_on(x, j, 1);
    const struct drain_plan_entry *e = plan(x, NULL)->allocs.items[0];
    assert_int_equal(e->action, DRAIN_ACTION_NO_PLACE);
    assert_string_equal(e->metrics->constraint_filtered.items[0].key,
                        "${node.unique.name} = node-1");
}

static void instances_on_other_nodes_count_for_distinct_hosts(void **state)
{
    struct srv *x = *state;
    struct job *j = fx_job(x->f, "web", 2);
    struct constraint distinct = {.operand = "distinct_hosts"};
    objs_add(x->f->a, &j->constraints, &distinct);
    fx_add_node(x->f, volume_node(x->f, 2));
    fx_add_job(x->f, j, 1);
    struct command *c = fx_plan(x->f, 1, "web");
    for (unsigned i = 0; i < 2; i++)
        objs_add(x->f->a, &c->plan.placed, fx_alloc(x->f, 1 + i, "web", 1 + i, (int)i));
    assert_int_equal(fx_apply(x->f, c)->dropped, 0);
    assert_string_equal(summary(x, plan(x, NULL)->allocs), "web.g[0] no-place");
}

static void batch_and_system_work_follow_the_strategy(void **state)
{
    struct srv *x = *state;
    struct drain_strategy forced = {.deadline = -1, .ignore_system_jobs = true};
    run_on(x, job_of_type(x, "report", JOB_BATCH), 1);
    run_on(x, job_of_type(x, "shipper", JOB_SYSTEM), 1);
    assert_string_equal(summary(x, plan(x, NULL)->allocs), "report.g[0] finish, shipper.g[0] stop");
    const struct drain_plan_reply *p = plan(x, &forced);
    assert_string_equal(summary(x, p->allocs), "report.g[0] stop, shipper.g[0] stay");
    assert_int_equal(p->unplaced, 0);
}

static void create_data(struct srv *x)
{
    sync_index(x);
    create_volume(x, "data", NULL, 0);
    const struct uuid id = stored_volume(x)->id;
    report_volume(x, 1, &id, "data");
}

static void run_database(struct srv *x)
{
    struct job *j = fx_job(x->f, "db", 1);
    create_data(x);
    request_data_volume(x->f, j)->access_mode = VOLUME_WRITER;
    run_on(x, j, 1);
}

static void a_service_follows_its_volume(void **state)
{
    struct srv *x = *state;
    run_database(x);
    fx_add_node(x->f, fx_node(x->f, 2)); /* This node cannot create volumes. */
    fx_add_node(x->f, volume_node(x->f, 3));
    const struct drain_plan_reply *p = plan(x, NULL);
    assert_string_equal(summary(x, p->volumes), "data move node-3");
    assert_string_equal(summary(x, p->allocs), "db.g[0] move node-3");
}

static void a_volume_in_transit_is_listed(void **state)
{
    struct srv *x = *state;
    create_data(x);
    fx_add_node(x->f, volume_node(x->f, 2));
    struct volume *v = model_copy(&volume_schema, x->f->a, stored_volume(x));
    struct move m = {.id = v->id,
                     .ns = v->ns,
                     .volumes = {(void *[]){&(struct move_volume){v->id, v->name}}, 1},
                     .source_id = v->node_id,
                     .target_id = fx_id('n', 2),
                     .target_name = "node-2",
                     .step = MOVE_COPYING,
                     .step_time = x->v.now};
    v->from_node = m.source_id;
    v->node_id = m.target_id;
    v->unfinished = VOLUME_MOVE;
    struct command *c = fx_command(x->f, CMD_VOLUME);
    c->volume.op = VOLUME_OP_SET;
    c->volume.object = v;
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    c = fx_command(x->f, CMD_ALLOC_TRANSITION);
    objs_add(x->f->a, &c->alloc_transition.moves, &m);
    assert_int_equal(fx_apply(x->f, c)->code, 0);
    assert_string_equal(summary(x, plan(x, NULL)->volumes), "data move node-2");
}

static void a_volume_that_cannot_move_leaves_its_service_without_a_place(void **state)
{
    struct srv *x = *state;
    run_database(x);
    fx_add_node(x->f, fx_node(x->f, 2));
    const struct drain_plan_reply *p = plan(x, NULL);
    assert_string_equal(summary(x, p->volumes), "data no-place");
    assert_string_equal(summary(x, p->allocs), "db.g[0] no-place");
    assert_int_equal(p->unplaced, 2);
}

static void a_volume_that_nobody_needs_stays(void **state)
{
    struct srv *x = *state;
    create_data(x);
    fx_add_node(x->f, volume_node(x->f, 2));
    const struct drain_plan_reply *p = plan(x, NULL);
    assert_string_equal(summary(x, p->volumes), "data stay");
    assert_string_equal(((struct drain_plan_entry *)p->volumes.items[0])->reason,
                        "no job waits for it");
    assert_int_equal(p->unplaced, 0);
}

static struct acl *acl_with(struct srv *x, const char *namespace_rules)
{
    struct acl_policy policy = {
        .rules = arena_printf(x->f->a, "node { policy = \"write\" }\n%s", namespace_rules)};
    return acl_of_policies(&(struct objs){.items = (void *[]){&policy}, .n = 1}, NULL, true);
}

static void entries_that_the_caller_may_not_read_are_only_counted(void **state)
{
    struct srv *x = *state;
    run_database(x);
    const struct drain_plan_reply *p =
        request(x, 1, NULL, acl_with(x, "namespace \"other\" { policy = \"read\" }")).reply;
    assert_int_equal(p->allocs.n + p->volumes.n, 0);
    assert_int_equal(p->hidden, 2);
    assert_int_equal(p->unplaced, 2);
    p = request(x, 1, NULL, acl_with(x, "namespace \"default\" { capabilities = [\"read-job\"] }"))
            .reply;
    assert_int_equal(p->allocs.n, 1);
    assert_int_equal(p->volumes.n, 0);
}

static void allocations_without_a_name_are_listed(void **state)
{
    struct srv *x = *state;
    run_on(x, fx_job(x->f, "web", 1), 1);
    struct allocation *nameless = fx_alloc(x->f, 2, "web", 1, 1);
    nameless->name = NULL;
    state_begin(x->f->st, ++x->f->index, CMD_PLAN);
    assert_int_equal(state_upsert_alloc(x->f->st, nameless), 0);
    state_commit(x->f->st);
    assert_int_equal(plan(x, NULL)->allocs.n, 2);
}

static void an_unknown_node_is_refused(void **state)
{
    assert_int_equal(request(*state, 9, NULL, NULL).code, 404);
}

int main(void)
{
#define TEST(fn) cmocka_unit_test_setup_teardown(fn, set_up, srv_close)
    const struct CMUnitTest tests[] = {
        TEST(services_move_to_other_nodes),
        TEST(jobs_take_capacity_from_each_other_in_the_order_of_priority),
        TEST(a_constraint_that_only_the_drained_node_meets_is_named),
        TEST(instances_on_other_nodes_count_for_distinct_hosts),
        TEST(batch_and_system_work_follow_the_strategy),
        TEST(a_service_follows_its_volume),
        TEST(a_volume_in_transit_is_listed),
        TEST(a_volume_that_cannot_move_leaves_its_service_without_a_place),
        TEST(a_volume_that_nobody_needs_stays),
        TEST(entries_that_the_caller_may_not_read_are_only_counted),
        TEST(allocations_without_a_name_are_listed),
        TEST(an_unknown_node_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
