// SPDX-License-Identifier: Apache-2.0
/* System and sysbatch jobs: on every node they may run on, and nowhere twice. */
#include "tests/unit/cmocka_all.h"

#include "fixture.h"

enum { NODES = 4 };

struct world {
    struct arena *a;
    struct job *job;
    const struct allocation *allocs[64];
    size_t n;
    struct node *nodes[NODES];
    uint64_t seed;
    const char *trigger;
    bool deploys;
    struct fx_state state;
    struct reconcile_result *r;
};

static struct world world_new(int32_t type)
{
    struct world w = {.a = arena_new(0)};
    w.job = fx_job(w.a, type, 1);
    fx_group(w.job)->reschedule = NULL;
    for (unsigned i = 0; i < NODES; i++)
        w.nodes[i] = fx_node(w.a, i);
    return w;
}

static void world_done(struct world *w)
{
    fx_state_clear(&w->state);
    arena_free(w->a);
}
#define WORLD(name, type) __attribute__((cleanup(world_done))) struct world name = world_new(type)

/* The node reserves all of its CPU time for itself. */
static void make_full(struct world *w, struct node *n)
{
    n->reserved = model_new(&reserved_resources_schema, w->a);
    n->reserved->cpu = model_new(&reserved_cpu_schema, w->a);
    n->reserved->cpu->shares = n->resources->cpu->shares;
}

static struct allocation *add(struct world *w, unsigned node)
{
    struct allocation *x = fx_alloc(w->a, w->job, node, 0);
    x->create_index = 100 + w->n;
    w->allocs[w->n++] = x;
    return x;
}

static void fill(struct world *w)
{
    for (unsigned i = 0; i < NODES; i++)
        add(w, i);
}

static struct allocation *nth(struct world *w, size_t i)
{
    return (struct allocation *)w->allocs[i];
}

static struct desired_updates run(struct world *w)
{
    struct err err = {""};
    struct evaluation eval = {
        .id = fx_id(9, 1), .job_id = "web", .ns = "default", .triggered_by = w->trigger};
    fx_state_clear(&w->state);
    struct reconcile_input in = {
        .snap = fx_store_nodes(&w->state, w->nodes, NODES),
        .job = w->job,
        .allocs = {(void **)w->allocs, w->n},
        .eval = &eval,
        .format = w->deploys ? 5 : 4,
        .nodes = {(void **)w->nodes, NODES},
        .now = NOW,
        .seed = {w->seed, 2},
    };
    fx_store_instances(&w->state, w->a, &in);
    assert_int_equal(reconcile(w->a, &in, &err, &w->r), 0);
    return w->r->n_groups ? w->r->groups[0].updates : (struct desired_updates){0};
}

static void expect(struct desired_updates u, struct desired_updates e)
{
    assert_int_equal(u.place, e.place);
    assert_int_equal(u.stop, e.stop);
    assert_int_equal(u.migrate, e.migrate);
    assert_int_equal(u.in_place, e.in_place);
    assert_int_equal(u.destructive, e.destructive);
    assert_int_equal(u.ignore, e.ignore);
}

static bool placed_on(const struct world *w, unsigned node)
{
    for (size_t i = 0; i < w->r->n_place; i++)
        if (w->r->place[i].node && uuid_eq(&w->r->place[i].node->id, &w->nodes[node]->id))
            return true;
    return false;
}

static void constrain(struct world *w, const char *attribute, const char *value)
{
    struct constraint *c = model_new(&constraint_schema, w->a);
    *c = (struct constraint){attribute, value, "="};
    objs_add(w->a, &w->job->constraints, c);
}

static void next_version(struct world *w, const char *user)
{
    w->job = fx_next(w->a, w->job);
    if (user)
        ((struct task *)fx_group(w->job)->tasks.items[0])->user = user;
}

static void every_node_it_may_use_gets_one_and_the_others_none(void **state)
{
    WORLD(w, JOB_SYSTEM);
    w.nodes[1]->eligibility = NODE_INELIGIBLE;
    w.nodes[2]->node_pool = "gpu";
    expect(run(&w), (struct desired_updates){.place = 2});
    assert_true(placed_on(&w, 0) && placed_on(&w, 3));
    assert_string_equal(w.r->place[0].name, "web.g[0]");
    assert_string_equal(w.r->place[1].name, "web.g[0]");
    constrain(&w, "${attr.unique.hostname}", "node-3");
    expect(run(&w), (struct desired_updates){.place = 1});
    assert_true(placed_on(&w, 3));
}

static void a_node_that_comes_later_gets_its_own(void **state)
{
    WORLD(w, JOB_SYSTEM);
    add(&w, 0);
    add(&w, 1);
    add(&w, 3);
    expect(run(&w), (struct desired_updates){.place = 1, .ignore = 3});
    assert_true(placed_on(&w, 2));
    add(&w, 2);
    expect(run(&w), (struct desired_updates){.ignore = 4});
}

static void a_lost_node_is_not_made_up_for_elsewhere(void **state)
{
    WORLD(w, JOB_SYSTEM);
    fill(&w);
    w.nodes[2]->status = NODE_DOWN;
    expect(run(&w), (struct desired_updates){.stop = 1, .ignore = 3});
    assert_int_equal(w.r->stop[0].reason, STOP_LOST);
    assert_int_equal(w.r->n_place, 0);
}

static void a_node_closed_for_new_work_keeps_what_it_has(void **state)
{
    WORLD(w, JOB_SYSTEM);
    fill(&w);
    w.nodes[2]->eligibility = NODE_INELIGIBLE;
    expect(run(&w), (struct desired_updates){.ignore = 4});
    next_version(&w, "nobody");
    expect(run(&w), (struct desired_updates){.destructive = 3, .ignore = 1});
    assert_false(placed_on(&w, 2));
}

static void a_stopped_allocation_comes_back_on_its_node_only_for_system_jobs(void **state)
{
    for (int32_t type = JOB_SYSTEM; type <= JOB_SYSBATCH; type++) {
        WORLD(w, type);
        fill(&w);
        struct desired_transition migrate = {.migrate = 1};
        nth(&w, 1)->desired_transition = &migrate;
        expect(run(&w), (struct desired_updates){.migrate = 1, .ignore = 3});
        assert_int_equal(w.r->n_place, type == JOB_SYSTEM);
        assert_int_equal(w.r->n_stop, type == JOB_SYSBATCH);
        if (type == JOB_SYSTEM) {
            assert_true(placed_on(&w, 1));
            assert_ptr_equal(w.r->place[0].previous, nth(&w, 1));
            assert_int_equal(w.r->place[0].stop_reason, STOP_MIGRATING);
        }
    }
}

static void ended_system_work_is_started_again_and_sysbatch_work_is_done(void **state)
{
    for (int32_t type = JOB_SYSTEM; type <= JOB_SYSBATCH; type++) {
        WORLD(w, type);
        fill(&w);
        nth(&w, 0)->client_status = ALLOC_COMPLETE;
        nth(&w, 1)->client_status = ALLOC_FAILED;
        bool again = type == JOB_SYSTEM;
        expect(run(&w), again ? (struct desired_updates){.place = 2, .ignore = 2}
                              : (struct desired_updates){.ignore = 4});
        assert_int_equal(placed_on(&w, 0) && placed_on(&w, 1), again);
    }
}

static void sysbatch_work_that_was_lost_or_is_of_an_older_version_runs_again(void **state)
{
    WORLD(w, JOB_SYSBATCH);
    fill(&w);
    for (size_t i = 0; i < NODES; i++)
        nth(&w, i)->client_status = ALLOC_COMPLETE;
    nth(&w, 1)->client_status = ALLOC_LOST;
    nth(&w, 1)->desired_status = ALLOC_STOP;
    expect(run(&w), (struct desired_updates){.place = 1, .ignore = 3});
    assert_true(placed_on(&w, 1));
    next_version(&w, NULL);
    expect(run(&w), (struct desired_updates){.place = 1, .ignore = 3});
    next_version(&w, "nobody");
    expect(run(&w), (struct desired_updates){.place = 4});
}

static void sysbatch_work_that_was_told_to_go_is_done_though_its_node_died(void **state)
{
    WORLD(w, JOB_SYSBATCH);
    fill(&w);
    struct desired_transition migrate = {.migrate = 1};
    nth(&w, 1)->desired_transition = &migrate;
    nth(&w, 1)->desired_status = ALLOC_STOP;
    nth(&w, 1)->client_status = ALLOC_LOST;
    expect(run(&w), (struct desired_updates){.ignore = 4});
}

static void an_update_goes_everywhere_at_once_unless_it_is_told_to_roll(void **state)
{
    WORLD(w, JOB_SYSTEM);
    fill(&w);
    next_version(&w, "nobody");
    expect(run(&w), (struct desired_updates){.destructive = 4});
    assert_int_equal(w.r->n_place, 4);
    assert_int_equal(w.r->followups.n, 0);
    assert_true(placed_on(&w, 2));

    struct update_strategy u = {.max_parallel = 1, .stagger = 30 * NSEC_SEC};
    fx_group(w.job)->update = &u;
    expect(run(&w), (struct desired_updates){.destructive = 1, .ignore = 3});
    assert_int_equal(w.r->n_place, 1);
    assert_int_equal(w.r->groups[0].rolling_left, 3);
    assert_int_equal(w.r->followups.n, 1);
    assert_string_equal(fx_followup(w.r, 0)->triggered_by, TRIGGER_ROLLING_UPDATE);
    assert_int_equal(fx_followup(w.r, 0)->wait_until, NOW + 30 * NSEC_SEC);

    /* A new one that fails holds up the others. */
    nth(&w, 0)->desired_status = ALLOC_STOP;
    nth(&w, 0)->client_status = ALLOC_COMPLETE;
    add(&w, 0)->client_status = ALLOC_FAILED;
    expect(run(&w), (struct desired_updates){.place = 1, .ignore = 3});
    assert_int_equal(w.r->groups[0].rolling_left, 3);
}

/* There may be no room for the new version on one of them. */
static void no_node_holds_up_an_update_of_the_others(void **state)
{
    WORLD(w, JOB_SYSTEM);
    const struct update_strategy u = {.max_parallel = 1, .stagger = 30 * NSEC_SEC};
    unsigned seen = 0;
    fill(&w);
    next_version(&w, "nobody");
    fx_group(w.job)->update = (struct update_strategy *)&u;
    for (; w.seed < NODES; w.seed++) {
        run(&w);
        for (unsigned i = 0; i < NODES; i++)
            seen |= (unsigned)placed_on(&w, i) << i;
    }
    assert_int_equal(seen, (1 << NODES) - 1);
}

static void an_allocation_that_failed_before_the_update_counts_against_its_limit(void **state)
{
    WORLD(w, JOB_SYSTEM);
    struct update_strategy u = {.max_parallel = 1, .stagger = 30 * NSEC_SEC};
    fill(&w);
    nth(&w, 0)->client_status = ALLOC_FAILED;
    next_version(&w, "nobody");
    fx_group(w.job)->update = &u;
    expect(run(&w), (struct desired_updates){.place = 1, .ignore = 3});
    make_full(&w, w.nodes[0]); /* It could hold up every update for ever. */
    expect(run(&w), (struct desired_updates){.place = 1, .destructive = 1, .ignore = 2});
    struct task *t = fx_group(w.job)->tasks.items[0];
    t->resources->cpu = 0;
    t->resources->cores = 1;
    w.nodes[0]->resources->cpu->total_cores = 4;
    w.nodes[0]->resources->cpu->reservable_cores = (struct ints){(int64_t[]){0, 1, 2, 3}, 4};
    expect(run(&w), (struct desired_updates){.place = 1, .destructive = 1, .ignore = 2});
}

/* Checks that an update replaces only the allocation on the first node. The allocations are outside
 * a deployment, so none has ever been found healthy. */
static void expect_update_of_first_node(struct world *w)
{
    static struct update_strategy u = {.max_parallel = 1, .stagger = 30 * NSEC_SEC};
    next_version(w, "nobody");
    fx_group(w->job)->update = &u;
    for (; w->seed < NODES; w->seed++) {
        expect(run(w), (struct desired_updates){.destructive = 1, .ignore = 3});
        assert_true(placed_on(w, 0));
    }
}

static void an_allocation_whose_device_has_failed_counts_against_the_limit(void **state)
{
    WORLD(w, JOB_SYSTEM);
    struct task_state running = {.state = TASK_RUNNING};
    const struct task *t = fx_group(w.job)->tasks.items[0];
    w.deploys = true;
    fill(&w);
    smap_set(w.a, &running.outages, "devices", "device a is unhealthy");
    omap_set(w.a, &nth(&w, 0)->task_states, t->name, &running);
    expect_update_of_first_node(&w);
}

static void an_allocation_whose_check_fails_counts_against_the_limit(void **state)
{
    WORLD(w, JOB_SYSTEM);
    w.deploys = true;
    fill(&w);
    nth(&w, 0)->checks_failing = true;
    expect_update_of_first_node(&w);
}

/* The start of each replacement causes an evaluation, which would restart those on other nodes. */
static void a_crashing_earlier_version_is_not_restarted_in_a_loop(void **state)
{
    WORLD(w, JOB_SYSTEM);
    fill(&w);
    nth(&w, 0)->client_status = ALLOC_FAILED;
    nth(&w, 0)->previous_allocation = fx_id(7, 7);
    next_version(&w, "nobody");
    constrain(&w, "${node.unique.name}", "misspelt");
    run(&w);
    assert_true(placed_on(&w, 0));
    w.trigger = TRIGGER_ROLLING_UPDATE;
    run(&w);
    assert_false(placed_on(&w, 0));
}

static void what_the_new_version_may_not_use_is_cleared(void **state)
{
    WORLD(w, JOB_SYSTEM);
    fill(&w);
    next_version(&w, NULL);
    constrain(&w, "${node.unique.name}", "node-2");
    expect(run(&w), (struct desired_updates){.stop = 3, .in_place = 1});
    assert_int_equal(w.r->stop[0].reason, STOP_NOT_NEEDED);
    assert_int_equal(w.r->n_place, 0);

    w.job->constraints = (struct objs){0};
    w.job->node_pool = "gpu";
    w.nodes[0]->node_pool = "gpu";
    expect(run(&w), (struct desired_updates){.stop = 3, .in_place = 1});
}

static void a_version_that_serves_only_on_an_ineligible_node_displaces_the_old_one(void **state)
{
    WORLD(w, JOB_SYSTEM);
    add(&w, 0);
    next_version(&w, NULL);
    constrain(&w, "${node.unique.name}", "node-2");
    w.nodes[2]->eligibility = NODE_INELIGIBLE;
    assert_int_equal(run(&w).stop, 0);
    add(&w, 2);
    expect(run(&w), (struct desired_updates){.stop = 1, .ignore = 1});
    assert_int_equal(w.r->n_place, 0);
}

static void no_distinct_place_is_vacated_for_a_node_without_room(void **state)
{
    WORLD(w, JOB_SYSTEM);
    struct constraint distinct = {"${node.datacenter}", "", "distinct_property"};
    add(&w, 0);
    next_version(&w, NULL);
    constrain(&w, "${node.unique.name}", "node-2");
    objs_add(w.a, &w.job->constraints, &distinct);
    expect(run(&w), (struct desired_updates){.place = 1, .stop = 1});
    make_full(&w, w.nodes[2]);
    expect(run(&w), (struct desired_updates){.place = 1, .ignore = 1});
}

static void a_node_that_moves_to_another_pool_is_left(void **state)
{
    WORLD(w, JOB_SYSTEM);
    fill(&w);
    w.nodes[1]->node_pool = "gpu";
    expect(run(&w), (struct desired_updates){.stop = 1, .ignore = 3});
}

static void fewer_are_wanted_or_none(void **state)
{
    WORLD(w, JOB_SYSBATCH);
    fill(&w);
    fx_group(w.job)->count = 2;
    expect(run(&w), (struct desired_updates){.place = 4, .ignore = 4});
    assert_string_equal(w.r->place[0].name, "web.g[1]");
    fx_group(w.job)->count = 0;
    expect(run(&w), (struct desired_updates){.stop = 4});
    w.job->stop = true;
    expect(run(&w), (struct desired_updates){.stop = 4});
}

static void one_living_allocation_of_a_name_is_enough_for_a_node(void **state)
{
    WORLD(w, JOB_SYSTEM);
    fill(&w);
    add(&w, 2)->client_status = ALLOC_FAILED;
    expect(run(&w), (struct desired_updates){.ignore = 4});
    add(&w, 2);
    expect(run(&w), (struct desired_updates){.stop = 1, .ignore = 4});
    assert_true(uuid_eq(&w.r->stop[0].alloc->node_id, &w.nodes[2]->id));
}

/* A user has stopped the allocation on a node that has no room for the next version. */
static struct allocation *update_beside_stopped_allocation(struct world *w)
{
    static struct update_strategy one_at_a_time = {.max_parallel = 1};
    static struct desired_transition migrate = {.migrate = 1};
    fill(w);
    next_version(w, "nobody");
    fx_group(w->job)->update = &one_at_a_time;
    ((struct task *)fx_group(w->job)->tasks.items[0])->resources->cpu *= 2;
    make_full(w, w->nodes[0]);
    nth(w, 0)->desired_transition = &migrate;
    assert_int_equal(run(w).destructive, 1);
    return nth(w, 0);
}

static void an_update_waits_for_a_stopped_allocation_that_has_not_started(void **state)
{
    WORLD(w, JOB_SYSTEM);
    update_beside_stopped_allocation(&w)->client_status = ALLOC_PENDING;
    assert_int_equal(run(&w).destructive, 0);
}

static void an_update_waits_for_a_stopped_allocation_of_the_new_version(void **state)
{
    WORLD(w, JOB_SYSTEM);
    struct allocation *x = update_beside_stopped_allocation(&w);
    x->job = w.job;
    x->job_version = w.job->version;
    assert_int_equal(run(&w).destructive, 0);
}

static void a_job_that_fits_no_node_is_told_why(void **state)
{
    WORLD(w, JOB_SYSTEM);
    constrain(&w, "${attr.kernel.name}", "plan9");
    expect(run(&w), (struct desired_updates){0});
    assert_int_equal(w.r->n_place, 1);
    assert_null(w.r->place[0].node);
    w.job->node_pool = "gpu"; /* there it may come to run one day */
    run(&w);
    assert_int_equal(w.r->n_place, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_node_it_may_use_gets_one_and_the_others_none),
        cmocka_unit_test(a_node_that_comes_later_gets_its_own),
        cmocka_unit_test(a_crashing_earlier_version_is_not_restarted_in_a_loop),
        cmocka_unit_test(a_lost_node_is_not_made_up_for_elsewhere),
        cmocka_unit_test(a_node_closed_for_new_work_keeps_what_it_has),
        cmocka_unit_test(a_stopped_allocation_comes_back_on_its_node_only_for_system_jobs),
        cmocka_unit_test(ended_system_work_is_started_again_and_sysbatch_work_is_done),
        cmocka_unit_test(sysbatch_work_that_was_lost_or_is_of_an_older_version_runs_again),
        cmocka_unit_test(sysbatch_work_that_was_told_to_go_is_done_though_its_node_died),
        cmocka_unit_test(an_update_goes_everywhere_at_once_unless_it_is_told_to_roll),
        cmocka_unit_test(no_node_holds_up_an_update_of_the_others),
        cmocka_unit_test(an_allocation_that_failed_before_the_update_counts_against_its_limit),
        cmocka_unit_test(an_allocation_whose_device_has_failed_counts_against_the_limit),
        cmocka_unit_test(an_allocation_whose_check_fails_counts_against_the_limit),
        cmocka_unit_test(what_the_new_version_may_not_use_is_cleared),
        cmocka_unit_test(a_version_that_serves_only_on_an_ineligible_node_displaces_the_old_one),
        cmocka_unit_test(no_distinct_place_is_vacated_for_a_node_without_room),
        cmocka_unit_test(a_node_that_moves_to_another_pool_is_left),
        cmocka_unit_test(fewer_are_wanted_or_none),
        cmocka_unit_test(one_living_allocation_of_a_name_is_enough_for_a_node),
        cmocka_unit_test(an_update_waits_for_a_stopped_allocation_that_has_not_started),
        cmocka_unit_test(an_update_waits_for_a_stopped_allocation_of_the_new_version),
        cmocka_unit_test(a_job_that_fits_no_node_is_told_why),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
