// SPDX-License-Identifier: Apache-2.0
/* Delayed evaluations wait only as long as they have a purpose. */
#include "tests/unit/server/leader.h"
#include "tests/unit/cmocka_all.h"

static void run_for(struct leader *l, nsec_t t)
{
    venv_run(&l->v, l->v.now + t);
}

static void apply(struct leader *l, struct command *c)
{
    c->now = l->v.now;
    leader_apply(l, c);
    run_for(l, NSEC_SEC);
}

static void apply_with_eval(struct leader *l, struct command *c)
{
    struct evaluation *e = fx_eval(l->f, (unsigned)l->v.index, "work");
    e->type = JOB_BATCH;
    objs_add(l->f->a, &c->evals, e);
    apply(l, c);
}

static int open_leader(void **state)
{
    struct leader *l = *state = calloc(1, sizeof(*l));
    leader_open(l);
    struct command *c = fx_command(l->f, CMD_NODE_REGISTER);
    c->node_register.node = fx_node(l->f, 1);
    apply(l, c);
    return 0;
}

static int close_leader(void **state)
{
    leader_close(*state);
    free(*state);
    return 0;
}

/* Both the reschedule delay and the disconnect timeout are an hour. */
static void register_job(struct leader *l, int64_t count, const char *user, bool replaces)
{
    struct command *c = fx_command(l->f, CMD_JOB_REGISTER);
    struct job *j = c->job_register.job = fx_job(l->f, "work", count);
    struct task_group *g = j->task_groups.items[0];
    j->type = JOB_BATCH;
    ((struct task *)g->tasks.items[0])->user = user;
    g->reschedule = &(struct reschedule_policy){.attempts = 3,
                                                .interval = 24 * NSEC_HOUR,
                                                .delay = NSEC_HOUR,
                                                .delay_function = "constant"};
    g->disconnect = &(struct disconnect_strategy){.lost_after = NSEC_HOUR, .replace = replaces};
    apply_with_eval(l, c);
}

static void stop_job(struct leader *l, bool purge)
{
    struct command *c = fx_command(l->f, CMD_JOB_DEREGISTER);
    c->job_deregister.ns = "default";
    c->job_deregister.job_id = "work";
    c->job_deregister.purge = purge;
    apply_with_eval(l, c);
}

/* The client reports this status for all allocations that have not ended. */
static void report(struct leader *l, int32_t status)
{
    struct command *c = fx_command(l->f, CMD_ALLOC_CLIENT);
    struct state_iter it;
    state_iter_all(&it, fx_snap(l->f), TABLE_ALLOCS);
    for (const struct allocation *x; (x = state_next(&it));) {
        struct allocation *u = model_new(&allocation_schema, l->f->a);
        u->id = x->id;
        u->client_status = status;
        if (!alloc_client_terminal(x))
            objs_add(l->f->a, &c->alloc_client.allocs, u);
    }
    assert_true(c->alloc_client.allocs.n);
    if (status == ALLOC_FAILED)
        apply_with_eval(l, c);
    else
        apply(l, c);
}

static void set_node_status(struct leader *l, int32_t status)
{
    struct command *c = fx_command(l->f, CMD_NODE_STATUS);
    c->node_status.id = fx_id('n', 1);
    c->node_status.status = status;
    apply(l, c);
}

static size_t count_open_evals(struct leader *l)
{
    struct state_iter it;
    size_t n = 0;
    state_iter_all(&it, fx_snap(l->f), TABLE_EVALS);
    for (const struct evaluation *e; (e = state_next(&it));)
        n += !eval_terminal(e);
    return n;
}

static void expect_dead(struct leader *l, size_t allocs)
{
    assert_int_equal(count_open_evals(l), 0);
    assert_int_equal(state_get_job(fx_snap(l->f), "default", "work")->status, JOB_DEAD);
    assert_int_equal(snap_count(l->f->snap, TABLE_ALLOCS), allocs);
}

static void start_retry_delay(struct leader *l)
{
    register_job(l, 1, NULL, false);
    report(l, ALLOC_FAILED);
    assert_int_equal(count_open_evals(l), 1);
}

static void start_disconnect_timeout(struct leader *l)
{
    register_job(l, 1, NULL, false);
    report(l, ALLOC_RUNNING);
    set_node_status(l, NODE_DISCONNECTED);
    assert_int_equal(count_open_evals(l), 1);
}

static void a_run_that_completes_after_its_node_has_returned_is_dead(void **state)
{
    struct leader *l = *state;
    start_disconnect_timeout(l);
    set_node_status(l, NODE_READY);
    report(l, ALLOC_RUNNING);
    report(l, ALLOC_COMPLETE);
    expect_dead(l, 1);
}

static void a_job_that_is_stopped_while_its_node_is_away_is_dead(void **state)
{
    start_disconnect_timeout(*state);
    stop_job(*state, false);
    expect_dead(*state, 1);
}

static void a_job_that_is_stopped_while_a_retry_waits_is_dead(void **state)
{
    start_retry_delay(*state);
    stop_job(*state, false);
    expect_dead(*state, 1);
}

static void a_purged_job_leaves_no_open_evaluation(void **state)
{
    start_retry_delay(*state);
    stop_job(*state, true);
    assert_int_equal(count_open_evals(*state), 0);
}

static void a_job_that_is_scaled_to_zero_waits_for_no_retry(void **state)
{
    start_retry_delay(*state);
    register_job(*state, 0, NULL, false);
    expect_dead(*state, 1);
}

static void a_retry_is_dropped_when_a_new_version_has_done_the_work(void **state)
{
    start_retry_delay(*state);
    register_job(*state, 1, "other", false);
    report(*state, ALLOC_COMPLETE);
    expect_dead(*state, 2);
}

static void report_one(struct leader *l, const struct uuid *id, int32_t status)
{
    struct command *c = fx_command(l->f, CMD_ALLOC_CLIENT);
    struct allocation *u = model_new(&allocation_schema, l->f->a);
    u->id = *id;
    u->client_status = status;
    objs_add(l->f->a, &c->alloc_client.allocs, u);
    apply_with_eval(l, c);
}

static void a_retry_is_dropped_when_the_original_returns_and_completes(void **state)
{
    struct leader *l = *state;
    struct command *c = fx_command(l->f, CMD_NODE_REGISTER);
    struct state_iter it;
    register_job(l, 1, NULL, true);
    report(l, ALLOC_RUNNING);
    set_node_status(l, NODE_DISCONNECTED);
    state_iter_all(&it, fx_snap(l->f), TABLE_ALLOCS);
    const struct uuid original = ((const struct allocation *)state_next(&it))->id;
    c->node_register.node = fx_node(l->f, 2);
    apply(l, c);
    report_one(l, &state_get_alloc(fx_snap(l->f), &original)->next_allocation, ALLOC_FAILED);
    assert_int_equal(count_open_evals(l), 2);
    report_one(l, &original, ALLOC_COMPLETE);
    set_node_status(l, NODE_READY);
    expect_dead(l, 2);
}

static void a_new_leader_ends_what_its_predecessor_left_waiting(void **state)
{
    struct leader *l = *state;
    start_disconnect_timeout(l);
    set_node_status(l, NODE_READY);
    scheduling_stop(l->s);
    report(l, ALLOC_COMPLETE);
    scheduling_start(l->s);
    run_for(l, NSEC_SEC);
    expect_dead(l, 1);
}

static void a_retry_that_is_needed_keeps_its_delay(void **state)
{
    struct leader *l = *state;
    start_retry_delay(l);
    register_job(l, 1, NULL, false);
    scheduling_stop(l->s);
    scheduling_start(l->s);
    run_for(l, 55 * NSEC_MIN);
    assert_int_equal(snap_count(fx_snap(l->f), TABLE_ALLOCS), 1);
    run_for(l, 10 * NSEC_MIN);
    assert_int_equal(snap_count(fx_snap(l->f), TABLE_ALLOCS), 2);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, open_leader, close_leader)
    const struct CMUnitTest tests[] = {
        T(a_run_that_completes_after_its_node_has_returned_is_dead),
        T(a_job_that_is_stopped_while_its_node_is_away_is_dead),
        T(a_job_that_is_stopped_while_a_retry_waits_is_dead),
        T(a_purged_job_leaves_no_open_evaluation),
        T(a_job_that_is_scaled_to_zero_waits_for_no_retry),
        T(a_retry_is_dropped_when_a_new_version_has_done_the_work),
        T(a_retry_is_dropped_when_the_original_returns_and_completes),
        T(a_new_leader_ends_what_its_predecessor_left_waiting),
        T(a_retry_that_is_needed_keeps_its_delay),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
