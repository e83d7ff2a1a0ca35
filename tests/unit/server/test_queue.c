// SPDX-License-Identifier: Apache-2.0
/* Queues of jobs that wait for capacity: their cost in log entries, their order, and that none is
 * forgotten. A node holds two allocations of the fixture's job. */
#include "tests/unit/server/leader.h"
#include "tests/unit/cmocka_all.h"

enum { QUEUE = 60, ENTRIES_PER_RUN_MAX = 10 };

static void settle(struct leader *l)
{
    venv_run(&l->v, l->v.now + 100 * NSEC_MSEC);
}

static void register_node(struct leader *l, struct node *n)
{
    struct command *c = fx_command(l->f, CMD_NODE_REGISTER);
    c->node_register.node = n;
    leader_apply(l, c);
}

static int open_leader(void **state)
{
    struct leader *l = *state = calloc(1, sizeof(*l));
    leader_open(l);
    register_node(l, fx_node(l->f, 1));
    return 0;
}

static int close_leader(void **state)
{
    leader_close(*state);
    free(*state);
    return 0;
}

static struct task_group *group_of(const struct job *j)
{
    return j->task_groups.items[0];
}

static struct task *task_of(const struct job *j)
{
    return group_of(j)->tasks.items[0];
}

/* Each job has its own payload, metadata and environment. */
static struct job *new_run(struct leader *l, const char *kind, unsigned n)
{
    struct job *j = fx_job(l->f, arena_printf(l->f->a, "%s-%03u", kind, n), 1);
    j->type = JOB_BATCH;
    j->payload = str_of(j->id);
    smap_set(l->f->a, &j->meta, "input", j->id);
    smap_set(l->f->a, &task_of(j)->env, "INPUT", j->id);
    return j;
}

static struct evaluation *new_eval(struct leader *l, const struct job *j)
{
    struct evaluation *e = fx_eval(l->f, 1, j->id);
    env_uuid(&l->v.env, &e->id);
    e->type = j->type;
    e->priority = j->priority;
    return e;
}

static void submit(struct leader *l, struct job *j)
{
    struct command *c = fx_command(l->f, CMD_JOB_REGISTER);
    c->job_register.job = j;
    objs_add(l->f->a, &c->evals, new_eval(l, j));
    leader_apply(l, c);
    settle(l);
}

static size_t count_running(struct leader *l, const char *prefix)
{
    struct state_iter it;
    size_t n = 0;
    state_iter_all(&it, fx_snap(l->f), TABLE_ALLOCS);
    for (const struct allocation *x; (x = state_next(&it));)
        n += !alloc_terminal(x) && has_prefix(x->job_id, prefix);
    return n;
}

static const struct allocation *oldest_running(struct leader *l)
{
    struct state_iter it;
    const struct allocation *oldest = NULL;
    state_iter_all(&it, fx_snap(l->f), TABLE_ALLOCS);
    for (const struct allocation *x; (x = state_next(&it));)
        if (!alloc_terminal(x) && (!oldest || x->create_index < oldest->create_index))
            oldest = x;
    return oldest;
}

static void end_alloc(struct leader *l, const struct allocation *x, int32_t status)
{
    struct command *c = fx_command(l->f, CMD_ALLOC_CLIENT);
    struct allocation *u = model_new(&allocation_schema, l->f->a);
    u->id = x->id;
    u->client_status = status;
    c->now = l->v.now;
    objs_add(l->f->a, &c->alloc_client.allocs, u);
    if (status == ALLOC_FAILED)
        objs_add(l->f->a, &c->evals, new_eval(l, x->job));
    leader_apply(l, c);
    settle(l);
}

/* Ends one allocation after the other. One whose job can be rescheduled fails the first time. */
static size_t work_off(struct leader *l)
{
    size_t ended = 0;
    for (const struct allocation *x; (x = oldest_running(l)); ended++) {
        const bool fails = group_of(x->job)->reschedule && uuid_is_zero(&x->previous_allocation);
        end_alloc(l, x, fails ? ALLOC_FAILED : ALLOC_COMPLETE);
    }
    return ended;
}

static void expect_linear_cost(struct leader *l, size_t allocs)
{
    assert_int_equal(work_off(l), allocs);
    assert_in_range(l->v.index, 0, allocs * ENTRIES_PER_RUN_MAX);
}

/* --- cost --- */

static void a_queue_costs_a_constant_number_of_entries_for_each_run(void **state)
{
    for (unsigned i = 0; i < QUEUE; i++)
        submit(*state, new_run(*state, "run", i));
    expect_linear_cost(*state, QUEUE);
}

static void so_does_a_queue_of_jobs_with_several_allocations(void **state)
{
    for (unsigned i = 0; i < QUEUE; i++) {
        struct job *j = new_run(*state, "run", i);
        group_of(j)->count = 1 + i % 3;
        submit(*state, j);
    }
    expect_linear_cost(*state, 2 * QUEUE);
}

static void so_does_a_queue_of_retries(void **state)
{
    struct reschedule_policy once = {
        .attempts = 1, .interval = NSEC_HOUR, .delay = 1, .delay_function = "constant"};
    for (unsigned i = 0; i < QUEUE; i++) {
        struct job *j = new_run(*state, "run", i);
        group_of(j)->reschedule = &once;
        submit(*state, j);
    }
    expect_linear_cost(*state, 2 * QUEUE);
}

static void so_does_a_queue_of_sysbatch_jobs(void **state)
{
    register_node(*state, fx_node(((struct leader *)*state)->f, 2));
    for (unsigned i = 0; i < QUEUE; i++) {
        struct job *j = new_run(*state, "run", i);
        j->type = JOB_SYSBATCH;
        submit(*state, j);
    }
    expect_linear_cost(*state, 2 * QUEUE);
}

static void so_does_a_queue_behind_a_quota(void **state)
{
    struct leader *l = *state;
    struct quota_limit limit = {
        .region = "global", .region_limit = &(struct quota_resources){.limit.of[QUOTA_CPU] = 500}};
    struct quota q = {.name = "one"};
    struct command *quotas = fx_command(l->f, CMD_QUOTAS),
                   *namespaces = fx_command(l->f, CMD_NAMESPACES);
    objs_add(l->f->a, &q.limits, &limit);
    objs_add(l->f->a, &quotas->objects.stored, &q);
    objs_add(l->f->a, &namespaces->objects.stored,
             &(struct namespace){.name = "default", .quota = "one"});
    leader_apply(l, quotas);
    leader_apply(l, namespaces);
    for (unsigned i = 0; i < QUEUE; i++) {
        struct job *j = new_run(l, "run", i);
        j->region = "global";
        submit(l, j);
    }
    assert_int_equal(count_running(l, ""), 1);
    expect_linear_cost(l, QUEUE);
}

/* --- order --- */

static void runs_start_in_the_order_of_their_submission(void **state)
{
    struct leader *l = *state;
    for (unsigned i = 0; i < 20; i++)
        submit(l, new_run(l, "run", i));
    scheduling_stop(l->s); /* A new leader finds them in the order of their IDs. */
    scheduling_start(l->s);
    settle(l);
    for (unsigned i = 0; i < 20; i++) {
        assert_string_equal(oldest_running(l)->job_id, new_run(l, "run", i)->id);
        end_alloc(l, oldest_running(l), ALLOC_COMPLETE);
    }
}

static void new_capacity_is_filled_in_the_order_of_priority(void **state)
{
    struct leader *l = *state;
    for (unsigned i = 0; i < 40; i++) {
        struct job *j = new_run(l, i < 20 ? "low" : "high", i);
        j->priority = i < 20 ? 10 : 90;
        submit(l, j);
    }
    for (unsigned n = 2; n <= 11; n++)
        register_node(l, fx_node(l->f, n));
    settle(l);
    assert_int_equal(count_running(l, "high"), 20);
    assert_int_equal(count_running(l, "low"), 2);
}

/* --- nothing is forgotten --- */

static void jobs_that_fit_nowhere_do_not_hold_up_others(void **state)
{
    struct leader *l = *state;
    struct constraint nowhere = {"${meta.rack}", "none", "="};
    for (unsigned i = 0; i < 40; i++) {
        struct job *j = new_run(l, "run", i);
        j->priority = i % 8 < 4 ? 90 : 50;
        if (i % 4 == 0)
            task_of(j)->resources->memory_mb = 9999;
        if (i % 8 == 1)
            objs_add(l->f->a, &task_of(j)->constraints, &nowhere);
        if (i % 8 == 5)
            task_of(j)->driver = "missing";
        submit(l, j);
    }
    assert_int_equal(work_off(l), 20);
}

/* The older job's second allocation cannot use the free capacity, because its first one is there.
 */
static void a_job_that_is_in_its_own_way_does_not_hold_up_its_like(void **state)
{
    struct leader *l = *state;
    struct constraint distinct = {"", "true", "distinct_hosts"};
    submit(l, new_run(l, "other", 0));
    for (unsigned i = 0; i < 2; i++) {
        struct job *j = new_run(l, "run", i);
        group_of(j)->count = 2;
        objs_add(l->f->a, &group_of(j)->constraints, &distinct);
        submit(l, j);
    }
    end_alloc(l, oldest_running(l), ALLOC_COMPLETE);
    assert_int_equal(count_running(l, "run-001"), 1);
}

static void a_queue_survives_refused_entries_and_a_stopped_head(void **state)
{
    struct leader *l = *state;
    for (unsigned i = 0; i < QUEUE; i++)
        submit(l, new_run(l, "run", i));
    l->v.refuse = 30;
    l->v.delay_ms = 40;
    struct command *c = fx_command(l->f, CMD_JOB_DEREGISTER);
    c->job_deregister.ns = "default";
    c->job_deregister.job_id = "run-002";
    leader_apply(l, c);
    size_t ended = 0;
    for (int i = 0; i < QUEUE; i++) {
        ended += work_off(l);
        venv_run(&l->v, l->v.now + NSEC_MIN);
    }
    assert_int_equal(ended, QUEUE - 1);
}

/* --- changes of a node that leave its computed class as it is --- */

static void expect_placement_after_change(struct leader *l, int32_t type, const char *target,
                                          struct node *changed)
{
    struct job *j = new_run(l, "picky", 0);
    j->type = type;
    objs_add(l->f->a, &j->constraints, &(struct constraint){target, "yes", "="});
    submit(l, j);
    assert_int_equal(count_running(l, "picky"), 0);
    register_node(l, changed);
    settle(l);
    assert_int_equal(count_running(l, "picky"), 1);
}

static void unique_metadata_wakes_a_blocked_job(void **state)
{
    struct leader *l = *state;
    struct node *n = fx_node(l->f, 1);
    smap_set(l->f->a, &n->meta, "unique.x", "yes");
    expect_placement_after_change(l, JOB_BATCH, "${meta.unique.x}", n);
}

static void unique_metadata_starts_a_system_job(void **state)
{
    struct leader *l = *state;
    struct node *n = fx_node(l->f, 1);
    smap_set(l->f->a, &n->meta, "unique.x", "yes");
    expect_placement_after_change(l, JOB_SYSTEM, "${meta.unique.x}", n);
}

static void a_unique_attribute_wakes_a_blocked_job(void **state)
{
    struct leader *l = *state;
    struct node *n = fx_node(l->f, 1);
    smap_set(l->f->a, &n->attributes, "unique.hostname", "yes");
    expect_placement_after_change(l, JOB_BATCH, "${attr.unique.hostname}", n);
}

static void a_new_node_name_starts_a_system_job(void **state)
{
    struct leader *l = *state;
    struct node *n = fx_node(l->f, 1);
    n->name = "yes";
    expect_placement_after_change(l, JOB_SYSTEM, "${node.unique.name}", n);
}

static void a_higher_allocation_limit_wakes_a_blocked_job(void **state)
{
    struct leader *l = *state;
    struct node *n = fx_node(l->f, 1);
    n->max_allocs = 1;
    register_node(l, n);
    submit(l, new_run(l, "run", 0));
    submit(l, new_run(l, "run", 1));
    assert_int_equal(count_running(l, "run"), 1);
    register_node(l, fx_node(l->f, 1));
    settle(l);
    assert_int_equal(count_running(l, "run"), 2);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, open_leader, close_leader)
    const struct CMUnitTest tests[] = {
        T(a_queue_costs_a_constant_number_of_entries_for_each_run),
        T(so_does_a_queue_of_jobs_with_several_allocations),
        T(so_does_a_queue_of_retries),
        T(so_does_a_queue_of_sysbatch_jobs),
        T(so_does_a_queue_behind_a_quota),
        T(runs_start_in_the_order_of_their_submission),
        T(new_capacity_is_filled_in_the_order_of_priority),
        T(jobs_that_fit_nowhere_do_not_hold_up_others),
        T(a_job_that_is_in_its_own_way_does_not_hold_up_its_like),
        T(a_queue_survives_refused_entries_and_a_stopped_head),
        T(unique_metadata_wakes_a_blocked_job),
        T(unique_metadata_starts_a_system_job),
        T(a_unique_attribute_wakes_a_blocked_job),
        T(a_new_node_name_starts_a_system_job),
        T(a_higher_allocation_limit_wakes_a_blocked_job),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
