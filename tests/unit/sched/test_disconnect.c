// SPDX-License-Identifier: Apache-2.0
/* These tests check what the reconciler does with allocations whose node may return. */
#include "reconcile_world.h"

static struct disconnect_strategy *lose_touch(struct world *w, unsigned node, nsec_t lost_after,
                                              nsec_t ago)
{
    struct disconnect_strategy *d = model_new(&disconnect_schema, w->a);
    d->lost_after = lost_after;
    fx_group(w->job)->disconnect = d;
    w->nodes[node]->status = NODE_DISCONNECTED;
    w->nodes[node]->status_updated_at = (NOW - ago) / NSEC_SEC;
    return d;
}

static void what_may_return_is_replaced_but_not_given_up(void **state)
{
    WORLD(w, JOB_SERVICE, 3);
    fill(&w, 3);
    lose_touch(&w, 1, NSEC_MIN, 10 * NSEC_SEC);
    run(&w);
    assert_int_equal(w.r->n_stop, 0);
    assert_int_equal(w.r->unknown.n, 1);
    assert_ptr_equal(w.r->unknown.items[0], nth(&w, 1));
    assert_int_equal(w.r->n_place, 1);
    assert_string_equal(w.r->place[0].name, "web.g[1]");
    assert_ptr_equal(w.r->place[0].previous, nth(&w, 1));
    assert_null(w.r->place[0].stop_reason);
    assert_int_equal(w.r->followups.n, 1);
    assert_int_equal(fx_followup(w.r, 0)->wait_until, NOW + 50 * NSEC_SEC);

    /* Once the allocation is replaced, nothing happens until its disconnect timeout expires. */
    nth(&w, 1)->client_status = ALLOC_UNKNOWN;
    struct allocation *fresh = add(&w, w.job, 5, 1);
    fresh->previous_allocation = nth(&w, 1)->id;
    nth(&w, 1)->next_allocation = fresh->id;
    w.planned = NOW + 50 * NSEC_SEC;
    run(&w);
    assert_int_equal(w.r->n_stop + w.r->n_place + w.r->unknown.n + w.r->followups.n, 0);

    /* The node reconnected for a moment, so its timeout starts again. */
    w.nodes[1]->status_updated_at += 5;
    run(&w);
    assert_int_equal(w.r->n_stop + w.r->n_place, 0);
    assert_int_equal(w.r->followups.n, 1);
    assert_int_equal(fx_followup(w.r, 0)->wait_until, NOW + 55 * NSEC_SEC);
    w.nodes[1]->status_updated_at -= 55;
    run(&w);
    assert_int_equal(w.r->n_place, 0);
    assert_int_equal(w.r->n_stop, 1);
    assert_int_equal(w.r->stop[0].reason, STOP_LOST);
}

/* The allocation has no data, so it must not displace a replacement that has. */
static void an_allocation_that_never_started_is_lost_with_its_node(void **state)
{
    WORLD(w, JOB_SERVICE, 1);
    struct allocation *x = add(&w, w.job, 0, 0);
    struct disconnect_strategy *d = lose_touch(&w, 0, NSEC_HOUR, 0);
    x->client_status = ALLOC_PENDING;
    x->task_states = (struct omap){0};
    expect(run(&w), (struct desired_updates){.place = 1, .stop = 1});
    assert_int_equal(w.r->stop[0].reason, STOP_LOST);

    /* It may have started unseen, so a group that must not run twice waits for it. */
    d->replace = 0;
    run(&w);
    assert_int_equal(w.r->unknown.n, 1);
    assert_int_equal(w.r->n_stop + w.r->n_place, 0);

    /* An allocation is also pending between two restarts of its task. */
    struct task_state *t = model_new(&task_state_schema, w.a);
    t->started_at = NOW - NSEC_MIN;
    omap_set(w.a, &x->task_states, "t", t);
    d->replace = 1;
    run(&w);
    assert_int_equal(w.r->unknown.n, 1);
    assert_int_equal(w.r->n_stop, 0);
}

static void what_is_not_to_be_replaced_keeps_its_place(void **state)
{
    WORLD(w, JOB_SERVICE, 3);
    fill(&w, 3);
    lose_touch(&w, 1, 0, NSEC_HOUR)->replace = 0;
    run(&w);
    assert_int_equal(w.r->unknown.n, 1);
    assert_int_equal(w.r->n_stop + w.r->n_place + w.r->followups.n, 0);
    fx_group(w.job)->disconnect = NULL;
    fx_group(w.job)->prevent_reschedule_on_lost = true; /* the setting's former name */
    run(&w);
    assert_int_equal(w.r->unknown.n, 1);
    assert_int_equal(w.r->n_stop + w.r->n_place, 0);
}

static void a_failure_is_not_replaced_beside_one_of_its_name_that_is_away(void **state)
{
    WORLD(w, JOB_SERVICE, 2);
    fx_failed(w.a, add(&w, w.job, 0, 0), NOW - NSEC_HOUR);
    add(&w, w.job, 1, 0);
    add(&w, w.job, 1, 1)->next_allocation = fx_id(7, 7);
    lose_touch(&w, 1, NSEC_MIN, 10 * NSEC_SEC);
    run(&w);
    assert_ptr_equal(w.r->place[0].previous, nth(&w, 1));
    for (size_t i = 1; i < w.r->n_place; i++)
        assert_string_not_equal(w.r->place[i].name, "web.g[0]");
}

static void what_ends_by_itself_is_replaced_after_that(void **state)
{
    WORLD(w, JOB_SERVICE, 1);
    fill(&w, 1);
    lose_touch(&w, 0, 0, NSEC_MIN)->stop_on_client_after = 2 * NSEC_MIN;
    ((struct task *)fx_group(w.job)->tasks.items[0])->kill_timeout = 5 * NSEC_SEC;
    run(&w);
    assert_int_equal(w.r->n_place + w.r->n_stop, 0);
    assert_int_equal(fx_followup(w.r, 0)->wait_until, NOW + 65 * NSEC_SEC);
    w.nodes[0]->status_updated_at -= 65;
    expect(run(&w), (struct desired_updates){.place = 1, .stop = 1});
}

static void one_of_two_stays_when_a_node_returns(void **state)
{
    static const struct {
        const char *how;
        double original, fresh;
        bool keeps_original;
    } cases[] = {
        {"best_score", 0.7, 0.5, true},      {"best_score", 0.5, 0.7, false},
        {"keep_original", 0.5, 0.7, true},   {"keep_replacement", 0.7, 0.5, false},
        {"longest_running", 0.5, 0.7, true},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        WORLD(w, JOB_SERVICE, 1);
        struct allocation *two[] = {add(&w, w.job, 0, 0), add(&w, w.job, 1, 0)};
        lose_touch(&w, 0, NSEC_HOUR, 0)->reconcile = cases[i].how;
        w.nodes[0]->status = NODE_READY;
        two[0]->next_allocation = two[1]->id;
        for (int k = 0; k < 2; k++) {
            struct node_score *s = model_new(&node_score_schema, w.a);
            struct task_state *t = model_new(&task_state_schema, w.a);
            s->node_id = two[k]->node_id;
            s->norm_score = k ? cases[i].fresh : cases[i].original;
            t->started_at = NOW - (2 - k) * NSEC_HOUR;
            two[k]->create_index = 10 + (unsigned)k;
            two[k]->metrics = model_new(&alloc_metric_schema, w.a);
            objs_add(w.a, &two[k]->metrics->score_meta, s);
            two[k]->task_states = (struct omap){0};
            omap_set(w.a, &two[k]->task_states, "t", t);
        }
        run(&w);
        assert_int_equal(w.r->n_place, 0);
        assert_int_equal(w.r->n_stop, 1);
        assert_ptr_equal(w.r->stop[0].alloc, two[cases[i].keeps_original]);
        assert_int_equal(w.r->stop[0].reason, STOP_RECONNECTED);
        /* Both allocations stay until the original has reported its status. */
        two[0]->client_status = ALLOC_UNKNOWN;
        run(&w);
        assert_int_equal(w.r->n_place + w.r->n_stop, 0);
    }
}

static void the_name_stays_with_the_replacement_though_it_is_away_too(void **state)
{
    WORLD(w, JOB_SERVICE, 1);
    struct allocation *original = add(&w, w.job, 0, 0), *fresh = add(&w, w.job, 1, 0);
    lose_touch(&w, 1, NSEC_HOUR, 0);
    original->client_status = ALLOC_UNKNOWN; /* Its node is back, but has not reported yet. */
    original->next_allocation = fresh->id;
    w.job = fx_next(w.a, w.job);
    ((struct task *)fx_group(w.job)->tasks.items[0])->user = "nobody";
    run(&w);
    assert_int_equal(w.r->n_stop, 0);
    assert_int_equal(w.r->n_place, 1);
    assert_ptr_equal(w.r->place[0].previous, fresh);
}

static void work_done_on_a_node_that_was_away_is_not_done_again(void **state)
{
    WORLD(w, JOB_BATCH, 2);
    struct allocation *original = add(&w, w.job, 0, 0), *fresh = add(&w, w.job, 1, 0);
    add(&w, w.job, 2, 1);
    original->client_status = ALLOC_COMPLETE;
    original->next_allocation = fresh->id;
    fresh->previous_allocation = original->id;
    run(&w);
    assert_int_equal(w.r->n_place, 0);
    assert_int_equal(w.r->n_stop, 1);
    assert_ptr_equal(w.r->stop[0].alloc, fresh);

    w.nodes[1]->status = NODE_DOWN;
    run(&w);
    assert_int_equal(w.r->n_place, 0);
    assert_int_equal(w.r->stop[0].reason, STOP_LOST);
    w.nodes[1]->status = NODE_READY;

    fx_failed(w.a, fresh, NOW - NSEC_HOUR);
    run(&w);
    assert_int_equal(w.r->n_place + w.r->n_stop + w.r->followups.n, 0);

    /* Conversely, the replacement has completed and the original is back. */
    fresh->client_status = ALLOC_COMPLETE;
    fresh->task_states = (struct omap){0};
    original->client_status = ALLOC_RUNNING;
    run(&w);
    assert_int_equal(w.r->n_place, 0);
    assert_int_equal(w.r->n_stop, 1);
    assert_ptr_equal(w.r->stop[0].alloc, original);
}

/* Both allocations come from updates while their predecessor was disconnected, so neither refers to
 * the other. */
static void who_failed_beside_one_that_has_done_the_work_is_not_tried_again(void **state)
{
    WORLD(w, JOB_BATCH, 1);
    struct allocation *failed = add(&w, w.job, 0, 0), *done = add(&w, w.job, 1, 0);
    fx_failed(w.a, failed, NOW - NSEC_HOUR);
    done->client_status = ALLOC_COMPLETE;
    run(&w);
    assert_int_equal(w.r->n_place + w.r->n_stop + w.r->followups.n, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_may_return_is_replaced_but_not_given_up),
        cmocka_unit_test(an_allocation_that_never_started_is_lost_with_its_node),
        cmocka_unit_test(what_is_not_to_be_replaced_keeps_its_place),
        cmocka_unit_test(a_failure_is_not_replaced_beside_one_of_its_name_that_is_away),
        cmocka_unit_test(what_ends_by_itself_is_replaced_after_that),
        cmocka_unit_test(one_of_two_stays_when_a_node_returns),
        cmocka_unit_test(the_name_stays_with_the_replacement_though_it_is_away_too),
        cmocka_unit_test(work_done_on_a_node_that_was_away_is_not_done_again),
        cmocka_unit_test(who_failed_beside_one_that_has_done_the_work_is_not_tried_again),
    };
    return cmocka_run_group_tests_name("sched-disconnect", tests, NULL, NULL);
}
