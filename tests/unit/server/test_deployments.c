// SPDX-License-Identifier: Apache-2.0
/* Tests the scheduler with the deployment controller when nodes lack capacity or go away. A system
 * job's deployment must not expect more allocations than its nodes can run. */
#include "server/controllers/deployments.h"
#include "tests/unit/server/leader.h"
#include "tests/unit/cmocka_all.h"

enum { NODES = 3, SMALL = NODES };

struct lead {
    struct leader l;
    struct deployment_options options;
    struct controller *duty;
    unsigned evals;
};

static int open_lead(void **state)
{
    struct lead *x = calloc(1, sizeof(*x));
    leader_open(&x->l);
    x->duty = controller_new(&x->l.v.env, x->l.f->st, &deployment_controller, &x->options);
    controller_start(x->duty);
    *state = x;
    return 0;
}

static void freed_cb(void *ctx)
{
}

static int close_lead(void **state)
{
    struct lead *x = *state;
    controller_stop(x->duty);
    controller_free(x->duty, freed_cb, NULL);
    leader_close(&x->l);
    free(x);
    return 0;
}

/* Applies the command and processes everything that it triggers. */
static void apply(struct lead *x, struct command *c)
{
    c->now = x->l.v.now;
    leader_apply(&x->l, c);
    venv_run(&x->l.v, x->l.v.now + NSEC_SEC);
}

static void register_node(struct lead *x, struct node *n)
{
    struct command *c = fx_command(x->l.f, CMD_NODE_REGISTER);
    c->node_register.node = n;
    apply(x, c);
}

/* The last node has 400 MHz of capacity and is in a separate rack. */
static struct node *node_of(struct lead *x, unsigned number)
{
    struct node *n = fx_node(x->l.f, number);
    smap_set(x->l.f->a, &n->meta, "rack", number == SMALL ? "b" : "a");
    if (number == SMALL)
        n->resources->cpu->shares = 400;
    return n;
}

static void add_nodes(struct lead *x)
{
    for (unsigned i = 1; i <= NODES; i++)
        register_node(x, node_of(x, i));
}

static struct job *system_job(struct lead *x, int64_t mhz)
{
    struct job *j = fx_job(x->l.f, "web", 1);
    struct task_group *g = j->task_groups.items[0];
    j->type = JOB_SYSTEM;
    g->update = model_new(&update_strategy_schema, x->l.f->a);
    g->update->max_parallel = NODES;
    g->update->stagger = UPDATE_STAGGER;
    g->update->progress_deadline = 10 * NSEC_MIN;
    ((struct task *)g->tasks.items[0])->resources->cpu = mhz;
    return j;
}

static struct job *constrain(struct lead *x, struct job *j, struct constraint like)
{
    objs_add(x->l.f->a, &j->constraints, arena_memdup(x->l.f->a, &like, sizeof(like)));
    return j;
}

static void register_job(struct lead *x, struct job *j)
{
    struct command *c = fx_command(x->l.f, CMD_JOB_REGISTER);
    c->job_register.job = j;
    objs_add(x->l.f->a, &c->evals, fx_eval(x->l.f, ++x->evals, j->id));
    apply(x, c);
}

/* Acts as the clients, which start and stop all allocations successfully. */
static void report(struct lead *x)
{
    struct command *c = fx_command(x->l.f, CMD_ALLOC_CLIENT);
    struct state_iter it;
    const struct allocation *a;
    state_allocs_by_job(&it, fx_snap(x->l.f), "default", "web");
    while ((a = state_next(&it))) {
        struct allocation *u = model_new(&allocation_schema, x->l.f->a);
        u->id = a->id;
        u->client_status = a->desired_status == ALLOC_RUN ? ALLOC_RUNNING : ALLOC_COMPLETE;
        u->deployment_status = model_new(&alloc_deployment_status_schema, x->l.f->a);
        u->deployment_status->healthy = 1;
        objs_add(x->l.f->a, &c->alloc_client.allocs, u);
    }
    apply(x, c);
}

static const char *standing(struct lead *x)
{
    const struct deployment *d = state_latest_deployment(fx_snap(x->l.f), "default", "web");
    const struct deployment_state *s = omap_get(&d->task_groups, "g");
    return arena_printf(x->l.f->a, "%s %lld/%lld", enum_text(&deployment_status_texts, d->status),
                        (long long)s->healthy, (long long)s->desired_total);
}

static void wait_for_room(struct lead *x, struct job *j)
{
    add_nodes(x);
    register_job(x, j);
    report(x);
    assert_string_equal(standing(x), "running 2/3");
}

static void set_down(struct lead *x, unsigned node, bool held)
{
    struct command *c = fx_command(x->l.f, CMD_NODE_STATUS);
    c->node_status.id = fx_id('n', node);
    c->node_status.status = NODE_DOWN;
    c->node_status.held = held;
    apply(x, c);
}

static void set_ineligible(struct lead *x, unsigned node)
{
    struct command *c = fx_command(x->l.f, CMD_NODE_ELIGIBILITY);
    c->node_eligibility.id = fx_id('n', node);
    c->node_eligibility.eligibility = NODE_INELIGIBLE;
    apply(x, c);
}

static void a_node_without_room_is_not_waited_for_once_it_is_down(void **state)
{
    struct lead *x = *state;
    wait_for_room(x, system_job(x, 500));
    set_down(x, SMALL, false);
    assert_string_equal(standing(x), "successful 2/2");
}

static void a_node_without_room_is_not_waited_for_once_it_is_purged(void **state)
{
    struct lead *x = *state;
    wait_for_room(x, system_job(x, 500));
    struct command *c = fx_command(x->l.f, CMD_NODE_PURGE);
    c->node_purge.id = fx_id('n', SMALL);
    apply(x, c);
    assert_string_equal(standing(x), "successful 2/2");
}

static void a_node_that_the_job_may_not_use_does_not_make_up_for_one_that_goes(void **state)
{
    struct lead *x = *state;
    const struct constraint not_there = {"${node.unique.name}", "node-4", "!="};
    register_node(x, node_of(x, 4));
    wait_for_room(x, constrain(x, system_job(x, 500), not_there));
    set_ineligible(x, SMALL);
    assert_string_equal(standing(x), "successful 2/2");
}

static void an_old_version_is_not_waited_for_once_its_node_is_ineligible(void **state)
{
    struct lead *x = *state;
    add_nodes(x);
    register_job(x, system_job(x, 300));
    report(x);
    register_job(x, system_job(x, 500));
    report(x);
    assert_string_equal(standing(x), "running 2/3");
    set_ineligible(x, SMALL);
    assert_string_equal(standing(x), "successful 2/2");
}

static void what_runs_on_a_closed_node_still_counts_and_costs_no_evaluation(void **state)
{
    struct lead *x = *state;
    wait_for_room(x, system_job(x, 500));
    uint64_t before = x->l.v.index;
    set_ineligible(x, 1);
    set_down(x, 2, true);
    assert_int_equal(x->l.v.index, before + 2);
    assert_string_equal(standing(x), "running 2/3");
}

static const struct constraint one_a_rack = {"${meta.rack}", "1", "distinct_property"};

static void a_node_whose_rack_has_its_allocation_is_not_waited_for(void **state)
{
    struct lead *x = *state;
    add_nodes(x);
    register_job(x, constrain(x, system_job(x, 300), one_a_rack));
    assert_string_equal(standing(x), "running 0/2");
    report(x);
    assert_string_equal(standing(x), "successful 2/2");
}

static void a_rack_without_room_is_waited_for(void **state)
{
    struct lead *x = *state;
    add_nodes(x);
    register_job(x, constrain(x, system_job(x, 500), one_a_rack));
    report(x);
    assert_string_equal(standing(x), "running 1/2");
    struct node *n = node_of(x, SMALL);
    n->resources->cpu->shares = 1000;
    register_node(x, n);
    report(x);
    assert_string_equal(standing(x), "successful 2/2");
}

static void a_rack_without_room_is_not_waited_for_once_it_is_down(void **state)
{
    struct lead *x = *state;
    add_nodes(x);
    register_job(x, constrain(x, system_job(x, 500), one_a_rack));
    report(x);
    set_down(x, SMALL, false);
    assert_string_equal(standing(x), "successful 1/1");
}

/* Returns the MHz of each allocation that should run. */
static const char *running(struct lead *x)
{
    struct state_iter it;
    const struct allocation *a;
    const char *text = "";
    state_allocs_by_job(&it, fx_snap(x->l.f), "default", "web");
    while ((a = state_next(&it))) {
        const struct task_group *g = a->job->task_groups.items[0];
        const struct task *t = g->tasks.items[0];
        if (!alloc_terminal(a))
            text = arena_printf(x->l.f->a, "%s %lld", text, (long long)t->resources->cpu);
    }
    return text;
}

static void one_a_rack_is_added(struct lead *x, int64_t mhz)
{
    add_nodes(x);
    register_job(x, system_job(x, 100));
    report(x);
    assert_string_equal(running(x), " 100 100 100");
    register_job(x, constrain(x, system_job(x, mhz), one_a_rack));
    report(x);
}

static void a_job_newly_limited_to_one_per_rack_leaves_the_other_nodes(void **state)
{
    struct lead *x = *state;
    one_a_rack_is_added(x, 100);
    assert_string_equal(running(x), " 100 100");
    assert_string_equal(standing(x), "successful 2/2");
}

static void old_allocations_of_one_rack_do_not_keep_each_other_from_an_update(void **state)
{
    struct lead *x = *state;
    one_a_rack_is_added(x, 200);
    assert_string_equal(running(x), " 200 200");
    assert_string_equal(standing(x), "successful 2/2");
}

static void the_place_of_a_rack_goes_to_a_node_with_capacity(void **state)
{
    struct lead *x = *state;
    add_nodes(x);
    struct node *full = node_of(x, 1);
    full->resources->cpu->shares = 400;
    register_node(x, full);
    register_job(x, system_job(x, 100));
    report(x);
    register_job(x, constrain(x, system_job(x, 500), one_a_rack));
    report(x);
    assert_non_null(strstr(running(x), " 500"));
}

static void what_stays_on_a_closed_node_has_the_place_of_its_rack(void **state)
{
    struct lead *x = *state;
    add_nodes(x);
    register_job(x, system_job(x, 100));
    report(x);
    set_ineligible(x, 1);
    register_job(x, constrain(x, system_job(x, 200), one_a_rack));
    report(x);
    assert_string_equal(standing(x), "successful 1/1");
    assert_int_equal(strlen(running(x)), strlen(" 100 200"));
}

static void a_property_that_no_node_has_is_a_reason_and_no_success(void **state)
{
    struct lead *x = *state;
    const struct constraint misspelt = {"${meta.rakc}", "1", "distinct_property"};
    add_nodes(x);
    register_job(x, constrain(x, system_job(x, 100), misspelt));
    assert_null(state_latest_deployment(fx_snap(x->l.f), "default", "web"));
    const struct uuid id = fx_eval(x->l.f, x->evals, "web")->id;
    const struct evaluation *e = state_get_eval(fx_snap(x->l.f), &id);
    const struct alloc_metric *m = omap_get(&e->failed_tg_allocs, "g");
    assert_non_null(m);
    assert_string_equal(m->constraint_filtered.items[0].key, "missing property \"${meta.rakc}\"");
}

static void a_deployment_reports_that_it_waits_for_capacity(void **state)
{
    struct lead *x = *state;
    wait_for_room(x, system_job(x, 500));
    const struct deployment *d = state_latest_deployment(fx_snap(x->l.f), "default", "web");
    assert_string_equal(d->status_description, DEPLOYMENT_NEEDS_CAPACITY);
}

static void a_renamed_group_that_fits_only_in_part_fails_at_its_deadline(void **state)
{
    struct lead *x = *state;
    struct job *before = system_job(x, 100), *after = system_job(x, 600);
    before->type = after->type = JOB_SERVICE;
    ((struct task_group *)before->task_groups.items[0])->name = "old";
    ((struct task_group *)before->task_groups.items[0])->count = NODES;
    ((struct task_group *)after->task_groups.items[0])->count = NODES;
    add_nodes(x);
    register_job(x, before);
    report(x);
    register_job(x, after);
    report(x);
    assert_string_equal(standing(x), "running 2/3");
    venv_run(&x->l.v, x->l.v.now + 11 * NSEC_MIN);
    assert_string_equal(standing(x), "failed 2/3");
}

static void a_version_that_has_run_nowhere_does_not_succeed_when_its_nodes_are_gone(void **state)
{
    struct lead *x = *state;
    register_node(x, node_of(x, 1));
    register_job(x, system_job(x, 100));
    report(x);
    register_job(x, system_job(x, 200));
    set_down(x, 1, false);
    assert_true(has_prefix(standing(x), "running 0/"));
}

#define T(name) cmocka_unit_test_setup_teardown(name, open_lead, close_lead)

static void a_failed_deployment_reports_the_version_that_was_restored(void **state)
{
    struct lead *x = *state;
    add_nodes(x);
    register_job(x, system_job(x, 100));
    report(x);
    register_job(x, system_job(x, 200));
    struct command *c = fx_command(x->l.f, CMD_DEPLOYMENT);
    c->deployment.id = state_latest_deployment(fx_snap(x->l.f), "default", "web")->id;
    c->deployment.event = DEPLOYMENT_FAIL;
    c->deployment.why = "Failed";
    c->deployment.revert = true;
    const struct fsm_result *result = fx_apply(x->l.f, c);
    assert_true(result->reverted);
    assert_int_equal(result->reverted_version, 0);
}

static struct job *spread_service(struct lead *x, int64_t mhz)
{
    struct job *j =
        constrain(x, system_job(x, mhz), (struct constraint){"", "true", "distinct_hosts"});
    struct task_group *g = j->task_groups.items[0];
    j->type = JOB_SERVICE;
    g->count = NODES;
    g->update->canary = 0;
    return j;
}

static void a_late_deployment_fails_as_soon_as_an_instance_falls_back(void **state)
{
    struct lead *x = *state;
    add_nodes(x);
    register_job(x, spread_service(x, 100));
    report(x);
    set_down(x, SMALL, false);
    register_job(x, spread_service(x, 500));
    for (int i = 0; i < NODES; i++)
        report(x);
    venv_run(&x->l.v, x->l.v.now + 11 * NSEC_MIN);
    assert_string_equal(standing(x), "running 2/3");
    register_node(x, node_of(x, SMALL));
    assert_string_equal(standing(x), "failed 2/3");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_node_without_room_is_not_waited_for_once_it_is_down),
        T(a_node_without_room_is_not_waited_for_once_it_is_purged),
        T(a_node_that_the_job_may_not_use_does_not_make_up_for_one_that_goes),
        T(an_old_version_is_not_waited_for_once_its_node_is_ineligible),
        T(what_runs_on_a_closed_node_still_counts_and_costs_no_evaluation),
        T(a_node_whose_rack_has_its_allocation_is_not_waited_for),
        T(a_rack_without_room_is_waited_for),
        T(a_rack_without_room_is_not_waited_for_once_it_is_down),
        T(a_job_newly_limited_to_one_per_rack_leaves_the_other_nodes),
        T(old_allocations_of_one_rack_do_not_keep_each_other_from_an_update),
        T(the_place_of_a_rack_goes_to_a_node_with_capacity),
        T(what_stays_on_a_closed_node_has_the_place_of_its_rack),
        T(a_property_that_no_node_has_is_a_reason_and_no_success),
        T(a_deployment_reports_that_it_waits_for_capacity),
        T(a_renamed_group_that_fits_only_in_part_fails_at_its_deadline),
        T(a_version_that_has_run_nowhere_does_not_succeed_when_its_nodes_are_gone),
        T(a_failed_deployment_reports_the_version_that_was_restored),
        T(a_late_deployment_fails_as_soon_as_an_instance_falls_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
