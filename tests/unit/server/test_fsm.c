// SPDX-License-Identifier: Apache-2.0
#include <errno.h>

#include "model/json.h"
#include "rpc/messages.h"
#include "rpc/messages_job.h"
#include "tests/unit/server/fixture.h"
#include "tests/unit/model/filled.h"

static const struct allocation *alloc(struct fx *f, unsigned n)
{
    struct uuid id = fx_id('a', n);
    return state_get_alloc(fx_snap(f), &id);
}

static const struct evaluation *eval(struct fx *f, unsigned n)
{
    struct uuid id = fx_id('e', n);
    return state_get_eval(fx_snap(f), &id);
}

static const struct node *node(struct fx *f, unsigned n)
{
    struct uuid id = fx_id('n', n);
    return state_get_node(fx_snap(f), &id);
}

static const struct job *job(struct fx *f, const char *id)
{
    return state_get_job(fx_snap(f), "default", id);
}

static void place(struct fx *f, struct command *c, unsigned n, unsigned on, int index)
{
    objs_add(f->a, &c->plan.placed, fx_alloc(f, n, c->plan.job_id, on, index));
}

static void stop(struct fx *f, struct command *c, unsigned n, int64_t client)
{
    struct stop_record *s = arena_new_of(f->a, struct stop_record);
    *s = (struct stop_record){fx_id('a', n), "alloc not needed", client};
    objs_add(f->a, &c->plan.stops, s);
}

static void client_says(struct fx *f, unsigned n, int32_t status)
{
    struct command *c = fx_command(f, CMD_ALLOC_CLIENT);
    struct allocation *u = model_new(&allocation_schema, f->a);
    u->id = fx_id('a', n);
    u->client_status = status;
    u->name = "a client's idea";
    objs_add(f->a, &c->alloc_client.allocs, u);
    assert_int_equal(fx_apply(f, c)->code, 0);
}

/* Its task has so many events by then. */
static void client_saw(struct fx *f, unsigned n, int32_t status, size_t n_events, int64_t first)
{
    struct command *c = fx_command(f, CMD_ALLOC_CLIENT);
    struct allocation *u = model_new(&allocation_schema, f->a);
    struct task_state *t = model_new(&task_state_schema, f->a);
    u->id = fx_id('a', n);
    u->client_status = status;
    for (size_t i = 0; i < n_events; i++) {
        struct task_event *e = model_new(&task_event_schema, f->a);
        e->type = "Started";
        e->time = first + (int64_t)i;
        objs_add(f->a, &t->events, e);
    }
    omap_push(f->a, &u->task_states, "t", t);
    objs_add(f->a, &c->alloc_client.allocs, u);
    assert_int_equal(fx_apply(f, c)->code, 0);
}

/* Node 1 and job "web" with allocation 1 on it; evaluation 1 is complete. */
static void one_running(struct fx *f)
{
    fx_add_node(f, fx_node(f, 1));
    fx_add_job(f, fx_job(f, "web", 1), 1);
    struct command *c = fx_plan(f, 1, "web");
    place(f, c, 1, 1, 0);
    assert_int_equal(fx_apply(f, c)->dropped, 0);
}

static void a_word_that_was_overtaken_is_not_heard(void **state)
{
    struct fx *f = *state;
    one_running(f);
    client_saw(f, 1, ALLOC_RUNNING, 3, 100);
    client_saw(f, 1, ALLOC_PENDING, 2, 100);
    assert_int_equal(alloc(f, 1)->client_status, ALLOC_RUNNING);
    client_saw(f, 1, ALLOC_PENDING, 0, 0);
    assert_int_equal(alloc(f, 1)->client_status, ALLOC_RUNNING);
    client_saw(f, 1, ALLOC_PENDING, 3, 100); /* no fewer events */
    assert_int_equal(alloc(f, 1)->client_status, ALLOC_PENDING);
    client_saw(f, 1, ALLOC_RUNNING, 1, 50); /* others, and a clock that was put back */
    assert_int_equal(alloc(f, 1)->client_status, ALLOC_RUNNING);
}

/* --- jobs --- */

static void a_registration_keeps_the_promise_of_its_index(void **state)
{
    struct fx *f = *state;
    struct command *c = fx_command(f, CMD_JOB_REGISTER);
    c->job_register.job = fx_job(f, "web", 1);
    c->job_register.job_modify_index = 7;
    assert_int_equal(fx_apply(f, c)->code, 500);
    assert_string_equal(f->r->err.text, "Enforcing job modify index 7: job does not exist");
    assert_null(job(f, "web"));
    c->job_register.job_modify_index = 0;
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_int_equal(fx_apply(f, c)->code, 500);
    assert_string_equal(f->r->err.text, "Enforcing job modify index 0: job already exists");
    c->job_register.job->priority = 70;
    c->job_register.job_modify_index = 2;
    assert_int_equal(fx_apply(f, c)->code, 0);
    c->job_register.job->priority = 80;
    assert_int_equal(fx_apply(f, c)->code, 500);
    assert_string_equal(f->r->err.text, "Enforcing job modify index 2: job exists with "
                                        "conflicting job modify index: 4");
    assert_int_equal(job(f, "web")->priority, 70);
}

static void the_same_job_again_is_no_new_version_but_is_evaluated(void **state)
{
    struct fx *f = *state;
    fx_add_job(f, fx_job(f, "web", 1), 1);
    fx_add_job(f, fx_job(f, "web", 1), 2);
    assert_int_equal(job(f, "web")->version, 0);
    assert_int_equal(eval(f, 2)->job_modify_index, 1);
    fx_add_job(f, fx_job(f, "web", 2), 3);
    assert_int_equal(job(f, "web")->version, 1);
    assert_int_equal(eval(f, 3)->job_modify_index, 3);
    assert_int_equal(eval(f, 3)->create_time, NOW + 2 * NSEC_SEC);
}

static void a_job_has_as_many_versions_as_its_servers_keep(void **state)
{
    static const struct {
        uint64_t kept, left;
    } steps[] = {{2, 1}, {2, 2}, {2, 2}, {2, 2}, {4, 3}, {4, 4},
                 {4, 4}, {0, 5}, {0, 6}, {0, 6}, {1, 1}};
    struct fx *f = *state;
    struct command *c = fx_command(f, CMD_JOB_REGISTER);
    for (size_t i = 0; i < ARRAY_LEN(steps); i++) {
        struct state_iter it;
        size_t n = 0;
        c->job_register.job = fx_job(f, "web", (int64_t)i + 1);
        c->job_register.job_modify_index = UINT64_MAX;
        c->job_register.versions_kept = steps[i].kept;
        assert_int_equal(fx_apply(f, c)->code, 0);
        state_job_versions(&it, fx_snap(f), "default", "web");
        while (state_next(&it))
            n++;
        assert_int_equal(n, steps[i].left);
    }
}

static void a_deregistered_job_stops_and_a_purged_one_is_gone(void **state)
{
    struct fx *f = *state;
    struct command *c = fx_command(f, CMD_JOB_DEREGISTER);
    c->job_deregister.ns = "default";
    c->job_deregister.job_id = "web";
    objs_add(f->a, &c->evals, fx_eval(f, 2, "web"));
    assert_int_equal(fx_apply(f, c)->code, 404);
    assert_null(eval(f, 2));
    fx_add_job(f, fx_job(f, "web", 1), 1);
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_true(job(f, "web")->stop);
    assert_int_equal(job(f, "web")->version, 1);
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_int_equal(job(f, "web")->version, 1);
    fx_add_job(f, fx_job(f, "web", 1), 3);
    assert_false(job(f, "web")->stop);
    c->job_deregister.purge = true;
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_null(job(f, "web"));
    assert_non_null(eval(f, 2));
}

static void a_job_that_is_to_end_at_once_has_allocations_that_do_not_wait(void **state)
{
    struct fx *f = *state;
    one_running(f);
    struct command *c = fx_command(f, CMD_JOB_DEREGISTER);
    c->job_deregister.ns = "default";
    c->job_deregister.job_id = "web";
    c->job_deregister.no_shutdown_delay = true;
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_true(job(f, "web")->stop);
    assert_int_equal(alloc(f, 1)->desired_transition->no_shutdown_delay, 1);
}

/* --- nodes --- */

static void a_node_comes_back_with_what_the_servers_know_of_it(void **state)
{
    struct fx *f = *state;
    struct command *c = fx_command(f, CMD_NODE_ELIGIBILITY);
    fx_add_node(f, fx_node(f, 1));
    assert_int_equal(node(f, 1)->events.n, 1);
    c->node_eligibility.id = fx_id('n', 1);
    c->node_eligibility.eligibility = NODE_INELIGIBLE;
    assert_int_equal(fx_apply(f, c)->code, 0);
    c = fx_command(f, CMD_NODE_STATUS);
    c->node_status.id = fx_id('n', 1);
    c->node_status.status = NODE_DOWN;
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_int_equal(node(f, 1)->status, NODE_DOWN);
    assert_int_equal(node(f, 1)->status_updated_at, c->now / NSEC_SEC);
    fx_add_node(f, fx_node(f, 1));
    assert_int_equal(node(f, 1)->status, NODE_READY);
    assert_int_equal(node(f, 1)->eligibility, NODE_INELIGIBLE);
    assert_int_equal(node(f, 1)->events.n, 3);
    assert_string_equal(((struct node_event *)node(f, 1)->events.items[2])->message,
                        "Node re-registered");
    for (int i = 0; i < 20; i++) {
        c = fx_command(f, CMD_NODE_ELIGIBILITY);
        c->node_eligibility.id = fx_id('n', 1);
        assert_int_equal(fx_apply(f, c)->code, 0);
    }
    assert_int_equal(node(f, 1)->events.n, 10);
}

static void changes_of_unknown_things_are_refused(void **state)
{
    struct fx *f = *state;
    static const enum command_type types[] = {CMD_NODE_STATUS, CMD_NODE_ELIGIBILITY,
                                              CMD_ALLOC_TRANSITION, CMD_JOB_DEREGISTER};
    for (size_t i = 0; i < ARRAY_LEN(types); i++) {
        struct command *c = fx_command(f, types[i]);
        struct uuid id = fx_id('a', 9);
        if (c->type == CMD_ALLOC_TRANSITION) {
            uuids_add(f->a, &c->alloc_transition.ids, &id);
        } else if (c->type == CMD_JOB_DEREGISTER) {
            c->job_deregister.ns = "default";
            c->job_deregister.job_id = "web";
        }
        objs_add(f->a, &c->evals, fx_eval(f, 1, "web"));
        assert_int_equal(fx_apply(f, c)->code, 404);
        assert_null(eval(f, 1));
    }
}

/* --- clients --- */

static void a_client_changes_only_its_own_fields(void **state)
{
    struct fx *f = *state;
    one_running(f);
    client_says(f, 9, ALLOC_RUNNING); /* not known: nothing happens */
    client_says(f, 1, ALLOC_RUNNING);
    assert_int_equal(alloc(f, 1)->client_status, ALLOC_RUNNING);
    assert_string_equal(alloc(f, 1)->name, "web.g[0]");
    assert_int_equal(alloc(f, 1)->alloc_modify_index, 3);
    assert_int_equal(alloc(f, 1)->modify_index, 5);
}

static void an_allocation_that_ended_never_lives_again(void **state)
{
    struct fx *f = *state;
    one_running(f);
    struct command *c = fx_command(f, CMD_EVAL_UPDATE);
    objs_add(f->a, &c->evals, fx_eval(f, 2, "web"));
    fx_apply(f, c);
    c = fx_plan(f, 2, "web");
    stop(f, c, 1, ALLOC_LOST);
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_int_equal(alloc(f, 1)->client_status, ALLOC_LOST);
    client_says(f, 1, ALLOC_RUNNING);
    assert_int_equal(alloc(f, 1)->client_status, ALLOC_LOST);
    client_says(f, 1, ALLOC_UNKNOWN);
    assert_int_equal(alloc(f, 1)->client_status, ALLOC_LOST);
    client_says(f, 1, ALLOC_FAILED);
    assert_int_equal(alloc(f, 1)->client_status, ALLOC_FAILED);
    client_says(f, 1, ALLOC_RUNNING);
    assert_int_equal(alloc(f, 1)->client_status, ALLOC_FAILED);
}

static void a_transition_is_kept_with_the_allocation(void **state)
{
    struct fx *f = *state;
    one_running(f);
    struct command *c = fx_command(f, CMD_ALLOC_TRANSITION);
    struct uuid id = fx_id('a', 1);
    uuids_add(f->a, &c->alloc_transition.ids, &id);
    c->alloc_transition.transition = model_new(&desired_transition_schema, f->a);
    c->alloc_transition.transition->migrate = 1;
    objs_add(f->a, &c->evals, fx_eval(f, 5, "web"));
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_int_equal(alloc(f, 1)->desired_transition->migrate, 1);
    assert_int_equal(alloc(f, 1)->desired_status, ALLOC_RUN);
    assert_int_equal(eval(f, 5)->status, EVAL_PENDING);
}

/* --- plans --- */

static void a_plan_places_and_ends_its_evaluation(void **state)
{
    struct fx *f = *state;
    one_running(f);
    const struct allocation *a = alloc(f, 1);
    assert_int_equal(a->create_index, 3);
    assert_int_equal(a->create_time, NOW + 2 * NSEC_SEC);
    assert_int_equal(a->job_create_index, 2);
    assert_int_equal(eval(f, 1)->status, EVAL_COMPLETE);
    assert_int_equal(job(f, "web")->status, JOB_RUNNING);
}

/* One placement is refused, for the reason the caller made; the other one counts. */
static void expect_drop(struct fx *f, struct command *c, unsigned refused, unsigned kept)
{
    fx_apply(f, c);
    assert_int_equal(f->r->code, 0);
    assert_int_equal(f->r->dropped, 1);
    assert_null(alloc(f, refused));
    assert_non_null(alloc(f, kept));
    assert_int_equal(eval(f, 1)->status, EVAL_PENDING); /* it is tried again */
}

static struct command *two_placed(struct fx *f, struct node *second)
{
    fx_add_node(f, fx_node(f, 1));
    if (second)
        fx_add_node(f, second);
    fx_add_job(f, fx_job(f, "web", 2), 1);
    struct command *c = fx_plan(f, 1, "web");
    place(f, c, 1, 1, 0);
    place(f, c, 2, 2, 1);
    return c;
}

static void nothing_is_placed_on_a_node_that_is_gone(void **state)
{
    expect_drop(*state, two_placed(*state, NULL), 2, 1);
}

static void nothing_is_placed_on_a_node_that_is_not_ready(void **state)
{
    struct node *n = fx_node(*state, 2);
    n->status = NODE_INIT;
    expect_drop(*state, two_placed(*state, n), 2, 1);
    assert_int_equal(((struct fx *)*state)->r->no_capacity, 0);
}

static void nothing_is_placed_on_an_ineligible_node(void **state)
{
    struct fx *f = *state;
    struct command *c = two_placed(f, fx_node(f, 2)), *e = fx_command(f, CMD_NODE_ELIGIBILITY);
    e->node_eligibility.id = fx_id('n', 2);
    e->node_eligibility.eligibility = NODE_INELIGIBLE;
    fx_apply(f, e);
    expect_drop(f, c, 2, 1);
}

static void nothing_is_placed_beyond_a_nodes_room(void **state)
{
    struct fx *f = *state;
    fx_add_node(f, fx_node(f, 1));
    fx_add_job(f, fx_job(f, "web", 3), 1);
    struct command *c = fx_plan(f, 1, "web");
    place(f, c, 1, 1, 0);
    place(f, c, 2, 1, 1);
    place(f, c, 3, 1, 2);
    expect_drop(f, c, 3, 2);
    assert_int_equal(f->r->no_capacity, 1);
}

static void nothing_is_placed_beyond_a_quota_of_devices(void **state)
{
    struct fx *f = *state;
    struct requested_device gpu = {.name = "nvidia/gpu", .count = 1};
    void *devices[] = {&gpu};
    struct quota_resources r = {.devices = {devices, 1}};
    struct quota_limit l = {.region = "global", .region_limit = &r};
    void *limits[] = {&l};
    struct command *q = fx_command(f, CMD_QUOTAS), *n = fx_command(f, CMD_NAMESPACES);
    objs_add(f->a, &q->objects.stored, &(struct quota){.name = "few", .limits = {limits, 1}});
    objs_add(f->a, &n->objects.stored, &(struct namespace){.name = "default", .quota = "few"});
    assert_int_equal(fx_apply(f, q)->code, 0);
    assert_int_equal(fx_apply(f, n)->code, 0);
    struct job *j = fx_job(f, "web", 2);
    struct task *t = ((struct task_group *)j->task_groups.items[0])->tasks.items[0];
    objs_add(f->a, &t->resources->devices, &gpu);
    fx_add_node(f, fx_node(f, 1));
    fx_add_job(f, j, 1);
    struct command *c = fx_plan(f, 1, "web");
    place(f, c, 1, 1, 0);
    place(f, c, 2, 1, 1);
    expect_drop(f, c, 2, 1);
    assert_int_equal(f->r->no_capacity, 0);
}

/* The plan of evaluation 2: allocation 1 stops for allocation n, under its name. */
static struct command *replace(struct fx *f, unsigned n, unsigned on)
{
    fx_add_job(f, fx_job(f, "web", 1), 2);
    struct command *c = fx_plan(f, 2, "web");
    place(f, c, n, on, 0);
    ((struct allocation *)c->plan.placed.items[0])->previous_allocation = fx_id('a', 1);
    stop(f, c, 1, -1);
    return c;
}

static void a_node_gets_no_more_allocations_than_it_may_have(void **state)
{
    struct fx *f = *state;
    struct node *n = fx_node(f, 1);
    n->max_allocs = 1;
    fx_add_node(f, n);
    fx_add_job(f, fx_job(f, "web", 2), 1);
    struct command *c = fx_plan(f, 1, "web");
    place(f, c, 1, 1, 0);
    place(f, c, 2, 1, 1);
    expect_drop(f, c, 2, 1);
    assert_int_equal(f->r->no_capacity, 1);
    c = replace(f, 3, 1); /* it makes way */
    assert_int_equal(fx_apply(f, c)->dropped, 0);
}

static void a_stopped_allocation_makes_room_in_its_plan(void **state)
{
    struct fx *f = *state;
    fx_add_node(f, fx_node(f, 1));
    fx_add_job(f, fx_job(f, "web", 2), 1);
    struct command *c = fx_plan(f, 1, "web");
    place(f, c, 1, 1, 0);
    place(f, c, 2, 1, 1);
    assert_int_equal(fx_apply(f, c)->dropped, 0);
    fx_add_job(f, fx_job(f, "web", 2), 2);
    c = fx_plan(f, 2, "web");
    stop(f, c, 1, -1);
    place(f, c, 3, 1, 0); /* its room and its name */
    assert_int_equal(fx_apply(f, c)->dropped, 0);
    assert_int_equal(alloc(f, 1)->desired_status, ALLOC_STOP);
    assert_int_equal(alloc(f, 1)->client_status, ALLOC_PENDING);
    assert_non_null(alloc(f, 3));
}

static void what_is_replaced_makes_room_and_gives_its_name(void **state)
{
    struct fx *f = *state;
    struct node *small = fx_node(f, 1);
    one_running(f);
    small->resources->cpu->shares = 500;
    fx_add_node(f, small);
    assert_int_equal(fx_apply(f, replace(f, 2, 1))->dropped, 0);
    assert_int_equal(alloc(f, 1)->desired_status, ALLOC_STOP);
    assert_int_equal(alloc(f, 1)->client_status, ALLOC_PENDING);
    assert_true(uuid_eq(&alloc(f, 1)->next_allocation, &alloc(f, 2)->id));
    assert_int_equal(alloc(f, 2)->desired_status, ALLOC_RUN);
}

static void what_is_replaced_goes_on_when_its_replacement_is_refused(void **state)
{
    struct fx *f = *state;
    one_running(f);
    struct command *c = replace(f, 2, 9); /* no such node */
    place(f, c, 3, 1, 0);                 /* so its name is not free */
    assert_int_equal(fx_apply(f, c)->dropped, 2);
    assert_int_equal(alloc(f, 1)->desired_status, ALLOC_RUN);
    assert_true(uuid_is_zero(&alloc(f, 1)->next_allocation));
    assert_int_equal(alloc(f, 1)->modify_index, 3);
    assert_int_equal(eval(f, 2)->status, EVAL_PENDING);
}

/* This is the rule of the formats without instances. test_instances.c has the current one. */
static void batch_work_that_ended_before_it_was_moved_is_not_done_again(void **state)
{
    struct fx *f = *state;
    struct job *j = fx_job(f, "web", 1);
    j->type = JOB_BATCH;
    fx_add_node(f, fx_node(f, 1));
    fx_add_node(f, fx_node(f, 2));
    fx_add_job(f, j, 1);
    struct command *c = fx_plan(f, 1, "web"), *e = fx_command(f, CMD_EVAL_UPDATE);
    place(f, c, 1, 1, 0);
    assert_int_equal(fx_apply(f, c)->dropped, 0);
    objs_add(f->a, &e->evals, fx_eval(f, 2, "web"));
    fx_apply(f, e);
    client_says(f, 1, ALLOC_COMPLETE);
    c = fx_plan(f, 2, "web");
    c->version = INSTANCE_FORMAT - 1;
    stop(f, c, 1, -1);
    place(f, c, 2, 2, 0);
    ((struct allocation *)c->plan.placed.items[0])->previous_allocation = fx_id('a', 1);
    assert_int_equal(fx_apply(f, c)->dropped, 1);
    assert_null(alloc(f, 2));
    assert_int_equal(alloc(f, 1)->desired_status, ALLOC_RUN);
    assert_int_equal(eval(f, 2)->status, EVAL_PENDING);
}

static void what_has_told_its_end_is_not_given_up(void **state)
{
    struct fx *f = *state;
    one_running(f);
    struct command *c = fx_command(f, CMD_EVAL_UPDATE);
    objs_add(f->a, &c->evals, fx_eval(f, 2, "web"));
    fx_apply(f, c);
    client_says(f, 1, ALLOC_COMPLETE);
    c = fx_plan(f, 2, "web");
    stop(f, c, 1, ALLOC_LOST);
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_int_equal(alloc(f, 1)->desired_status, ALLOC_RUN);
    assert_int_equal(alloc(f, 1)->client_status, ALLOC_COMPLETE);
}

static void a_name_lives_once(void **state)
{
    struct fx *f = *state;
    fx_add_node(f, fx_node(f, 1));
    fx_add_node(f, fx_node(f, 2));
    fx_add_job(f, fx_job(f, "web", 2), 1);
    struct command *c = fx_plan(f, 1, "web");
    place(f, c, 1, 1, 0);
    place(f, c, 2, 2, 0);
    expect_drop(f, c, 2, 1);
    c = fx_plan(f, 1, "web");
    place(f, c, 3, 2, 0);
    expect_drop(f, c, 3, 1);
}

static void a_plan_for_another_version_of_the_job_places_nothing(void **state)
{
    struct fx *f = *state;
    fx_add_node(f, fx_node(f, 1));
    fx_add_job(f, fx_job(f, "web", 1), 1);
    struct command *c = fx_plan(f, 1, "web");
    place(f, c, 1, 1, 0);
    fx_add_job(f, fx_job(f, "web", 2), 2);
    assert_int_equal(fx_apply(f, c)->dropped, 1);
    assert_null(alloc(f, 1));
    struct command *d = fx_command(f, CMD_JOB_DEREGISTER);
    d->job_deregister.ns = "default";
    d->job_deregister.job_id = "web";
    c = fx_plan(f, 1, "web");
    place(f, c, 1, 1, 0);
    fx_apply(f, d);
    c->plan.job_version = 2;
    c->plan.job_modify_index = job(f, "web")->job_modify_index;
    assert_int_equal(fx_apply(f, c)->dropped, 1); /* it is this version, but stopped */
    assert_int_equal(eval(f, 1)->status, EVAL_PENDING);
}

static void a_plan_of_an_evaluation_that_ended_changes_nothing(void **state)
{
    struct fx *f = *state;
    one_running(f);
    struct command *c = fx_plan(f, 1, "web");
    stop(f, c, 1, -1);
    place(f, c, 2, 1, 1);
    assert_int_equal(fx_apply(f, c)->code, 409);
    assert_int_equal(f->r->dropped, 1);
    assert_null(alloc(f, 2));
    assert_int_equal(alloc(f, 1)->desired_status, ALLOC_RUN);
    c->plan.eval_id = fx_id('e', 99);
    assert_int_equal(fx_apply(f, c)->code, 409);
}

static void a_mark_comes_with_the_evaluation_it_names(void **state)
{
    struct fx *f = *state;
    one_running(f);
    fx_add_job(f, fx_job(f, "web", 2), 2);
    struct command *c = fx_plan(f, 2, "web");
    struct mark_record *m = arena_new_of(f->a, struct mark_record);
    *m = (struct mark_record){fx_id('a', 1), fx_id('e', 3)};
    objs_add(f->a, &c->plan.marks, m);
    objs_add(f->a, &c->evals, fx_eval(f, 3, "web"));
    place(f, c, 2, 9, 1);
    assert_int_equal(fx_apply(f, c)->dropped, 1);
    assert_null(eval(f, 3));
    assert_true(uuid_is_zero(&alloc(f, 1)->followup_eval_id));
    c->plan.placed = (struct objs){0};
    assert_int_equal(fx_apply(f, c)->dropped, 0);
    assert_non_null(eval(f, 3));
    assert_true(uuid_eq(&alloc(f, 1)->followup_eval_id, &m->eval_id));
}

static void a_running_allocation_takes_the_new_version(void **state)
{
    struct fx *f = *state;
    one_running(f);
    fx_add_job(f, fx_job(f, "web", 2), 2);
    struct command *c = fx_plan(f, 2, "web");
    struct uuid id = fx_id('a', 1);
    uuids_add(f->a, &c->plan.inplace, &id);
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_int_equal(alloc(f, 1)->job_version, 1);
    assert_int_equal(job_find_group(alloc(f, 1)->job, "g")->count, 2);
}

/* Allocation 1 of "web", running, with something in each of its fields. */
static void one_complete(struct fx *f)
{
    fx_add_node(f, fx_node(f, 1));
    fx_add_job(f, fx_job(f, "web", 1), 1);
    struct command *c = fx_plan(f, 1, "web");
    struct allocation *x = filled(&allocation_schema, f->a, 0, 0),
                      *usual = fx_alloc(f, 1, "web", 1, 0);
    x->id = usual->id;
    x->node_id = usual->node_id;
    x->ns = usual->ns;
    x->job_id = usual->job_id;
    x->name = usual->name;
    x->task_group = usual->task_group;
    x->resources = usual->resources;
    x->desired_status = ALLOC_RUN;
    x->job_version = x->job_create_index = 0;
    x->next_allocation = fx_id('a', 2); /* A link to an allocation that has gone is removed. */
    objs_add(f->a, &c->plan.placed, x);
    objs_add(f->a, &c->plan.placed, fx_alloc(f, 2, "web", 1, 1));
    assert_int_equal(fx_apply(f, c)->dropped, 0);
}

/* Names of the fields that differ, but for indexes and time. */
static const char *changed_fields(struct fx *f, const struct allocation *a,
                                  const struct allocation *b)
{
    const char *names = "";
    for (size_t i = 0; i < allocation_schema.n_fields; i++) {
        const struct field *field = &allocation_schema.fields[i];
        struct schema one = {"one", allocation_schema.size, field, 1};
        if (!strstr(field->name, "Modify") && !model_equal(&one, a, b, true))
            names = arena_printf(f->a, "%s%s ", names, field->name);
    }
    return names;
}

/* Whatever else it holds (ports, states, lineage, health) stays as it is. */
static void each_change_of_an_allocation_changes_its_own_fields_only(void **state)
{
    static const char *const changes[] = {
        "EvalID JobVersion ", /* a new version of the job, in place */
        "DesiredStatus DesiredDescription StopTime StopReason ",    /* a stop */
        "FollowupEvalID ",                                          /* a mark */
        "DesiredTransition ",                                       /* a wish */
        "ClientStatus ClientDescription TaskStates ChecksFailing ", /* a word of its client */
    };
    for (size_t k = 0; k < ARRAY_LEN(changes); k++) {
        void *fixture;
        fx_setup(&fixture);
        struct fx *f = fixture;
        one_complete(f);
        const struct allocation *before = state_ref(alloc(f, 1));
        struct uuid id = fx_id('a', 1);
        fx_add_job(f, fx_job(f, "web", 2), 2);
        struct command *c = fx_plan(f, 2, "web");
        struct mark_record *m = arena_new_of(f->a, struct mark_record);
        *m = (struct mark_record){id, fx_id('e', 3)};
        if (k == 0)
            uuids_add(f->a, &c->plan.inplace, &id);
        else if (k == 1)
            stop(f, c, 1, -1);
        else if (k == 2)
            objs_add(f->a, &c->plan.marks, m);
        if (k == 3) {
            c = fx_command(f, CMD_ALLOC_TRANSITION);
            uuids_add(f->a, &c->alloc_transition.ids, &id);
            c->alloc_transition.transition = model_new(&desired_transition_schema, f->a);
        }
        if (k == 4)
            client_says(f, 1, ALLOC_FAILED);
        else
            assert_int_equal(fx_apply(f, c)->code, 0);
        assert_string_equal(changed_fields(f, before, alloc(f, 1)), changes[k]);
        state_unref(before);
        fx_teardown(&fixture);
    }
}

/* Job "web" is purged and registered anew before anybody stopped allocation 1. */
static struct command *update_in_another_job(struct fx *f)
{
    one_running(f);
    client_says(f, 1, ALLOC_RUNNING);
    struct command *c = fx_command(f, CMD_JOB_DEREGISTER);
    struct job *again = fx_job(f, "web", 1);
    struct uuid id = fx_id('a', 1);
    c->job_deregister.ns = "default";
    c->job_deregister.job_id = "web";
    c->job_deregister.purge = true;
    assert_int_equal(fx_apply(f, c)->code, 0);
    again->priority = 70;
    fx_add_job(f, again, 2);
    c = fx_plan(f, 2, "web");
    uuids_add(f->a, &c->plan.inplace, &id);
    return c;
}

static void a_new_job_takes_over_what_runs_of_a_purged_one(void **state)
{
    struct fx *f = *state;
    assert_int_equal(fx_apply(f, update_in_another_job(f))->code, 0);
    const struct job *j = job(f, "web");
    assert_int_equal(j->version, 0); /* as the old one's */
    assert_int_equal(alloc(f, 1)->job->priority, 70);
    assert_int_equal(alloc(f, 1)->job_create_index, j->create_index);
    const struct job_summary *s = state_get_job_summary(f->snap, "default", "web");
    assert_int_equal(((struct group_summary *)omap_get(&s->summary, "g"))->running, 1);
}

static void an_update_for_a_job_that_changed_since_is_left_out(void **state)
{
    struct fx *f = *state;
    struct command *c = update_in_another_job(f);
    fx_add_job(f, fx_job(f, "web", 2), 3);
    uint64_t index = alloc(f, 1)->modify_index;
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_int_equal(alloc(f, 1)->modify_index, index);
    assert_int_equal(eval(f, 2)->status, EVAL_COMPLETE);
}

/* --- evaluations --- */

static void an_evaluation_that_ended_stays_ended(void **state)
{
    struct fx *f = *state;
    one_running(f);
    struct command *c = fx_command(f, CMD_EVAL_UPDATE);
    objs_add(f->a, &c->evals, fx_eval(f, 1, "web"));
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_int_equal(eval(f, 1)->status, EVAL_COMPLETE);
}

/* --- operators --- */

static void the_scheduler_configuration_is_replaced_on_condition(void **state)
{
    struct fx *f = *state;
    struct command *c = fx_command(f, CMD_SCHEDULER_CONFIG);
    c->scheduler_config.config = model_new(&scheduler_config_schema, f->a);
    c->scheduler_config.config->pause_eval_broker = true;
    c->scheduler_config.replaced_index = UINT64_MAX;
    assert_false(state_scheduler_config(fx_snap(f))->pause_eval_broker);
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_true(state_scheduler_config(fx_snap(f))->pause_eval_broker);
    uint64_t index = state_scheduler_config(f->snap)->modify_index;
    assert_int_equal(index, f->r->index);
    c->scheduler_config.config->pause_eval_broker = false;
    c->scheduler_config.replaced_index = index + 1;
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_true(state_scheduler_config(fx_snap(f))->pause_eval_broker);
    c->scheduler_config.replaced_index = index;
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_false(state_scheduler_config(fx_snap(f))->pause_eval_broker);
}

static void a_version_is_marked_stable(void **state)
{
    struct fx *f = *state;
    struct command *c = fx_command(f, CMD_JOB_STABLE);
    fx_add_job(f, fx_job(f, "web", 1), 1);
    fx_add_job(f, fx_job(f, "web", 2), 2);
    c->job_stable.ns = "default";
    c->job_stable.job_id = "web";
    c->job_stable.stable = true;
    assert_int_equal(fx_apply(f, c)->code, 0);
    assert_true(state_get_job_version(fx_snap(f), "default", "web", 0)->stable);
    assert_false(job(f, "web")->stable);
    c->job_stable.version = 5;
    assert_int_equal(fx_apply(f, c)->code, 404);
    assert_string_equal(f->r->err.text,
                        "job \"web\" in namespace \"default\" at version 5 not found");
}

static void commands_of_a_newer_version_are_not_guessed_at(void **state)
{
    struct fx *f = *state;
    struct command *c = fx_command(f, CMD_EVAL_UPDATE);
    struct buf b = {0};
    command_encode(c, COMMAND_VERSION + 1, &b);
    assert_int_equal(command_decode(f->a, b.p, b.n, &c), -EPROTONOSUPPORT);
    assert_int_equal(command_decode(f->a, b.p, 0, &c), -EBADMSG);
    buf_free(&b);
}

static void an_entry_of_the_first_version_replaces_batch_work(void **state)
{
    struct fx *f = *state;
    const struct uuid id = fx_id('a', 1);
    one_running(f);
    for (uint8_t version = 1; version <= 2; version++) {
        struct command *c = fx_command(f, CMD_ALLOC_TRANSITION);
        c->version = version;
        c->alloc_transition.transition = model_new(&desired_transition_schema, f->a);
        c->alloc_transition.transition->migrate =
            c->alloc_transition.transition->migrate_disable_placement = 1;
        uuids_add(f->a, &c->alloc_transition.ids, &id);
        free(f->r);
        fsm_apply(f->st, ++f->index, c, &f->r);
        assert_int_equal(alloc(f, 1)->desired_transition->migrate, 1);
        assert_int_equal(alloc(f, 1)->desired_transition->migrate_disable_placement,
                         version == 1 ? TRI_UNSET : 1);
    }
}

/* The arguments of a registration whose task has lists in lists. */
static struct job_register_args *nested_job(struct fx *f, int levels, struct err *err)
{
    cleanup_buf struct buf b = {0};
    struct job_register_args *args = NULL;
    buf_addz(&b, "{\"Job\":{\"ID\":\"web\",\"TaskGroups\":[{\"Tasks\":[{\"Config\":{\"x\":");
    for (int i = 0; i < levels; i++)
        buf_addc(&b, '[');
    for (int i = 0; i < levels; i++)
        buf_addc(&b, ']');
    buf_addz(&b, "}}]}]}}");
    int r =
        model_from_json(&job_register_args_schema, f->a, buf_str(&b), "", 0, (void **)&args, err);
    assert_true(r == 0 || r == -EMSGSIZE);
    return args;
}

static void what_a_request_may_hold_can_be_read_back_from_the_log(void **state)
{
    struct fx *f = *state;
    struct err err = {0};
    int levels = 0;
    struct job_register_args *args;
    while ((args = nested_job(f, ++levels, &err))) {
        cleanup_buf struct buf b = {0};
        struct command *c = fx_command(f, CMD_JOB_REGISTER);
        c->job_register.job = args->job;
        command_encode(c, COMMAND_VERSION, &b);
        assert_int_equal(command_check(b.p, b.n), 0);
    }
    assert_true(levels > 30);
    assert_non_null(strstr(err.text, "Job.TaskGroups[0].Tasks[0].Config.x"));
    assert_non_null(strstr(err.text, "nested deeper than"));
}

#define T(name) cmocka_unit_test_setup_teardown(name, fx_setup, fx_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_word_that_was_overtaken_is_not_heard),
        T(what_a_request_may_hold_can_be_read_back_from_the_log),
        T(a_registration_keeps_the_promise_of_its_index),
        T(the_same_job_again_is_no_new_version_but_is_evaluated),
        T(a_job_that_is_to_end_at_once_has_allocations_that_do_not_wait),
        T(a_job_has_as_many_versions_as_its_servers_keep),
        T(a_deregistered_job_stops_and_a_purged_one_is_gone),
        T(a_node_comes_back_with_what_the_servers_know_of_it),
        T(changes_of_unknown_things_are_refused),
        T(a_client_changes_only_its_own_fields),
        T(an_allocation_that_ended_never_lives_again),
        T(a_transition_is_kept_with_the_allocation),
        T(an_entry_of_the_first_version_replaces_batch_work),
        T(a_plan_places_and_ends_its_evaluation),
        T(nothing_is_placed_on_a_node_that_is_gone),
        T(nothing_is_placed_on_a_node_that_is_not_ready),
        T(nothing_is_placed_on_an_ineligible_node),
        T(nothing_is_placed_beyond_a_nodes_room),
        T(nothing_is_placed_beyond_a_quota_of_devices),
        T(a_node_gets_no_more_allocations_than_it_may_have),
        T(a_stopped_allocation_makes_room_in_its_plan),
        T(what_is_replaced_makes_room_and_gives_its_name),
        T(what_is_replaced_goes_on_when_its_replacement_is_refused),
        T(batch_work_that_ended_before_it_was_moved_is_not_done_again),
        T(what_has_told_its_end_is_not_given_up),
        T(a_name_lives_once),
        T(a_plan_for_another_version_of_the_job_places_nothing),
        T(a_plan_of_an_evaluation_that_ended_changes_nothing),
        T(a_mark_comes_with_the_evaluation_it_names),
        T(a_running_allocation_takes_the_new_version),
        T(each_change_of_an_allocation_changes_its_own_fields_only),
        T(a_new_job_takes_over_what_runs_of_a_purged_one),
        T(an_update_for_a_job_that_changed_since_is_left_out),
        T(an_evaluation_that_ended_stays_ended),
        T(the_scheduler_configuration_is_replaced_on_condition),
        T(a_version_is_marked_stable),
        T(commands_of_a_newer_version_are_not_guessed_at),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
