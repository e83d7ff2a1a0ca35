// SPDX-License-Identifier: Apache-2.0
/* A leader's scheduling, from the evaluation to the applied plan. */
#include "tests/unit/server/leader.h"
#include "tests/unit/cmocka_all.h"

struct lead {
    struct leader l;
    unsigned to_refuse; /* replacements whose node goes just before their plan is applied */
    unsigned plans;
    size_t most_stops; /* of one plan */
};

static void before_entry(void *ctx, const struct command *c)
{
    struct lead *x = ctx;
    if (c->type != CMD_PLAN)
        return;
    const struct allocation *a = c->plan.placed.n ? c->plan.placed.items[0] : NULL;
    x->plans++;
    x->most_stops = MAX(x->most_stops, c->plan.stops.n);
    if (!a || uuid_is_zero(&a->previous_allocation) || !x->to_refuse)
        return;
    struct command *e = fx_command(x->l.f, CMD_NODE_ELIGIBILITY);
    x->to_refuse--;
    e->node_eligibility.id = a->node_id;
    e->node_eligibility.eligibility = NODE_INELIGIBLE;
    leader_apply(&x->l, e);
}

static int open_lead(void **state)
{
    struct lead *x = calloc(1, sizeof(*x));
    leader_open(&x->l);
    x->l.v.before = before_entry;
    x->l.v.ctx = x;
    *state = x;
    return 0;
}

static int close_lead(void **state)
{
    struct lead *x = *state;
    leader_close(&x->l);
    free(x);
    return 0;
}

static void run_for(struct lead *x, nsec_t t)
{
    venv_run(&x->l.v, x->l.v.now + t);
}

static void register_job(struct lead *x, struct job *j, unsigned eval)
{
    struct command *c = fx_command(x->l.f, CMD_JOB_REGISTER);
    c->job_register.job = j;
    objs_add(x->l.f->a, &c->evals, fx_eval(x->l.f, eval, j->id));
    leader_apply(&x->l, c);
}

static void add_nodes(struct lead *x, unsigned first, unsigned last)
{
    for (unsigned i = first; i <= last; i++) {
        struct command *c = fx_command(x->l.f, CMD_NODE_REGISTER);
        c->node_register.node = fx_node(x->l.f, i);
        leader_apply(&x->l, c);
    }
}

/* The one allocation of the job that is to run. */
static const struct allocation *living(struct lead *x)
{
    struct state_iter it;
    const struct allocation *a, *found = NULL;
    state_allocs_by_job(&it, fx_snap(x->l.f), "default", "web");
    while ((a = state_next(&it)))
        if (!alloc_terminal(a)) {
            assert_null(found);
            found = a;
        }
    return found;
}

/* Its client says that the living allocation failed; evaluation n looks at it. */
static struct uuid fail_living(struct lead *x, unsigned n)
{
    struct command *c = fx_command(x->l.f, CMD_ALLOC_CLIENT);
    struct allocation *u = model_new(&allocation_schema, x->l.f->a);
    struct evaluation *e = fx_eval(x->l.f, n, "web");
    u->id = living(x)->id;
    u->client_status = ALLOC_FAILED;
    e->triggered_by = TRIGGER_ALLOC_FAILURE;
    c->now = x->l.v.now;
    objs_add(x->l.f->a, &c->alloc_client.allocs, u);
    objs_add(x->l.f->a, &c->evals, e);
    leader_apply(&x->l, c);
    return u->id;
}

static void a_replacement_refused_at_apply_keeps_lineage_and_tracker(void **state)
{
    struct lead *x = *state;
    struct job *j = fx_job(x->l.f, "web", 1);
    struct reschedule_policy *p = model_new(&reschedule_policy_schema, x->l.f->a);
    *p = (struct reschedule_policy){
        .attempts = 1, .interval = NSEC_HOUR, .delay = NSEC_SEC, .delay_function = "constant"};
    ((struct task_group *)j->task_groups.items[0])->reschedule = p;
    add_nodes(x, 1, 4);
    register_job(x, j, 1);
    run_for(x, NSEC_SEC);
    struct uuid first = fail_living(x, 2);
    x->to_refuse = 2;
    run_for(x, 10 * NSEC_SEC);

    struct scheduling_stats stats;
    scheduling_stats(x->l.s, &stats);
    assert_int_equal(stats.dropped, 2);
    const struct allocation *a = living(x);
    assert_non_null(a);
    assert_true(uuid_eq(&a->previous_allocation, &first));
    assert_int_equal(a->reschedule_tracker->events.n, 1);
    assert_true(uuid_eq(&state_get_alloc(x->l.f->snap, &first)->next_allocation, &a->id));

    /* so the policy's one attempt is known to be used up */
    fail_living(x, 3);
    run_for(x, NSEC_MIN);
    assert_null(living(x));
}

static void nodes_that_come_together_are_served_together(void **state)
{
    struct lead *x = *state;
    struct job *j = fx_job(x->l.f, "web", 1);
    j->type = JOB_SYSTEM;
    add_nodes(x, 1, 3);
    register_job(x, j, 1);
    run_for(x, NSEC_SEC);
    assert_int_equal(x->plans, 1);
    add_nodes(x, 4, 40);
    run_for(x, NSEC_SEC);
    assert_int_equal(snap_count(fx_snap(x->l.f), TABLE_ALLOCS), 40);
    assert_true(x->plans <= 3);
    struct state_iter it;
    const struct evaluation *e;
    state_iter_all(&it, x->l.f->snap, TABLE_EVALS);
    while ((e = state_next(&it)))
        assert_true(eval_terminal(e));
}

/* Nobody else is served while an entry is applied. */
static void many_stops_are_several_entries(void **state)
{
    struct lead *x = *state;
    struct job *j = fx_job(x->l.f, "web", 2500), *none;
    struct task_group *g = j->task_groups.items[0];
    struct resources *r = ((struct task *)g->tasks.items[0])->resources;
    struct state_iter it;
    const struct allocation *a;
    r->cpu = r->memory_mb = g->ephemeral_disk->size_mb = 1;
    add_nodes(x, 1, 3);
    register_job(x, j, 1);
    run_for(x, NSEC_SEC);
    assert_int_equal(snap_count(fx_snap(x->l.f), TABLE_ALLOCS), 2500);
    assert_int_equal(x->plans, 3);

    none = model_copy(&job_schema, x->l.f->a, j);
    ((struct task_group *)none->task_groups.items[0])->count = 0;
    register_job(x, none, 2);
    run_for(x, NSEC_SEC);
    assert_int_equal(x->plans, 6);
    assert_int_equal(x->most_stops, 1000);
    state_iter_all(&it, fx_snap(x->l.f), TABLE_ALLOCS);
    while ((a = state_next(&it)))
        assert_int_equal(a->desired_status, ALLOC_STOP);
}

static void a_system_job_waits_for_nodes_and_not_for_room(void **state)
{
    struct lead *x = *state;
    struct job *j = fx_job(x->l.f, "web", 1);
    struct constraint *c = model_new(&constraint_schema, x->l.f->a);
    struct scheduling_stats stats;
    *c = (struct constraint){"${node.unique.name}", "node-3", "="};
    objs_add(x->l.f->a, &j->constraints, c);
    j->type = JOB_SYSTEM;
    add_nodes(x, 1, 2);
    register_job(x, j, 1);
    run_for(x, NSEC_SEC);
    struct uuid id = fx_id('e', 1);
    const struct evaluation *e = state_get_eval(fx_snap(x->l.f), &id);
    assert_int_equal(e->status, EVAL_COMPLETE);
    assert_int_equal(e->failed_tg_allocs.n, 1);
    scheduling_stats(x->l.s, &stats);
    assert_int_equal(stats.blocked, 0);
    add_nodes(x, 3, 3);
    run_for(x, NSEC_SEC);
    assert_non_null(living(x));
}

/* Every evaluation of the job takes a step, and plans the next. */
static void a_rolling_update_has_one_next_step(void **state)
{
    struct lead *x = *state;
    struct job *j = fx_job(x->l.f, "web", 1);
    struct task_group *g = j->task_groups.items[0];
    struct state_iter it;
    const struct evaluation *e;
    size_t pending = 0;
    j->type = JOB_SYSTEM;
    g->update = model_new(&update_strategy_schema, x->l.f->a);
    g->update->max_parallel = 1;
    g->update->stagger = NSEC_MIN;
    add_nodes(x, 1, 8);
    register_job(x, j, 1);
    run_for(x, NSEC_SEC);
    ((struct task *)g->tasks.items[0])->resources->cpu++;
    register_job(x, j, 2);
    for (unsigned i = 1; i <= 3; i++) {
        struct command *c = fx_command(x->l.f, CMD_EVAL_UPDATE);
        objs_add(x->l.f->a, &c->evals, fx_eval(x->l.f, 10 + i, "web"));
        run_for(x, NSEC_SEC);
        leader_apply(&x->l, c);
    }
    run_for(x, NSEC_SEC);
    state_iter_all(&it, fx_snap(x->l.f), TABLE_EVALS);
    while ((e = state_next(&it)))
        pending += e->status == EVAL_PENDING;
    assert_int_equal(pending, 1);
}

/* The last leader had promised the room to a plan, and died before it sent that. */
static void what_waits_is_tried_once_by_a_new_leader(void **state)
{
    struct lead *x = *state;
    struct command *c = fx_command(x->l.f, CMD_JOB_REGISTER);
    struct evaluation *e = fx_eval(x->l.f, 1, "web");
    scheduling_stop(x->l.s);
    add_nodes(x, 1, 1);
    e->status = EVAL_BLOCKED;
    e->snapshot_index = x->l.v.index;
    c->job_register.job = fx_job(x->l.f, "web", 1);
    objs_add(x->l.f->a, &c->evals, e);
    leader_apply(&x->l, c);
    scheduling_start(x->l.s);
    run_for(x, NSEC_SEC);
    assert_non_null(living(x));
}

/* --- quotas --- */

static void put_named(struct lead *x, enum command_type type, void *object)
{
    struct command *c = fx_command(x->l.f, type);
    objs_add(x->l.f->a, &c->objects.stored, object);
    leader_apply(&x->l, c);
}

/* Of memory in MB; the region of the jobs. */
static void put_quota(struct lead *x, int64_t memory)
{
    struct quota *q = model_new(&quota_schema, x->l.f->a);
    struct quota_limit *l = model_new(&quota_limit_schema, x->l.f->a);
    l->region_limit = model_new(&quota_resources_schema, x->l.f->a);
    l->region_limit->limit.of[QUOTA_MEMORY] = memory;
    l->region = "global";
    q->name = "team";
    objs_add(x->l.f->a, &q->limits, l);
    put_named(x, CMD_QUOTAS, q);
}

static void give_quota(struct lead *x, const char *ns, const char *quota)
{
    struct namespace *n = model_new(&namespace_schema, x->l.f->a);
    n->name = ns;
    n->quota = quota;
    put_named(x, CMD_NAMESPACES, n);
}

static int64_t n_living(struct lead *x, const char *job)
{
    struct state_iter it;
    const struct allocation *a;
    int64_t n = 0;
    state_allocs_by_job(&it, fx_snap(x->l.f), "default", job);
    while ((a = state_next(&it)))
        n += !alloc_terminal(a);
    return n;
}

static const struct evaluation *waiting(struct lead *x)
{
    struct state_iter it;
    const struct evaluation *e;
    state_iter_all(&it, fx_snap(x->l.f), TABLE_EVALS);
    while ((e = state_next(&it)))
        if (e->status == EVAL_BLOCKED)
            return e;
    return NULL;
}

static int64_t memory_used(struct lead *x)
{
    return state_quota_used(fx_snap(x->l.f), "team").of[QUOTA_MEMORY];
}

static void a_job_waits_for_its_quota(void **state)
{
    struct lead *x = *state;
    add_nodes(x, 1, 4);
    put_quota(x, 600);
    give_quota(x, "default", "team");
    register_job(x, fx_job(x->l.f, "web", 3), 1);
    run_for(x, NSEC_SEC);
    assert_int_equal(n_living(x, "web"), 2);
    assert_int_equal(memory_used(x), 512);
    const struct evaluation *e = waiting(x);
    assert_non_null(e);
    assert_string_equal(e->quota_limit_reached, "team");
    const struct evaluation *first = state_get_eval(x->l.f->snap, &e->previous_eval);
    const struct alloc_metric *m = omap_get(&first->failed_tg_allocs, "g");
    assert_int_equal(m->quota_exhausted.n, 1);
    assert_string_equal(m->quota_exhausted.items[0], "memory exhausted (768 needed > 600 limit)");

    add_nodes(x, 5, 6); /* news of nodes are none to it */
    unsigned plans = x->plans;
    run_for(x, NSEC_SEC);
    assert_int_equal(x->plans, plans);
    put_quota(x, 768);
    run_for(x, NSEC_SEC);
    assert_int_equal(n_living(x, "web"), 3);
    assert_int_equal(memory_used(x), 768);
    assert_null(waiting(x));
}

/* Of both jobs together: what one gives up is the other's. */
static void a_quota_is_for_all_jobs_of_its_namespaces(void **state)
{
    struct lead *x = *state;
    struct job *fewer = fx_job(x->l.f, "web", 1);
    add_nodes(x, 1, 4);
    put_quota(x, 512);
    register_job(x, fx_job(x->l.f, "web", 2), 1); /* before the namespace has the quota */
    run_for(x, NSEC_SEC);
    assert_int_equal(memory_used(x), 0);
    give_quota(x, "default", "team");
    assert_int_equal(memory_used(x), 512);
    register_job(x, fx_job(x->l.f, "api", 1), 2);
    run_for(x, NSEC_SEC);
    assert_int_equal(n_living(x, "api"), 0);
    register_job(x, fewer, 3);
    run_for(x, NSEC_SEC);
    assert_int_equal(n_living(x, "web"), 1);
    assert_int_equal(n_living(x, "api"), 1);
    assert_int_equal(memory_used(x), 512);

    register_job(x, fx_job(x->l.f, "api", 4), 4);
    run_for(x, NSEC_SEC);
    assert_int_equal(n_living(x, "api"), 1);
    give_quota(x, "default", NULL);
    run_for(x, NSEC_SEC);
    assert_int_equal(n_living(x, "api"), 4);
    assert_int_equal(memory_used(x), 0);
}

static void a_lowered_quota_does_not_stop_updates(void **state)
{
    struct lead *x = *state;
    struct job *j = fx_job(x->l.f, "web", 2);
    struct resources *r =
        ((struct task *)((struct task_group *)j->task_groups.items[0])->tasks.items[0])->resources;
    add_nodes(x, 1, 4);
    put_quota(x, 512);
    give_quota(x, "default", "team");
    register_job(x, model_copy(&job_schema, x->l.f->a, j), 1);
    run_for(x, NSEC_SEC);
    put_quota(x, 100);
    r->cpu++;
    register_job(x, model_copy(&job_schema, x->l.f->a, j), 2);
    run_for(x, NSEC_SEC);
    assert_int_equal(n_living(x, "web"), 2);
    assert_int_equal(snap_count(x->l.f->snap, TABLE_ALLOCS), 4);
    r->memory_mb++;
    register_job(x, j, 3);
    run_for(x, NSEC_SEC);
    assert_int_equal(snap_count(fx_snap(x->l.f), TABLE_ALLOCS), 4);
    assert_string_equal(waiting(x)->quota_limit_reached, "team");
}

static void a_system_job_goes_as_far_as_its_quota(void **state)
{
    struct lead *x = *state;
    struct job *j = fx_job(x->l.f, "web", 1);
    j->type = JOB_SYSTEM;
    add_nodes(x, 1, 4);
    put_quota(x, 512);
    give_quota(x, "default", "team");
    register_job(x, j, 1);
    run_for(x, NSEC_SEC);
    assert_int_equal(n_living(x, "web"), 2);
    put_quota(x, 0); /* no limit */
    run_for(x, NSEC_SEC);
    assert_int_equal(n_living(x, "web"), 4);
}

static void evaluations_wait_for_each_other_only_in_a_series(void **state)
{
    struct lead *x = *state;
    unsigned most_waiting = 0;
    for (unsigned i = 1; i <= 20; i++) {
        register_job(x, fx_job(x->l.f, arena_printf(x->l.f->a, "job%u", i), 0), i);
        run_for(x, 3 * NSEC_MSEC / 2);
        most_waiting = MAX(most_waiting, i - x->plans);
    }
    assert_in_range(most_waiting, 2, 3);
    run_for(x, 12 * NSEC_MSEC);
    register_job(x, fx_job(x->l.f, "alone", 0), 21);
    run_for(x, 0);
    assert_int_equal(x->plans, 21);
}

/* --- fairness between namespaces --- */

static struct job *job_of_team(struct lead *x)
{
    struct job *j = fx_job(x->l.f, "small", 1);
    j->ns = "team";
    return j;
}

static void register_job_of_team(struct lead *x, int64_t priority)
{
    struct command *c = fx_command(x->l.f, CMD_JOB_REGISTER);
    struct evaluation *e = fx_eval(x->l.f, 1000, "small");
    give_quota(x, "team", NULL);
    c->job_register.job = job_of_team(x);
    e->ns = "team";
    e->priority = priority;
    objs_add(x->l.f->a, &c->evals, e);
    leader_apply(&x->l, c);
}

static void run_until_team_is_served(struct lead *x)
{
    const struct uuid id = fx_id('e', 1000);
    while (state_get_eval(fx_snap(x->l.f), &id)->status != EVAL_COMPLETE)
        assert_true(venv_step(&x->l.v));
}

static void register_backlog(struct lead *x, unsigned delay_ms)
{
    x->l.v.delay_ms = delay_ms;
    add_nodes(x, 1, 50);
    for (unsigned i = 1; i <= 100; i++)
        register_job(x, fx_job(x->l.f, arena_printf(x->l.f->a, "job%u", i), 1), i);
}

static void a_slow_backlog_does_not_block_another_namespace(void **state)
{
    struct lead *x = *state;
    register_backlog(x, 10000);
    register_job_of_team(x, 1);
    run_until_team_is_served(x);
    assert_in_range(x->plans, 1, 6);
    assert_int_equal(x->l.v.works_max, 3); /* The pool's fourth thread is left to other duties. */
}

static void priorities_decide_between_namespaces_in_a_short_backlog(void **state)
{
    struct lead *x = *state;
    register_job_of_team(x, 1);
    register_backlog(x, 1);
    run_until_team_is_served(x);
    assert_in_range(x->plans, 97, 101);
}

/* An evaluation's ID is derived from its job's. These two jobs collide in the entry with index 100.
 */
static void a_job_cannot_suppress_the_evaluation_of_another(void **state)
{
    static const char *const ids[] = {"00009157bTMnDdqe", "payments-service"};
    struct lead *x = *state;
    give_quota(x, "a", NULL);
    for (unsigned i = 0; i < ARRAY_LEN(ids); i++) {
        struct job *j = fx_job(x->l.f, ids[i], 1);
        j->type = JOB_SYSTEM;
        j->ns = i ? "default" : "a";
        register_job(x, j, i + 1);
    }
    run_for(x, NSEC_SEC);
    x->l.v.index = 99;
    add_nodes(x, 1, 1);
    run_for(x, NSEC_SEC);
    assert_int_equal(n_living(x, ids[1]), 1);
}

struct answers {
    unsigned succeeded, failed;
    bool is_abandoned;
};

static void count_answer_cb(void *ctx, const struct plan_answer *answer)
{
    struct answers *n = ctx;
    n->succeeded += answer->code == 0;
    n->failed += answer->code != 0;
}

static bool is_abandoned_cb(void *ctx)
{
    return ((struct answers *)ctx)->is_abandoned;
}

static void plan_jobs(struct lead *x, struct job *j, unsigned count, struct answers *n)
{
    for (unsigned i = 0; i < count; i++)
        scheduling_dry_run(x->l.s, x->l.f->a, j, false, (struct budget_cancel){is_abandoned_cb, n},
                           count_answer_cb, n);
}

static void plans_block_neither_the_plans_nor_the_jobs_of_another_namespace(void **state)
{
    struct lead *x = *state;
    struct answers many = {0}, team = {0};
    x->l.v.delay_ms = 1000;
    add_nodes(x, 1, 1);
    plan_jobs(x, fx_job(x->l.f, "web", 1), 100, &many);
    plan_jobs(x, job_of_team(x), 1, &team);
    register_job_of_team(x, 50);
    run_until_team_is_served(x);
    while (!team.succeeded)
        assert_true(venv_step(&x->l.v));
    assert_in_range(many.succeeded, 0, 8);
    run_for(x, NSEC_HOUR);
    assert_int_equal(many.succeeded, 100);
}

static void plans_that_nobody_waits_for_are_skipped(void **state)
{
    struct lead *x = *state;
    struct answers n = {0};
    plan_jobs(x, fx_job(x->l.f, "web", 0), 10, &n);
    n.is_abandoned = true;
    run_for(x, NSEC_SEC);
    assert_in_range(n.failed, 8, 10);
}

static void waiting_work_ends_with_its_leadership(void **state)
{
    struct lead *x = *state;
    struct answers n = {0};
    register_backlog(x, 1000);
    for (unsigned round = 1; round <= 10; round++) {
        plan_jobs(x, fx_job(x->l.f, "web", 1), 10, &n);
        run_for(x, round * NSEC_SEC);
        scheduling_stop(x->l.s);
        run_for(x, NSEC_MIN);
        assert_int_equal(n.succeeded + n.failed, 10 * round);
        scheduling_start(x->l.s);
    }
    run_for(x, NSEC_HOUR);
    assert_int_equal(n_living(x, "job100"), 1);
}

#define T(name) cmocka_unit_test_setup_teardown(name, open_lead, close_lead)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(evaluations_wait_for_each_other_only_in_a_series),
        T(a_slow_backlog_does_not_block_another_namespace),
        T(priorities_decide_between_namespaces_in_a_short_backlog),
        T(plans_block_neither_the_plans_nor_the_jobs_of_another_namespace),
        T(a_job_cannot_suppress_the_evaluation_of_another),
        T(plans_that_nobody_waits_for_are_skipped),
        T(waiting_work_ends_with_its_leadership),
        T(a_job_waits_for_its_quota),
        T(a_quota_is_for_all_jobs_of_its_namespaces),
        T(a_lowered_quota_does_not_stop_updates),
        T(a_system_job_goes_as_far_as_its_quota),
        T(nodes_that_come_together_are_served_together),
        T(many_stops_are_several_entries),
        T(a_system_job_waits_for_nodes_and_not_for_room),
        T(a_rolling_update_has_one_next_step),
        T(a_replacement_refused_at_apply_keeps_lineage_and_tracker),
        T(what_waits_is_tried_once_by_a_new_leader),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
