// SPDX-License-Identifier: Apache-2.0
#include "model/task_systemd.h"
#include "tests/unit/cmocka_all.h"

#include <errno.h>
#include <math.h>

#include "base/vec.h"
#include "model/move.h"
#include "placing.h"
#include "tests/support/ledger_usage.h"

static void constrain(struct world *w, struct objs *to, const char *l, const char *op,
                      const char *r)
{
    struct constraint *c = model_new(&constraint_schema, w->a);
    *c = (struct constraint){l, r, op};
    objs_add(w->a, to, c);
}

static void the_checks_of_a_placement_have_a_common_limit(void **state)
{
    WORLD(w, 3, 1);
    feed(w);
    ask_count(w, 1);
    constrain(w, &w->job->constraints, "${node.datacenter}", "!=", "elsewhere");
    const struct objs plain = w->job->constraints;
    for (int i = 0; i < 1000; i++)
        constrain(w, &w->job->constraints, "${node.unique.id}", "regexp", "^(.?){14}\\d{99}|.");
    assert_int_equal(place_from(w, 0, false), -E2BIG);
    assert_non_null(strstr(w->err.text, "too many steps"));
    assert_int_equal(ledger_claims(w->ledger), 0);
    w->job->constraints = plain;
    place(w);
    assert_int_equal(w->r->allocs.n, 1);
}

static void a_placement_is_complete(void **state)
{
    WORLD(w, 3, 1);
    feed(w);
    ask_count(w, 1);
    place(w);
    assert_int_equal(w->r->allocs.n, 1);
    assert_int_equal(w->r->next, 1);
    const struct allocation *x = placed(w, 0);
    assert_string_equal(x->name, "web.g[0]");
    assert_string_equal(x->node_name, w->nodes[node_of(x)]->name);
    assert_int_equal(x->client_status, ALLOC_PENDING);
    assert_true(uuid_eq(&x->eval_id, &w->eval.id));
    struct capacity u = alloc_usage(x->resources);
    assert_int_equal(u.cpu, 500);
    assert_int_equal(u.memory_mb, 256);
    assert_int_equal(u.disk_mb, 150);
    assert_int_equal(x->metrics->nodes_evaluated, 3);
    assert_int_equal(number(&x->metrics->nodes_available, "dc1"), 3);
    assert_int_equal(x->metrics->score_meta.n, 3);
    const struct node_score *s = x->metrics->score_meta.items[0];
    assert_true(uuid_eq(&s->node_id, &x->node_id));
    double pack = (20 - pow(10, 1 - 500.0 / 4000) - pow(10, 1 - 256.0 / 8192)) / 18;
    assert_true(fabs(s->norm_score - pack) < 1e-9);
    assert_int_equal(w->r->queued.n + w->r->failed.n + w->r->class_eligibility.n, 0);
    assert_int_equal(ledger_claims(w->ledger), 1);
}

static void the_algorithm_says_whether_full_or_empty_nodes_come_first(void **state)
{
    for (int spread = 0; spread < 2; spread++) {
        WORLD(w, 2, 1);
        struct resources *asked = ((struct task *)fx_group(w->job)->tasks.items[0])->resources;
        asked->cpu = 1500; /* as much of one as of the other */
        asked->memory_mb = 3072;
        w->empty_first = spread;
        feed(w);
        ask_count(w, 1);
        place(w);
        unsigned first = node_of(placed(w, 0));
        w->job->id = "api"; /* which has nothing against the other's company */
        place(w);
        assert_int_equal(node_of(placed(w, 0)) == first, !spread);
        const struct alloc_metric *m = placed(w, 0)->metrics;
        const struct node_score *best = m->score_meta.items[0], *other = m->score_meta.items[1];
        assert_true(best->norm_score > other->norm_score);
    }
}

static void what_does_not_fit_says_which_dimension(void **state)
{
    static const struct {
        int64_t cpu, mem, disk;
        const char *dimension;
    } cases[] = {{4001, 1, 1, "cpu"}, {1, 8193, 1, "memory"}, {1, 1, 100001, "disk"}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        WORLD(w, 4, 2);
        struct task *t = fx_group(w->job)->tasks.items[0];
        t->resources->cpu = cases[i].cpu;
        t->resources->memory_mb = cases[i].mem;
        fx_group(w->job)->ephemeral_disk->size_mb = cases[i].disk;
        feed(w);
        ask_count(w, 2);
        place(w);
        assert_int_equal(w->r->allocs.n, 0);
        assert_int_equal(failure(w)->nodes_exhausted, 4);
        assert_int_equal(number(&failure(w)->dimension_exhausted, cases[i].dimension), 4);
        assert_int_equal(failure(w)->coalesced_failures, 1);
        assert_int_equal(number(&w->r->queued, "g"), 2);
        assert_int_equal(ledger_claims(w->ledger), 0);
    }
}

static void the_fleet_fills_exactly(void **state)
{
    WORLD(w, 5, 100);
    w->nodes[1]->node_class = w->nodes[3]->node_class = "small";
    feed(w);
    ask_count(w, 100);
    place(w);
    assert_int_equal(w->r->allocs.n, 40); /* 8 of 500 MHz on each of 5 x 4000 */
    assert_int_equal(number(&failure(w)->dimension_exhausted, "cpu"), 5);
    assert_int_equal(failure(w)->class_exhausted.n, 1);
    assert_int_equal(number(&failure(w)->class_exhausted, "small"), 2);
    assert_int_equal(number(&w->r->queued, "g"), 60);
    for (unsigned i = 0; i < 5; i++) {
        struct capacity cap, used;
        assert_true(ledger_usage(w->ledger, &w->nodes[i]->id, &cap, &used));
        assert_int_equal(used.cpu, 4000);
        assert_int_equal(used.memory_mb, 8 * 256);
    }
}

static void constraints_filter_with_nomads_texts(void **state)
{
    WORLD(w, 6, 1);
    for (unsigned i = 0; i < 3; i++)
        smap_set(w->a, &w->nodes[i]->attributes, "kernel.name", "plan9");
    w->nodes[3]->node_class = "small";
    w->nodes[3]->drivers = (struct omap){0};
    w->nodes[4]->status = NODE_DOWN;
    w->nodes[5]->datacenter = "dc2";
    constrain(w, &w->job->constraints, "${attr.kernel.name}", "=", "linux");
    w->job->datacenters.items[0] = "dc1";
    feed(w);
    ask_count(w, 1);
    place(w);
    const struct alloc_metric *m = failure(w);
    assert_non_null(m);
    assert_int_equal(m->nodes_evaluated, 4);
    assert_int_equal(m->nodes_in_pool, 5);
    assert_int_equal(m->nodes_filtered, 4);
    assert_int_equal(number(&m->constraint_filtered, "${attr.kernel.name} = linux"), 3);
    assert_int_equal(number(&m->constraint_filtered, "missing drivers: raw_exec"), 1);
    assert_int_equal(number(&m->class_filtered, "small"), 1);
    assert_int_equal(w->r->class_eligibility.n, 3);
    assert_false(w->r->escaped);
    struct uuid id = fx_id(9, 2);
    struct evaluation *b = sched_blocked_eval(w->a, &w->eval, &id, w->r);
    assert_int_equal(b->status, EVAL_BLOCKED);
    assert_int_equal(b->class_eligibility.n, 3);
    assert_string_equal(b->triggered_by, TRIGGER_QUEUED_ALLOCS);
}

static void a_datacenter_without_nodes_is_named(void **state)
{
    WORLD(w, 2, 1);
    w->job->datacenters.items[0] = "paris";
    feed(w);
    ask_count(w, 1);
    place(w);
    const struct alloc_metric *m = failure(w);
    assert_non_null(m);
    assert_int_equal(m->nodes_evaluated, 0);
    assert_int_equal(m->nodes_available.n, 1);
    assert_string_equal(m->nodes_available.items[0].key, "paris");
    assert_int_equal(m->nodes_available.items[0].value, 0);
}

static void a_unique_constraint_escapes_the_classes(void **state)
{
    WORLD(w, 6, 1);
    constrain(w, &fx_group(w->job)->constraints, "${attr.unique.hostname}", "=", "node-4");
    feed(w);
    ask_count(w, 1);
    place(w);
    assert_int_equal(node_of(placed(w, 0)), 4);
    assert_int_equal(placed(w, 0)->metrics->nodes_filtered, 5);
    assert_false(w->r->escaped);
    ((struct task *)fx_group(w->job)->tasks.items[0])->resources->cpu = 99999;
    place(w);
    assert_int_equal(w->r->allocs.n, 0);
    assert_true(w->r->escaped);
    assert_int_equal(w->r->class_eligibility.n, 0);
}

static void pools_keep_apart(void **state)
{
    WORLD(w, 4, 1);
    w->nodes[2]->node_pool = "gpu";
    w->job->node_pool = "gpu";
    feed(w);
    ask_count(w, 1);
    place(w);
    assert_int_equal(node_of(placed(w, 0)), 2);
    assert_int_equal(placed(w, 0)->metrics->nodes_in_pool, 1);
}

/* A node can choose its computed class, because the hash can be inverted. */
static void a_forged_class_neither_joins_nor_blocks_another_pool(void **state)
{
    for (unsigned forger = 0; forger < 2; forger++) {
        WORLD(w, 2, 2);
        struct constraint apart = {.operand = "distinct_hosts"};
        objs_add(w->a, &w->job->constraints, &apart);
        w->nodes[forger]->node_pool = "dev";
        for (unsigned i = 0; i < 2; i++) {
            w->nodes[i]->computed_class = "v1:1";
            assert_int_equal(ledger_node(w->ledger, &w->nodes[i]->id, w->nodes[i]), 0);
        }
        ask_count(w, 2);
        place(w);
        assert_int_equal(w->r->allocs.n, 1);
        assert_int_equal(node_of(placed(w, 0)), 1 - forger);
        assert_int_equal(w->r->class_eligibility.n, 1);
        assert_int_equal(number(&w->r->class_eligibility, "v1:1"), 1);
    }
}

static void drivers_may_be_attributes(void **state)
{
    WORLD(w, 3, 1);
    for (unsigned i = 0; i < 3; i++)
        w->nodes[i]->drivers = (struct omap){0};
    smap_set(w->a, &w->nodes[1]->attributes, "driver.raw_exec", "1");
    smap_set(w->a, &w->nodes[2]->attributes, "driver.raw_exec", "0");
    feed(w);
    ask_count(w, 1);
    place(w);
    assert_int_equal(node_of(placed(w, 0)), 1);
}

static void host_volumes_must_exist_and_be_writable(void **state)
{
    WORLD(w, 3, 1);
    struct volume_request *v = model_new(&volume_request_schema, w->a);
    v->name = "data";
    v->type = "host";
    v->source = "pool";
    omap_set(w->a, &fx_group(w->job)->volumes, "data", v);
    for (unsigned i = 1; i < 3; i++) {
        struct host_volume *h = model_new(&host_volume_schema, w->a);
        h->name = "pool";
        h->read_only = i == 1;
        omap_set(w->a, &w->nodes[i]->host_volumes, "pool", h);
    }
    feed(w);
    ask_count(w, 1);
    place(w);
    assert_int_equal(node_of(placed(w, 0)), 2);
    assert_int_equal(
        number(&placed(w, 0)->metrics->constraint_filtered, "missing compatible host volumes"), 2);
}

static void distinct_hosts_takes_each_node_once(void **state)
{
    WORLD(w, 4, 6);
    constrain(w, &w->job->constraints, "", "distinct_hosts", "true");
    feed(w);
    struct allocation *other = fx_alloc(w->a, w->job, 2, 9);
    other->task_group = "other";
    assert_int_equal(ledger_alloc(w->ledger, NULL, other), 0);
    ask_count(w, 6);
    place(w);
    assert_int_equal(w->r->allocs.n, 3);
    bool seen[4] = {[2] = true};
    for (size_t i = 0; i < 3; i++) {
        assert_false(seen[node_of(placed(w, i))]);
        seen[node_of(placed(w, i))] = true;
    }
    assert_int_equal(number(&failure(w)->constraint_filtered, "distinct_hosts"), 4);
}

static void distinct_property_counts_values(void **state)
{
    WORLD(w, 6, 9);
    for (unsigned i = 0; i < 5; i++)
        smap_set(w->a, &w->nodes[i]->meta, "rack", i < 3 ? "r1" : "r2");
    constrain(w, &fx_group(w->job)->constraints, "${meta.rack}", "distinct_property", "2");
    feed(w);
    ask_count(w, 9);
    place(w);
    assert_int_equal(w->r->allocs.n, 4);
    int r1 = 0;
    for (size_t i = 0; i < 4; i++)
        r1 += node_of(placed(w, i)) < 3;
    assert_int_equal(r1, 2);
    assert_int_equal(number(&failure(w)->constraint_filtered,
                            "distinct_property: ${meta.rack}=r1 used by 2 allocs"),
                     3);
    assert_int_equal(number(&failure(w)->constraint_filtered, "missing property \"${meta.rack}\""),
                     1);
}

static void a_destructive_update_uses_the_room_it_frees(void **state)
{
    WORLD(w, 1, 1);
    port(w, &network(w)->reserved_ports, "http", 8080, 0);
    ((struct task *)fx_group(w->job)->tasks.items[0])->resources->cpu = 3000;
    constrain(w, &w->job->constraints, "", "distinct_hosts", "");
    feed(w);
    ask_count(w, 1);
    place(w);
    struct allocation *old = placed(w, 0);
    assert_int_equal(ledger_alloc(w->ledger, NULL, old), 0);
    assert_int_equal(ledger_claims(w->ledger), 0);
    w->n_requests = 0;
    struct place_request *q = ask(w, "web.g[0]");
    place(w);
    assert_int_equal(w->r->allocs.n, 0); /* a stranger does not fit */
    q->previous = old;
    q->stop_reason = STOP_UPDATING;
    place(w);
    assert_int_equal(w->r->allocs.n, 1);
    assert_int_equal(w->r->stops.n, 1);
    const struct stop_request *stop = w->r->stops.items[0];
    assert_ptr_equal(stop->alloc, old);
    assert_int_equal(stop->reason, STOP_UPDATING);
    assert_true(uuid_eq(&placed(w, 0)->previous_allocation, &old->id));

    /* the log applies both, then the old one ends */
    struct allocation *stopping = model_copy(&allocation_schema, w->a, old);
    stopping->desired_status = ALLOC_STOP;
    struct allocation *ended = model_copy(&allocation_schema, w->a, stopping);
    ended->client_status = ALLOC_COMPLETE;
    ledger_alloc(w->ledger, old, stopping);
    ledger_alloc(w->ledger, NULL, placed(w, 0));
    ledger_alloc(w->ledger, stopping, ended);
    struct capacity cap, used;
    ledger_usage(w->ledger, &w->nodes[0]->id, &cap, &used);
    assert_int_equal(used.cpu, 3000);
    assert_int_equal(ledger_claims(w->ledger), 0);
    q->previous = NULL;
    q->stop_reason = STOP_NONE;
    place(w);
    assert_int_equal(number(&failure(w)->constraint_filtered, "distinct_hosts"), 1);
}

static void a_failed_destructive_update_leaves_no_trace(void **state)
{
    WORLD(w, 2, 2);
    feed(w);
    struct allocation *old = fx_alloc(w->a, w->job, 0, 0);
    ledger_alloc(w->ledger, NULL, old);
    ((struct task *)fx_group(w->job)->tasks.items[0])->resources->cpu = 9000;
    struct place_request *q = ask(w, "web.g[0]");
    q->previous = old;
    q->stop_reason = STOP_UPDATING;
    place(w);
    assert_int_equal(w->r->allocs.n + w->r->stops.n, 0);
    assert_int_equal(ledger_claims(w->ledger), 0);
}

static void a_failed_node_is_avoided(void **state)
{
    WORLD(w, 2, 1);
    feed(w);
    /* node 1 is fuller, hence better, but the allocation failed there */
    struct allocation *prev = fx_alloc(w->a, w->job, 1, 0);
    struct job *filler = fx_job(w->a, JOB_SERVICE, 1);
    filler->id = "filler";
    struct allocation *x = fx_alloc(w->a, filler, 1, 0);
    ledger_alloc(w->ledger, NULL, x);
    fx_failed(w->a, prev, NOW);
    struct place_request *q = ask(w, "web.g[0]");
    place(w);
    assert_int_equal(node_of(placed(w, 0)), 1);
    ledger_release(w->ledger, &placed(w, 0)->id);
    q->previous = prev;
    q->stop_reason = STOP_RESCHEDULED;
    place(w);
    assert_int_equal(node_of(placed(w, 0)), 0);
    const struct node_score *s = placed(w, 0)->metrics->score_meta.items[1];
    assert_string_equal(s->scores.items[3].key, "node-reschedule-penalty");
    assert_true(s->scores.items[3].value == -1);
}

/* What is asked may be any multiple of what it has; its score must stay a number. */
static void a_node_far_too_small_hides_nobody(void **state)
{
    for (int64_t has = 0; has < 60; has++) {
        WORLD(w, 3, 1);
        struct node_resources *small = w->nodes[0]->resources;
        small->cpu->shares = has % 2 ? 4000 : has;
        small->memory->mb = has % 2 ? has : 8192;
        ((struct task *)fx_group(w->job)->tasks.items[0])->resources->memory_mb = 4000;
        feed(w);
        ask(w, "web.g[0]");
        place(w);
        assert_int_equal(w->r->allocs.n, 1);
        assert_int_not_equal(node_of(placed(w, 0)), 0);
    }
}

static void a_disk_whose_data_is_kept_stays(void **state)
{
    static const struct ephemeral_disk kept[] = {{.sticky = true}, {.migrate = true}};
    for (size_t i = 0; i < ARRAY_LEN(kept); i++) {
        WORLD(w, 8, 1);
        fx_group(w->job)->ephemeral_disk->sticky = kept[i].sticky;
        fx_group(w->job)->ephemeral_disk->migrate = kept[i].migrate;
        feed(w);
        struct allocation *prev = fx_alloc(w->a, w->job, 5, 0);
        ask(w, "web.g[0]")->previous = prev;
        place(w);
        assert_int_equal(node_of(placed(w, 0)), 5);
    }
}

static void a_dry_run_changes_nothing(void **state)
{
    WORLD(w, 3, 5);
    feed(w);
    struct allocation *x = fx_alloc(w->a, w->job, 0, 0);
    ledger_alloc(w->ledger, NULL, x);
    w->stops[w->n_stops++] = (struct stop_request){x, STOP_NOT_NEEDED};
    ask_count(w, 5);
    assert_int_equal(place_from(w, 0, true), 0);
    unsigned first[5];
    for (size_t i = 0; i < 5; i++)
        first[i] = node_of(placed(w, i));
    assert_int_equal(ledger_claims(w->ledger), 0);
    place(w);
    for (size_t i = 0; i < 5; i++)
        assert_int_equal(node_of(placed(w, i)), first[i]);
    assert_int_equal(ledger_claims(w->ledger), 6);
}

static void a_dry_run_of_many_allocations_uses_each_place_once(void **state)
{
    WORLD(w, NODES_MAX, 1500);
    constrain(w, &w->job->constraints, "${node.unique.id}", "distinct_property", "2");
    feed(w);
    ask_count(w, 1500);
    for (size_t next = 0; next < w->n_requests; next = w->r->next)
        assert_int_equal(place_from(w, next, true), 0);
    assert_int_equal(number(&w->r->queued, fx_group(w->job)->name), 1500 - 2 * NODES_MAX);
    assert_int_equal(ledger_claims(w->ledger), 0);
}

static bool always(void *ctx)
{
    return true;
}

static void a_dry_run_ends_when_its_caller_has_gone(void **state)
{
    WORLD(w, NODES_MAX, 3000);
    constrain(w, &w->job->constraints, "${node.unique.id}", "distinct_property", "9");
    feed(w);
    ask_count(w, 3000);
    w->cancel.cancelled = always;
    assert_int_equal(place_from(w, 0, true), -E2BIG);
    assert_non_null(strstr(w->err.text, "the caller has gone"));
    assert_int_equal(ledger_claims(w->ledger), 0);
}

static void stops_of_a_plan_that_came_to_nothing_are_forgotten(void **state)
{
    WORLD(w, 1, 2);
    constrain(w, &w->job->constraints, "", "distinct_hosts", "");
    feed(w);
    struct allocation *x = fx_alloc(w->a, w->job, 0, 0);
    ledger_alloc(w->ledger, NULL, x);
    w->stops[w->n_stops++] = (struct stop_request){x, STOP_NOT_NEEDED};
    ask_count(w, 1);
    place(w);
    assert_int_equal(w->r->allocs.n, 1);
    ledger_release(w->ledger, &placed(w, 0)->id); /* the entry was lost, x runs on */
    assert_int_equal(ledger_claims(w->ledger), 1);
    w->n_stops = 0;
    place(w);
    assert_int_equal(w->r->allocs.n, 0);
    assert_int_equal(ledger_claims(w->ledger), 0);
}

/* An evaluation's snapshot can be older than the ledger. */
static void a_stop_of_a_preempted_allocation_leaves_no_member_behind(void **state)
{
    WORLD(w, 1, 1);
    constrain(w, &w->job->constraints, "", "distinct_hosts", "");
    feed(w);
    const struct allocation *outdated = fx_alloc(w->a, w->job, 0, 0);
    assert_int_equal(ledger_claim_stop(w->ledger, outdated), 1);
    ledger_release(w->ledger, &outdated->id);
    ask_count(w, 1);
    place(w);
    assert_int_equal(w->r->allocs.n, 1);
}

static void large_plans_come_in_pieces(void **state)
{
    WORLD(w, 400, 2500);
    feed(w);
    ask_count(w, 2500);
    size_t total = 0, pieces = 0, at = 0;
    do {
        assert_int_equal(place_from(w, at, false), 0);
        total += w->r->allocs.n;
        assert_true(w->r->allocs.n <= SCHED_PIECE_MAX);
        at = w->r->next;
        pieces++;
    } while (at < w->n_requests);
    assert_int_equal(total, 2500);
    assert_int_equal(pieces, 3);
}

static void later_pieces_remember_what_failed_before(void **state)
{
    WORLD(w, 400, 2500);
    struct job *two = fx_job(w->a, JOB_SERVICE, 3);
    fx_group(two)->name = "big";
    ((struct task *)fx_group(two)->tasks.items[0])->resources->cpu = 99999;
    objs_add(w->a, &w->job->task_groups, fx_group(two));
    feed(w);
    for (int i = 0; i < 3; i++)
        ask(w, "web.big[0]")->group = fx_group(two);
    ask_count(w, 1500);
    assert_int_equal(place_from(w, 0, false), 0);
    assert_int_equal(w->r->next, 1003);
    assert_int_equal(place_from(w, w->r->next, false), 0);
    assert_int_equal(w->r->allocs.n, 500);
    assert_int_equal(w->r->failed.n, 1);
    assert_int_equal(number(&w->r->queued, "big"), 3);
    assert_int_equal(w->r->class_eligibility.n, 1);
    assert_int_equal(w->r->class_eligibility.items[0].value, 1);
}

static void answers_about_classes_are_not_mixed_up(void **state)
{
    WORLD(w, 40, 1);
    for (unsigned i = 0; i < 40; i++)
        smap_set(w->a, &w->nodes[i]->meta, "rack", arena_printf(w->a, "r%u", i % 20));
    w->n_nodes = 20;
    feed(w);
    ask_count(w, 1);
    for (unsigned round = 0; round < 200; round++) {
        unsigned rack = round * 7 % 20;
        if (round == 100) {
            w->nodes[35]->node_class = "late"; /* a new class of rack 15 */
            w->n_nodes = 40;
            feed(w);
        }
        fx_group(w->job)->constraints = (struct objs){0};
        constrain(w, &fx_group(w->job)->constraints, "${meta.rack}", "=",
                  arena_printf(w->a, "r%u", rack));
        assert_int_equal(place_from(w, 0, true), 0);
        assert_int_equal(node_of(placed(w, 0)) % 20, rack);
        assert_int_equal(placed(w, 0)->metrics->nodes_filtered, round < 100 ? 19 : 38);
    }
}

static void unused_classes_are_freed_and_their_results_forgotten(void **state)
{
    WORLD(w, 3, 1);
    constrain(w, &fx_group(w->job)->constraints, "${meta.active}", "=", "yes");
    ask_count(w, 1);
    for (unsigned round = 0; round < 100; round++) {
        for (unsigned i = 0; i < 3; i++) {
            smap_set(w->a, &w->nodes[i]->meta, "image", arena_printf(w->a, "%u-%u", round, i));
            smap_set(w->a, &w->nodes[i]->meta, "active", i == round % 3 ? "yes" : "no");
        }
        feed(w);
        assert_int_equal(place_from(w, 0, true), 0);
        assert_int_equal(w->r->allocs.n, 1);
        assert_int_equal(node_of(placed(w, 0)), round % 3);
    }
    assert_in_range(w->ledger->classes.n, 3, 30);
}

static struct place_request *ask_node(struct world *w, unsigned n)
{
    struct place_request *q = ask(w, "web.g[0]");
    q->node = w->nodes[n];
    return q;
}

static void system_work_goes_to_its_node_or_nowhere(void **state)
{
    WORLD(w, 5, 1);
    w->job->type = JOB_SYSTEM;
    w->nodes[1]->resources->cpu->shares = 400;
    w->nodes[3]->resources->cpu->shares = 450;
    feed(w);
    for (unsigned i = 0; i < 4; i++)
        ask_node(w, i);
    ledger_node(w->ledger, &w->nodes[2]->id, NULL);
    place(w);
    assert_int_equal(w->r->allocs.n, 1);
    assert_int_equal(node_of(placed(w, 0)), 0);
    assert_int_equal(placed(w, 0)->metrics->score_meta.n, 1);
    /* Two have no room; a node that is gone is no failure. */
    assert_int_equal(failure(w)->nodes_evaluated, 2);
    assert_int_equal(failure(w)->nodes_exhausted, 2);
    assert_int_equal(number(&failure(w)->dimension_exhausted, "cpu"), 2);
    assert_int_equal(number(&w->r->queued, "g"), 2);
    assert_false(w->r->is_late);
}

static void what_was_to_be_replaced_on_a_node_that_has_gone_is_judged_anew(void **state)
{
    WORLD(w, 1, 1);
    w->job->type = JOB_SYSTEM;
    feed(w);
    ask_node(w, 0);
    place(w);
    w->requests[0].previous = placed(w, 0);
    w->requests[0].stop_reason = STOP_MIGRATING;
    ledger_node(w->ledger, &w->nodes[0]->id, NULL);
    place(w);
    assert_int_equal(w->r->allocs.n, 0);
    assert_true(w->r->is_late);
}

static void a_node_that_filters_system_work_does_not_make_it_fail(void **state)
{
    WORLD(w, 2, 1);
    w->job->type = JOB_SYSTEM;
    constrain(w, &w->job->constraints, "${attr.unique.hostname}", "=", "node-1");
    feed(w);
    ask_node(w, 0);
    place(w);
    assert_int_equal(w->r->allocs.n + w->r->failed.n + w->r->queued.n, 0);
    /* Asked for any node, it says why there is none. But it does not wait for room. */
    ((struct constraint *)w->job->constraints.items[0])->rtarget = "node-9";
    w->requests[0].node = NULL;
    place(w);
    assert_int_equal(failure(w)->nodes_filtered, 2);
    assert_int_equal(number(&w->r->queued, "g"), 0);
    /* One that has come since gets its own evaluation, which knows what was done there. */
    ((struct constraint *)w->job->constraints.items[0])->rtarget = "node-1";
    place(w);
    assert_int_equal(w->r->allocs.n, 0);
}

static void a_port_that_is_taken_on_its_node_stops_system_work(void **state)
{
    WORLD(w, 2, 1);
    w->job->type = JOB_SYSTEM;
    port(w, &network(w)->reserved_ports, "http", 8080, 0);
    feed(w);
    ask_node(w, 1);
    place(w);
    struct allocation *old = placed(w, 0);
    ledger_alloc(w->ledger, NULL, old);
    place(w);
    assert_int_equal(w->r->allocs.n, 0);
    assert_int_equal(failure(w)->nodes_exhausted, 1);
    w->requests[0].previous = old;
    w->requests[0].stop_reason = STOP_UPDATING;
    place(w);
    assert_int_equal(node_of(placed(w, 0)), 1);
}

static void a_reservation_that_is_being_renewed_counts_once(void **state)
{
    WORLD(w, 1, 2);
    first_task_resources(w)->memory_mb = 3000;
    feed(w);
    ask(w, "web.g[0]");
    place(w);
    const struct reservation r = {.id = placed(w, 0)->id,
                                  .job_create_index = w->job->create_index,
                                  .ns = w->job->ns,
                                  .job_id = "web",
                                  .task_group = "g",
                                  .name = "web.g[0]",
                                  .node_id = w->nodes[0]->id,
                                  .resources = placed(w, 0)->resources};
    assert_int_equal(ledger_reservation(w->ledger, &r, true), 0);
    place(w); /* This claim stands in for the reservation, as that of a renewal does. */
    first_task_resources(w)->memory_mb = 9000;
    place(w);
    assert_int_equal(w->r->allocs.n, 0);
    first_task_resources(w)->memory_mb = 3000;
    w->requests[0].name = "web.g[1]";
    place(w);
    assert_int_equal(w->r->allocs.n, 1);
}

static void meta_class_and_reserve_of_a_node_count(void **state)
{
    static const struct {
        const char *ltarget, *value;
        unsigned node;
    } cases[] = {{"${meta.rack}", "r2", 2}, {"${node.class}", "big", 3}};
    WORLD(w, 4, 1);
    smap_set(w->a, &w->nodes[2]->meta, "rack", "r2");
    w->nodes[3]->node_class = "big";
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        w->job->constraints.n = w->n_requests = 0;
        constrain(w, &w->job->constraints, cases[i].ltarget, "=", cases[i].value);
        feed(w);
        ask_count(w, 1);
        place(w);
        assert_int_equal(node_of(placed(w, 0)), cases[i].node);
        ledger_release(w->ledger, &placed(w, 0)->id);
    }
    w->job->constraints.n = 0;
    for (unsigned i = 0; i < 3; i++) {
        struct reserved_resources *r = model_new(&reserved_resources_schema, w->a);
        r->cpu = model_new(&reserved_cpu_schema, w->a);
        r->memory = model_new(&node_memory_schema, w->a);
        r->disk = model_new(&node_disk_schema, w->a);
        r->cpu->shares = i == 0 ? 3501 : 0;
        r->memory->mb = i == 1 ? 7937 : 0;
        r->disk->mb = i == 2 ? 99851 : 0;
        w->nodes[i]->reserved = r;
    }
    feed(w);
    ask_count(w, 9);
    place(w);
    for (size_t i = 0; i < w->r->allocs.n; i++)
        assert_int_equal(node_of(placed(w, i)), 3);
    assert_int_equal(w->r->allocs.n, 8);
    assert_int_equal(number(&failure(w)->dimension_exhausted, "memory"), 1);
    assert_int_equal(number(&failure(w)->dimension_exhausted, "disk"), 1);
}

/* As before Nomad 0.12: `network` in a task's resources. */
static void a_task_gets_ports_of_its_own(void **state)
{
    WORLD(w, 1, 3);
    struct network_resource *n = model_new(&network_resource_schema, w->a);
    port(w, &n->reserved_ports, "db", 5432, 0);
    port(w, &n->dynamic_ports, "http", 0, 0);
    port(w, &network(w)->dynamic_ports, "http", 0, 0);
    objs_add(w->a, &((struct task *)fx_group(w->job)->tasks.items[0])->resources->networks, n);
    w->nodes[0]->resources->min_dynamic_port = 30000;
    w->nodes[0]->resources->max_dynamic_port = 30001;
    feed(w);
    ask_count(w, 2);
    place(w);
    assert_int_equal(w->r->allocs.n, 1);
    const struct allocated_resources *r = placed(w, 0)->resources;
    const struct allocated_task *t = omap_get(&r->tasks, "main");
    const struct network_resource *own = t->networks.items[0];
    const struct port_mapping *shared = r->shared->ports.items[0];
    const struct port *http = own->dynamic_ports.items[0];
    assert_int_equal(r->shared->ports.n, 1);
    assert_int_equal(((struct port *)own->reserved_ports.items[0])->value, 5432);
    assert_int_equal(http->value + shared->value, 30000 + 30001);
    assert_int_equal(
        number(&failure(w)->dimension_exhausted, "network: reserved port collision db=5432"), 1);
}

static void nodes_come_go_and_change(void **state)
{
    WORLD(w, 3, 3);
    feed(w);
    struct allocation *x = fx_alloc(w->a, w->job, 1, 0);
    ledger_alloc(w->ledger, NULL, x);
    assert_int_equal(w->ledger->n_nodes, 3);
    for (unsigned i = 0; i < 3; i++)
        ledger_node(w->ledger, &w->nodes[i]->id, NULL);
    assert_int_equal(w->ledger->n_nodes, 0);
    struct capacity cap, used;
    assert_false(ledger_usage(w->ledger, &w->nodes[0]->id, &cap, &used));
    /* the slot of a node with allocations stays until they are gone */
    assert_true(ledger_usage(w->ledger, &w->nodes[1]->id, &cap, &used));
    assert_int_equal(used.cpu, 500);
    ask_count(w, 1);
    place(w);
    assert_int_equal(w->r->allocs.n, 0);
    ledger_node(w->ledger, &w->nodes[1]->id, w->nodes[1]);
    place(w);
    assert_int_equal(node_of(placed(w, 0)), 1);
    ledger_release(w->ledger, &placed(w, 0)->id);
    ledger_node(w->ledger, &w->nodes[1]->id, NULL);
    ledger_alloc(w->ledger, x, NULL);
    assert_false(ledger_usage(w->ledger, &w->nodes[1]->id, &cap, &used));
}

/* --- every choice against a naive scan in double --- */

struct naive {
    double cap_cpu, cap_mem, cpu, mem, disk, unstarted, affinity;
    int members, rack;
    bool feasible;
};

struct shape {
    unsigned nodes;
    int64_t count;
    bool constrained, affinity, distinct;
    int spread; /* 0 none, 1 even, 2 targets */
};

static double naive_spread(const struct shape *s, const int *racks, int rack)
{
    double min = 0, max = 0, n = racks[rack];
    if (!s->spread)
        return 0;
    if (s->spread == 2) {
        double want = (double)s->count * (rack == 0 ? 0.5 : rack == 1 ? 0.2 : 0.3);
        n = rack > 1 ? racks[2] + racks[3] + racks[4] : n; /* no target names these */
        return (want - (n + 1)) / want;
    }
    for (int i = 0; i < 5; i++)
        if (racks[i]) {
            min = min == 0 || racks[i] < min ? racks[i] : min;
            max = racks[i] > max ? racks[i] : max;
        }
    if (max == 0)
        return 0;
    return n != min ? (min - n) / min : min == max ? -1 : (max - min) / min;
}

/* Spreads and affinities come first, the rest decides among equals. */
static double naive_key(const struct shape *s, const struct naive *x, const int *racks)
{
    if (!x->feasible || x->cpu + 500 > x->cap_cpu || x->mem + 256 > x->cap_mem ||
        x->disk + 150 > 100000 || (s->distinct && x->members))
        return -1e9;
    double pack =
        (20 - pow(10, 1 - (x->cpu + 500) / x->cap_cpu) - pow(10, 1 - (x->mem + 256) / x->cap_mem)) /
        18;
    double sum = pack, n = 1, boost = naive_spread(s, racks, x->rack);
    if (x->members)
        sum -= (x->members + 1) / (double)s->count, n++;
    if (x->affinity != 0)
        sum += x->affinity, n++;
    if (boost != 0)
        sum += boost, n++;
    double ac = 500 / x->cap_cpu, am = 256 / x->cap_mem;
    double fc = 1 - x->cpu / x->cap_cpu, fm = 1 - x->mem / x->cap_mem;
    double cosine = (ac * fc + am * fm) / (hypot(ac, am) * hypot(fc, fm));
    double wish = s->spread ? 1000 * (boost + x->affinity) : 0;
    if (s->affinity)
        return wish + sum / n;
    return wish + sum / n + cosine - 0.1 * x->unstarted;
}

static unsigned rnd(uint64_t *x, unsigned n)
{
    *x ^= *x << 13;
    *x ^= *x >> 7;
    *x ^= *x << 17;
    return (unsigned)(*x % n);
}

static void shape_job(struct world *w, const struct shape *s)
{
    struct task_group *g = fx_group(w->job);
    if (s->constrained)
        constrain(w, &g->constraints, "${attr.kernel.name}", "regexp", "^lin");
    if (s->distinct)
        constrain(w, &g->constraints, "", "distinct_hosts", "");
    if (s->affinity) {
        struct affinity *f = model_new(&affinity_schema, w->a);
        *f = (struct affinity){"${meta.rack}", "r1", "=", -60};
        objs_add(w->a, &w->job->affinities, f);
        f = model_new(&affinity_schema, w->a);
        *f = (struct affinity){"${meta.rack}", "r2", "=", 40};
        objs_add(w->a, &g->affinities, f);
    }
    if (!s->spread)
        return;
    struct spread *sp = model_new(&spread_schema, w->a);
    sp->attribute = "${meta.rack}";
    sp->weight = 50;
    for (int i = 0; s->spread == 2 && i < 2; i++) {
        struct spread_target *t = model_new(&spread_target_schema, w->a);
        *t = (struct spread_target){i ? "r1" : "r0", i ? 20 : 50};
        objs_add(w->a, &sp->targets, t);
    }
    objs_add(w->a, &g->spreads, sp);
}

static void naive_node(struct world *w, const struct shape *s, unsigned i, struct naive *x,
                       uint64_t *seed)
{
    struct node *n = w->nodes[i];
    unsigned size = rnd(seed, 4);
    n->resources->cpu->shares = 4000 << size;
    n->resources->memory->mb = 8192 << rnd(seed, 4);
    *x = (struct naive){
        .cap_cpu = (double)n->resources->cpu->shares,
        .cap_mem = (double)n->resources->memory->mb,
        .rack = (int)rnd(seed, 5),
        .feasible = true,
    };
    smap_set(w->a, &n->meta, "rack", arena_printf(w->a, "r%d", x->rack));
    if (s->constrained && rnd(seed, 3) == 0) {
        smap_set(w->a, &n->attributes, "kernel.name", "plan9");
        x->feasible = false;
    }
    if (s->affinity)
        x->affinity = x->rack == 1 ? -0.6 : x->rack == 2 ? 0.4 : 0;
}

static void naive_load(struct world *w, struct naive *x, unsigned n, int *racks, uint64_t *seed)
{
    struct job *other = fx_job(w->a, JOB_SERVICE, 1);
    other->id = "other";
    for (unsigned i = 0; i < n * 3; i++) {
        unsigned at = rnd(seed, n);
        bool ours = rnd(seed, 8) == 0;
        struct allocation *al = fx_alloc(w->a, ours ? w->job : other, at, (int64_t)i);
        if (x[at].cpu + 500 > x[at].cap_cpu || x[at].mem + 256 > x[at].cap_mem)
            continue;
        al->client_status = rnd(seed, 5) ? ALLOC_RUNNING : ALLOC_PENDING;
        assert_int_equal(ledger_alloc(w->ledger, NULL, al), 0);
        x[at].cpu += 500;
        x[at].mem += 256;
        x[at].disk += 150;
        x[at].members += ours;
        x[at].unstarted += al->client_status == ALLOC_PENDING;
        racks[x[at].rack] += ours;
    }
}

static void check_choices(const struct world *w, const struct shape *s, struct naive *x, int *racks)
{
    for (size_t k = 0; k < w->r->allocs.n; k++) {
        double best = -1e9;
        for (unsigned i = 0; i < s->nodes; i++)
            best = fmax(best, naive_key(s, &x[i], racks));
        struct naive *at = &x[node_of(placed(w, k))];
        double mine = naive_key(s, at, racks);
        if (mine < best - (s->spread ? 0.02 : 1e-5)) /* 0.00002 of a wish is rounding */
            fail_msg("placement %zu: %f, best %f", k, mine, best);
        at->cpu += 500;
        at->mem += 256;
        at->disk += 150;
        at->members++;
        at->unstarted++;
        racks[at->rack]++;
    }
}

static void every_choice_is_the_best_of_a_naive_scan(void **state)
{
    static const struct shape shapes[] = {
        {1, 20, 0, 0, 0, 0},    {7, 50, 0, 0, 0, 0},    {64, 300, 0, 0, 0, 0},
        {65, 300, 1, 0, 0, 0},  {300, 900, 1, 0, 0, 0}, {200, 400, 0, 1, 0, 0},
        {200, 400, 1, 1, 0, 1}, {150, 300, 0, 0, 0, 1}, {150, 300, 0, 0, 0, 2},
        {200, 250, 1, 0, 1, 0}, {100, 200, 1, 1, 1, 2}, {400, 1000, 1, 1, 0, 0},
    };
    uint64_t seed = 42424242;
    for (size_t i = 0; i < ARRAY_LEN(shapes); i++) {
        const struct shape *s = &shapes[i];
        struct naive x[NODES_MAX];
        int racks[5] = {0};
        WORLD(w, s->nodes, s->count);
        shape_job(w, s);
        for (unsigned k = 0; k < s->nodes; k++)
            naive_node(w, s, k, &x[k], &seed);
        feed(w);
        naive_load(w, x, s->nodes, racks, &seed);
        ask_count(w, s->count);
        place(w);
        assert_true(w->r->allocs.n > 0);
        check_choices(w, s, x, racks);
        if (w->r->allocs.n < w->n_requests)
            for (unsigned k = 0; k < s->nodes; k++)
                assert_true(naive_key(s, &x[k], racks) < -1e8);
    }
}

struct spreading {
    const char *name;
    int per_dc[3]; /* nodes */
    int64_t count;
    struct {
        const char *value;
        int64_t percent;
    } targets[3];
    int want[3]; /* -1: any */
};

static void spread_job(struct world *w, const struct spreading *s)
{
    struct spread *sp = model_new(&spread_schema, w->a);
    sp->attribute = "${node.datacenter}";
    sp->weight = 50;
    for (int i = 0; i < 3 && s->targets[i].value; i++) {
        struct spread_target *t = model_new(&spread_target_schema, w->a);
        *t = (struct spread_target){s->targets[i].value, s->targets[i].percent};
        objs_add(w->a, &sp->targets, t);
    }
    objs_add(w->a, &fx_group(w->job)->spreads, sp);
}

static void every_datacenter_gets_the_part_its_spread_names(void **state)
{
    static const struct spreading cases[] = {
        {"half, the rest unnamed", {1, 1, 1}, 12, {{"dc1", 50}}, {6, 3, 3}},
        {"half, many nodes", {4, 20, 3}, 12, {{"dc1", 50}}, {6, -1, -1}},
        {"most in one node", {1, 2, 2}, 10, {{"dc1", 70}}, {7, -1, -1}},
        {"two named", {2, 2, 2}, 20, {{"dc1", 20}, {"dc2", 30}}, {4, 6, 10}},
        {"all named", {1, 5, 1}, 10, {{"dc1", 60}, {"dc2", 30}, {"dc3", 10}}, {6, 3, 1}},
        {"nothing is left for the third", {3, 3, 3}, 10, {{"dc1", 50}, {"dc2", 50}}, {5, 5, 0}},
        {"an explicit rest", {2, 2, 2}, 10, {{"dc1", 80}, {"*", 20}}, {8, -1, -1}},
        {"none for one", {1, 1, 1}, 10, {{"dc1", 0}, {"dc2", 60}}, {0, 6, 4}},
        {"none for the only one named", {1, 1, 1}, 12, {{"dc1", 0}}, {0, -1, -1}},
        {"evenly", {1, 6, 2}, 12, {{NULL}}, {4, 4, 4}},
    };
    static const char *const names[] = {"dc1", "dc2", "dc3"};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        const struct spreading *s = &cases[i];
        int got[3] = {0}, at = 0;
        WORLD(w, (unsigned)(s->per_dc[0] + s->per_dc[1] + s->per_dc[2]), s->count);
        w->job->datacenters = (struct strs){0};
        for (int dc = 0; dc < 3; dc++)
            for (int k = 0; k < s->per_dc[dc]; k++, at++) {
                w->nodes[at]->datacenter = names[dc];
                w->nodes[at]->resources->cpu->shares = 16000;
            }
        spread_job(w, s);
        feed(w);
        ask_count(w, s->count);
        place(w);
        assert_int_equal(w->r->allocs.n, s->count);
        for (size_t k = 0; k < w->r->allocs.n; k++)
            for (int dc = 0; dc < 3; dc++)
                got[dc] += streq(w->nodes[node_of(placed(w, k))]->datacenter, names[dc]);
        for (int dc = 0; dc < 3; dc++)
            if (s->want[dc] >= 0 && got[dc] != s->want[dc])
                fail_msg("%s: %d, %d, %d", s->name, got[0], got[1], got[2]);
    }
}

static void random_histories_never_overfill_a_node(void **state)
{
    uint64_t seed = 777;
    for (int round = 0; round < 30; round++) {
        WORLD(w, 12, 40);
        VEC(struct allocation *) live = {0};
        struct network_resource *net = network(w);
        port(w, &net->dynamic_ports, "p", 0, 0);
        feed(w);
        for (int step = 0; step < 40; step++) {
            w->n_requests = 0;
            ask_count(w, 1 + rnd(&seed, 12));
            place(w);
            for (size_t i = 0; i < w->r->allocs.n; i++) {
                if (rnd(&seed, 4) == 0) {
                    ledger_release(w->ledger, &placed(w, i)->id);
                    continue;
                }
                ledger_alloc(w->ledger, NULL, placed(w, i));
                assert_int_equal(vec_push(&live, placed(w, i)), 0);
            }
            for (size_t i = 0; i < live.n; i++) {
                if (rnd(&seed, 3))
                    continue;
                struct allocation *old = live.items[i],
                                  *fresh = model_copy(&allocation_schema, w->a, old);
                fresh->client_status = rnd(&seed, 2) ? ALLOC_RUNNING : ALLOC_FAILED;
                ledger_alloc(w->ledger, old, fresh);
                live.items[i] = fresh;
                if (fresh->client_status == ALLOC_FAILED)
                    vec_swap_del(&live, i);
            }
            struct capacity sum[12] = {0};
            bool ports[12][12001] = {0};
            for (size_t i = 0; i < live.n; i++) {
                const struct port_mapping *m = live.items[i]->resources->shared->ports.items[0];
                unsigned at = node_of(live.items[i]);
                assert_false(ports[at][m->value - 20000]);
                ports[at][m->value - 20000] = true;
                sum[at].cpu += 500;
                sum[at].memory_mb += 256;
            }
            for (unsigned i = 0; i < 12; i++) {
                struct capacity cap, used;
                assert_true(ledger_usage(w->ledger, &w->nodes[i]->id, &cap, &used));
                assert_int_equal(used.cpu, sum[i].cpu);
                assert_int_equal(used.memory_mb, sum[i].memory_mb);
                assert_true(used.cpu <= cap.cpu && used.memory_mb <= cap.memory_mb);
            }
            assert_int_equal(ledger_claims(w->ledger), 0);
        }
        vec_free(&live);
    }
}

static void an_update_stays_with_its_socket_but_a_reschedule_leaves(void **state)
{
    struct port port = {"web", 8080};
    struct network_resource network = {.reserved_ports = {(void *[]){&port}, 1}};
    struct task_systemd block = {.sockets = {(void *[]){&(struct task_socket){"web"}}, 1}};
    for (unsigned is_update = 0; is_update < 2; is_update++) {
        WORLD(w, 8, 1);
        fx_group(w->job)->networks = (struct objs){(void *[]){&network}, 1};
        ((struct task *)fx_group(w->job)->tasks.items[0])->systemd = &block;
        feed(w);
        struct allocation *prev = fx_alloc(w->a, w->job, 5, 0);
        prev->client_status = ALLOC_FAILED;
        w->job->version += is_update;
        ask(w, "web.g[0]")->previous = prev;
        place(w);
        assert_int_equal(node_of(placed(w, 0)) == 5, is_update);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_placement_is_complete),
        cmocka_unit_test(the_checks_of_a_placement_have_a_common_limit),
        cmocka_unit_test(the_algorithm_says_whether_full_or_empty_nodes_come_first),
        cmocka_unit_test(what_does_not_fit_says_which_dimension),
        cmocka_unit_test(the_fleet_fills_exactly),
        cmocka_unit_test(constraints_filter_with_nomads_texts),
        cmocka_unit_test(a_datacenter_without_nodes_is_named),
        cmocka_unit_test(a_unique_constraint_escapes_the_classes),
        cmocka_unit_test(pools_keep_apart),
        cmocka_unit_test(a_forged_class_neither_joins_nor_blocks_another_pool),
        cmocka_unit_test(drivers_may_be_attributes),
        cmocka_unit_test(host_volumes_must_exist_and_be_writable),
        cmocka_unit_test(distinct_hosts_takes_each_node_once),
        cmocka_unit_test(distinct_property_counts_values),
        cmocka_unit_test(a_destructive_update_uses_the_room_it_frees),
        cmocka_unit_test(a_failed_destructive_update_leaves_no_trace),
        cmocka_unit_test(a_failed_node_is_avoided),
        cmocka_unit_test(a_node_far_too_small_hides_nobody),
        cmocka_unit_test(a_disk_whose_data_is_kept_stays),
        cmocka_unit_test(an_update_stays_with_its_socket_but_a_reschedule_leaves),
        cmocka_unit_test(a_dry_run_changes_nothing),
        cmocka_unit_test(a_dry_run_of_many_allocations_uses_each_place_once),
        cmocka_unit_test(a_dry_run_ends_when_its_caller_has_gone),
        cmocka_unit_test(stops_of_a_plan_that_came_to_nothing_are_forgotten),
        cmocka_unit_test(a_stop_of_a_preempted_allocation_leaves_no_member_behind),
        cmocka_unit_test(large_plans_come_in_pieces),
        cmocka_unit_test(later_pieces_remember_what_failed_before),
        cmocka_unit_test(answers_about_classes_are_not_mixed_up),
        cmocka_unit_test(unused_classes_are_freed_and_their_results_forgotten),
        cmocka_unit_test(system_work_goes_to_its_node_or_nowhere),
        cmocka_unit_test(what_was_to_be_replaced_on_a_node_that_has_gone_is_judged_anew),
        cmocka_unit_test(a_node_that_filters_system_work_does_not_make_it_fail),
        cmocka_unit_test(a_port_that_is_taken_on_its_node_stops_system_work),
        cmocka_unit_test(a_reservation_that_is_being_renewed_counts_once),
        cmocka_unit_test(meta_class_and_reserve_of_a_node_count),
        cmocka_unit_test(a_task_gets_ports_of_its_own),
        cmocka_unit_test(nodes_come_go_and_change),
        cmocka_unit_test(every_choice_is_the_best_of_a_naive_scan),
        cmocka_unit_test(every_datacenter_gets_the_part_its_spread_names),
        cmocka_unit_test(random_histories_never_overfill_a_node),
    };
    return cmocka_run_group_tests_name("sched-placer", tests, NULL, NULL);
}
