// SPDX-License-Identifier: Apache-2.0
/* A node is emptied: who goes when, and when it is done. */
#include "model/move.h"
#include "model/migration.h"
#include "tests/unit/server/fixture.h"
#include "tests/unit/server/moving.h"
#include "tests/unit/cmocka_all.h"

static const char *job_of(unsigned n)
{
    static const char *const names[] = {"web", "batch", "sys", "data"};
    return names[n / 10];
}

/* Jobs "web" (3), "batch" and "sys", whose allocations are 1.., 11.., 21..; nodes 1 and 2. */
static void set_up(struct fx *f, int64_t max_parallel)
{
    static const int32_t types[] = {JOB_SERVICE, JOB_BATCH, JOB_SYSTEM};
    for (unsigned i = 1; i <= 2; i++) {
        struct node *n = fx_node(f, i);
        n->resources->cpu->shares = 10000;
        n->resources->memory->mb = 10000;
        n->resources->disk->mb = 10000;
        fx_add_node(f, n);
    }
    for (unsigned i = 0; i < 3; i++) {
        struct job *j = fx_job(f, job_of(i * 10), i == 0 ? 3 : 1);
        struct task_group *g = j->task_groups.items[0];
        j->type = types[i];
        if (i == 0) {
            g->migrate = model_new(&migrate_strategy_schema, f->a);
            g->migrate->max_parallel = max_parallel;
        }
        fx_add_job(f, j, i);
    }
}

static void place(struct fx *f, unsigned alloc, unsigned node)
{
    struct command *c = fx_command(f, CMD_EVAL_UPDATE);
    objs_add(f->a, &c->evals, fx_eval(f, 100 + alloc, job_of(alloc)));
    fx_apply(f, c);
    c = fx_plan(f, 100 + alloc, job_of(alloc));
    objs_add(f->a, &c->plan.placed, fx_alloc(f, alloc, job_of(alloc), node, (int)(alloc % 10)));
    assert_int_equal(fx_apply(f, c)->dropped, 0);
}

static void report(struct fx *f, unsigned alloc, int32_t status, int8_t healthy)
{
    struct command *c = fx_command(f, CMD_ALLOC_CLIENT);
    struct allocation *x = model_new(&allocation_schema, f->a);
    x->id = fx_id('a', alloc);
    x->client_status = status;
    if (status == ALLOC_RUNNING || status == ALLOC_COMPLETE)
        fx_set_started(f, x);
    x->deployment_status = model_new(&alloc_deployment_status_schema, f->a);
    x->deployment_status->healthy = healthy;
    objs_add(f->a, &c->alloc_client.allocs, x);
    fx_apply(f, c);
}

static struct drain_strategy *strategy(struct fx *f, nsec_t deadline, bool ignore_system)
{
    struct drain_strategy *d = model_new(&drain_strategy_schema, f->a);
    d->deadline = deadline;
    d->ignore_system_jobs = ignore_system;
    return d;
}

static const struct node *drain(struct fx *f, unsigned node, struct drain_strategy *d)
{
    struct command *c = fx_command(f, CMD_NODE_DRAIN);
    c->node_drain.id = fx_id('n', node);
    c->node_drain.strategy = d;
    c->node_drain.mark_eligible = true;
    assert_int_equal(fx_apply(f, c)->code, 0);
    return state_get_node(fx_snap(f), &c->node_drain.id);
}

/* What a look at the state leads to, applied: "a1 a2", "done", both, or "". */
static const char *look(struct fx *f, nsec_t now, nsec_t *ret_next)
{
    uint64_t seed[2] = {f->index, 1};
    struct controller_result r = {{0}};
    const char *text = "";
    assert_int_equal(unscheduled_move_controller.reconcile(NULL, f->a, fx_snap(f), now, seed, &r),
                     0);
    OBJS_FOR (struct command, c, r.commands) {
        const struct uuids *ids = &c->alloc_transition.ids;
        for (size_t i = 0; c->type == CMD_ALLOC_TRANSITION && i < ids->n; i++)
            text = arena_printf(f->a, "%s%sa%u", text, *text ? " " : "", ids->items[i].b[2]);
        if (c->type == CMD_ALLOC_TRANSITION)
            assert_true(c->evals.n > 0 || !ids->n);
        else
            text = arena_printf(f->a, "%s%sdone", text, *text ? " " : "");
        c->now = now;
        assert_int_equal(fx_apply(f, c)->code, 0);
    }
    if (ret_next)
        *ret_next = r.next;
    return text;
}

static void a_service_moves_as_fast_as_it_gets_well(void **state)
{
    struct fx *f = *state;
    set_up(f, 1);
    place(f, 1, 1);
    place(f, 2, 1);
    place(f, 3, 2);
    drain(f, 1, strategy(f, 0, false));
    assert_string_equal(look(f, NOW, NULL), ""); /* nobody knows yet whether they work */
    for (unsigned i = 1; i <= 3; i++)
        report(f, i, ALLOC_RUNNING, 1);
    assert_string_equal(look(f, NOW, NULL), "a1");
    assert_string_equal(look(f, NOW, NULL), "");
    report(f, 1, ALLOC_COMPLETE, 1);
    assert_string_equal(look(f, NOW, NULL), ""); /* its replacement is still to come */
    place(f, 4, 2);
    assert_string_equal(look(f, NOW, NULL), "");
    report(f, 4, ALLOC_RUNNING, 0);
    assert_string_equal(look(f, NOW, NULL), ""); /* Only two of three serve. */
    report(f, 4, ALLOC_RUNNING, 1);
    assert_string_equal(look(f, NOW, NULL), "a2");
    report(f, 2, ALLOC_COMPLETE, 1);
    assert_string_equal(look(f, NOW, NULL), ""); /* It may yet have to start here again. */
    look(f, NOW + RESERVATION_TIME, NULL);       /* No scheduler places it, so its move gives up. */
    assert_string_equal(look(f, NOW + RESERVATION_TIME, NULL), "done");
}

static void a_service_that_is_never_healthy_moves_one_verdict_at_a_time(void **state)
{
    struct fx *f = *state;
    set_up(f, 1);
    for (unsigned i = 1; i <= 3; i++) {
        place(f, i, 1);
        report(f, i, ALLOC_RUNNING, 0);
    }
    drain(f, 1, strategy(f, 0, false));
    assert_string_equal(look(f, NOW, NULL), "a1");
    assert_string_equal(look(f, NOW, NULL), "");
    place(f, 4, 2);
    report(f, 1, ALLOC_COMPLETE, 0);
    assert_string_equal(look(f, NOW, NULL), "");
    report(f, 4, ALLOC_RUNNING, 0);
    assert_string_equal(look(f, NOW, NULL), "a2");
}

static void several_move_at_once_if_the_job_says_so(void **state)
{
    struct fx *f = *state;
    set_up(f, 2);
    for (unsigned i = 1; i <= 3; i++) {
        place(f, i, 1);
        report(f, i, ALLOC_RUNNING, 1);
    }
    drain(f, 1, strategy(f, 0, false));
    assert_string_equal(look(f, NOW, NULL), "a1 a2");
}

static void batch_work_has_until_the_deadline_and_system_jobs_go_last(void **state)
{
    struct fx *f = *state;
    nsec_t next;
    set_up(f, 1);
    place(f, 11, 1);
    place(f, 21, 1);
    const struct node *n = drain(f, 1, strategy(f, NSEC_MIN, false));
    nsec_t deadline = n->drain->force_deadline;
    assert_string_equal(look(f, deadline - 1, &next), "");
    assert_int_equal(next, deadline);
    assert_string_equal(look(f, deadline, NULL), "a21 a11");
    const struct uuid batch = fx_id('a', 11), sys = fx_id('a', 21);
    const struct allocation *x = state_get_alloc(fx_snap(f), &batch);
    assert_int_equal(x->desired_transition->migrate_disable_placement, 1);
    x = state_get_alloc(fx_snap(f), &sys);
    assert_int_equal(x->desired_transition->migrate_disable_placement, TRI_UNSET);
    assert_string_equal(look(f, deadline, &next), "");
    assert_int_equal(next, 0);
    report(f, 11, ALLOC_COMPLETE, TRI_UNSET);
    assert_string_equal(look(f, deadline, NULL), ""); /* until the client has said it of all */
    report(f, 21, ALLOC_COMPLETE, TRI_UNSET);
    assert_string_equal(look(f, deadline, NULL), "done");
}

static void system_jobs_go_once_the_others_have_ended(void **state)
{
    struct fx *f = *state;
    set_up(f, 1);
    place(f, 11, 1);
    place(f, 21, 1);
    drain(f, 1, strategy(f, 0, false));
    assert_string_equal(look(f, NOW, NULL), "");
    report(f, 11, ALLOC_COMPLETE, TRI_UNSET);
    assert_string_equal(look(f, NOW, NULL), "a21");
}

static void system_jobs_stay_if_wanted(void **state)
{
    struct fx *f = *state;
    set_up(f, 1);
    place(f, 1, 1);
    place(f, 21, 1);
    drain(f, 1, strategy(f, -NSEC_SEC, true)); /* at once */
    assert_string_equal(look(f, NOW, NULL), "a1");
    report(f, 1, ALLOC_COMPLETE, 1);
    assert_string_equal(look(f, NOW, NULL), "done");
}

static void a_drain_lasts_until_a_stopped_allocation_has_ended(void **state)
{
    struct fx *f = *state;
    set_up(f, 1);
    place(f, 11, 1);
    drain(f, 1, strategy(f, NSEC_HOUR, false));
    struct command *c = fx_plan(f, 1, "batch");
    objs_add(f->a, &c->plan.stops, &(struct stop_record){fx_id('a', 11), "stopped", -1});
    fx_apply(f, c);
    assert_string_equal(look(f, NOW, NULL), "");
    report(f, 11, ALLOC_COMPLETE, TRI_UNSET);
    assert_string_equal(look(f, NOW, NULL), "done");
}

static void replace(struct fx *f, unsigned alloc, unsigned next, unsigned node)
{
    struct command *c = fx_command(f, CMD_EVAL_UPDATE);
    objs_add(f->a, &c->evals, fx_eval(f, 100 + next, job_of(next)));
    fx_apply(f, c);
    c = fx_plan(f, 100 + next, job_of(next));
    struct allocation *x = fx_alloc(f, next, job_of(next), node, 0);
    struct stop_record *stop = arena_new_of(f->a, struct stop_record);
    x->previous_allocation = fx_id('a', alloc);
    x->name = state_get_alloc(fx_snap(f), &x->previous_allocation)->name;
    *stop = (struct stop_record){
        .id = x->previous_allocation, .reason = STOP_MIGRATING, .client_status = -1};
    objs_add(f->a, &c->plan.stops, stop);
    objs_add(f->a, &c->plan.placed, x);
    assert_int_equal(fx_apply(f, c)->dropped, 0);
}

/* Whoever powers it off once it is drained loses nothing. */
static void a_node_is_needed_until_its_data_are_elsewhere(void **state)
{
    struct fx *f = *state;
    set_up(f, 1);
    struct job *j = fx_job(f, "data", 1);
    ((struct task_group *)j->task_groups.items[0])->ephemeral_disk->migrate = true;
    fx_add_job(f, j, 3);
    place(f, 31, 1);
    drain(f, 1, strategy(f, -NSEC_SEC, false));
    assert_string_equal(look(f, NOW, NULL), "a31");
    replace(f, 31, 32, 2);
    report(f, 31, ALLOC_COMPLETE, TRI_UNSET);
    assert_string_equal(look(f, NOW, NULL), "");
    report(f, 32, ALLOC_RUNNING, TRI_UNSET);
    assert_string_equal(look(f, NOW, NULL), "done");
}

/* A node is "initializing" from the start of its agent until its first heartbeat. */
static void a_drain_waits_while_the_agent_that_takes_the_data_restarts(void **state)
{
    struct fx *f = *state;
    set_up(f, 1);
    struct job *j = fx_job(f, "data", 1);
    ((struct task_group *)j->task_groups.items[0])->ephemeral_disk->migrate = true;
    fx_add_job(f, j, 3);
    place(f, 31, 1);
    drain(f, 1, strategy(f, -NSEC_SEC, false));
    assert_string_equal(look(f, NOW, NULL), "a31");
    replace(f, 31, 32, 2);
    report(f, 31, ALLOC_COMPLETE, TRI_UNSET);
    struct command *c = fx_command(f, CMD_NODE_STATUS);
    c->node_status.id = fx_id('n', 2);
    c->node_status.status = NODE_INIT;
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_string_equal(look(f, NOW, NULL), "");
    c = fx_command(f, CMD_NODE_STATUS);
    c->node_status.id = fx_id('n', 2);
    c->node_status.status = NODE_DOWN;
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_string_equal(look(f, NOW, NULL), "done");
}

static void describe(struct fx *f, unsigned alloc, const char *description)
{
    struct command *c = fx_command(f, CMD_ALLOC_CLIENT);
    struct allocation *x = model_new(&allocation_schema, f->a);
    x->id = fx_id('a', alloc);
    x->client_description = description;
    objs_add(f->a, &c->alloc_client.allocs, x);
    fx_apply(f, c);
}

/* Whoever takes them fails before it has them: they are the next one's. */
static void a_node_is_needed_while_its_data_pass_from_one_to_the_next(void **state)
{
    struct fx *f = *state;
    set_up(f, 1);
    fx_add_node(f, fx_node(f, 3));
    struct job *j = fx_job(f, "data", 1);
    ((struct task_group *)j->task_groups.items[0])->ephemeral_disk->migrate = true;
    fx_add_job(f, j, 3);
    place(f, 31, 1);
    drain(f, 1, strategy(f, NSEC_HOUR, false));
    report(f, 31, ALLOC_RUNNING, TRI_UNSET); /* One that was healthy would return. */
    assert_string_equal(look(f, NOW, NULL), "a31");
    replace(f, 31, 32, 2);
    report(f, 31, ALLOC_COMPLETE, TRI_UNSET);
    describe(f, 32, ALLOC_TAKES_DATA);
    assert_string_equal(look(f, NOW, NULL), "");
    report(f, 32, ALLOC_FAILED, TRI_UNSET);
    struct command *c = fx_command(f, CMD_EVAL_UPDATE);
    objs_add(f->a, &c->evals, fx_eval(f, 150, "data")); /* the next one is on its way */
    fx_apply(f, c);
    assert_string_equal(look(f, NOW, NULL), "");
    replace(f, 32, 33, 3);
    describe(f, 33, ALLOC_TAKES_DATA);
    assert_string_equal(look(f, NOW, NULL), "");
    report(f, 33, ALLOC_RUNNING, TRI_UNSET);
    assert_string_equal(look(f, NOW, NULL), "");
    report(f, 33, ALLOC_RUNNING, 1);
    assert_string_equal(look(f, NOW, NULL), ""); /* This pass stores the end of the move. */
    assert_string_equal(look(f, NOW, NULL), "done");
}

/* The servers never link allocations in a cycle, but a restored snapshot may contain anything. */
static void a_cycle_of_replacements_does_not_hang_a_drain(void **state)
{
    struct fx *f = *state;
    set_up(f, 1);
    place(f, 1, 1);
    report(f, 1, ALLOC_FAILED, TRI_UNSET);
    const struct uuid id = fx_id('a', 1);
    struct allocation *x = model_copy(&allocation_schema, f->a, state_get_alloc(fx_snap(f), &id));
    x->next_allocation = id;
    state_begin(f->st, ++f->index, CMD_PLAN);
    assert_int_equal(state_upsert_alloc(f->st, x), 0);
    state_commit(f->st);
    drain(f, 1, strategy(f, NSEC_HOUR, false));
    assert_string_equal(look(f, NOW, NULL), "done");
}

static const struct node_event *last_event(const struct node *n)
{
    return n->events.items[n->events.n - 1];
}

static void a_drain_is_told_at_the_node(void **state)
{
    struct fx *f = *state;
    struct uuid id = fx_id('n', 1);
    set_up(f, 1);
    place(f, 11, 1);
    const struct node *n = drain(f, 1, strategy(f, NSEC_HOUR, false));
    nsec_t began = n->drain->started_at;
    assert_int_equal(n->drain->force_deadline, began + NSEC_HOUR);
    assert_int_equal(n->eligibility, NODE_INELIGIBLE);
    assert_int_equal(n->last_drain->status, DRAIN_DRAINING);
    assert_string_equal(last_event(n)->message, "Node drain strategy set");
    assert_string_equal(last_event(n)->subsystem, "Drain");

    struct command *c = fx_command(f, CMD_NODE_ELIGIBILITY);
    c->node_eligibility.id = id;
    c->node_eligibility.eligibility = NODE_ELIGIBLE;
    assert_int_equal(fx_apply(f, c)->code, 400);

    n = drain(f, 1, strategy(f, INT64_MAX, false)); /* in centuries: never */
    assert_int_equal(n->drain->force_deadline, 0);
    assert_int_equal(n->drain->started_at, began);
    assert_string_equal(last_event(n)->message, "Node drain strategy updated");

    n = drain(f, 1, NULL);
    assert_null(n->drain);
    assert_int_equal(n->eligibility, NODE_ELIGIBLE);
    assert_int_equal(n->last_drain->status, DRAIN_CANCELED);
    assert_string_equal(last_event(n)->message, "Node drain disabled");

    drain(f, 1, strategy(f, -NSEC_SEC, false));
    report(f, 11, ALLOC_COMPLETE, TRI_UNSET);
    assert_string_equal(look(f, NOW + NSEC_HOUR, NULL), "done");
    n = state_get_node(fx_snap(f), &id);
    assert_null(n->drain);
    assert_int_equal(n->eligibility, NODE_INELIGIBLE);
    assert_int_equal(n->last_drain->status, DRAIN_COMPLETE);
    assert_string_equal(last_event(n)->message, "Node drain complete");
    assert_string_equal(smap_get(&last_event(n)->details, "deadline_reached"), "true");
}

static void a_drain_that_changed_meanwhile_is_not_over(void **state)
{
    struct fx *f = *state;
    struct uuid id = fx_id('n', 1);
    set_up(f, 1);
    place(f, 21, 1);
    drain(f, 1, strategy(f, 0, true));
    struct command *c = fx_command(f, CMD_NODE_DRAINED);
    c->node_drained.seen_index = f->index;
    uuids_add(f->a, &c->node_drained.ids, &id);
    drain(f, 1, strategy(f, 0, false)); /* system jobs are to go now, too */
    fx_apply(f, c);
    assert_non_null(state_get_node(fx_snap(f), &id)->drain);
}

/* drain_on_shutdown: it is over when the agent is back, and with it what the drain left behind. */
static void a_drain_until_the_agent_starts_ends_with_it(void **state)
{
    struct fx *f = *state;
    struct uuid id = fx_id('n', 1);
    set_up(f, 1);
    for (int completes = 0; completes < 2; completes++) {
        struct drain_strategy *d = strategy(f, NSEC_HOUR, false);
        d->until_start = true;
        drain(f, 1, d);
        if (completes)
            assert_string_equal(look(f, NOW, NULL), "done");
        assert_int_equal(state_get_node(fx_snap(f), &id)->eligibility, NODE_INELIGIBLE);
        fx_add_node(f, fx_node(f, 1));
        assert_null(state_get_node(fx_snap(f), &id)->drain);
        assert_int_equal(state_get_node(fx_snap(f), &id)->eligibility, NODE_ELIGIBLE);
    }
    /* Somebody else has a say: it stays out of use. */
    struct drain_strategy *d = strategy(f, NSEC_HOUR, false);
    d->until_start = true;
    drain(f, 1, d);
    drain(f, 1, strategy(f, NSEC_HOUR, false));
    fx_add_node(f, fx_node(f, 1));
    assert_non_null(state_get_node(fx_snap(f), &id)->drain);
}

static void freed(void *ctx)
{
    *(bool *)ctx = true;
}

/* The leader's duty: looks by itself when something changes and when the deadline comes. */
static void the_leader_sees_to_it(void **state)
{
    struct fx *f = *state;
    struct venv v;
    bool gone = false;
    struct uuid id = fx_id('n', 1), alloc = fx_id('a', 11);
    set_up(f, 1);
    place(f, 11, 1);
    const struct node *n = drain(f, 1, strategy(f, NSEC_MIN, false));
    nsec_t deadline = n->drain->force_deadline;
    venv_init(&v, 1, NOW, f->st, f->index);
    struct controller *d = controller_new(&v.env, f->st, &unscheduled_move_controller, NULL);
    controller_start(d);
    venv_run(&v, deadline - NSEC_SEC);
    assert_null(state_get_alloc(fx_snap(f), &alloc)->desired_transition);
    venv_run(&v, deadline + NSEC_SEC);
    assert_int_equal(state_get_alloc(fx_snap(f), &alloc)->desired_transition->migrate, 1);
    f->index = v.index;
    report(f, 11, ALLOC_COMPLETE, TRI_UNSET);
    v.index = f->index;
    venv_run(&v, deadline + 2 * NSEC_SEC);
    assert_null(state_get_node(fx_snap(f), &id)->drain);
    controller_stop(d);
    controller_free(d, freed, &gone);
    assert_true(gone);
    venv_free(&v);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, fx_setup, fx_teardown)
    const struct CMUnitTest tests[] = {
        T(a_service_moves_as_fast_as_it_gets_well),
        T(a_service_that_is_never_healthy_moves_one_verdict_at_a_time),
        T(several_move_at_once_if_the_job_says_so),
        T(batch_work_has_until_the_deadline_and_system_jobs_go_last),
        T(system_jobs_go_once_the_others_have_ended),
        T(system_jobs_stay_if_wanted),
        T(a_drain_lasts_until_a_stopped_allocation_has_ended),
        T(a_node_is_needed_until_its_data_are_elsewhere),
        T(a_drain_waits_while_the_agent_that_takes_the_data_restarts),
        T(a_node_is_needed_while_its_data_pass_from_one_to_the_next),
        T(a_cycle_of_replacements_does_not_hang_a_drain),
        T(a_drain_is_told_at_the_node),
        T(a_drain_that_changed_meanwhile_is_not_over),
        T(a_drain_until_the_agent_starts_ends_with_it),
        T(the_leader_sees_to_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
