// SPDX-License-Identifier: Apache-2.0
#include <errno.h>

#include "reconcile_world.h"

static void a_new_job_places_count_allocations_with_the_lowest_names(void **state)
{
    WORLD(w, JOB_SERVICE, 3);
    expect(run(&w), (struct desired_updates){.place = 3});
    assert_int_equal(w.r->n_place, 3);
    assert_string_equal(w.r->place[0].name, "web.g[0]");
    assert_string_equal(w.r->place[2].name, "web.g[2]");
    assert_null(w.r->place[0].previous);
    assert_int_equal(w.r->groups[0].queued, 3);
}

static void a_settled_job_is_left_alone(void **state)
{
    WORLD(w, JOB_SERVICE, 4);
    fill(&w, 4);
    expect(run(&w), (struct desired_updates){.ignore = 4});
    assert_int_equal(w.r->n_place + w.r->n_stop + w.r->inplace.n, 0);
}

static void scaling_up_fills_the_holes_first(void **state)
{
    WORLD(w, JOB_SERVICE, 4);
    add(&w, w.job, 0, 1);
    add(&w, w.job, 1, 3);
    run(&w);
    assert_int_equal(w.r->n_place, 2);
    assert_string_equal(w.r->place[0].name, "web.g[0]");
    assert_string_equal(w.r->place[1].name, "web.g[2]");
}

static void scaling_down_stops_the_highest_indexes(void **state)
{
    WORLD(w, JOB_SERVICE, 5);
    fill(&w, 5);
    w.job = fx_next(w.a, w.job);
    fx_group(w.job)->count = 3;
    expect(run(&w), (struct desired_updates){.stop = 2, .in_place = 3});
    assert_true(stops(&w, "web.g[4]") && stops(&w, "web.g[3]"));
    assert_int_equal(w.r->stop[0].reason, STOP_NOT_NEEDED);
}

static void scaling_down_prefers_allocations_that_must_move_anyway(void **state)
{
    WORLD(w, JOB_SERVICE, 3);
    fill(&w, 3);
    nth(&w, 0)->desired_transition = model_new(&desired_transition_schema, w.a);
    nth(&w, 0)->desired_transition->migrate = 1;
    fx_group(w.job)->count = 2;
    expect(run(&w), (struct desired_updates){.stop = 1, .ignore = 2});
    assert_true(stops(&w, "web.g[0]"));
}

static void a_stopped_or_purged_job_stops_all_that_lives(void **state)
{
    for (int purged = 0; purged < 2; purged++) {
        WORLD(w, JOB_SERVICE, 3);
        fill(&w, 3);
        nth(&w, 2)->client_status = ALLOC_COMPLETE;
        nth(&w, 1)->node_id = fx_id(1, 999); /* gone */
        w.job->stop = true;
        if (purged)
            w.job = NULL;
        expect(run(&w), (struct desired_updates){.stop = 2});
        assert_int_not_equal(w.r->stop[0].reason, STOP_LOST);
        assert_int_equal(w.r->stop[1].reason, STOP_LOST);
        assert_int_equal(w.r->n_place, 0);
    }
}

static void who_stops_a_failed_job_and_runs_it_again_gets_a_new_allocation(void **state)
{
    WORLD(w, JOB_SERVICE, 1);
    fx_failed(w.a, add(&w, w.job, 0, 0), NOW);
    w.job->stop = true;
    expect(run(&w), (struct desired_updates){0});
    assert_int_equal(w.r->n_stop, 1);
    assert_ptr_equal(w.r->stop[0].alloc, w.allocs[0]);
    nth(&w, 0)->desired_status = ALLOC_STOP;
    w.job->stop = false;
    expect(run(&w), (struct desired_updates){.place = 1});
}

static void the_failures_of_a_purged_job_do_not_burden_the_next_of_its_name(void **state)
{
    WORLD(w, JOB_SERVICE, 1);
    fx_failed(w.a, add(&w, w.job, 0, 0), NOW);
    w.job->create_index++;
    expect(run(&w), (struct desired_updates){.place = 1});
}

static void a_removed_group_is_stopped(void **state)
{
    WORLD(w, JOB_SERVICE, 1);
    struct allocation *x = add(&w, w.job, 0, 0);
    x->task_group = "old";
    run(&w);
    assert_int_equal(w.r->n_groups, 2);
    assert_string_equal(w.r->groups[1].name, "old");
    assert_int_equal(w.r->groups[1].updates.stop, 1);
    assert_int_equal(w.r->n_place, 1);
}

static void allocations_of_a_lost_node_are_replaced_under_their_name(void **state)
{
    WORLD(w, JOB_SERVICE, 3);
    fill(&w, 3);
    w.nodes[1]->status = NODE_DOWN;
    expect(run(&w), (struct desired_updates){.place = 1, .stop = 1, .ignore = 2});
    assert_int_equal(w.r->stop[0].reason, STOP_LOST);
    assert_string_equal(w.r->place[0].name, "web.g[1]");
    assert_ptr_equal(w.r->place[0].previous, w.allocs[1]);
    assert_null(w.r->place[0].tracker);
}

static void names_of_lost_allocations_are_not_given_twice(void **state)
{
    WORLD(w, JOB_SERVICE, 4);
    fill(&w, 3);
    w.nodes[1]->status = NODE_DOWN;
    expect(run(&w), (struct desired_updates){.place = 2, .stop = 1, .ignore = 2});
    assert_string_equal(w.r->place[0].name, "web.g[1]");
    assert_string_equal(w.r->place[1].name, "web.g[3]");
}

static void a_stopping_allocation_on_a_lost_node_becomes_lost(void **state)
{
    WORLD(w, JOB_SERVICE, 0);
    add(&w, w.job, 1, 0)->desired_status = ALLOC_STOP;
    w.nodes[1]->status = NODE_DOWN;
    run(&w);
    assert_int_equal(w.r->n_stop, 1);
    assert_int_equal(w.r->stop[0].reason, STOP_LOST);
}

static void drained_allocations_migrate(void **state)
{
    WORLD(w, JOB_SERVICE, 2);
    fill(&w, 2);
    nth(&w, 1)->desired_transition = model_new(&desired_transition_schema, w.a);
    nth(&w, 1)->desired_transition->migrate = 1;
    expect(run(&w), (struct desired_updates){.migrate = 1, .ignore = 1});
    assert_int_equal(w.r->stop[0].reason, STOP_MIGRATING);
    assert_string_equal(w.r->place[0].name, "web.g[1]");
    assert_ptr_equal(w.r->place[0].previous, w.allocs[1]);
}

static void only_an_instance_that_was_wanted_has_a_predecessor(void **state)
{
    WORLD(w, JOB_SERVICE, 2);
    fill(&w, 2);
    fx_group(w.job)->ephemeral_disk = model_new(&ephemeral_disk_schema, w.a);
    fx_group(w.job)->ephemeral_disk->migrate = true;
    for (size_t i = 0; i < 2; i++) {
        nth(&w, i)->desired_status = ALLOC_STOP;
        nth(&w, i)->stop_reason = i ? STOP_MIGRATING : STOP_NOT_NEEDED;
    }
    expect(run(&w), (struct desired_updates){.place = 2});
    assert_null(w.r->place[0].previous);
    assert_ptr_equal(w.r->place[1].previous, w.allocs[1]);
}

/* The replacement has to wait until its predecessor has ended. */
static void a_late_replacement_names_a_migrated_allocation_without_a_disk(void **state)
{
    WORLD(w, JOB_SERVICE, 1);
    fill(&w, 1);
    nth(&w, 0)->desired_status = ALLOC_STOP;
    nth(&w, 0)->stop_reason = STOP_MIGRATING;
    expect(run(&w), (struct desired_updates){.place = 1});
    assert_ptr_equal(w.r->place[0].previous, w.allocs[0]);
}

static void the_last_of_two_handovers_gets_the_successor(void **state)
{
    WORLD(w, JOB_SERVICE, 3);
    struct desired_transition mark = {.migrate = 1, .migrate_mode = MIGRATE_START_FIRST};
    fill(&w, 2);
    nth(&w, 1)->name = nth(&w, 0)->name;
    nth(&w, 0)->desired_transition = nth(&w, 1)->desired_transition = &mark;
    for (size_t last = 0; last < 2; last++) {
        nth(&w, !last)->next_allocation = nth(&w, last)->id;
        nth(&w, last)->next_allocation = (struct uuid){{0}};
        run(&w);
        assert_int_equal(w.r->n_place, 3);
        assert_ptr_equal(w.r->place[0].previous, w.allocs[last]);
    }
}

static void a_chain_of_handovers_does_not_displace_another_instance(void **state)
{
    WORLD(w, JOB_SERVICE, 2);
    struct desired_transition mark = {.migrate = 1, .migrate_mode = MIGRATE_START_FIRST};
    fill(&w, 3);
    nth(&w, 2)->name = nth(&w, 1)->name;
    nth(&w, 1)->next_allocation = nth(&w, 2)->id;
    for (size_t i = 0; i < 3; i++)
        nth(&w, i)->desired_transition = &mark;
    run(&w);
    assert_int_equal(w.r->n_stop, 1);
    assert_ptr_equal(w.r->stop[0].alloc, nth(&w, 1));
}

static void of_two_leaving_allocations_of_one_name_the_forced_one_stops(void **state)
{
    WORLD(w, JOB_SERVICE, 1);
    fill(&w, 2);
    nth(&w, 1)->name = nth(&w, 0)->name;
    nth(&w, 1)->client_status = ALLOC_PENDING;
    nth(&w, 0)->next_allocation = nth(&w, 1)->id;
    nth(&w, 0)->desired_transition = &(struct desired_transition){.migrate = 1};
    nth(&w, 1)->desired_transition =
        &(struct desired_transition){.migrate = 1, .migrate_mode = MIGRATE_WITH_ROOM};
    run(&w);
    assert_int_equal(w.r->n_stop, 1);
    assert_ptr_equal(w.r->stop[0].alloc, nth(&w, 0));
}

static void a_drains_mark_waits_if_another_allocation_has_failed_since(void **state)
{
    WORLD(w, JOB_SERVICE, 3);
    struct desired_transition mark = {.migrate = 1, .migrate_mode = MIGRATE_WITH_ROOM};
    fill(&w, 3);
    nth(&w, 0)->desired_transition = &mark;
    run(&w);
    assert_true(w.r->n_place == 1 && w.r->place[0].stop_reason == STOP_MIGRATING);
    fx_failed(w.a, nth(&w, 1), NOW);
    run(&w);
    for (size_t i = 0; i < w.r->n_place; i++)
        assert_ptr_not_equal(w.r->place[i].previous, nth(&w, 0));
    assert_false(stops(&w, "web.g[0]"));
    mark.migrate_mode = MIGRATE_NOW;
    run(&w);
    assert_true(stops(&w, "web.g[0]"));
}

static void scaling_down_keeps_the_indexes_that_select_volumes(void **state)
{
    WORLD(w, JOB_SERVICE, 2);
    fill(&w, 3);
    fx_failed(w.a, nth(&w, 0), NOW);
    run(&w);
    assert_true(stops(&w, "web.g[0]") && w.r->n_stop == 1);
    struct volume_request data = {.name = "data", .type = "host", .per_alloc = true};
    omap_set(w.a, &fx_group(w.job)->volumes, "data", &data);
    run(&w);
    assert_true(stops(&w, "web.g[2]") && w.r->n_stop == 1);
}

static void a_late_replacement_names_the_allocation_that_was_lost(void **state)
{
    WORLD(w, JOB_SERVICE, 2);
    fill(&w, 2);
    fx_group(w.job)->ephemeral_disk = model_new(&ephemeral_disk_schema, w.a);
    fx_group(w.job)->ephemeral_disk->migrate = true;
    for (size_t i = 0; i < 2; i++) {
        nth(&w, i)->desired_status = ALLOC_STOP;
        nth(&w, i)->stop_reason = STOP_LOST;
        nth(&w, i)->client_status = ALLOC_LOST;
    }
    uuid_random(&nth(&w, 1)->previous_allocation);
    expect(run(&w), (struct desired_updates){.place = 2});
    assert_ptr_equal(w.r->place[0].previous, w.allocs[0]);
    assert_ptr_equal(w.r->place[1].previous, w.allocs[1]);
}

/* The next version needs new allocations, and has two canaries. */
static void update_with_canaries(struct world *w)
{
    w->job = fx_next(w->a, w->job);
    w->deploys = true;
    struct task_group *g = fx_group(w->job);
    ((struct task *)g->tasks.items[0])->resources->cpu++;
    g->update = model_new(&update_strategy_schema, w->a);
    g->update->max_parallel = 1;
    g->update->canary = 2;
}

static void add_canary(struct world *w, int64_t index)
{
    struct allocation *x = add(w, w->job, 5, index);
    x->deployment_id = w->deployment->id;
    x->deployment_status = model_new(&alloc_deployment_status_schema, w->a);
    x->deployment_status->canary = true;
}

static void canaries_of_an_allocation_with_a_high_index_get_different_names(void **state)
{
    WORLD(w, JOB_SERVICE, 1);
    add(&w, w.job, 0, 7);
    update_with_canaries(&w);
    run(&w);
    assert_int_equal(w.r->n_place, 2);
    assert_string_equal(w.r->place[0].name, "web.g[7]");
    assert_string_equal(w.r->place[1].name, "web.g[0]");
}

static void a_canary_has_no_name_that_stays_after_the_promotion(void **state)
{
    WORLD(w, JOB_SERVICE, 3);
    add(&w, w.job, 0, 1);
    update_with_canaries(&w);
    add(&w, w.job, 1, 0);
    add(&w, w.job, 2, 2);
    w.job = fx_next(w.a, w.job);
    assert_int_equal(run(&w)->in_place, 2);
    assert_int_equal(w.r->n_place, 2);
    assert_string_equal(w.r->place[0].name, "web.g[1]");
    assert_string_equal(w.r->place[1].name, "web.g[3]");
}

/* With another name, it would start on other data, and keep those when it is promoted. */
static void a_canary_gets_the_name_of_an_allocation_that_is_lost_with_its_data(void **state)
{
    WORLD(w, JOB_SERVICE, 2);
    fx_group(w.job)->ephemeral_disk->sticky = true;
    fill(&w, 2);
    update_with_canaries(&w);
    w.nodes[0]->status = NODE_DOWN;
    assert_int_equal(run(&w)->canary, 2);
    for (size_t i = 0; i < w.r->n_place; i++)
        assert_in_range(alloc_name_index(w.r->place[i].name), 0, 1);
}

/* The next job of that name was registered before the evaluation of the purge had its turn. */
static void what_is_left_of_a_purged_job_stops_without_waiting_for_canaries(void **state)
{
    WORLD(w, JOB_SERVICE, 3);
    fill(&w, 3);
    update_with_canaries(&w);
    w.job->create_index = w.job->job_modify_index;
    w.nodes[1]->status = NODE_DOWN;
    expect(run(&w), (struct desired_updates){.place = 3, .stop = 3});
    assert_int_equal(w.r->n_stop, 3);
    for (size_t i = 0; i < w.r->n_place; i++)
        assert_true(!w.r->place[i].canary && !w.r->place[i].previous);
}

static void a_canary_that_came_after_the_promotion_is_stopped(void **state)
{
    WORLD(w, JOB_SERVICE, 2);
    fill(&w, 2);
    update_with_canaries(&w);
    run(&w);
    w.deployment = w.r->begun;
    add_canary(&w, 0);
    run(&w);
    assert_int_equal(w.r->n_stop, 0);
    ((struct deployment_state *)omap_get(&w.deployment->task_groups, "g"))->promoted = true;
    run(&w);
    assert_int_equal(w.r->n_stop, 1);
    assert_ptr_equal(w.r->stop[0].alloc, nth(&w, 2));
}

static void ask_for(struct world *w, struct objs *to, const char *l, const char *op, const char *r)
{
    struct constraint *c = model_new(&constraint_schema, w->a);
    *c = (struct constraint){l, r, op};
    objs_add(w->a, to, c);
}

static void whoever_lives_against_a_distinct_constraint_is_replaced(void **state)
{
    static const struct {
        const char *l, *op, *r;
        unsigned nodes[4]; /* even ones are in rack r0, odd ones in r1 */
        int64_t stay;
    } cases[] = {
        {"", "distinct_hosts", "true", {0, 0, 1, 1}, 2},
        {"", "distinct_hosts", "false", {0, 0, 1, 1}, 4},
        {"", "distinct_hosts", "", {0, 1, 2, 3}, 4},
        {"", "distinct_hosts", "", {5, 5, 5, 5}, 1},
        {"${meta.rack}", "distinct_property", "", {0, 2, 4, 1}, 2},
        {"${meta.rack}", "distinct_property", "3", {0, 2, 4, 6}, 3},
        {"${meta.shelf}", "distinct_property", "", {0, 2, 4, 1}, 0},
    };
    for (size_t i = 0; i < 2 * ARRAY_LEN(cases); i++) {
        WORLD(w, JOB_SERVICE, 4);
        for (unsigned k = 0; k < 4; k++)
            add(&w, w.job, cases[i / 2].nodes[k], k);
        for (unsigned k = 0; k < w.n_nodes; k++)
            smap_set(w.a, &w.nodes[k]->meta, "rack", k % 2 ? "r1" : "r0");
        w.job = fx_next(w.a, w.job);
        ask_for(&w, i % 2 ? &w.job->constraints : &fx_group(w.job)->constraints, cases[i / 2].l,
                cases[i / 2].op, cases[i / 2].r);
        int64_t stay = cases[i / 2].stay;
        expect(run(&w), (struct desired_updates){.in_place = stay, .destructive = 4 - stay});
        if (!stay)
            continue;
        /* The next look, with the others still there: the same ones have to go. */
        for (size_t k = 0; k < w.r->inplace.n; k++) {
            struct allocation *x = (struct allocation *)w.r->inplace.items[k];
            x->job = w.job;
            x->job_version = w.job->version;
        }
        expect(run(&w), (struct desired_updates){.ignore = stay, .destructive = 4 - stay});
    }
}

static void an_update_checks_the_constraints_once_for_each_node(void **state)
{
    enum { COUNT = 60, LENGTH = 4000000 }; /* The budget allows 20 checks of such a list. */
    WORLD(w, JOB_SERVICE, COUNT);
    for (unsigned i = 0; i < COUNT; i++)
        add(&w, w.job, i % 2, i);
    w.job = fx_next(w.a, w.job);
    ask_for(&w, &w.job->constraints, arena_printf(w.a, "a,%*s", LENGTH, "b"), "set_contains", "a");
    expect(run(&w), (struct desired_updates){.in_place = COUNT});
}

static void a_jobs_count_enlarges_its_budget_only_up_to_a_limit(void **state)
{
    WORLD(w, JOB_SERVICE, 4000);
    struct err err = {0};
    fill(&w, 4000);
    w.job = fx_next(w.a, w.job);
    const char *text = arena_printf(w.a, "%*s", 1 << 20, "a");
    for (size_t i = 0; i < w.n_nodes; i++)
        smap_set(w.a, &w.nodes[i]->meta, "long", text);
    for (unsigned i = 0; i < 10; i++) /* Together they cost 168,000,000 steps on the 16 nodes. */
        ask_for(&w, &w.job->constraints, "${meta.long}", "<", "b");
    assert_int_equal(try_run(&w, &err), -E2BIG);
    assert_non_null(strstr(err.text, "too many steps (the limit is 120"));
}

static struct job *with_groups(struct world *w, struct job *j, const char *prefix, unsigned n)
{
    const struct task_group *model = fx_group(j);
    j->task_groups = (struct objs){0};
    for (unsigned i = 0; i < n; i++) {
        struct task_group *g = arena_memdup(w->a, model, sizeof(*model));
        g->name = arena_printf(w->a, "%s%u", prefix, i);
        objs_add(w->a, &j->task_groups, g);
    }
    return j;
}

static void renaming_many_groups_stays_within_the_budget(void **state)
{
    enum { GROUPS = 1000 };
    WORLD(w, JOB_SERVICE, 1);
    w.deploys = true;
    fx_group(w.job)->update = model_new(&update_strategy_schema, w.a);
    fx_group(w.job)->update->max_parallel = 1;
    struct job *next = with_groups(&w, fx_next(w.a, w.job), "new", GROUPS);
    with_groups(&w, w.job, "old", GROUPS);
    for (unsigned i = 0; i < GROUPS; i++) {
        struct allocation *x = add(&w, w.job, 0, 0);
        x->id = fx_id('r', i);
        x->task_group = arena_printf(w.a, "old%u", i);
        x->name = arena_printf(w.a, "web.old%u[0]", i);
    }
    w.job = next;
    run(&w);
    assert_int_equal(w.r->n_place, GROUPS);
    assert_int_equal(w.r->n_stop, 0);
}

static void distinct_places_are_counted_group_by_group(void **state)
{
    enum { COUNT = 30, LENGTH = 4000000 };
    WORLD(w, JOB_SERVICE, COUNT);
    struct task_group *other = model_copy(&task_group_schema, w.a, fx_group(w.job));
    other->name = "h";
    objs_add(w.a, &w.job->task_groups, other);
    for (unsigned i = 0; i < COUNT; i++) {
        add(&w, w.job, 0, i);
        struct allocation *x = add(&w, w.job, 0, i);
        x->id.b[0] ^= 1;
        x->name = arena_printf(w.a, "web.h[%u]", i);
        x->task_group = "h";
    }
    w.job = fx_next(w.a, w.job);
    ask_for(&w, &w.job->constraints, arena_printf(w.a, "a,%*s", LENGTH, "b"), "set_contains", "a");
    ask_for(&w, &w.job->constraints, "${node.datacenter}", "distinct_property", "100");
    expect(run(&w), (struct desired_updates){.in_place = COUNT});
}

static void groups_of_a_job_with_distinct_hosts_part(void **state)
{
    WORLD(w, JOB_SERVICE, 1);
    struct task_group *other = model_copy(&task_group_schema, w.a, fx_group(w.job));
    other->name = "h";
    objs_add(w.a, &w.job->task_groups, other);
    add(&w, w.job, 3, 0);
    struct allocation *x = add(&w, w.job, 3, 0);
    x->id.b[0] ^= 1;
    x->name = "web.h[0]";
    x->task_group = "h";
    w.job = fx_next(w.a, w.job);
    ask_for(&w, &w.job->constraints, "", "distinct_hosts", "");
    run(&w);
    assert_int_equal(w.r->groups[0].updates.in_place, 1);
    assert_int_equal(w.r->groups[1].updates.destructive, 1);
}

static struct allocation *drained(struct world *w, size_t i)
{
    struct allocation *x = nth(w, i);
    x->desired_transition = model_new(&desired_transition_schema, w->a);
    x->desired_transition->migrate = x->desired_transition->migrate_disable_placement = 1;
    return x;
}

static void batch_work_of_a_drained_node_is_stopped_and_not_replaced(void **state)
{
    WORLD(w, JOB_BATCH, 3);
    fill(&w, 3);
    struct allocation *x = drained(&w, 1);
    expect(run(&w), (struct desired_updates){.migrate = 1, .ignore = 2});
    assert_int_equal(w.r->n_stop, 1);
    assert_int_equal(w.r->n_place, 0);
    static const struct {
        int32_t desired, client;
    } later[] = {
        {ALLOC_STOP, ALLOC_RUNNING}, {ALLOC_STOP, ALLOC_COMPLETE}, {ALLOC_STOP, ALLOC_FAILED},
        {ALLOC_STOP, ALLOC_LOST},    {ALLOC_RUN, ALLOC_FAILED},
    };
    for (size_t i = 0; i < ARRAY_LEN(later); i++) {
        x->desired_status = later[i].desired;
        x->client_status = later[i].client;
        expect(run(&w), (struct desired_updates){.ignore = 3});
        assert_int_equal(w.r->n_place, 0);
    }
}

static void batch_work_of_a_node_that_dies_while_it_drains_is_not_replaced(void **state)
{
    WORLD(w, JOB_BATCH, 2);
    fill(&w, 2);
    drained(&w, 1);
    w.nodes[1]->status = NODE_DOWN;
    run(&w);
    assert_int_equal(w.r->n_place, 0);
    assert_int_equal(w.r->n_stop, 1);
    assert_int_equal(w.r->stop[0].reason, STOP_LOST);
}

static void a_changed_batch_job_runs_anew_what_a_drain_ended(void **state)
{
    WORLD(w, JOB_BATCH, 2);
    fill(&w, 2);
    drained(&w, 1)->desired_status = ALLOC_STOP;
    w.job = fx_next(w.a, w.job);
    run(&w);
    assert_int_equal(w.r->n_place, 1);
    assert_string_equal(w.r->place[0].name, "web.g[1]");
}

static void a_failed_service_is_rescheduled_when_its_delay_is_over(void **state)
{
    WORLD(w, JOB_SERVICE, 1);
    fx_failed(w.a, add(&w, w.job, 0, 0), NOW - NSEC_MIN);
    expect(run(&w), (struct desired_updates){.place = 1, .stop = 1});
    const struct place_request *p = &w.r->place[0];
    assert_non_null(p->tracker);
    assert_int_equal(p->stop_reason, STOP_RESCHEDULED);
    assert_int_equal(p->tracker->events.n, 1);
    const struct reschedule_event *e = p->tracker->events.items[0];
    assert_true(uuid_eq(&e->prev_alloc, &w.allocs[0]->id));
    assert_int_equal(e->delay, 30 * NSEC_SEC);
}

static void a_fresh_failure_waits_in_a_follow_up_evaluation(void **state)
{
    WORLD(w, JOB_SERVICE, 3);
    fill(&w, 3);
    fx_failed(w.a, nth(&w, 0), NOW - NSEC_SEC);
    fx_failed(w.a, nth(&w, 1), NOW - 3 * NSEC_SEC);
    fx_failed(w.a, nth(&w, 2), NOW - 20 * NSEC_SEC);
    expect(run(&w), (struct desired_updates){.ignore = 3});
    assert_int_equal(w.r->followups.n, 2); /* two within five seconds share one */
    assert_int_equal(fx_followup(w.r, 0)->wait_until, NOW + 10 * NSEC_SEC);
    assert_int_equal(fx_followup(w.r, 1)->wait_until, NOW + 27 * NSEC_SEC);
    assert_int_equal(w.r->marks.n, 3);
    assert_string_equal(fx_followup(w.r, 0)->triggered_by, TRIGGER_ALLOC_FAILURE);
}

static void the_follow_up_evaluation_reschedules_whatever_the_clock_says(void **state)
{
    WORLD(w, JOB_SERVICE, 1);
    struct allocation *x = add(&w, w.job, 0, 0);
    fx_failed(w.a, x, NOW);
    x->followup_eval_id = w.eval.id;
    expect(run(&w), (struct desired_updates){.place = 1, .stop = 1});
    x->followup_eval_id = w.open = fx_id(9, 77); /* somebody else's: wait */
    expect(run(&w), (struct desired_updates){.ignore = 1});
    assert_int_equal(w.r->followups.n, 0);
}

static void a_failure_whose_follow_up_found_no_room_gets_another(void **state)
{
    WORLD(w, JOB_SERVICE, 1);
    struct allocation *x = add(&w, w.job, 0, 0);
    fx_failed(w.a, x, NOW);
    x->followup_eval_id = fx_id(9, 77);
    expect(run(&w), (struct desired_updates){.ignore = 1});
    assert_int_equal(w.r->followups.n, 1);
    assert_int_equal(w.r->marks.n, 1);
}

static void attempts_run_out(void **state)
{
    for (int64_t past = 0; past < 4; past++) {
        WORLD(w, JOB_BATCH, 1);
        struct reschedule_policy *p = fx_group(w.job)->reschedule;
        *p = (struct reschedule_policy){.attempts = 2,
                                        .interval = NSEC_HOUR,
                                        .delay = 5 * NSEC_SEC,
                                        .delay_function = "constant"};
        struct allocation *x = add(&w, w.job, 0, 0);
        fx_failed(w.a, x, NOW - NSEC_MIN);
        x->reschedule_tracker = model_new(&reschedule_tracker_schema, w.a);
        for (int64_t i = 0; i < past; i++) {
            struct reschedule_event *e = model_new(&reschedule_event_schema, w.a);
            e->time = NOW - (past - i) * 10 * NSEC_MIN;
            e->delay = 5 * NSEC_SEC;
            objs_add(w.a, &x->reschedule_tracker->events, e);
        }
        run(&w);
        assert_int_equal(w.r->n_place, past < 2);
    }
}

static void a_job_without_policy_does_not_reschedule(void **state)
{
    WORLD(w, JOB_SERVICE, 1);
    fx_group(w.job)->reschedule = NULL;
    fx_failed(w.a, add(&w, w.job, 0, 0), NOW - NSEC_HOUR);
    expect(run(&w), (struct desired_updates){.ignore = 1});
}

static void a_forced_reschedule_ignores_the_policy(void **state)
{
    WORLD(w, JOB_SERVICE, 1);
    fx_group(w.job)->reschedule = NULL;
    struct allocation *x = add(&w, w.job, 0, 0);
    fx_failed(w.a, x, NOW);
    x->desired_transition = model_new(&desired_transition_schema, w.a);
    x->desired_transition->force_reschedule = 1;
    expect(run(&w), (struct desired_updates){.place = 1, .stop = 1});
}

static void a_replaced_failure_is_not_replaced_again(void **state)
{
    WORLD(w, JOB_SERVICE, 1);
    struct allocation *x = add(&w, w.job, 0, 0);
    fx_failed(w.a, x, NOW - NSEC_HOUR);
    x->next_allocation = fx_id(2, 5000);
    add(&w, w.job, 1, 0);
    expect(run(&w), (struct desired_updates){.ignore = 1});
    x->next_allocation = (struct uuid){0}; /* its name lives all the same */
    expect(run(&w), (struct desired_updates){.ignore = 1});
}

static void delays_grow_as_the_policy_says(void **state)
{
    static const struct {
        const char *function;
        nsec_t max;
        nsec_t past[3]; /* oldest first, 0: none */
        nsec_t want;
    } cases[] = {
        {"constant", 0, {0}, 30},        {"constant", 0, {30, 30}, 30},
        {"exponential", 0, {30}, 60},    {"exponential", 0, {30, 60, 120}, 240},
        {"exponential", 100, {60}, 100}, {"fibonacci", 0, {30}, 30},
        {"fibonacci", 0, {30, 30}, 60},  {"fibonacci", 0, {30, 60}, 90},
        {"fibonacci", 80, {50, 60}, 80}, {"fibonacci", 80, {80, 30}, 30},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        WORLD(w, JOB_SERVICE, 1);
        struct reschedule_policy *p = fx_group(w.job)->reschedule;
        p->delay_function = cases[i].function;
        p->max_delay = cases[i].max * NSEC_SEC;
        struct allocation *x = add(&w, w.job, 0, 0);
        fx_failed(w.a, x, NOW);
        x->reschedule_tracker = model_new(&reschedule_tracker_schema, w.a);
        for (size_t k = 0; k < 3 && cases[i].past[k]; k++) {
            struct reschedule_event *e = model_new(&reschedule_event_schema, w.a);
            e->time = NOW - NSEC_SEC;
            e->delay = cases[i].past[k] * NSEC_SEC;
            objs_add(w.a, &x->reschedule_tracker->events, e);
        }
        assert_int_equal(reschedule_delay(x), cases[i].want * NSEC_SEC);
    }
}

static void completed_batch_work_is_done_and_never_run_again(void **state)
{
    WORLD(w, JOB_BATCH, 3);
    fill(&w, 3);
    nth(&w, 0)->client_status = ALLOC_COMPLETE;
    expect(run(&w), (struct desired_updates){.ignore = 3});
}

static void a_completed_service_is_started_again(void **state)
{
    WORLD(w, JOB_SERVICE, 2);
    fill(&w, 2);
    nth(&w, 0)->client_status = ALLOC_COMPLETE;
    expect(run(&w), (struct desired_updates){.place = 1, .ignore = 1});
    assert_string_equal(w.r->place[0].name, "web.g[0]");
}

static void a_new_version_runs_a_finished_batch_job_again(void **state)
{
    WORLD(w, JOB_BATCH, 1);
    fill(&w, 1);
    nth(&w, 0)->client_status = ALLOC_COMPLETE;
    w.job = fx_next(w.a, w.job);
    expect(run(&w), (struct desired_updates){.place = 1, .ignore = 1});
}

static void harmless_changes_update_in_place(void **state)
{
    WORLD(w, JOB_SERVICE, 2);
    fill(&w, 2);
    w.job = fx_next(w.a, w.job);
    w.job->priority = 70;
    expect(run(&w), (struct desired_updates){.in_place = 2});
    assert_int_equal(w.r->inplace.n, 2);
}

static void task_changes_are_destructive(void **state)
{
    WORLD(w, JOB_SERVICE, 2);
    fill(&w, 2);
    w.job = fx_next(w.a, w.job);
    ((struct task *)fx_group(w.job)->tasks.items[0])->resources->cpu = 600;
    expect(run(&w), (struct desired_updates){.destructive = 2});
    assert_int_equal(w.r->place[0].stop_reason, STOP_UPDATING);
    assert_ptr_equal(w.r->place[0].previous, w.allocs[0]);
    assert_string_equal(w.r->place[1].name, "web.g[1]");
}

static bool change_plain(const struct field *f, void *obj)
{
    void *p = field_ptr(f, obj);
    if (f->change == CHG_NONE || streq(f->name, "Stop") || streq(f->name, "ID") ||
        streq(f->name, "Namespace"))
        return false; /* another job, or none */
    if (f->type == FT_STR)
        *(const char **)p = "all"; /* a pool that every node is in */
    else if (f->type == FT_BYTES)
        *(struct str *)p = str_of("x");
    else if (f->type == FT_INT)
        *(int64_t *)p = 7;
    else if (f->type == FT_ENUM)
        *(int32_t *)p = JOB_BATCH;
    else if (f->type == FT_BOOL)
        *(bool *)p = true;
    else
        return false;
    return true;
}

/* Groups and tasks are compared by their tables; of the job's own fields none may be forgotten. */
static void a_change_of_the_job_does_what_its_field_says(void **state)
{
    size_t n = 0;
    for (size_t i = 0; i < job_schema.n_fields; i++) {
        const struct field *f = &job_schema.fields[i];
        WORLD(w, JOB_SERVICE, 1);
        fill(&w, 1);
        w.job = fx_next(w.a, w.job);
        if (!change_plain(f, w.job))
            continue;
        const struct desired_updates *u = run(&w);
        if (u->destructive != (f->change == CHG_DESTROY) || u->in_place == u->destructive)
            fail_msg("%s: %lld destructive, %lld in place", f->name, (long long)u->destructive,
                     (long long)u->in_place);
        n++;
    }
    assert_true(n >= 8);
}

static void job_meta_reaches_the_tasks(void **state)
{
    WORLD(w, JOB_SERVICE, 1);
    fill(&w, 1);
    w.job = fx_next(w.a, w.job);
    smap_set(w.a, &w.job->meta, "color", "red");
    expect(run(&w), (struct desired_updates){.destructive = 1});
}

static void a_node_that_no_longer_qualifies_makes_it_destructive(void **state)
{
    for (int how = 0; how < 3; how++) {
        WORLD(w, JOB_SERVICE, 1);
        fill(&w, 1);
        w.job = fx_next(w.a, w.job);
        struct constraint *c = model_new(&constraint_schema, w.a);
        *c = (struct constraint){"${attr.kernel.name}", "plan9", "="};
        if (how == 0)
            w.job->datacenters.items[0] = "dc2";
        if (how == 1)
            w.job->node_pool = "gpu";
        if (how == 2)
            objs_add(w.a, &w.job->constraints, c);
        expect(run(&w), (struct desired_updates){.destructive = 1});
    }
}

static void an_update_rolls_by_max_parallel(void **state)
{
    WORLD(w, JOB_SERVICE, 6);
    fx_group(w.job)->update = model_new(&update_strategy_schema, w.a);
    fx_group(w.job)->update->max_parallel = 2;
    fill(&w, 6);
    struct job *old = w.job;
    w.job = fx_next(w.a, old);
    ((struct task *)fx_group(w.job)->tasks.items[0])->user = "nobody";
    expect(run(&w), (struct desired_updates){.destructive = 2, .ignore = 4});
    assert_int_equal(w.r->groups[0].rolling_left, 4);
    assert_string_equal(w.r->place[0].name, "web.g[0]");

    /* the two replacements are pending: nothing more until one runs */
    for (size_t i = 0; i < 2; i++) {
        nth(&w, i)->job = w.job;
        nth(&w, i)->job_version = w.job->version;
        nth(&w, i)->client_status = ALLOC_PENDING;
    }
    expect(run(&w), (struct desired_updates){.ignore = 6});
    assert_int_equal(w.r->groups[0].rolling_left, 4);
    nth(&w, 0)->client_status = ALLOC_RUNNING;
    expect(run(&w), (struct desired_updates){.destructive = 1, .ignore = 5});
    assert_int_equal(w.r->groups[0].rolling_left, 3);

    /* a failing new version holds the rest of the old one */
    fx_failed(w.a, nth(&w, 0), NOW - NSEC_SEC);
    expect(run(&w), (struct desired_updates){.ignore = 6});
}

static void an_update_waits_for_checks_where_there_are_some(void **state)
{
    WORLD(w, JOB_SERVICE, 3);
    struct alloc_deployment_status health = {.healthy = TRI_UNSET};
    struct service service = {.name = "s"};
    struct service_check check = {.name = "c"};
    struct update_strategy *u = model_new(&update_strategy_schema, w.a);
    fx_group(w.job)->update = u;
    u->max_parallel = 1;
    u->health_check = "checks";
    objs_add(w.a, &service.checks, &check);
    objs_add(w.a, &fx_group(w.job)->services, &service);
    fill(&w, 3);
    w.job = fx_next(w.a, w.job);
    ((struct task *)fx_group(w.job)->tasks.items[0])->user = "nobody";
    nth(&w, 0)->job = w.job;
    nth(&w, 0)->job_version = w.job->version;
    nth(&w, 0)->client_status = ALLOC_RUNNING;
    nth(&w, 0)->deployment_status = &health;
    expect(run(&w), (struct desired_updates){.ignore = 3});
    health.healthy = 0;
    expect(run(&w), (struct desired_updates){.ignore = 3});
    health.healthy = 1;
    expect(run(&w), (struct desired_updates){.destructive = 1, .ignore = 2});
    health.healthy = 0;
    fx_group(w.job)->update->health_check = "task_states";
    expect(run(&w), (struct desired_updates){.destructive = 1, .ignore = 2});
}

static void without_max_parallel_all_are_replaced_at_once(void **state)
{
    WORLD(w, JOB_BATCH, 5);
    fill(&w, 5);
    w.job = fx_next(w.a, w.job);
    ((struct task *)fx_group(w.job)->tasks.items[0])->user = "nobody";
    expect(run(&w), (struct desired_updates){.destructive = 5});
    assert_int_equal(w.r->groups[0].rolling_left, 0);
}

static unsigned rnd(uint64_t *x, unsigned n)
{
    *x ^= *x << 13;
    *x ^= *x >> 7;
    *x ^= *x << 17;
    return (unsigned)(*x % n);
}

static void names_stay_unique_in_random_histories(void **state)
{
    uint64_t x = 88172645463325252u;
    for (int round = 0; round < 300; round++) {
        WORLD(w, rnd(&x, 2) ? JOB_SERVICE : JOB_BATCH, rnd(&x, 24));
        bool used[20] = {false};
        for (unsigned i = 0; i < 14; i++) {
            unsigned index = rnd(&x, 20);
            if (used[index])
                continue;
            used[index] = true;
            struct allocation *al = add(&w, w.job, rnd(&x, 16), index);
            if (rnd(&x, 4) == 0)
                fx_failed(w.a, al, NOW - rnd(&x, 100) * NSEC_SEC);
            if (rnd(&x, 6) == 0) {
                al->desired_transition = model_new(&desired_transition_schema, w.a);
                al->desired_transition->migrate = 1;
            }
        }
        w.nodes[rnd(&x, 16)]->status = NODE_DOWN;
        run(&w);
        /* what lives afterwards: kept and not stopped, plus placed */
        bool taken[64] = {false};
        int64_t total = 0;
        for (size_t i = 0; i < w.n; i++) {
            bool gone = alloc_terminal(w.allocs[i]);
            for (size_t k = 0; k < w.r->n_stop; k++)
                gone |= w.r->stop[k].alloc == w.allocs[i];
            if (gone)
                continue;
            taken[alloc_name_index(w.allocs[i]->name)] = true;
            total++;
        }
        for (size_t i = 0; i < w.r->n_place; i++) {
            int64_t index = alloc_name_index(w.r->place[i].name);
            assert_false(taken[index]);
            taken[index] = true;
            total++;
        }
        assert_true(total <= fx_group(w.job)->count);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_job_places_count_allocations_with_the_lowest_names),
        cmocka_unit_test(a_settled_job_is_left_alone),
        cmocka_unit_test(scaling_up_fills_the_holes_first),
        cmocka_unit_test(scaling_down_stops_the_highest_indexes),
        cmocka_unit_test(scaling_down_prefers_allocations_that_must_move_anyway),
        cmocka_unit_test(a_stopped_or_purged_job_stops_all_that_lives),
        cmocka_unit_test(who_stops_a_failed_job_and_runs_it_again_gets_a_new_allocation),
        cmocka_unit_test(the_failures_of_a_purged_job_do_not_burden_the_next_of_its_name),
        cmocka_unit_test(a_removed_group_is_stopped),
        cmocka_unit_test(allocations_of_a_lost_node_are_replaced_under_their_name),
        cmocka_unit_test(names_of_lost_allocations_are_not_given_twice),
        cmocka_unit_test(a_stopping_allocation_on_a_lost_node_becomes_lost),
        cmocka_unit_test(drained_allocations_migrate),
        cmocka_unit_test(only_an_instance_that_was_wanted_has_a_predecessor),
        cmocka_unit_test(a_late_replacement_names_the_allocation_that_was_lost),
        cmocka_unit_test(scaling_down_keeps_the_indexes_that_select_volumes),
        cmocka_unit_test(the_last_of_two_handovers_gets_the_successor),
        cmocka_unit_test(a_chain_of_handovers_does_not_displace_another_instance),
        cmocka_unit_test(of_two_leaving_allocations_of_one_name_the_forced_one_stops),
        cmocka_unit_test(a_drains_mark_waits_if_another_allocation_has_failed_since),
        cmocka_unit_test(a_late_replacement_names_a_migrated_allocation_without_a_disk),
        cmocka_unit_test(canaries_of_an_allocation_with_a_high_index_get_different_names),
        cmocka_unit_test(a_canary_has_no_name_that_stays_after_the_promotion),
        cmocka_unit_test(a_canary_gets_the_name_of_an_allocation_that_is_lost_with_its_data),
        cmocka_unit_test(what_is_left_of_a_purged_job_stops_without_waiting_for_canaries),
        cmocka_unit_test(a_canary_that_came_after_the_promotion_is_stopped),
        cmocka_unit_test(whoever_lives_against_a_distinct_constraint_is_replaced),
        cmocka_unit_test(an_update_checks_the_constraints_once_for_each_node),
        cmocka_unit_test(a_jobs_count_enlarges_its_budget_only_up_to_a_limit),
        cmocka_unit_test(renaming_many_groups_stays_within_the_budget),
        cmocka_unit_test(distinct_places_are_counted_group_by_group),
        cmocka_unit_test(groups_of_a_job_with_distinct_hosts_part),
        cmocka_unit_test(batch_work_of_a_drained_node_is_stopped_and_not_replaced),
        cmocka_unit_test(batch_work_of_a_node_that_dies_while_it_drains_is_not_replaced),
        cmocka_unit_test(a_changed_batch_job_runs_anew_what_a_drain_ended),
        cmocka_unit_test(a_failed_service_is_rescheduled_when_its_delay_is_over),
        cmocka_unit_test(a_fresh_failure_waits_in_a_follow_up_evaluation),
        cmocka_unit_test(the_follow_up_evaluation_reschedules_whatever_the_clock_says),
        cmocka_unit_test(a_failure_whose_follow_up_found_no_room_gets_another),
        cmocka_unit_test(attempts_run_out),
        cmocka_unit_test(a_job_without_policy_does_not_reschedule),
        cmocka_unit_test(a_forced_reschedule_ignores_the_policy),
        cmocka_unit_test(a_replaced_failure_is_not_replaced_again),
        cmocka_unit_test(delays_grow_as_the_policy_says),
        cmocka_unit_test(completed_batch_work_is_done_and_never_run_again),
        cmocka_unit_test(a_completed_service_is_started_again),
        cmocka_unit_test(a_new_version_runs_a_finished_batch_job_again),
        cmocka_unit_test(harmless_changes_update_in_place),
        cmocka_unit_test(task_changes_are_destructive),
        cmocka_unit_test(a_change_of_the_job_does_what_its_field_says),
        cmocka_unit_test(job_meta_reaches_the_tasks),
        cmocka_unit_test(a_node_that_no_longer_qualifies_makes_it_destructive),
        cmocka_unit_test(an_update_rolls_by_max_parallel),
        cmocka_unit_test(an_update_waits_for_checks_where_there_are_some),
        cmocka_unit_test(without_max_parallel_all_are_replaced_at_once),
        cmocka_unit_test(names_stay_unique_in_random_histories),
    };
    return cmocka_run_group_tests_name("sched-reconcile", tests, NULL, NULL);
}
