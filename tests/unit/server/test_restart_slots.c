// SPDX-License-Identifier: Apache-2.0
/* Tests the restart slots with which a group's allocations apply template changes one after
 * another. */
#include "server/controllers/controller.h"
#include "tests/unit/cmocka_all.h"
#include "tests/unit/server/fixture.h"

#define DEADLINE (60 * NSEC_SEC)

/* A service of so many allocations, all well. */
static void set_up(struct fx *f, int64_t count, int64_t parallel)
{
    struct job *j = fx_job(f, "web", count);
    struct task_group *g = j->task_groups.items[0];
    struct node *n = fx_node(f, 1);
    n->resources->cpu->shares = n->resources->memory->mb = n->resources->disk->mb = 100000;
    fx_add_node(f, n);
    g->update = model_new(&update_strategy_schema, f->a);
    g->update->max_parallel = parallel;
    g->update->healthy_deadline = DEADLINE;
    fx_add_job(f, j, 1);
    struct command *c = fx_plan(f, 1, "web");
    for (int i = 1; i <= count; i++)
        objs_add(f->a, &c->plan.placed, fx_alloc(f, (unsigned)i, "web", 1, i));
    assert_int_equal(fx_apply(f, c)->dropped, 0);
}

/* A negative number omits the restart slot request. */
static void report(struct fx *f, unsigned alloc, int32_t status, int8_t healthy, int asked)
{
    struct command *c = fx_command(f, CMD_ALLOC_CLIENT);
    struct allocation *x = model_new(&allocation_schema, f->a);
    x->id = fx_id('a', alloc);
    x->client_status = status;
    x->deployment_status = model_new(&alloc_deployment_status_schema, f->a);
    x->deployment_status->healthy = healthy;
    x->turn = asked >= 0 ? model_new(&alloc_turn_schema, f->a) : NULL;
    if (x->turn)
        x->turn->asked = (uint64_t)asked;
    objs_add(f->a, &c->alloc_client.allocs, x);
    fx_apply(f, c);
}

static void request_slot(struct fx *f, unsigned alloc, int number)
{
    report(f, alloc, ALLOC_RUNNING, 1, number);
}

/* Returns the allocations that get a restart slot and the delay until the next reconciliation, such
 * as "a1 a2 60s". */
static const char *run_controller(struct fx *f, nsec_t after)
{
    uint64_t seed[2] = {1, 1};
    struct controller_result r = {{0}};
    const char *text = "";
    assert_int_equal(
        restart_slot_controller.reconcile(NULL, f->a, fx_snap(f), NOW + after, seed, &r), 0);
    OBJS_FOR (struct command, c, r.commands) {
        const struct uuids *ids = &c->alloc_transition.ids;
        for (size_t i = 0; i < ids->n; i++)
            text = arena_printf(f->a, "%sa%u ", text, ids->items[i].b[2]);
        c->now = NOW + after;
        assert_int_equal(fx_apply(f, c)->code, 0);
    }
    return r.next ? arena_printf(f->a, "%s%llds", text, (long long)((r.next - NOW) / NSEC_SEC))
                  : text;
}

static void who_waits_longest_is_first_and_the_next_comes_when_it_is_well(void **state)
{
    struct fx *f = *state;
    set_up(f, 4, 2);
    for (unsigned i = 1; i <= 4; i++)
        report(f, i, ALLOC_RUNNING, 1, -1);
    assert_string_equal(run_controller(f, 0), "");
    request_slot(f, 1, 30);
    request_slot(f, 2, 10);
    request_slot(f, 3, 20);
    assert_string_equal(run_controller(f, 0), "a2 a3 ");
    assert_string_equal(run_controller(f, 0), "60s");
    report(f, 2, ALLOC_RUNNING, 1, -1); /* a report without restart slot state */
    assert_string_equal(run_controller(f, 0), "60s");
    request_slot(f, 2, 0);
    assert_string_equal(run_controller(f, 0), "a1 60s");
    assert_string_equal(run_controller(f, 0), "");
}

static void a_turn_ends_in_time_whatever_became_of_it(void **state)
{
    struct fx *f = *state;
    set_up(f, 3, 1);
    for (unsigned i = 1; i <= 3; i++)
        request_slot(f, i, (int)i);
    assert_string_equal(run_controller(f, 0), "a1 ");
    report(f, 1, ALLOC_FAILED, 1, -1);
    assert_string_equal(run_controller(f, 59 * NSEC_SEC), "60s");
    assert_string_equal(run_controller(f, 60 * NSEC_SEC), "a2 ");
    assert_string_equal(run_controller(f, 60 * NSEC_SEC), "120s");
    assert_string_equal(run_controller(f, 120 * NSEC_SEC), "a3 ");
}

static void a_slot_holder_may_continue_but_gets_no_extension(void **state)
{
    struct fx *f = *state;
    set_up(f, 2, 1);
    report(f, 2, ALLOC_RUNNING, 1, -1);
    request_slot(f, 1, 1);
    assert_string_equal(run_controller(f, 0), "a1 ");
    request_slot(f, 1, 5);
    request_slot(f, 2, 2);
    assert_string_equal(run_controller(f, 30 * NSEC_SEC), "a1 60s");
    assert_string_equal(run_controller(f, 60 * NSEC_SEC), "a2 ");
}

static void who_is_not_well_yet_is_first_and_the_others_wait_for_it(void **state)
{
    struct fx *f = *state;
    set_up(f, 4, 1);
    report(f, 1, ALLOC_RUNNING, TRI_UNSET, 7);
    report(f, 2, ALLOC_RUNNING, TRI_UNSET, 8);
    request_slot(f, 3, 1);
    report(f, 4, ALLOC_RUNNING, TRI_UNSET, -1);
    assert_string_equal(run_controller(f, 0), "a1 62s");
    assert_string_equal(run_controller(f, 0), "60s");
    report(f, 1, ALLOC_RUNNING, 1, 0);
    assert_string_equal(run_controller(f, 0), "a2 62s");
    report(f, 2, ALLOC_RUNNING, 1, 0);
    assert_string_equal(run_controller(f, 0), "62s");
    report(f, 4, ALLOC_RUNNING, 1, -1);
    assert_string_equal(run_controller(f, 0), "a3 ");
}

static void a_deadline_may_be_any_number(void **state)
{
    struct fx *f = *state;
    set_up(f, 2, 1);
    struct job *j = model_copy(&job_schema, f->a, state_get_job(fx_snap(f), "default", "web"));
    ((struct task_group *)j->task_groups.items[0])->update->healthy_deadline = INT64_MAX;
    fx_add_job(f, j, 2);
    request_slot(f, 1, 1);
    request_slot(f, 2, 2);
    assert_string_equal(run_controller(f, 0), "a1 ");
    assert_string_equal(run_controller(f, 0), "31536000s");
}

static void without_limits_all_go_at_once(void **state)
{
    struct fx *f = *state;
    set_up(f, 3, 0);
    for (unsigned i = 1; i <= 3; i++)
        request_slot(f, i, 1);
    assert_string_equal(run_controller(f, 0), "a1 a2 a3 ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            who_waits_longest_is_first_and_the_next_comes_when_it_is_well, fx_setup, fx_teardown),
        cmocka_unit_test_setup_teardown(a_turn_ends_in_time_whatever_became_of_it, fx_setup,
                                        fx_teardown),
        cmocka_unit_test_setup_teardown(a_slot_holder_may_continue_but_gets_no_extension, fx_setup,
                                        fx_teardown),
        cmocka_unit_test_setup_teardown(who_is_not_well_yet_is_first_and_the_others_wait_for_it,
                                        fx_setup, fx_teardown),
        cmocka_unit_test_setup_teardown(a_deadline_may_be_any_number, fx_setup, fx_teardown),
        cmocka_unit_test_setup_teardown(without_limits_all_go_at_once, fx_setup, fx_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
